/**
 * CRC-32 (ISO-HDLC, the polynomial of zip and Ethernet), calculated four bytes at a time. It detects every error burst of up to
 * 32 bits. Implemented here because browsers have no `node:zlib`.
 */
const tables: readonly Int32Array[] = buildTables();
const [t0, t1, t2, t3] = tables as [Int32Array, Int32Array, Int32Array, Int32Array];

/** Minimum number of bytes for which the native implementation of Node.js is faster, despite the overhead of calling it. */
const NATIVE_FROM = 256;
/** Looked up at its first use, because `node:zlib` is slow to load. */
let native: ((bytes: Uint8Array) => number) | undefined;

/** Checksum of `bytes[from, to)`. O(n). */
export function crc32(bytes: Uint8Array, from: number, to: number): number {
  if (to - from >= NATIVE_FROM) {
    native ??= globalThis.process?.getBuiltinModule?.("node:zlib")?.crc32;
    if (native) return native(bytes.subarray(from, to));
  }
  // Signed, so that every value is a small integer for the engine.
  let crc = -1;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    crc ^= bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    crc = t3[crc & 0xff]! ^ t2[(crc >>> 8) & 0xff]! ^ t1[(crc >>> 16) & 0xff]! ^ t0[crc >>> 24]!;
  }
  for (; at < to; at++) crc = (crc >>> 8) ^ t0[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}

function buildTables(): Int32Array[] {
  const first = new Int32Array(256);
  for (let byte = 0; byte < 256; byte++) {
    let crc = byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1;
    first[byte] = crc;
  }
  const all = [first];
  for (let step = 1; step < 4; step++) {
    const before = all[step - 1]!;
    all.push(Int32Array.from(before, (crc) => (crc >>> 8) ^ first[crc & 0xff]!));
  }
  return all;
}
