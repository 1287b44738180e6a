// A map's journal of 1.x has entries without dots, the id of its store, a horizon, and the stores of the peers that it has synced with.
import type { Run } from "../core/map/context.ts";
import type { Time } from "../core/map/entry.ts";
import { seenRecords } from "../core/map/replica.ts";
import type { ReplicaRecord, StoredEntry } from "../gen/replica.ts";
import { horizonRun, nameOf } from "./undotted-writes.ts";

/** A value names its store and so many peers, because the nodes that knew the store may have been replaced. */
const namedPeers = 3;

/**
 * Replaces the records of 1.x, which stay on disk until the next compaction. The caller must append `unwritten`, which `records`
 * includes. A node that `isAlone` lists no peers, and may have no record of the nodes that have pulled from it.
 */
export function convertJournal(
  found: readonly ReplicaRecord[],
  { wallMs, certificateMs, isAlone }: { wallMs: number; certificateMs: number; isAlone: boolean },
): { readonly records: ReplicaRecord[]; readonly unwritten: readonly ReplicaRecord[] } {
  const converted: ReplicaRecord[] = [];
  const later: ReplicaRecord[] = [];
  const entries = new Map<string, StoredEntry>();
  const deletedValues = new Map<string, StoredEntry>();
  /** The stores with which a sync was complete, the latest last. */
  const peers = new Set<string>();
  let own: string | undefined;
  let horizon: Time = { wallMs: 0, logical: 0 };
  for (const each of found) {
    const { record } = each;
    if (record?.$case === "store") own = record.value;
    else if (record?.$case === "entry") {
      const { key, deleted } = record.value.entry!;
      const before = entries.get(key);
      if (deleted && before?.entry?.deleted === false) deletedValues.set(key, before);
      entries.set(key, record.value);
    } else if (record?.$case === "forgotten")
      horizon = { wallMs: record.value.horizonWallMs, logical: record.value.horizonLogical };
    else if (record?.$case === "heard") {
      peers.delete(record.value.store);
      if (record.value.store !== "") peers.add(record.value.store);
    } else if (record?.$case === "gone") {
      entries.delete(record.value);
      // Only a tombstone proves a deletion, because 1.x also dropped values that its peer had never seen.
      const value = deletedValues.get(record.value);
      deletedValues.delete(record.value);
      if (value)
        converted.push(
          { record: { $case: "stored", value } },
          { record: { $case: "dropped", value: value.entry! } },
        );
    } else later.push(each);
  }
  // Without a complete sync, nothing justifies a horizon, and no peer's horizon is about this node's values.
  const stores = own === undefined || (peers.size === 0 && !isAlone) ? [] : [own, ...[...peers].reverse()];
  const names = stores.slice(0, 1 + namedPeers).map(nameOf);
  const named = peers.size === 0 ? "" : names.join(" ");
  for (const value of entries.values()) {
    if (named !== "" && !value.entry!.deleted) value.entry!.stores = named;
    converted.push({ record: { $case: "stored", value } });
  }
  const isFirstOpening = horizon.wallMs > 0 && !later.some(({ record }) => record?.$case === "seen");
  const runs = isFirstOpening ? stores.flatMap((store) => runsOf(store, horizon, wallMs, certificateMs)) : [];
  const unwritten = isFirstOpening ? [...seenRecords(runs, horizon)] : [];
  return { records: converted.concat(later, unwritten), unwritten };
}

function runsOf(store: string, horizon: Time, wallMs: number, certificateMs: number): Run[] {
  if (horizon.wallMs <= wallMs) return [horizonRun(store, undefined, horizon)];
  // A clock was ahead. What a right clock has dated recently cannot have been deleted and forgotten since.
  const at = (ms: number): Time => ({ wallMs: Math.max(0, Math.floor(ms)), logical: 0 });
  return [horizonRun(store, undefined, at(wallMs - certificateMs)), horizonRun(store, at(wallMs), horizon)];
}
