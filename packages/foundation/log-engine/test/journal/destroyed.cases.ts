import { type Host, seededRandom } from "@coterie/host";
import { type Disk, memoryDisk } from "@coterie/storage";
import test from "ava";
import * as errors from "../../src/errors.ts";
import { beginGroup } from "../../src/journal/begin-group.ts";
import { destroyLog, epochBefore, removeEpoch } from "../../src/journal/destroyed.ts";
import { GroupJournal } from "../../src/journal/group-journal.ts";
import { readExport, writeExport } from "../../src/snapshots/exported.ts";
import { GroupSnapshots } from "../../src/snapshots/group-snapshots.ts";

const folder = "raft/g";
const sizes = { segmentBytes: 16_384, commandBytesMax: 1_024 };
const bootstrap = {
  group: "g",
  configuration: { voters: [{ id: "a", address: "" }], outgoing: [], learners: [] },
};

function open(disk: Disk, destroyedEpoch = 0): ReturnType<typeof GroupJournal.open> {
  const host = { epoch: 7, clock: { now: () => 0 }, disk, fail: () => {} } as unknown as Host;
  return GroupJournal.open(host, { name: "raft", errors }, bootstrap, { ...sizes, destroyedEpoch });
}

/** Lets this many changes succeed. */
function dyingDisk(disk: Disk, changes: number): Disk {
  let left = changes;
  return new Proxy(disk, {
    get(target, name: keyof Disk) {
      const call = target[name].bind(target) as (...args: unknown[]) => Promise<unknown>;
      if (name === "list") return call;
      return async (...args: unknown[]) => {
        if (left-- <= 0) throw new Error("The power fails.");
        return call(...args);
      };
    },
  });
}

test("an interrupted deletion of a log is completed, and its count of openings continues", async (t) => {
  let isDone = false;
  for (let changes = 0; !isDone; changes++) {
    const disk = memoryDisk();
    const { journal } = await open(disk);
    await journal.close();
    await disk.createFolder(`${folder}/snapshots`);
    await (await disk.open(`${folder}/snapshots/1`, { create: true })).close();
    const before = await disk.list(`${folder}/journal`);
    isDone = await destroyLog(dyingDisk(disk, changes), folder, journal.epoch).then(
      () => true,
      () => false,
    );
    const destroyedEpoch = await epochBefore(disk, folder);
    t.deepEqual(await disk.list(`${folder}/journal`), destroyedEpoch ? [] : before);
    t.deepEqual(await disk.list(`${folder}/snapshots`), destroyedEpoch ? [] : ["1"]);
    t.true(destroyedEpoch === journal.epoch || !isDone);

    const again = (await open(disk, destroyedEpoch)).journal;
    t.is(again.epoch, journal.epoch + 1);
    await again.close();
    if (destroyedEpoch) await removeEpoch(disk, folder);
    t.is(await epochBefore(disk, folder), 0);
    t.not((await disk.list(`${folder}/journal`)).length, 0);
  }
});

test("a deletion spares a later copy, and a refused copy leaves the count of openings", async (t) => {
  const [disk, protocol, random] = [memoryDisk(), { name: "raft", errors }, seededRandom(1)];
  const host = { id: "a", clock: { now: () => 0 }, disk, random, reach: () => {} } as unknown as Host;
  const chunks = (async function* () {
    yield Uint8Array.of(1);
  })();
  const bytes = await Array.fromAsync(writeExport({ index: 5, term: 1, time: 0, version: 0, chunks }));
  await (await open(disk)).journal.close();
  await destroyLog(disk, folder, 7);

  await t.throwsAsync(beginGroup(protocol, host, "g", bytes.slice(0, -1)), { name: "SnapshotFormatError" });
  t.is(await epochBefore(disk, folder), 7);

  await beginGroup(protocol, host, "g", bytes);
  await epochBefore(disk, folder);
  t.is((await GroupSnapshots.open(host, protocol, "g", false)).latest?.meta.index, 5);
});

test("the source of an export may reuse its buffer", async (t) => {
  const state = Buffer.from("the state of a group");
  const chunks = (async function* () {
    yield state;
  })();
  const whole = Buffer.concat(
    await Array.fromAsync(writeExport({ index: 5, term: 1, time: 0, version: 0, chunks })),
  );
  function* source(): Iterable<Uint8Array> {
    const buffer = Buffer.alloc(7);
    for (let at = 0; at < whole.length; at += 7) yield buffer.subarray(0, whole.copy(buffer, 0, at));
  }
  await readExport(
    source(),
    async (copy) => void t.deepEqual(Buffer.concat(await Array.fromAsync(copy.chunks)), state),
  );
});
