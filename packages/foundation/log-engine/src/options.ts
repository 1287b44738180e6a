import { errorText, type Host, requireHost } from "@coterie/node-kit";
import { chooseOptions, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId, type Wait } from "@coterie/ports";
import type { AnyStateMachine, SessionOptions } from "@coterie/state-machine";
import { checkCallbacks } from "@coterie/state-machine/internal";
import type { TimeLimit } from "./overload/time-limit.ts";
import type { LogErrors } from "./protocol.ts";

/** Options of every replicated log. Durations are in milliseconds, sizes in bytes. Use the same options on every member. */
export interface LogOptions<Command, Result, Query, Answer> {
  /** The group's name, which is also the name of its channel and its folder. 1 to 64 characters of `[A-Za-z0-9._-]`. */
  readonly group: string;
  /** A state machine in memory or on disk. The log opens and closes a state machine on disk. */
  readonly stateMachine: AnyStateMachine<Command, Result, Query, Answer>;
  /** Maximum size of an encoded command. Default: 1 MiB. */
  readonly commandBytesMax?: number;
  /** Maximum number of uncommitted commands on this node. Further commands are rejected. Default: 65,536. */
  readonly pendingMax?: number;
  /** Maximum total size of the uncommitted commands on this node. Each takes about 2 KB more of memory. Default: 64 MiB. */
  readonly pendingBytesMax?: number;
  /**
   * A snapshot is taken after this many entries. Default: 100,000, or one entry for each 256 bytes of the last snapshot of a
   * state in memory, if that is more.
   */
  readonly snapshotEntries?: number;
  /**
   * A snapshot is also taken after this many bytes of entries, but not until the log has grown by the size of the last
   * snapshot. Default: 64 MiB.
   */
  readonly snapshotBytes?: number;
  /**
   * The rate limit for all of this group's snapshot transfers together, in bytes per second. At least 65,536. Default: no
   * limit.
   */
  readonly snapshotBytesPerSecond?: number;
  /** Maximum number of followers that can receive a snapshot at the same time. Default: 2. */
  readonly snapshotTransfersMax?: number;
  /** How many entries before a snapshot are kept, so that a slow follower needs no snapshot. Default: 10,000. */
  readonly trailingEntries?: number;
  /** Maximum total size of the trailing entries. Default: 16 MiB. */
  readonly trailingBytes?: number;
  /** Journal segment files double from 128 KiB up to this size. Disk space is freed in whole segments. Default: 16 MiB. */
  readonly journalSegmentBytes?: number;
  /**
   * Maximum number of concurrent journal writes, from 1 to 4. Higher values reduce latency under load but use more CPU.
   * Default: 1.
   */
  readonly journalWritesMax?: number;
  /** Members compare a program's own `digest` after this many entries, and every few seconds. Default: 1,024. */
  readonly digestEntries?: number;
  /**
   * With `warn`, members whose states differ only warn, and keep giving different answers. So does a changed replay, if
   * queries may be its cause. Default: a minority takes the majority's
   * state, and without a majority, calls fail.
   */
  readonly divergence?: "warn" | undefined;
  /**
   * Lets a restart go on although old commands now give another state. The time that `ChangedReplayError` names accepts that once.
   * `always` is for development. Default: the environment variable `COTERIE_ACCEPT_REPLAY`.
   */
  readonly acceptReplay?: string | undefined;
  /** The default timeout of `propose` and `read`. Default: 10,000. */
  readonly timeoutMs?: number;
  readonly sessions?: SessionOptions;
  /**
   * Decides which nodes may be members. It is called for each message, and messages from other nodes are ignored. It must not
   * return a promise. Default: every node that the host accepts.
   */
  readonly isMember?: ((node: NodeId) => boolean) | undefined;
}

