import { readUint32 } from "./frame.ts";

/** Channels with `lend` send `bytes` fields of at least this length without a copy. Copying shorter fields is cheaper. */
export const lentBytesMin: number = 16 * 1024;

/** The length of the table at the end of a record with this many lent fields: their positions and their number. */
export function lentTableBytes(count: number): number {
  return 4 * (count + 1);
}

/** Reads the positions of the lent fields of the record between `start` and `end`. Undefined if the table is invalid. */
export function readLentTable(frame: Uint8Array, start: number, end: number): readonly number[] | undefined {
  if (end - start < 4) return undefined;
  const count = readUint32(frame, end - 4);
  if (count === 0 || lentTableBytes(count) > end - start) return undefined;
  const table = end - lentTableBytes(count);
  const positions: number[] = [];
  for (let i = 0; i < count; i++) {
    const at = start + readUint32(frame, table + 4 * i);
    if (at > table || (i > 0 && at <= positions[i - 1]!)) return undefined;
    positions.push(at);
  }
  return positions;
}
