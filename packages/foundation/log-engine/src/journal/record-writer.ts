import { FastWriter } from "@coterie/node-kit/wire";

/** By default, a leader has up to 4 MiB in flight to a follower, and the buffer grows by half. */
const keptBytesMax = 6 * 1024 * 1024;

/** Encodes the records of each append in the same memory, because discarded buffers cause full garbage collections. */
export class RecordWriter<Value> {
  readonly #write: (value: Value, writer: FastWriter) => unknown;
  #writer: FastWriter = new FastWriter();

  constructor(write: (value: Value, writer: FastWriter) => unknown) {
    this.#write = write;
  }

  /** The next call overwrites the records. Pass them at once to a journal's `append`, which copies them. */
  encode(values: readonly Value[]): Uint8Array[] {
    const writer = this.#writer;
    const ends: number[] = [];
    try {
      for (const value of values) {
        this.#write(value, writer);
        ends.push(writer.length);
      }
    } finally {
      writer.rewind(0);
    }
    // Rewinding erases nothing. The empty cut tells where the records are, and leaves that memory to the writer.
    const { buffer, byteOffset } = writer.cut();
    if (buffer.byteLength > keptBytesMax) this.#writer = new FastWriter();
    return ends.map((end, i) => {
      const start = i === 0 ? 0 : ends[i - 1]!;
      return new Uint8Array(buffer, byteOffset + start, end - start);
    });
  }
}
