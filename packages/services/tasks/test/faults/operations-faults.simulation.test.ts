// Whole operations, repeated with a fault at each of their steps.
import { deepEqual, equal, ok } from "node:assert/strict";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { createQueues } from "@coterie/queue";
import { faultAtEveryStep } from "@coterie/simulation";
import { settles, sleep, started } from "@coterie/simulation/test/waiting";
import { allTrials, depth, isShort } from "@coterie/test-support";
import test from "ava";
import { outsideOn, roleWorld, throughClients } from "../support/through-clients.ts";

// The simulator reads a stack trace each time that croner creates a date.
Error.stackTraceLimit = 4;

const isStep = ({ text }) => !/ (tick|renew|barrier|upgrade|open-queue report)$/.test(text);
const isPut = ({ text }) => text.includes(" put ");

/** Whether the faults had an effect. Through clients they hit the gateways, and a caller may notice none of them. */
const hasHit = ({ unknown, failed, faults }, mustFail = false) =>
  throughClients.isOn ? faults.kill > 0 : unknown > 0 && (failed > 0 || !mustFail);

/** `program` runs in each process. */
async function open(nodes, program) {
  const log = new OutsideLog();
  log.world = roleWorld({
    seed: "operations",
    count: nodes,
    open(host, voters) {
      Object.assign(host, { warn() {} });
      return createQueues(host, { log: outsideOn(log, host), voters, leaseMs: 2_000, timeoutMs: 1_500 });
    },
    start(node) {
      Object.assign(node.host, { warn() {} });
      void program(node);
      return node;
    },
  });
  await started(log.world);
  return log.world;
}

/** The messages of all queues that have any. */
async function contents(queues) {
  const found = {};
  for (const name of await queues.names()) {
    const { messages } = await queues.existing(name).list();
    if (messages.length > 0) found[name] = messages.toSorted((a, b) => a.id - b.id);
  }
  return found;
}

// --- Schedules -------------------------------------------------------------------------------------------------------------

const began = Date.UTC(2020, 0, 1);
const until = (host, second) => sleep(host, began + 1_000 * second - host.clock.wall());
const secondOf = (date) => Math.floor((date.getTime() - began) / 1_000);

/** Each declaration holds on some nodes, between two seconds. A process that starts again declares it again. */
function declaring(declarations) {
  return ({ host, tasks }) => {
    for (const { on, from, to, pattern = "*/5 * * * * *", input = null, ...options } of declarations)
      if (on.includes(host.id) && host.clock.wall() < began + 1_000 * to)
        void until(host, from).then(async () => {
          using _ = tasks.every("report", pattern, input, options);
          await until(host, to);
        });
  };
}

const catchingUp = {
  "a schedule catches up on all its runs, each once and in order": {
    declarations: [
      { on: ["n1"], from: 1, to: 9.9, catchUp: "all" },
      { on: ["n1"], from: 21, to: 29.9, catchUp: "all" },
    ],
    runs: [5, 10, 15, 20, 25],
  },
  "two processes catch up on the same schedule": {
    declarations: [
      { on: ["n2"], from: 1, to: 4.9, catchUp: "all", overlap: "wait" },
      { on: ["n1", "n2"], from: 16, to: 24.9, catchUp: "all", overlap: "wait" },
    ],
    runs: [5, 10, 15, 20],
    only: isPut,
    trialsMax: depth(24),
  },
  "a schedule catches up on its latest run only": {
    declarations: [
      { on: ["n1"], from: 1, to: 9.9, catchUp: "latest" },
      { on: ["n1"], from: 20.5, to: 29.9, catchUp: "latest" },
    ],
    runs: [5, 20, 25],
    only: isPut,
    trialsMax: depth(18),
  },
  "a changed pattern starts at its first declaration, and then catches up": {
    declarations: [
      { on: ["n1"], from: 1, to: 9.9, catchUp: "all", id: "daily", pattern: "5 * * * * *" },
      { on: ["n1"], from: 11, to: 14.9, catchUp: "all", id: "daily" },
      { on: ["n1"], from: 21, to: 29.9, catchUp: "all", id: "daily" },
    ],
    runs: [5, 15, 20, 25],
    only: isPut,
    trialsMax: depth(24),
  },
};

