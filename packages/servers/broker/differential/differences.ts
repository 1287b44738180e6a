import { setTimeout as sleep } from "node:timers/promises";
import { quorum, type Scenario, stream, to } from "./scenarios.ts";

/** Scenarios in which the two brokers must differ, because the documentation says so. */
export const differences: Readonly<Record<string, Scenario>> = {
  async "the default delivery limit"(s, q) {
    await s.declare(q, quorum);
    await s.put(q, "a");
    let deliveries = 0;
    for (let next = await s.channel.get(q); next && ++deliveries < 30; next = await s.channel.get(q)) {
      s.channel.nack(next);
      await sleep(50);
    }
    return deliveries;
  },
  "a delivery limit in a classic queue": (s, q) => s.declare(q, { "x-delivery-limit": 1 }),
  "an argument of streams in a classic queue": (s, q) => s.declare(q, { "x-max-age": "1h" }),
  async "a dead letter for a full queue with reject-publish-dlx"(s, q) {
    await s.declare(q, { ...to(`${q}.full`), "x-max-length": 0 });
    await s.declare(`${q}.full`, {
      ...to(`${q}.dead`),
      "x-max-length": 0,
      "x-overflow": "reject-publish-dlx",
    });
    await s.declare(`${q}.dead`);
    await s.put(q, "a");
    return s.texts(`${q}.dead`);
  },
  async "x-max-length with priorities"(s, q) {
    await s.declare(q, { "x-max-length": 1, "x-max-priority": 2 });
    for (const priority of [1, 2]) await s.publish("", q, `${priority}`, { priority });
    return s.texts(q);
  },
  async "an expired message behind one that expires later"(s, q) {
    await s.declare(`${q}.dead`);
    await s.declare(q, to(`${q}.dead`));
    for (const expiration of ["60000", "1"]) await s.publish("", q, expiration, { expiration });
    return s.texts(`${q}.dead`);
  },
  async "a message without a delivery mode in a stream"(s, q) {
    await s.declare(q, stream);
    await s.publish("", q, "a", { persistent: undefined as never });
    await s.channel.prefetch(1);
    return (await s.consume(q, { "x-stream-offset": 0 }))[0]?.properties.deliveryMode;
  },
  async "the consumers of a stream"(s, q) {
    await s.declare(q, stream);
    await s.channel.prefetch(1);
    await s.consume(q);
    return (await s.channel.checkQueue(q)).consumerCount;
  },
};
