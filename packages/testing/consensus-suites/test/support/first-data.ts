// A member never guesses its data: founders with different states, and programs with different fields.
import { json, stateMachine } from "@coterie/state-machine";
import test from "ava";
import { all, list, scene, thrice } from "./beginning.ts";

/** A database that has `rows` before its group begins. */
export function database(rows) {
  const codec = json();
  return {
    ...{ isOnDisk: true, commands: codec, results: codec, store() {}, async sync() {}, async close() {} },
    open: async () => new Map(),
    apply: (row) => rows.push(row),
    query: () => rows.join(),
    snapshot: () => [codec.encode(rows)],
    async restore(chunks) {
      rows.splice(0, rows.length, ...codec.decode(Buffer.concat(await Array.fromAsync(chunks))));
    },
  };
}

const sum = (fields, more = {}) =>
  stateMachine({
    initial: { total: 0, ...fields },
    apply: (state, add) => (state.total += add),
    query: (state) => state.total,
    ...more,
  });
const digest = (state) => JSON.stringify(state);

export function testFirstData(name, create, beginFrom) {
  /** n2 does not become the first leader. A row of 2,000 bytes does not fit into the first entry. */
  async function founded(machine, isLate) {
    const disks = {};
    const options = { commandBytesMax: 1_024, priorities: { n1: 1 }, needsAllFounders: !isLate };
    const g = scene(create, {
      voters: () => all,
      machine,
      options,
      before: ({ id, disk }) => (disks[id] = disk),
    });
    const heal = isLate && g.world.partition(["n2"], ["n1", "n3"]);
    await g.world.runFor(4_000);
    if (heal) heal();
    await g.world.runFor(4_000);
    return { ...g, disks };
  }

  for (const [size, isLate] of [
    [10, false],
    [2_000, false],
    [2_000, true],
  ]) {
    const founder = `${name}: a ${isLate ? "late " : ""}founder with ${size} bytes`;
    const [common, own] = ["x".repeat(size), "y".repeat(size)];

    for (const kind of [database, list])
      test(`${founder} in another ${kind.name} saves them, and takes the leader's`, async (t) => {
        const g = await founded(({ id }) => kind([id === "n2" ? own : common]), isLate);
        await g.write("n2", "one");
        t.deepEqual(await g.readAll(), thrice(`${common},one`));
        const paths = g.warnings.join().match(/\S+\.snapshot/g);
        t.is(paths.length, 1);
        const bytes = await g.world.call("n2", async () => (await g.disks.n2.open(paths[0])).read(0, 9_999));
        const before = (host) => host.id === "n1" && beginFrom(host, "g", [bytes]);
        t.is(await scene(create, { machine: () => kind([]), before }).read("n1"), own);
      });

    test(`${founder} more stops and keeps them, also after a restart`, async (t) => {
      const rows = [common, own];
      const g = await founded(({ id }) => database(id === "n2" ? rows : [common]), isLate);
      await g.restart(["n2"]);
      await g.world.runFor(3_000);
      const failure = { node: "n2", error: { name: "GroupStateError" } };
      t.like(g.world.failures, [failure, failure]);
      t.deepEqual(rows, [common, own]);
    });

    test(`${founder} like the others saves nothing`, async (t) => {
      const g = await founded(() => database([common]), isLate);
      t.deepEqual(await g.readAll(), thrice(common));
      t.notRegex(g.warnings.join(), /another state/);
    });
  }

  test(`${name}: members report different rows in initial, unless their versions differ [slow]`, async (t) => {
    for (const [version, more] of [[0], [0, { digest }], [1, { digest }], [1]]) {
      const g = scene(create, {
        machine: ({ id }) => (id === "n1" ? sum({ ann: 1 }, more) : sum({}, { ...more, version })),
      });
      await g.grow();
      await g.world.runFor(35_000);
      t.is(g.warnings.filter((text) => /rows in initial/.test(text)).length, version ? 0 : 3);
    }
  });

  for (const version of [0, 1])
    test(`${name}: a new field of version ${version} is named, and starts no repair`, async (t) => {
      const options = { digestEntries: 2 };
      const g = scene(create, { voters: () => all, machine: () => sum({}, { digest }), options });
      await g.write("n3", 1);
      g.program.machine = () => sum({ fees: 0 }, { digest, version });
      await g.restart(["n3"]);
      await g.world.runFor(3_000);
      for (let i = 0; i < 8; i++) await g.write("n3", 1);
      t.is(g.warnings.length, 1);
      t.regex(g.warnings[0], /has added .*: fees\./);
    });

  test(`${name}: a founder's imported rows do not prevent the repair of a divergence`, async (t) => {
    const apply = (state, add) => (state.total += add === 7 ? 100 : add);
    const machine = ({ id }) => (id === "n1" ? sum({ ann: 1 }, { digest, apply }) : sum({}, { digest }));
    const g = scene(create, { machine, options: { digestEntries: 1 } });
    await g.grow();
    await g.write("n2", 7);
    await g.world.runFor(3_000);
    t.deepEqual(await g.readAll(), thrice(7));
  });

  test(`${name}: the error of a replay explains why a field has its earlier type`, async (t) => {
    const g = scene(create);
    await g.write("n1", "one");
    g.program.machine = () => list(new Set(), { apply: ({ items }, item) => items.add(item).size });
    await g.restart(["n1"]);
    await g.world.runFor(3_000);
    t.regex(g.stops.n1.message, /keep their earlier types/);
  });
}
