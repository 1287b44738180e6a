import { deepStrictEqual, ok } from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { simulate, workloads } from "../../bench/model.ts";
import { Assignment } from "../../src/assignment/assignment.ts";
import { Controller, silenceMs } from "../../src/assignment/controller.ts";
import * as policies from "../../src/assignment/policies.ts";

const [equal, , halfFast] = workloads;

test("waiting times match queueing theory", (t) => {
  // One worker alone is the formula of M/M/1: times are exponential, with a mean of 1 / (1 - load).
  const alone = { ...equal!, speeds: [1] };
  const { p50 } = simulate(policies.anyWorker(), alone, { tasks: 30_000, load: 0.5 });
  t.true(Math.abs(p50 - 2 * Math.LN2) < 0.1, `${p50}`);
  t.is(simulate(policies.roundRobin(), halfFast!, { tasks: 60_000 }).p50, Number.POSITIVE_INFINITY);
});

test("a task that has not started can be removed", (t) => {
  const begun: string[] = [];
  const assignment = new Assignment<string>(policies.roundRobin(), seededRandom(1), (task) =>
    begun.push(task),
  );
  for (const task of ["a", "b", "c"]) assignment.add(task);
  t.true(assignment.remove("b"));
  t.is(assignment.held("w"), 0);
  assignment.join("w");
  t.is(assignment.held("w"), 2);
  t.false(assignment.remove("a"));
  t.true(assignment.remove("c"));
  assignment.done("a", "w");
  t.deepEqual(begun, ["a"]);
});

/** Calls `run` for each seed. `act` performs one of the actions, of which each seed leaves some out. */
function forSeeds(count, run) {
  for (let seed = 0; seed < count; seed++) {
    const random = seededRandom(`${process.env.FC_SEED ?? 1} ${seed}`);
    const pick = (items) => items[random.between(0, items.length - 1)];
    const act = (actions) => {
      const weighted = Object.keys(actions).flatMap((name) =>
        Array(random.fork(name).between(0, 3)).fill(name),
      );
      return () => actions[pick(weighted)]?.();
    };
    run({ seed, random, pick, act });
  }
}

const share = ({ load, concurrency }) => load / concurrency;
const isIdle = ({ load, concurrency }) => load < concurrency;
const hasRoom = (prefetch) => (worker) => worker.load < Math.max(prefetch, worker.concurrency);
const needsRoom = (prefetch) => (chosen, all) =>
  chosen ? hasRoom(prefetch)(chosen) : !all.some(hasRoom(prefetch));

/** Each policy, and what it promises of its choice. */
const promises = [
  [policies.oneQueue, needsRoom(1)],
  [() => policies.oneQueue({ prefetch: 3 }), needsRoom(3)],
  [policies.leastLoaded, (chosen, all) => all.every((one) => share(chosen) <= share(one))],
  [policies.joinIdleQueue, (chosen, all) => isIdle(chosen) || !all.some(isIdle)],
  [
    policies.twoChoices,
    (chosen, all) => all.length === 1 || all.some((one) => one !== chosen && share(one) >= share(chosen)),
  ],
  ...[policies.anyWorker, policies.roundRobin, policies.weightedRoundRobin, policies.workStealing].map(
    (create) => [create, Boolean],
  ),
];

