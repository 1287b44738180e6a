import { crc32 as native } from "node:zlib";
import { crc32ByTables } from "@coterie/ports";

/** The CRC-32 of bytes or of a text in UTF-8. `seed` is the checksum of the data before them. Also works in browsers. */
export function crc32(data: Uint8Array | string, seed = 0): number {
  return native(data, seed);
}

/** Longer inputs use native code, which is faster per byte but slower to call. */
const tableBytesMax = 256;

/**
 * The CRC-32 of the bytes from `from` up to (not including) `to`, starting from `seed`, as `zlib.crc32` computes it. Most
 * records are short, and creating a view for native code would take longer than computing the checksum.
 */
export function checksum(bytes: Uint8Array, from: number, to: number, seed: number): number {
  if (to - from > tableBytesMax) return native(bytes.subarray(from, to), seed);
  return crc32ByTables(bytes, from, to, seed);
}
