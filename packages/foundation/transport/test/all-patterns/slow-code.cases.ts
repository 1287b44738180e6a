// Handlers that compute and sources that wait are not lost peers.
import { outcomeOf } from "@coterie/test-support";
import { createPusher, createStreams, createTopics, createWorker } from "@coterie/transport";
import test from "ava";
import { HandNetwork, settled } from "../support/hand-network.ts";
import { HandSockets } from "../support/hand-sockets.ts";
import { ManualClock } from "../support/manual-clock.ts";
import { text } from "../support/text.ts";

/** A clock whose timers cannot run during `block`, but only in the next `turn`. */
function blockingClock() {
  const timers = new ManualClock();
  let now = 0;
  return {
    now: () => now,
    wall: () => now,
    wake: (at, fn) => timers.wake(at, fn),
    block: (ms) => (now += ms),
    turn: () => timers.pass(++now - timers.now()),
  };
}

function pipeline(handler) {
  const [network, clock] = [new HandNetwork(0), blockingClock()];
  const pusher = createPusher(network.host("p"), text);
  const worker = createWorker({ ...network.host("w"), clock }, text, ["p"], handler);
  const pushes = outcomeOf(Promise.all(Array.from({ length: 16 }, (_, i) => pusher.push(`${i}`))));
  return { network, clock, pusher, worker, pushes };
}

for (const when of ["at once", "after an await"])
  test(`a worker keeps its lease with tasks that compute ${when}`, async (t) => {
    const { network, clock, pushes } = pipeline(async () => {
      if (when !== "at once") await (async () => await null)();
      // These messages leave within the turn, as a test below shows.
      if (when !== "at once") network.deliver({ count: Infinity });
      clock.block(1_500);
      network.clock.pass(1_500);
    });
    for (let i = 0; i < 32; i++) {
      await network.calm();
      clock.turn();
    }
    t.is(pushes.value?.length, 16);
  });

test("the tasks of one frame can share a batch that ends with the next microtask", async (t) => {
  const [batch, sizes] = [[], []];
  const { network } = pipeline(async (task) => {
    if (batch.push(task) === 1) queueMicrotask(() => sizes.push(batch.splice(0).length));
  });
  await network.calm();
  t.deepEqual(sizes, [16]);
});

test("tasks that compute for a small part of the lease need no pause", async (t) => {
  const { network, clock, pushes } = pipeline(() => clock.block(40));
  await network.calm();
  t.is(pushes.value?.length, 16);
});

test("tasks that wait all start in order without a timer, and their results renew the lease", async (t) => {
  const running = [];
  const { network, pushes } = pipeline((task) => new Promise((end) => running.push({ task, end })));
  await network.calm();
  t.deepEqual(
    running.map(({ task }) => Number(task)),
    [...Array(16).keys()],
  );
  for (const { end } of running) {
    network.clock.pass(1_500);
    end();
    await network.calm();
  }
  t.is(pushes.value?.length, 16);
});

test("an unread task is lost only one lease after the results of earlier ones", async (t) => {
  const ends = [];
  const { network, clock, pusher } = pipeline(() => new Promise((end) => ends.push(end)));
  const unread = outcomeOf(pusher.push("last"));
  await network.calm();
  for (const end of ends) {
    network.clock.pass(1_500);
    end();
    await settled();
    network.deliver({ count: 1 });
    network.flying = [];
  }
  for (const code of [undefined, undefined, "ERR_TASK_LOST"]) {
    network.clock.pass(5_000);
    clock.block(5_000);
    clock.turn();
    await network.calm();
    t.is(unread.error?.remoteCode, code);
  }
});

test("a closed worker starts no further task", async (t) => {
  let runs = 0;
  const { network, clock, worker, pushes } = pipeline(() => clock.block(1_500 * ++runs));
  await network.calm();
  worker[Symbol.dispose]();
  for (let i = 0; i < 4; i++) {
    clock.turn();
    await network.calm();
  }
  t.deepEqual([runs, pushes.error.remoteCode], [1, "ERR_WORKER_LOST"]);
});

test("a result leaves within the turn only if the worker's report is overdue", async (t) => {
  const [sockets, clock, ends] = [new HandSockets(), blockingClock(), []];
  sockets.keepsTexts = false;
  const [a, b] = await sockets.pair();
  const pusher = createPusher({ transport: b.transport, clock }, text);
  createWorker({ transport: a.transport, clock }, text, ["b"], () => new Promise((end) => ends.push(end)));
  for (const [ms, frames] of [
    [1_000, 0],
    [5_000, 1],
  ]) {
    void pusher.push("task");
    await sockets.calm();
    const before = a.metrics().framesSent;
    clock.block(ms);
    ends.pop()();
    await new Promise(process.nextTick);
    t.is(a.metrics().framesSent - before, frames);
  }
});

