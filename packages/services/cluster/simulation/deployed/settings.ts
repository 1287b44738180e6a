const briefProcedures = [
  "use a token",
  "restart in turn",
  "replace a node",
  "lose a disk",
  "fill the quota",
  "crowd a disk",
  "work off a backlog",
  "move the folders",
  "lose an object",
  "stay idle",
] as const;

/** Each seed draws one value of each setting. Shrinking tries the first. */
export const choices = {
  date: ["2026-12-29", "2026-12-31", "2027-03-28", "2028-02-29", "2038-01-20"],
  /** When the faults and calls begin. After a calm start, the application runs by then. */
  startMs: [0, 4_000, 4_000, 4_000, 4_000, 4_000],
  shards: [1, 1, 1, 2],
  voters: [3, 3, 5],
  snapshotEntries: [50, 20, 35],
  trailingEntries: [10, 1],
  commitBytes: [65_536, 16_384, 4_096],
  checkpointBytes: [262_144, 65_536],
  backlogBytesMax: [2 ** 24, 2 ** 24, 4_096],
  replaceAfterMs: [60_000, 4_000],
  attempts: ["many", "default", "default"],
  /** With `short`, ids and finished work are kept for seconds, and idle objects soon leave the memory. */
  periods: ["default", "default", "short"],
  /** When a process makes hundreds of calls at once. */
  largeBurst: ["never", "never", "never", "never", "at a fault", "when calm"],
  /** Thin links last from the first fault until the cluster has healed. */
  links: ["wide", "wide", "wide", "thin"],
  /** The processes that run jobs and objects. */
  workers: ["nodes", "client", "all"],
  /** What the nodes outside the healthy majority do. */
  minority: ["down", "paused", "cut off", "deaf", "mute", "unchanged"],
  /** What the operator does once the cluster has healed. */
  procedure: [
    ...briefProcedures,
    ...briefProcedures,
    "forget a worker",
    "overwrite",
    "finish many runs",
    "deny deletes",
    "merge segments",
  ],
  /** How the data gets into the last cluster. */
  ending: [
    "latest point",
    "after closing",
    "earlier point",
    "file",
    "twice",
    "after recovery",
    "beside staging",
    "second loss",
    "wrong clock before",
    "wrong clock after",
    "damaged copy",
    "throttled",
  ],
} as const;

export type DeployedSettings = { readonly [Name in keyof typeof choices]: (typeof choices)[Name][number] } & {
  /** No seed draws this. A saved plan sets it to show a known issue. */
  readonly meetsKnownFaults?: boolean;
};

/** 1 Mbit/s. */
export const thinLink = { bytesPerMs: 125, delay: { minMs: 10, meanMs: 12 } } as const;
export const shortPeriodMs = 20_000;
export const quotaBytes: number = 2 ** 19;
export const smallDiskBytes: number = 2 ** 26;
/** The backup takes a full copy after about half of this time. */
export const retentionMs = 16_000;

/** In some worlds, a full copy that is due anyway would hide what they test. */
export function retentionOf({ procedure, ending }: DeployedSettings): number {
  const needsCopies = procedure === "deny deletes" || ending === "damaged copy";
  const isLong = ["lose an object", "merge segments"].includes(procedure) || ending === "wrong clock before";
  return isLong && !needsCopies ? 240_000 : retentionMs;
}

export const backupKey = "the key of a simulated backup, 40 letters";

/** The machines of the clients, with their tokens. The nodes declare these tokens. */
export const clients = {
  admin: { token: "9f2c41d7e08b6a35c7d1", scopes: ["all"] },
  worker: {
    token: "5be70a93c4f1d8265e0b",
    scopes: ["store:write:app/", "jobs:write", "locks:write", "objects:write"],
  },
  web: {
    token: "d3816c5f0ae947b2f6c8",
    scopes: [
      "store:write:app/",
      "jobs:write:app-",
      "locks:write:app-",
      "locks:write:/app-",
      "objects:write:list",
      "workflows:write:order",
    ],
  },
} as const;

/** Whether a machine runs jobs and objects. */
export const isWorker = ({ workers }: DeployedSettings, id: string): boolean =>
  id in clients ? id === "worker" && workers !== "nodes" : workers !== "client";

/** Machines that may join the cluster. */
export const spares: readonly string[] = ["s1", "s2"];
/** Backups are restored on `r1` and `r2`. */
export const otherMachines: readonly string[] = [...spares, "s3", "r1", "r2", ...Object.keys(clients)];
