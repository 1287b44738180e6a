// How one node divides its disk among everything that it writes.

const MiB = 2 ** 20;

/** What a node has measured in its data folder. Other files, such as documents, count by the free space that they take. */
export interface DiskUse {
  readonly freeBytes: number;
  /** The SQLite files of the store and the queues, with their histories. */
  readonly stateBytes: number;
  readonly writeAheadBytes: number;
  /** The journal of the replicated logs, which also holds the backup's backlog. */
  readonly journalBytes: number;
  /** Snapshots, such as that of the coordination service, and temporary copies of state files. */
  readonly copyBytes: number;
}

export interface Volume {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** With `low`, the node warns. With `full`, nothing may grow. Neither deletes anything. */
export type Pressure = "none" | "low" | "full";

/** The settings that keep the logs within their shares. */
export interface LogBounds {
  readonly journal: { readonly journalSegmentBytes: number; readonly journalBytesMax: number };
  /** The rest applies to each group. */
  readonly log: {
    readonly snapshotBytes: number;
    readonly trailingBytes: number;
    readonly catchUpBytesMax?: number;
  };
  readonly backlogBytesMax: number;
  readonly stateFile: { readonly checkpointBytes: number; readonly commitBytes: number };
}

const within = (least: number, bytes: number, most: number): number =>
  Math.floor(Math.min(Math.max(least, bytes), most));

/** The space that the node may divide. It does not change when the node's own files grow. */
export const roomOf = (use: DiskUse): number =>
  use.freeBytes + use.stateBytes + use.writeAheadBytes + use.journalBytes + use.copyBytes;

/** The space that must stay free on a volume of this size. */
export const floorOf = (bytes: number): number =>
  within(Math.min(32 * MiB, bytes / 4), bytes / 16, 256 * MiB);

/** With less free space on a volume of this size, the node warns. */
export const warningOf = (bytes: number): number => floorOf(bytes) + Math.min(bytes / 8, 4_096 * MiB);

export const sharesOf = (room: number): Pick<DiskUse, "journalBytes" | "writeAheadBytes"> => ({
  journalBytes: Math.max(Math.min(room / 4, 384 * MiB), room / 16),
  writeAheadBytes: Math.max(Math.min(room / 16, 128 * MiB), room / 64),
});

/** The data that fits twice, as during a repair, next to the logs, the histories and the reserve, if the rows have the usual overhead. */
export const quotaOfDisk = (room: number): number => Math.max((room - 512 * MiB) / 3, room / 8);

/** The share of the store's history, for all shards on the node together. */
export const historyOfDisk = (room: number): number => quotaOfDisk(room) / 4;

/** A large disk gets the defaults of the logs. `shards` is 1 for a store without shards. */
export function logBoundsOf(room: number, shards: number): LogBounds {
  const { journalBytes, writeAheadBytes } = sharesOf(room);
  // A journal may be twice as large as the entries that are needed. The queues and the coordination service have a log, too.
  const ofGroup = journalBytes / 2 / (shards + 2);
  const backlogBytesMax = Math.max(MiB, Math.floor(0.75 * ofGroup));
  // A reader may delay a few checkpoints.
  const checkpointBytes = within(MiB / 4, writeAheadBytes / (shards + 1) / 4, 8 * MiB);
  return {
    journal: {
      journalSegmentBytes: MiB * within(2, journalBytes / 32 / MiB, 16),
      journalBytesMax: within(8 * MiB, journalBytes / 2, 256 * MiB),
    },
    log: {
      snapshotBytes: within(MiB / 4, ofGroup / 4, 64 * MiB),
      trailingBytes: within(MiB / 4, ofGroup / 2, 16 * MiB),
      // The default grows with the state, which a large state needs.
      ...(backlogBytesMax < 256 * MiB && { catchUpBytesMax: backlogBytesMax }),
    },
    backlogBytesMax,
    stateFile: { checkpointBytes, commitBytes: Math.floor(checkpointBytes / 4) },
  };
}

export function pressureOf({ freeBytes, totalBytes }: Volume, before: Pressure): Pressure {
  const floor = floorOf(totalBytes);
  // The margin keeps a segment of the journal from changing the answer back and forth.
  const isBelow = (bytes: number, wasBelow: boolean): boolean =>
    freeBytes < bytes + (wasBelow ? floor / 4 : 0);
  if (isBelow(floor, before === "full")) return "full";
  return isBelow(warningOf(totalBytes), before !== "none") ? "low" : "none";
}
