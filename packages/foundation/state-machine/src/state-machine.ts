import type { DigestRequest, DigestSteps } from "./digest.ts";
import { NoJsonError } from "./errors.ts";

/** Encodes values for the replicated log and for snapshots. Must return the same bytes on every member. */
export interface ByteCodec<Value> {
  encode(value: Value): Uint8Array;
  /** May throw for invalid bytes. The bytes belong to the log or a session, so copy those that the value keeps. */
  decode(bytes: Uint8Array): Value;
}

/** The position of a command in the log. */
export interface LogPosition {
  readonly index: number;
  /**
   * Log time in milliseconds: the same on every replica, never decreasing, and stopped while there is no leader. Log time is
   * the only clock that a state machine may use.
   */
  readonly time: number;
  /** The term of the leader. Increases with each new leader. Undefined in logs without leaders. */
  readonly term?: number;
}

/**
 * How an overloaded member treats a command that keeps or ends earlier work. It refuses neither kind. `first`: the command
 * overtakes those that wait, as a renewal should. `in-order`: it keeps its place, because it may depend on an earlier command.
 */
export type Urgency = "first" | "in-order";

/**
 * What a query could change. Each command and each restore gives a new such object.
 * @internal
 */
export interface QueriedState {
  readonly state: object;
  /** Both end the snapshots that are still being encoded, because the state must not change under them. */
  finishSnapshots(): void;
  abandonSnapshots(error: Error): void;
}

/**
 * `apply` and `query` may return promises. TypeScript checks an implementation's result only against the second signature of each.
 * The other two keep the plain result for code that calls a synchronous state machine directly, or uses `ReturnType`.
 * All have the same type parameter, because TypeScript otherwise infers no parameter types in an object literal.
 */
export interface MachineCalls<Command, Result, Query, Answer> {
  /**
   * Changes the state deterministically. If it returns a promise, the member begins no command, query or snapshot until the
   * promise has settled. If you call an asynchronous state machine directly, await the result.
   */
  apply<Value extends Result = Result>(command: Command, at: LogPosition): Value;
  apply<_ extends Result = Result>(command: Command, at: LogPosition): Result | PromiseLike<Result>;
  apply<Value extends Result = Result>(command: Command, at: LogPosition): Value;
  /** Reads the state without changing it. If it returns a promise, commands wait until the read has ended. Queries may overlap. */
  query<Value extends Answer = Answer>(query: Query): Value;
  query<_ extends Answer = Answer>(query: Query): Answer | PromiseLike<Answer>;
  query<Value extends Answer = Answer>(query: Query): Value;
}

/**
 * Applies the commands of a replicated log. Every replica applies the same commands in the same order, so `apply` must depend
 * only on the state, the command and its position: no clock, no randomness, no outside data. Return expected failures ("no
 * such account") as results, because an error that `apply` throws stops the node.
 */
export interface StateMachine<Command, Result, Query = never, Answer = never>
  extends MachineCalls<Command, Result, Query, Answer> {
  /** A state machine that stores its own state on disk is an `OnDiskStateMachine`. */
  readonly isOnDisk?: false;
  /** Returns a new state machine in its initial state, so that several members can share one definition. */
  fresh?(): StateMachine<Command, Result, Query, Answer>;
  readonly commands: ByteCodec<Command>;
  /** Encodes results, which are stored with client sessions and in snapshots. */
  readonly results: ByteCodec<Result>;
  /**
   * Does the next short step of a long command, and returns whether only `apply` is left. A member calls this before `apply`,
   * once in each turn of the event loop. Between the calls, `query` must not see half of the command. `restore` may interrupt
   * the command, but `snapshot` and `digest` are not called. `apply` must also work without this call.
   */
  prepareApply?(command: Command, at: LogPosition): boolean;
  /**
   * The version of the commands that this state machine can apply. Increase the version in each release that adds a kind of
   * command. A command with a higher `versionOf` is proposed only once every member supports it. Default: 0.
   */
  readonly version?: number;
  /** The highest version whose data this state machine can read, if it reports a lower `version`. Default: `version`. */
  readonly readsVersion?: number;
  /** The version that a state machine needs to apply this command. Default: 0. */
  versionOf?(command: Command): number;
  /** Marks renewals and acknowledgements. Default: undefined, which means new work. */
  urgencyOf?(command: Command): Urgency | undefined;
  /**
   * Returns a digest of the state. The digest must be equal on all members that have applied the same commands. Members compare
   * their digests, and a restart compares its replay. So raise `version` in a release that computes it differently. `digest` is
   * called often, so update the digest with each command instead of reading the whole state.
   */
  digest?(): string | number;
  /**
   * Takes the place of `digest`.
   * @internal
   */
  defaultDigest?(request: DigestRequest): DigestSteps;
  /**
   * Undefined if this query runs no code of the user.
   * @internal
   */
  queriedState?(query: Query): QueriedState | undefined;
  /**
   * A second state machine with the same code, in its initial state.
   * @internal
   */
  twin?(): StateMachine<unknown, unknown, unknown, unknown>;
  /**
   * Whether a snapshot may be taken before it is due. A class that `stateMachine()` has replaced might not read it.
   * @internal
   */
  allowsEarlySnapshot?(): boolean;
  /**
   * Whether the last `restore` has added fields, whose initial values only this release of the program has.
   * @internal
   */
  hasAddedFields?(): boolean;
  /**
   * How many restored snapshots did not list the fields of `initial`. A later release cannot add fields to such a snapshot.
   * @internal
   */
  restoresWithoutFields?(): number;
  /**
   * Hashes of the names in this release's `initial`, and in those of all releases that the state has passed through.
   * @internal
   */
  fieldHashes?(): { readonly initialFields: number; readonly knownFields: number };
  /**
   * Sets the listener for the fields that a `restore` has added, or has left out because they may have been deleted.
   * @internal
   */
  watchFields?(listener: (paths: readonly string[], areAdded: boolean) => void): void;
  /**
   * Returns the state at the time of the call, in chunks of any size (64 KiB to 1 MiB works well). Further commands are applied
   * while the chunks are read, and must not change the chunks' content.
   */
  snapshot(): Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
  /**
   * Takes the place of `snapshot` in a member. Its chunks can be read once, and commands wait in `prepareApply` until they exist.
   * @internal
   */
  lazySnapshot?(): Iterable<Uint8Array>;
  /**
   * Whether `restore` accepts a snapshot in several chunks, as they are read from disk. The process can then do other work in
   * between. Default: false. The snapshot then arrives as a single chunk, unless it has 512 MiB or more.
   */
  readonly restoresInPieces?: boolean;
  /** Replaces the state with a snapshot. The chunk boundaries may differ from those in `snapshot`. An error stops the node. */
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true });

/**
 * Encodes values as JSON. `encode` throws `NoJsonError` for `undefined`, functions and symbols. If the result of a command is
 * such a value, `null` is stored.
 */
export function json<Value>(): ByteCodec<Value> {
  return {
    encode: (value) => {
      const text = JSON.stringify(value) as string | undefined;
      if (text === undefined) throw new NoJsonError(typeof value);
      return encoder.encode(text);
    },
    decode: (bytes) => JSON.parse(decoder.decode(bytes)) as Value,
  };
}

/** Does not change the bytes. `decode` returns a copy, because its input belongs to the log. */
export const bytes: ByteCodec<Uint8Array> = {
  encode: (value) => value,
  decode: (value) => Uint8Array.prototype.slice.call(value),
};
