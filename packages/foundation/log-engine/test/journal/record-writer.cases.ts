import test from "ava";
import { RecordWriter } from "../../src/journal/record-writer.ts";

const rawWriter = (): RecordWriter<Uint8Array> => new RecordWriter((bytes, writer) => writer.raw(bytes));

test("records of any size are encoded in the same memory, unless it is huge", (t) => {
  const writer = rawWriter();
  for (const length of [0, 100, 20_000, 65_536, 2 ** 20, 2 ** 22]) {
    const [first, second] = [1, 3].map((fill) => {
      const values = [Buffer.alloc(length, fill), Buffer.alloc(length + 1, fill + 1)];
      const records = writer.encode(values);
      t.true(values.every((value, i) => value.equals(records[i]!)));
      return records[0]!.buffer;
    });
    t.is(first === second, length < 2 ** 22);
  }
});

test("a failed encoding leaves nothing in the next records", (t) => {
  const writer = rawWriter();
  t.throws(() => writer.encode([Uint8Array.of(1), undefined as never]));
  t.deepEqual(writer.encode([Uint8Array.of(2)]), [Uint8Array.of(2)]);
});