test("a worker renews its lease between tasks that compute after an await", async (t) => {
  const [sockets, clock, sent] = [new HandSockets(), blockingClock(), []];
  sockets.keepsTexts = false;
  const [a, b] = await sockets.pair();
  const pusher = createPusher({ transport: b.transport, clock }, text);
  createWorker({ transport: a.transport, clock }, text, ["b"], async () => {
    await null;
    sent.push(a.metrics().framesSent);
    clock.block(3_000);
  });
  for (let i = 0; i < 5; i++) void pusher.push("task");
  await sockets.calm();
  t.deepEqual(
    sent.map((frames) => frames - sent[0]),
    [0, 0, 1, 1, 2],
  );
});

test("a subscriber that computes renews its lease between the messages of one frame", async (t) => {
  const [sockets, clock, sent] = [new HandSockets(), blockingClock(), []];
  sockets.keepsTexts = false;
  const [a, b] = await sockets.pair();
  const publisher = createTopics({ transport: b.transport, clock }, text);
  createTopics({ transport: a.transport, clock }, text).subscribe("b", "", () => {
    sent.push(a.metrics().framesSent);
    clock.block(3_000);
  });
  await sockets.calm();
  for (let i = 0; i < 5; i++) publisher.publish("news", "text");
  await sockets.calm();
  t.deepEqual(
    sent.map((frames) => frames - sent[0]),
    [0, 0, 1, 1, 2],
  );
});

async function fetched(source, options = {}) {
  const network = new HandNetwork(0);
  const { clock } = network;
  createStreams(network.host("w")).offer(
    "x",
    source((ms) => new Promise((go) => clock.wake(clock.now() + ms, go))),
  );
  const pieces = createStreams(network.host("r")).fetch("w", "x", options);
  const outcome = outcomeOf(Array.fromAsync(pieces).then((all) => [...Buffer.concat(all)]));
  for (let second = 0; second < 120 && outcome.is === "pending"; second++) {
    await network.calm();
    clock.pass(1_000);
  }
  await network.calm();
  return { ...outcome, timers: clock.waiting };
}

test("a source that is slow before, between and after its pieces runs once", async (t) => {
  let runs = 0;
  const { value } = await fetched(
    (sleep) =>
      async function* () {
        runs++;
        await sleep(60_000);
        for (const byte of [1, 2]) {
          yield Uint8Array.of(byte);
          await sleep(12_000);
        }
      },
  );
  t.deepEqual([value, runs], [[1, 2], 1]);
});

test("a source that hangs is started again, and at last fails with the option to raise", async (t) => {
  const hanging = (times) => () =>
    async function* () {
      if (times-- > 0) await new Promise(() => {});
      yield Uint8Array.of(1);
    };
  t.deepEqual((await fetched(hanging(5))).value, [1]);
  const { error, timers } = await fetched(hanging(6));
  t.regex(error.message, /raise silenceMs/);
  t.is(timers, 0);
});

test("a source that waits keeps no timer once its transport has closed", async (t) => {
  const [sockets, clock] = [new HandSockets(), new ManualClock()];
  sockets.keepsTexts = false;
  const [a, b] = await sockets.pair();
  createStreams({ transport: a.transport, clock }).offer("x", () => new Promise(() => {}));
  void createStreams({ transport: b.transport, clock: new ManualClock() }).fetch("a", "x").next();
  await sockets.calm();
  t.is(clock.waiting, 1);
  void a.transport[Symbol.asyncDispose]();
  await sockets.calm();
  clock.pass(2_000);
  clock.pass(2_000);
  await settled();
  t.is(clock.waiting, 0);
});

test("a source may return or promise its bytes in any form, and fails with anything else", async (t) => {
  const bytes = Uint8Array.of(1, 2);
  for (const wrap of [(result) => () => result, (result) => async () => result]) {
    for (const result of [Buffer.from(bytes), bytes.buffer, [bytes.buffer], ["", Int8Array.from(bytes)]])
      t.deepEqual((await fetched(() => wrap(result))).value, [1, 2]);
    for (const result of [undefined, "text", [1, 2], [bytes, {}], [Uint16Array.of(256)]])
      t.regex((await fetched(() => wrap(result))).error.message, /return or yield a Buffer/);
  }
});

test("a source without parameters is refused if it must start at an offset", async (t) => {
  for (const [source, offset, expected] of [
    [() => [], 0, "done"],
    [(_offset) => [], 1, "done"],
    [(_offset = 0) => [], 1, "done"],
    [(..._request) => [], 1, "done"],
    [((..._request) => []).bind(null), 1, "done"],
    [() => [], 1, "StreamFailedError"],
    [async function* () {}, 1, "StreamFailedError"],
  ])
    t.like(await fetched(() => source, { offset }), { is: expected }, String(source));
});
