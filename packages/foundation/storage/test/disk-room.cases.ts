import test from "ava";
import { isDiskFull } from "../src/errors.ts";
import { DiskFullError, diskRoomOf, memoryDisk, openAtomicFile, openJournal } from "../src/index.ts";

/** A disk on which no file can grow beyond `fileBytesMax`. */
function scene() {
  const made = { disk: memoryDisk(), fileBytesMax: Infinity, problems: 0, failedSyncs: 0, failsSyncs: false };
  const open = made.disk.open.bind(made.disk);
  made.disk.open = async (...given) => {
    const file = await open(...given);
    const [write, sync] = [file.write.bind(file), file.sync.bind(file)];
    file.write = (at, chunks) =>
      given[1]?.create && at + chunks[0].length > made.fileBytesMax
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
  for (let i = 0; i < 4; i++) await append();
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
  t.deepEqual([count, made.problems], [5, 0]);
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