export interface ProposeOptions extends Wait {
  /** With these numbers, the command takes effect only once, even if it is proposed several times. See `openSession`. */
  readonly once?: OnceOptions | undefined;
  /**
   * For commands of clients that may never confirm their results. If the stored results of all sessions take more bytes than
   * this before or after the command, this member ends the largest sessions. Default: no limit.
   */
  readonly answerBytesMax?: number | undefined;
  /**
   * The version that the command raises the log to.
   * @internal
   */
  readonly raisesTo?: number | undefined;
  /**
   * The caller makes up for a lost command. So a node without a vote gives it up as soon as it leaves a silent member.
   * @internal
   */
  readonly endsAtSilence?: boolean | undefined;
  /** @internal */
  readonly timeLimit?: TimeLimit | undefined;
  /** For servers, where a signal for each command would cost too much. A command that has waited is dropped if `isAborted` is set. */
  readonly caller?:
    | {
        readonly isAborted?: boolean;
        /**
         * The same object for all calls of one client.
         * @internal
         */
        readonly caller?: object;
        /** @internal */
        readonly timeLimit?: TimeLimit | undefined;
      }
    | undefined;
}

export interface OnceOptions {
  readonly session: number;
  /** The number of the command within its session, from 1. */
  readonly sequence: number;
  /** The client has the results of all commands up to this number, so members need not keep them. */
  readonly answered: number;
}

export interface ReadOptions extends Wait {
  /**
   * `linearizable` (default): sees everything that any member acknowledged before the read began. `lease`: the same, but a
   * leader with a lease needs no round trip. This relies on clocks whose rates differ by less than `clockDriftMax`. `stale`:
   * immediately returns the state that this node has applied. This state may be very old, unless `maxStalenessMs` sets a bound.
   */
  readonly consistency?: "linearizable" | "lease" | "stale" | undefined;
  /**
   * With `stale`: the result includes everything that any member acknowledged up to this long before the call. While this
   * member hears from its leader, it returns the result at once. Otherwise it contacts the leader, and throws `StaleError` at
   * the timeout (at once with `timeoutMs: 0`). This relies only on this member's monotonic clock.
   */
  readonly maxStalenessMs?: number | undefined;
}

export type Limits = Required<
  Omit<
    LogOptions<never, never, never, never>,
    "group" | "stateMachine" | "sessions" | "isMember" | "divergence" | "acceptReplay"
  >
>;

export const limitsTable: OptionTable<Limits> = {
  journalSegmentBytes: { default: 16_777_216, min: 1 },
  journalWritesMax: { default: 1, min: 1, max: 4, whole: true },
  commandBytesMax: { default: 1_048_576, min: 1 },
  pendingMax: { default: 65_536, min: 1 },
  pendingBytesMax: { default: 67_108_864, min: 1 },
  snapshotEntries: { default: 100_000, min: 1 },
  snapshotBytes: { default: 67_108_864, min: 1 },
  // At a lower rate, a receiver would consider the sender failed.
  snapshotBytesPerSecond: { default: 2 ** 50, min: 65_536 },
  snapshotTransfersMax: { default: 2, min: 1 },
  trailingEntries: { default: 10_000, min: 0 },
  trailingBytes: { default: 16_777_216, min: 0 },
  digestEntries: { default: 1_024, min: 1 },
  timeoutMs: { default: 10_000, min: 1 },
};

/** Selects the options that are in `table` from a larger object. */
export function optionsOf<Options extends object>(options: object, table: OptionTable<Options>): Options {
  return Object.fromEntries(Object.entries(options).filter(([name]) => name in table)) as Options;
}

const consistencies = ["linearizable", "lease", "stale"];

/** Checks the log's options. Throws the protocol's `OptionError`. */
export class Checks {
  readonly #errors: Pick<LogErrors, "OptionError">;

  constructor(errors: Pick<LogErrors, "OptionError">) {
    this.#errors = errors;
  }

  protected refuse(message: string): never {
    throw new this.#errors.OptionError(message);
  }

