import { linked, sizeOf, type Version } from "../../core/keyspace/versions.ts";
import { CompactedError } from "../../errors.ts";
import type { Change, Watch } from "../../store.ts";
import type { Position, Step } from "../base.ts";
import type { ChangeFeed } from "./change-feed.ts";

/** Checks the first revision of a watch. Resolves when the signal is aborted. */
type CheckStart = (signal: AbortSignal) => Promise<void>;

/** Replaces a position that has been compacted. Undefined if the watch may have missed a change. */
type Resume = (after: number, signal: AbortSignal) => Promise<Position | undefined>;

/** A watch creates the changes of a large revision in batches of this size. */
const batchMax = 500;
/** A watch reads this much of a revision before it returns a change. So compaction interrupts only larger revisions. */
const heldBytesMax = 16 * 2 ** 20;

/** Ends several watches with one error. Knows only those whose readers wait, so an abandoned watch needs no cleanup. */
export class WatchSet {
  readonly waiting: Set<AbortController> = new Set();
  error: Error | undefined;

  end(error: Error): void {
    this.error = error;
    for (const ended of this.waiting) ended.abort();
  }
}

/**
 * A watch is a position in the store's history, which advances as the caller reads. So a slow reader needs no buffer. All
 * members have the same history, so leader changes and restored snapshots do not affect a watch.
 */
export class Watcher implements Watch {
  readonly #feed: ChangeFeed;
  readonly #set: WatchSet;
  #position: Position;
  readonly #resume: Resume | undefined;
  readonly #ended: AbortController = new AbortController();
  readonly #signal: AbortSignal | undefined;
  readonly #batches: AsyncGenerator<readonly Change[], undefined, undefined>;
  /** The changes of one revision. The first `#returned` changes have already been returned. */
  #batch: readonly Change[] = [];
  #returned = 0;
  /** The number of calls that wait for earlier calls. */
  #waiting = 0;
  #last: Promise<unknown> = Promise.resolve();
  /** Undefined while the reader waits. The position then tells the revision. */
  #revision: number | undefined;

  constructor(
    feed: ChangeFeed,
    set: WatchSet,
    position: Position,
    signal: AbortSignal | undefined,
    checkStart?: CheckStart,
    resume?: Resume,
  ) {
    this.#resume = resume;
    this.#feed = feed;
    this.#set = set;
    this.#position = position;
    this.#signal = signal;
    this.#batches = this.#read(signal ? [signal, this.#ended.signal] : [this.#ended.signal], checkStart);
  }

  /** All changes up to this revision were returned. */
  get revision(): number {
    return this.#revision ?? this.#position.revision;
  }

  async *#read(
    signals: AbortSignal[],
    checkStart: CheckStart | undefined,
  ): AsyncGenerator<readonly Change[], undefined, undefined> {
    if (checkStart) await checkStart(AbortSignal.any(signals));
    const held: Version[] = [];
    let heldBytes = 0;
    while (!this.#ended.signal.aborted) {
      this.#signal?.throwIfAborted();
      this.#feed.check();
      this.#revision = this.#position.revision;
      let step: Step | undefined;
      try {
        step = this.#position.next();
      } catch (error) {
        if (!(error instanceof CompactedError)) throw error;
        const resumed = await this.#resume?.(this.#revision, AbortSignal.any(signals));
        if (!resumed) throw error;
        this.#position = resumed;
        continue;
      }
      if (step === undefined) {
        this.#revision = undefined;
        await this.#feed.nextFor(this.#position, signals);
        continue;
      }
      const { revision, changes, isPartial, work = changes.length } = step;
      if (isPartial || held.length > 0) {
        for (const change of changes) {
          held.push(change);
          heldBytes += sizeOf(change) + (change.previous ? sizeOf(change.previous) : 0);
        }
        if (!isPartial || heldBytes > heldBytesMax) {
          // Only the next piece shows whether the last change ends the revision.
          const ready = held.splice(0, held.length - (isPartial ? 1 : 0));
          heldBytes = 0;
          yield* this.#batchesOf(ready, isPartial === true);
        }
      } else if (changes.length > batchMax) yield* this.#batchesOf(changes, false);
      else if (changes.length > 0) yield this.#feed.changesOf(changes);
      else this.#revision = revision;
      const turn = this.#feed.turn(Math.max(1, work));
      if (turn) await turn;
    }
    if (this.#set.error) throw this.#signal?.aborted ? this.#signal.reason : this.#set.error;
    return undefined;
  }

  async *#batchesOf(versions: readonly Version[], more: boolean): AsyncIterable<readonly Change[]> {
    // Compaction may remove the links to the previous versions in the meantime.
    const previous = versions.map((version) => version.previous);
    for (let at = 0; at < versions.length && !this.#ended.signal.aborted; at += batchMax) {
      this.#signal?.throwIfAborted();
      const batch = versions.slice(at, at + batchMax).map((version, i) => linked(version, previous[at + i]!));
      yield this.#feed.changesOf(batch, more || at + batchMax < versions.length);
      await this.#feed.turn(batch.length);
    }
  }

  next(): Promise<IteratorResult<Change, undefined>> {
    // There can be many watches, and most changes are available immediately. So each of these changes costs only one promise.
    const change = this.#waiting === 0 ? this.#take() : undefined;
    if (change) return Promise.resolve({ value: change, done: false });
    if (this.#set.error) this.#ended.abort();
    if (this.#waiting++ === 0) this.#set.waiting.add(this.#ended);
    const next = this.#last
      .then(() => this.#nextBatch())
      .finally(() => --this.#waiting === 0 && this.#set.waiting.delete(this.#ended));
    this.#last = next.catch(() => {});
    return next;
  }

  #take(): Change | undefined {
    if (this.#returned === this.#batch.length || this.#ended.signal.aborted || this.#signal?.aborted)
      return undefined;
    const change = this.#batch[this.#returned++]!;
    if (!change.more) this.#revision = change.revision;
    return change;
  }

  async #nextBatch(): Promise<IteratorResult<Change, undefined>> {
    for (;;) {
      const change = this.#take();
      if (change) return { value: change, done: false };
      const { value, done } = await this.#batches.next();
      if (done) return { value: undefined, done: true };
      this.#batch = value;
      this.#returned = 0;
    }
  }

  async return(): Promise<IteratorResult<Change, undefined>> {
    // Without this call, the generator would wait for the next change before it ends.
    this.#ended.abort();
    await this.#batches.return(undefined);
    return { value: undefined, done: true };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }
}
