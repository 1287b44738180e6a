import { presumeVersion } from "@coterie/log-engine";
import {
  type ByteCodec,
  type LogPosition,
  SnapshotReader,
  type StateMachine,
  type Urgency,
} from "@coterie/state-machine";
import {
  type Done,
  type KeyValue,
  Machine,
  type Query,
  type Result,
  type StateLimits,
  type Command as StoreCommand,
  stateLimits,
  storeFloor,
} from "@coterie/store/internal/face";
import { Command, type Fill, Outcome } from "../gen/store.ts";
import { readEntries, readHeader, type SnapshotState, writeSnapshot } from "./snapshot.ts";
import { entriesOf, entryIn, outcomeOf, transactionOf } from "./store-codec.ts";

/** No API reads earlier revisions. The history is only needed for listings that are read in several pages. */
export const storeLimits: StateLimits = {
  ...stateLimits,
  history: { revisionsMax: 10_000, bytesMax: 2 ** 26 },
};

/**
 * The version of this state machine that introduced a command. The log accepts a command only once all members have its version.
 * The store's own command versions are added to the version of `move`.
 */
const versions = { fill: 1, together: 2, move: 3 } as const;

/**
 * Added to the revision of a backup when it is restored. The original cluster may have continued after the backup. If this
 * cluster assigned the same revisions to other writes, a condition on such a revision could hold by accident.
 */
export const revisionsSkipped = 1_000_000_000;

/** Migrates the keys to the store. Has no effect if they are already there, or during a restore. */
export const move: Command = { kind: { $case: "move", value: {} } };

/** What the store returns for keys that another group owns. */
const elsewhere: Result = { refused: "elsewhere" };
const moved: Outcome = { kind: { $case: "moved", value: {} } };
const refused: Outcome = { kind: { $case: "refused", value: { revision: 0 } } };
const noRestore = { restore: "", part: 0, restored: false };

/**
 * The state machine of the first group. A log or a restore begins with the keys in this state machine. Then one command (`move`)
 * migrates them to `@coterie/store`. Stored logs may also have `put`, `remove` and `together` commands before that.
 */
export class StoreMigration implements StateMachine<Command | StoreCommand, Outcome | Result, Query, Result> {
  readonly version: number;
  readonly commands: ByteCodec<Command | StoreCommand>;
  readonly results: ByteCodec<Outcome | Result>;
  readonly #machine: Machine;
  readonly #store: StateMachine<StoreCommand, Result, Query, Result>;
  /** The keys before the migration. No size limit: stored `put` commands had none, and must replay with the same results. */
  readonly #before = new Machine({ ...storeLimits, bytesMax: Number.POSITIVE_INFINITY });
  /** The latest restore's id, the number of its next part, and whether the restore is complete. */
  #restore: Pick<SnapshotState, "restore" | "part" | "restored"> = noRestore;
  /** Whether the keys have been migrated to the store. */
  isDone = false;

  /** `store` is the state machine that `@coterie/store` passes to a log: `machine`, possibly wrapped. */
  constructor(machine: Machine, store: StateMachine<StoreCommand, Result, Query, Result>) {
    this.#machine = machine;
    this.#store = store;
    this.#before.begin(0, []);
    this.version = versions.move + (store.version ?? 0);
    // The log sees only this state machine, so the store's floor must be presumed again.
    presumeVersion(this, versions.move + storeFloor);
    if (machine.shard !== undefined) presumeVersion(this, () => versions.move + storeFloor + 1);
    this.commands = {
      encode: (command) => Command.encode(this.#stored(command)).finish(),
      decode: (bytes) => Command.decode(bytes),
    };
    this.results = {
      encode: (result) =>
        Outcome.encode(
          "kind" in result ? result : { kind: { $case: "stored", value: store.results.encode(result) } },
        ).finish(),
      decode: (bytes) => {
        const outcome = Outcome.decode(bytes);
        return outcome.kind?.$case === "stored" ? store.results.decode(outcome.kind.value) : outcome;
      },
    };
  }

  /** Converts a command to the form in which the log stores it. */
  #stored(command: Command | StoreCommand): Command {
    if (!("type" in command)) return command;
    const value = {
      command: this.#store.commands.encode(command),
      version: this.#store.versionOf?.(command) ?? 0,
    };
    return { kind: { $case: "stored", value } };
  }

  /** Whether a backup is being restored. Until the last part has arrived, keys can be neither read nor written. */
  get isRestoring(): boolean {
    return this.#restore.restore !== "" && !this.#restore.restored;
  }

  /** The state machine that currently stores the keys. */
  get machine(): Machine {
    return this.isDone ? this.#machine : this.#before;
  }

