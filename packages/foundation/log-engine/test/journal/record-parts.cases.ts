import { copiedBytesOf, type Disk, type Journal, lentPartsOf, type NewRecord } from "@coterie/storage";
import { CrashDisk, chance } from "@coterie/storage/test/crash-disk";
import test from "ava";
import * as errors from "../../src/errors.ts";
import { type Entry, EntryKind, JournalRecord, SharedRecord } from "../../src/gen/log.ts";
import { writeRecord, writeSharedRecord } from "../../src/journal/record-formats.ts";
import { RecordWriter } from "../../src/journal/record-writer.ts";
import { type JournalHost, SharedJournal } from "../../src/journal/shared/shared-journal.ts";

const entries: Entry[] = [16_384, 16_385, 100, 16_383, 0, 40_002, 20_003, 7].map((length, i) => ({
  index: i + 1,
  term: 3,
  kind: EntryKind.COMMAND,
  time: 1_000 * i,
  origin: "a",
  id: i,
  data: Buffer.alloc(length, `${i},`),
  version: i % 2 === 0 ? undefined : i,
}));
const whole: Buffer[] = entries.map((value) =>
  Buffer.from(JournalRecord.encode({ record: { $case: "entry", value } }).finish()),
);

function joined(record: NewRecord): Buffer {
  const [copied, lent] = [copiedBytesOf(record), lentPartsOf(record)];
  const pieces = lent.flatMap(({ at, bytes }, i) => [copied.subarray(lent[i - 1]?.at, at), bytes]);
  return Buffer.concat([...pieces, copied.subarray(lent.at(-1)?.at)]);
}

test("large commands are lent, and records in parts equal those of the generated encoders", (t) => {
  const records = new RecordWriter(writeRecord).encode(entries);
  t.deepEqual(records.map(joined), whole);
  for (const rest of [
    { destroyed: false, reopened: 0 },
    { destroyed: true, reopened: 300 },
  ]) {
    const fields = { group: "g", sequence: 200, ...rest };
    const [shared] = new RecordWriter(writeSharedRecord).encode([{ ...fields, records }]);
    t.true(joined(shared!).equals(SharedRecord.encode({ ...fields, records: whole }).finish()));
    const lenders = lentPartsOf(shared!).map(({ bytes }) => entries.findIndex(({ data }) => data === bytes));
    t.deepEqual(lenders, [0, 1, 5, 6]);
  }
});

const options = {
  protocol: { name: "raft", errors },
  segmentBytes: 2 ** 17,
  recordBytesMax: 50_000,
  bytesMax: 2 ** 20,
};

/** Returns the records that the share has replayed. */
async function withShare(disk: Disk, use: (share: Journal) => Promise<void>): Promise<Buffer[]> {
  const host = { epoch: 1, disk, reach: () => {}, fail: () => {} } as unknown as JournalHost;
  const found: Buffer[] = [];
  await using journal = await SharedJournal.open(host, options);
  const replay = (record: Uint8Array): void => void found.push(Buffer.from(record));
  await use(await journal.opener("g", () => {})(disk, { folder: "", replay }));
  return found;
}

test("a shared journal returns records in parts like whole ones, also after a power failure", async (t) => {
  const writer = new RecordWriter(writeRecord);
  const forms = [
    (from: number): NewRecord[] => whole.slice(from, from + 4),
    (from: number): NewRecord[] => writer.encode(entries.slice(from, from + 4)),
  ];
  for (let crashAt = 1, hasCrashed = true; hasCrashed; crashAt++) {
    const counts: number[] = [];
    for (const form of forms) {
      const disk = new CrashDisk(chance(crashAt), { crashAt });
      let durable = 0;
      await withShare(disk, async (share) => {
        for (; durable < entries.length; durable += 4) await share.append(form(durable));
        const { records } = (await share.read(share.start, 2 ** 20))!;
        t.deepEqual(records.map(joined), whole);
      }).catch((error) => t.true(disk.crashed, error.message));
      hasCrashed = disk.crashed;
      const found = await withShare(disk.restart(), async () => {});
      t.true(found.length >= durable && found.every((record, i) => record.equals(whole[i]!)));
      counts.push(found.length);
    }
    t.is(counts[1], counts[0]);
  }
});
