import { getEventListeners } from "node:events";
import { createRaft } from "@coterie/raft";
import { collectionSizes, World, watchTimers } from "@coterie/simulation";
import { createQueues } from "../../src/index.ts";
import { test, testOnNodes } from "../support/roles.ts";
import { run } from "../support/two-nodes.ts";

const never = () => new Promise(() => {});
const codeOf = (call) =>
  call.then(
    () => "done",
    (error) => error.code ?? error.name,
  );

/** Each use ends in another way, and leaves the queues empty. */
const uses = {
  async "settled messages"({ t, node, name, signal }) {
    const queue = await node.open(name, { attemptsMax: 2, deadLetters: null, signal });
    await queue.put("x", { signal, key: name });
    await (await queue.get({ signal })).requeue({ signal });
    for (let i = 0; i < 2; i++) await (await queue.get({ signal })).reject({ retryAfterMs: 0, signal });
    t.is(await queue.poll({ signal }), null);
    await queue.remove();
  },
  async "a missing queue"({ t, node, name, signal }) {
    const queue = node.existing(name);
    const calls = [queue.get({ signal }), queue.put("x", { signal }), queue.notify(never).closed];
    t.is(new Set(await Promise.all(calls.map(codeOf))).add("done").size, 2);
  },
  async "an aborted open"({ t, node, name }) {
    const stop = new AbortController();
    const opened = codeOf(node.open(name, { signal: stop.signal }));
    stop.abort();
    t.not(await opened, "done");
    await (await node.open(name)).remove();
  },
  async "a full queue"({ t, node, name, signal }) {
    const queue = await node.open(name, { bytesMax: 400, deadLetters: null });
    await queue.put("x");
    t.not(await codeOf(queue.put("late", { timeoutMs: 50, signal })), "done");
    await Promise.all([queue.put("y", { signal }), queue.get().then((message) => message.acknowledge())]);
    await queue.remove();
  },
  async "closed consumers"({ t, node, name, signal, sleep }) {
    const queue = await node.open(name, { deadLetters: null });
    await queue.putAll(["x", "y", "z"]);
    const stuck = queue.notify(never, { prefetch: 2 });
    await sleep(50);
    await stuck.close({ timeoutMs: 10, signal });
    const bodies = [];
    const working = queue.notify(({ body }) => bodies.push(body));
    await sleep(100);
    t.is(working.running, 0);
    await working.close({ signal });
    t.deepEqual(bodies.sort(), ["x", "y", "z"]);
    await queue.remove();
  },
  async "a message that is held for too long"({ t, node, name, sleep }) {
    const queue = await node.open(name, { holdMsMax: 100, attemptsMax: 1, deadLetters: null });
    await queue.put("x");
    const message = await queue.get();
    await sleep(400);
    t.true(message.signal.aborted);
    await queue.remove();
  },
};

for (const [role, at] of [
  ["a member", "a"],
  ["a node without a vote", "b"],
])
  test(`${role} stores no more after repeated uses than after one use`, (context) =>
    run(context, async ({ t, sleep, world, ...nodes }) => {
      const node = nodes[at];
      const host = world.host(at === "a" ? "n1" : "n2");
      const { signal } = new AbortController();
      const useAll = async (round) => {
        for (const [i, use] of Object.values(uses).entries())
          await use({ t, node, name: `q${round}-${i}`, signal, sleep });
      };
      const sizes = async () => {
        // The entries that limit the rate of warnings end after a minute.
        await sleep(61_000);
        return collectionSizes(node, [node.log, host, host.clock, host.transport, world.network]);
      };
      await useAll(0);
      const first = await sizes();
      await useAll(1);
      await useAll(2);
      t.deepEqual(await sizes(), first);
      t.is(getEventListeners(signal, "abort").length, 0);
    }));

test("closing ends all waiting calls, and aborts the held messages", (context) =>
  run(context, async ({ t, a, sleep, world }) => {
    const [empty, work, full] = [
      await a.open("empty"),
      await a.open("work"),
      await a.open("full", { bytesMax: 400 }),
    ];
    await work.putAll(["held", "running"]);
    await full.put("x");
    const signals = [(await work.get()).signal];
    const consumer = work.notify(({ signal }) => signals.push(signal) && never());
    const calls = [empty.get(), full.put("y", { timeoutMs: 50_000 })].map(codeOf);
    await sleep(100);
    await a[Symbol.asyncDispose]();
    await consumer.closed;
    calls.push(codeOf(empty.get()));
    t.deepEqual(await Promise.all(calls), Array(3).fill("COTERIE_STOPPED"));
    t.deepEqual(
      signals.map(({ aborted }) => aborted),
      [true, true],
    );
    t.is(a.metrics().heldHere, 0);
    t.deepEqual(world.failures, []);
  }));

