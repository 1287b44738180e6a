/** Each node has one database, and can coordinate transactions over all three. */
export const nodeIds = ["postgres", "mariadb", "sqlite"] as const;
export type NodeName = (typeof nodeIds)[number];

/** The argument of a node's process. */
export interface NodeSettings {
  readonly id: NodeName;
  readonly directory: string;
  readonly listen: string;
  /** The options of the pool, or the name of the SQLite file. */
  readonly database: object | string;
}

/** When the node reaches the crash point for the `nth` time, it sends SIGKILL to `pid`, at once or after `delayMs`. */
export interface Trap {
  readonly point: string;
  readonly nth: number;
  readonly delayMs: number;
  readonly pid: number;
}

export type Request =
  | { readonly type: "connect"; readonly peers: Readonly<Record<string, string>> }
  | { readonly type: "arm"; readonly trap: Trap | undefined }
  | { readonly type: "write"; readonly entry: number; readonly lane: number; readonly timeoutMs: number }
  | { readonly type: "isSettled" };

/** Crash points of the node that coordinates, with the number of times that a transaction reaches each. */
export const coordinatorPoints: readonly (readonly [point: string, times: number])[] = [
  ["send-prepare", 3],
  ["sent-prepare", 3],
  ["hear-yes", 3],
  ["before-persist", 1],
  ["after-persist", 1],
  ["send-decision", 3],
  ["sent-decision", 3],
  ["hear-done", 3],
];

/** Crash points that every node reaches once for its database. */
export const participantPoints: readonly string[] = [
  "work",
  "hear-prepare",
  "prepare",
  "prepare-done",
  "sent-yes",
  "hear-decision",
  "commit",
  "commit-done",
  "sent-done",
];
