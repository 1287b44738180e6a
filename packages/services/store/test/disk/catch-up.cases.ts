// A member that is far behind receives the leader's SQLite file, on simulated disks and links.
import assert from "node:assert/strict";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createStore } from "../../src/index.ts";

const value = "x".repeat(20_000);
const limits = { snapshotEntries: 8, trailingEntries: 0, commandBytesMax: 100_000, priorities: { n1: 1 } };

/** Lets `change` replace the messages of transfers that a host sends. */
function tap({ id, transport }, change) {
  const open = transport.open.bind(transport);
  transport.open = (name, ...rest) => {
    const channel = open(name, ...rest);
    const send = channel.send.bind(channel);
    if (name.endsWith("/snapshots"))
      channel.send = (to, message, options) => send(to, change(message, id), options);
    return channel;
  };
}

/** The others have compacted the entries that n3 lacks. `steps` lists what the disks do from then on. */
async function behind({ keys = 20, network, change } = {}) {
  const scene = { steps: [], chunks: [], change };
  const world = new World({
    ...{ seed: 1, nodes: 3, network },
    machines: { health: true, stateFiles: { commitBytes: 100_000, checkpointBytes: 100_000 } },
    start(host, voters) {
      tap(host, (message, from) => {
        const bytes = message.fileChunk?.data.length;
        if (bytes > 0) scene.chunks.push({ ...message.fileChunk, bytes });
        return scene.change?.(message, from) ?? message;
      });
      const log = (_, options) => createRaft(host, { ...options, ...limits, journalSegmentBytes: 262_144 });
      return createStore(host, { log, voters, folder: "state", servesCopies: true, timeoutMs: 300_000 });
    },
  });
  scene.write = (count, prefix = "key/") =>
    world.call("n1", async (store) => {
      for (let i = 0; i < count; i++) await store.put(`${prefix}${i}`, value);
    });
  await scene.write(1);
  await world.runFor(3_000);
  world.crash("n3");
  await world.runFor(3_000);
  await scene.write(keys);
  // A thin link is still busy with the entries.
  if (network) await world.runFor(70_000);
  world.onStep(({ node, text }) => {
    scene.steps.push(`${node} ${text}`);
    return scene.onStep?.(scene.steps.at(-1)) ?? 0;
  });
  scene.did = (pattern) => scene.steps.some((step) => pattern.test(step));
  scene.isSending = async () => assert.ok(await world.until(() => scene.chunks.length > 1, 10_000));
  scene.check = async () => {
    assert.ok((await world.call("n3", (store) => store.get(`key/${keys - 1}`)))?.value === value);
    await world.runFor(2_000);
    assert.deepEqual(world.failures, []);
    for (const id of world.ids) {
      assert.deepEqual(world.platter(id).list("state").sort(), ["store.sqlite", "store.sqlite-wal"]);
      assert.deepEqual(world.platter(id).list("raft/store/snapshots"), []);
    }
  };
  world.start("n3");
  return Object.assign(scene, { world, [Symbol.dispose]: () => world[Symbol.dispose]() });
}

const storesCopy = /^n[12] write .*snapshots/;

test.serial("a file is sent once and written once, with no room for a second copy [slow]", async (t) => {
  using scene = await behind({ keys: 80 });
  const platter = scene.world.platter("n3");
  platter.sizeBytes = platter.usedBytes + 2_500_000;
  await scene.check();
  t.false(scene.did(storesCopy));
  t.false(scene.did(/write .*\.new/));
  t.is(
    scene.chunks.reduce((sum, { bytes }) => sum + bytes, 0),
    scene.chunks[0].sum.bytes,
  );
});

test.serial("a file with a changed chunk is refused before the log refers to it", async (t) => {
  using scene = await behind();
  scene.change = (message) => {
    const { fileChunk, body } = message;
    if (body?.value.refused) scene.left = scene.world.platter("n3").list("state").join();
    if (fileChunk?.finalSum)
      return { ...message, fileChunk: { ...fileChunk, data: fileChunk.data.map((byte) => byte ^ 1) } };
  };
  await scene.check();
  t.notRegex(scene.left, /received/);
});

test.serial("another leader replaces a file that has arrived in part [slow]", async (t) => {
  using scene = await behind({ keys: 80 });
  await scene.isSending();
  scene.world.crash("n1");
  await scene.world.runFor(5_000);
  scene.world.start("n1");
  await scene.check();
  t.is(scene.chunks.filter(({ offset }) => offset === 0).length, 2);
});

test.serial(
  "a thin link soon gets a stored copy, whose transfer continues after an outage [slow]",
  async (t) => {
    using scene = await behind({ keys: 80, network: (_, to) => (to === "n3" ? { bytesPerMs: 30 } : {}) });
    const { world, chunks } = scene;
    t.true(await world.until(() => scene.did(storesCopy), 10_000));
    t.true(await world.until(() => chunks.at(-1).offset > 1_200_000, 100_000));
    const heal = world.partition(["n1", "n2"], ["n3"]);
    await world.runFor(40_000);
    heal();
    chunks.length = 0;
    await scene.check();
    t.true(chunks[0].offset > 1_000_000);
  },
);

for (const [aim, isDurable] of [
  [/write .*received/, false],
  [/rename .*snapshot/, false],
  [/rename state/, true],
  [/remove state.store.sqlite-wal/, true],
  [/remove .*\.snapshot$/, true],
])
  test.serial(`a power failure at ${aim} leaves the old state or the new one`, async (t) => {
    using scene = await behind();
    const { world, chunks } = scene;
    scene.onStep = (step) => {
      if (chunks.length === 0 || !step.startsWith("n3") || !aim.test(step)) return;
      scene.onStep = undefined;
      world.platter("n3").doomUnsynced();
      world.crash("n3");
    };
    t.true(await world.until(() => !world.isUp("n3"), 10_000));
    const heal = world.partition(["n1", "n2"], ["n3"]);
    world.start("n3");
    await world.runFor(500);
    t.falsy(world.node("n3").status().isRepairing);
    t.is(world.node("n3").revision > 20, isDurable);
    t.notRegex(world.platter("n3").list("state").join(), /received/);
    heal();
    await scene.check();
  });