  urgencyOf(command: Command | StoreCommand): Urgency | undefined {
    const { kind } = this.#stored(command);
    if (kind?.$case !== "stored") return undefined;
    return this.#store.urgencyOf?.(this.#store.commands.decode(kind.value.command));
  }

  versionOf(command: Command | StoreCommand): number {
    const { kind } = this.#stored(command);
    if (kind?.$case === "stored") return versions.move + kind.value.version;
    return (versions as Readonly<Record<string, number>>)[kind?.$case ?? ""] ?? 0;
  }

  apply(command: Command | StoreCommand, at: LogPosition): Outcome | Result {
    const { kind } = this.#stored(command);
    switch (kind?.$case) {
      case "stored":
        if (!this.isDone) return elsewhere;
        return this.#store.apply(this.#store.commands.decode(kind.value.command), at);
      case "fill":
        return this.#fill(kind.value);
      default:
        if (this.isDone) return moved;
        if (this.isRestoring) return { kind: { $case: "restoring", value: {} } };
        return kind?.$case === "move" ? this.#migrate() : this.#change({ kind }, at);
    }
  }

  #migrate(): Outcome {
    const { revision } = this.#before.state.keyspace;
    // Members that loaded a snapshot do not know how often each key was written, so all members restart the count.
    const keys = this.#keys().map(
      ({ key, value, revision: at }): KeyValue => ({
        key,
        value,
        created: at,
        revision: at,
        version: 1,
        lease: 0,
      }),
    );
    this.#machine.begin(revision, keys);
    this.#before.begin(revision, []);
    this.isDone = true;
    return moved;
  }

  /** Replays a stored `put`, `remove` or `together`. An unknown command changes nothing. */
  #change(command: Command, at: LogPosition): Outcome {
    const { kind } = command;
    if (kind === undefined) return { kind };
    const transaction = transactionOf(command);
    if (kind.$case !== "together") return outcomeOf(command, this.#before.apply(transaction, at) as Done);
    // Each change gets its own revision. The changes have different keys, so all conditions can be checked first.
    const checked = this.#before.apply({ ...transaction, do: [] }, at) as Done;
    if (!checked.succeeded) return outcomeOf(command, checked);
    const outcomes = kind.value.commands.map((one) => this.#change(one, at));
    return { kind: { $case: "done", value: { outcomes } } };
  }

  /** Applies the parts of a backup in order; a repeated part changes nothing. A restore begins only in an empty store. */
  #fill({ restore, part, entries, revision, last, dropped }: Fill): Outcome {
    const isKnown = restore === this.#restore.restore;
    if (dropped) {
      if (isKnown && this.isRestoring) {
        this.#before.begin(this.#before.state.keyspace.revision, []);
        this.#restore = noRestore;
      }
    } else if (!isKnown || (part >= this.#restore.part && !this.#restore.restored)) {
      const { keyspace, reach } = this.machine.state;
      // If keys have ever moved to other groups (`reach`), those groups may still have keys, which this group cannot check.
      const isEmpty = this.isRestoring || (keyspace.size === 0 && reach === 0);
      if (part === 0 ? !isEmpty : !isKnown || part > this.#restore.part) return refused;
      if (part === 0) {
        this.#before.begin(keyspace.revision, []);
        this.isDone = false;
      }
      this.#restore = { restore, part: part + 1, restored: last };
      for (const entry of entries) this.#before.state.keyspace.add(entryIn(entry));
      if (last) this.#before.state.keyspace.advance(revision + revisionsSkipped);
    }
    return { kind: { $case: "filled", value: { entries: this.#before.state.keyspace.size } } };
  }

  query(query: Query): Result {
    return (this.isDone ? this.#store : this.#before).query(query);
  }

  digest(): string | number {
    return (this.isDone && this.#store.digest?.()) || 0;
  }

  /** The keys that have not been migrated to the store. */
  #keys(): KeyValue[] {
    return [...this.#before.state.keyspace.in({ from: "", to: null })];
  }

  snapshot(): Iterable<Uint8Array> | AsyncIterable<Uint8Array> {
    const state = { revision: this.#before.state.keyspace.revision, ...this.#restore, moved: this.isDone };
    const keys = this.#keys();
    const before = writeSnapshot(state, keys.length, entriesOf(keys));
    return this.isDone ? concatenated(before, this.#store.snapshot()) : before;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = new SnapshotReader(chunks);
    const header = await readHeader(reader);
    if (header.moved) await this.#store.restore(reader.rest());
    const entries = header.moved ? [] : await readEntries(header, reader);
    this.#before.begin(header.revision, entries.map(entryIn));
    this.#restore = { restore: header.restore, part: header.part, restored: header.restored };
    this.isDone = header.moved;
  }
}

async function* concatenated(
  ...parts: readonly (Iterable<Uint8Array> | AsyncIterable<Uint8Array>)[]
): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield* part;
}
