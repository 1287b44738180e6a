import test from "ava";
import { isDiskFull } from "../../src/errors.ts";
import { DiskFullError, diskRoomOf, memoryDisk, openAtomicFile, openJournal } from "../../src/index.ts";

/** A disk on which no file can grow beyond `fileBytesMax`. After `writesLeft` writes, it cannot overwrite either. */
function scene() {
  const made = { disk: memoryDisk(), fileBytesMax: Infinity, problems: 0, failedSyncs: 0, failsSyncs: false };
  made.writesLeft = Infinity;
  const open = made.disk.open.bind(made.disk);
  made.disk.open = async (...given) => {
    const file = await open(...given);
    const [write, sync] = [file.write.bind(file), file.sync.bind(file)];
    file.write = (at, chunks) =>
      made.writesLeft-- <= 0 || (given[1]?.create && at + chunks[0].length > made.fileBytesMax)
        ? Promise.reject(new DiskFullError("full"))
        : write(at, chunks);
    file.sync = () =>
      made.failsSyncs && ++made.failedSyncs ? Promise.reject(new DiskFullError("full")) : sync();
    return file;
  };
  const wake = (_at, run) => clearImmediate.bind(null, setImmediate(run));
  const impair = () => ++made.problems && (() => made.problems--);
  made.room = diskRoomOf({ clock: { now: () => 0, wake }, health: { impair } });
  made.untilFull = async () => {
    while (made.problems === 0) await new Promise(setImmediate);
  };
  return made;
}

test("a journal waits for room, goes on with small segments, and closes while it waits", async (t) => {
  const made = scene();
  let count = 0;
  const options = { folder: "j", segmentBytes: 2 ** 19, room: made.room, replay: () => count++ };
  const journal = await openJournal(made.disk, options);
  const append = () => journal.append([new Uint8Array(120_000)]);
  made.fileBytesMax = 0;
  await append();
  const waiting = append();
  await made.untilFull();
  made.fileBytesMax = 2 ** 17;
  await waiting;
  t.is(made.problems, 0);
  made.fileBytesMax = 0;
  const last = append();
  const refused = t.throwsAsync(last, { code: "JOURNAL_FULL" });
  await made.room.unlessStuck(last);
  await journal[Symbol.asyncDispose]();
  await refused;
  await using _ = await openJournal(made.disk, options);
  t.deepEqual([count, made.problems], [2, 0]);
});

test("a patient disk repeats a write, but never a sync", async (t) => {
  const made = scene();
  const file = await openAtomicFile(made.room.patient(made.disk, new AbortController().signal), "f");
  made.fileBytesMax = 0;
  const waiting = file.replace(new Uint8Array(1));
  await made.untilFull();
  made.fileBytesMax = 100;
  await waiting;
  made.failsSyncs = true;
  await t.throwsAsync(file.replace(new Uint8Array(2)));
  t.is(made.failedSyncs, 1);
  t.deepEqual(
    ["write", "fsync"].map((syscall) => isDiskFull({ code: "ENOSPC", syscall })),
    [true, false],
  );
});

for (const writesMax of [1, 2])
  test(`a journal with ${writesMax} writes waits for room within a segment, but never repeats a sync`, async (t) => {
    const made = scene();
    const replayed = [];
    const replay = (record) => void replayed.push(record[0]);
    const options = { folder: "j", segmentBytes: 2 ** 16, room: made.room, writesMax, replay };
    let journal = await openJournal(made.disk, options);
    const append = (byte) => journal.append([Uint8Array.of(byte)]);
    // First a record finds the disk full, and then the mark that follows a record.
    made.writesLeft = 0;
    const first = append(1);
    await Promise.race([first, made.untilFull()]);
    made.writesLeft = Infinity;
    const second = append(2);
    await Promise.all([first, second]);
    await new Promise(setImmediate);
    made.writesLeft = 1;
    await append(3);
    await made.untilFull();
    const fourth = append(4);
    made.writesLeft = Infinity;
    await fourth;
    await new Promise(setImmediate);
    made.writesLeft = 0;
    const closed = t.throwsAsync(append(5));
    await made.untilFull();
    await journal[Symbol.asyncDispose]();
    await closed;
    made.writesLeft = Infinity;
    journal = await openJournal(made.disk, options);
    t.deepEqual([replayed, made.problems], [[1, 2, 3, 4], 0]);
    [made.writesLeft, made.failsSyncs] = [0, true];
    await t.throwsAsync(append(6), { code: "JOURNAL_FAILED" });
    t.is(made.failedSyncs, 1);
    await journal[Symbol.asyncDispose]();
  });
