import test from "ava";
import { start } from "../support/client-world.ts";

const steps = [0, 1, 2];

/** Each adds the steps of one key, so that they are due at `at`. */
const ways = {
  async "one date"(tasks, key, at) {
    for (const step of steps) await tasks.add("job", step, { key, at });
  },
  "one date in a burst": (tasks, key, at) =>
    Promise.all(steps.map((step) => tasks.add("job", step, { key, at }))),
  "one delay in a burst": (tasks, key) =>
    Promise.all(steps.map((step) => tasks.add("job", step, { key, delayMs: 1_000 }))),
  async "a rescheduling to one date"(tasks, key, at) {
    const ids = [];
    for (const step of steps) ids.push(await tasks.add("job", step, { key, delayMs: 600_000 }));
    for (const id of ids.reverse()) await tasks.reschedule(id, at);
  },
};

for (const [where, id] of [
  ["a node", "n2"],
  ["a client", "n4"],
])
  test(`in ${where}, jobs of a key that are due together keep their order`, async (t) => {
    const { world, ask } = await start({ voters: 3, clients: 1 });
    const ran = new Map();
    await ask("n1", ({ tasks }) =>
      tasks.work("job", ({ key, input }) => void ran.getOrInsert(key, []).push(input), { concurrency: 8 }),
    );
    await ask(id, async ({ tasks, host }) => {
      const at = new Date(Math.round(host.clock.wall()) + 5_000);
      for (const [way, add] of Object.entries(ways))
        for (let i = 0; i < 6; i++) await add(tasks, `${way} ${i}`, at);
    });
    await world.runFor(6_000);
    t.deepEqual([ran.size, [...ran].filter(([, order]) => order.join() !== steps.join())], [24, []]);
  });

test("jobs of a key with the same delay keep their order if the first caller's clock is ahead", async (t) => {
  const { world, ask } = await start();
  const ran = [];
  await ask("n1", ({ tasks }) => tasks.work("job", ({ input }) => void ran.push(input)));
  world.jump("n2", 2_000);
  for (const id of ["n2", "n3"]) {
    await ask(id, ({ tasks }) => tasks.add("job", id, { key: "k", delayMs: 5_000 }));
    await world.runFor(500);
  }
  await world.runFor(6_000);
  t.deepEqual(ran, ["n2", "n3"]);
});
