import type { OptionTable } from "@coterie/options";

export interface ObjectsOptions {
  /** Whether this process runs its share of the objects. With `false`, it only calls objects and starts workflows. */
  readonly runs?: boolean | undefined;
  /** The key prefix under which objects are stored. All nodes must use the same prefix. */
  readonly prefix?: string | undefined;
  /** How long a call waits for its result, including retries on other nodes. */
  readonly timeoutMs?: number | undefined;
  /** The time limit for a method or alarm handler. If the limit is exceeded, the method's changes are discarded. */
  readonly methodTimeoutMs?: number | undefined;
  /** How long it takes before a silent node's objects move to other nodes. In a client, the default is 10,000. */
  readonly leaseMs?: number | undefined;
  /** How long running methods, steps and background work may continue when the node closes. */
  readonly graceMs?: number | undefined;
  /** How long an object with running work stays on this node after another node has joined and would take it. */
  readonly moveMs?: number | undefined;
  /** A step or an alarm is parked after this many attempts were lost with their node. */
  readonly lostAttemptsMax?: number | undefined;
  /** How long an object stays in memory after its last call. */
  readonly idleMs?: number | undefined;
  /** The maximum number of objects that this node keeps in memory. When this limit is exceeded, idle objects are unloaded early. */
  readonly awakeMax?: number | undefined;
  /** The maximum number of queued calls per object. Additional calls fail with `BusyError`. */
  readonly queueMax?: number | undefined;
  /** The maximum number of pending calls from this node, across all objects. Additional calls fail with `BusyError`. */
  readonly callsMax?: number | undefined;
  /** The number of recent broadcasts that each object retains so that subscribers can resume. */
  readonly broadcastsKept?: number | undefined;
  /** The number of results that each object retains for calls with an `id`. */
  readonly idsKept?: number | undefined;
}

/** Calls end long before the record of a deleted object is removed, so a retry finds that record. */
export const timeoutMsMax = 600_000;

/** A process that runs no objects stops listening to the cluster when it has made no call for this long. */
export const restMs = 5_000;

export const defaultPrefix = "$objects/";

/** The keys that the objects with a prefix own. A text that ends with a slash stands for all keys that begin with it. */
export function ownKeysOf(prefix: string): string[] {
  if (prefix === defaultPrefix) return [prefix];
  // The program may have keys of its own below its prefix.
  const parts = "data/ due/ history limits/ nodes/ presence/ removed/ reserve runs/ swept";
  return parts.split(" ").map((part) => prefix + part);
}

export const isPrefix = (value: unknown): boolean =>
  typeof value === "string" && value !== "" && value.length <= 100 && value.isWellFormed();

export const objectsTable: OptionTable<ObjectsOptions> = {
  runs: { default: true },
  prefix: { default: defaultPrefix, is: [isPrefix, "be a string of 1 to 100 characters"] },
  timeoutMs: { default: 30_000, min: 1, max: timeoutMsMax },
  methodTimeoutMs: { default: 20_000, min: 1, max: timeoutMsMax },
  leaseMs: { default: 3_000, min: 100, max: 600_000, whole: true },
  graceMs: { default: 5_000, min: 0, max: 86_400_000 },
  moveMs: { default: 600_000, min: 0, max: 86_400_000 },
  lostAttemptsMax: { default: 7, min: 1, max: 1_000, whole: true },
  idleMs: { default: 30_000, min: 1 },
  awakeMax: { default: 10_000, min: 1, whole: true },
  queueMax: { default: 1_000, min: 1, max: 10_000, whole: true },
  callsMax: { default: 50_000, min: 1, whole: true },
  broadcastsKept: { default: 1_000, min: 1, max: 50_000, whole: true },
  idsKept: { default: 1_000, min: 1, max: 10_000, whole: true },
};
