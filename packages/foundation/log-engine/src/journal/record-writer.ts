import { FastWriter } from "@coterie/node-kit/wire";
import { copiedBytesOf, type LentPart, lentPartsOf, type NewRecord, recordLength } from "@coterie/storage";

/** By default, a leader has up to 4 MiB in flight to a follower, and the buffer grows by half. */
const keptBytesMax = 6 * 1024 * 1024;

/** Encodes a value. Parts that are left out of `writer` are added to `lent`, with the writer's length as their offset. */
export type WriteValue<Value> = (value: Value, writer: FastWriter, lent: LentPart[]) => unknown;

/** Writes a record as a field of another record, whose lent parts then include those of the inner record. */
export function writeField(tag: number, record: NewRecord, writer: FastWriter, lent: LentPart[]): void {
  writer.uint32(tag).uint32(recordLength(record));
  const copied = copiedBytesOf(record);
  if (copied !== record)
    for (const { at, bytes } of lentPartsOf(record)) lent.push({ at: writer.length + at, bytes });
  writer.raw(copied);
}

/** Encodes the records of each append in the same memory, because discarded buffers cause full garbage collections. */
export class RecordWriter<Value> {
  readonly #write: WriteValue<Value>;
  #writer: FastWriter = new FastWriter();

  constructor(write: WriteValue<Value>) {
    this.#write = write;
  }

  /** The next call overwrites the records. Pass them at once to a journal's `append`, which copies all but the lent parts. */
  encode(values: readonly Value[]): NewRecord[] {
    const writer = this.#writer;
    const ends: number[] = [];
    const lent: LentPart[] = [];
    try {
      for (const value of values) {
        this.#write(value, writer, lent);
        ends.push(writer.length);
      }
    } finally {
      writer.rewind(0);
    }
    // Rewinding erases nothing. The empty cut tells where the records are, and leaves that memory to the writer.
    const { buffer, byteOffset } = writer.cut();
    if (buffer.byteLength > keptBytesMax) this.#writer = new FastWriter();
    let taken = 0;
    return ends.map((end, i) => {
      const start = i === 0 ? 0 : ends[i - 1]!;
      const bytes = new Uint8Array(buffer, byteOffset + start, end - start);
      const first = taken;
      // A lent part follows its field's tag, so it is never at the start of a record.
      while (taken < lent.length && lent[taken]!.at <= end) taken++;
      if (taken === first) return bytes;
      return { bytes, lent: lent.slice(first, taken).map((part) => ({ ...part, at: part.at - start })) };
    });
  }
}
