/** The first two bytes of the updates and files of documents, and their table of replica ids. */
import { isBytes } from "../../bytes/is-bytes.ts";
import { readName, writeName } from "../../bytes/names.ts";
import type { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import { BASE, checkReceivedReplica } from "../version.ts";

export const UPDATE = 0xc7;
export const DOCUMENT = 0xc9;
/** The formats 3 to 8 are only read, in the folder `legacy`. */
export const FORMAT = 9;

/** Whether the bytes are a whole document. */
export function isStored(bytes: Uint8Array): boolean {
  return isBytes(bytes) && bytes[0] === DOCUMENT;
}

/** Writes the ids that `write` uses, and then what it has written, in which they are numbers. */
export function writeWithIds<T>(out: Writer, write: (writer: Writer) => T): T {
  const [writer, ids] = [new Writer(1024), new Map<string, number>()];
  writer.numberOf = (id) => ids.get(id) ?? getOrCreate(ids, id, () => ids.size);
  const result = write(writer);
  out.uint(ids.size);
  for (const id of ids.keys()) writeName(out, id);
  out.append(writer);
  return result;
}

/** Reads the ids of `writeWithIds`, and gives them to the reader. */
export function readIds(reader: Reader): readonly string[] {
  return useIds(
    reader,
    Array.from({ length: reader.count() }, () => checkedId(readName(reader))),
  );
}

export function useIds(reader: Reader, ids: readonly string[]): readonly string[] {
  reader.ids = ids;
  reader.hasOwnDots = ids.length > 0;
  return ids;
}

/** Operations may refer to `~`, the owner of the content that was kept when history was discarded. */
export function checkedId(id: string): string {
  if (id !== BASE) checkReceivedReplica(id);
  return id;
}
