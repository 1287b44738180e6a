// A state on a simulated disk gives its space back, and slow receivers of copies do not make it grow.
import assert from "node:assert/strict";
import { sleep } from "@coterie/host";
import { World } from "@coterie/simulation";
import test from "ava";
import { oneKey } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { change } from "../support/varied.ts";

const [path, count, checkpointBytes] = ["state/store", 200, 100_000];
const at = { index: 1, time: 0 };
const put = (key, value) => change({ type: "put", key, value: `${value}`.padEnd(6_000), lease: 0 });
const counterOf = (machine) => Number(machine.state.keyspace.get("counter")?.value ?? 0);
const namesOf = (world) => world.platter("n1").list("state").join(" ");
const sizeOf = (world, ending = "") => world.platter("n1").find(path + ending)?.live.length ?? 0;
const totalOf = (world) => sizeOf(world) + sizeOf(world, "-wal");

/** `isOld`: the file has no auto_vacuum. */
async function filled(isOld = false) {
  const warnings = [];
  const start = async ({ stateDisk, clock }) => {
    if (isOld && !stateDisk.stat(path)) {
      await stateDisk.createFolder("state");
      const database = stateDisk.connect(path);
      database.exec("PRAGMA journal_mode = WAL; CREATE TABLE t (c); DROP TABLE t");
      database.close();
    }
    const host = { clock, warn: (text) => warnings.push(text) };
    const machine = new DiskMachine(path, stateLimits, 0, stateDisk, host);
    await machine.open();
    return Object.assign(machine, { clock, stateDisk });
  };
  const machines = { stateFiles: { commitBytes: 25_000, checkpointBytes } };
  const world = new World({ seed: 1, nodes: 1, machines, start });
  await world.call("n1", async (machine) => {
    for (let i = 0; i < count; i++) machine.apply(put(`${i}`, i), at);
    await machine.store(new Map([["empty", new Uint8Array()]]));
    await countUp(machine);
    await machine.sync();
  });
  return Object.assign(world, { warned: warnings });
}

async function countUp(machine) {
  machine.apply(put("counter", counterOf(machine) + 1), at);
  await sleep(machine.clock, 0.1);
  machine.apply({ type: "compact", revision: machine.state.revision }, at);
  await machine.store(new Map());
}

async function deleteMost(machine) {
  for (let i = 0; i < count; i++)
    if (i % 10) machine.apply(change({ type: "delete", keys: oneKey(`${i}`) }), at);
  await countUp(machine);
  await machine.sync();
}

function checked(machine) {
  Array.from([...machine.verify(), ...machine.snapshot()]);
  assert.equal(machine.state.keyspace.size, count / 10 + 1);
  return counterOf(machine);
}

function restart(world) {
  if (world.isUp("n1")) world.crash("n1", "power");
  world.start("n1");
}

const wait = (world, ms) => world.until(() => false, ms);

for (const isOld of [false, true]) {
  const kind = isOld ? "a file without auto_vacuum" : "a file";

  test.serial(`${kind} shrinks while it is idle`, async (t) => {
    using world = await filled(isOld);
    const [before, inode] = [sizeOf(world), world.platter("n1").find(path)];
    await world.call("n1", deleteMost);
    await wait(world, 3_000);
    t.true(totalOf(world) < before / 5, `${totalOf(world)} of ${before}`);
    t.is(world.platter("n1").find(path) !== inode, isOld, "only an old file is rebuilt");
    t.deepEqual([await world.call("n1", checked), world.warned], [2, []]);
  });

  test.serial(`${kind} shrinks under load, and keeps its synced writes if the power fails`, async (t) => {
    const aims = isOld
      ? [`sync ${path}.new`, `rename ${path}`, "fsync state"]
      : [`write ${path}`, `sync ${path}`];
    using world = await filled(isOld);
    const before = sizeOf(world);
    await world.call("n1", deleteMost);
    let synced = 0;
    const load = async (machine) => {
      await sleep(machine.clock, 999);
      for (;;) {
        await countUp(machine);
        if (counterOf(machine) % 4) continue;
        await machine.sync();
        synced = counterOf(machine);
      }
    };
    for (const aim of [...aims, undefined]) {
      restart(world);
      t.true((await world.call("n1", checked)) >= synced);
      t.is(namesOf(world), "store store-wal");
      world.onStep(({ text }) => {
        if (text === aim) world.crash("n1", "power");
        return 0;
      });
      const least = synced + 20;
      await world.call("n1", (machine) => void load(machine));
      const isOver = () => (aim ? !world.isUp("n1") : synced > least && sizeOf(world) < before / 3);
      t.true(await world.until(isOver, 2_000), aim);
      world.onStep(() => 0);
    }
    restart(world);
    t.true((await world.call("n1", checked)) >= synced);
    t.deepEqual([world.warned, world.failures], [[], []]);
  });

  test.serial(`${kind} waits with a warning until the disk has the room to shrink it`, async (t) => {
    using world = await filled(isOld);
    await world.call("n1", deleteMost);
    restart(world);
    await world.call("n1", (machine) => machine.close().then(() => machine.open()));
    const before = sizeOf(world);
    leave(world, 20_000);
    await wait(world, 15_000);
    t.regex(world.warned.join("\n"), /^.*cannot give its unused space back.*1 MiB.*$/);
    leave(world, 350_000);
    await wait(world, 15_000);
    t.true(totalOf(world) < before / 5);
    t.is(await world.call("n1", checked), 2);
  });
}

function leave(world, bytes) {
  const platter = world.platter("n1");
  platter.sizeBytes = platter.usedBytes + bytes;
}

/** Resolves with the largest size of the write-ahead log. */
async function writeMuch(machine) {
  let most = 0;
  for (let i = 0; i < 200; i++) {
    await countUp(machine);
    most = Math.max(most, machine.stateDisk.stat(`${path}-wal`).size);
  }
  return most;
}

test.serial("copies that wait for their receivers are spooled, and arrive whole", async (t) => {
  using world = await filled();
  await world.call("n1", async (machine) => {
    const [file, snapshot, abandoned] = [machine.fileTransfer.copy(), machine.snapshot(), machine.snapshot()];
    t.true((await writeMuch(machine)) < 5 * checkpointBytes + sizeOf(world) / 2);
    t.true(sizeOf(world, "-wal") < 2 * checkpointBytes);
    t.regex(namesOf(world), /spool/);
    const memory = new Machine(stateLimits, 0);
    await memory.restore(snapshot);
    await machine.fileTransfer.install(file);
    for (const one of [memory, machine])
      t.deepEqual([counterOf(one), one.state.keyspace.size], [1, count + 1]);
    for await (const _ of abandoned) break;
  });
  t.is(namesOf(world), "store store-wal");
});

test.serial(
  "no spool remains after a crash, after closing, or if the disk has no room for it [slow]",
  async (t) => {
    using world = await filled();
    const spooled = async (machine) => {
      const chunks = machine.snapshot();
      await writeMuch(machine);
      return chunks;
    };
    await world.call("n1", spooled);
    world.crash("n1", "process");
    t.regex(namesOf(world), /spool/);
    restart(world);
    await world.call("n1", async (machine) => {
      t.is(namesOf(world), "store store-wal");
      const chunks = await spooled(machine);
      await machine.close();
      await t.throwsAsync(Array.fromAsync(chunks), { message: /Start the copy again/ });
      t.is(namesOf(world), "store");
      await machine.open();
      leave(world, 1_000_000);
      await t.throwsAsync(Array.fromAsync(await spooled(machine)), { code: "DISK_FULL" });
      t.is(namesOf(world), "store store-wal");
    });
  },
);
