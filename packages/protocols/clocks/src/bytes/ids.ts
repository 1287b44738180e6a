import { type ReplicaId, replicasMax } from "../replica.ts";
import type { Reader } from "./reader.ts";
import type { Writer } from "./writer.ts";

/** Writes a list of sorted, distinct ids. */
export function writeIds(writer: Writer, ids: readonly ReplicaId[]): void {
  writer.integer(ids.length);
  for (const id of ids) writer.id(id);
}

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** Reads a list of ids. Rejects unsorted ids, so that each set of ids has only one encoding. */
export function readIds(reader: Reader): ReplicaId[] {
  const count = reader.count(2);
  if (count > replicasMax) reader.fail(`More than ${replicasMax} replicas`);
  const bytes = reader.items(count);
  // Calling the decoder is expensive. If all ids are ASCII, one call decodes all of them.
  const text = decodeUtf8(bytes);
  const isAscii = text?.length === bytes.length;
  const ids: ReplicaId[] = [];
  for (let i = 0, start = 1; i < count; i++) {
    const end = start + bytes[start - 1]!;
    const id = isAscii ? text.slice(start, end) : decodeUtf8(bytes.subarray(start, end));
    if (id === undefined) return reader.fail("A replica id is not UTF-8");
    if (i > 0 && !(ids[i - 1]! < id)) return reader.fail("Replica ids out of order");
    ids.push(id);
    start = end + 1;
  }
  return ids;
}

function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return utf8.decode(bytes);
  } catch {
    return undefined;
  }
}
