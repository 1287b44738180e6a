/** Each entry is preceded by its length in 16 bits (C2SP tlog-tiles, "entry bundles"). */
const lengthBytes = 2;

export function bundleBytes(entries: readonly Uint8Array[]): number {
  return entries.reduce((sum, entry) => sum + lengthBytes + entry.length, 0);
}

export function writeBundle(entries: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(bundleBytes(entries));
  let at = 0;
  for (const entry of entries) {
    bytes[at] = entry.length >> 8;
    bytes[at + 1] = entry.length & 255;
    bytes.set(entry, at + lengthBytes);
    at += lengthBytes + entry.length;
  }
  return bytes;
}

/** Returns a bundle's entries as views of its bytes, and the number of trailing bytes that do not form a complete entry. */
export function readBundle(bytes: Uint8Array): { entries: Uint8Array[]; rest: number } {
  const entries: Uint8Array[] = [];
  let at = 0;
  while (at + lengthBytes <= bytes.length) {
    const end = at + lengthBytes + (bytes[at]! << 8) + bytes[at + 1]!;
    if (end > bytes.length) break;
    entries.push(bytes.subarray(at + lengthBytes, end));
    at = end;
  }
  return { entries, rest: bytes.length - at };
}
