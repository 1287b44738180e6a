// A state on a simulated disk, with no log that could repair it.
import assert from "node:assert/strict";
import { hasLeftShard, noteLeftShard } from "@coterie/log-engine/internal";
import { World } from "@coterie/simulation";
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { change } from "../support/varied.ts";

const countOf = (machine) => Number(machine.state.keyspace.get("count")?.value ?? 0);

function put(machine, count) {
  for (const key of [`key ${count % 5}`, "count"])
    machine.apply(change({ type: "put", key, value: `${count}`.padEnd(900), lease: 0 }), {
      index: 1,
      time: 0,
    });
}

/** Counts up, and changes the files in all ways. `promised.count` is the count that must survive. */
async function work({ stateDisk, random }, promised) {
  const machine = new DiskMachine("state/store", stateLimits, 0, stateDisk);
  await machine.open();
  Array.from(machine.verify());
  assert.ok(countOf(machine) >= promised.count, `${countOf(machine)} of ${promised.count} writes are left`);
  for (;;) {
    const count = countOf(machine) + 1;
    put(machine, count);
    await machine.store(new Map());
    const choice = random.between(0, 15);
    if (choice > 7) continue;
    if (choice === 0) {
      const memory = new Machine(stateLimits, 0);
      put(memory, count + 1);
      // A snapshot that is being read keeps the write-ahead log of the old file.
      if (random.float() < 0.5) machine.snapshot();
      await machine.restore(memory.snapshot(), new Map());
    } else if (choice === 1) await machine.fileTransfer.install(machine.fileTransfer.copy());
    else await machine.sync();
    promised.count = countOf(machine);
  }
}

const aims = [
  ...["", "-wal", ".new"].flatMap((ending) => [`write state/store${ending}`, `sync state/store${ending}`]),
  ...["rename state/store", "remove state/store-wal", "fsync state"],
];

/** Ends the process again and again, each time with one of these faults at the next of the aims. */
async function run(seed, faults, rounds) {
  const promised = { count: 0 };
  const machines = { stateFiles: { commitBytes: 4_096, checkpointBytes: 100_000 } };
  using world = new World({ seed, nodes: 1, machines, start: (host) => work(host, promised) });
  for (let round = 0; round < rounds; round++) {
    const fault = faults[world.random.between(0, faults.length - 1)];
    const aim = aims[round % aims.length];
    let left = world.random.between(0, 2);
    world.onStep(({ text }) => {
      if (text !== aim || left-- > 0) return 0;
      if (fault === "error") return "fails";
      world.crash("n1", fault);
      return 0;
    });
    world.start("n1");
    assert.ok(await world.until(() => !world.isUp("n1"), 1_000));
    for (const { error } of world.failures.splice(0))
      if (fault !== "error" || error.code !== "DISK_FAILED") throw error;
  }
  return `${world.digest} ${promised.count}`;
}

test.serial("a synced state survives power failures and kills at any step [slow]", async (t) => {
  await t.notThrowsAsync(run(1, ["power", "power", "process"], 36));
});

test.serial("a synced state survives steps that fail", async (t) => {
  await t.notThrowsAsync(run(1, ["power", "error", "error"], 9));
});

function restart(world, kind) {
  if (kind === "power") world.platter("n1").doomUnsynced();
  world.crash("n1", kind);
  world.start("n1");
}

test("a sync also covers the commits whose sync failed in an earlier process", async (t) => {
  const start = ({ stateDisk }) => {
    const machine = new DiskMachine("state/store", stateLimits, 0, stateDisk);
    return machine.open().then(() => machine);
  };
  using world = new World({ seed: 1, nodes: 1, machines: { stateFiles: {} }, start });
  const countUp = async (machine) => {
    put(machine, countOf(machine) + 1);
    await machine.store(new Map());
    await machine.sync();
  };
  await world.call("n1", countUp);
  world.platter("n1").failingSyncs = 1;
  await t.throwsAsync(world.call("n1", countUp), { code: "DISK_FAILED" });
  restart(world, "process");
  await world.call("n1", countUp);
  restart(world, "power");
  t.is(await world.call("n1", countOf), 3);
});

test("a node remembers after a power failure that it has left a shard", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => host });
  await world.call("n1", (host) => noteLeftShard(host, "shard"));
  restart(world, "power");
  t.true(await world.call("n1", (host) => hasLeftShard(host, "shard")));
});

test.serial("a run with state files repeats exactly", async (t) => {
  t.is(await run(2, ["power"], 4), await run(2, ["power"], 4));
});
