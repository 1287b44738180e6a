import { createQueues } from "@coterie/queue";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createTasks, leastLoaded } from "../src/index.ts";
import { startAround, throughClients } from "./support/through-clients.ts";

/** Runs a program in virtual time, and returns its result. `other` has the tasks of a second process. */
async function run(program, options = {}) {
  const hasGateway = throughClients.isOn && !options.assign;
  const world = new World({
    seed: "operations",
    nodes: hasGateway ? 3 : 2,
    start: async (host) => {
      if (hasGateway) return startAround("n3", host);
      const queues = await createQueues(host, { log: createRaft, voters: ["n1"], votes: host.id === "n1" });
      return { host, queues, tasks: createTasks(host, queues, options) };
    },
  });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  const { clock } = world.host("n1");
  const sleep = (ms) => new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
  let ended = null;
  world.on("n1", (node) => {
    const running = program({ ...node, other: world.node("n2").tasks, clock, sleep });
    const end = () => {
      ended = running;
    };
    running.then(end, end);
  });
  if (!(await world.until(() => ended !== null, 60_000))) throw new Error("it has not ended");
  return ended;
}

const inputs = async (tasks, name, status) =>
  (await tasks.search({ name, status })).tasks.map(({ input }) => input).reverse();

test("tasks are listed by state, and only the failed tasks of one name are retried", async (t) => {
  const seen = await run(async ({ tasks, queues, sleep }) => {
    let isBroken = true;
    const done = [];
    const handle = ({ input }) => {
      if (input === "slow") return sleep(100_000);
      if (isBroken) throw new Error(`${input} is bad`);
      done.push(input);
    };
    for (const name of ["mail", "other"]) {
      await queues.open(name, { attemptsMax: 1, deadLetters: "shared" });
      await tasks.work(name, handle, { concurrency: 2, onError() {} });
    }
    await tasks.add("other", "x");
    const ids = [];
    for (const input of ["a", "b", "c"]) ids.push(await tasks.add("mail", input, { key: "k" }));
    for (const input of ["slow", "next"]) await tasks.add("mail", input, { key: "l" });
    const later = await tasks.add("mail", "later", { delayMs: 100_000 });
    await sleep(500);
    const lists = {};
    for (const state of ["waiting", "delayed", "running", "failed"])
      lists[state] = await inputs(tasks, "mail", state);
    const before = { lists, counts: await tasks.counts("mail"), failed: await tasks.get(ids[0]) };
    isBroken = false;
    const results = [await tasks.retry(later), await tasks.reschedule(ids[0], 0), await tasks.retry(ids[0])];
    results.push(await tasks.retryAll("mail"), await tasks.reschedule(later, 200));
    await sleep(1_000);
    const unknown = [
      await inputs(tasks, "none", "failed"),
      await tasks.retryAll("none"),
      await tasks.counts("none"),
    ];
    return { ...before, results, done, unknown, names: await queues.names() };
  });
  t.deepEqual(seen.lists, {
    waiting: ["next"],
    delayed: ["later"],
    running: ["slow"],
    failed: ["a", "b", "c"],
  });
  t.deepEqual(seen.counts, { waiting: 1, delayed: 1, running: 1, failed: 4, isPaused: false });
  t.like(seen.failed, { name: "mail", status: "failed", input: "a" });
  t.regex(seen.failed.error, /a is bad/);
  t.deepEqual(seen.results, [false, false, true, 2, true]);
  t.deepEqual(seen.done, ["a", "b", "c", "later"]);
  t.like(seen.unknown, [[], 0, { waiting: 0, failed: 0 }]);
  t.false(seen.names.includes("none"));
});

for (const [how, options] of Object.entries({
  "any free worker": {},
  "a controller": { assign: leastLoaded },
})) {
  test(`with ${how}, a paused name starts no task, and a caller learns that its task was cancelled`, async (t) => {
    const seen = await run(async ({ tasks, other, sleep }) => {
      await tasks.pause("mail");
      await other.work("mail", ({ input }) => input);
      const calls = ["a", "b"].map((input) => other.run("mail", input).catch(({ code }) => code));
      await sleep(3_000);
      const { id } = (await tasks.search({ name: "mail", status: "waiting" })).tasks.find(
        ({ input }) => input === "a",
      );
      const cancelled = [await tasks.cancel(id), await tasks.cancel(id)];
      await tasks.resume("mail");
      return [cancelled, await Promise.all(calls)];
    }, options);
    t.deepEqual(seen, [
      [true, false],
      ["TASK_CANCELLED", "b"],
    ]);
  });

  test(`with ${how}, a task that close interrupts is done by another worker, without a failure`, async (t) => {
    const seen = await run(async ({ tasks, other, queues, sleep }) => {
      await queues.open("film", { attemptsMax: 1 });
      await tasks.work(
        "film",
        ({ signal }) => new Promise((end) => signal.addEventListener("abort", () => end("half"))),
      );
      const output = other.run("film", null);
      await sleep(3_000);
      const [{ id }] = (await tasks.search({ name: "film", status: "running" })).tasks;
      const isCancelled = await tasks.cancel(id);
      await tasks.close({ timeoutMs: 1_000 });
      await sleep(500);
      await other.work("film", ({ attempt }) => `whole in attempt ${attempt}`);
      return [isCancelled, await output];
    }, options);
    t.deepEqual(seen, [false, "whole in attempt 2"]);
  });
}

