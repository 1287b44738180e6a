// Outputs that go straight to the caller's node, and the acknowledgements after them.
import test from "ava";
import { start } from "./small-world.ts";

/** The caller is on n2, and the worker on n1. */
async function started(work = {}) {
  const scene = await start({}, 2);
  const run = (input, options) => scene.ask(({ tasks }) => tasks.run("job", input, options), "n2");
  const countsOf = (name) =>
    scene.ask(({ queues }) => queues.existing(name).counts({ consistency: "stale" }));
  const worker = await scene.ask(({ tasks }) =>
    tasks.work("job", ({ input }) => input, { concurrency: 20, ...work }),
  );
  await run("first");
  return { ...scene, worker, run, countsOf };
}

test("if an early output is lost, the caller takes it from the acknowledgement", async (t) => {
  const { world, ask } = await start({}, 2);
  await ask(({ tasks }) => tasks.work("job", ({ attempt }) => attempt));
  let lost = 0;
  world.host("n1").transport.open = () => ({ receive() {}, send: () => ++lost > 0 });
  t.deepEqual([await ask(({ tasks }) => tasks.run("job", 1), "n2"), lost], [1, 1]);
});

test("the acknowledgement after an early output waits only if that holds back no other task", async (t) => {
  const heldAfter = async (work, options, settings) => {
    const { world, ask, run, countsOf } = await started(work);
    if (settings) await ask(({ tasks }) => tasks.configure("job", settings));
    await world.runFor(100);
    await run(1, options);
    await run(2, options);
    await world.runFor(5);
    const { held } = await countsOf("job");
    await world.runFor(30);
    return [held, (await countsOf("job")).held];
  };
  t.deepEqual(await heldAfter({}), [1, 0]);
  t.deepEqual(await heldAfter({}, { key: "key" }), [0, 0]);
  t.deepEqual(await heldAfter({}, {}, { concurrencyMax: 1 }), [0, 0]);
  t.deepEqual(await heldAfter({ concurrency: 1, prefetch: 1 }), [0, 0]);
});

test("a worker that is closed sends the acknowledgements that wait", async (t) => {
  const { world, ask, worker, run, countsOf } = await started();
  await world.runFor(100);
  for (const input of [1, 2]) await run(input);
  await world.runFor(5);
  t.is((await countsOf("job")).held, 1);
  await ask(() => worker.close());
  t.is((await countsOf("job")).held, 0);
});
