// Work that arrives, or a state that changes, while earlier work is pending. Each test ends with an idle period.
import { deepEqual, ok } from "node:assert/strict";
import { callAuthorize, Heartbeat } from "@coterie/node-kit/web-server";
import { ManualClock } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import {
  Admission,
  Batcher,
  ClockJumps,
  LeaderDuty,
  takeFitting,
  VoteKeeper,
  waitForGroup,
} from "../../../src/blocks/index.ts";

const upTo = (count) => Array.from({ length: count }, (_, i) => i);
const sleep = (clock, ms) => new Promise((resolve) => clock.wake(clock.now() + ms, resolve));

function picker(seed) {
  let state = seed + Number(process.env.FC_SEED ?? 1);
  return (...choices) => {
    state = (state * 48_271) % 2_147_483_647;
    return choices[(state >> 4) % choices.length];
  };
}

test("overlaps: a batcher sends each item once and in order, whenever it is added", async (t) => {
  for (const seed of upTo(12)) {
    const [clock, pick, sent, batchesMax] = [new ManualClock(), picker(seed), [], 1 + (seed % 3)];
    let [added, running, runningMax] = [0, 0, 0];
    const send = async (batch, earlier) => {
      runningMax = Math.max(runningMax, ++running);
      await Promise.all([sleep(clock, pick(0, 1, 3)), earlier]);
      sent.push(...batch.map(({ number }) => number));
      running--;
    };
    const take = (waiting) => takeFitting(waiting, { count: 2, bytes: 10 });
    const collected = seed % 2 ? () => sleep(clock, 1) : undefined;
    const batcher = new Batcher({ send, take, batchesMax, collected });
    for (const _ of upTo(20)) {
      batcher.add(
        ...upTo(pick(1, 1, 7)).map(() => ({ number: added++, count: 1, bytes: pick(1, 5, 10, 11) })),
      );
      await clock.pass(pick(0, 1, 3, 20));
    }
    await clock.pass(1_000);
    t.deepEqual([sent, runningMax], [upTo(added), batchesMax]);
  }
});

test("overlaps: a waiting call starts as soon as it fits, however earlier calls end", async (t) => {
  const situations = new Situations("done", "failed", "timeout", "aborted", "BusyError");
  for (const seed of upTo(12)) {
    const [clock, pick, waiting, running] = [new ManualClock(), picker(seed), new Set(), new Set()];
    const timedOut = () => new Error("timeout");
    const admission = new Admission(clock, {
      countMax: 3,
      bytesMax: 10,
      waitingMax: 4,
      timeoutMs: 500,
      timedOut,
    });
    const fits = ({ bytes }) =>
      running.size === 0 ||
      (running.size < 3 && [...running].reduce((sum, one) => sum + one.bytes, bytes) <= 10);
    const add = async () => {
      const call = { bytes: pick(1, 1, 5, 10, 11), stop: new AbortController() };
      const work = async () => {
        ok(fits(call) && waiting.delete(call), "a call starts without room, or after its end");
        running.add(call);
        await sleep(clock, pick(1, 4, 9));
        running.delete(call);
        if (pick(true, false)) throw new Error("failed");
        return "done";
      };
      waiting.add(call);
      const wait = { signal: call.stop.signal, timeoutMs: pick(undefined, undefined, 2.5) };
      const ending = await admission
        .run(work, call.bytes, wait)
        .catch(({ name, message }) => (name === "BusyError" ? name : message));
      waiting.delete(call);
      situations.reach(ending);
    };
    const calls = [];
    for (const _ of upTo(40)) {
      if (pick(1, 2, 3, 4, 5) === 1) [...waiting][pick(0, 1)]?.stop.abort(new Error("aborted"));
      else calls.push(add());
      await clock.pass(pick(0, 0, 1, 4));
      ok(
        waiting.size <= 4 && (waiting.size === 0 || !fits([...waiting][0])),
        "a call waits although it fits",
      );
    }
    await clock.pass(100);
    deepEqual([waiting.size, running.size, clock.alarms.size], [0, 0, 0]);
    await Promise.all(calls);
  }
  t.deepEqual(situations.missed, []);
});

test("overlaps: a task that is replaced while it runs is not repeated, and the next one is", async (t) => {
  const [clock, began] = [new ManualClock(), []];
  let id = 1;
  const perform = async () => {
    began.push(`${id} at ${clock.now()}`);
    await sleep(clock, 10);
    return began.length < 3 ? 100 : undefined;
  };
  const options = { task: () => ({ id, inMs: 20 }), perform, patienceMs: 0, retryMs: 0 };
  const duty = new LeaderDuty({ id: "a", clock }, { status: () => ({ leader: "a" }) }, options);
  duty.onChange();
  await clock.pass(25);
  id = 2;
  duty.onChange();
  await clock.pass(1_000);
  t.deepEqual(began, ["1 at 20", "2 at 45", "2 at 155"]);
});

test("overlaps: a task that goes and comes back while it runs leaves no timer after closing", async (t) => {
  const [clock, began] = [new ManualClock(), []];
  let id = 1;
  const perform = async () => {
    began.push(clock.now());
    await sleep(clock, 10);
    return 100;
  };
  const options = { task: () => ({ id, inMs: 20 }), perform, patienceMs: 0, retryMs: 0 };
  const duty = new LeaderDuty({ id: "a", clock }, { status: () => ({ leader: "a" }) }, options);
  duty.onChange();
  await clock.pass(25);
  for (id of [2, 1]) duty.onChange();
  await clock.pass(10);
  duty.close();
  await clock.pass(1_000);
  t.deepEqual(began, [20]);
});

