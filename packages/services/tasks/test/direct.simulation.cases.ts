// Outputs that go straight to the caller's node, and the acknowledgements after them.
import test from "ava";
import { start } from "./small-world.ts";

/** The caller is on n2, and the worker on n1. The worker has heard from n2 already. */
async function started(work = {}) {
  const scene = await start({}, 2);
  const run = (input, options) => scene.ask(({ tasks }) => tasks.run("job", input, options), "n2");
  const countsOf = (name) =>
    scene.ask(({ queues }) => queues.existing(name).counts({ consistency: "stale" }));
  const worker = await scene.ask(({ tasks }) =>
    tasks.work("job", ({ input }) => input, { concurrency: 20, ...work }),
  );
  await run("first");
  return { ...scene, worker, run, countsOf, stored: async () => (await countsOf("replies.n2")).put };
}

test("a small output reaches another node without a stored reply, and stays in the history", async (t) => {
  const { world, ask, run, stored } = await started();
  t.is(await stored(), 1);
  t.deepEqual(await run(new Map([[1, 2n]])), new Map([[1, 2n]]));
  t.is(await stored(), 1);
  await world.runFor(100);
  const { tasks } = await ask(({ tasks }) => tasks.search({ name: "job" }));
  t.deepEqual(tasks[0].output, new Map([[1, 2n]]));
  t.is((await run("x".repeat(20_000))).length, 20_000);
  t.is(await run("with progress", { onProgress() {} }), "with progress");
  t.is(await stored(), 3);
});

for (const [loser, what] of [
  ["n1", "output"],
  ["n2", "confirmation"],
])
  test(`if a direct ${what} is lost, the output is stored, and the task is not repeated`, async (t) => {
    const { world, ask } = await start({}, 2);
    const handled = [];
    await ask(({ tasks }) => tasks.work("job", ({ input }) => handled.push(input) && input));
    const { transport } = world.host(loser);
    const open = transport.open.bind(transport);
    let [isLosing, lost] = [false, 0];
    transport.open = (name, ...rest) => {
      const channel = open(name, ...rest);
      const send = channel.send.bind(channel);
      return Object.assign(channel, { send: (...args) => (isLosing ? ++lost > 0 : send(...args)) });
    };
    const run = (input) => ask(({ tasks }) => tasks.run("job", input), "n2");
    await run(1);
    isLosing = true;
    t.is(await run(2), 2);
    await world.runFor(1_000);
    t.is(lost, 1);
    // The worker no longer waits for this node, as for one of an earlier release.
    const began = world.now;
    t.is(await run(3), 3);
    t.true(world.now - began < 200);
    t.is((await ask(({ queues }) => queues.existing("replies.n2").counts())).put, 3);
    t.deepEqual(handled, [1, 2, 3]);
  });

test("the acknowledgement after a direct output waits only if that holds back no other task", async (t) => {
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
