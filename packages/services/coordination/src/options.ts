import type { FollowedLog } from "@coterie/log-engine";
import { isBytes } from "@coterie/node-kit";
import { type Chosen, OptionError, type OptionTable, refuseUnknown } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import type * as kit from "@coterie/service-kit/internal";
import { limits } from "./core/limits.ts";
import type { Answer, Command, Query, Result } from "./core/machine.ts";
import { pathFault } from "./core/path.ts";
import { listsFolder } from "./core/rights.ts";
import type { Claims } from "./core/sessions.ts";
import type { Acl, Content } from "./core/state.ts";
import type { FileChange } from "./files.ts";

/** The replicated log of the service. */
export type CoordinationLog = FollowedLog<Command, Result, Query, Answer>;

/** Opens a member of a replicated log: `createRaft`, for instance. */
export type OpenLog = kit.OpenLog<Command, Result, Query, Answer>;

/** Keeps this node's session. */
export type Sessions = kit.SessionKeeper<Command, Result, Claims>;

/** Options of `createCoordination`. Durations are in milliseconds. Every member must use the same options. */
export interface CoordinationOptions {
  /** The consensus protocol: `createRaft`, or any other function that opens a `ReplicatedLog`. */
  readonly log: OpenLog;
  /** The initial members of the group, including this node unless it is non-voting. */
  readonly voters: readonly NodeId[];
  /**
   * `false` lets a majority of `voters` begin the group. A majority that has lost its folders then begins a second one, so pass it
   * only for a first start. Default: true.
   */
  readonly needsAllFounders?: boolean;
  /**
   * Set this to `false` for a non-voting node, which keeps a copy of the state in memory and forwards its commands to
   * members. Default: true.
   */
  readonly votes?: boolean;
  /**
   * Enables access rights: a node that is not a member may do only what the ACLs of files allow, and has no copy of the state.
   * `true`: the members are the voters. If the members may change, give each node a `Set` of all nodes that may ever be
   * members; you can add nodes to the set later. Default: false, every node that can connect may do everything.
   */
  readonly rights?: boolean | ReadonlySet<NodeId>;
  /** The name of the group. Default: `coordination`. */
  readonly group?: string;
  /** How long a node can be unresponsive before it loses its locks and ephemeral files. Default: 10,000. */
  readonly leaseMs?: number;
  /**
   * The maximum difference between the clock rates of two nodes. Each node shortens its lease by this fraction. Default:
   * 0.1.
   */
  readonly clockDriftMax?: number;
  /** The default timeout for calls. Default: 10,000, and for `withLock` at least twice `leaseMs`. */
  readonly timeoutMs?: number;
}

/** The limits of `leaseMs`. */
export const leaseBounds = { min: 100, max: 3_600_000 } as const;

/** The options that a client has too. */
export type TimeOptions = Pick<CoordinationOptions, "leaseMs" | "clockDriftMax" | "timeoutMs">;

export interface Times extends Chosen<TimeOptions> {
  /** The default wait for a lock. */
  readonly lockTimeoutMs: number;
}

export const timeTable: OptionTable<TimeOptions> = {
  leaseMs: { default: 10_000, ...leaseBounds },
  clockDriftMax: { default: 0.1, min: 0, max: 0.5 },
  timeoutMs: { default: 10_000 },
};

export function timesOf(
  given: TimeOptions,
  { leaseMs, clockDriftMax, timeoutMs }: Chosen<TimeOptions>,
): Times {
  // A waiting caller must outlast the lease of a holder that has crashed, and an election.
  const lockTimeoutMs = given.timeoutMs ?? Math.max(timeoutMs, 2 * leaseMs);
  return { leaseMs, clockDriftMax, timeoutMs, lockTimeoutMs };
}

export const coordinationTable: OptionTable<CoordinationOptions> = {
  log: {
    is: [
      (value) => typeof value === "function",
      "be a function that opens a replicated log, such as createRaft",
    ],
  },
  voters: { is: [Array.isArray, "be a list of node ids"] },
  needsAllFounders: { default: true },
  votes: { default: true },
  rights: {
    default: false,
    is: [
      (value) => typeof value === "boolean" || value instanceof Set,
      "be true, false, or a Set of the nodes that may ever be members",
    ],
  },
  group: { default: "coordination" },
  ...timeTable,
};

/** Which nodes may have the whole state; undefined if all may. Throws `OptionError`. */
export function membersOf(
  id: NodeId,
  { rights, voters, votes }: Chosen<CoordinationOptions>,
): ((node: NodeId) => boolean) | undefined {
  if (rights === false) return undefined;
  const members = rights === true ? new Set(voters) : rights;
  if (votes && !members.has(id))
    throw new OptionError(
      `rights must include every node that may ever be a member. ${id} is one: give a Set of all these nodes instead of true.`,
    );
  return (node) => members.has(node);
}

/** The maximum delay, as in the Chubby paper. A client that keeps failing must not block others forever. */
const delayMsMax = 60_000;

/** Options of a lock. `signal` ends the wait. Once the lock is held, `signal` also aborts the signal that the work gets. */
export interface LockOptions extends Wait {
  /** How long to wait for the lock; 0 fails at once if another node holds it. Default: the service's `timeoutMs` if it is set, otherwise twice `leaseMs` and at least 10,000. */
  readonly timeoutMs?: number | undefined;
  /**
   * How many holders the lock may have at once, including this one. The lowest value of all holders applies. `Infinity` makes a
   * shared lock, which excludes only callers that need exclusive access. Default: 1.
   */
  readonly holders?: number | undefined;
  /**
   * How long other nodes must wait for the lock if this node's lease expires while it holds the lock. Use this option for
   * resources that cannot check tokens. At most 60,000. Default: 0.
   */
  readonly delayMs?: number | undefined;
}