const slowMs = 2_500;

for (const [title, { declarations, runs, only = isStep, trialsMax }] of Object.entries(catchingUp))
  test.serial(title, async (t) => {
    const counts = await faultAtEveryStep({
      prepare: async () => ({
        world: await open(declarations.some(({ on }) => on.length > 1) ? 2 : 1, declaring(declarations)),
        at: "n1",
      }),
      call: ({ host }) => until(host, declarations.at(-1).to),
      // No process declares the schedule any more, so its next time adds nothing.
      check: (_, { world }) =>
        settles(
          world,
          "n1",
          async ({ queues }) => {
            const { report, "coterie.last-runs": records } = await contents(queues);
            deepEqual(
              report.map(({ body }) => secondOf(body.scheduledAt)),
              runs,
            );
            equal(secondOf(new Date(records.at(-1).body.at)), runs.at(-1));
            ok(records.length <= 3, `${records.length} records of one schedule`);
          },
          { withinMs: 0, idleMs: 500 },
        ),
      faults: ["kill", "error", "slow"],
      only,
      repeats: 2,
      trialsMax,
      slowMs,
    });
    t.true(isShort || hasHit(counts));
  });

test.serial("without catchUp, each run is added once while one of its processes lives", async (t) => {
  const both = ["n1", "n2"];
  // The processes declare the same pattern in different orders, and must agree on the id of each schedule's tasks.
  const declarations = [
    { on: ["n1"], from: 1, to: 14.9, input: "ann" },
    { on: both, from: 2, to: 14.9, input: "bob" },
    { on: ["n2"], from: 3, to: 14.9, input: "ann" },
    { on: ["n1"], from: 4, to: 14.9, input: "only n1" },
  ];
  const counts = await faultAtEveryStep({
    prepare: async () => ({ world: await open(2, declaring(declarations)), at: "n1" }),
    call: ({ host }) => until(host, 15.5),
    async check(_, { world }) {
      // Disposing of the schedules is a write, which may still be slow.
      await world.runFor(2 * slowMs);
      const { report } = await world.call("n1", ({ queues }) => contents(queues));
      const runsOf = (input) =>
        report
          .filter(({ body }) => body.input === input)
          .map(({ putAt }) => secondOf(putAt) - (secondOf(putAt) % 5));
      for (const input of world.incarnationOf("n1") === 1 ? ["ann", "bob", "only n1"] : ["ann", "bob"])
        deepEqual({ [input]: runsOf(input) }, { [input]: [5, 10] });
    },
    faults: ["kill", "error", "slow"],
    only: isStep,
    repeats: 2,
    trialsMax: depth(48),
    slowMs,
  });
  t.true(isShort || hasHit(counts));
});

// --- Jobs ------------------------------------------------------------------------------------------------------------------

/** n2 works on the tasks. `done` lists the handlers that have returned. */
async function openWorker(handlers, attemptsMax) {
  const done = [];
  const work = (node) =>
    Object.entries(handlers).map(async ([name, handler]) => {
      const run = async (task) => {
        await sleep(node.host, 5);
        const output = handler(task);
        done.push({ name, input: task.input, id: task.id, output });
        return output;
      };
      await node.tasks.configure(name, { attemptsMax, backoffMs: 20, timeoutMs: 10_000 });
      return node.tasks.work(name, run, { onError() {} });
    });
  const world = await open(2, (node) => {
    if (node.host.id === "n2") node.workers = work(node);
  });
  await world.call("n2", ({ workers }) => Promise.all(workers));
  await world.runFor(20);
  const deploy = () =>
    world.on("n2", async (node) => {
      await Promise.all(node.workers.map(async (worker) => (await worker).close({ timeoutMs: 1 })));
      node.workers = work(node);
    });
  return { world, at: "n1", done, deploy, calls: 0 };
}

