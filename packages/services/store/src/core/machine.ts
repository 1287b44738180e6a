import type { ByteCodec, LogPosition, StateMachine, Urgency } from "@coterie/state-machine";
import type { Batch } from "./batch.ts";
import { type Command, isOfVersion2, type Query, type Result } from "./commands.ts";
import { commands, results } from "./encoding/put-codec.ts";
import { readSnapshot, writeSnapshot } from "./encoding/snapshot.ts";
import type { KeyValue } from "./keyspace/versions.ts";
import { State, type StateLimits, stateLimits } from "./state.ts";
import { finish, type Pause, type Steps } from "./steps.ts";

/**
 * The versions of members. An odd version means that the member was opened with shards, and an even version that it was not.
 * Logs may also have commands of the versions 0 to 5.
 */
export const versions = { plain: 6, sharded: 7 } as const;

/** The store's state machine, with its state in memory or on disk. */
export abstract class StoreMachine {
  readonly commands: ByteCodec<Command> = commands;
  readonly results: ByteCodec<Result> = results;
  readonly version: number;
  /** A store without shards opens the data of one with shards, to tell its caller that the option `groups` is missing. */
  readonly readsVersion?: number = versions.sharded;
  /** The index of the shard; undefined without sharding. */
  readonly shard: number | undefined;
  readonly versionOf?: (command: Command) => number;
  /** Called with the position of each applied command, and without a position after a snapshot was restored. */
  onChange: (at?: LogPosition) => void = () => {};
  /** Called between the steps of a snapshot that is being read or written. */
  pause: Pause = async () => {};
  /** The command that `prepareApply` has begun. */
  #begun: { readonly state: State; readonly steps: Steps<Result>; result: Result | undefined } | undefined;

  constructor(group?: number) {
    this.version = group === undefined ? versions.plain : versions.sharded;
    this.shard = group;
    this.versionOf =
      group === undefined ? statedVersion : (command) => statedVersion(command) || shardsVersion(command);
  }

  abstract readonly state: State;

  /** The state that commands change. */
  protected get changed(): State {
    return this.state;
  }

  readonly urgencyOf?: (command: Command) => Urgency | undefined = urgencyOf;

  prepareApply(command: Command, at: LogPosition): boolean {
    const state = this.changed;
    // A snapshot may have replaced the state in the middle of a command.
    if (this.#begun?.state !== state)
      this.#begun = { state, steps: state.applyInSteps(command, at), result: undefined };
    const step = this.#begun.steps.next();
    if (step.done) this.#begun.result = step.value;
    return step.done === true;
  }

  apply(command: Command, at: LogPosition): Result {
    const [state, begun] = [this.changed, this.#begun];
    this.#begun = undefined;
    const result = begun?.state === state ? (begun.result ?? finish(begun.steps)) : state.apply(command, at);
    this.applied(at);
    return result;
  }

  protected applied(at: LogPosition): void {
    this.onChange(at);
  }

  query(query: Query): Result {
    return this.state.read(query);
  }

  digest(): number {
    return this.state.keyspace.digest;
  }

  snapshot(): Iterable<Uint8Array> {
    return writeSnapshot(this.state, this.pause);
  }

  /** From now on, a snapshot of the keyspace contains all finished batches of commands, whenever it is taken. */
  commitEachBatch(): void {}

  /** Deletes the stored state, and calls `destroyLog` to delete the log. */
  destroy(destroyLog: () => Promise<void>): Promise<void> {
    return destroyLog();
  }
}

/** Keeps the state in memory. */
export class Machine extends StoreMachine implements StateMachine<Command, Result, Query, Result> {
  readonly restoresInPieces = true;
  readonly #limits: StateLimits;
  #state: State;

  constructor(limits: StateLimits = stateLimits, group?: number) {
    super(group);
    this.#limits = limits;
    this.#state = new State(limits, group);
  }

  get state(): State {
    return this.#state;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const state = new State(this.#limits, this.shard);
    await readSnapshot(chunks, state, this.pause);
    this.#replace(state);
  }

  /** Fills the state with existing keys, which keep their revisions. The next change gets a revision after `revision`. */
  begin(revision: number, keys: Iterable<KeyValue>): void {
    const state = new State(this.#limits, this.shard);
    state.keyspace.begin(revision, 0);
    for (const key of keys) state.keyspace.add(key);
    this.#replace(state);
  }

  #replace(state: State): void {
    this.#state = state;
    this.onChange();
  }
}

function statedVersion(command: Command): number {
  return command.version ?? (isOfVersion2(command) ? 2 : 0);
}

/** The commands of shards have at least version 1. */
function shardsVersion(command: Command): number {
  switch (command.type) {
    case "transaction":
      return command.after === undefined ? 0 : 1;
    case "grant":
      return command.lease === undefined ? 0 : 1;
    case "advance":
    case "give":
    case "take":
    case "forget":
      return 1;
    default:
      return 0;
  }
}

/** A revocation must not overtake a put with its lease. The store's own upkeep goes on during overload. */
function urgencyOf(command: Command | Batch): Urgency | undefined {
  if (command.type === "renew") return "first";
  // A grant with a number extends a new lease to another shard.
  const isNewWork =
    command.type === "transaction" ||
    command.type === "batch" ||
    (command.type === "grant" && !command.lease);
  return isNewWork ? undefined : "in-order";
}