/** Throws `OptionError`. */
export function checkLock(name: unknown, run: unknown, options: LockOptions): void {
  refuseUnknown("withLock", options, ["signal", "timeoutMs", "holders", "delayMs"]);
  const { signal, timeoutMs, holders = 1, delayMs = 0 } = options;
  if (typeof name !== "string" || name === "" || name.length > limits.pathLengthMax || !name.isWellFormed())
    throw new OptionError(
      `A lock's name must be a string of 1 to ${limits.pathLengthMax} characters, not ${String(name)}.`,
    );
  if (typeof run !== "function")
    throw new OptionError(`The work under the lock ${name} must be a function, not ${String(run)}.`);
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw new OptionError("signal must be an AbortSignal.");
  if (timeoutMs !== undefined && !(typeof timeoutMs === "number" && timeoutMs >= 0))
    throw new OptionError(`timeoutMs must be a number from 0 on, not ${String(timeoutMs)}.`);
  if (!((Number.isSafeInteger(holders) && holders >= 1) || holders === Number.POSITIVE_INFINITY))
    throw new OptionError(`holders must be a whole number from 1 on, or Infinity, not ${String(holders)}.`);
  if (!(typeof delayMs === "number" && delayMs >= 0 && delayMs <= delayMsMax))
    throw new OptionError(`delayMs must be a number from 0 to ${delayMsMax}, not ${String(delayMs)}.`);
}

// These functions return the value that they have checked, or throw `OptionError`.

export function checkPath(path: string): string {
  const fault = pathFault(path);
  if (fault !== undefined) throw new OptionError(`A path ${fault}: ${String(path)}.`);
  return path;
}

export function checkContent(content: Content): Content {
  const isText = typeof content === "string";
  if (!isText && !isBytes(content))
    throw new OptionError(
      `A file's content must be a string or a Uint8Array, not ${typeof content}. Use JSON.stringify for other values.`,
    );
  const bytes = isText ? new TextEncoder().encode(content).length : content.length;
  if (bytes > limits.contentBytesMax)
    throw new OptionError(
      `A file can have at most ${limits.contentBytesMax} bytes, not ${bytes}: store large files elsewhere, and their location here.`,
    );
  return content;
}

export function checkRevision(name: string, value: number | undefined): number | undefined {
  if (value !== undefined && !(Number.isSafeInteger(value) && value >= 0))
    throw new OptionError(`${name} must be a revision, a whole number from 0 on, not ${String(value)}.`);
  return value;
}

/** Throws `OptionError`. */
export function checkChanges(changes: readonly FileChange[]): void {
  if (!Array.isArray(changes) || changes.length === 0 || changes.length > limits.togetherMax)
    throw new OptionError(`Give a list of 1 to ${limits.togetherMax} changes.`);
  for (const { path, content, ifRevision } of changes as readonly FileChange[]) {
    checkPath(path);
    if (content !== undefined && content !== null) checkContent(content);
    checkRevision("ifRevision", ifRevision);
    if (content === undefined && ifRevision === undefined)
      throw new OptionError(
        `The change of ${path} is empty: give content, null to remove the file, or ifRevision.`,
      );
  }
}

export function checkLimit(limit: number): number {
  if (!(Number.isSafeInteger(limit) && limit >= 1 && limit <= limits.pageMax))
    throw new OptionError(`limit must be a whole number from 1 to ${limits.pageMax}, not ${String(limit)}.`);
  return limit;
}

/** Throws `OptionError`. */
export function checkAcl(acl: Acl): void {
  if (typeof acl !== "object" || acl === null)
    throw new OptionError("An ACL must be an object with names of lists: { read, write, change }.");
  for (const [right, list] of Object.entries(acl)) {
    if (right !== "read" && right !== "write" && right !== "change")
      throw new OptionError(`Unknown right ${right}: the rights are read, write and change.`);
    const isName = typeof list === "string" && !list.includes("/");
    if (list !== undefined && !(isName && pathFault(`${listsFolder}/${list}`) === undefined))
      throw new OptionError(
        `${right} must be the name of a list, a file in ${listsFolder} with names of nodes, not ${String(list)}.`,
      );
  }
}

const wait: readonly string[] = ["signal", "timeoutMs"];
const reading: readonly string[] = [...wait, "consistency", "maxStalenessMs"];
const changing: readonly string[] = [...wait, "ifRevision", "holding"];

/** The options of each call. A misspelled `holding` or `ifRevision` would leave a file unprotected. */
const known: Readonly<Record<string, readonly string[]>> = {
  "files.read": reading,
  "files.write": [...changing, "ephemeral"],
  "files.remove": changing,
  "files.transaction": [...wait, "holding"],
  "A change of files.transaction": ["path", "content", "ifRevision", "ephemeral"],
  "files.list": [...reading, "after", "limit"],
  "files.watch": ["from", "signal"],
  "rights.get": reading,
  "rights.set": [...wait, "ifRevision"],
  "names.register": wait,
  lead: ["signal"],
  locks: [...reading, "after", "limit"],
  sessions: [...reading, "after", "limit"],
  endSession: wait,
  barrier: wait,
};

/** Throws `OptionError` for an unknown option. */
export function checkOptionNames(call: string, options: object | undefined): void {
  refuseUnknown(call, options, known[call]!);
}
