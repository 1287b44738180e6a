import type { Host } from "@coterie/host";
import { type Journal, memoryDisk } from "@coterie/storage";
import test from "ava";
import * as errors from "../../src/errors.ts";
import { Part } from "../../src/journal/shared/part.ts";
import { SharedJournal } from "../../src/journal/shared/shared-journal.ts";

const protocol = { name: "raft", errors };
const options = { protocol, segmentBytes: 16_384, recordBytesMax: 2_000, bytesMax: 40_000 };

/** A journal on a disk in memory, with its open shares. */
class Room {
  readonly host = {
    id: "a",
    epoch: 1,
    disk: memoryDisk(),
    reach: () => {},
    fail: (error: Error) => {
      throw error;
    },
  } as unknown as Host;
  journal!: SharedJournal;
  options = options;
  readonly shares: Map<string, Journal> = new Map();

  static async open(): Promise<Room> {
    const room = new Room();
    await room.start();
    return room;
  }

  async start(): Promise<void> {
    this.journal = await SharedJournal.open(this.host, this.options);
    this.shares.clear();
  }

  /** Opens a share, and returns the records that it replays. */
  async openShare(group: string): Promise<{ record: string; position: number }[]> {
    const replayed: { record: string; position: number }[] = [];
    const open = this.journal.opener(group, () => this.shares.delete(group));
    const replay = (record: Uint8Array, position: number): void =>
      void replayed.push({ record: text(record), position });
    this.shares.set(group, await open(this.host.disk, { folder: "", replay }));
    return replayed;
  }

  share(group: string): Journal {
    return this.shares.get(group)!;
  }

  append(group: string, ...records: string[]): Promise<number> {
    return this.share(group).append(records.map(bytes));
  }

  async restart(): Promise<void> {
    await this.journal[Symbol.asyncDispose]();
    await this.start();
  }
}

const bytes = (word: string): Uint8Array => new TextEncoder().encode(word);
const text = (record: Uint8Array): string => new TextDecoder().decode(record);
const long = (word: string): string => word.padEnd(900, ".");

test("each group reads its own records back, in order and at their positions", async (t) => {
  const room = await Room.open();
  await room.openShare("a");
  await room.openShare("b");
  const [first, other, second] = await Promise.all([
    room.append("a", "a1", "a2"),
    room.append("b", "b1"),
    room.append("a", "a3"),
  ]);
  await room.restart();
  t.deepEqual(room.journal.groups.sort(), ["a", "b"]);
  t.deepEqual(await room.openShare("a"), [
    { record: "a1", position: first },
    { record: "a2", position: first },
    { record: "a3", position: second },
  ]);
  t.deepEqual(await room.openShare("b"), [{ record: "b1", position: other }]);
});

test("a share that is closed and opened again in the same process reads its records from the disk", async (t) => {
  const room = await Room.open();
  await room.openShare("a");
  await room.append("a", "a1");
  await room.append("a", "a2");
  t.is(room.journal.epoch("a"), 1);
  await room.share("a")[Symbol.asyncDispose]();
  t.deepEqual(
    (await room.openShare("a")).map(({ record }) => record),
    ["a1", "a2"],
  );
  t.is(room.journal.epoch("a"), 2, "it is another life of the group");
  await room.restart();
  t.is(room.journal.epoch("a"), 2, "which no later start may take for the last");
});

test("a group that is created again after its destruction does not reuse an earlier epoch", async (t) => {
  const room = await Room.open();
  for (let life = 1; life <= 4; life++) {
    await room.openShare("a");
    await room.append("a", `${life}`);
    await room.share("a")[Symbol.asyncDispose]();
  }
  const last = room.journal.epoch("a");
  await room.journal.destroy("a");
  room.journal.forget("a");
  for (let start = 1; start <= 5; start++) {
    (room.host as { epoch: number }).epoch++;
    await room.restart();
    t.true(room.journal.epoch("a") > last, `start ${start}`);
    for (const group of room.journal.destroyed) room.journal.forget(group);
  }
  t.true(room.journal.epoch("a") <= room.host.epoch + 1, "starts of the process have made up for it");
});

