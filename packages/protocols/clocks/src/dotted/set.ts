import { isPromise, refuseAsync, syncResult } from "@coterie/options";
import { numberResult } from "../arguments.ts";
import { InvalidArgumentError, TooLargeError } from "../errors.ts";
import { type Comparable, type Ordering, orderingOf } from "../ordering.ts";
import { assertCounter, assertReplicaId, type ReplicaId, replicasMax, show, successor } from "../replica.ts";
import { cellsOf } from "../vector/cells.ts";
import { type ReadonlyVersionVector, type VersionVector, versionVector } from "../vector/version-vector.ts";

/**
 * One replica's writes: all writes up to `counter` are known, and the newest `values.length` of them are current. Values are
 * sorted from newest to oldest: `values[0]` is write `counter`, `values[1]` the write before. Older writes are overwritten.
 */
export interface DottedEntry<Value> {
  readonly id: ReplicaId;
  readonly counter: number;
  readonly values: readonly Value[];
}

/** Compares two values, as for `Array.sort`: below 0 if `a` is older. */
export type ValueOrder<Value> = (a: Value, b: Value) => number;

/**
 * A dotted version vector set: all concurrent values of one key (its siblings), and their causal history (Almeida, Baquero,
 * Gonçalves, Preguiça, Fonte, "Scalable and Accurate Causality Tracking for Eventually Consistent Stores", 2014). Immutable.
 *
 * The ids identify the servers that accept writes, not clients: there are few servers, and each counts its writes without
 * gaps. A reader gets `join()` as context, and passes it back with its write. A write replaces only the values that its context
 * covers, so concurrent writes become siblings and no write is lost. Values are not copied, so do not change them.
 */
export interface DottedVersionVectorSet<Value> extends Comparable<DottedVersionVectorSet<Value>> {
  /** Sorted by replica id. */
  readonly entries: readonly DottedEntry<Value>[];
  /** Number of current values. */
  readonly size: number;
  /** Returns the current values, sorted by replica and from newest to oldest. */
  values(): Value[];
  /** Returns the causal history as a version vector: the context for a write that has seen all values. */
  join(): VersionVector;
  /** Adds a write of server `id`. It replaces the values that `context` covers, or all values without a context. */
  update(id: ReplicaId, value: Value, context?: ReadonlyVersionVector): DottedVersionVectorSet<Value>;
  /** Merges the sets of two servers. Removes values that either server knows to be overwritten. O(n + m). */
  sync(other: DottedVersionVectorSet<Value>): DottedVersionVectorSet<Value>;
  /**
   * Removes this set's values that `context` covers. Their history stays, so that they do not reappear. Writes that this set
   * has not received can still arrive with `sync`. To delete those too, `update` with a value that means "deleted".
   */
  discard(context: ReadonlyVersionVector): DottedVersionVectorSet<Value>;
  /** Returns the newest value according to `order`; undefined if there is none. */
  last(order: ValueOrder<Value>): Value | undefined;
  /** If there are siblings, replaces them with the result of `resolve`, as a write of server `id`. */
  reconcile(id: ReplicaId, resolve: (siblings: readonly Value[]) => Value): DottedVersionVectorSet<Value>;
  /** Reconciles siblings to the newest value according to `order`. */
  lastWriterWins(id: ReplicaId, order: ValueOrder<Value>): DottedVersionVectorSet<Value>;
  /** Replaces each value, and keeps the history. */
  map<Other>(change: (value: Value) => Other): DottedVersionVectorSet<Other>;
  /** Returns "before" if `other` knows all writes and overwrites that this set knows, and more. Ignores the values. */
  compare(other: DottedVersionVectorSet<Value>): Ordering;
  /** Returns the entries, which `dottedVersionVectorSet` accepts. */
  toJSON(): readonly DottedEntry<Value>[];
}

/** Creates an empty set, or a set from its entries. Throws `InvalidArgumentError` for invalid entries. */
export function dottedVersionVectorSet<Value>(
  entries: readonly DottedEntry<Value>[] = [],
): DottedVersionVectorSet<Value> {
  if (!Array.isArray(entries))
    throw new InvalidArgumentError(
      `A dotted version vector set is created from an array of entries, not ${show(entries)}.`,
    );
  const sorted = entries.map(checked<Value>).sort((a, b) => (a.id < b.id ? -1 : 1));
  const duplicate = sorted.find(({ id }, i) => id === sorted[i + 1]?.id);
  if (duplicate !== undefined)
    throw new InvalidArgumentError(`Replica ${show(duplicate.id)} has more than one entry.`);
  return make(sorted);
}

function checked<Value>(entry: DottedEntry<Value>): DottedEntry<Value> {
  assertReplicaId(entry?.id);
  assertCounter(entry.counter, 1);
  if (!Array.isArray(entry.values) || entry.values.length > entry.counter)
    throw new InvalidArgumentError(
      `Replica ${show(entry.id)} must have an array of values, with at most one per write.`,
    );
  return { id: entry.id, counter: entry.counter, values: [...entry.values] };
}

function make<Value>(entries: readonly DottedEntry<Value>[]): DottedVersionVectorSet<Value> {
  if (entries.length > replicasMax)
    throw new TooLargeError(`A set can have at most ${replicasMax} replicas.`);
  return new DottedSet(entries);
}

/** Returns the replica's last overwritten write. */
function overwritten({ counter, values }: DottedEntry<unknown>): number {
  return counter - values.length;
}