test("a node holds no messages of a session that has ended", (context) =>
  run(context, async ({ t, a, b, sleep, world, member }) => {
    const queue = await b.open("q");
    await queue.put("x");
    const message = await queue.get();
    const heal = world.partition([member], ["n2"]);
    await (await a.existing("q").get()).acknowledge();
    heal();
    await sleep(10_000);
    t.true(message.signal.aborted);
    t.is(b.metrics().heldHere, 0);
  }));

test("a node forgets timed deliveries, whether they were settled or taken back", (context) =>
  run(context, async ({ t, a, sleep, world }) => {
    const queue = await a.open("q", { holdMsMax: 1_000, attemptsMax: 1, deadLetters: null });
    await queue.putAll(Array(300).fill("x"));
    const consumer = queue.notify(() => {}, { concurrency: 10 });
    while ((await queue.counts()).ready > 0) await sleep(100);
    await consumer.close();
    await queue.put("overdue");
    await queue.get();
    await sleep(2_000);
    t.is(a.metrics().heldHere, 0);
    const host = world.host("n1");
    const sizes = collectionSizes(a, [a.log, host, host.clock, host.transport, world.network]);
    t.deepEqual(
      Object.entries(sizes).filter(([, size]) => size > 200),
      [],
    );
  }));

test("a node that waits for its last message before it closes gets no further messages", (context) =>
  run(context, async ({ t, a, b, sleep }) => {
    const [here, there] = [await b.open("q"), a.existing("q")];
    await here.put("held");
    const held = await here.get();
    const waiting = codeOf(here.get());
    await sleep(100);
    const closed = b.close();
    t.is(await waiting, "COTERIE_STOPPED");
    await sleep(100);
    t.is((await there.counts()).consumers, 0);
    await held.acknowledge();
    await closed;
  }));

test("a worker gives back the messages behind an overdue handler each time, and then works at full concurrency", (context) =>
  run(context, async ({ t, a, sleep }) => {
    const queue = await a.open("q", { holdMsMax: 1_000, attemptsMax: 1 });
    const consumer = queue.notify(({ body }) => sleep(body), { concurrency: 2 });
    for (let round = 0; round < 2; round++) {
      await queue.putAll([3_000, 3_000, 10, 10]);
      await sleep(2_500);
      t.like(await queue.counts(), { ready: 2, held: 0 });
      await sleep(1_500);
      await queue.putAll([500, 500]);
      await sleep(200);
      t.is(consumer.running, 2);
      await sleep(1_000);
    }
  }));

testOnNodes(
  "a node that closes without a majority leaves no timer running, and can be opened again",
  async (t) => {
    let timers = null;
    const world = new World({
      seed: "closing",
      nodes: 2,
      start(host, voters) {
        if (host.id === "n1") timers ??= watchTimers(host.clock);
        return createQueues(host, { log: createRaft, voters });
      },
    });
    await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
    let isClosed = false;
    let refusal = null;
    world.on("n1", async (node) => {
      const queue = await node.open("q");
      await queue.put("later", { delayMs: 600_000 });
      await queue.put("x");
      const message = await queue.get();
      world.crash("n2");
      const acknowledged = message.acknowledge().catch((error) => error);
      const calls = [queue.get(), queue.put("y")].map(codeOf);
      await node[Symbol.asyncDispose]();
      await Promise.all(calls);
      refusal = await acknowledged;
      isClosed = true;
    });
    t.true(await world.until(() => isClosed, 30_000));
    t.like(refusal, { name: "StoppedError", mayCommit: true });
    await world.runFor(200);
    t.is(timers.size, 0);
    let again = null;
    world.on("n1", async () => {
      again = await createQueues(world.host("n1"), { log: createRaft, voters: world.ids });
    });
    t.true(await world.until(() => again !== null, 10_000));
    t.deepEqual(world.failures, []);
  },
);
