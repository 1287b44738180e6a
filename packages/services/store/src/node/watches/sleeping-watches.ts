import type { Cancel } from "@coterie/ports";
import { type Bytes, contains, isOneKey, type KeyRange, keysWithPrefix } from "../../core/key-range.ts";
import type { Keyspace } from "../../core/keyspace/keyspace.ts";

interface Sleeper {
  readonly keys: KeyRange;
  readonly prefix: Bytes;
  readonly wake: () => void;
}

/** Unless the history is compacted, the watches of clients wake at most once in this many revisions. */
const roundMin = 1_000;

/**
 * The watches that have read the whole history of a group. A change wakes only the watches of its key, which are found by
 * prefix. Now and then the watches of all clients wake, so that a client's position moves on before it is compacted.
 */
export class SleepingWatches {
  readonly #keyspace: () => Keyspace;
  readonly #byPrefix: Map<Bytes, Set<Sleeper>> = new Map();
  /** The number of prefixes of each length. */
  readonly #lengths: Map<number, number> = new Map();
  readonly #ofClients: Set<Sleeper> = new Set();
  /** The watches that wake after the current command. */
  readonly #due: Set<() => void> = new Set();
  /** No sleeping watch has a change up to this revision. */
  checked = 0;
  /** The revision at which the watches of all clients last woke. */
  round = 0;

  constructor(keyspace: () => Keyspace) {
    this.#keyspace = keyspace;
  }

  get keyspace(): Keyspace {
    return this.#keyspace();
  }

  /** Calls `wake` once, while `checked` is still before the next change of the keys. Without keys, any command wakes. */
  add(keys: KeyRange | undefined, wake: () => void, isOfClient: boolean = false): Cancel {
    const { keyspace } = this;
    // A command that is applied in steps may already have written the keys.
    if (keys === undefined || keyspace.hasUncommitted) {
      this.#due.add(wake);
      return () => void this.#due.delete(wake);
    }
    keyspace.onWrite = this.#onWrite;
    const prefix = prefixOf(keys);
    const sleeper = { keys, prefix, wake };
    if (isOfClient) this.#ofClients.add(sleeper);
    const same = this.#byPrefix.get(prefix);
    if (same) same.add(sleeper);
    else {
      this.#byPrefix.set(prefix, new Set([sleeper]));
      this.#lengths.set(prefix.length, (this.#lengths.get(prefix.length) ?? 0) + 1);
    }
    return () => {
      this.#remove(sleeper);
      this.#due.delete(wake);
    };
  }

  #remove(sleeper: Sleeper): void {
    const { prefix } = sleeper;
    this.#ofClients.delete(sleeper);
    const same = this.#byPrefix.get(prefix);
    if (!same?.delete(sleeper) || same.size > 0) return;
    this.#byPrefix.delete(prefix);
    const left = this.#lengths.get(prefix.length)! - 1;
    if (left > 0) this.#lengths.set(prefix.length, left);
    else this.#lengths.delete(prefix.length);
  }

  readonly #onWrite = (key: Bytes): void => {
    for (const length of this.#lengths.keys()) {
      const same = length <= key.length ? this.#byPrefix.get(key.slice(0, length)) : undefined;
      if (same) for (const sleeper of same) if (contains(sleeper.keys, key)) this.#makeDue(sleeper);
    }
  };

  #makeDue(sleeper: Sleeper): void {
    this.#remove(sleeper);
    this.#due.add(sleeper.wake);
  }

  /** Call it after each command, and with `isReplaced` when there is a new state. */
  onChange(isReplaced: boolean = false): void {
    const { revision, compacted } = this.keyspace;
    if (isReplaced) for (const same of this.#byPrefix.values()) for (const one of same) this.#makeDue(one);
    if (
      revision - this.round > Math.max(roundMin, (revision - compacted) / 2) ||
      compacted > Math.max(1, this.round)
    ) {
      this.round = revision;
      for (const sleeper of this.#ofClients) this.#makeDue(sleeper);
    }
    if (this.#due.size > 0) for (const wake of [...this.#due]) if (this.#due.delete(wake)) wake();
    this.checked = revision;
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