test("overlaps: a leader promotes a wanted learner that has caught up, and looks again after it has waited", async (t) => {
  const [clock, changes] = [new ManualClock(), []];
  const group = { voters: ["a", "b"], learners: ["c", "d"], matched: 0, fails: false };
  let [receive, barriers] = [undefined, 0];
  const member = {
    status: () => ({ ...group, role: "leader", membersIndex: 7 }),
    inspect() {
      const { voters, learners } = group;
      const members = { all: [...voters, ...learners], learners, isVoter: (id) => voters.includes(id) };
      return { id: "a", leader: "a", commitIndex: 9, members, matchIndex: () => group.matched };
    },
    barrier: () => ++barriers && sleep(clock, 700),
    async changeMembers({ voters, learners, expect }) {
      if (group.fails) throw new Error("No majority.");
      Object.assign(group, { voters, learners });
      changes.push(`${voters.join("")} ${learners.join("")} ${expect}`);
    },
  };
  const channel = { receive: (listener) => (receive = listener), send() {}, [Symbol.dispose]() {} };
  const host = { id: "a", clock, warn() {}, transport: { open: () => channel } };
  const keeper = VoteKeeper.open(host, member, { group: "g", voters: () => ["a", "b", "c"] });
  const report = async (state, facts = {}, count = 6) => {
    Object.assign(group, facts);
    for (const _ of upTo(count)) {
      receive("c", state);
      receive("d", "learner");
      await clock.pass(500);
    }
    return changes.splice(0);
  };
  t.deepEqual([await report("unconfirmed", { matched: 9 }), barriers], [[], 0], "it knows no members yet");
  t.deepEqual([await report("learner", {}, 1), barriers], [[], 1]);
  t.deepEqual(await report("stopped"), [], "the report has changed meanwhile");
  t.deepEqual(await report("learner", { fails: true }), []);
  t.deepEqual(await report("learner", { fails: false, matched: 8 }), [], "the member is behind");
  t.deepEqual(await report("learner", { matched: 9 }), ["abc d 7"]);
  await report("voter", {}, 1);
  for (const [ms, isVoting] of [
    [1_500, true],
    [1, false],
  ]) {
    await clock.pass(ms);
    t.deepEqual([keeper.isVoting("c"), keeper.isVoting("b")], [isVoting, undefined]);
  }
  keeper[Symbol.dispose]();
  t.is(clock.alarms.size, 0);
});

test("overlaps: the waits of closing parts add up only if their group may answer", async (t) => {
  const cases = [
    [{ isSame: true }, 500],
    [{ isSame: true, appliedIndex: 2 }, 1_500],
    [{ isSame: true, pauseMs: 1_000 }, 0],
    [{ isSame: true, pauseMs: 1_001 }, 1_500],
    [{ leader: null }, 500],
    [{ leader: "a" }, 1_500],
  ];
  for (const [{ isSame, pauseMs = 0, ...later }, wantedMs] of cases) {
    const [clock, status] = [new ManualClock(), { leader: "a", appliedIndex: 1 }];
    const [host, log] = [{ clock }, { status: () => status }];
    const wait = async (group, timeoutMs) => {
      const began = clock.now();
      await waitForGroup(host, group, timeoutMs, () => new Promise(() => {}));
      return clock.now() - began;
    };
    const both = wait(log, 1_000).then(async (first) => {
      Object.assign(status, later);
      await sleep(clock, pauseMs);
      return [first, await wait(isSame ? log : { ...log }, 1_500)];
    });
    await clock.pass(5_000);
    t.deepEqual(await both, [1_000, wantedMs]);
  }
});

test("overlaps: each jump of the wall clock is doubted again, and drift is no jump", (t) => {
  let [now, offset] = [0, 1e12];
  const jumps = new ClockJumps({ now: () => now, wall: () => now + offset });
  const steps = [
    ...[
      [0, 2_000, false],
      [1, 2_000, false],
      [1, 2_001, true],
      [4_000, -2_001, false],
    ],
    ...[
      [1, -9_000, true],
      [4_999, 0, true],
      [1, 0, false],
      [1, 0, false],
      [1, 9_000, true],
    ],
  ];
  for (const [i, [passedMs, jumpMs, isInDoubt]] of steps.entries()) {
    [now, offset] = [now + passedMs, offset + jumpMs];
    t.is(jumps.isInDoubt(), isInDoubt, `step ${i}`);
  }
});

test("overlaps: a silent page expires after three pings, and authorize leaves no timer", async (t) => {
  const [clock, events] = [new ManualClock(), []];
  const later = (ms, run) => clock.wake(clock.now() + ms, run);
  const heartbeat = new Heartbeat(
    later,
    30,
    () => events.push("ping"),
    () => events.push(clock.now()),
  );
  await clock.pass(35);
  heartbeat.markAlive();
  await clock.pass(100);
  t.deepEqual(events, [...upTo(6).fill("ping"), 70]);
  new Heartbeat(later, 30, t.fail, t.fail).stop();
  t.is(await callAuthorize(later, async () => "granted"), "granted");
  await t.throwsAsync(
    callAuthorize(later, () => Promise.reject("secret")),
    { message: /thrown string/ },
  );
  await clock.pass(0);
  t.is(clock.alarms.size, 0);
});
