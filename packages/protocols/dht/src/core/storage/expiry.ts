import type { Entry } from "../../gen/dht.ts";
import { compareStamps, stampOf } from "./entry.ts";

/** About 100 years. It keeps all times far below the limit of timestamps. */
export const ttlMsMax: number = 100 * 365 * 86_400_000;

/** When the entry's value expires, by this node's wall clock. Undefined if it stays. */
export function expiryOf({ deleted, expiresAtMs, stamp }: Entry): number | undefined {
  if (deleted) return undefined;
  if (expiresAtMs !== undefined) return expiresAtMs;
  // A stored entry may have its expiry only in the writer id, as in `n1#1@10001`.
  const digits = /#\d+@(\d+)$/.exec(stamp!.writer)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

export function hasExpired(entry: Entry, wallMs: number): boolean {
  return (expiryOf(entry) ?? Number.POSITIVE_INFINITY) <= wallMs;
}

/** The copy of a value that has expired at its sender. It has no say in that expiry, or one wrong clock would count twice. */
export function withoutExpiry(entry: Entry): Entry {
  return { ...entry, expiresAtMs: 0 };
}

export function lacksExpiry(entry: Entry): boolean {
  return entry.expiresAtMs === 0;
}

/** Whether both are the same version, and only the first knows when it expires. */
export function addsExpiry(entry: Entry, other: Entry): boolean {
  return lacksExpiry(other) && !lacksExpiry(entry) && compareStamps(stampOf(entry), stampOf(other)) === 0;
}

/**
 * The tombstone of an expired value. Its timestamp directly follows that of the value. So all nodes create the same version,
 * which replaces the value but no later write.
 */
export function tombstoneOf(entry: Entry): Entry {
  const stamp = { ...stampOf(entry), writer: `${stampOf(entry).writer}!` };
  return { key: entry.key, stamp, value: new Uint8Array(0), deleted: true, after: undefined };
}