test.serial("run returns the output of its task, which is repeated only if its worker is lost", async (t) => {
  const double = ({ input, attempt, progress }) => {
    if (attempt === 1) throw new Error("not yet");
    progress("half");
    return 2 * input;
  };
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    prepare: () => openWorker({ double }, 5),
    async call({ tasks }, scene) {
      const input = ++scene.calls;
      return { input, output: await tasks.run("double", input, { onProgress() {} }) };
    },
    meanwhile: ({ deploy }) => deploy(),
    async check(_, { world, done, calls }, { fault, outcomes }) {
      await settles(world, "n1", async ({ queues }) => deepEqual(await contents(queues), {}), {
        idleMs: 100,
      });
      for (const { is, value, error } of outcomes)
        if (is === "value") equal(value.output, 2 * value.input);
        else if (is === "error") ok(/^(Timeout|OutcomeUnknown)Error/.test(error.name), error);
      const mayRepeat = ["kill", "slow", "meanwhile"].includes(fault);
      for (let input = 1; input <= calls; input++) {
        const runs = done.filter((one) => one.input === input);
        ok(new Set(runs.map(({ id }) => id)).size <= 1, "one call has added two tasks");
        ok(runs.length <= (mayRepeat ? 2 : 1), `the task was done ${runs.length} times`);
      }
    },
    faults: ["kill", "error", "slow", "twice"],
    only: isStep,
    repeats: 1,
    slowMs,
  });
  t.true(isShort || hasHit(counts, true));
});

test.serial("a flow is added once, and its parents get the outcome of each child", async (t) => {
  let outputs = 0;
  const handlers = {
    part({ input }) {
      if (input === "bad") throw new Error("no disk");
      return `${input} ${++outputs}`;
    },
    whole: ({ children }) => children.map(({ id, status, output }) => [id, status === "completed", output]),
  };
  const part = (input) => ({ name: "part", input });
  const doomed = { name: "whole", input: "doomed", children: [part("bad")] };
  const flow = {
    name: "whole",
    id: "7",
    onChildFailure: "continue",
    children: [part("a"), doomed, part("b")],
  };
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    prepare: () => openWorker(handlers, 2),
    async call({ tasks, host }) {
      const added = await tasks.addFlow(flow);
      // The first run takes less time, so the workers' steps get faults too.
      await sleep(host, 200);
      return added;
    },
    async check(added, { world, done }, { outcomes }) {
      const [a, inner, b] = added.children;
      const bad = inner.children[0];
      const check = async ({ queues }) => {
        const left = Object.entries(await contents(queues)).map(([name, all]) => [
          name,
          ...all.map(({ id }) => id),
        ]);
        deepEqual(left.sort(), [
          ["part.dead", bad.id],
          ["whole.dead", inner.id],
        ]);
      };
      await settles(world, "n1", check, { idleMs: 100 });
      for (const { is, value } of outcomes) if (is === "value") deepEqual(value, added);
      deepEqual(new Set(done.map(({ id }) => id)), new Set([added.id, a.id, b.id]));
      const roots = done.filter(({ id }) => id === added.id);
      const [[, , ofA], , [, , ofB]] = roots[0].output;
      for (const { output } of roots)
        deepEqual(output, [
          [a.id, true, ofA],
          [inner.id, false, undefined],
          [b.id, true, ofB],
        ]);
      for (const [child, output] of [
        [a, ofA],
        [b, ofB],
      ])
        ok(done.some((one) => one.id === child.id && one.output === output));
    },
    faults: ["kill", "error", "slow", "twice"],
    only: isStep,
    repeats: 2,
    slowMs,
  });
  t.true(isShort || hasHit(counts, true));
});
