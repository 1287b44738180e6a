import test from "ava";
import { type Disk, memoryDisk, openJournal } from "../../src/index.ts";

/** A disk on which the test decides when the syncs of journals end. */
function slowDisk(): { readonly disk: Disk; readonly syncs: (() => void)[] } {
  const syncs: (() => void)[] = [];
  const disk = memoryDisk();
  const open = disk.open.bind(disk);
  disk.open = async (path, options) => {
    const file = await open(path, options);
    if (path.endsWith(".journal")) file.sync = () => new Promise((resolve) => syncs.push(resolve));
    return file;
  };
  return { disk, syncs };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

for (const writesMax of [1, 2])
  test(`appends made during a sync resolve in order, with writesMax ${writesMax} at a time`, async (t) => {
    const { disk, syncs } = slowDisk();
    const journal = await openJournal(disk, { folder: "j", segmentBytes: 8192, replay: () => {}, writesMax });
    const answers: number[] = [];
    const append = async (number: number): Promise<void> => {
      void journal.append([Uint8Array.of(number)]).then(() => answers.push(number));
      await turn();
    };
    for (const number of [1, 2, 3, 4]) await append(number);
    t.is(syncs.length, writesMax);
    // The later sync ends first, which does not mean that the earlier one has ended.
    syncs.at(-1)!();
    await turn();
    t.deepEqual(answers, writesMax === 1 ? [1] : []);
    for (let at = 0; at < syncs.length; at++) {
      syncs[at]!();
      await turn();
    }
    t.deepEqual(answers, [1, 2, 3, 4]);
    t.is(syncs.length, writesMax + 1);
  });
