// Calls with several steps, one of which fails, is slow, or meets another call.

import { BusyError, StoppedError, seededRandom, TimeoutError } from "@coterie/host";
import { Deadline } from "@coterie/node-kit";
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { createBalancer, createTasks } from "../../src/index.ts";
import { openQueue } from "../../src/queues/open-queue.ts";
import { TaskRetries } from "../../src/retries/task-retries.ts";
import { ScheduleRecords } from "../../src/schedules/records/records.ts";
import { StoredTasks } from "../../src/stored-tasks.ts";
import { Attempts } from "../../src/working/attempts.ts";
import { run } from "../support/outside-world.ts";

const busy = () => Promise.reject(new BusyError("busy"));
const never = () => new Promise(() => {});
const nameOf = (call) => call.catch(({ name, mayCommit }) => `${name} ${mayCommit}`);

test("callers share the opening of a queue only with callers that have the same limit, and not after a failure", async (t) => {
  const [clock, opens, abort] = [new ManualClock(), [], new AbortController()];
  const queues = {
    open: (name, { timeoutMs }) =>
      opens[opens.push({ name, timeoutMs, ...Promise.withResolvers() }) - 1].promise,
  };
  const open = (name, wait) => nameOf(openQueue(new Deadline(clock, wait), queues, name));
  const waits = [{ timeoutMs: 10, signal: abort.signal }, { timeoutMs: 99 }, { timeoutMs: 5_000 }, {}];
  const calls = [...waits.map((wait) => open("1", wait)), open(1, {})];
  t.deepEqual(
    opens.map(({ timeoutMs }) => timeoutMs),
    [210, 5_200, undefined, undefined],
  );
  abort.abort(new RangeError());
  await clock.pass(99);
  for (const [i, { resolve, reject }] of opens.entries()) i === 2 ? reject(new BusyError("")) : resolve(i);
  t.deepEqual(await Promise.all(calls), [
    "RangeError undefined",
    "TimeoutError false",
    1,
    "BusyError false",
    3,
  ]);
  void open("1", {});
  t.is(opens.length, 5);
});

test("each call keeps to its timeout over all its steps, and passes its signal to each", async (t) => {
  const task = { name: "job" };
  for (const [method, ...args] of [
    ["add", "job", 1],
    ["addAll", [task]],
    ["addFlow", task],
    ["pause", "job"],
    ["cancel", 1],
    ["reschedule", 1, 5],
    ["retry", 1],
    ["retryAll", "job"],
  ]) {
    const [clock, waits, { signal }] = [new ManualClock(), [], new AbortController()];
    const message = {
      id: 1,
      body: { input: 1 },
      state: "ready",
      death: /retry/.test(method) ? { queue: "job" } : undefined,
    };
    const results = {
      options: { deadLetters: "dead" },
      list: { messages: [message] },
      inspect: message,
      putFlow: [1],
      delete: [1],
      move: [1],
    };
    const step =
      (name) =>
      async (...given) => {
        waits.push({ name, left: 1_000 - clock.time, ...given.at(-1) });
        clock.time += 100;
        return name === "open" ? queues : results[name];
      };
    const steps = ["open", "put", "pause", "reschedule", ...Object.keys(results)];
    const queues = {
      existing: () => queues,
      knows: () => false,
      onUnserved() {},
      ...Object.fromEntries(steps.map((name) => [name, step(name)])),
    };
    await createTasks({ clock, random: seededRandom(1), measure() {} }, queues)[method](...args, {
      timeoutMs: 1_000,
      signal,
    });
    t.true(waits.length > 1);
    for (const wait of waits)
      if (wait.name !== "open")
        t.deepEqual([wait.timeoutMs, wait.signal], [wait.left, signal], `${method} ${wait.name}`);
  }
});

test("a failed reading is no empty count, and retryAll tells that its earlier pages have been retried", async (t) => {
  const page = { messages: [{ id: 1, death: { queue: "job" } }], next: "more" };
  const partsWith = (methods) => {
    const queue = {
      options: async () => ({ deadLetters: "dead" }),
      list: async () => page,
      move: async (ids) => ids,
      counts: async () => ({}),
      ...methods,
    };
    const [clock, queues] = [new ManualClock(), { existing: () => queue }];
    const stored = new StoredTasks(clock, queues);
    return { stored, retries: new TaskRetries({ clock }, queues, stored) };
  };
  const calls = [
    partsWith({ options: busy }).stored.counts("job", {}),
    partsWith({ counts: busy }).stored.counts("job", {}),
    partsWith({ resume: busy }).stored.resume("job", {}),
    partsWith({ move: busy }).retries.retryAll("job", {}),
    partsWith({ list: async ({ after }) => (after ? busy() : page) }).retries.retryAll("job", {}),
  ];
  t.deepEqual(await Promise.all(calls.map(nameOf)), [...Array(4).fill("BusyError false"), "BusyError true"]);
});

