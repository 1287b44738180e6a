import { Replica } from "../../src/core/storage/replica.ts";

/** An entry of 100 bytes if its key has one character. */
export const entryOf = (key, wallMs = 1, more = {}) => ({
  key,
  value: new Uint8Array(35),
  deleted: false,
  stamp: { wallMs, logical: 0, writer: "w" },
  ...more,
});

/** A replica at the time 10,000, which keeps tombstones for 1,000 ms. */
export function replicaOf(entries = [], options = {}, records = []) {
  const clock = { wallMs: 10_000 };
  const limits = {
    bytesMax: 1_000_000,
    batchBytesMax: 1_000,
    keepDeletedMs: 1_000,
    wall: () => clock.wallMs,
  };
  const replica = new Replica({ ...limits, ...options }, records);
  for (const entry of entries) replica.store.put(entry);
  return Object.assign(replica, { clock });
}

export const keysIn = (replica) => [...replica.store.values()].map(({ entry }) => entry.key).sort();
