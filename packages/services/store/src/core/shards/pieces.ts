import { type Bytes, oneKey } from "../key-range.ts";
import { type KeyValue, plain, sizeOf } from "../keyspace/versions.ts";

export interface Piece {
  readonly entries: readonly KeyValue[];
  /** The key at which the next piece begins; null for the last piece. */
  readonly end: Bytes | null;
}

/** As many of these keys as fit into one command, and at least one. */
export function pieceOf(
  all: Iterable<KeyValue>,
  bytesMax: number,
  countMax: number = Number.POSITIVE_INFINITY,
): Piece {
  const entries: KeyValue[] = [];
  let bytes = 0;
  for (const found of all) {
    bytes += sizeOf(found);
    if ((bytes > bytesMax && entries.length > 0) || entries.length === countMax)
      return { entries, end: oneKey(entries.at(-1)!.key).to };
    entries.push(plain(found));
  }
  return { entries, end: null };
}
