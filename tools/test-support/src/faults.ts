/** The faults for a suite whose guarantees hold only while each machine's clock keeps running. */
export const faultsWithRunningClocks = [
  "loss",
  "duplicate",
  "reorder",
  "delay",
  "bandwidth",
  "partition",
  "slow",
  "crash",
  "coup",
  "pause",
  "clock",
  "disk-slow",
  "disk-full",
  "sync-fails",
] as const;
