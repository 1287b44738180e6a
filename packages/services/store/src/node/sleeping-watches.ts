import type { Cancel } from "@coterie/host";
import { ifAvailable } from "@coterie/service-kit/disk";
import { type Bytes, contains, isOneKey, type KeyRange, keysWithPrefix } from "../core/key-range.ts";
import type { Keyspace, RevisionChanges } from "../core/keyspace.ts";

interface Sleeper {
  readonly keys: KeyRange;
  readonly prefix: Bytes;
  readonly wake: () => void;
}

/** Unless the history is compacted, all watches wake at most once in this many revisions. */
const roundMin = 1_000;

/**
 * The watches that have read the whole history of a group. A change wakes only the watches of its key, which are found by
 * prefix. Now and then all watches wake, so that a client's position moves on before it is compacted.
 */
export class SleepingWatches {
  readonly #keyspace: () => Keyspace;
  readonly #byPrefix: Map<Bytes, Set<Sleeper>> = new Map();
  /** The number of prefixes of each length. */
  readonly #lengths: Map<number, number> = new Map();
  readonly #restless: Set<() => void> = new Set();
  #isDue = false;
  /** No sleeping watch has a change up to this revision. */
  checked = 0;
  /** The revision at which all watches last woke. */
  round = 0;

  constructor(keyspace: () => Keyspace) {
    this.#keyspace = keyspace;
  }

  /** Calls `wake` once, while `checked` is still before the next change of the keys. Without keys, any command wakes. */
  add(keys: KeyRange | undefined, wake: () => void): Cancel {
    if (keys === undefined) {
      this.#restless.add(wake);
      return () => void this.#restless.delete(wake);
    }
    // A repair may have replaced the state with an older one.
    const { revision } = this.#keyspace();
    this.checked = this.#byPrefix.size === 0 ? revision : Math.min(this.checked, revision);
    const prefix = prefixOf(keys);
    const sleeper = { keys, prefix, wake };
    const same = this.#byPrefix.get(prefix);
    if (same) same.add(sleeper);
    else {
      this.#byPrefix.set(prefix, new Set([sleeper]));
      this.#lengths.set(prefix.length, (this.#lengths.get(prefix.length) ?? 0) + 1);
    }
    return () => this.#remove(sleeper);
  }

  #remove(sleeper: Sleeper): void {
    const { prefix } = sleeper;
    const same = this.#byPrefix.get(prefix);
    if (!same?.delete(sleeper) || same.size > 0) return;
    this.#byPrefix.delete(prefix);
    const left = this.#lengths.get(prefix.length)! - 1;
    if (left > 0) this.#lengths.set(prefix.length, left);
    else this.#lengths.delete(prefix.length);
  }

  /** Looks at the changes after the state machine has applied its current batch of commands. */
  onChange(): void {
    for (const wake of this.#restless) if (this.#restless.delete(wake)) wake();
    if (this.#isDue || this.#byPrefix.size === 0) return;
    this.#isDue = true;
    queueMicrotask(() => {
      this.#isDue = false;
      const keyspace = this.#keyspace();
      const { revision, compacted } = keyspace;
      const isChecked = this.checked >= compacted && ifAvailable(() => this.#check(keyspace));
      const isBehind = revision - this.round > Math.max(roundMin, (revision - compacted) / 2);
      if (isChecked && !isBehind && compacted <= Math.max(1, this.round)) return;
      this.round = revision;
      for (const same of [...this.#byPrefix.values()]) for (const sleeper of [...same]) this.#wake(sleeper);
    });
  }

  #check(keyspace: Keyspace): true {
    while (this.#byPrefix.size > 0 && this.checked < keyspace.revision) {
      const done = keyspace.changesAfter(this.checked);
      if (!done) break;
      this.#wakeFor(done);
      this.checked = done.revision;
    }
    return true;
  }

  #wakeFor({ changes }: RevisionChanges): void {
    for (const { key } of changes)
      for (const length of this.#lengths.keys()) {
        const same = length <= key.length ? this.#byPrefix.get(key.slice(0, length)) : undefined;
        if (same) for (const sleeper of same) if (contains(sleeper.keys, key)) this.#wake(sleeper);
      }
  }

  #wake(sleeper: Sleeper): void {
    this.#remove(sleeper);
    sleeper.wake();
  }
}

/** A prefix that all keys of the range have. */
function prefixOf(keys: KeyRange): Bytes {
  const { from, to } = keys;
  if (isOneKey(keys)) return from;
  if (to === null) return "";
  let length = 0;
  while (length < from.length && from[length] === to[length]) length++;
  // The range of a prefix ends just after it.
  const longer = from.slice(0, length + 1);
  return keysWithPrefix(longer).to === to ? longer : from.slice(0, length);
}
