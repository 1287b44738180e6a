import { ChangeWaiter } from "@coterie/service-kit";
import { textOf } from "../bytes.ts";
import { fromLatin1 } from "../core/codec.ts";
import type { KeyValue, Version } from "../core/keyspace.ts";
import { Entry } from "../entry.ts";
import type { Change } from "../store.ts";
import type { Position } from "./base.ts";

const cachedMax = 1_000;

/** Wakes waiting watches when something has changed, and creates each change object once for all watches. */
export class ChangeFeed extends ChangeWaiter {
  readonly #revisions: Map<readonly Version[], readonly Change[]> = new Map();
  readonly #last: Map<Version, Change> = new Map();
  readonly #others: Map<Version, Change> = new Map();
  readonly #sleeping: Set<() => void> = new Set();

  override get size(): number {
    return super.size + this.#sleeping.size;
  }

  /** Resolves when a position may have a next step, when a signal is aborted, or when the feed stops. */
  nextFor(position: Position, signals: readonly AbortSignal[]): Promise<void> {
    if (!position.sleep || signals.some(({ aborted }) => aborted)) return this.next(signals);
    return new Promise((resolve) => {
      const wake = (): void => {
        if (!this.#sleeping.delete(wake)) return;
        cancel();
        for (const signal of signals) signal.removeEventListener("abort", wake);
        resolve();
      };
      const cancel = position.sleep!(wake);
      this.#sleeping.add(wake);
      for (const signal of signals) signal.addEventListener("abort", wake);
    });
  }

  override stop(error: Error): void {
    super.stop(error);
    for (const wake of this.#sleeping) wake();
  }

  /** The changes of one revision. All are created at once, because previous versions may be compacted later. */
  changesOf(versions: readonly Version[]): readonly Change[] {
    const cached = this.#revisions.get(versions);
    if (cached) return cached;
    if (this.#revisions.size >= cachedMax) this.#revisions.clear();
    const changes = versions.map((version, i) => this.changeOf(version, i + 1 < versions.length));
    this.#revisions.set(versions, changes);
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
