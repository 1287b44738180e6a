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

/** The shares of a disk, which add up to its room. `freeBytes` stays free, so that the node can always start and delete. */
export type Shares = DiskUse;

/** With `short`, history gives way. With `full`, nothing may grow. */
export type Pressure = "none" | "short" | "full";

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

export function sharesOf(room: number): Shares {
  const freeBytes = within(Math.min(32 * MiB, room / 2), room / 16, 256 * MiB);
  const journalBytes = Math.max(Math.min(room / 4, 384 * MiB), room / 16);
  const writeAheadBytes = Math.max(Math.min(room / 16, 128 * MiB), room / 64);
  // A node holds a file twice while it sends, receives or repairs it.
  const stateBytes = (room - freeBytes - journalBytes - writeAheadBytes) / 2;
  return { freeBytes, journalBytes, writeAheadBytes, stateBytes, copyBytes: stateBytes };
}

/** The data that fits into the state's share, next to the histories and the reserve, if the rows have the usual overhead. */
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

/** The free space that is not promised to the journal, and need not stay free. */
function unpromised(use: DiskUse, shares: Shares): number {
  const forJournal = Math.max(0, Math.min(shares.journalBytes, 384 * MiB) - use.journalBytes);
  return Math.max(0, use.freeBytes - shares.freeBytes - forJournal);
}

/** With `quotaBytes`, the operator has chosen the state's share, so only the free space counts. */
export function pressureOf(use: DiskUse, before: Pressure, quotaBytes?: number): Pressure {
  const shares = sharesOf(roomOf(use));
  // The margin keeps a segment of the journal from changing the answer back and forth.
  if (use.freeBytes < shares.freeBytes * (before === "full" ? 1.25 : 1)) return "full";
  const isLarge = quotaBytes === undefined && use.stateBytes > 0.85 * shares.stateBytes;
  return isLarge || unpromised(use, shares) < Math.min(shares.freeBytes, use.stateBytes) ? "short" : "none";
}

/** State files of this size have room for this much data. */
export interface Held {
  readonly stateBytes: number;
  readonly dataBytes: number;
}

/** Files that have not shrunk since a delete can take the deleted amount again. So a delete does not lower the quota. */
export function heldAfter(before: Held, now: Held): Held {
  const kept = before.dataBytes * Math.min(1, now.stateBytes / Math.max(1, before.stateBytes));
  return { ...now, dataBytes: Math.max(now.dataBytes, kept) };
}

/**
 * How much data fits, judged by the real files, which can hold `dataBytes`. Undefined if the whole quota fits. A row can take
 * twice its size, for example if it fills just over half a page.
 */
export function fittingBytesOf(use: DiskUse, dataBytes: number, quotaBytes?: number): number | undefined {
  const room = roomOf(use);
  const [shares, quota] = [sharesOf(room), quotaBytes ?? quotaOfDisk(room)];
  const free = unpromised(use, shares);
  const byFreeSpace = dataBytes + free - Math.min(free / 2, 512 * MiB);
  // A file that is much larger than its data has empty pages, which new data reuses.
  const byFiles = Math.max(dataBytes + shares.stateBytes - use.stateBytes, quota / 3);
  const bytes = quotaBytes === undefined ? Math.min(byFreeSpace, byFiles) : byFreeSpace;
  return bytes < quota ? Math.floor(bytes) : undefined;
}
