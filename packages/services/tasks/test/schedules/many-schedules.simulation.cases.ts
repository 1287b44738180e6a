import test from "ava";
import { DueRuns } from "../../src/schedules/firing/due-runs.ts";
import { StoredSchedules } from "../../src/schedules/records/stored-schedules.ts";
import { start } from "../support/client-world.ts";

const range = (count) => Array.from({ length: count }, (_, i) => i);
const yearly = "0 0 1 12 *";

test("a name whose runs cannot be added leaves room for the other names", async (t) => {
  const runs = new DueRuns();
  const [started, stuck] = [{ full: 0, free: 0 }, Promise.withResolvers()];
  const due = (name, result) => ({ declaration: { name }, attempt: async () => ++started[name] && result });
  for (const _ of range(2_000)) runs.add(due("full", stuck.promise));
  for (const _ of range(2_000)) runs.add(due("free", false));
  await new Promise(setImmediate);
  t.deepEqual(started, { full: 250, free: 2_000 });
  stuck.resolve(false);
  await runs.idle;
  t.is(started.full, 2_000);
});

test("a client stores schedules of alternating names in few writes, lists them in order, and each fires once [slow]", async (t) => {
  const { world, ask, warnings } = await start({ clients: 2, prefixes: { n3: "b" } });
  const { log } = world.node("n1").queues;
  const before = log.status().lastIndex;
  const all = range(600).map((i) => ["cab"[i % 3], String(i)]);
  await ask("n2", ({ tasks }) =>
    Promise.all(all.map(([name, id]) => tasks.every(name, "20 * * * * *", id, { id }).stored)),
  );
  t.true(log.status().lastIndex - before < 20);
  const listed = (at, name) =>
    ask(at, async ({ tasks }) => (await tasks.storedSchedules({ name })).map(({ name, id }) => [name, id]));
  const ofB = all.sort().filter(([name]) => name === "b");
  t.deepEqual([await listed("n2"), await listed("n2", "b"), await listed("n3")], [all, ofB, ofB]);
  await world.run(22_000);
  for (const name of "abc") t.is((await ask("n1", ({ tasks }) => tasks.counts(name))).waiting, 200);
  const own = await ask("n2", ({ tasks }) =>
    tasks.schedules().map((info) => ({ ...info }).nextRun.toISOString()),
  );
  t.deepEqual([own.length, new Set(own), warnings], [600, new Set(["2020-01-01T00:01:20.000Z"]), []]);
});

test.serial(
  "a new schedule without an id is compared only with the schedules that are new or were given up",
  async (t) => {
    const { ask } = await start({ clients: 2 });
    const { change } = StoredSchedules.prototype;
    let compared = 0;
    t.teardown(() => Object.assign(StoredSchedules.prototype, { change }));
    StoredSchedules.prototype.change = function (action, declarations, changer, time) {
      const isNeeded = (identity) => ++compared && changer.isNeeded(identity);
      return change.call(this, action, declarations, { ...changer, isNeeded }, time);
    };
    const every = (at, input) =>
      ask(at, async ({ tasks }) => {
        const schedule = tasks.every("job", yearly, input);
        await schedule.stored;
        return schedule;
      });
    const inputs = () =>
      ask("n1", async ({ tasks }) => (await tasks.storedSchedules()).map(({ input }) => input));
    const first = await every("n2", "first");
    for (const input of range(20)) await every("n2", input);
    t.is(compared, 20);
    // Disposing of it does not retire it, because another process declares it. So the next new schedule could be its edit.
    await every("n3", "first");
    await ask("n2", () => first[Symbol.dispose]());
    t.true((await inputs()).includes("first"));
    await t.throwsAsync(every("n2", 20), { name: "OptionError" });
    t.deepEqual((await inputs()).sort(), [...range(20), "first"].sort());
  },
);
