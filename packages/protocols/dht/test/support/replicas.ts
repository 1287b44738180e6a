import { KademliaReplica } from "../../src/core/kademlia/kademlia-replica.ts";
import { RangeReplica } from "../../src/core/storage/range-replica.ts";

/** An entry of 100 bytes if its key has one character. */
export const entryOf = (key, wallMs = 1, more = {}) => ({
  key,
  value: new Uint8Array(35),
  deleted: false,
  stamp: { wallMs, logical: 0, writer: "w" },
  ...more,
});

/** A replica at the time 10,000, which keeps tombstones for 1,000 ms. */
export function replicaOf(entries = [], options = {}, records = [], Replica = RangeReplica) {
  const clock = { wallMs: 10_000 };
  const limits = {
    bytesMax: 1_000_000,
    batchBytesMax: 1_000,
    keepDeletedMs: 1_000,
    repairIntervalMs: 100,
    wall: () => clock.wallMs,
  };
  const replica = new Replica({ ...limits, ...options }, records);
  for (const entry of entries) replica.store.put(entry);
  return Object.assign(replica, { clock });
}

/** Like `replicaOf`. It may drop all tombstones that are old enough. */
export function kademliaReplicaOf(entries = [], options = {}, records = []) {
  const replica = replicaOf(entries, options, records, KademliaReplica);
  replica.updateState({ forgottenMs: 2 ** 40 });
  return replica;
}

export const keysIn = (replica) => [...replica.store.values()].map(({ entry }) => entry.key).sort();
