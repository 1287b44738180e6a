import { BusyError, sleepUntil } from "@coterie/host";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { Session } from "../src/node/session.ts";
import { Backlog } from "../src/overload/backlog.ts";

/** A backlog with a full window. It has measured ten calls a second, an idle latency of 800 ms and a latency of 2 s. */
function measured(waiting, { running = 5 } = {}) {
  let now = 0;
  const clock = { now: () => now, pass: (ms) => (now += ms), wake() {} };
  const [started, refused] = [[], []];
  let isOpen = false;
  const backlog = new Backlog(clock, {
    running: () => running,
    baseMs: () => 800,
    fits: () => isOpen,
    start: ({ timeoutMs }) => started.push(timeoutMs),
    refuse: ({ timeoutMs }) => refused.push(timeoutMs),
  });
  const call = (timeoutMs, client) => ({ cost: 1, since: clock.now(), timeoutMs, client });
  for (let i = 0; i < waiting; i++) backlog.add(call(60_000));
  for (let i = 0; i < 40; i++) {
    clock.pass(100);
    backlog.completed(1, clock.now() - 2_000, clock.now());
  }
  const admits = (...parts) => backlog.refusalOf(call(...parts)) === undefined;
  const overload = (...parts) => Array.from({ length: 10 }, () => admits(...parts));
  const open = () => {
    isOpen = true;
    backlog.advance();
  };
  return { clock, backlog, call, admits, overload, open, started, refused };
}

test("an overloading client does not count as patient when its own queue leaves its calls more time", (t) => {
  const { admits, overload } = measured(40);
  const [client, bystander] = [{}, {}];
  t.false(overload(4_000, client).includes(true));
  t.deepEqual([admits(9_000, client), admits(9_000, bystander), admits(60_000, client)], [false, true, true]);
});

test("an overload lasts through one round without a refusal", (t) => {
  const { clock, admits, overload } = measured(40);
  overload(4_000);
  clock.pass(2_500);
  t.false(admits(5_000));
  clock.pass(3_100);
  t.true(admits(5_000));
});

test("during overload, the line may hold the calls of one round", (t) => {
  const { backlog, call, admits } = measured(6);
  for (let i = 0; i < 10; i++) backlog.abandoned({ ...call(10_000), since: -20_000 }, call().since);
  t.true(admits(10_000));
  for (let i = 0; i < 3; i++) backlog.add(call(10_000));
  t.false(admits(10_000));
});

test("a call does not start with less time than the last one has needed", (t) => {
  const { backlog, call, open, started, refused } = measured(1);
  for (const timeoutMs of [1_900, 2_100]) backlog.add(call(timeoutMs));
  open();
  t.deepEqual({ started, refused }, { started: [60_000, 2_100], refused: [1_900] });
});

test("a low rate is no reason for a refusal while calls meet no queue", (t) => {
  const admitsAfter = (latencyMs) => {
    const { clock, backlog, admits, overload } = measured(1, { running: 50 });
    t.false(overload(4_000).includes(true));
    backlog.completed(1, clock.now() - latencyMs, clock.now());
    return admits(4_000);
  };
  t.deepEqual([900, 2_000].map(admitsAfter), [true, false]);
});

/** A session whose commands take 100 ms each, and `distanceMs` more. A queue behind it holds 70 of them, and refuses others. */
function sessionOf() {
  const clock = new ManualClock();
  const way = { distanceMs: 0, freeAt: 0 };
  const session = new Session(1, {
    clock,
    answersMax: 1_024,
    limits: { timeoutMs: 10_000, pendingMax: 10_000, pendingBytesMax: 1e9 },
    encode: () => new Uint8Array(1),
    busy: (text) => new BusyError(text),
    async propose() {
      if (way.freeAt > clock.now() + 7_000) throw new BusyError("The queue is full.");
      way.freeAt = Math.max(way.freeAt, clock.now()) + 100;
      await sleepUntil(clock, way.freeAt + way.distanceMs);
    },
  });
  /** Returns the latencies of the commands that have succeeded in this time. */
  const offer = async (perSecond, forMs) => {
    const times = [];
    for (const end = clock.now() + forMs; clock.now() < end; await clock.pass(1_000 / perSecond)) {
      const since = clock.now();
      session.propose().then(
        () => clock.now() <= end && times.push(clock.now() - since),
        () => {},
      );
    }
    return times;
  };
  return { way, offer };
}

test("a session shortens a later queue that keeps refusing its commands", async (t) => {
  const { offer } = sessionOf();
  t.true(Math.max(...(await offer(50, 12_000))) > 6_000);
  const times = await offer(50, 10_000);
  t.true(times.length > 80 && Math.max(...times) < 2_000, `${times}`);
});

test("an overloaded session keeps a way full that has become longer", async (t) => {
  const { way, offer } = sessionOf();
  await offer(1, 2_000);
  way.distanceMs = 2_500;
  await offer(50, 30_000);
  const { length } = await offer(50, 30_000);
  t.true(length > 200, `${length} commands have succeeded`);
});
