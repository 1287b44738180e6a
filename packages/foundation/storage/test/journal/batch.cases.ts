import test from "ava";
import { frameBytes } from "../../src/journal/format.ts";
import { Batch } from "../../src/journal/group-commit/batch.ts";

function filled(batch: Batch, lengths: readonly number[], fill: number): Uint8Array {
  batch.clear();
  for (const length of lengths) void batch.add([new Uint8Array(length).fill(fill)], frameBytes(length));
  return batch.chunks(0, batch.seal(0, batch.length, 0, 0, 1))[0]!;
}

test("a large batch reuses its buffer without a trace of the old records, and a small one leaves it", (t) => {
  const batch = new Batch();
  const { buffer } = filled(batch, [2 ** 21], 255);
  const lengths = [5, 2 ** 20 + 1, 7];
  const again = filled(batch, lengths, 1);
  t.true(again.buffer === buffer);
  t.is(Buffer.compare(again, filled(new Batch(), lengths, 1)), 0);
  t.false(filled(batch, [10_000], 1).buffer === buffer);
});
