import type { NodeId, Wait } from "@coterie/ports";
import type { Session } from "./node/proposals/session.ts";
import type { ProposeOptions, ReadOptions } from "./options.ts";

/** The state of a member. */
export interface LogStatus {
  readonly id: NodeId;
  readonly group: string;
  /** The leader, as far as this member knows; always null in protocols without one. */
  readonly leader: NodeId | null;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** The last index that the latest snapshot covers, or up to which a state machine on disk was synced. */
  readonly snapshotIndex: number;
  /** The highest version of the state machine that an applied command has required, if it is above 0. */
  readonly requiredVersion?: number;
  /** Set while this member replaces a damaged or diverged state. Calls on this member wait until then. */
  readonly isRepairing?: boolean;
  /** Set while this member refuses calls with `DivergedError`. */
  readonly isDiverged?: boolean;
}

/** A histogram of durations, in seconds. */
export interface WriteTimes {
  /** The upper bound of each bucket. */
  readonly bounds: readonly number[];
  /** The number of durations in each bucket. The last count is that of durations above all bounds. */
  readonly counts: readonly number[];
  readonly sum: number;
}

export interface LogEvents {
  /**
   * This member has stopped because of an error that only concerns its group, such as an error in its state machine
   * (`StateMachineError`). The listener decides what the program does next. Without a listener, the host also fails. A listener
   * that is added later is called at once.
   */
  failed: { readonly error: Error };
  /**
   * Members that have applied the same entries have different states, according to their state machines' digests. A member that
   * differs from most voters fetches their state. Without a majority, calls fail with `DivergedError`.
   */
  diverged: { readonly index: number; readonly members: readonly NodeId[] };
  /** A snapshot of this member's state is durable, or its state machine on disk was synced. */
  snapshot: { readonly index: number };
  /** This member's state was replaced by a leader's snapshot. */
  restored: { readonly index: number };
  /**
   * This member has applied commands or a snapshot up to `index`, and a `stale` read sees them. One event may stand for many
   * commands, so it is no log of changes.
   */
  applied: { readonly index: number };
}

/**
 * One member of a group in which all members apply the same commands in the same order. Services use this interface, so that
 * they work with any protocol.
 */
export interface ReplicatedLog<Command, Result, Query, Answer> extends AsyncDisposable {
  /**
   * Replicates a command. Resolves with the state machine's result on this member, once a majority has the command on disk. Any
   * member may be called. The command takes effect at most once, or exactly once through a session, including retries.
   *
   * Throws `TimeoutError` (its `mayCommit` says whether the command may still take effect), `BusyError`,
   * `CommandTooLargeError`, `OutcomeUnknownError`, `DivergedError`, `WitnessError`, `OptionError`, `StoppedError`, the signal's reason, or an
   * error of the command's codec.
   */
  propose(command: Command, options?: ProposeOptions): Promise<Result>;
  /**
   * Reads the state machine of this member. The query is not copied, so do not change it until the call has ended. Throws
   * `TimeoutError`, `StaleError`, `BusyError`, `DivergedError`, `WitnessError`, `OptionError`, `StoppedError`, or the signal's reason.
   */
  read(query: Query, options?: ReadOptions): Promise<Answer>;
  /**
   * Resolves once this member has applied everything that any member committed before the call. Throws `TimeoutError`,
   * `StoppedError`, or the signal's reason.
   */
  barrier(wait?: Wait): Promise<void>;
  /** Opens a session, whose commands take effect exactly once. Throws what `propose` throws. */
  openSession(options?: ProposeOptions): Promise<Session<Command, Result>>;
  status(): LogStatus;
  /** Named counters and gauges. */
  metrics(): Readonly<Record<string, number>>;
  /** How long callers have waited for the proposals of this member, including those that have timed out. */
  writeTimes?(): WriteTimes;
}