/** Merges two entries of one replica: keeps the later writes, except those that either side knows to be overwritten. */
function syncEntry<Value>(a: DottedEntry<Value>, b: DottedEntry<Value>): DottedEntry<Value> {
  const later = a.counter >= b.counter ? a : b;
  const gone = Math.max(overwritten(a), overwritten(b));
  if (gone === overwritten(later)) return later;
  return { id: a.id, counter: later.counter, values: later.values.slice(0, later.counter - gone) };
}

function zip<Value>(
  a: readonly DottedEntry<Value>[],
  b: readonly DottedEntry<Value>[],
  each: (x: DottedEntry<Value> | undefined, y: DottedEntry<Value> | undefined) => void,
): void {
  let i = 0;
  let j = 0;
  while (i < a.length || j < b.length) {
    const x = a[i];
    const y = b[j];
    const takeX = x !== undefined && (y === undefined || x.id <= y.id);
    const takeY = y !== undefined && (x === undefined || y.id <= x.id);
    each(takeX ? x : undefined, takeY ? y : undefined);
    if (takeX) i++;
    if (takeY) j++;
  }
}

class DottedSet<Value> implements DottedVersionVectorSet<Value> {
  readonly entries: readonly DottedEntry<Value>[];

  constructor(entries: readonly DottedEntry<Value>[]) {
    this.entries = entries;
  }

  get size(): number {
    return this.entries.reduce((sum, { values }) => sum + values.length, 0);
  }

  values(): Value[] {
    return this.entries.flatMap(({ values }) => values);
  }

  join(): VersionVector {
    return versionVector(this.entries);
  }

  update(
    id: ReplicaId,
    value: Value,
    context: ReadonlyVersionVector = this.join(),
  ): DottedVersionVectorSet<Value> {
    assertReplicaId(id);
    const known = this.#overwrittenBy(context);
    const own = known.find((entry) => entry.id === id) ?? { id, counter: 0, values: [] };
    const written = { id, counter: successor(own.counter), values: [value, ...own.values] };
    const at = known.findIndex((entry) => entry.id >= id);
    const rest = known.filter((entry) => entry.id !== id);
    return make(rest.toSpliced(at < 0 ? rest.length : at, 0, written));
  }

  /** Merges the context into this set. The context is treated as a set whose values are all overwritten. */
  #overwrittenBy(context: ReadonlyVersionVector): readonly DottedEntry<Value>[] {
    cellsOf(context);
    return this.sync(make([...context].map(({ id, counter }) => ({ id, counter, values: [] })))).entries;
  }

  sync(other: DottedVersionVectorSet<Value>): DottedVersionVectorSet<Value> {
    const result: DottedEntry<Value>[] = [];
    zip(this.entries, entriesOf(other), (a, b) => {
      result.push(a !== undefined && b !== undefined ? syncEntry(a, b) : (a ?? b)!);
    });
    return make(result);
  }

  discard(context: ReadonlyVersionVector): DottedVersionVectorSet<Value> {
    cellsOf(context);
    return make(
      this.entries.map((entry) => {
        const gone = Math.max(overwritten(entry), Math.min(entry.counter, context.get(entry.id)));
        return { ...entry, values: entry.values.slice(0, entry.counter - gone) };
      }),
    );
  }

  last(order: ValueOrder<Value>): Value | undefined {
    refuseAsync("order", order, InvalidArgumentError);
    const values = this.values();
    return values.length === 0 ? undefined : newest(values, order);
  }

  reconcile(id: ReplicaId, resolve: (siblings: readonly Value[]) => Value): DottedVersionVectorSet<Value> {
    const siblings = this.values();
    if (siblings.length < 2) return this;
    const value = resolve(siblings);
    // In a set of promises, the result is a promise too.
    return this.update(
      id,
      siblings.some(isPromise) ? value : syncResult("resolve", value, InvalidArgumentError),
    );
  }

  lastWriterWins(id: ReplicaId, order: ValueOrder<Value>): DottedVersionVectorSet<Value> {
    refuseAsync("order", order, InvalidArgumentError);
    return this.reconcile(id, (siblings) => newest(siblings, order));
  }

  map<Other>(change: (value: Value) => Other): DottedVersionVectorSet<Other> {
    return make(
      this.entries.map((entry) => ({
        ...entry,
        values: entry.values.map((value) =>
          syncResult("The function passed to map", change(value), InvalidArgumentError),
        ),
      })),
    );
  }

  compare(other: DottedVersionVectorSet<Value>): Ordering {
    let less = false;
    let greater = false;
    zip(this.entries, entriesOf(other), (a, b) => {
      const writes = (a?.counter ?? 0) - (b?.counter ?? 0);
      const gone = (a === undefined ? 0 : overwritten(a)) - (b === undefined ? 0 : overwritten(b));
      if (writes < 0 || gone < 0) less = true;
      if (writes > 0 || gone > 0) greater = true;
    });
    return orderingOf(less, greater);
  }

  toJSON(): readonly DottedEntry<Value>[] {
    return this.entries;
  }
}

function newest<Value>(values: readonly Value[], order: ValueOrder<Value>): Value {
  return values.reduce((best, value) => (numberResult("order", order(value, best)) > 0 ? value : best));
}

/** Returns the entries of the argument; throws if it is not a dotted version vector set. */
export function entriesOf<Value>(set: DottedVersionVectorSet<Value>): readonly DottedEntry<Value>[] {
  if (!Array.isArray(set?.entries))
    throw new InvalidArgumentError(
      "The argument must be a dotted version vector set. Create one with dottedVersionVectorSet().",
    );
  return set.entries;
}
