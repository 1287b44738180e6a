// A log that was written with a state machine in memory is opened with one on disk.
import assert from "node:assert/strict";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { followLog, openFollowed } from "@coterie/log-engine";
import { Registers } from "@coterie/log-engine/contract";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import { RegistersOnDisk } from "../../simulation/registers-on-disk.ts";
import { createRaft, createRaftGroups } from "../../src/index.ts";

const open = (host, stateMachine, options) =>
  createRaft(host, { ...smallJournal, group: "g", voters: [host.id], stateMachine, ...options });
const onDisk = (host) => new RegistersOnDisk(host.disk, "registers");

for (const [what, options] of [
  ["no snapshot", {}],
  ["a snapshot and all its entries", { snapshotEntries: 8 }],
  ["a snapshot instead of its first entries", { snapshotEntries: 8, trailingEntries: 0 }],
])
  test(`a log with ${what} moves to disk with its sessions, after a fault at any step`, async (t) => {
    const once = { session: 0, sequence: 1, answered: 0 };
    const first = { key: "first", value: 1, from: null };
    const counts = await faultAtEveryStep({
      async prepare() {
        const world = new World({ seed: 1, nodes: 1, start: async (host) => ({ host }) });
        await world.call("n1", async ({ host }) => {
          await using member = await open(host, new Registers(), options);
          once.session = (await member.openSession()).id;
          await member.propose(first, { once });
          for (let value = 0; value < 10; value++) await member.propose({ key: `k${value}`, value });
        });
        return { world, at: "n1" };
      },
      // The short interval makes the member sync its state, and delete its snapshots.
      async call({ host }) {
        await using member = await open(host, onDisk(host), { snapshotEntries: 2, trailingEntries: 0 });
        for (let value = 0; value < 3; value++) await member.propose({ key: "later", value });
      },
      atOnce: (_value, _scene, trial) => trial.cutPower(),
      check: (_value, { world }) =>
        world.call("n1", async ({ host }) => {
          await using member = await open(host, onDisk(host));
          for (let value = 0; value < 10; value++) assert.equal(await member.read(`k${value}`), value);
          assert.equal(await member.read("later"), 2);
          assert.equal(await member.propose(first, { once }), true, "the command is not applied again");
        }),
      trialsMax: depth(12),
    });
    t.true(isShort || (counts.unknown > 0 && counts.failed > 0));
  });

test("a member can return to memory until its state on disk is synced, and afterwards loses nothing by trying", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: async (host) => host });
  const options = { snapshotEntries: 8, trailingEntries: 0 };
  let written = 0;
  const run = (machineOf, writes) =>
    world.call("n1", async (host) => {
      await using member = await open(host, machineOf(host), options);
      for (let i = 0; i < writes; i++) await member.propose({ key: `k${written}`, value: written++ });
      for (let value = 0; value < written; value++) t.is(await member.read(`k${value}`), value);
    });
  await run(() => new Registers(), 8);
  await run(onDisk, 1);
  await run(() => new Registers(), 20);
  await run(onDisk, 10);
  await t.throwsAsync(
    run(() => new Registers(), 0),
    { code: "RAFT_GROUP_STATE", message: /is in a state machine on disk/ },
  );
  await run(onDisk, 1);
});

test("a copy of a state in memory begins a group on disk, and the other way round", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: async (host) => host });
  const found = await world.call("n1", async (host) => {
    await using groups = await createRaftGroups(host);
    let last = null;
    for (const [name, stateMachine] of Object.entries({
      a: new Registers(),
      b: onDisk(host),
      c: new Registers(),
    })) {
      if (last) {
        const { group, appliedIndex } = last.status();
        await groups.beginFrom(name, await groups.pause(group).copyAt(appliedIndex));
      }
      last = await groups.open(name, { voters: [host.id], stateMachine });
      await last.propose({ key: name, value: 1 });
      await last.barrier();
    }
    return await Promise.all([..."abc"].map((key) => last.read(key)));
  });
  t.deepEqual(found, [1, 1, 1]);
});

test("members in memory and on disk send each other their states, and serve a node without a vote", async (t) => {
  for (const [disk, memory] of [
    [["n1", "n2"], ["n3"]],
    [["n3"], ["n1", "n2"]],
  ]) {
    const voters = [...disk, ...memory];
    const machines = {};
    const world = new World({
      seed: 1,
      nodes: 4,
      async start(host) {
        const stateMachine = disk.includes(host.id) ? onDisk(host) : new Registers();
        machines[host.id] = stateMachine;
        if (host.id === "n4")
          return followLog(host, { group: "g", members: disk, stateMachine, timeoutMs: 10_000 });
        const options = { ...smallJournal, snapshotEntries: 8, trailingEntries: 0 };
        return (await openFollowed(host, createRaft, { ...options, group: "g", voters, stateMachine })).log;
      },
    });
    const write = (id, count) =>
      world.call(id, async (log) => {
        for (let value = 0; value < count; value++) await log.propose({ key: id, value });
      });
    await write("n1", 1);
    for (const id of ["n3", "n4"]) world.crash(id);
    await world.runFor(5_000);
    await write("n2", 20);
    for (const id of ["n3", "n4"]) world.start(id);
    await write("n4", 5);
    await world.runFor(2_000);
    t.is(world.node("n3").metrics().restored_total, 1);
    for (const id of world.ids) t.deepEqual(machines[id].history, machines.n1.history);
    t.deepEqual(world.failures, []);
  }
});