test("the schedules of a process are listed with their next run", async (t) => {
  const { schedules, now } = await run(async ({ tasks, clock }) => {
    tasks.every("old", "* * * * *", null)[Symbol.dispose]();
    tasks.every("report", "0 8 * * *", "ann", { timeZone: "Asia/Tokyo" });
    return { schedules: tasks.schedules(), now: clock.wall() };
  });
  t.is(schedules.length, 1);
  const [{ nextRun, ...schedule }] = schedules;
  t.deepEqual(schedule, { name: "report", pattern: "0 8 * * *", timeZone: "Asia/Tokyo", input: "ann" });
  t.is(nextRun.getUTCHours(), 23);
  t.true(nextRun > now && nextRun - now <= 86_400_000);
});

test("a cancelled task's id adds nothing, and a new id adds the task", async (t) => {
  const seen = await run(async ({ tasks }) => {
    const first = await tasks.add("remind", "old", { id: "r" });
    await tasks.cancel(first);
    const isSame = (await tasks.add("remind", "ignored", { id: "r" })) === first;
    await tasks.add("remind", "new", { id: "r v2" });
    return [isSame, await inputs(tasks, "remind", "waiting")];
  });
  t.deepEqual(seen, [true, ["new"]]);
});

test("a mistaken call is refused before it has any effect, and the error says what to do", async (t) => {
  const unknown = { xyzzy: 1 };
  const mistakes = [
    [(tasks) => tasks.configure("mail", { ...unknown, attemptsMax: 2 }), /^configure has no option "xyzzy"/],
    [
      (tasks) => tasks.configure("mail", { timeoutMs: 100 }),
      /only limits how long configure waits.*holdMsMax/,
    ],
    [(tasks) => tasks.work("mail", () => {}, unknown), /^work has no option "xyzzy".*retryAfterMs, onError/],
    [(tasks) => tasks.work("mail", () => {}, { timeoutMs: 100 }), /^work has no option.*set holdMsMax/],
    [(tasks) => tasks.work("mail", () => {}, { onFailure() {} }), /"onFailure". Set it in defineTask/],
    [(tasks) => tasks.add("mail", 1, { jobId: "a" }), /^add has no option "jobId".*pass id/],
    [(tasks) => tasks.addAll([{ name: "mail" }], unknown), /^addAll has no option/],
    [(tasks) => tasks.addAll([{ name: "mail", ...unknown }]), /^A job of a batch or flow has no option/],
    [(tasks) => tasks.run("mail", 2, unknown), /^run has no option/],
    [(tasks) => tasks.search({ state: "done" }), /"state". Use status/],
    [(tasks, id) => tasks.reschedule(id, 1.8e12), /^reschedule got a delay of 1800000000000 ms.*new Date/],
  ];
  const seen = await run(async ({ tasks, queues }) => {
    const id = await tasks.add("remind", 1);
    const errors = [];
    for (const [call] of mistakes) errors.push(await call(tasks, id).catch((error) => error));
    const { status } = await tasks.get(id);
    const moved = [await tasks.reschedule(id, 3e11), await tasks.reschedule(id, new Date(1.8e12))];
    return { errors, status, moved, names: await queues.names() };
  });
  for (const [i, { name, message }] of seen.errors.entries()) {
    t.is(name, "OptionError");
    t.regex(message, mistakes[i][1]);
  }
  t.deepEqual([seen.status, seen.moved, seen.names], ["waiting", [true, true], ["remind"]]);
});

test("a job whose handler makes a refused call is kept as failed, and corrected code completes it", async (t) => {
  const seen = await run(async ({ tasks }) => {
    let options = { jobId: "a" };
    await tasks.work("order", () => tasks.add("mail", 1, options), { onError() {} });
    const id = await tasks.add("order", 1, { attemptsMax: 2 });
    const { cause } = await tasks.result(id).catch((error) => error);
    options = { id: "a" };
    await tasks.retry(id);
    await tasks.result(id);
    return [cause.name, (await tasks.counts("mail")).waiting];
  });
  t.deepEqual(seen, ["OptionError", 1]);
});
