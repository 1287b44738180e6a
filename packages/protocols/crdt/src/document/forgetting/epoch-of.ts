import { Reader } from "../../bytes/reader.ts";
import { readDigest } from "../../sequence/replicas.ts";
import { decodeLong } from "../formats/lengths.ts";
import { isShort } from "../formats/short-update.ts";
import { isStored, readStored } from "../formats/stored-document.ts";

/** The epoch of an update or a document; undefined if the bytes are damaged, or a raw, compact or compressed document. */
export function epochOf(bytes: Uint8Array): number | undefined {
  try {
    if (isShort(bytes)) return epochOfShort(Reader.sealed(bytes));
    return (isStored(bytes) ? readStored(bytes, undefined) : decodeLong(bytes)).epoch.number;
  } catch {
    return undefined;
  }
}

/** Skips the table of ids, which the reader need not know yet. */
function epochOfShort(reader: Reader): number {
  reader.raw(2);
  for (let left = reader.count(2); left > 0; left--) if (reader.text() === "") readDigest(reader);
  return reader.uint() % 2 === 1 ? reader.uint() : 0;
}
