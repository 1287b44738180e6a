// Several nodes that use one service differently must not disturb each other.
import { setImmediate as turn } from "node:timers/promises";
import { createPusher, createStreams, createTopics, createWorker, memoryNetwork } from "@coterie/transport";
import test from "ava";
import * as fc from "fast-check";
import { ManualClock } from "../support/manual-clock.ts";
import { text } from "../support/text.ts";

async function travel(turns = 4) {
  for (let i = 0; i < turns; i++) await turn();
}

function open(t, ids) {
  const network = memoryNetwork();
  const nodes = Object.fromEntries(ids.map((id) => [id, network.transport(id)]));
  const all = Object.values(nodes);
  for (const node of all) for (const peer of all) node.connect(peer.id, peer.address);
  const close = () => Promise.all(all.map((node) => node[Symbol.asyncDispose]()));
  t.teardown(close);
  return { clock: new ManualClock(), nodes, close };
}

const step = fc.oneof(
  fc.record({
    do: fc.constant("subscribe"),
    by: fc.constantFrom("c", "d"),
    to: fc.constantFrom("a", "b"),
    prefix: fc.constantFrom("", "x", "xy", "z"),
  }),
  fc.record({ do: fc.constant("unsubscribe"), which: fc.nat(20) }),
  fc.record({
    do: fc.constant("publish"),
    from: fc.constantFrom("a", "b"),
    topic: fc.constantFrom("x", "xyz", "z"),
  }),
  fc.record({ do: fc.constant("pass"), ms: fc.constantFrom(4_000, 12_000) }),
);

test("each subscription gets the messages of its publisher and prefix, whatever other subscriptions begin and end", async (t) => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 25, maxLength: 40 }), async (steps) => {
      const { clock, nodes, close } = open(t, ["a", "b", "c", "d"]);
      const topics = Object.fromEntries(
        Object.entries(nodes).map(([id, transport]) => [id, createTopics({ transport, clock }, text)]),
      );
      const live = [];
      let published = 0;
      for (const one of steps) {
        if (one.do === "subscribe") {
          const heard = [];
          const subscription = topics[one.by].subscribe(one.to, one.prefix, (message, { missed }) =>
            heard.push(`${message}, missed ${missed}`),
          );
          live.push({ ...one, heard, expected: [], subscription });
        } else if (one.do === "unsubscribe" && live.length > 0) {
          const [ended] = live.splice(one.which % live.length, 1);
          ended.subscription[Symbol.dispose]();
        } else if (one.do === "publish") {
          const message = `${published++}`;
          const matching = live.filter(({ to, prefix }) => to === one.from && one.topic.startsWith(prefix));
          t.is(topics[one.from].publish(one.topic, message), new Set(matching.map(({ by }) => by)).size);
          for (const { expected } of matching) expected.push(`${message}, missed 0`);
        } else if (one.do === "pass") clock.pass(one.ms);
        await travel();
        for (const { heard, expected } of live) t.deepEqual(heard, expected);
      }
      for (const [id, { metrics }] of Object.entries(topics))
        t.deepEqual(metrics(), {
          subscribers: new Set(live.filter(({ to }) => to === id).map(({ by }) => by)).size,
          subscriptions: live.filter(({ by }) => by === id).length,
        });
      await close();
    }),
    { numRuns: 20 },
  );
});

test("readers of one stream do not disturb each other: one stops, one is slow, one is fast", async (t) => {
  const { clock, nodes } = open(t, ["writer", "fast", "slow", "brief"]);
  const content = Buffer.from(Array.from({ length: 5_000 }, (_, i) => i % 251));
  const bounds = { windowBytes: 500, chunkBytes: 100, silenceMs: 1_000 };
  const streams = Object.fromEntries(
    Object.entries(nodes).map(([id, transport]) => [id, createStreams({ transport, clock }, bounds)]),
  );
  streams.writer.offer("numbers", function* (offset) {
    for (let at = offset; at < content.length; at += 70) yield content.subarray(at, at + 70);
  });
  const read = async (id, pauseTurns, bytesMax = Infinity) => {
    let bytes = Buffer.alloc(0);
    for await (const piece of streams[id].fetch("writer", "numbers")) {
      bytes = Buffer.concat([bytes, piece]);
      if (bytes.length >= bytesMax) break;
      await travel(pauseTurns);
    }
    return bytes;
  };
  const [fast, slow, brief] = await Promise.all([read("fast", 0), read("slow", 5), read("brief", 1, 1_000)]);
  t.true(fast.equals(content));
  t.true(slow.equals(content));
  t.true(brief.equals(content.subarray(0, brief.length)) && brief.length < 1_100);
  await travel(10);
  for (const { metrics } of Object.values(streams))
    t.deepEqual(metrics(), { streamsRead: 0, streamsWritten: 0 });
});

test("a worker with several pushers takes as many tasks from each, and outlives one of them", async (t) => {
  const { clock, nodes } = open(t, ["a", "b", "worker"]);
  const [a, b] = ["a", "b"].map((id) =>
    createPusher({ transport: nodes[id], clock }, text, { leaseMs: 9_000 }),
  );
  const running = new Map();
  const run = (task, from) => new Promise((done) => running.set(`${from}${task}`, done));
  createWorker({ transport: nodes.worker, clock }, text, ["a", "b"], run, { credit: 2, leaseMs: 9_000 });
  await travel();
  const pushed = [1, 2, 3].map((task) => [a.push(`${task}`).catch(({ code }) => code), b.push(`${task}`)]);
  await travel();
  t.deepEqual([...running.keys()].sort(), ["a1", "a2", "b1", "b2"]);
  await a[Symbol.asyncDispose]();
  t.deepEqual(await Promise.all(pushed.map(([ofA]) => ofA)), Array(3).fill("ERR_TRANSPORT_CLOSED"));
  for (let i = 0; i < 9; i++) {
    clock.pass(3_000);
    await travel();
  }
  for (const task of ["b1", "b2"]) running.get(task)();
  await travel();
  t.true(running.has("b3"));
  running.get("b3")();
  await Promise.all(pushed.map(([, ofB]) => ofB));
  t.deepEqual(b.metrics(), { tasksWaiting: 0, tasksHandedOut: 0, workers: 1 });
});