  /** Fills in the defaults. */
  limits(options: Partial<Limits> & { readonly group: string }): Limits {
    this.name("group", options.group);
    return chooseOptions("The log", optionsOf(options, limitsTable), limitsTable, this.#errors.OptionError);
  }

  /** Group names follow the rules for node names, which suit channels, folders and the transport. */
  name(what: string, name: unknown): void {
    if (!isNodeId(name))
      this.refuse(`${what} must be 1 to 64 characters of [A-Za-z0-9._-], not ${shown(name)}.`);
  }

  /** A member with an invalid name could never be reached, but would still count as a voter. */
  nodeIds(what: string, ids: readonly NodeId[]): void {
    if (!Array.isArray(ids)) this.refuse(`${what} must be an array of node ids, not ${shown(ids)}.`);
    for (const id of ids) this.name(`Every node id in ${what}`, id);
  }

  /** A timeout of 0 or less is allowed, but a NaN deadline would never be reached. */
  wait({ timeoutMs }: Wait): void {
    if (timeoutMs !== undefined && (typeof timeoutMs !== "number" || Number.isNaN(timeoutMs)))
      this.refuse(`timeoutMs must be a number of milliseconds, not ${shown(timeoutMs)}.`);
  }

  /** Every member applies the entries in the log, so invalid numbers must not get into the log. */
  once({ session, sequence, answered }: OnceOptions): void {
    const least = { session: [session, 1], sequence: [sequence, 1], answered: [answered, 0] } as const;
    for (const [name, [value, from]] of Object.entries(least))
      if (!Number.isSafeInteger(value) || value < from)
        this.refuse(`once.${name} must be an integer of at least ${from}, not ${shown(value)}.`);
  }

  read({ consistency, maxStalenessMs }: ReadOptions): void {
    if (consistency !== undefined && !consistencies.includes(consistency))
      this.refuse(`consistency must be one of ${consistencies.join(", ")}, not ${consistency}.`);
    if (maxStalenessMs === undefined) return;
    if (consistency !== "stale")
      this.refuse(`maxStalenessMs is for reads with consistency "stale"; others are never stale.`);
    if (!(maxStalenessMs >= 0))
      this.refuse(`maxStalenessMs must be a number from 0 on, not ${maxStalenessMs}.`);
  }

  sessions(options: SessionOptions = {}): void {
    for (const name of ["sessionTimeoutMs", "sessionsMax", "answersMax"] as const) {
      const value = options[name];
      if (value !== undefined && !(Number.isFinite(value) && value >= 1))
        this.refuse(`sessions.${name} must be a number of at least 1, not ${shown(value)}.`);
    }
  }

  digests({
    divergence,
    acceptReplay,
  }: {
    readonly divergence?: unknown;
    readonly acceptReplay?: unknown;
  }): void {
    if (divergence !== undefined && divergence !== "warn")
      this.refuse(`divergence must be "warn" or absent, not ${shown(divergence)}.`);
    const isTime = typeof acceptReplay === "string" && new Date(acceptReplay).toJSON() === acceptReplay;
    if (acceptReplay !== undefined && acceptReplay !== "always" && !isTime)
      this.refuse(
        `acceptReplay (COTERIE_ACCEPT_REPLAY) must be "always" or the time that a ChangedReplayError has named, not ${shown(acceptReplay)}.`,
      );
  }

  stateMachine(machine: unknown): void {
    if (typeof machine !== "object" || machine === null)
      this.refuse(`stateMachine must be a state machine, not ${shown(machine)}.`);
    if ("then" in machine)
      this.refuse("stateMachine must be a state machine, not a promise. Await it first.");
    const isDefinition = "initial" in machine && !("snapshot" in machine || "fresh" in machine);
    if (isDefinition && (!("commands" in machine) || machine.constructor === Object))
      this.refuse(
        "stateMachine is only a definition. Pass stateMachine({ initial, apply, query }), with the function from @coterie/state-machine.",
      );
    checkCallbacks(machine, this.#errors.OptionError);
  }

  /** @internal */
  host(call: string, host: Host): void {
    try {
      requireHost(call, host);
    } catch (error) {
      this.refuse(errorText(error));
    }
  }
}

function shown(value: unknown): string {
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}
