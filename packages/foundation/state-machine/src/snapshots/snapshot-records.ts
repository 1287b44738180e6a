import { atOnce } from "../callbacks.ts";
import { OptionError } from "../errors.ts";
import type { ByteCodec } from "../state-machine.ts";
import { joined } from "../values/values.ts";

/** Writes and reads a snapshot that is a list of records, each preceded by its length in 4 bytes. */
export interface SnapshotRecords<Value> {
  framed(record: Value): Uint8Array;
  /** Throws if the chunks end within a record. */
  read(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Value>;
}

/** `order` is the byte order of the lengths. */
export function snapshotRecords<Value>(
  codec: ByteCodec<Value>,
  order: "little-endian" | "big-endian",
): SnapshotRecords<Value> {
  const isLittle = order === "little-endian";
  /** The length of the record at this index, including the length field; 4 if the length field itself is incomplete. */
  const lengthAt = (bytes: Uint8Array, at: number): number =>
    bytes.length - at < 4 ? 4 : 4 + new DataView(bytes.buffer, bytes.byteOffset).getUint32(at, isLittle);
  return {
    framed(record) {
      const bytes = codec.encode(record);
      const frame = new Uint8Array(4 + bytes.length);
      new DataView(frame.buffer).setUint32(0, bytes.length, isLittle);
      frame.set(bytes, 4);
      return frame;
    },
    async *read(chunks) {
      let rest: Uint8Array[] = [];
      let length = 0;
      let wanted = 4;
      for await (const chunk of chunks) {
        rest.push(new Uint8Array(chunk));
        length += chunk.length;
        // Joins the chunks of a long record only once, when all of them have arrived.
        if (length < wanted) continue;
        const bytes = joined(rest);
        let at = 0;
        for (wanted = lengthAt(bytes, at); wanted <= length - at; wanted = lengthAt(bytes, at)) {
          yield codec.decode(bytes.subarray(at + 4, at + wanted));
          at += wanted;
        }
        length -= at;
        rest = length === 0 ? [] : [bytes.subarray(at)];
      }
      if (length > 0) throw new Error("The snapshot ends within a record: it is damaged.");
    },
  };
}

/**
 * Yields `head` and then the chunks. Begins to read the chunks before it yields, because a state machine on disk keeps its old
 * state until a loop over them has ended.
 */
export async function* withHead(
  head: Uint8Array,
  chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  let isFirst = true;
  for await (const chunk of chunks) {
    if (typeof chunk !== "object")
      throw new OptionError(
        "The state machine's snapshot must return chunks that are Uint8Arrays, as in [bytes].",
      );
    if (isFirst) yield head;
    isFirst = false;
    yield chunk;
  }
  if (isFirst) yield head;
}

/** Groups items for records or chunks. A batch ends with the item with which it reaches `bytesMin`. */
export function* batches<Item>(
  items: Iterable<Item>,
  bytesMin: number,
  bytesOf: (item: Item) => number,
): Iterable<Item[]> {
  let batch: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    batch.push(item);
    bytes += bytesOf(item);
    if (bytes < bytesMin) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

/**
 * Calls `snapshot`. If that is a generator function, also runs it up to its first `await` or `yield`. Otherwise it would first
 * look at the state during a later command.
 */
export function beginSnapshot(machine: {
  snapshot(): Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  lazySnapshot?(): Iterable<Uint8Array>;
}): Iterable<Uint8Array> | AsyncIterable<Uint8Array> {
  if (machine.lazySnapshot && !Object.hasOwn(machine, "snapshot")) return machine.lazySnapshot();
  if (!Object.prototype.toString.call(machine.snapshot).endsWith("GeneratorFunction]"))
    return atOnce("snapshot", machine.snapshot());
  const chunks = machine.snapshot() as Generator<Uint8Array, void> | AsyncGenerator<Uint8Array, void>;
  const first = Promise.resolve(chunks.next());
  // The reader gets the error.
  first.catch(() => {});
  return (async function* () {
    try {
      for (let next = await first; !next.done; next = await chunks.next()) yield next.value;
    } finally {
      await chunks.return();
    }
  })();
}
