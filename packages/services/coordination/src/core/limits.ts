/** Limits of a group, the same on all members. They keep the state small enough for memory, and for snapshots in one piece. */
export const limits = {
  /** The size of a file's content. The Chubby paper has the same limit. */
  contentBytesMax: 262_144,
  /** The total size of all paths and contents. */
  treeBytesMax: 67_108_864,
  filesMax: 100_000,
  pathLengthMax: 1_024,
  sessionsMax: 10_000,
  /** Locks that one session holds or waits for. */
  requestsMax: 1_024,
  /** The same limit for requests of version 4. */
  manyRequestsMax: 10_000,
  /** Folders that one session caches. */
  cachesMax: 100,
  /** Changes in one transaction. */
  togetherMax: 1_000,
  /** Names in one page of a listing, and changes that a watch reads at a time. */
  pageMax: 1_000,
  /** How many of the latest changes are kept for watches that resume. */
  changesMax: 10_000,
} as const;
