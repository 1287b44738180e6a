import { crc32 } from "@coterie/storage";
import type { SnapshotSum } from "../gen/log.ts";

/** The length and checksum of the bytes that were added so far. */
export class RunningSum implements SnapshotSum {
  bytes = 0;
  crc32 = 0;

  add(chunk: Uint8Array): void {
    this.bytes += chunk.length;
    this.crc32 = crc32(chunk, this.crc32);
  }
}

export async function sumOf(chunks: AsyncIterable<Uint8Array>): Promise<SnapshotSum> {
  const sum = new RunningSum();
  for await (const chunk of chunks) sum.add(chunk);
  return sum;
}

export function isSameSum(a: SnapshotSum, b: SnapshotSum): boolean {
  return a.bytes === b.bytes && a.crc32 === b.crc32;
}
