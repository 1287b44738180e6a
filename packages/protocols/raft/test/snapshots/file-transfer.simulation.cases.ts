// A member that is behind receives the files of a state machine on disk, or a snapshot if that is not possible.
import assert from "node:assert/strict";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { Registers } from "@coterie/log-engine/contract";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { DiskFullError } from "@coterie/storage";
import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import { RegistersOnDisk } from "../../simulation/registers-on-disk.ts";
import { createRaft } from "../../src/index.ts";

const first = { key: "first", value: 1, from: null };

/** A group whose leader has compacted the entries that n3 lacks. `did` lists the copies that members make and install. */
async function behind() {
  const scene = { formats: { n1: "1", n2: "1", n3: "1" }, did: [], at: "n3" };
  const machineOf = (host) => {
    const format = scene.formats[host.id];
    if (format === "memory") return new Registers();
    const machine = new RegistersOnDisk(host.disk, "registers");
    const { copy, install } = machine.transfer(format);
    const noting =
      (what, act) =>
      (...args) =>
        scene.did.push(what) && (scene[what] ?? act)(...args);
    if (format)
      machine.fileTransfer = { format, copy: noting("copy", copy), install: noting("install", install) };
    return machine;
  };
  scene.world = new World({
    seed: 1,
    nodes: 3,
    start(host, voters) {
      const limits = { snapshotEntries: 8, trailingEntries: 0, timeoutMs: 100_000, priorities: { n1: 1 } };
      return createRaft(host, {
        ...smallJournal,
        ...limits,
        group: "g",
        voters,
        stateMachine: machineOf(host),
      });
    },
  });
  const { world } = scene;
  await world.call("n1", (member) => member.propose({ key: "k", value: 0 }));
  await world.runFor(3_000);
  world.crash("n3");
  await world.runFor(2_000);
  await world.call("n1", async (member) => {
    const { id } = await member.openSession();
    scene.once = { session: id, sequence: 1, answered: 0 };
    await member.propose(first, { once: scene.once });
    for (let value = 1; value <= 16; value++) await member.propose({ key: "k", value });
  });
  scene.check = () =>
    world.call("n3", async (member) => {
      assert.equal(await member.read("k"), 16);
      assert.equal(await member.propose(first, { once: scene.once }), true, "the session is there");
    });
  return scene;
}

test("a member receives files only from a member with the same format that can copy them, and only intact ones [slow]", async (t) => {
  const damage = Object.assign(new Error("The file is damaged."), { code: "TEST_CORRUPT" });
  for (const [format, faults, expected] of [
    ["1", {}, /^copy install$/],
    ["2", {}, /^$/],
    [undefined, {}, /^$/],
    ["memory", {}, /^$/],
    ["1", { copy: () => undefined }, /^(copy ?){10}$/],
    ["1", { install: () => Promise.reject(damage) }, /^copy install$/],
  ]) {
    const scene = Object.assign(await behind(), faults);
    scene.formats.n3 = format;
    scene.world.start("n3");
    await scene.check();
    t.regex(scene.did.join(" "), expected);
    t.deepEqual(scene.world.failures, []);
  }
});

test("a member that restarts in memory while files are on their way receives a snapshot instead", async (t) => {
  const scene = await behind();
  const { world } = scene;
  world.start("n3");
  t.true(await world.until(() => scene.did.length > 0, 10_000));
  world.crash("n3");
  scene.formats.n3 = "memory";
  world.start("n3");
  await scene.check();
  t.deepEqual([scene.did, world.failures], [["copy"], []]);
});

test("a leader without room for a copy keeps running, and sends the copy once there is room", async (t) => {
  const scene = await behind();
  const { world } = scene;
  scene.copy = async function* () {
    scene.copy = undefined;
    yield new Uint8Array(1);
    throw new DiskFullError("The disk is full.");
  };
  world.start("n3");
  await world.runFor(4_000);
  t.deepEqual(scene.did, ["copy"]);
  await scene.check();
  t.deepEqual([scene.did, world.failures], [["copy", "copy", "install"], []]);
});

test("a member catches up with files after a fault at any step", async (t) => {
  const counts = await faultAtEveryStep({
    async prepare() {
      const scene = await behind();
      scene.world.start("n3");
      await scene.world.until(() => scene.world.node("n3") !== undefined, 1_000);
      return scene;
    },
    call: (member) => member.read("k"),
    atOnce: (_value, _scene, trial) => trial.cutPower(["n3"]),
    async check(value, scene) {
      assert.equal(value, 16);
      assert.ok(scene.did.includes("install"));
      await scene.check();
    },
    only: ({ type }) => type !== "message",
    trialsMax: depth(10),
  });
  t.true(isShort || counts.unknown > 0);
});
