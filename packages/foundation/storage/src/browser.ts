// In a bundle for browsers, each import of `#node/...` leads to this file.

import { NodeOnlyError } from "@coterie/options";
import { crc32ByTables } from "@coterie/ports";

export { crc32ByTables as checksum };

export function crc32(data: Uint8Array | string, seed = 0): number {
  const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data;
  return crc32ByTables(bytes, 0, bytes.length, seed);
}

const advice = "In a browser, use memoryDisk.";

export function fileDisk(): never {
  throw new NodeOnlyError("fileDisk", advice);
}

export async function lockFolder(): Promise<never> {
  throw new NodeOnlyError("lockFolder", advice);
}
