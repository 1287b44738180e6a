import { seededRandom } from "@coterie/host";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { memoryDisk } from "@coterie/storage";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { writeBundle } from "../../src/core/entries/bundle.ts";
import { MerkleTree } from "../../src/core/merkle/merkle-tree.ts";
import { readSigner } from "../../src/core/signatures/keys.ts";
import { createKey } from "../../src/index.ts";
import { LedgerMachine } from "../../src/shared/ledger-machine.ts";
import { LogWriter } from "../../src/shared/log-writer.ts";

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
  for (let at = 0; at < bytes.length;) {
    const end = at + random.between(1, 3_000);
    yield bytes.subarray(at, end);
    at = end;
  }
}

test("members have the same entries, whenever they restart or receive a snapshot [slow]", async (t) => {
  const situations = new Situations(
    "commands are applied again after a restart",
    "unpublished entries are lost in a restart",
    "a snapshot for a member that applies commands again",
    "a snapshot from a member that applies commands again",
    "a restart right after a snapshot",
    "a snapshot of full tiles only",
    "a snapshot of several tiles",
    "the largest entry",
  );
  await forEachSeed(16, async ({ seed, pick, between, isLikely, oneOf, uses }) => {
    const commands = [];
    const entries = [];
    const tree = new MerkleTree();
    const members = [await start(memoryDisk()), await start(memoryDisk())];
    const sizeAt = (applied) => commands[applied]?.first ?? entries.length;
    const isReplaying = ({ machine, applied }) => sizeAt(applied) < machine.merkleLog.size;
    /** Applies the log's commands, also those that were applied before a restart. */
    const catchUp = (member, end = commands.length) => {
      for (; member.applied < end; member.applied++) {
        const { command, first } = commands[member.applied];
        situations.reach("commands are applied again after a restart", isReplaying(member));
        t.is(member.machine.apply(member.machine.commands.decode(command)), first);
      }
    };
    const check = (member) => {
      const size = sizeAt(member.applied);
      t.is(member.machine.query(), size);
      t.is(
        member.machine.digest(),
        isReplaying(member) ? undefined : Buffer.from(tree.root(size)).toString("base64"),
      );
    };
    const append = async (member) => {
      const count = pick([0, 1, between(2, 30), entries.length < 512 ? 256 - (entries.length % 256) : 1]);
      const added = Array.from({ length: count }, (_, i) =>
        Buffer.alloc(between(0, 20), `${commands.length}.${i}`),
      );
      if (count === 1 && uses("large") && isLikely(0.3))
        added[0] = Buffer.alloc(65_535, `${commands.length}`);
      situations.reach("the largest entry", added[0]?.length === 65_535);
      commands.push({ command: writeBundle(added), first: entries.length });
      entries.push(...added);
      for (const entry of added) tree.append(entry);
      catchUp(member);
    };
    const restart = async (at) => {
      const { disk, machine, synced = 0, isRestored } = members[at];
      members[at] = { ...(await start(disk)), synced, stored: synced };
      t.is(members[at].applied, synced, "a member starts where it has synced");
      situations.reach("a restart right after a snapshot", isRestored === true);
      situations.reach(
        "unpublished entries are lost in a restart",
        members[at].machine.merkleLog.size < machine.merkleLog.size,
      );
    };
    const restore = async (to, from) => {
      const size = sizeAt(from.applied);
      situations.reach("a snapshot for a member that applies commands again", isReplaying(to));
      situations.reach("a snapshot from a member that applies commands again", isReplaying(from));
      situations.reach("a snapshot of full tiles only", size > 0 && size % 256 === 0);
      situations.reach("a snapshot of several tiles", size > 256);
      const snapshot = Buffer.concat(await partsOf(from.machine));
      await to.machine.restore(split(seededRandom(seed), snapshot), positionOf(from.applied));
      Object.assign(to, {
        applied: from.applied,
        stored: from.applied,
        synced: from.applied,
        isRestored: true,
      });
    };
    for (let step = 0; step < 35; step++) {
      const at = between(0, 1);
      const [member, other] = [members[at], members[1 - at]];
      await oneOf({
        append: [3, () => append(member)],
        apply: async () => catchUp(member, between(member.applied, commands.length)),
        store() {
          member.stored = member.applied;
          return member.machine.store(positionOf(member.applied));
        },
        sync() {
          Object.assign(member, { synced: member.stored, isRestored: false });
          return member.machine.sync();
        },
        restart: [1.5, () => restart(at)],
        async replay() {
          await member.machine.publisher.publish();
          await restart(at);
          catchUp(members[at], member.applied - 1);
          if (other.applied < members[at].applied) await restore(other, members[at]);
        },
        snapshot: [2, () => (member.applied < other.applied ? restore(member, other) : undefined)],
      });
      members.forEach(check);
    }
    for (const member of members) {
      catchUp(member);
      check(member);
      const [header, ...bundles] = await partsOf(member.machine);
      t.true(Buffer.concat(bundles).equals(writeBundle(entries)));
      t.deepEqual(Buffer.from(header.subarray(8)), Buffer.from(tree.root()));
    }
  });
  t.deepEqual(situations.missed, []);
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
