import test from "ava";
import { leastLoaded } from "../../src/index.ts";
import { start } from "../support/small-world.ts";
import { testOnNodes } from "../support/through-clients.ts";

const aborted = (signal) => new Promise((resolve) => signal.addEventListener("abort", resolve));

function revokedProxy() {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  return proxy;
}

for (const [how, options] of Object.entries({
  "any worker": {},
  "assigned workers": { assign: leastLoaded },
})) {
  test(`${how}: whatever a task throws, it fails alone, with a warning`, async (t) => {
    const { world, ask, warnings } = await start(options);
    const thrown = [
      new Error("x".repeat(2_000_000)),
      undefined,
      Symbol("s"),
      Object.create(null),
      revokedProxy(),
      "\ud800",
    ];
    await ask(async ({ queues, tasks }) => {
      await queues.open("job", { attemptsMax: 1 });
      await tasks.work("job", ({ input }) => {
        if (input < thrown.length) throw thrown[input];
        return "done";
      });
      await tasks.addAll(thrown.map((_, input) => ({ name: "job", input })));
    });
    t.is(await ask(({ tasks }) => tasks.run("job", thrown.length)), "done");
    t.like(await ask(({ tasks }) => tasks.counts("job")), { failed: thrown.length });
    t.true(warnings.length > 1 && warnings.every(({ length }) => length < 10_000));
    t.deepEqual(world.failures, []);
  });

  test(`${how}: disposing aborts the signals of long tasks, and waits for all handlers`, async (t) => {
    const { world, ask, begin, sleep, warnings } = await start(options);
    const ended = [];
    await ask(async ({ host, tasks }) => {
      const handlers = {
        short: ({ signal }) => sleep(host, 4_000).then(() => signal.throwIfAborted()),
        returns: ({ signal }) => aborted(signal).then(() => sleep(host, 1_000)),
        throws: (task) => sleep(host, 8_000).then(() => task.signal.throwIfAborted()),
        deaf: () => sleep(host, 12_000),
      };
      for (const [name, handler] of Object.entries(handlers)) {
        await tasks.work(name, (task) => handler(task).finally(() => ended.push(name)));
        await tasks.add(name, null);
      }
      await sleep(host, 200);
    });
    const closed = begin(({ tasks }) => tasks[Symbol.asyncDispose]());
    await world.runFor(11_000);
    t.falsy(closed.isOver);
    t.true(await world.until(() => closed.isOver, 2_000));
    t.deepEqual(ended, ["short", "returns", "throws", "deaf"]);
    t.is(warnings.length, 1);
    t.regex(warnings[0], /still waits for jobs of deaf\./);
    await world.runFor(100);
    const left = await ask(({ queues }) =>
      Promise.all(ended.map(async (name) => (await queues.existing(name).list()).messages)),
    );
    t.deepEqual(
      left.map((messages) => messages.map(({ state, failures }) => `${state} ${failures}`).join()),
      ["", "ready 0", "ready 0", ""],
    );
  });
}

test("disposing of a single worker aborts the signals of its own tasks only", async (t) => {
  const { world, ask } = await start();
  const signals = {};
  await ask(async ({ tasks }) => {
    const workers = [];
    for (const name of ["a", "b"]) {
      workers.push(
        await tasks.work(name, ({ signal }) => aborted(Object.assign(signals, { [name]: signal })[name])),
      );
      await tasks.add(name, null);
    }
    await tasks.counts("b");
    await workers[0][Symbol.asyncDispose]();
  });
  t.deepEqual([signals.a.aborted, signals.b.aborted, Math.round(world.now / 1_000)], [true, false, 5]);
});

testOnNodes("a burst of first tasks shares the command that creates their queue", async (t) => {
  const { ask } = await start();
  const types = await ask(async ({ queues, tasks }) => {
    const { log } = queues;
    const propose = log.propose.bind(log);
    const seen = [];
    log.propose = (command, wait) => seen.push(command.type) && propose(command, wait);
    await Promise.all(["a", "a", "b", "a"].map((name) => tasks.add(name, 1)));
    return seen;
  });
  t.is(types.filter((type) => type === "open-queue").length, 2);
});

test("a limit of close replaces the five seconds of disposing", async (t) => {
  const { world, ask, begin } = await start();
  const seen = [];
  await ask(async ({ tasks }) => {
    await tasks.work("job", ({ signal }) => seen.push(signal) && aborted(signal));
    await tasks.add("job", null);
  });
  await world.runFor(100);
  begin(({ tasks }) => tasks.close({ timeoutMs: 8_000 }));
  await world.runFor(7_000);
  t.false(seen[0].aborted);
  await world.runFor(2_000);
  t.true(seen[0].aborted);
});

test("a handler that returns early because its task was lost gives the caller no output", async (t) => {
  const { world, ask, begin } = await start({}, 2);
  await ask(
    ({ tasks }) =>
      tasks.work("job", ({ attempt, signal }) =>
        attempt > 1 ? "whole" : aborted(signal).then(() => "half"),
      ),
    "n2",
  );
  const output = begin(({ tasks }) => tasks.run("job", null));
  await world.runFor(1_000);
  const heal = world.partition(
    ["n2"],
    world.ids.filter((id) => id !== "n2"),
  );
  await world.runFor(4_000);
  heal();
  await world.until(() => output.isOver, 30_000);
  t.is(output.value, "whole");
});

test("large progress is stored less often, and ends with its task", async (t) => {
  const { ask, sleep } = await start();
  const heard = [];
  let report = () => {};
  await ask(async ({ host, tasks }) => {
    await tasks.work("job", async ({ progress }) => {
      report = progress;
      for (let i = 0; i < 25; i++) await sleep(host, 100).then(() => progress(`${i} `.padEnd(100_000)));
    });
    await tasks.run("job", 1, { onProgress: (text) => heard.push(text.trim()) });
    report("too late");
    await sleep(host, 100);
  });
  t.deepEqual([heard.length, heard.at(-1)], [4, "24"], "three reports, and the last one");
});

test("an output whose getter throws an unreadable value is done once", async (t) => {
  const { ask } = await start();
  const output = {
    get total() {
      throw revokedProxy();
    },
  };
  await ask(({ tasks }) => tasks.work("job", () => output));
  t.like(await t.throwsAsync(ask(({ tasks }) => tasks.run("job", 1))), { isDone: true, attempts: 1 });
});