test("a reopened journal gives a new epoch to a destroyed group whose last record is gone", async (t) => {
  const room = await Room.open();
  await room.openShare("a");
  await room.append("a", "a1");
  const used = room.journal.epoch("a");
  await room.journal.destroy("a");
  room.journal.forget("a");
  await room.openShare("b");
  for (let i = 0; i < 100; i++) await room.share("b").trim(await room.append("b", long("b")));
  await room.journal[Symbol.asyncDispose]();
  // A recovery opens the journal without a running host.
  await (await SharedJournal.open({ ...room.host, epoch: 0 }, options))[Symbol.asyncDispose]();
  await room.start();
  t.deepEqual(room.journal.destroyed, []);
  await room.openShare("a");
  t.true(room.journal.epoch("a") > used);
  t.deepEqual(room.journal.groups, ["b"], "the count alone is no data");
});

test("appends complete in the order of the calls, even if they take several records", async (t) => {
  const room = await Room.open();
  await room.openShare("a");
  const order: number[] = [];
  const appends = [
    [long("x"), long("y"), long("z")],
    [],
    ["one"],
    [],
    [long("x"), long("y"), long("z")],
    ["two"],
  ];
  await Promise.all(
    appends.map(async (records, i) => {
      await room.append("a", ...records);
      order.push(i);
    }),
  );
  t.deepEqual(order, [0, 1, 2, 3, 4, 5]);
});

test("a share reads its records from any position, between those of other groups", async (t) => {
  const room = await Room.open();
  await room.openShare("a");
  await room.openShare("b");
  const positions: number[] = [];
  for (let i = 0; i < 30; i++) {
    positions.push(await room.append("a", `a${i}`));
    await room.append("b", long(`b${i}`));
  }
  const share = room.share("a");
  const read: string[] = [];
  for (let at = positions[3]!; at < share.end;) {
    const excerpt = (await share.read(at, 10))!;
    read.push(...excerpt.records.map(text));
    at = excerpt.next;
  }
  t.deepEqual(
    read,
    Array.from({ length: 27 }, (_, i) => `a${i + 3}`),
  );
  t.deepEqual(await share.read(share.end, 100), { records: [], next: share.end });
  await share.trim(positions[10]!);
  t.is(await share.read(positions[9]!, 100), undefined);
  t.deepEqual((await share.read(positions[10]!, 1))!.records.map(text), ["a10"]);
});

test("a share reads only its own records from the disk, and finds damage in each of them", async (t) => {
  const room = await Room.open();
  await room.openShare("a");
  await room.openShare("b");
  const words = Array.from({ length: 12 }, (_, i) => `word ${i}.`);
  for (const word of words) {
    await room.append("a", word);
    await room.append("b", long("b"), long("b"));
  }
  await room.restart();
  await room.openShare("a");
  const { disk } = room.host;
  const open = disk.open.bind(disk);
  let [readBytes, damaged] = [0, "none"];
  disk.open = async (path, how) => {
    const file = await open(path, how);
    const read = file.read.bind(file);
    file.read = async (...range) => {
      const found = await read(...range);
      readBytes += found.length;
      const at = Buffer.from(found).indexOf(damaged);
      if (at >= 0) found[at] ^= 1;
      return found;
    };
    return file;
  };
  t.deepEqual((await room.share("a").read(1, 1_000))!.records.map(text), words);
  t.true(readBytes < 1_000, `${readBytes} bytes were read`);
  for (damaged of words) await t.throwsAsync(room.share("a").read(1, 1_000), { name: "JournalCorruptError" });
});

test("a group that seldom writes does not keep the records of others on disk", async (t) => {
  const room = await Room.open();
  for (const group of ["slow", "busy", "closed"]) await room.openShare(group);
  await room.append("slow", "s1");
  await room.append("slow", "s2");
  await room.append("closed", "c1");
  await room.share("closed")[Symbol.asyncDispose]();
  for (let i = 0; i < 400; i++) {
    const position = await room.append("busy", long(`b${i}`));
    if (i % 10 === 0) await room.share("busy").trim(position);
  }
  const { keptBytes, movedBytes, moved } = room.journal.metrics();
  t.true(keptBytes! < options.bytesMax + 3 * options.segmentBytes, `${keptBytes} bytes are kept of 360,000`);
  t.true(moved! >= 3 && movedBytes! < 36_000, `${moved} records of ${movedBytes} bytes were written again`);
  t.deepEqual((await room.share("slow").read(1, 100))!.records.map(text), ["s1", "s2"]);
  await room.restart();
  t.deepEqual(
    (await room.openShare("slow")).map(({ record }) => record),
    ["s1", "s2"],
  );
  t.deepEqual(
    (await room.openShare("closed")).map(({ record }) => record),
    ["c1"],
  );
});

