import { getEventListeners } from "node:events";
import type { Host } from "@coterie/host";
import type { LogStatus } from "@coterie/log-engine";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import {
  Batcher,
  ChangeWaiter,
  LeaderDuty,
  LeaseDeadline,
  LogClock,
  type Task,
  takeFitting,
} from "../../src/blocks/index.ts";

test("items that are added while a batch is in flight go with the next one", async (t) => {
  const sent: number[][] = [];
  const done: (() => void)[] = [];
  const batcher = new Batcher<number>({
    send: (batch) => {
      sent.push(batch);
      return new Promise((resolve) => done.push(resolve));
    },
    take: (waiting) => waiting.splice(0, 3),
  });
  batcher.add(1);
  batcher.add(2);
  await new Promise(setImmediate);
  batcher.add(3, 4, 5, 6);
  t.deepEqual(sent, [[1, 2]]);
  done.shift()!();
  await new Promise(setImmediate);
  t.deepEqual(sent, [
    [1, 2],
    [3, 4, 5],
  ]);
  batcher.close();
  done.shift()!();
  await batcher.sent();
  t.is(sent.length, 2);
});

test("several batches can be in flight, and each knows the previous one", async (t) => {
  const order: string[] = [];
  const batcher = new Batcher<number>({
    send: async ([first], earlier) => {
      await earlier;
      order.push(`${first} after ${earlier === undefined ? "none" : "another"}`);
    },
    take: (waiting) => waiting.splice(0, 1),
    batchesMax: 2,
  });
  batcher.add(1, 2, 3);
  await batcher.sent();
  t.deepEqual(order, ["1 after none", "2 after another", "3 after another"]);
});

test("a batcher reports that all is sent only after the last batch in flight has ended", async (t) => {
  const ends: (() => void)[] = [];
  const batcher = new Batcher<number>({
    send: () => new Promise((resolve) => ends.push(resolve)),
    take: (waiting) => waiting.splice(0, 1),
    batchesMax: 3,
  });
  batcher.add(1, 2);
  let isSent = false;
  void batcher.sent().then(() => (isSent = true));
  for (const end of [0, 1]) {
    await new Promise(setImmediate);
    t.is(ends.length, 2);
    t.false(isSent);
    ends[end]!();
  }
  await new Promise(setImmediate);
  t.true(isSent);
});

test("a batch has as many items as fit, and at least one", (t) => {
  const sized = (count: number, bytes: number) => ({ count, bytes });
  const waiting = [sized(1, 200), sized(0, 0), sized(2, 60), sized(1, 40), sized(3, 1), sized(1, 1)];
  const take = () => takeFitting(waiting, sized(3, 100)).map(({ bytes }) => bytes);
  t.deepEqual([take(), take(), take(), take(), take()], [[200], [0, 60, 40], [1], [1], []]);
});

test("waiting items can be dropped", async (t) => {
  const sent: number[][] = [];
  const batcher = new Batcher<number>({ send: async (batch) => void sent.push(batch) });
  batcher.add(1, 2);
  t.is(batcher.size, 2);
  batcher.clear();
  batcher.add(3);
  await batcher.sent();
  t.deepEqual(sent, [[3]]);
});

test("a wait ends with a change, at the deadline, with a signal or when the waiter stops, and leaves no timer", async (t) => {
  const clock = new ManualClock();
  const waiter = new ChangeWaiter(clock);
  const seen = waiter.count;
  const changed = waiter.next([], 100);
  waiter.onChange();
  await changed;
  await waiter.next([], 100, seen);
  t.is(clock.alarms.size, 0);
  const late = waiter.next([], 50);
  await clock.pass(50);
  await late;
  const abort = new AbortController();
  const aborted = waiter.next([abort.signal, undefined]);
  abort.abort();
  await aborted;
  t.is(waiter.size, 0);
  waiter.check();
  const stopped = waiter.next();
  waiter.stop(new Error("over"));
  await stopped;
  t.throws(() => waiter.check(), { message: "over" });
});

test("thousands of waits leave no listener on a signal, whichever signal was aborted before", async (t) => {
  const clock = new ManualClock();
  const waiter = new ChangeWaiter(clock);
  const { signal } = new AbortController();
  for (let i = 0; i < 1_000; i++) {
    const stop = new AbortController();
    if (i % 2) stop.abort();
    const signals = i % 4 < 2 ? [signal, stop.signal] : [stop.signal, signal];
    const over = waiter.next(signals, clock.now() + 5);
    stop.abort();
    await over;
  }
  t.is(getEventListeners(signal, "abort").length, 0);
  t.is(waiter.size, 0);
  t.is(clock.alarms.size, 0);
});

