import { createRaft } from "@coterie/raft";

/** Raft with few heartbeats and small files. Idle groups take much of the time of a world. */
export const calmRaft: typeof createRaft = (host, options) =>
  createRaft(host, { heartbeatIntervalMs: 300, journalSegmentBytes: 65_536, ...options });
