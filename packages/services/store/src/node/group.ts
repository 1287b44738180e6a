import {
  type FollowedLog,
  type FollowedMember,
  type LogStatus,
  type ProposeOptions,
  type ReadOptions,
  StoppedError,
} from "@coterie/log-engine";
import { type Changeable, isChangeable } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { LogClock, rethrowAfter } from "@coterie/service-kit/internal";
import { ifAvailable, isUnavailable } from "@coterie/service-kit/internal/disk";
import type { LogPosition } from "@coterie/state-machine";
import type { Command, Query, Result } from "../core/commands.ts";
import { contains, type KeyRange } from "../core/key-range.ts";
import { plain } from "../core/keyspace/versions.ts";
import type { StoreMachine } from "../core/machine.ts";
import type { State } from "../core/state.ts";
import type { Base, Position } from "./base.ts";
import { Floor, type FloorParts } from "./floor.ts";
import { RecentRevisions } from "./recent-revisions.ts";
import { type FollowOptions, GroupPosition } from "./watches/group-position.ts";
import { SleepingWatches } from "./watches/sleeping-watches.ts";

export type StoreLog = FollowedLog<Command, Result, Query, Result>;

export interface GroupParts extends FloorParts {
  /** The option of the log, if it was set. */
  readonly commandBytesMax?: number | undefined;
  /** Whether this node forwards writes whose order matters. Later writes would overtake one that waits for a silent member. */
  readonly endsAtSilence?: boolean;
  /** Serves nodes without a vote. */
  readonly followers?: FollowedMember<unknown>["followers"];
}

/** A replicated group, with this node's copy of its state. */
export class Group implements Base {
  readonly #machine: StoreMachine;
  readonly log: StoreLog;
  readonly commandBytesMax?: number | undefined;
  readonly #followers: GroupParts["followers"];
  readonly #endsAtSilence: boolean;
  #isDraining = false;
  readonly #floor: Floor;
  readonly #logClock: LogClock<Command>;
  readonly sleeping: SleepingWatches = new SleepingWatches(() => this.state.keyspace);
  readonly recent: RecentRevisions;

