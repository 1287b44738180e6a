// A map's journal of 1.x has entries without dots, the id of its store, a horizon, and the stores of the peers that it has synced with.
import type { Run } from "../core/map/context.ts";
import { compareTimes, type Time } from "../core/map/entry.ts";
import { seenRecords } from "../core/map/replica.ts";
import type { Entry, ReplicaRecord, StoredEntry } from "../gen/replica.ts";
import { horizonRuns, nameOf, runOfWrite } from "./undotted-writes.ts";

/** A value names its store and so many peers, because the nodes that knew the store may have been replaced. */
const namedPeers = 3;

/** A node that has never completed a sync knows no store of a peer, so the ids of nodes count as stores too. */
const storeOfNode = (id: string): string => `node ${id}`;

const undottedCases: ReadonlySet<NonNullable<ReplicaRecord["record"]>["$case"]> = new Set([
  "store",
  "entry",
  "gone",
  "forgotten",
  "heard",
]);

export function isUndotted({ record }: ReplicaRecord): boolean {
  return record !== undefined && undottedCases.has(record.$case);
}

/**
 * Converts the records of 1.x, at each opening until a compaction removes them. `entries` are the same each time, and end with the
 * records of later formats. `seen` depends on the clock and the options, so the first opening stores it. A node that `isAlone`
 * lists no peers, and may have no record of the nodes that have pulled from it.
 */
export function convertJournal(
  found: readonly ReplicaRecord[],
  {
    id,
    wallMs,
    certificateMs,
    isAlone,
  }: { id: string; wallMs: number; certificateMs: number; isAlone: boolean },
): { entries: ReplicaRecord[]; seen: ReplicaRecord[] } {
  const converted: ReplicaRecord[] = [];
  const later: ReplicaRecord[] = [];
  const entries = new Map<string, StoredEntry>();
  const deletedValues = new Map<string, Entry>();
  /** The deleted values whose tombstones have expired. */
  const forgotten: Entry[] = [];
  /** The stores with which a sync was complete, the latest last. */
  const peers = new Set<string>();
  /** The nodes that this one has exchanged messages with. */
  const met = new Set<string>();
  let own: string | undefined;
  let horizon: Time = { wallMs: 0, logical: 0 };
  for (const each of found) {
    const { record } = each;
    if (record?.$case === "store") own = record.value;
    else if (record?.$case === "entry") {
      const { key, deleted } = record.value.entry!;
      const before = entries.get(key);
      if (deleted && before?.entry?.deleted === false) deletedValues.set(key, before.entry);
      entries.set(key, record.value);
    } else if (record?.$case === "forgotten")
      horizon = { wallMs: record.value.horizonWallMs, logical: record.value.horizonLogical };
    else if (record?.$case === "heard") {
      met.add(storeOfNode(record.value.peer));
      peers.delete(record.value.store);
      if (record.value.store !== "") peers.add(record.value.store);
    } else if (record?.$case === "gone") {
      entries.delete(record.value);
      // Only a tombstone proves a deletion, because 1.x also dropped values that its peer had never seen.
      const value = deletedValues.get(record.value);
      deletedValues.delete(record.value);
      if (value) forgotten.push(value);
    } else later.push(each);
  }
  const stores = own === undefined ? [] : [own, ...[...peers].reverse()];
  const named = (peers.size > 0 ? stores : [...met])
    .slice(0, 1 + namedPeers)
    .map(nameOf)
    .join(" ");
  for (const value of entries.values()) {
    if (named !== "" && !value.entry!.deleted) value.entry!.stores = named;
    converted.push({ record: { $case: "stored", value } });
  }
  // Without a complete sync, nothing justifies a horizon.
  const hasHorizon = horizon.wallMs > 0 && own !== undefined && (peers.size > 0 || isAlone);
  const covered = hasHorizon ? [...stores, storeOfNode(id), ...met] : [];
  const runs = covered.flatMap((store) => runsOfHorizon(store, horizon, wallMs, certificateMs));
  // An expired tombstone has not deleted the earlier writes that its node never saw.
  const deleted = forgotten.map(runOfWrite);
  const latest = forgotten.reduce<Time>((a, b) => (compareTimes(a, b) < 0 ? b : a), horizon);
  return { entries: converted.concat(later), seen: [...seenRecords(runs.concat(deleted), latest)] };
}

function runsOfHorizon(store: string, horizon: Time, wallMs: number, certificateMs: number): Run[] {
  if (horizon.wallMs <= wallMs) return horizonRuns(store, undefined, horizon);
  // A clock was ahead. What a right clock has dated recently cannot have been deleted and forgotten since.
  const at = (ms: number): Time => ({ wallMs: Math.max(0, Math.floor(ms)), logical: 0 });
  return [
    ...horizonRuns(store, undefined, at(wallMs - certificateMs)),
    ...horizonRuns(store, at(wallMs), horizon),
  ];
}
