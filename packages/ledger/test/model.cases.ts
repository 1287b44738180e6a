import { seededRandom } from "@coterie/host";
import { memoryDisk } from "@coterie/storage";
import test from "ava";
import { readBundle, writeBundle } from "../src/core/bundle.ts";
import { readSigner } from "../src/core/keys.ts";
import { MerkleTree } from "../src/core/merkle-tree.ts";
import { createKey } from "../src/index.ts";
import { LedgerMachine } from "../src/shared/ledger-machine.ts";
import { LogWriter } from "../src/shared/log-writer.ts";

const signer = readSigner(createKey("log.example"));
const clock = { now: () => 0, wall: () => 0, wake: () => () => {} };
const settings = { name: "log.example", publishMs: 1_000, witnesses: [], witnessMs: 1_000, sync: true };

/** A member of a shared ledger, as it starts on this disk. */
async function start(disk) {
  const writer = new LogWriter();
  const machine = new LedgerMachine(disk, { clock, signer, settings, writer });
  writer.machine = machine;
  const records = await machine.open();
  return { disk, machine, applied: Number(Buffer.from(records.get("applied") ?? []).toString()) };
}

const positionOf = (applied) => new Map([["applied", Buffer.from(`${applied}`)]]);

async function partsOf(machine) {
  const chunks = [];
  for await (const chunk of machine.snapshot()) chunks.push(Uint8Array.from(chunk));
  return chunks;
}

async function* split(random, bytes) {
  for (let at = 0; at < bytes.length; ) {
    const end = at + random.between(1, 3_000);
    yield bytes.subarray(at, end);
    at = end;
  }
}

test("members have the same entries, whenever they restart or receive a snapshot", async (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    const random = seededRandom(seed);
    const commands = [];
    const entries = [];
    const tree = new MerkleTree();
    const members = [await start(memoryDisk()), await start(memoryDisk())];
    /** Applies the log's commands, also those that were applied before a restart. */
    const catchUp = (member) => {
      for (; member.applied < commands.length; member.applied++) {
        const { command, first } = commands[member.applied];
        t.is(
          member.machine.apply(member.machine.commands.decode(command)),
          first,
          "the index of its first entry",
        );
      }
    };
    for (let i = 0; i < 60; i++) {
      const added = Array.from({ length: random.between(0, 40) }, () =>
        Buffer.alloc(random.between(0, 50), `${i}`),
      );
      commands.push({ command: writeBundle(added), first: entries.length });
      entries.push(...added);
      for (const entry of added) tree.append(entry);
      const at = random.between(0, 1);
      const member = members[at];
      catchUp(member);
      const kind = random.float();
      if (kind < 0.3) await member.machine.store(positionOf(member.applied));
      if (kind < 0.2) await member.machine.sync();
      if (kind > 0.8) members[at] = await start(member.disk);
      else if (kind > 0.7) {
        const other = members[1 - at];
        const snapshot = Buffer.concat(await partsOf(member.machine));
        await other.machine.restore(split(random, snapshot), positionOf(member.applied));
        other.applied = member.applied;
      }
    }
    for (const member of members) {
      catchUp(member);
      const [header, ...bundles] = await partsOf(member.machine);
      t.deepEqual(
        bundles.flatMap((bundle) => readBundle(bundle).entries.map((entry) => Buffer.from(entry))),
        entries,
      );
      t.deepEqual(Buffer.from(header.subarray(8)), Buffer.from(tree.root()));
      t.is(member.machine.digest(), Buffer.from(tree.root()).toString("base64"));
      t.is(member.machine.query(), entries.length);
    }
  }
});

test("a member refuses a snapshot that is incomplete, or has other entries than its own", async (t) => {
  const [one, other] = [await start(memoryDisk()), await start(memoryDisk())];
  const bundle = (text) => writeBundle(Array.from({ length: 300 }, (_, i) => Buffer.from(`${text}${i}`)));
  one.machine.apply(bundle("a"));
  const chunks = await partsOf(one.machine);
  const restore = async (from, given) =>
    from.machine.restore(split(seededRandom(1), Buffer.concat(given)), new Map());
  const incomplete = { message: /incomplete/ };
  await t.throwsAsync(restore(other, []), incomplete);
  await t.throwsAsync(restore(other, chunks.slice(0, -1)), incomplete);
  await t.throwsAsync(restore(other, [...chunks, Uint8Array.of(0)]), incomplete);
  await t.notThrowsAsync(restore(other, chunks));
  const third = await start(memoryDisk());
  third.machine.apply(bundle("b"));
  await t.throwsAsync(restore(third, chunks), { message: /differ/ });
});

test("a command that is no bundle of entries is refused", (t) => {
  const { commands } = new LedgerMachine(memoryDisk(), { clock, signer, settings }, new LogWriter());
  for (const command of [[0], [0, 1], [0, 1, 65, 0]])
    t.throws(() => commands.decode(Uint8Array.from(command)), { message: /only bundles of entries/ });
  t.notThrows(() => commands.decode(Uint8Array.of(0, 1, 65, 0, 0)));
});