test("drawn steps: tasks start once and in order, policies see true loads, and no worker idles beside a task that it may take", (t) => {
  const situations = new Situations(
    ...[
      "no worker has room",
      "a task is stolen",
      "a worker leaves with waiting tasks",
      "a worker joins with running tasks",
    ],
    ...["a worker's task is removed", "a started task is not removed", "a worker has tasks of other callers"],
  );
  forSeeds(180, ({ seed, random, pick, act }) => {
    const [create, keepsPromise] = promises[seed % promises.length];
    const policy = create();
    const workers = new Map();
    let [common, last, isRefused] = [[], 0, false];
    const heldBy = ({ waiting, running }) => waiting.length + running.length;
    const choose = (all, own) => {
      deepStrictEqual(
        all.map(({ name, weight, concurrency, load }) => [name, weight, concurrency, load]),
        [...workers].map(([name, one]) => [name, one.weight, one.concurrency, heldBy(one) + one.others]),
      );
      const chosen = policy.choose(all, own);
      ok(keepsPromise(chosen, all), `seed ${seed}: the policy has chosen ${chosen?.name}`);
      isRefused = chosen === undefined;
      situations.reach("no worker has room", isRefused);
      if (chosen) workers.get(chosen.name).waiting.push(common.shift());
      return chosen;
    };
    const assignment = new Assignment(
      { steals: policy.steals, choose },
      random.fork("policy"),
      (task, name) => {
        const worker = workers.get(name);
        const from = [...workers.values()].find(({ waiting }) => waiting[0] === task);
        ok(
          from === worker || (from && policy.steals && worker.waiting.length === 0),
          `seed ${seed}: ${task} is not next`,
        );
        situations.reach("a task is stolen", from !== worker);
        ok(
          worker.running.push(from.waiting.shift()) <= worker.concurrency,
          `seed ${seed}: ${name} is overloaded`,
        );
      },
    );
    const someName = () => pick(["a", "b", "c", "d"]);
    const add = () => {
      common.push(++last);
      assignment.add(last);
    };
    const join = () => {
      const [name, options] = [
        someName(),
        pick([undefined, { weight: random.between(1, 3), concurrency: random.between(1, 3) }]),
      ];
      const running = Array.from({ length: pick([0, 0, 0, 1, 3]) }, () => ++last);
      const isNew = !workers.has(name);
      if (isNew)
        workers.set(name, {
          weight: 1,
          concurrency: 1,
          ...options,
          waiting: [],
          running: [...running],
          others: 0,
        });
      situations.reach("a worker joins with running tasks", isNew && running.length > 0);
      assignment.join(name, options, running);
      return isNew ? name : undefined;
    };
    const done = () => {
      const name = someName();
      const { running = [] } = workers.get(name) ?? {};
      const [task] = random.float() < 0.9 ? running.splice(random.between(0, running.length), 1) : [];
      assignment.done(task ?? -1, name);
      return task && name;
    };
    const step = act({
      ...{ add, "add more": add, join, done, "end more": done },
      leave() {
        const name = someName();
        const { waiting = [], running = [] } = workers.get(name) ?? {};
        situations.reach("a worker leaves with waiting tasks", waiting.length > 0 && common.length > 0);
        common = [...waiting, ...common];
        workers.delete(name);
        deepStrictEqual(assignment.leave(name), running);
      },
      remove() {
        const task = random.between(last - 5, last);
        const line = [common, ...[...workers.values()].map(({ waiting }) => waiting)].find((one) =>
          one.includes(task),
        );
        situations.reach("a worker's task is removed", line !== undefined && line !== common);
        situations.reach("a started task is not removed", line === undefined && task > 0);
        line?.splice(line.indexOf(task), 1);
        deepStrictEqual(assignment.remove(task), line !== undefined);
      },
      report() {
        const [name, load] = [someName(), random.between(0, 4)];
        const worker = workers.get(name);
        if (worker) worker.others = Math.max(0, load - heldBy(worker));
        situations.reach("a worker has tasks of other callers", worker?.others > 0);
        assignment.report(name, load);
      },
    });
    join();
    for (let i = 0; i < 60; i++) {
      const freed = workers.get(step());
      const all = [...workers.values()];
      const isFree = ({ running, concurrency }) => running.length < concurrency;
      ok(common.length === 0 || all.length === 0 || isRefused, `seed ${seed}: a task was not offered`);
      if (freed && common.length > 0) {
        const views = all.map((one) => ({ ...one, load: heldBy(one) + one.others }));
        ok(keepsPromise(undefined, views), `seed ${seed}: a task waits although a worker has room`);
      }
      ok(
        !all.some((one) => isFree(one) && one.waiting.length > 0),
        `seed ${seed}: a worker idles beside its task`,
      );
      if (freed && policy.steals) ok(!isFree(freed) || all.every(({ waiting }) => waiting.length === 0));
      deepStrictEqual(assignment.waiting, common.length + all.flatMap(({ waiting }) => waiting).length);
      for (const [name, worker] of workers) deepStrictEqual(assignment.held(name), heldBy(worker));
    }
  });
  t.deepEqual(situations.missed, []);
});

