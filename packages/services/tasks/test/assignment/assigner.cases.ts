// One process with assigned workers. The test plays the queue, the other processes and the clock.
import { StoppedError, seededRandom } from "@coterie/host";
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { AssignedWorker } from "../../src/assignment/assigned-worker.ts";
import { Assigner } from "../../src/assignment/assigner.ts";
import { oneQueue } from "../../src/index.ts";

const idleWorker = {
  task: "job",
  worker: 1,
  number: 1,
  concurrency: 2,
  weight: 1,
  reign: 0,
  heard: 0,
  used: 0,
  busy: 0,
  asks: true,
};

/** The node "a". `state` has the leader, and the number of ready tasks by name. */
function open(leader, { epoch = 1, assign = () => oneQueue(), clock = new ManualClock() } = {}) {
  const [sent, warnings, state] = [[], [], { leader, ready: {}, polls: 0 }];
  const channel = {
    send: (to, message) => sent.push({ to, ...message }),
    receive: (receiver) => (state.receive = receiver),
    [Symbol.dispose]: () => (state.isClosed = true),
  };
  const queueOf = (name) => ({
    name,
    counts: async () => ({ ready: await (state.counts?.(name) ?? state.ready[name] ?? 0) }),
    poll: async () => ++state.polls && null,
  });
  const queues = {
    log: { status: () => ({ leader: state.leader, group: "queues" }) },
    open: async (name) => queueOf(name),
    onChange(listener) {
      state.change = listener;
      return () => (state.change = undefined);
    },
  };
  const host = {
    id: "a",
    epoch,
    clock,
    random: seededRandom(1),
    transport: { open: () => channel },
    warn: (text) => warnings.push(text),
  };
  const assigner = new Assigner(host, queues, assign);
  const after = async (ms) => clock.pass(ms).then(() => sent.splice(0));
  return {
    assigner,
    clock,
    state,
    warnings,
    after,
    work: (options = {}) => assigner.work(queueOf("job"), () => {}, options),
  };
}

const turnsIn = (messages) =>
  messages.map(({ to, task, worker, turns }) => `${to} ${task} ${worker} ${turns}`);

test("a controller keeps the workers of different nodes and names apart, and gives a turn as soon as a task is ready", async (t) => {
  const { state, after } = open("a");
  state.ready = { job: 2, mail: 1 };
  state.receive("b", { ...idleWorker, concurrency: 1 });
  state.receive("c", { ...idleWorker, concurrency: 1, weight: 0.5 });
  state.receive("b", { ...idleWorker, task: "mail", worker: 2 });
  t.deepEqual(
    turnsIn(await after(0))
      .filter((text) => !text.endsWith("0"))
      .sort(),
    ["b job 1 1", "b mail 2 1", "c job 1 1"],
  );
  state.counts = (name) => (name === "job" ? Promise.reject(new Error("removed")) : 2);
  state.change();
  t.deepEqual(turnsIn(await after(0)), ["b mail 2 2"]);
});

test("a controller repeats a failed count at its next tick, and hears a change that comes during a count", async (t) => {
  const { state, after, clock } = open("a");
  state.counts = () => Promise.reject(new Error("no majority"));
  state.receive("b", idleWorker);
  await after(0);
  state.counts = () => new Promise((resolve) => clock.wake(clock.time + 10, () => resolve(1)));
  await after(1_005);
  state.counts = () => 2;
  state.change();
  t.deepEqual(turnsIn(await after(10)), ["b job 1 1", "b job 1 2"]);
});

test("only the leader gives turns, to workers that are not silent, and in a new reign after it has lost the lead", async (t) => {
  const { state, after } = open("b");
  state.receive("b", idleWorker);
  t.deepEqual(await after(0), []);
  state.leader = "a";
  state.receive("b", idleWorker);
  const [first] = await after(0);
  state.leader = "b";
  await after(1_000);
  state.ready.job = 1;
  t.deepEqual(await after(1_000), []);
  Object.assign(state, { leader: "a", ready: {} });
  state.receive("b", { ...idleWorker, number: 2, reign: first.reign });
  t.not((await after(4_000))[0].reign, first.reign);
  state.ready.job = 1;
  t.deepEqual(await after(1_000), []);
});

test("a worker follows only the leader, and a node answers for a worker that it no longer has", async (t) => {
  const { state, after, work } = open("b");
  const worker = work({ concurrency: 3, weight: 2 });
  const [{ to, ...report }] = await after(0);
  t.like([to, report], ["b", { concurrency: 3, weight: 2, asks: true }]);
  const give = (from, turns) => state.receive(from, { task: "job", worker: report.worker, reign: 7, turns });
  give("c", 1);
  t.is(state.polls, 0);
  for (const turns of [2, 1, 2]) give("b", turns);
  t.is(state.polls, 2);
  state.leader = null;
  await after(999);
  t.deepEqual(await after(1), []);
  state.leader = "c";
  t.like(await after(1_000), [{ to: "c", reign: 7, heard: 2, used: 2, busy: 0, asks: true }]);
  await worker.close();
  t.like(await after(0), [{ concurrency: 0 }]);
  await after(1_000);
  give("b", 3);
  t.like(await after(5_000), { length: 1, 0: { to: "b", concurrency: 0, number: Number.MAX_SAFE_INTEGER } });
});

