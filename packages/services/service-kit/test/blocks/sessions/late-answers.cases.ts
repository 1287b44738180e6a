// Answers of the group that arrive after a session, a call or a leader has changed.
import { StoppedError, TimeoutError } from "@coterie/host";
import { endsWithin } from "@coterie/node-kit";
import { callAuthorize } from "@coterie/node-kit/web-server";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import {
  Admission,
  ChangeWaiter,
  SessionKeeper,
  SessionRequests,
  VoteKeeper,
} from "../../../src/blocks/index.ts";

/** A keeper whose commands wait until the test answers them. Its first session is open. */
async function keeping(options = {}) {
  const [clock, pending, events] = [new ManualClock(), [], []];
  const propose = (command) => new Promise((resolve, reject) => pending.push({ command, resolve, reject }));
  const keeper = new SessionKeeper({
    log: { propose },
    clock,
    leaseMs: 900,
    repeatsLostRenewals: true,
    commands: {
      open: () => "open",
      opened: (result) => result,
      renew: (session) => `renew ${session}`,
      renewed: (result) => result,
      close: (session) => `close ${session}`,
    },
    events: Object.fromEntries(
      ["extended", "lapsed", "ended", "failed"].map((name) => [name, () => events.push(name)]),
    ),
    isFinal: (error) => error instanceof StoppedError,
    ...options,
  });
  const answer = (index, result) => {
    const [{ resolve, reject }] = pending.splice(index, 1);
    (result instanceof Error ? reject : resolve)(result);
    return clock.pass(0);
  };
  keeper.start();
  await clock.pass(100);
  await answer(0, 1);
  events.length = 0;
  return { keeper, clock, events, answer, commands: () => pending.map(({ command }) => command) };
}

const lost = () => new TimeoutError("lost", { mayCommit: true });

test("no answer to a renewal of an earlier session changes the next session", async (t) => {
  for (const result of [true, undefined, lost()]) {
    const { keeper, clock, events, answer, commands } = await keeping();
    await clock.pass(200);
    keeper.end(1);
    keeper.end(1);
    t.false(keeper.isAlive);
    await answer(0, result);
    t.deepEqual([keeper.isAlive, events, commands()], [false, ["lapsed", "ended"], ["open"]]);
    // A slow group gets one request for a session, and then a renewal at once.
    await clock.pass(600);
    await answer(0, 2);
    keeper.end(1);
    t.deepEqual([keeper.session, keeper.until, commands()], [2, 300 + 810, ["renew 2"]]);
  }
});

test("a lease counts from its request, and is shorter by the drift of the clocks", async (t) => {
  const { keeper, clock, answer } = await keeping({ clockDriftMax: 0.5 });
  t.is(keeper.until, 450);
  await clock.pass(300);
  await answer(0, true);
  t.is(keeper.until, 750);
});

test("only the latest renewal is repeated, and none after the keeper has stopped or closed", async (t) => {
  for (const [act, wanted] of [
    [() => {}, ["renew 1"]],
    [({ clock }) => clock.pass(300), ["renew 1"]],
    [({ keeper }) => keeper.stop(new Error("stopped")), []],
    [({ keeper }) => void keeper.close(), ["close 1"]],
  ]) {
    const scene = await keeping();
    await scene.clock.pass(200);
    await act(scene);
    await scene.answer(0, lost());
    t.deepEqual(scene.commands(), wanted);
  }
  const { clock, answer, commands } = await keeping({ repeatsLostRenewals: false });
  await clock.pass(200);
  await answer(0, lost());
  t.deepEqual(commands(), []);
});

test("an urgent renewal during another one follows it, unless the session has gone", async (t) => {
  for (const [result, wanted] of [
    [true, ["renew 1"]],
    [undefined, ["open"]],
    [new StoppedError(), []],
  ]) {
    const { keeper, clock, answer, commands } = await keeping();
    keeper.renewNow();
    t.deepEqual(commands(), [], "the command that is being applied ends first");
    await clock.pass(0);
    keeper.renewNow();
    keeper.renewNow();
    await clock.pass(0);
    await answer(0, result);
    t.deepEqual(commands(), wanted);
  }
});

test("all callers that wait for a session get the next one, unless their time has run out", async (t) => {
  const { keeper, clock, answer } = await keeping();
  keeper.end(1);
  const waits = [500, 50, 500].map((timeoutMs) =>
    keeper.whenOpen({ timeoutMs }).catch(({ mayCommit }) => mayCommit),
  );
  await clock.pass(50);
  await answer(0, 2);
  t.deepEqual(await Promise.all(waits), [2, false, 2]);
});

test("a request that has failed in an earlier session is not sent twice in the next one", async (t) => {
  const [sent, failure] = [[], Promise.withResolvers()];
  let session = 1;
  const requests = new SessionRequests(
    () => session,
    async (own) => sent.push(own) && own === 1 && failure.promise,
  );
  requests.add(7, "lock");
  session = 2;
  requests.repeat();
  failure.reject(new Error("lost"));
  await new Promise(setImmediate);
  requests.repeat();
  t.deepEqual([sent, [...requests.numbers], requests.size, requests.get(7)], [[1, 2], [7], 1, "lock"]);
  t.deepEqual([requests.delete(7), requests.delete(7)], [true, false]);
  requests.add(7, "again");
  t.deepEqual(sent, [1, 2, 2]);
});

