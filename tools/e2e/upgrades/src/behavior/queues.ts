import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "@coterie/test-support";
import { type Behaviors, codeOf } from "./behavior.ts";

export const queues: Behaviors = {
  "a delayed message blocks its key, and no other": {
    promised: ["other", null],
    async run({ queues }) {
      const queue = await queues.open("mail");
      await queue.put("first", { key: "ada", delayMs: 3_600_000 });
      await queue.put("second", { key: "ada" });
      await queue.put("other", { key: "bob" });
      return [(await queue.get()).body, (await queue.poll())?.body ?? null];
    },
  },
  "a rejection counts as a failure, and a requeue does not": {
    promised: "hello",
    async run({ queues }) {
      const queue = await queues.open("mail", { attemptsMax: 1 });
      await queue.put("hello");
      await (await queue.get()).requeue();
      await (await queue.get()).reject();
      return (await (await queues.open("mail.dead")).get()).body;
    },
  },
  "dead letters expire if their queue has ttlMs": {
    promised: [1, true],
    async run({ queues }) {
      const dead = await queues.open("mail.dead", { ttlMs: 2_000 });
      const queue = await queues.open("mail", { attemptsMax: 1 });
      await queue.put("hello");
      await (await queue.get()).reject();
      return [
        (await dead.peek()).length,
        await eventually(async () => (await dead.peek()).length === 0, 15_000),
      ];
    },
  },
  "a lower rememberMs still covers the latest ids": {
    promised: true,
    async run({ queues }) {
      const queue = await queues.open("mail");
      await queue.put(0, { id: "first" });
      await sleep(4_100);
      const id = await queue.put(1, { id: "latest" });
      await queue.purge();
      await queues.open("mail", { rememberMs: 2_000 });
      return id === (await queue.put(1, { id: "latest" }));
    },
  },
  "a full queue refuses a put": {
    promised: ["ok", "QUEUE_FULL"],
    async run({ queues }) {
      const queue = await queues.open("mail", { bytesMax: 10_000 });
      const put = (): Promise<string> => codeOf(queue.put("x".repeat(6_000), { whenFull: "refuse" }));
      return [await put(), await put()];
    },
  },
  "a queue delivers nothing beyond concurrencyMax or rateMax": {
    promised: [
      [1, 2, undefined],
      [1, 2, undefined],
    ],
    run: ({ queues }) =>
      Promise.all(
        [{ concurrencyMax: 2 }, { rateMax: 2, rateWindowMs: 3_600_000 }].map(async (limit, i) => {
          const queue = await queues.open(`mail${i}`, limit);
          await queue.putAll([1, 2, 3]);
          return [await queue.poll(), await queue.poll(), await queue.poll()].map((message) => message?.body);
        }),
      ),
  },
  "a message cannot be acknowledged after holdMsMax": {
    promised: "QUEUE_DELIVERY_LOST",
    async run({ queues }) {
      const queue = await queues.open("mail", { holdMsMax: 500, backoffMs: 1 });
      await queue.put("hello");
      const message = await queue.get();
      if (!message.signal.aborted) await once(message.signal, "abort");
      await queue.get();
      return codeOf(message.acknowledge());
    },
  },
  "in a subject, * matches one word and # matches any number": {
    promised: [["orders.7"], ["orders.7", "orders.7.paid"]],
    async run({ queues }) {
      const one = await queues.open("one", { subjects: ["orders.*"] });
      const any = await queues.open("any", { subjects: ["orders.#"] });
      for (const subject of ["orders.7", "orders.7.paid"]) await queues.publish(subject, subject);
      return [await one.peek(), await any.peek()].map((messages) => messages.map(({ body }) => body));
    },
  },
};