test("workers take tasks without turns only while no controller answers, and time without workers does not count", async (t) => {
  const { state, after, work, warnings } = open("b");
  await after(30_000);
  work({ concurrency: 2 });
  const [{ worker }] = await after(0);
  for (const count of [1, 2]) {
    state.polls = 0;
    await after(10_000);
    t.is(state.polls, 0);
    await after(1_000);
    t.deepEqual([state.polls, warnings.length], [2, count]);
    await after(500);
    state.receive("b", { task: "job", worker, reign: 7, turns: 0 });
  }
});

test("no two workers of a node have the same number, and a closed assigner sends and holds nothing", async (t) => {
  const [numbers, clock] = [new Set(), new ManualClock()];
  for (const [epoch, time] of [
    [1, 0],
    [2, 0],
    [2, 5],
  ]) {
    clock.time = time;
    const { assigner, state, after, work } = open("b", { epoch, clock });
    for (const _ of [1, 2]) work();
    for (const { worker } of await after(0)) numbers.add(worker);
    state.leader = "a";
    assigner[Symbol.dispose]();
    state.receive("b", idleWorker);
    t.deepEqual([await after(0), clock.alarms.size, state.change, state.isClosed], [[], 0, undefined, true]);
  }
  t.is(numbers.size, 6);
});

test("a leader whose policy is missing or fails warns once, and still gives turns", async (t) => {
  for (const assign of [() => undefined, () => ({ choose: () => "other" })]) {
    const { state, after, warnings } = open("a", { assign });
    state.ready.job = 2;
    state.receive("b", idleWorker);
    t.deepEqual([turnsIn(await after(0)).at(-1), warnings.length], ["b job 1 2", 1]);
  }
});

/** A worker whose polls and handlers the test ends. `ends` lists what the worker has done with its messages. */
function worker(options = {}) {
  const [clock, polls, handlers, ends, reports] = [new ManualClock(), [], [], [], []];
  const waiting = (list) => () => list[list.push(Promise.withResolvers()) - 1].promise;
  const own = new AssignedWorker(clock, { poll: waiting(polls) }, waiting(handlers), options, (report) =>
    reports.push(report),
  );
  const deliver = (index) => {
    const verbs = ["acknowledge", "reject", "requeue", "interrupt"];
    const end = (verb) => () => Promise.reject(ends.push(`${verb} ${index}`));
    polls[index].resolve({ failures: 0, ...Object.fromEntries(verbs.map((verb) => [verb, end(verb)])) });
    return idle();
  };
  return { own, clock, polls, handlers, ends, reports, deliver };
}

test("a worker reports a used turn and a free place at once, and counts a turn only in the reign that gave it", async (t) => {
  const { own, handlers, reports, deliver, polls, ends } = worker({ concurrency: 2, onError() {} });
  own.receive(1, 2);
  await deliver(0);
  t.like(reports.at(-1), { reign: 1, heard: 2, used: 1, busy: 2 });
  own.receive(2, 3);
  await deliver(1);
  t.like([reports.at(-1), own.running, polls.length], [{ reign: 2, heard: 3, used: 1, busy: 4 }, 2, 2]);
  handlers[0].resolve();
  handlers[1].reject(new Error("no"));
  await idle();
  t.like(
    [reports.at(-1), own.running, polls.length, ends],
    [{ used: 1, busy: 2 }, 0, 4, ["acknowledge 0", "reject 1"]],
  );
  own.workUnassigned();
  own.report();
  t.like(reports.at(-1), { reign: 0, heard: 0, used: 0, busy: 2 });
});

test("a worker pauses longer after each turn without a task, survives a failed poll, and ends with its queues", async (t) => {
  const { own, clock, polls, handlers, deliver } = worker();
  let turns = 0;
  const pauseAfter = async (end) => {
    own.receive(1, ++turns);
    end(polls.at(-1));
    await idle();
    const ms = [...clock.alarms][0].at - clock.time;
    await clock.pass(ms);
    return ms;
  };
  const pauses = [await pauseAfter(({ reject }) => reject(new Error("no majority")))];
  while (pauses.length < 7) pauses.push(await pauseAfter(({ resolve }) => resolve(null)));
  own.receive(1, ++turns);
  await deliver(7);
  handlers[0].resolve();
  await idle();
  pauses.push(await pauseAfter(({ resolve }) => resolve(null)));
  t.deepEqual(pauses, [50, 100, 200, 400, 800, 1_000, 1_000, 50]);
  own.receive(1, ++turns);
  polls.at(-1).reject(new StoppedError("closed"));
  await own.closed;
  await idle();
  t.true(own.isOver);
});

test("a worker that is interrupted gives back its running and its late tasks without a failure, and ends each close", async (t) => {
  const { own, clock, handlers, ends, deliver, polls } = worker({ concurrency: 3, onError: () => t.fail() });
  own.receive(1, 3);
  own.receive(2, 1);
  await deliver(0);
  await deliver(1);
  const closing = [own.close(), own.close({ timeoutMs: 100 }), own.closed];
  handlers[0].resolve();
  await clock.pass(99);
  t.deepEqual([ends, own.isOver], [["acknowledge 0"], false]);
  await clock.pass(1);
  await Promise.all(closing);
  await deliver(2);
  handlers[1].reject(new Error("aborted"));
  await idle();
  t.deepEqual(
    [ends, handlers.length, polls.length, own.isOver],
    [["acknowledge 0", "interrupt 1", "requeue 2"], 2, 3, true],
  );
});