test("below its limit, the journal moves the few records of a quiet group, but little of a group that needs many", async (t) => {
  for (const isTrimmed of [true, false]) {
    const room = await Room.open();
    room.options = { ...options, segmentBytes: 131_072, bytesMax: 1e9 };
    (room.host as { epoch: number }).epoch++;
    await room.restart();
    for (const group of ["quiet", "busy"]) await room.openShare(group);
    await room.append("quiet", "q1");
    for (let i = 0; i < 1_200; i++) {
      const position = await room.append("busy", long(`b${i}`));
      if (isTrimmed) await room.share("busy").trim(position);
    }
    const { keptBytes, movedBytes } = room.journal.metrics();
    t.is(keptBytes < 5 * 131_072, isTrimmed);
    t.true(movedBytes < 120_000, `${movedBytes} of 1,080,000 bytes were written again`);
    await room.restart();
    t.deepEqual(await room.openShare("quiet"), [{ record: "q1", position: 1 }]);
    t.is((await room.openShare("busy")).length === 1_200, !isTrimmed);
  }
});

test("if nearly all records are needed, they are seldom moved", async (t) => {
  const room = await Room.open();
  await room.openShare("hoarder");
  for (let i = 0; i < 500; i++) await room.append("hoarder", long(`h${i}`));
  const { movedBytes, bytes: written } = room.journal.metrics();
  // The work is proportional to the new records. Moving all records each time would be many times as much.
  const most = 2 * (written! - movedBytes!);
  t.true(movedBytes! > 0 && movedBytes! <= most, `${movedBytes} of ${written} bytes were moved`);
  await room.restart();
  t.deepEqual(
    (await room.openShare("hoarder")).map(({ record }) => record),
    Array.from({ length: 500 }, (_, i) => long(`h${i}`)),
  );
});

test("a destroyed group stays deleted after a restart, and may be created again", async (t) => {
  const room = await Room.open();
  await room.openShare("a");
  await room.append("a", "old");
  await room.share("a")[Symbol.asyncDispose]();
  await room.journal.destroy("a");
  t.deepEqual(room.journal.groups, []);
  await room.restart();
  t.deepEqual(room.journal.groups, []);
  t.deepEqual(room.journal.destroyed, ["a"], "until its other files are deleted");
  room.journal.forget("a");
  t.deepEqual(await room.openShare("a"), []);
  await room.append("a", "new");
  await room.restart();
  t.deepEqual(
    (await room.openShare("a")).map(({ record }) => record),
    ["new"],
  );
});

test("writers are held back while a compaction is slow, and it reads no dead records", async (t) => {
  const room = await Room.open();
  const { disk } = room.host;
  const [open, slow] = [disk.open.bind(disk), Promise.withResolvers<void>()];
  let readBytes = 0;
  disk.open = async (path, how) => {
    const file = await open(path, how);
    const read = file.read.bind(file);
    file.read = async (position, length) => {
      if (position > 0) await slow.promise;
      if (position > 0) readBytes += length;
      return read(position, length);
    };
    return file;
  };
  await room.openShare("idle");
  await room.openShare("busy");
  await room.append("idle", "kept");
  const busy = room.share("busy");
  const write = async () => busy.trim(await room.append("busy", "x".repeat(1_500)));
  for (let i = 0; i < 200 && !busy.isCrowded; i++) await write();
  t.true(room.journal.metrics().keptBytes < options.bytesMax + 3 * options.segmentBytes);
  slow.resolve();
  while (busy.isCrowded) await new Promise(setImmediate);
  t.true(room.journal.metrics().keptBytes < options.bytesMax);
  t.true(readBytes > 0 && readBytes <= options.segmentBytes);
});

test("a group opens with more records than a function can take as arguments", (t) => {
  const part = new Part("g");
  for (let sequence = 1; sequence <= 600_000; sequence++)
    part.found({ records: [], sequence, reopened: 0 }, 8 * sequence, 4);
  part.settle();
  t.deepEqual([part.first, part.next, part.position(600_000)], [1, 600_001, 4_800_000]);
});