  constructor(host: Host, parts: GroupParts, onChange: (at?: LogPosition) => void) {
    const { machine, log, followers, commandBytesMax, endsAtSilence = false } = parts;
    this.#machine = machine;
    this.log = log;
    this.commandBytesMax = commandBytesMax;
    this.#followers = followers;
    this.#endsAtSilence = endsAtSilence;
    this.#logClock = new LogClock<Command>(host, log, { type: "tick" }, () => {
      const { leases, time } = this.state;
      return { time, nextDue: leases.first?.deadline ?? Number.POSITIVE_INFINITY };
    });
    this.#floor = new Floor(host.clock, parts);
    this.recent = new RecentRevisions(host.clock);
    this.recent.add(this.revision);
    machine.onChange = (at) => {
      this.#logClock.onChange();
      this.recent.add(this.revision);
      this.sleeping.onChange(at === undefined);
      this.#floor.onChange();
      onChange(at);
    };
  }

  async fullness(): Promise<number> {
    return this.state.bytes / this.state.bytesMax;
  }

  /** The group's state. A restored snapshot replaces this object. */
  get state(): State {
    return this.#machine.state;
  }

  /** The log, if it supports membership changes. */
  get changeable(): Changeable | undefined {
    return isChangeable(this.log) ? this.log : undefined;
  }

  /** Whether this member sends the calls of other nodes elsewhere, because it is about to be removed. */
  get isDraining(): boolean {
    return this.#isDraining;
  }

  set isDraining(isDraining: boolean) {
    this.#isDraining = isDraining;
    if (this.#followers) this.#followers.isDraining = isDraining;
  }

  get revision(): number {
    return this.state.keyspace.revision;
  }

  /** Call this before you take snapshots of the keyspace directly. A state on disk is then written more often. */
  allowSnapshots(): void {
    this.#machine.commitEachBatch();
  }

  propose(command: Command, wait: Wait = {}): Promise<Result> {
    if (command.type === "compact") return this.#compact(command, wait);
    return this.submit(command, this.#endsAtSilence ? { ...wait, endsAtSilence: true } : wait);
  }

  /** Passes a command to the log as it is, once the group has its floor. */
  submit(command: Command, options: ProposeOptions = {}): Promise<Result> {
    return this.#floor.after(options, (left) => this.log.propose(command, left));
  }

  /** Compacts in several steps if there is much to discard. */
  async #compact(command: Extract<Command, { type: "compact" }>, wait: Wait): Promise<Result> {
    let steps = 0;
    try {
      for (; ; steps++) {
        // A revision that may not exist yet is refused as a whole, so no step must come before it.
        const isKnown = command.revision <= this.revision;
        const rest = isKnown
          ? await this.inspect(({ keyspace }) => keyspace.firstStepTo(command.revision), wait)
          : undefined;
        const result = await this.submit({ ...command, revision: rest ?? command.revision }, wait);
        // If another node has already compacted further, an intermediate step is refused. This does not matter.
        if (rest === undefined) return result;
      }
    } catch (error) {
      rethrowAfter(steps, error);
    }
  }

  /** Reads the state directly. If a state on disk is being repaired or replaced, waits for the new state. */
  async inspect<Answer>(read: (state: State) => Answer, wait: Wait = {}): Promise<Answer> {
    for (;;) {
      try {
        return read(this.state);
      } catch (error) {
        if (!isUnavailable(error)) throw error;
      }
      await this.log.barrier(wait);
    }
  }

  read(query: Query, options: ReadOptions = {}): Promise<Result> {
    return this.log.read(query, options);
  }

  follow(keys: KeyRange, after: number = this.revision, options: FollowOptions = {}): GroupPosition {
    return new GroupPosition(this.sleeping, keys, after, options);
  }

  /** Like `follow`, but also returns the changes of the compacted revision, without their previous versions. */
  followFromCompacted(keys: KeyRange, after: number): Position {
    let inner = this.follow(keys, after, { isWhole: true });
    return {
      get revision() {
        return inner.revision;
      },
      sleep: (wake) => inner.sleep(wake),
      next: () => {
        const { keyspace } = this.state;
        const { compacted } = keyspace;
        if (inner.revision !== compacted - 1) return inner.next();
        const atCompacted = ifAvailable(() => keyspace.atCompacted ?? null);
        if (atCompacted === undefined) return undefined;
        if (atCompacted === null) return inner.next();
        inner = this.follow(keys, compacted, { isWhole: true });
        const changes = atCompacted.filter(({ key }) => contains(keys, key));
        return {
          revision: compacted,
          changes: changes.map((change) => ({ ...plain(change), previous: null })),
        };
      },
    };
  }

  status(): LogStatus {
    return this.log.status();
  }

  metrics(): Readonly<Record<string, number>> {
    const { keyspace, leases } = this.state;
    return {
      ...this.log.metrics(),
      store_revision: keyspace.revision,
      store_compacted_revision: keyspace.compacted,
      store_keys: keyspace.size,
      store_bytes: keyspace.bytes,
      store_bytes_max: this.state.bytesMax,
      store_history_bytes: keyspace.historyBytes,
      store_leases: leases.size,
    };
  }

  #close(): void {
    this.#floor.close(() => new StoppedError(false));
    this.#logClock.close();
    this.#followers?.[Symbol.dispose]();
  }

  /** Closes the group, and deletes its files on this node if the log supports this. */
  async destroy(): Promise<void> {
    const { changeable } = this;
    if (!changeable?.destroy) return this[Symbol.asyncDispose]();
    this.#close();
    await this.#machine.destroy(() => changeable.destroy!({ rejoins: true }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#followers?.drain?.();
    this.#close();
    await this.log[Symbol.asyncDispose]();
  }
}
