import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { defineTask, leastLoaded } from "../../src/index.ts";
import { run } from "../support/outside-world.ts";
import { start } from "../support/small-world.ts";

const quiet = { onError() {} };
const fail = (text) => Promise.reject(new Error(text));

for (const [how, options] of Object.entries({
  "any worker": {},
  "assigned workers": { assign: leastLoaded },
})) {
  test(`${how}: retryAfterMs sets the delay of a retry, or ends the attempts`, async (t) => {
    const { world, ask } = await start(options);
    const starts = [];
    const fail = () => Promise.reject(new Error(String(starts.push(world.now))));
    const retryAfterMs = (_, { failures }) => [3_000, undefined, Number.POSITIVE_INFINITY][failures];
    const onError = async ({ message }) =>
      message === "3" && Promise.reject(new Error("a mistake in onError"));
    await ask(({ tasks }) => tasks.work("job", fail, { retryAfterMs, onError }));
    await t.throwsAsync(
      ask(({ tasks }) => tasks.run("job", 1)),
      { message: /after 3 attempts: 3$/ },
    );
    t.deepEqual(
      starts.map((at) => Math.round((at - starts[0]) / 1_000)),
      [0, 3, 5],
    );
    await t.throwsAsync(
      ask(({ tasks }) => tasks.work("job", fail, { retryAfterMs: 5 })),
      { name: "OptionError" },
    );
    t.deepEqual(world.failures, []);
  });
}

test("a time limit overrides retryAfterMs, and stays until configure sets it to Infinity", async (t) => {
  const { ask, sleep } = await start();
  const errors = [];
  const run = ({ tasks }) => tasks.run("job", 1).catch(({ name }) => name);
  await ask(async ({ host, tasks }) => {
    await tasks.configure("job", { holdMsMax: 500 });
    await tasks.configure("job", { attemptsMax: 2, holdMsMax: undefined });
    const handle = async ({ signal }) => {
      await sleep(host, 600);
      signal.throwIfAborted();
      return "done";
    };
    const onError = ({ message }) => errors.push(message);
    await tasks.work("job", handle, { onError, retryAfterMs: () => Number.POSITIVE_INFINITY });
  });
  t.is(await ask(run), "TaskFailedError");
  await ask(({ tasks }) => tasks.configure("job", { holdMsMax: Number.POSITIVE_INFINITY }));
  t.is(await ask(run), "done");
  t.is(errors.length, 2);
  t.regex(errors[0], /time limit, holdMsMax/);
});

test("retry says why it skips a failed job that is superseded", async (t) => {
  const { ask, world, warnings } = await start();
  await ask(({ tasks }) => tasks.work("index", () => fail("busy"), quiet));
  const id = await ask(({ tasks }) => tasks.add("index", "old", { id: "page", attemptsMax: 1 }));
  await world.runFor(1_000);
  await ask(({ tasks }) => tasks.add("index", "new", { id: "page", replace: true, delayMs: 60_000 }));
  t.deepEqual(await ask(({ tasks }) => Promise.all([tasks.retry(id), tasks.retryAll("index")])), [false, 0]);
  t.regex(warnings.join(), /a later job has replaced it/);
});

test("a flow continues after its failed child was retried", async (t) => {
  const { ask } = await start();
  const [part, whole] = [defineTask("part", { attemptsMax: 1 }), defineTask("whole")];
  let isFixed = false;
  await ask(async ({ tasks }) => {
    await tasks.work(part, ({ input }) => (input === "a" || isFixed ? input : fail("A typo")), quiet);
    await tasks.work(whole, ({ children }) => children.map(({ output }) => output).join());
  });
  const { id, children } = await ask(({ tasks }) =>
    tasks.addFlow(whole.with(null, { children: [part.with("a"), part.with("b")] })),
  );
  await t.throwsAsync(
    ask(({ tasks }) => tasks.result(whole, id)),
    { message: /its child .* A typo/ },
  );
  isFixed = true;
  t.true(await ask(({ tasks }) => tasks.retry(children[1].id)));
  t.is(await ask(({ tasks }) => tasks.result(whole, id)), "a,b");
});

test("all failed tasks of a name are retried, even behind a whole page of another name [slow]", async (t) => {
  const seen = await run(async ({ host, tasks, queues }) => {
    for (const [name, count] of Object.entries({ other: 1_000, job: 1_001 })) {
      await tasks.configure(name, { attemptsMax: 1, deadLetters: "shared" });
      await tasks.addAll(Array(count).fill({ name }));
      await using _ = queues.existing(name).notify(({ reject }) => reject(), { concurrency: count });
      await sleep(host, 500);
    }
    return [await tasks.retryAll("job"), await tasks.counts("job")];
  });
  t.like(seen, [1_001, { waiting: 1_001, failed: 1_000 }]);
});
