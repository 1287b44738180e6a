import { jsonCodec } from "@coterie/transport";
import test from "ava";
import { createTasks, leastLoaded, TaskFailedError } from "../src/index.ts";
import { start } from "./support/small-world.ts";
import { testOnNodes } from "./support/through-clients.ts";

test("a task gets its input and attempt, and its caller the latest progress and the output", async (t) => {
  const { world, ask, sleep } = await start();
  const seen = [];
  const heard = [];
  await ask(async ({ host, tasks }) => {
    const handler = async ({ input, id, attempt, signal, progress }) => {
      seen.push([input, typeof id, attempt, signal.aborted]);
      for (let i = 1; i <= 50; i++) progress(i);
      await sleep(host, 500);
      progress("later");
      await sleep(host, 500);
      if (attempt === 1) throw new Error("once");
      return { input };
    };
    await tasks.work("job", handler, { concurrency: 2, onError: () => {} });
  });
  const output = ask(({ tasks }) => tasks.run("job", 5, { onProgress: (share) => heard.push(share) }));
  t.deepEqual(await output, { input: 5 });
  t.deepEqual(seen, [
    [5, "number", 1, false],
    [5, "number", 2, false],
  ]);
  // Reports that are made while another one is under way are combined.
  t.deepEqual(heard, [50, "later", 50, "later"]);
  t.deepEqual(world.failures, []);
});

test("a caller learns that a task has failed for good, or was deleted", async (t) => {
  const { world, begin, ask } = await start();
  await ask(async ({ queues, tasks }) => {
    await queues.open("bad", { attemptsMax: 2, backoffMs: 1 });
    const fail = ({ attempt }) => {
      throw new Error(`reason ${attempt}`);
    };
    await tasks.work("bad", fail, { onError: () => {} });
  });
  const error = await t.throwsAsync(
    ask(({ tasks }) => tasks.run("bad", 1)),
    { instanceOf: TaskFailedError, message: /^Job \d+ of bad has failed after 2 attempts: reason 2$/ },
  );
  t.like(error, { attempts: 2, mayCommit: true, isDone: false });
  const deleted = begin(({ tasks }) => tasks.run("idle", 1));
  await world.runFor(15_000);
  t.falsy(deleted.isOver, "a task may wait for long");
  await ask(async ({ queues }) => (await queues.open("idle")).purge());
  await world.runFor(100);
  t.like(deleted.error, { name: "TaskCancelledError", mayCommit: false });
});

test("errors of a listener to progress are ignored", async (t) => {
  const { world, begin, ask, sleep } = await start();
  await ask(({ host, tasks }) =>
    tasks.work("job", async ({ progress }) => {
      progress(1);
      await sleep(host, 1_000);
      return "right";
    }),
  );
  const output = begin(({ tasks }) =>
    tasks.run("job", 1, {
      onProgress() {
        throw new Error("a mistake of the caller");
      },
    }),
  );
  await world.until(() => output.isOver, 5_000);
  t.is(output.value, "right");
});

test("a task whose output cannot be sent is done once, and its caller gets an error", async (t) => {
  // Only a real log limits the size of a command.
  const { world, ask } = await start({}, 2);
  class Receipt {}
  const outputs = [
    () => "x".repeat(2_000_000),
    () => new Receipt(),
    () => () => 1,
    () => ({
      get total() {
        throw undefined;
      },
    }),
  ];
  let count = 0;
  await ask(({ tasks }) =>
    tasks.work("charge", ({ input, progress }) => {
      count++;
      progress(outputs[input]());
      return outputs[input]();
    }),
  );
  for (const i of outputs.keys()) {
    const error = await t.throwsAsync(
      ask(({ tasks }) => tasks.run("charge", i, { onProgress: () => t.fail() })),
      { message: /^Job \d+ of charge has completed, but its output could not be sent: / },
    );
    t.like(error, { isDone: true, attempts: 1, mayCommit: true });
  }
  await world.runFor(5_000);
  t.is(count, outputs.length);
});

