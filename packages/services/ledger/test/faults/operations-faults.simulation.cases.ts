// Whole operations, repeated with a fault at each write.
import { deepEqual, equal, ok } from "node:assert/strict";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { sleep, started } from "@coterie/simulation/test/waiting";
import { allTrials, depth } from "@coterie/test-support";
import test from "ava";
import { readSigner } from "../../src/core/signatures/keys.ts";
import { createKey, verifierOf, verifyReceipt } from "../../src/index.ts";
import { openLedger } from "../../src/node/open-ledger.ts";

const name = "example.com/audit";
const key = createKey(name);
const signer = readSigner(key);
const log = verifierOf(key);

async function open(sync) {
  const settings = { name, publishMs: 5, segmentBytes: 8_192, witnesses: [], witnessMs: 1_000, sync };
  const start = async (host) => {
    const ledger = await openLedger({ disk: host.disk, clock: host.clock, signer, settings });
    return { host, ledger };
  };
  const world = new World({ seed: "operations", nodes: 1, start });
  await started(world);
  return world;
}

const usual = {
  atOnce: (_, __, trial) => trial.cutPower(),
  // A failed write stops the ledger until the application opens it again.
  failed: ({ is }, { world }) => {
    if (is !== "error") return;
    world.crash("n1", "process");
    world.start("n1");
  },
  faults: ["kill", "power", "error", "slow", "twice"],
  repeats: 2,
  slowMs: 50,
  downMs: 10,
};

for (const sync of [true, false])
  test.serial(
    `with sync: ${sync}, a receipt stays true, whatever happens to the ledger's files`,
    async (t) => {
      const counts = await faultAtEveryStep({
        ...usual,
        async prepare() {
          const world = await open(sync);
          // The next entries complete the first tile.
          await world.call("n1", ({ ledger }) =>
            ledger.appendAll(Array(254).fill("")).then(() => ledger.publish()),
          );
          return { world, at: "n1", confirmed: [], receipts: [], calls: 0 };
        },
        async call({ host, ledger }, scene) {
          for (let round = 0; round < 2; round++) {
            const call = scene.calls++;
            const entries = [1, 2, 3].map((part) => `${call} ${part}`.padEnd(500));
            const first = await ledger.appendAll(entries);
            if (sync) scene.confirmed.push({ first, entries });
            scene.receipts.push({ first, entries, text: await ledger.receipt(first + 2) });
            if (round === 0) await sleep(host, 20);
          }
        },
        check: (_, { world, confirmed, receipts }) =>
          world.call("n1", async ({ ledger }) => {
            const added = [];
            for (let index = 254; index < ledger.size; index++)
              added.push(Buffer.from(await ledger.read(index)).toString());
            equal(new Set(added).size, added.length);
            // A crash may lose only the last entries of a call.
            for (const [index, entry] of added.entries()) {
              const [call, part] = entry.split(" ");
              if (part !== "1") equal(added[index - 1].trim(), `${call} ${part - 1}`);
            }
            for (const { first, entries } of [...confirmed, ...receipts])
              deepEqual(added.slice(first - 254, first - 251), entries);
            for (const { text, entries } of receipts) {
              const { checkpoint } = verifyReceipt(text, entries[2], { log });
              equal(Buffer.compare(await ledger.rootOf(checkpoint.size), checkpoint.root), 0);
            }
          }),
        trialsMax: depth(25),
      });
      t.true(counts.failed > 0 && counts.unknown > 0);
    },
  );

test.serial("personal data is durable once it is added, and is in no file once it is erased", async (t) => {
  // The file's name is random, so all runs start from one disk.
  const first = await open(true);
  const add = (data) => first.call("n1", ({ ledger }) => ledger.personal.add(data));
  const hash = await add("secret");
  // A power failure keeps some of the names that were not synced.
  const others = [];
  for (let i = 0; i < 20; i++) others.push(await add("other"));
  first.crash("n1");
  first.start("n1");
  for (const other of others)
    t.true((await first.call("n1", ({ ledger }) => ledger.personal.read(other))) !== undefined);
  const disk = first.backUp("n1");
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...usual,
    async prepare() {
      const world = await open(true);
      world.crash("n1");
      world.restore("n1", disk);
      world.start("n1");
      equal(
        String(Buffer.from(await world.call("n1", ({ ledger }) => ledger.personal.read(hash)))),
        "secret",
      );
      return { world, at: "n1" };
    },
    call: ({ ledger }) => ledger.personal.erase(hash),
    async check(_, { world }) {
      equal(await world.call("n1", ({ ledger }) => ledger.personal.read(hash)), undefined);
      for (const [path, bytes] of world.platter("n1").copy().files)
        ok(!Buffer.from(bytes.read(0, bytes.length)).includes("secret"), path);
    },
  });
  t.true(counts.failed > 0 && counts.unknown > 0);
});