test("a member performs each task once, again if it is not done, and not after it was closed", async (t) => {
  const clock = new ManualClock();
  const done: string[] = [];
  let task: Task | undefined;
  let again: number | undefined;
  const duty = new LeaderDuty(
    { id: "a", clock } as unknown as Host,
    { status: () => ({ leader }) as LogStatus },
    {
      task: () => task,
      perform: async () => {
        done.push(`${task?.id} at ${clock.now()}`);
        if (again === -1) throw new Error("no leader");
        return again;
      },
      patienceMs: 100,
      retryMs: 7,
    },
  );
  let leader = "a";
  const set = (next: Task | undefined): void => {
    task = next;
    duty.onChange();
  };
  set({ id: 1, inMs: 10 });
  duty.onChange();
  await clock.pass(50);
  t.deepEqual(done.splice(0), ["1 at 10"]);
  set({ id: 2, inMs: 10 });
  // Replaced before it was due.
  set({ id: 3, inMs: 20 });
  await clock.pass(50);
  t.deepEqual(done.splice(0), ["3 at 70"]);
  set({ id: 4, inMs: 10 });
  set(undefined);
  await clock.pass(50);
  t.deepEqual(done, []);
  // The same task may become necessary again.
  again = 20;
  set({ id: 4, inMs: 0 });
  await clock.pass(39);
  again = -1;
  await clock.pass(10);
  t.deepEqual(done.splice(0), ["4 at 150", "4 at 170", "4 at 190", "4 at 197"]);
  leader = "b";
  again = undefined;
  set({ id: 5, inMs: 1 });
  await clock.pass(100);
  t.deepEqual(done.splice(0), []);
  await clock.pass(1);
  t.deepEqual(done.splice(0), ["5 at 300"]);
  again = 5;
  set({ id: 6, inMs: 0 });
  await clock.pass(100);
  duty.close();
  done.length = 0;
  await clock.pass(100);
  set({ id: 7, inMs: 0 });
  await clock.pass(1_000);
  t.deepEqual(done, []);
  t.is(clock.alarms.size, 0);
});

test("a lease ends before its deadline in the group, and late results do not change that", async (t) => {
  const clock = new ManualClock();
  let lapsed = 0;
  const lease = new LeaseDeadline(clock, 1_000, () => lapsed++, 0.2);
  t.false(lease.isAlive);
  await clock.pass(100);
  lease.extend(100);
  // The result of an earlier renewal.
  lease.extend(50);
  t.is(lease.until, 900);
  await clock.pass(799);
  t.true(lease.isAlive);
  t.is(lapsed, 0);
  await clock.pass(1);
  t.false(lease.isAlive);
  t.is(lapsed, 1);
  lease.extend(900);
  t.true(lease.isAlive);
  lease.end();
  t.false(lease.isAlive);
  lease.extend(200);
  t.is(lease.until, 1_000, "another lease may be older");
  lease.close();
  await clock.pass(2_000);
  t.is(lapsed, 1);
});

test("the leader writes a tick when something is due, others a second later, and again after an error", async (t) => {
  const ticks: string[] = [];
  const state = { time: 1_000, nextDue: 1_100 };
  const clock = new ManualClock();
  let failures = 1;
  const open = (id: string): LogClock<string> => {
    const log = {
      status: () => ({ leader: "a" }) as LogStatus,
      propose: async () => {
        ticks.push(`${id} at ${clock.now()}`);
        if (failures-- > 0) throw new Error("no leader");
        if (id === "b") state.nextDue = Number.POSITIVE_INFINITY;
        for (const one of clocks) one.onChange();
      },
    };
    return new LogClock({ id, clock } as unknown as Host, log, "tick", () => state);
  };
  const clocks: LogClock<string>[] = [];
  clocks.push(open("a"), open("b"));
  await clock.pass(650);
  t.deepEqual(ticks, ["a at 100", "a at 600"]);
  clocks[0]!.close();
  await clock.pass(10_000);
  t.deepEqual(ticks, ["a at 100", "a at 600", "b at 1100"]);
  t.is(clock.alarms.size, 0);
});
