import type { Cancel, Clock } from "@coterie/ports";
import type { Replica } from "@coterie/state-machine";
import { logStart, type Position, positionOf } from "../../core/log.ts";
import { StoppedError } from "../../errors.ts";
import { type Entry, EntryKind } from "../../gen/log.ts";
import { inPieces, withPauses } from "../../long-tasks.ts";
import type { LogErrors } from "../../protocol.ts";
import type { StateGate } from "./state-gate.ts";

type AnyReplica = Replica<never, unknown, never, unknown>;

/** Yield to the event loop after applying for this long, so that a node with a backlog does not appear to have failed. */
const turnMs = 5;
/** A slice with this many entries takes longer than the turn of the event loop that it costs to postpone it. */
const postponedMin = 8;

export interface ApplierParts {
  readonly errors: LogErrors;
  readonly clock: Clock;
  readonly replica: AnyReplica;
  /** Keeps queries away while the state changes. */
  readonly gate?: StateGate;
  /** Whether a caller on this member waits for the result of a command. Default: true. */
  readonly isAwaited?: () => boolean;
  /** Called before a command that raises the version of the log. Throws if the state machine is too old for it. */
  readonly raise?: (version: number) => void;
  /** Called when an entry is applied. Commands have an outcome. */
  readonly applied: (entry: Entry, outcome?: ReturnType<AnyReplica["apply"]>) => void;
  /** Called after `applied`, while reads are withheld. The next entry waits for the result. */
  readonly check?: (entry: Entry) => Promise<void> | undefined;
  /** A state on disk is stored only once this returns undefined. It is called again after its promise has resolved. */
  readonly beforeStore?: (() => Promise<void> | undefined) | undefined;
  /** Called when everything up to this index is applied, and stored if the state machine is on disk. */
  readonly done: (index: number) => void;
  /** Called when applying has failed. `entry`: the entry on which the state machine threw an error. */
  readonly failed: (error: Error, entry?: Entry) => void;
}

/**
 * Applies committed entries in order and in slices, and releases reads once their index is applied. Must not receive entries
 * while a snapshot is being restored.
 */
export class Applier {
  readonly #parts: ApplierParts;
  #position: Position;
  #slice: readonly Entry[] = [];
  /** How many entries of the slice are applied. */
  #count = 0;
  /** The entry that the state machine is applying. */
  #applying: Entry | undefined;
  /** The time spent applying entries since the last yield to the event loop. */
  #spentMs = 0;
  #cancel: Cancel = () => {};
  #restoring: Promise<unknown> | null = null;
  /** Set while a state machine on disk stores the applied changes. No entries are applied in the meantime. */
  #storing: Promise<void> | null = null;
  /** Callbacks that are waiting until all applied changes are stored. */
  #whenStored: (() => void)[] = [];
  /** Counts the requests to restore a snapshot. */
  #restores = 0;
  #isSuspended = false;
  #closed = false;
  readonly #closing: AbortController = new AbortController();
  /** Ordered by index. */
  readonly #reads: { readonly index: number; readonly answer: () => void }[] = [];

  /** `position`: the log position of the replica's state. */
  constructor(parts: ApplierParts, position: Position) {
    this.#parts = parts;
    this.#position = position;
  }

  /** The last applied position. */
  get position(): Position {
    return this.#position;
  }

