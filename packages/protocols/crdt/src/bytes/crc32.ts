import { crc32ByTables } from "@coterie/ports";

/** Minimum number of bytes for which the native implementation of Node.js is faster, despite the overhead of calling it. */
const NATIVE_FROM = 256;
/** Looked up at its first use, because `node:zlib` is slow to load. */
let native: ((bytes: Uint8Array) => number) | undefined;

/** The CRC-32 of `bytes[from, to)`, which detects every error burst of up to 32 bits. O(n). */
export function crc32(bytes: Uint8Array, from: number, to: number): number {
  if (to - from >= NATIVE_FROM) {
    native ??= globalThis.process?.getBuiltinModule?.("node:zlib")?.crc32;
    if (native) return native(bytes.subarray(from, to));
  }
  return crc32ByTables(bytes, from, to, 0);
}