test("closing waits for running tasks, which may still add others, and leaves no schedule behind", async (t) => {
  const { world, begin, ask, sleep } = await start();
  const order = [];
  const unanswered = begin(({ tasks }) => tasks.run("idle", 1));
  const closing = await ask(async ({ host, queues, tasks }) => {
    const old = await tasks.work("job", () => order.push("by the old worker"));
    await old[Symbol.asyncDispose]();
    const worker = await tasks.work("job", async ({ input }) => {
      await sleep(host, 1_000);
      if (input === "first") await tasks.add("job", "next");
      order.push(input);
    });
    tasks.every("tick", "* * * * * *", 1);
    tasks.every("never", "* * * * * *", 1)[Symbol.dispose]();
    await sleep(host, 1_100);
    await tasks.add("job", "first", { id: "first" });
    await tasks.add("job", "first", { id: "first" });
    await sleep(host, 500);
    t.is(worker.running, 1);
    return begin(async () => {
      await tasks[Symbol.asyncDispose]();
      order.push("closed");
      await t.throwsAsync(tasks.add("job", 1), { name: "StoppedError" });
      const names = await queues.names();
      t.deepEqual(names.sort(), ["coterie.schedules", "coterie.stored-schedules", "idle", "job", "tick"]);
    });
  });
  await world.runFor(300);
  await t.throwsAsync(
    ask(({ tasks }) => tasks.work("job", () => 1)),
    { name: "StoppedError" },
  );
  await t.throwsAsync(
    ask(({ tasks }) => tasks.every("tick", "* * * * * *", 1)),
    { name: "StoppedError" },
  );
  await world.until(() => closing.isOver, 5_000);
  t.falsy(closing.error);
  t.like(unanswered.error, { name: "StoppedError", mayCommit: true });
  t.deepEqual(order, ["first", "closed"]);
  const counts = () => ask(async ({ queues }) => (await queues.open("tick")).counts());
  const { put } = await counts();
  await world.runFor(5_000);
  t.is((await counts()).put, put);
  t.like(await ask(async ({ queues }) => (await queues.open("job")).counts()), {
    put: 2,
    acknowledged: 1,
    ready: 1,
  });
});

test("a schedule of several declarations adds each task once", async (t) => {
  const { world, ask } = await start();
  const schedules = await ask(({ tasks }) => [1, 2, 3].map(() => tasks.every("tick", "*/2 * * * * *", 7)));
  await world.runFor(10_500);
  const peek = () => ask(async ({ queues }) => (await queues.open("tick")).peek());
  const added = await peek();
  t.is(added.length, 5);
  t.deepEqual(added[0].body, { input: 7, raw: true, idempotencyKey: added[0].body.idempotencyKey });
  world.on("n1", () => schedules[0][Symbol.dispose]());
  await world.runFor(4_000);
  t.is((await peek()).length, 7, "the others continue");
});

test("the controller gives tasks to workers on other nodes, and to none that was disposed of [slow]", async (t) => {
  const { world, warnings, ask, sleep } = await start({ assign: leastLoaded }, 4, "n4");
  // Another program on the same channel.
  world.on("n4", ({ host }) => {
    const channel = host.transport.open("tasks:queues", jsonCodec());
    const report = {
      task: "job",
      worker: 1,
      number: 1,
      concurrency: 1,
      weight: 1,
      reign: 0,
      heard: 0,
      used: 0,
    };
    for (const wrong of [{ task: 5 }, { weight: -1 }, { worker: -1 }, { number: 1.5 }, { busy: 1e9 }])
      channel.send("n1", { ...report, busy: 0, asks: true, ...wrong });
  });
  const done = { n2: 0, n3: 0 };
  const most = { n2: 0, n3: 0 };
  const workers = {};
  for (const id of ["n2", "n3"])
    workers[id] = await ask(async ({ host, tasks }) => {
      const worker = await tasks.work(
        "job",
        async () => {
          most[id] = Math.max(most[id], worker.running);
          await sleep(host, 100);
          done[id]++;
        },
        { concurrency: id === "n2" ? 1 : 3 },
      );
      return worker;
    }, id);
  // The nodes first have to find the leader.
  await world.runFor(3_000);
  const add = (count) =>
    ask(({ tasks }) => Promise.all(Array.from({ length: count }, (_, i) => tasks.add("job", i))));
  await add(40);
  await world.until(() => done.n2 + done.n3 === 40, 20_000);
  t.deepEqual(most, { n2: 1, n3: 3 });
  t.true(done.n3 > 2 * done.n2 && done.n2 > 5, JSON.stringify(done));
  await ask(() => workers.n3[Symbol.asyncDispose](), "n3");
  const before = { ...done };
  await add(8);
  await world.until(() => done.n2 === before.n2 + 8, 20_000);
  t.deepEqual(done, { n2: before.n2 + 8, n3: before.n3 });
  await world.runFor(15_000);
  t.deepEqual(warnings, []);
});

