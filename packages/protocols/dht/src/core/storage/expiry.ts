import type { Entry } from "../../gen/dht.ts";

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

/**
 * Returns the entry, or its tombstone if the value has expired. The tombstone's timestamp directly follows that of the value.
 * So all nodes create the same version, which replaces the value but no later write.
 */
export function entryAt(entry: Entry, wallMs: number): Entry {
  const expiry = expiryOf(entry);
  if (expiry === undefined || wallMs < expiry) return entry;
  const stamp = { ...entry.stamp!, writer: `${entry.stamp!.writer}!` };
  return { key: entry.key, stamp, value: new Uint8Array(0), deleted: true, after: undefined };
}