test("cancel and retry tell the truth if another call comes first, and leave other messages alone", (t) =>
  run(async ({ tasks, queues, once }) => {
    await tasks.configure("job", { attemptsMax: 1 });
    const id = await tasks.add("job", 1);
    let held = null;
    once(/"delete-messages"/, async (real) => {
      held = await queues.existing("job").poll();
      return real();
    });
    t.false(await tasks.cancel(id));
    await held.reject();
    t.deepEqual(await Promise.all([tasks.retry(id), tasks.retry(id)]), [true, false]);
    t.deepEqual(await Promise.all([tasks.cancel(id), tasks.cancel(id)]), [true, false]);
    const plain = await queues.existing("job").put({ output: 1 });
    t.deepEqual(
      [await tasks.cancel(plain), await tasks.reschedule(plain, 9), await tasks.get(plain)],
      [false, false, null],
    );
  }));

test("an attempt that was told to stop is repeated only if its handler has read the signal", async (t) => {
  const attemptWith = async (handler, { stops, reason } = {}) => {
    const [log, lost] = [[], new AbortController()];
    const attempts = new Attempts({}, "job", false);
    const message = {
      body: {},
      children: [],
      signal: lost.signal,
      requeue: async () => log.push("requeue"),
    };
    const ended = attempts.run((task) => idle().then(() => handler(task)), message);
    if (stops) attempts.abortSignals();
    if (reason) lost.abort(reason);
    log.push(await ended.catch(({ name }) => name));
    return `${log} ${attempts.areRunning}`;
  };
  const [deaf, listening, throwing] = [
    () => "done",
    ({ signal }) => signal.aborted,
    ({ signal }) => signal.throwIfAborted(),
  ];
  for (const [handler, how, wanted] of [
    [deaf, { stops: true }, "done"],
    [deaf, { reason: new TimeoutError("") }, "done"],
    [deaf, { reason: new StoppedError("") }, "done"],
    [listening, { stops: true }, "requeue,"],
    [listening, { reason: new TimeoutError("") }, "requeue,"],
    [throwing, { stops: true }, "requeue,"],
    [throwing, { reason: new TimeoutError("") }, "TimeoutError"],
    [busy, { stops: true }, "BusyError"],
  ])
    t.is(await attemptWith(handler, how), `${wanted} false`);
});

test("each way to add a task passes on its options, and a delayed task holds back its key only if it says so", (t) =>
  run(async ({ tasks, queues, pause }) => {
    const adders = {
      add: (name, options) => tasks.add(name, 1, options),
      run: (name, options) => void tasks.run(name, 1, options).catch(() => {}),
      addFlow: (name, options) => tasks.addFlow({ name: "parent", children: [{ name, ...options }] }),
      runFlow: (name, options) => void tasks.runFlow({ name, ...options }).catch(() => {}),
    };
    for (const [way, add] of Object.entries(adders))
      for (const keyOrder of [undefined, "put"]) {
        const name = `${way}.${keyOrder}`;
        await add(name, { key: "k", keyOrder, priority: 3, delayMs: 5_000, ttlMs: 9_000 });
        await pause(50);
        await tasks.add(name, 2, { key: "k" });
        t.is((await queues.existing(name).counts()).ready, keyOrder ? 0 : 1, name);
        t.like((await tasks.search({ name: name, status: "delayed" })).tasks, [{ key: "k", priority: 3 }]);
      }
    await tasks.configure("small", { bytesMax: 400 });
    await tasks.add("small", 1);
    const refuse = { whenFull: "refuse" };
    for (const call of [
      tasks.add("small", 1, refuse),
      tasks.run("small", 1, refuse),
      tasks.runFlow({ name: "small" }, refuse),
    ].map(nameOf))
      t.is(await call, "QueueFullError false");
  }));

test("a worker that starts while the tasks close takes nothing, and closing does not wait long for a schedule", (t) =>
  run(async ({ tasks, once, pause, host }) => {
    tasks.every("tick", "* * * * * *", null);
    once(/"put(-batch)?".*"tick"/, never);
    await pause(1_500);
    const starting = nameOf(tasks.work("job", () => t.fail()));
    const began = host.clock.now();
    await tasks.close();
    t.deepEqual([await starting, host.clock.now() - began < 1_100], ["StoppedError false", true]);
  }));