testOnNodes(
  "without a controller on the leader, workers take tasks after ten seconds, and operators are warned",
  async (t) => {
    const { world, warnings, ask } = await start({ n1: {}, n2: { assign: leastLoaded } }, 2);
    const done = [];
    await ask(
      ({ tasks }) => tasks.work("job", ({ input }) => void done.push(input), { concurrency: 2 }),
      "n2",
    );
    for (const input of [1, 2, 3]) await ask(({ tasks }) => tasks.add("job", input));
    await world.runFor(8_000);
    t.deepEqual(done, []);
    await world.until(() => done.length === 3, 10_000);
    t.deepEqual(done.sort(), [1, 2, 3]);
    t.is(warnings.filter((text) => text.startsWith("No process assigns jobs")).length, 1);
  },
);

test("the failing handler of an assigned worker is reported, and its task retried", async (t) => {
  const { ask } = await start({ assign: leastLoaded });
  const errors = [];
  const handler = ({ attempt }) => {
    if (attempt < 3) throw new Error(`attempt ${attempt}`);
    return "done";
  };
  const onError = ({ message }) => errors.push(message);
  await ask(async ({ queues, tasks }) => {
    await queues.open("job", { backoffMs: 10 });
    await tasks.work("job", handler, { onError });
  });
  t.is(await ask(({ tasks }) => tasks.run("job", 1)), "done");
  t.deepEqual(errors, ["attempt 1", "attempt 2"]);
  await t.throwsAsync(
    ask(({ tasks }) => tasks.work("job", handler, { concurrency: 0 })),
    { name: "OptionError" },
  );
  t.throws(() => createTasks({ clock: { now() {} } }, undefined), { name: "OptionError" });
});

test("a function that creates no policy is refused when the first worker starts", async (t) => {
  const { ask } = await start({ assign: () => 5 });
  await t.throwsAsync(
    ask(({ tasks }) => tasks.work("job", () => {})),
    { name: "OptionError", message: /It has returned 5/ },
  );
});

test("after createTasks is called again, a call does not get the output of an earlier call", async (t) => {
  const { ask, sleep } = await start();
  const output = await ask(async ({ host, queues, tasks }) => {
    await tasks.run("job", "earlier", { timeoutMs: 500 }).catch(() => {});
    await tasks[Symbol.asyncDispose]();
    const again = createTasks(host, queues);
    const later = again.run("job", "later");
    await sleep(host, 100);
    // The worker belongs to another object, so it must not keep the outputs for itself.
    await createTasks(host, queues).work("job", ({ input }) => input);
    return later;
  });
  t.is(output, "later");
});

test("a node that is replaced with an empty disk does not get the output of its predecessor's task", async (t) => {
  const { world, begin, ask, sleep } = await start({}, 2);
  const started = [];
  await ask(({ host, tasks }) =>
    tasks.work("invoice", async ({ input }) => {
      started.push(input);
      await sleep(host, 10_000);
      return input;
    }),
  );
  begin(({ tasks }) => tasks.run("invoice", "ann"), "n2");
  await world.until(() => started.length === 1, 5_000);
  const { epoch } = world.host("n2");
  world.crash("n2");
  world.wipe("n2");
  world.start("n2");
  await world.until(() => world.node("n2") !== undefined, 5_000);
  t.is(world.host("n2").epoch, epoch);
  t.is(await ask(({ tasks }) => tasks.run("invoice", "bob"), "n2"), "bob");
});