test("a call gets the rest of its own timeout, or the default timeout since the last success, and never starts after that", async (t) => {
  const clock = new ManualClock();
  const options = {
    countMax: 1,
    bytesMax: 9,
    waitingMax: 9,
    timeoutMs: 100,
    timedOut: () => new Error("late"),
  };
  const admission = new Admission(clock, options);
  const run = (ms, timeoutMs, error) => {
    const work = (deadline) =>
      new Promise((resolve, reject) =>
        clock.wake(clock.now() + ms, () => (error ? reject(error) : resolve(deadline))),
      );
    return admission.run(work, 1, { timeoutMs }).catch(({ message }) => `${message} at ${clock.now()}`);
  };
  const failure = new Error("failed");
  const calls = [run(60), run(10, 500), run(20), run(100, undefined, failure), run(1), run(1, 500)];
  await clock.pass(1_000);
  t.deepEqual(await Promise.all(calls), [100, 500, 170, "failed at 190", "late at 190", 500]);
});

test("a wait for work says whether the work has ended, in any way, and the first reason for a stop counts", async (t) => {
  const [clock, never] = [new ManualClock(), new Promise(() => {})];
  const waits = [
    [Promise.resolve(), {}],
    [Promise.reject(new Error("failed")), { timeoutMs: 9_000 }],
    [never, { timeoutMs: 10 }],
    [never, { signal: AbortSignal.abort() }],
  ].map(([work, wait]) => endsWithin(clock, work, wait));
  const hung = t.throwsAsync(
    callAuthorize(
      (ms, run) => clock.wake(ms, run),
      () => never,
    ),
    { message: /not answered/ },
  );
  await clock.pass(15_000);
  t.deepEqual(await Promise.all([...waits, hung.then(() => clock.alarms.size)]), [
    true,
    true,
    false,
    false,
    0,
  ]);
  const waiter = new ChangeWaiter(clock);
  for (const reason of ["first", "second"]) waiter.stop(new Error(reason));
  t.throws(() => waiter.check(), { message: "first" });
});

/** The keeper of the votes on member `a` of a group with the voters `a` and `b`, and the learner `c`. */
function voting(facts, wanted = ["a", "b", "c"]) {
  const [clock, sent, changes] = [new ManualClock(), [], []];
  const { voters = ["a", "b"], learners = ["c"], isJoint, isRestoring, ...inspected } = facts;
  const members = { all: [...voters, ...learners], learners, isJoint, isVoter: (id) => voters.includes(id) };
  const member = {
    status: () => ({ voters, learners, isRestoring, role: inspected.role }),
    inspect: () => ({ id: "a", leader: "b", commitIndex: 9, matchIndex: () => 9, members, ...inspected }),
    barrier: async () => {},
    changeMembers: async (change) => changes.push(change),
  };
  const scene = { clock, sent, changes };
  const channel = {
    receive: (listener) => (scene.receive = listener),
    send: (to, state) => sent.push(`${to} ${state}`),
    [Symbol.dispose]: () => sent.push("closed"),
  };
  const host = { id: "a", clock, warn() {}, transport: { open: () => channel } };
  return Object.assign(scene, {
    keeper: VoteKeeper.open(host, member, { group: "g", voters: () => wanted }),
  });
}

test("a member tells the others whether its vote counts, and that it has stopped", (t) => {
  for (const [facts, wanted, report, awaitsVote] of [
    [{}, [], "b voter,c voter", false],
    [{ isUnconfirmed: true }, [], "b unconfirmed,c unconfirmed", true],
    [{ isRestoring: true }, [], "b unconfirmed,c unconfirmed", true],
    [{ voters: [], learners: [] }, [], "b unconfirmed", true],
    [{ voters: ["b"], learners: ["a"] }, ["a"], "b learner", true],
    [{ voters: ["b"], learners: ["a"] }, ["b"], "b learner", false],
  ]) {
    const { keeper, sent } = voting(facts, wanted);
    t.deepEqual(
      [sent.splice(0).join(), keeper.awaitsVote, keeper.isVoting("a")],
      [report, awaitsVote, report.endsWith("voter")],
    );
    for (const _ of [1, 2]) keeper[Symbol.dispose]();
    t.is(sent.join(), `${report.replaceAll(/ \w+/g, " stopped")},closed`);
  }
  t.is(VoteKeeper.open({}, { status() {} }, {}), undefined);
});

test("only a leader outside a joint change promotes a learner, and only for a member that runs", async (t) => {
  for (const [facts, count] of [
    [{ role: "leader" }, 1],
    [{ role: "follower" }, 0],
    [{ role: "leader", isJoint: true }, 0],
  ]) {
    const { keeper, clock, receive, changes } = voting(facts);
    for (const id of ["c", "stranger"]) receive(id, "learner");
    await clock.pass(500);
    t.deepEqual([changes.length, keeper.isVoting("stranger")], [count, undefined]);
    await clock.pass(2_000);
    changes.length = 0;
    await clock.pass(1_000);
    t.deepEqual(changes, []);
  }
});
