import { existsSync } from "node:fs";
import test from "ava";
import { World } from "../../src/index.ts";

const path = "/state/rows.sqlite";

/** A node with one table, whose rows take a page each. */
async function start(host) {
  const files = host.stateDisk;
  await files.createFolder("/state");
  const database = files.connect(path);
  database.exec(
    "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; CREATE TABLE IF NOT EXISTS rows (text)",
  );
  return {
    host,
    add: () => database.exec(`INSERT INTO rows VALUES ('${"x".repeat(4_000)}')`),
    get: (sql) => database.prepare(sql).get(),
    sync: () => files.syncFile(`${path}-wal`),
    checkpoint: () => files.checkpoint(path),
    close: () => database.close(),
  };
}

const worldOf = (machines = {}) =>
  new World({ seed: 1, nodes: 1, start, machines: { stateFiles: {}, ...machines } });
const query = (world, sql) => world.call("n1", (node) => node.get(sql));

async function call(world, ...names) {
  for (const name of names) await world.call("n1", (node) => node[name]());
}

async function rowsAfter(world, kind, whileDown = () => {}) {
  if (kind === "power") world.platter("n1").doomUnsynced();
  world.crash("n1", kind);
  whileDown();
  world.start("n1");
  return (await query(world, "SELECT count(*) AS count FROM rows")).count;
}

test("a commit survives a kill, but a power failure only after a sync, a checkpoint or a close", async (t) => {
  for (const durably of ["sync", "checkpoint", "close"]) {
    using world = worldOf();
    await call(world, "add", durably);
    t.is(await rowsAfter(world, "power"), 1);
    await call(world, "add");
    t.is(await rowsAfter(world, "process"), 2);
    t.is(await rowsAfter(world, "power"), 1);
  }
});

test("state files are wiped and restored with their disk", async (t) => {
  using world = worldOf();
  await call(world, "add");
  const copy = world.backUp("n1");
  t.is(await rowsAfter(world, "process", () => world.wipe("n1")), 0);
  t.is(await rowsAfter(world, "process", () => world.restore("n1", copy)), 1);
});

test("a failing sync and a flipped bit reach an open database", async (t) => {
  using world = worldOf();
  await call(world, "add", "checkpoint");
  for (let i = 0; i < 3; i++) world.platter("n1").rot((name) => name.endsWith(".sqlite"));
  await query(world, "PRAGMA shrink_memory");
  t.regex((await query(world, "SELECT text FROM rows")).text, /[^x]/);
  world.platter("n1").failingSyncs = 1;
  t.like(await t.throwsAsync(call(world, "add")), { code: "DISK_FAILED", errcode: 10 });
});

test("state files and other files share the size of the disk", async (t) => {
  using world = worldOf({ diskBytes: 100_000 });
  const fill = (bytes) =>
    world.call("n1", async ({ host }) =>
      (await host.disk.open("log", { create: true })).write(0, [new Uint8Array(bytes)]),
    );
  await call(world, "add");
  await t.throwsAsync(fill(90_000), { code: "DISK_FULL" });
  await fill(80_000);
  t.is(await world.call("n1", ({ host }) => host.stateDisk.availableBytes("state")), 20_000);
  t.like(await t.throwsAsync(call(world, "add")), { code: "DISK_FULL", errcode: 13 });
  t.is(await rowsAfter(world, "process"), 1);
});

test("the next start and the end of the world free a process's temporary files", async (t) => {
  const world = worldOf();
  for (const end of [() => rowsAfter(world, "power"), () => world[Symbol.dispose]()]) {
    const { file } = await query(world, "PRAGMA database_list");
    const node = world.node("n1");
    t.true(existsSync(file));
    await end();
    t.false(existsSync(file));
    t.throws(node.add, { message: /not open/ });
  }
});

test("SQLite's random numbers follow from the seed", async (t) => {
  using one = worldOf();
  using other = worldOf();
  t.deepEqual(await query(one, "SELECT random()"), await query(other, "SELECT random()"));
});

test("hosts have health, a state disk and another date only on request", (t) => {
  const plain = new World({ seed: 1, nodes: 1, start }).host("n1");
  t.deepEqual([plain.health, plain.stateDisk, plain.clock.wall()], [undefined, undefined, Date.UTC(2020)]);
  const host = worldOf({ health: true, beginsAt: Date.UTC(2030) }).host("n1");
  host.health.repaired("A file is whole again.");
  t.deepEqual([host.metrics().health_repairs, host.clock.wall()], [1, Date.UTC(2030)]);
  t.throws(() => worldOf({ beginsAt: "today" }), { message: /beginsAt/ });
});