test("records of schedules are read and deleted again after a failure, and those from the future stay", (t) =>
  run(async ({ host, queues, once, pause }) => {
    const records = new ScheduleRecords(host.clock, queues);
    const now = Math.floor(host.clock.wall());
    const ahead = { at: now + 3_600_000, steadySince: now + 3_600_000 };
    for (const record of [ahead, { at: now - 2 }, { at: now }, { at: now - 1 }])
      await records.recordRun({ schedule: "a", ...record });
    for (const at of [now, now + 1]) await records.recordStart({ schedule: "b", at });
    once(/"list-messages"/, busy);
    await t.throwsAsync(records.lastRunOf("a"));
    once(/"delete-messages"/, busy);
    for (const schedule of "ab") t.is((await records.lastRunOf(schedule).finally(() => pause(50))).at, now);
    t.deepEqual(
      (await queues.existing("coterie.last-runs").list()).messages.map(({ body }) => body.at - now),
      [3_600_000, 0, -1, 0],
    );

    once(/"inspect"/, busy);
    await t.throwsAsync(records.ownerOf("slot", "first"));
    await pause(10);
    t.deepEqual(
      [await records.ownerOf("slot", "second"), await records.ownerOf("other", "third")],
      ["first", "third"],
    );
    t.true((await queues.existing("coterie.schedules").options()).rememberMs > 3e12);
  }));

test("schedules that differ in one part each add their own task, and skip only for their own running task", (t) =>
  run(async ({ tasks, pause }) => {
    const pattern = "*/2 * * * * *";
    for (const [name, more] of [
      ["a", {}],
      ["a", { timeZone: "Asia/Tokyo" }],
      ["b", {}],
      ["c", { id: "x" }],
      ["d", { id: "x" }],
      ["d", { id: "y" }],
    ])
      tasks.every(name, pattern, null, { overlap: "skip", catchUp: "all", ...more });
    tasks.every("b", "*/3 * * * * *", null, { overlap: "skip", catchUp: "all" });
    await pause(6_500);
    const counts = await Promise.all([..."abcd"].map((name) => tasks.counts(name)));
    t.deepEqual(
      counts.map(({ waiting }) => waiting),
      [2, 2, 1, 2],
    );
  }));

test("a balancer tells whether a call has begun, and keeps its worker busy until the call has really ended", async (t) => {
  const clock = new ManualClock();
  const balancer = createBalancer({ clock, random: { fork() {} } });
  balancer.join("a");
  const [slow, abort] = [Promise.withResolvers(), new AbortController()];
  const calls = [() => slow.promise, () => t.fail()].map((act) =>
    nameOf(balancer.run(act, { timeoutMs: 10 })),
  );
  await clock.pass(10);
  calls.push(nameOf(balancer.run(never)), nameOf(balancer.run(() => t.fail())));
  await idle();
  t.is(balancer.waiting, 2);
  slow.resolve();
  await idle();
  balancer.join("b", { concurrency: 2 });
  calls.push(
    nameOf(balancer.run(() => t.fail(), { signal: abort.signal })),
    nameOf(balancer.run(() => t.fail())),
  );
  abort.abort(new RangeError());
  balancer[Symbol.dispose]();
  t.deepEqual(await Promise.all(calls), [
    "TimeoutError true",
    "TimeoutError false",
    "StoppedError true",
    "StoppedError true",
    "RangeError undefined",
    "StoppedError false",
  ]);
});

for (const catchUp of ["none", "all"])
  test(`with catchUp "${catchUp}", a clock that is wrong for three seconds from any step of a run adds and loses no run`, async (t) => {
    for (const step of [/"put(-batch)?".*"job"/, ...(catchUp === "all" ? [/"list-messages"/] : [])])
      await run(async ({ host, tasks, once, pause, warnings }) => {
        const wall = host.clock.wall.bind(host.clock);
        let until = 0;
        host.clock.wall = () => wall() + (host.clock.now() < until ? 3_600_000 : 0);
        tasks.every("job", "*/5 * * * * *", null, { catchUp });
        await pause(1_000);
        once(step, (real) => {
          until = host.clock.now() + 3_000;
          return real();
        });
        await pause(15_000);
        const others = warnings.filter((text) => !text.includes("no worker"));
        t.deepEqual([(await tasks.counts("job")).waiting, others], [3, []], `${step}`);
      });
  });
