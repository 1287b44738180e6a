import type { Clock } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { textOf } from "../../bytes.ts";
import { fromLatin1 } from "../../core/encoding/codec.ts";
import type { KeyValue, Version } from "../../core/keyspace/versions.ts";
import { Entry } from "../../entry.ts";
import type { Change } from "../../store.ts";
import type { Position } from "../base.ts";

const cachedMax = 1_000;
/** All watches together handle about this many changes in one turn of the event loop. */
const turnWork = 1_000;

/** Wakes waiting watches when something has changed, and creates each change object once for all watches. */
export class ChangeFeed extends ChangeWaiter {
  readonly #revisions: Map<readonly Version[], readonly Change[]> = new Map();
  readonly #last: Map<Version, Change> = new Map();
  readonly #others: Map<Version, Change> = new Map();
  readonly #sleeping: Set<() => void> = new Set();
  readonly #clock: Clock;
  #work = 0;
  /** The watches that wait for a later turn of the event loop, in order, with their work. */
  readonly #queued: Map<() => void, number> = new Map();

  constructor(clock: Clock) {
    super(clock);
    this.#clock = clock;
  }

  /** Counts the work of a watch. Returns a promise if the watch must let the event loop turn before it goes on. */
  turn(work: number): Promise<void> | undefined {
    this.#work += work;
    if (this.#work <= turnWork) return undefined;
    if (this.#queued.size === 0) this.#planTurn();
    return new Promise((resolve) => this.#queued.set(resolve, work));
  }

  #planTurn(): void {
    this.#clock.wake(this.#clock.now(), () => {
      this.#work = 0;
      let released = 0;
      for (const [resolve, work] of this.#queued) {
        if (released >= turnWork) return this.#planTurn();
        released += work;
        this.#queued.delete(resolve);
        resolve();
      }
    });
  }

  override get size(): number {
    return super.size + this.#sleeping.size;
  }

  /** Resolves when a position may have a next step, at the deadline, when a signal is aborted, or when the feed stops. */
  nextFor(
    position: Pick<Position, "sleep" | "canSleep">,
    signals: readonly AbortSignal[],
    work: number = 1,
    deadline?: number,
  ): Promise<void> {
    if (!position.sleep || position.canSleep === false || signals.some(({ aborted }) => aborted))
      return this.next(signals, deadline);
    return new Promise((resolve) => {
      const wake = (): void => {
        if (!this.#sleeping.delete(wake)) return;
        cancel();
        cancelTimer?.();
        for (const signal of signals) signal.removeEventListener("abort", wake);
        resolve(this.turn(work));
      };
      const cancel = position.sleep!(wake);
      const cancelTimer = deadline === undefined ? undefined : this.#clock.wake(deadline, wake);
      this.#sleeping.add(wake);
      for (const signal of signals) signal.addEventListener("abort", wake);
    });
  }

  override stop(error: Error): void {
    super.stop(error);
    for (const wake of this.#sleeping) wake();
  }

  /** Changes of one revision, created at once because previous versions may be compacted later. `more`: others follow. */
  changesOf(versions: readonly Version[], more: boolean = false): readonly Change[] {
    const cached = this.#revisions.get(versions);
    if (cached) return cached;
    if (this.#revisions.size >= cachedMax) this.#revisions.clear();
    const changes = versions.map((version, i) => this.changeOf(version, more || i + 1 < versions.length));
    if (!more) this.#revisions.set(versions, changes);
    return changes;
  }

  /** `more`: whether another change of the same revision follows. */
  changeOf(version: Version, more: boolean): Change {
    const cache = more ? this.#others : this.#last;
    const cached = cache.get(version);
    if (cached) return cached;
    if (cache.size >= cachedMax) cache.clear();
    const change = changeOf(version, more);
    cache.set(version, change);
    return change;
  }

  override onChange(): void {
    // Caching changes for longer would keep deleted keys in memory. Clearing even an empty map allocates memory.
    if (this.#last.size > 0) this.#last.clear();
    if (this.#others.size > 0) this.#others.clear();
    if (this.#revisions.size > 0) this.#revisions.clear();
    super.onChange();
  }
}

function changeOf(version: Version, more: boolean): Change {
  const { key, revision, previous } = version;
  const entry = entryOf(version);
  return {
    type: entry ? "put" : "delete",
    key: textOf(key),
    // Readers may modify the array, so each reader gets its own copy.
    get keyBytes() {
      return fromLatin1(key);
    },
    revision,
    entry,
    previous: entryOf(previous),
    more,
  };
}

function entryOf(stored: KeyValue | null): Entry | null {
  return stored && stored.version > 0 ? new Entry(stored) : null;
}
