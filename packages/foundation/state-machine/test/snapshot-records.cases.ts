import test from "ava";
import { batches, bytes, snapshotRecords } from "../src/index.ts";

/** Reuses one buffer for all chunks, as a file's reader may. */
async function* chunksOf(whole, size) {
  const buffer = new Uint8Array(size);
  for (let at = 0; at < whole.length; at += size) {
    const part = whole.subarray(at, at + size);
    buffer.set(part);
    yield buffer.subarray(0, part.length);
  }
}

test("records of a snapshot are read from chunks of any size, and a cut record is refused", async (t) => {
  const records = [[7, 8], [], Array.from({ length: 20 }, (_, i) => i), [9]];
  for (const [order, first] of [
    ["little-endian", [2, 0, 0, 0, 7, 8]],
    ["big-endian", [0, 0, 0, 2, 7, 8]],
  ]) {
    const { framed, read } = snapshotRecords(bytes, order);
    const whole = Uint8Array.from(records.flatMap((record) => [...framed(Uint8Array.from(record))]));
    t.deepEqual([...whole.subarray(0, 6)], first);
    for (let size = 1; size <= whole.length; size++)
      t.deepEqual(await Array.fromAsync(read(chunksOf(whole, size)), (record) => [...record]), records);
    for (const cut of [1, 3])
      await t.throwsAsync(Array.fromAsync(read(chunksOf(whole.subarray(0, -cut), 7))), {
        message: /ends within a record/,
      });
  }
});

test("a batch ends when it has reached its size", (t) => {
  const of = (sizes) => [...batches(sizes, 5, (size) => size)];
  t.deepEqual([of([2, 3, 9, 4, 4, 1]), of([5]), of([])], [[[2, 3], [9], [4, 4], [1]], [[5]], []]);
});
