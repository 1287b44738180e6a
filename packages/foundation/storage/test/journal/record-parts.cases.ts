import { hash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import {
  type Disk,
  fileDisk,
  type Journal,
  memoryDisk,
  type NewRecord,
  openHealingJournal,
  openJournal,
  openRecordJournal,
  type RecordInParts,
  type Replay,
} from "../../src/index.ts";
import { type Chance, CrashDisk, chance } from "../support/crash-disk.ts";
import { numberOf, record } from "../support/records.ts";

type Form = (whole: Uint8Array) => NewRecord;
type Open = (disk: Disk, segmentBytes: number, replay: Replay) => Promise<Journal>;

const asItIs: Form = (whole) => whole;

/** Lends up to four parts, which may be empty, adjacent, or at either end. */
function inParts(random: Chance): (whole: Uint8Array) => RecordInParts {
  return (whole) => {
    const cut = (): number => [0, whole.length][random(6)] ?? random(whole.length + 1);
    const cuts = [0, ...Array.from({ length: 2 * random(5) }, cut).sort((a, b) => a - b), whole.length];
    const pieces = cuts.slice(1).map((end, i) => whole.slice(cuts[i], end));
    const copied = (end: number): Buffer => Buffer.concat(pieces.slice(0, end).filter((_, i) => i % 2 === 0));
    const lent = pieces.flatMap((bytes, i) => (i % 2 === 1 ? [{ at: copied(i).length, bytes }] : []));
    return { bytes: copied(pieces.length), lent };
  };
}

/** Overwrites everything that a caller may reuse as soon as `append` has returned. */
function appendAndReuse(journal: Journal, records: NewRecord[]): Promise<number> {
  const appended = journal.append(records);
  for (const one of records) ("lent" in one ? one.bytes : one).fill(0xee);
  for (const one of records) if ("lent" in one) (one.lent as unknown[]).length = 0;
  return appended;
}

const common = { folder: "j", onFailure: (): void => {} };
const healing = { health: undefined, atOpen: "refuse", records: () => [] } as const;
const codec = { encode: () => undefined as never, decode: (bytes: Uint8Array) => bytes };
const kinds: Record<string, Open> = {
  "a journal": (disk, segmentBytes, replay) => openJournal(disk, { folder: "j", segmentBytes, replay }),
  "a journal with overlapping writes": (disk, segmentBytes, replay) =>
    openJournal(disk, { folder: "j", segmentBytes, replay, writesMax: 2 }),
  "a healing journal": (disk, segmentBytes, replay) =>
    openHealingJournal(disk, { ...common, segmentBytes, replay, healing }),
  "the journal of a record journal": async (disk, segmentBytes, replay) =>
    (
      await openRecordJournal(disk, {
        ...common,
        segmentBytes,
        replay,
        codec,
        recordBytesMax: segmentBytes / 4,
      })
    ).journal,
};

/** Each round is one batch of two appends. */
async function fill(journal: Journal, form: Form, lengthMax: number, done: number[] = []): Promise<number[]> {
  const random = chance(7);
  const positions: number[] = [];
  for (let number = 0; number < 24; number += 4) {
    const appends = [number, number + 2].map(async (first) => {
      const records = [first, first + 1].map((one) => form(record(one, random(random(4) ? lengthMax : 20))));
      positions.push(await appendAndReuse(journal, records));
      done.push(first, first + 1);
    });
    await Promise.all(appends);
  }
  return positions;
}

async function segmentsOf(disk: Disk): Promise<Buffer> {
  const contents: Uint8Array[] = [];
  for (const name of await disk.list("j")) {
    await using file = await disk.open(`j/${name}`);
    contents.push(await file.read(0, await file.size()));
  }
  return Buffer.concat(contents);
}

async function stored(disk: Disk, open: Open, form: Form, lengthMax: number): Promise<[number[], string]> {
  const journal = await open(disk, 4 * lengthMax, () => {});
  const positions = await fill(journal, form, lengthMax);
  await journal[Symbol.asyncDispose]();
  return [positions, hash("sha256", await segmentsOf(disk))];
}

for (const [kind, open] of Object.entries(kinds)) {
  test(`parts: ${kind} in memory stores the same bytes as for whole records`, async (t) => {
    const whole = await stored(memoryDisk(), open, asItIs, 4_096);
    for (let seed = 0; seed < 20; seed++)
      t.deepEqual(await stored(memoryDisk(), open, inParts(chance(seed)), 4_096), whole);
  });

  test(`parts: a power failure leaves ${kind} as it does with whole records`, async (t) => {
    for (let crashAt = 1, hasCrashed = true; hasCrashed; crashAt++) {
      const outcomes: unknown[] = [];
      for (const form of [asItIs, inParts(chance(crashAt))]) {
        const disk = new CrashDisk(chance(crashAt), { crashAt });
        const [done, found]: [number[], number[]] = [[], []];
        await open(disk, 16_384, () => {})
          .then(async (opened) => {
            await using journal = opened;
            await fill(journal, form, 4_096, done);
          })
          .catch((error) => t.true(disk.crashed, error.message));
        hasCrashed = disk.crashed;
        await using _ = await open(disk.restart(), 16_384, (bytes) => void found.push(numberOf(bytes)));
        t.deepEqual(found.slice(0, done.length), done);
        outcomes.push(found);
      }
      t.deepEqual(outcomes[1], outcomes[0]);
    }
  });
}

for (const [writes, lengthMax] of [
  ["on the event loop", 16_384],
  ["in a thread", 2 ** 20],
] as const)
  test(`parts: real files that are written ${writes} get the same bytes as for whole records`, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "record-parts-"));
    t.teardown(() => rm(folder, { recursive: true }));
    const open = kinds["a journal"]!;
    const real = await stored(fileDisk(folder), open, inParts(chance(1)), lengthMax);
    t.deepEqual(real, await stored(memoryDisk(), open, asItIs, lengthMax));
  });