  #demand(holds: boolean, what: string): void {
    if (!holds) throw new this.#parts.errors.InvariantError(what);
  }

  /** Applies the next slice. The previous slice must be complete. */
  apply(entries: readonly Entry[]): void {
    this.#demand(!this.#restoring, "entries are applied while a snapshot is being restored");
    this.#demand(!this.#storing, "entries are applied while earlier changes are being stored");
    this.#slice = entries;
    this.#count = 0;
    const { clock, isAwaited } = this.#parts;
    if (entries.length < postponedMin || this.#reads.length > 0 || isAwaited?.() !== false)
      return this.#goOn();
    // Other members wait for the messages and the sync that start at the end of this turn. So the slice begins in the next turn.
    this.#cancel = clock.wake(clock.now(), () => this.#yield());
  }

  #goOn(): void {
    const { clock, replica, failed, gate } = this.#parts;
    const queries = gate?.lock();
    if (queries) return this.#goOnAfter(queries);
    const began = clock.now();
    let storing: void | Promise<void>;
    this.#applying = undefined;
    try {
      while (this.#count < this.#slice.length) {
        if (this.#spentMs + clock.now() - began >= turnMs && !replica.pending) return this.#yield();
        const entry = this.#slice[this.#count++]!;
        if (!this.#one(entry)) return this.#yieldWithin(began);
        const checking = this.#isSuspended ? this.#parts.check?.(entry) : undefined;
        if (checking) return this.#goOnAfter(checking);
      }
      // The state machine has reported damage.
      if (this.#restoring) return;
      const noting = this.#parts.beforeStore?.();
      if (noting) return this.#goOnAfter(noting);
      storing = replica.store(this.#position);
      this.#spentMs += clock.now() - began;
      this.#answerReads();
    } catch (error) {
      return failed(error as Error, this.#applying);
    }
    this.#slice = [];
    this.#count = 0;
    // The state machine has reported a fault while it stored.
    if (this.#restoring) this.#restoring = Promise.allSettled([this.#restoring, storing]);
    else if (storing) this.#await(storing);
    else this.#sliceDone();
  }

  /** The time since `began` counts as work, because promises may settle without a turn of the event loop. */
  #goOnAfter(promise: Promise<void>, began?: number): void {
    const { clock, failed } = this.#parts;
    let isDropped = false;
    this.#cancel = () => {
      isDropped = true;
    };
    const goOn = (): void => {
      if (began !== undefined) this.#spentMs += clock.now() - began;
      if (!isDropped) this.#goOn();
    };
    promise.then(goOn).catch(failed);
  }

  #unlock(): void {
    if (!this.isRestoring) this.#parts.gate?.unlock();
  }

  #await(storing: Promise<void>): void {
    // An asynchronous query could miss changes that are on their way from memory to the database.
    if (!this.#parts.gate?.isAsync) this.#unlock();
    const awaited = storing.then(() => {
      if (this.#storing === awaited) this.#storing = null;
      // If a snapshot is waiting, it will replace this state.
      if (!this.#closed && !this.#restoring) this.#sliceDone();
    });
    this.#storing = awaited;
    awaited.catch(this.#parts.failed);
  }

  #sliceDone(): void {
    this.#unlock();
    if (this.#whenStored.length > 0) for (const take of this.#whenStored.splice(0)) take();
    this.#parts.done(this.#position.index);
  }

  get isIdle(): boolean {
    return this.#slice.length === 0 && !this.#storing && !this.#restoring;
  }

  /** Calls `take` once the state machine has stored all applied changes, and before it applies more entries. */
  whenStored(take: () => void): void {
    if (!this.isIdle && !this.#isSuspended) this.#whenStored.push(take);
    else take();
  }

  /**
   * Stops using the state, which must then be replaced by `restore` or `clear`. Reads wait until `resume`. `whenStored` calls its
   * callbacks at once, so they must check `isSuspended`.
   */
  suspend(): void {
    this.#isSuspended = true;
    void this.#parts.gate?.lock();
    this.#dropSlice();
    this.#restores++;
    this.#restoring = Promise.allSettled([this.#restoring, this.#storing]);
    this.#storing = null;
    for (const take of this.#whenStored.splice(0)) take();
  }

  /** Keeps reads and snapshots away from the state until `resume`, while entries are applied. */
  withhold(): void {
    this.#isSuspended = true;
  }

  resume(): void {
    this.#isSuspended = false;
    this.#unlock();
    this.#answerReads();
  }

  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  #yield(): void {
    const { clock, gate } = this.#parts;
    this.#spentMs = 0;
    this.#cancel = clock.wake(clock.now(), () => this.#goOn());
    if (this.isRestoring) return;
    if (gate?.isAsync) this.#answerReads();
    gate?.share();
  }

  /** Continues a long or asynchronous command later, unless the command has found damage. */
  #yieldWithin(began: number): void {
    const { pending } = this.#parts.replica;
    if (pending) this.#parts.gate?.watch(pending, this.#position.index + 1);
    if (this.#restoring || this.#closed) return;
    this.#count--;
    if (pending) this.#goOnAfter(pending, began);
    else this.#yield();
  }

  /** Returns false if the entry needs another step. */
  #one(entry: Entry): boolean {
    const { replica, applied } = this.#parts;
    if (entry.index !== this.#position.index + 1)
      throw new this.#parts.errors.InvariantError(
        `entry ${entry.index} is applied after ${this.#position.index}`,
      );
    if (entry.version !== undefined) this.#parts.raise?.(entry.version);
    const [before, isCommand] = [this.#position, entry.kind === EntryKind.COMMAND];
    this.#position = entry;
    this.#applying = isCommand ? entry : undefined;
    const outcome = isCommand ? replica.step(entry.data, entry) : undefined;
    this.#applying = undefined;
    if (isCommand && !outcome) this.#position = before;
    else applied(entry, outcome);
    return !isCommand || outcome !== undefined;
  }

  /**
   * Replaces the state with a snapshot, which includes all entries that were not applied yet. Resolves with false if a later
   * snapshot has superseded this one. Rejects if the snapshot cannot be read.
   */
  restore(to: Position, read: () => AsyncIterable<Uint8Array>): Promise<boolean> {
    const position = positionOf(to);
    const { signal } = this.#closing;
    return this.replace(async () => {
      await this.#parts.replica.restore(this.#whileOpen(read()), position, signal);
      return position;
    });
  }

  /** Like `restore`, but returns to the state before the first entry. */
  clear(): Promise<boolean> {
    return this.replace(() => this.#parts.replica.clear().then(() => logStart));
  }

  /** Like `restore`, with a function that replaces the state and resolves with its position. */
  replace(replace: () => Promise<Position>): Promise<boolean> {
    this.#dropSlice();
    const { gate, replica } = this.#parts;
    const queries = gate?.lock();
    const before = this.#restoring ?? this.#storing ?? Promise.resolve();
    const turn = ++this.#restores;
    const isLast = (): boolean => turn === this.#restores && !this.#closed;
    const restore = async (): Promise<boolean> => {
      if (queries || replica.pending) await Promise.all([queries, replica.pending]);
      // The file of a superseded snapshot may have been deleted.
      if (!isLast()) return false;
      const position = await replace();
      if (!isLast()) return false;
      this.#position = position;
      this.#restoring = null;
      this.#answerReads();
      this.#sliceDone();
      return true;
    };
    const restoring = before.then(restore);
    this.#restoring = restoring;
    return restoring;
  }

  async *#whileOpen(chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
    for await (const chunk of withPauses(this.#parts.clock, inPieces(chunks))) {
      if (this.#closed) throw new StoppedError(false);
      yield chunk;
    }
  }

  get isRestoring(): boolean {
    return this.#restoring !== null || this.#isSuspended;
  }

  /** Calls `answer` once everything up to `index` is applied. */
  whenApplied(index: number, answer: () => void): void {
    if (index <= this.#position.index && !this.isRestoring) return answer();
    let at = this.#reads.length;
    while (at > 0 && this.#reads[at - 1]!.index > index) at--;
    this.#reads.splice(at, 0, { index, answer });
  }

  #answerReads(): void {
    if (this.#isSuspended) return;
    let count = 0;
    while (count < this.#reads.length && this.#reads[count]!.index <= this.#position.index) count++;
    if (count > 0) for (const { answer } of this.#reads.splice(0, count)) answer();
  }

  #dropSlice(): void {
    this.#cancel();
    this.#slice = [];
    this.#count = 0;
  }

  /** Stops applying. Resolves once the state machine is idle. */
  async close(): Promise<void> {
    this.#closed = true;
    if (this.#restoring) this.#closing.abort(new StoppedError(false));
    this.#dropSlice();
    const { gate, replica } = this.#parts;
    if (replica.pending && (await gate?.finish(replica.pending)) === false) return;
    await this.#restoring?.catch(() => {});
    await this.#storing?.catch(() => {});
  }
}
