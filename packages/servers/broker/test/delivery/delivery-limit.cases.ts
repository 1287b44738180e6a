import test from "ava";
import { readProperties } from "../../src/amqp/properties.ts";
import type { Operation } from "../../src/core/entries.ts";
import { leaseMs } from "../../src/core/machine.ts";
import { declare, Harness, operation, subscribe } from "../support/harness.ts";

const at = [1, 1] as const;
const worker = [2, 1] as const;
const close = { code: 200, text: "", classId: 0, methodId: 0 };
const all = { tag: 0, multiple: true };

/** A message in a queue with a delivery limit of two, and a dead-letter queue. */
function begin(rules?: number): Harness {
  const harness = new Harness(undefined, rules);
  harness.enter(1);
  const limited = new Map<string, string | number>([
    ["x-queue-type", "quorum"],
    ["x-delivery-limit", 2],
    ["x-dead-letter-exchange", ""],
    ["x-dead-letter-routing-key", "dead"],
  ]);
  const publish = { exchange: "", key: "q", mandatory: false, immediate: false };
  harness.apply([
    operation(at, "queue.declare", { ...declare, queue: "dead" }),
    operation(at, "queue.declare", { ...declare, queue: "q", arguments: limited }),
    operation(at, "basic.publish", publish, { body: "poison" }),
  ]);
  return harness;
}

const sizes = ({ machine }: Harness): string => {
  const { queues } = machine.state.vhosts.get("/")!;
  return ["q", "dead"].map((name) => queues.get(name)!.size).join();
};

/** The worker connects to node b and gets the message. */
function take(harness: Harness, life: number, isFetched: boolean): void {
  const about = { vhost: "/", user: "guest", salt: "w", name: "", hearsCancel: false };
  harness.apply(
    [
      operation([2, 0], "client.enter", about),
      operation(worker, "channel.open", {}),
      isFetched
        ? operation(worker, "basic.get", { queue: "q", noAck: false })
        : operation(worker, "basic.consume", { ...subscribe, queue: "q", tag: "w" }),
    ],
    "b",
    life,
  );
}

const operations: Readonly<Record<string, Operation>> = {
  "basic.nack": operation(worker, "basic.nack", { ...all, requeue: true }),
  "basic.reject": operation(worker, "basic.reject", { tag: 1, requeue: true }),
  "basic.recover": operation(worker, "basic.recover", { requeue: true }),
  "basic.recover-async": operation(worker, "basic.recover-async", { requeue: true }),
  "a closed channel": operation(worker, "channel.close", close),
  "a channel that the broker closes": operation(worker, "basic.ack", { tag: 99, multiple: false }),
  "a closed connection": operation([2, 0], "client.leave", {}),
  "a connection that the broker closes": operation(worker, "basic.recover", { requeue: false }),
};

/** Each of these requeues the message once. */
const ways: Readonly<Record<string, (harness: Harness, life: number) => void>> = {
  ...Object.fromEntries(
    Object.entries(operations).map(([name, one]) => [
      name,
      (harness: Harness, life: number) => {
        // Cancels the consumer first, so that the worker does not get the message again.
        const cancel = operation(worker, "basic.cancel", { tag: "w", nowait: true });
        harness.apply([cancel, one, operation([2, 0], "client.leave", {})], "b", life);
      },
    ]),
  ),
  "a node that starts again": (harness, life) => void harness.apply([], "b", life + 1),
  "a node that is lost": (harness) => {
    // Node a stays alive.
    for (let i = 0; i < 2; i++) {
      harness.time += leaseMs / 2;
      harness.apply([]);
    }
  },
};

for (const [way, returnOnce] of Object.entries(ways))
  for (const isFetched of [false, true])
    test(`a message is dead-lettered beyond the delivery limit: ${way}, ${isFetched ? "fetched" : "consumed"}`, (t) => {
      const harness = begin();
      const seen: string[] = [];
      for (let life = 1; life <= 3; life++) {
        take(harness, 2 * life, isFetched);
        t.is(sizes(harness), "0,0");
        returnOnce(harness, 2 * life);
        seen.push(sizes(harness));
      }
      t.deepEqual(seen, ["1,0", "1,0", "0,1"]);
      const [letter] = harness.machine.state.vhosts.get("/")!.queues.get("dead")!.peek(1);
      const headers = readProperties(letter!.properties).headers!;
      for (const which of ["first", "last"]) {
        t.is(headers.get(`x-${which}-death-reason`), "delivery_limit");
        t.is(headers.get(`x-${which}-death-queue`), "q");
      }
    });

test("log entries are applied by the rules of their time", (t) => {
  const harness = begin(0);
  for (let life = 1; life <= 4; life++) {
    take(harness, life, true);
    ways["a closed channel"]!(harness, life);
    t.is(sizes(harness), "1,0");
  }
  take(harness, 5, true);
  ways["basic.nack"]!(harness, 5);
  t.is(sizes(harness), "0,1");
});

test("by version 0 of the rules, basic.recover does not count towards the limit", (t) => {
  const harness = begin(0);
  for (const [life, way] of ["recover", "recover", "nack", "nack"].entries()) {
    take(harness, life + 1, true);
    ways[`basic.${way}`]!(harness, life + 1);
  }
  t.is(sizes(harness), "1,0");
});

test("a full queue dead-letters rejected publishes only with reject-publish-dlx", (t) => {
  const harness = begin();
  const publish = (key: string): Operation =>
    operation(
      at,
      "basic.publish",
      { exchange: "", key, mandatory: false, immediate: false },
      { body: "second" },
    );
  for (const overflow of ["reject-publish", "reject-publish-dlx"]) {
    const full = new Map<string, string | number>([
      ["x-max-length", 0],
      ["x-overflow", overflow],
      ["x-dead-letter-exchange", ""],
      ["x-dead-letter-routing-key", "dead"],
    ]);
    harness.apply([operation(at, "queue.declare", { ...declare, queue: overflow, arguments: full })]);
    t.regex(harness.apply([publish(overflow)])[0]!, /nack/);
  }
  t.is(sizes(harness), "1,1");
  const [letter] = harness.machine.state.vhosts.get("/")!.queues.get("dead")!.peek(1);
  t.is(readProperties(letter!.properties).headers!.get("x-first-death-reason"), "maxlen");
  t.is(readProperties(letter!.properties).headers!.get("x-first-death-queue"), "reject-publish-dlx");
});