test("parts: a record that waits for the repair of a healing journal is complete", async (t) => {
  const disk = memoryDisk();
  const form = inParts(chance(3));
  const numbers = [1, 2, 3, 4, 5];
  let during: Promise<number> | undefined;
  const damaged = (): void => {
    during = appendAndReuse(
      journal,
      numbers.map((number) => form(record(number, 1_000))),
    );
  };
  const health = { damaged, repaired: () => {}, scrub: () => () => {} };
  const options = { ...common, segmentBytes: 16_384, replay: () => {}, healing: { ...healing, health } };
  const journal = await openHealingJournal(disk, options);
  await journal.append([record(0)]);
  await (await disk.open("j/0000000000000000.journal")).write(0, [Uint8Array.of(1)]);
  await Array.fromAsync(journal.verify!());
  await during;
  await journal[Symbol.asyncDispose]();
  const found: number[] = [];
  await using _ = await kinds["a journal"]!(disk, 16_384, (bytes) => void found.push(numberOf(bytes)));
  t.deepEqual(found, numbers);
});

test("parts: lent bytes count for the limits, and invalid parts append nothing", async (t) => {
  const limits = { segmentBytes: 16_384, recordBytesMax: 1_000, pendingBytesMax: 2_000 };
  await using journal = await openJournal(memoryDisk(), { folder: "j", replay: () => {}, ...limits });
  const bytes = new Uint8Array(10);
  const lending = (length: number): NewRecord => ({
    bytes,
    lent: [{ at: 0, bytes: new Uint8Array(length) }],
  });
  await t.throwsAsync(journal.append([lending(991)]), { name: "RecordTooLargeError" });
  await t.throwsAsync(journal.append([lending(990), lending(990)]), { name: "JournalOverloadedError" });
  const offsets = [[-1], [11], [0.5], [5, 4]].map((all) => all.map((at) => ({ at, bytes })));
  const types = ["text", new Uint16Array(2), new Int8Array(20)].map((part) => [{ at: 0, bytes: part }]);
  for (const lent of [...offsets, ...types, "text"])
    await t.throwsAsync(journal.append([bytes, { bytes, lent } as never]), { name: "InvalidOptionError" });
  t.is(journal.metrics().records, 0);
});
