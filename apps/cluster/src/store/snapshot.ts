import {
  batches,
  bytes,
  SnapshotFormatError,
  type SnapshotReader,
  snapshotRecords,
} from "@coterie/state-machine";
import { SnapshotError } from "../errors.ts";
import { Entry, SnapshotHeader } from "../gen/store.ts";

/*
 * A snapshot is a sequence of frames. Each frame has a length (uint32, little endian) and a message. The first message is the
 * header, and the others are the entries. A chunk may end anywhere in a frame.
 */
export const { framed: frame } = snapshotRecords(bytes, "little-endian");

const chunkBytes = 262_144;
/** The approximate size of an entry's frame, in addition to its key and value. */
const entryBytes = 30;

/** The header of a snapshot, without the number of entries. */
export type SnapshotState = Omit<SnapshotHeader, "entries">;

/** Writes entries as a snapshot, lazily, in chunks of about a quarter of a mebibyte. */
export function* writeSnapshot(
  state: SnapshotState,
  count: number,
  entries: Iterable<Entry>,
): Generator<Uint8Array> {
  yield frame(SnapshotHeader.encode({ ...state, entries: count }).finish());
  for (const batch of batches(
    entries,
    chunkBytes,
    ({ key, value }) => key.length + value.length + entryBytes,
  ))
    yield Buffer.concat(batch.map((entry) => frame(Entry.encode(entry).finish())));
}

/** Reads the next message into a buffer of its own. Throws `SnapshotError`. */
async function readMessage(reader: SnapshotReader): Promise<Uint8Array> {
  try {
    const length = Buffer.from(await reader.take(4)).readUInt32LE();
    return new Uint8Array(await reader.take(length));
  } catch (error) {
    throw error instanceof SnapshotFormatError ? new SnapshotError("The snapshot is truncated.") : error;
  }
}

/** Throws `SnapshotError`. */
export async function readHeader(reader: SnapshotReader): Promise<SnapshotHeader> {
  return SnapshotHeader.decode(await readMessage(reader));
}

/** Reads the entries after a header. Throws `SnapshotError`. */
export async function readEntries(header: SnapshotHeader, reader: SnapshotReader): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  while (entries.length < header.entries) entries.push(Entry.decode(await readMessage(reader)));
  for await (const more of reader.rest())
    if (more.length > 0) throw new SnapshotError("The snapshot has more entries than its header says.");
  return entries;
}
