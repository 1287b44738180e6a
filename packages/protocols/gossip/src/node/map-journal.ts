// Opens a map's journal, and decides which of its records to restore.
import { type Host, journalExtent } from "@coterie/node-kit";
import { FastWriter } from "@coterie/node-kit/wire";
import { openCompactingJournal } from "@coterie/storage";
import { ReplicaRecord } from "../gen/replica.ts";
import { convertJournal, isUndotted } from "../legacy/undotted-journal.ts";
import type { MapSettings } from "../options.ts";

/** Upper bound of a stored record's size without its key and value. */
const recordOverheadBytes = 1_024;

/** What a map does with the records that it has found. */
export interface Replay {
  /** The records to restore, in order. */
  readonly records: ReplicaRecord[];
  /** The records to append before any change. */
  readonly missing: readonly ReplicaRecord[];
}

function isAlone<Value>(host: Host, { peers }: MapSettings<Value>): boolean {
  return typeof peers !== "function" && peers.every((peer) => peer === host.id);
}

/** Opens a map's journal, and reads all its records. */
export async function openJournal<Value>(
  host: Host,
  settings: MapSettings<Value>,
  entryBytesMax: number = settings.keyLengthMax * 3 + settings.valueBytesMax,
): ReturnType<typeof openCompactingJournal<ReplicaRecord>> {
  const opened = await openCompactingJournal(host.disk, {
    folder: `gossip/${settings.name}`,
    identity: `gossip/${settings.name}`,
    codec: ReplicaRecord,
    segmentBytes: settings.journalSegmentBytes,
    recordBytesMax: entryBytesMax + recordOverheadBytes,
    onFailure: (error) => host.fail(error),
    writer: new FastWriter(),
    extent: journalExtent(host),
    // The intact records are of no use: without a lost tombstone, a deleted key could return.
    healing: { health: host.health, atOpen: isAlone(host, settings) ? "refuse" : "discard" },
  });
  const largest = opened.found.reduce((bytes, record) => Math.max(bytes, contentBytes(record)), 0);
  if (largest <= entryBytesMax) return opened;
  // A limit was lowered, but a snapshot still has to hold the entries that were stored before.
  await opened.journal[Symbol.asyncDispose]();
  return openJournal(host, settings, largest);
}

/** Upper bound of the bytes of a record's key and value. */
function contentBytes({ record }: ReplicaRecord): number {
  const entry = record?.$case === "stored" || record?.$case === "entry" ? record.value.entry : undefined;
  return entry ? entry.key.length * 3 + entry.value.length : 0;
}

/**
 * A replay begins at the last complete snapshot. A folder has none if it is new, from 1.x, or a copy that lacks files. It then
 * gets a snapshot that refers to the records before it, because the disk may have no room for a second copy of the entries.
 */
export function replayOf<Value>(
  host: Host,
  settings: MapSettings<Value>,
  found: readonly ReplicaRecord[],
): Replay {
  const snapshot = lastSnapshot(found);
  if (snapshot) {
    const { entries } = readWithoutContext(host, settings, found.slice(snapshot.from, snapshot.begin));
    return { records: entries.concat(found.slice(snapshot.begin)), missing: [] };
  }
  const { name } = settings;
  const lacksFiles = found.some(
    ({ record }) => record?.$case === "stored" || record?.$case === "snapshotEnd",
  );
  if (lacksFiles)
    host.warn(
      `Map "${name}": the folder gossip/${name} lacks files, as a copy of a running node can. The map keeps the entries that are left, and fetches the others from its peers.`,
    );
  const { entries, seen } = readWithoutContext(host, settings, found);
  const missing: ReplicaRecord[] = [
    { record: { $case: "snapshotBegin", value: found.length } },
    ...(lacksFiles ? [] : seen),
    { record: { $case: "snapshotEnd", value: true } },
  ];
  return { records: entries.concat(missing), missing };
}

/** The indexes of the last snapshot's begin record and of the first record that it refers to, unless some of it is missing. */
function lastSnapshot(found: readonly ReplicaRecord[]): { from: number; begin: number } | undefined {
  const end = found.findLastIndex(({ record }) => record?.$case === "snapshotEnd");
  for (let begin = end - 1; begin >= 0; begin--) {
    const { record } = found[begin]!;
    if (record?.$case === "snapshotBegin")
      return record.value <= begin ? { from: begin - record.value, begin } : undefined;
  }
  return undefined;
}

/** Leaves out the stored `seen` records, because they can cover values that are missing. The returned ones come from 1.x. */
function readWithoutContext<Value>(
  host: Host,
  settings: MapSettings<Value>,
  found: readonly ReplicaRecord[],
): { entries: ReplicaRecord[]; seen: ReplicaRecord[] } {
  const entries = found.filter(({ record }) => record?.$case !== "seen");
  if (!entries.some(isUndotted)) return { entries, seen: [] };
  const { certificateMs } = settings;
  return convertJournal(entries, {
    id: host.id,
    wallMs: host.clock.wall(),
    certificateMs,
    isAlone: isAlone(host, settings),
  });
}
