import test from "ava";
import { Brokers, Client } from "./support/brokers.ts";

/** A list with one item per line. */
const lines = {
  read: (bytes: Uint8Array) => Buffer.from(bytes).toString().split("\n"),
  write(value: unknown) {
    if (!Array.isArray(value)) throw new TypeError("lines are a list");
    return Buffer.from(value.join("\n"));
  },
};

test.serial(
  "messages are converted to the format of each queue, or dead-lettered if that is impossible",
  async (t) => {
    await using brokers = await Brokers.start(1, { formats: { "text/x-lines": lines } });
    await using client = await Client.connect(brokers.nodes[0]!.address);
    const { channel } = client;
    const dead = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead" };
    await channel.assertQueue("dead");
    await channel.assertQueue("old", { arguments: { "x-content-type": "text/x-lines", ...dead } });
    await channel.assertQueue("strict", { arguments: { "x-content-type": "text/x-lines" } });
    await channel.assertQueue("new", { arguments: { "x-content-type": "application/json" } });
    await channel.assertQueue("any");
    for (const queue of ["old", "new", "any"]) await channel.bindQueue(queue, "amq.fanout", "");
    const publish = async (body: string, contentType: string, exchange = "amq.fanout", key = "") => {
      const options = { contentType, messageId: "7", headers: { n: 1 } };
      await new Promise<void>((resolve, reject) =>
        channel.publish(exchange, key, Buffer.from(body), options, (error) =>
          error ? reject(error) : resolve(),
        ),
      );
    };
    const take = async (queue: string) => {
      const message = await channel.get(queue, { noAck: true });
      if (message === false) return undefined;
      const { contentType, messageId, headers } = message.properties;
      return { body: message.content.toString(), contentType, messageId, headers };
    };
    await publish('["a","b"]', "application/json; charset=utf-8");
    const sent = { messageId: "7", headers: { n: 1 } };
    const original = { n: 1, "x-original-content-type": "application/json; charset=utf-8" };
    t.deepEqual(await take("old"), { ...sent, body: "a\nb", contentType: "text/x-lines", headers: original });
    const asSent = { ...sent, body: '["a","b"]', contentType: "application/json; charset=utf-8" };
    t.deepEqual([await take("new"), await take("any")], [asSent, asSent]);

    await publish("name=ada&name=bob&n=1", "application/x-www-form-urlencoded");
    t.is((await take("new"))?.body, '{"name":["ada","bob"],"n":"1"}');
    t.is(await take("old"), undefined);
    const letter = await take("dead");
    t.is(letter?.body, "name=ada&name=bob&n=1");
    t.regex(letter?.headers?.["x-problem"], /^text\/x-lines cannot be written: lines are a list$/);
    t.like(letter?.headers?.["x-death"], [{ reason: "format" }] as object);
    await t.throwsAsync(
      publish("{", "application/json", "", "strict"),
      undefined,
      "without a dead-letter exchange the publish is rejected",
    );
  },
);