test("drawn steps: once messages arrive again, the controller gives as many turns as there are tasks and free places", (t) => {
  const situations = new Situations(
    ...["a report is overtaken", "a silent worker returns", "a new controller meets a busy worker"],
    ...["more tasks than places", "more places than tasks", "a worker has closed"],
  );
  forSeeds(150, ({ seed, random, pick, act }) => {
    const workers = ["a", "b", "c"].slice(0, random.between(1, 3)).map((name) => ({
      ...{ name, number: 0, concurrency: random.between(1, 3), weight: 1 },
      ...{ reign: 0, heard: 0, used: 0, busy: 0, heardAt: Number.POSITIVE_INFINITY },
    }));
    let [now, reigns, ready] = [1e9, 100, 0];
    const [reports, turns] = [[], []];
    const create = () =>
      new Controller(
        policies.oneQueue(),
        random.fork("policy"),
        () => ++reigns,
        (...given) => turns.push(given),
      );
    let controller = create();
    const report = (worker) => reports.push({ ...worker, number: ++worker.number, asks: true });
    const deliverReport = (one) => {
      const worker = workers.find(({ name }) => name === one.name);
      situations.reach("a report is overtaken", one.number < worker.number);
      situations.reach("a silent worker returns", now - worker.heardAt > silenceMs);
      worker.heardAt = now;
      controller.receive(one.name, one, now);
    };
    const deliverTurns = ([name, reign, count]) => {
      const worker = workers.find((one) => one.name === name);
      if (reign !== worker.reign) Object.assign(worker, { reign, heard: 0, used: 0 });
      worker.busy += Math.max(0, count - worker.heard);
      worker.heard = Math.max(count, worker.heard);
    };
    const any = (messages) => messages.splice(random.between(0, messages.length - 1), 1);
    /** The worker takes a task from the queue for each of its turns. */
    const take = (worker) => {
      ready = Math.max(0, ready - (worker.heard - worker.used));
      worker.used = worker.heard;
    };
    const step = act({
      put: () => (ready += random.between(1, 3)),
      update: () => controller.update(ready),
      report: () => report(pick(workers)),
      receive: () => reports.length > 0 && any(reports).map(deliverReport),
      hear: () => turns.length > 0 && any(turns).map(deliverTurns),
      lose: () => pick([reports, turns]).shift(),
      work(worker = pick(workers)) {
        take(worker);
        worker.busy = Math.max(0, worker.busy - 1);
      },
      wait() {
        now += pick([1, 500, silenceMs]);
        controller.advance(now);
      },
      restart() {
        if (random.float() > 0.2) return;
        situations.reach(
          "a new controller meets a busy worker",
          workers.some(({ busy }) => busy > 0),
        );
        controller = create();
      },
    });
    for (let i = 0; i < 80; i++) step();

    // No report is lost from here on. The workers finish their tasks, and use up their turns.
    const exchange = () => {
      for (const worker of workers) report(worker);
      for (const one of reports.splice(0)) deliverReport(one);
      for (const one of turns.splice(0)) deliverTurns(one);
    };
    for (let round = 0; round < 3 || workers.some(({ busy }) => busy > 0); round++) {
      for (const worker of workers) Object.assign(worker, { used: worker.heard, busy: 0 });
      exchange();
    }
    if (workers.length > 1 && random.float() < 0.3) {
      situations.reach("a worker has closed");
      workers[0].concurrency = 0;
    }
    exchange();
    // A worker may be silent for exactly this long.
    now += silenceMs;
    controller.advance(now);
    ready = random.between(1, 9);
    for (let round = 0; round < 3; round++) {
      controller.update(ready);
      // The answers to the next reports repeat lost turns.
      if (random.float() < 0.5) turns.length = 0;
      exchange();
      const [busy, places] = ["busy", "concurrency"].map((field) =>
        workers.reduce((sum, one) => sum + one[field], 0),
      );
      situations.reach(ready > places ? "more tasks than places" : "more places than tasks");
      deepStrictEqual(busy, Math.min(ready, places), `seed ${seed}: the turns for ${ready} tasks`);
      ok(
        workers.every(({ busy, concurrency }) => busy <= concurrency),
        `seed ${seed}: a worker is overloaded`,
      );
      exchange();
    }
  });
  t.deepEqual(situations.missed, []);
});
