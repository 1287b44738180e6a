// Reads and changes the store of a document's counter.

import type { Dot } from "@coterie/clocks";
import { describe } from "../../arguments.ts";
import { getOrCreate } from "../../collections.ts";
import { InvalidArgumentError } from "../../errors.ts";
import { replace } from "../../kernel/causal.ts";
import { INTEGER_MAX } from "../../kernel/codec.ts";
import { nextDot } from "../../kernel/context.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { compareDots, placeOf } from "../../kernel/dots.ts";
import {
  type Additions,
  type CounterStore,
  isNote,
  isShare,
  type Note,
  type Point,
  type Range,
  type Share,
  START,
  type Stored,
} from "./counter-store.ts";
import type { Remover } from "./leaf.ts";

export type CounterState = Causal<CounterStore>;

const nameOf = ({ id, counter }: Dot): string => `${counter} ${id}`;
const copyOf = (one: Stored): Dot => (isShare(one) ? { id: one.id, counter: one.first } : one.copy);
const later = (a: Point, b: Point = START): Point => (a.version >= b.version ? a : b);
const earlier = (a: Point, b: Point): Point => (a.version <= b.version ? a : b);
const hasAdditions = ({ from, to }: Additions): boolean => from.version < to.version;

function rangeOf(one: Share | Range): Range {
  if (!("first" in one)) return { share: one.share, copy: one.copy, from: one.from, to: one.to };
  return {
    share: copyOf(one),
    copy: copyOf(one),
    from: START,
    to: { version: one.counter, total: one.total },
  };
}

/** The additions that are in both, if there are any. */
function common(a: Additions, b: Additions): Additions | undefined {
  const both = { share: a.share, from: later(a.from, b.from), to: earlier(a.to, b.to) };
  return compareDots(a.share, b.share) === 0 && hasAdditions(both) ? both : undefined;
}

/** The stored ranges without the additions that the notes exclude. */
export function counted(store: CounterStore): (Range & { readonly stored: Stored })[] {
  const removed = new Map<string, Point>();
  for (const { copy, to } of store.filter(isNote))
    removed.set(nameOf(copy), later(to, removed.get(nameOf(copy))));
  return store.flatMap((stored) => {
    if (isNote(stored)) return [];
    const range = { ...rangeOf(stored), stored };
    range.from = later(range.from, removed.get(nameOf(range.copy)));
    return hasAdditions(range) ? [range] : [];
  });
}

/** Joins ranges that overlap or touch, so that each addition is in only one. */
function united(ranges: readonly Additions[]): Additions[] {
  const all: Additions[] = [];
  for (const { share, from, to } of ranges.toSorted(
    (a, b) => compareDots(a.share, b.share) || a.from.version - b.from.version,
  )) {
    const last = all.at(-1);
    if (last === undefined || compareDots(last.share, share) !== 0 || last.to.version < from.version)
      all.push({ share, from, to });
    else all[all.length - 1] = { ...last, to: later(last.to, to) };
  }
  return all;
}

export function sumOf({ store }: CounterState): number {
  if (store.every(isShare)) return store.reduce((sum, { total }) => sum + total, 0);
  return united(counted(store)).reduce((sum, { from, to }) => sum + (to.total - from.total), 0);
}

/** The share that a replica's next addition continues. */
export function ownShare(store: CounterStore, replica: string): Share | undefined {
  for (let at = placeOf(store, { id: replica, counter: Infinity }) - 1; store[at]?.id === replica; at--)
    if (isShare(store[at]!)) return store[at] as Share;
  return undefined;
}

/** Returns the delta, and the name of the addition. */
export function add(state: CounterState, replica: string, by: number): [CounterState, Additions] {
  const own = ownShare(state.store, replica);
  const total = (own?.total ?? 0) + (Number.isSafeInteger(by) ? by : Infinity);
  if (Math.abs(total) > INTEGER_MAX)
    throw new InvalidArgumentError(
      `Add an integer that keeps this replica's share between -2^52 and 2^52, not ${describe(by)}.`,
    );
  const { id, counter } = nextDot(state.context, replica);
  const share = { id, counter, first: own?.first ?? counter, total };
  const [fresh, store] = [[share], state.store.toSpliced(placeOf(state.store, share), 0, share)];
  if (own) store.splice(placeOf(store, own), 1);
  const from = own ? { version: own.counter, total: own.total } : START;
  return [
    replace(state, store, own ? [share, own] : fresh, fresh),
    { share: copyOf(share), from, to: { version: counter, total } },
  ];
}

/** Replaces entries; returns the delta. A range without a `copy` begins one. */
function rewrite(
  state: CounterState,
  replica: string,
  gone: CounterStore,
  written: readonly (Additions | Range | Note)[],
): CounterState {
  const first = written.length > 0 ? nextDot(state.context, replica).counter : 0;
  const fresh = written.map((one, at): Stored => {
    const dot = { id: replica, counter: first + at };
    return { ...dot, copy: dot, ...one };
  });
  const removed = new Set(gone);
  const kept = state.store.filter((one) => !removed.has(one));
  return replace(state, [...kept, ...fresh].sort(compareDots), [...fresh, ...gone], fresh);
}

export function isCounted({ store }: CounterState, addition: Additions): boolean {
  return counted(store).some((range) => common(range, addition));
}

/** Undoes an addition of this replica, by cutting it out of all copies. */
export function retract(state: CounterState, replica: string, addition: Additions): CounterState {
  const ranges = counted(state.store);
  const cut = ranges.filter((range) => common(range, addition));
  const rest = cut
    .flatMap(({ share, copy, from, to }) => [
      { share, copy, from, to: addition.from },
      { share, copy, from: addition.to, to },
    ])
    .filter(hasAdditions);
  const ended = new Set(cut.map(({ copy }) => nameOf(copy)));
  for (const range of [...ranges, ...rest])
    if (!cut.includes(range as never)) ended.delete(nameOf(range.copy));
  const isGone = (one: Stored): boolean =>
    ended.has(nameOf(copyOf(one))) || cut.some(({ stored }) => stored === one);
  return rewrite(state, replica, state.store.filter(isGone), rest);
}

/** Redoes an addition of this replica. It keeps its name, because an undo of another replica may have restored it, too. */
export function repeat(state: CounterState, replica: string, addition: Additions): CounterState {
  const noted = new Set(state.store.filter(isNote).map(({ copy }) => nameOf(copy)));
  const before = counted(state.store).find(
    ({ share, copy, to }) =>
      compareDots(share, addition.share) === 0 &&
      to.version === addition.from.version &&
      !noted.has(nameOf(copy)),
  );
  if (before === undefined) return rewrite(state, replica, [], [addition]);
  return rewrite(state, replica, [before.stored], [{ ...rangeOf(before), to: addition.to }]);
}

/** Removes the chosen copies; returns the delta, and the ranges that counted. */
export function remove(
  state: CounterState,
  { replica, operations, isChosen, leavesNotes }: Remover,
): [CounterState, Range[]] {
  const ranges = counted(state.store).filter(({ copy }) => isChosen(copy));
  const copies = new Set(ranges.map(({ copy }) => nameOf(copy)));
  const notes = new Map<string, Note>();
  // Only the writer of a share replaces its dots, so its own removal needs no note.
  for (const { share, copy, to } of leavesNotes ? ranges : [])
    if (share.id !== replica)
      notes.set(nameOf(copy), { copy, to: later(to, notes.get(nameOf(copy))?.to), operations });
  const gone = state.store.filter((one) => copies.has(nameOf(copyOf(one))));
  return [rewrite(state, replica, gone, [...notes.values()]), ranges.map(rangeOf)];
}

/** Writes removed ranges as new copies, to which no earlier note applies. */
export function restore(state: CounterState, replica: string, removed: readonly Range[]): CounterState {
  const survivors = new Map<string, Range[]>();
  for (const one of state.store)
    if (!isNote(one)) getOrCreate(survivors, nameOf(copyOf(one)), () => []).push(rangeOf(one));
  // If the writer has replaced a range concurrently, it may have undone some of its additions.
  const ranges = removed.flatMap((range) => {
    const left = survivors.get(nameOf(range.copy))?.flatMap((one) => common(one, range) ?? []);
    return left?.length ? left : [range];
  });
  return rewrite(state, replica, [], united(ranges));
}

/** The entries of the copies of which nothing counts, since a removal among the first `operations` operations. */
export function obsolete(store: CounterStore, operations: number): CounterStore {
  const ended = new Set(
    store.flatMap((one) => (isNote(one) && one.operations < operations ? [nameOf(one.copy)] : [])),
  );
  if (ended.size > 0) for (const { copy } of counted(store)) ended.delete(nameOf(copy));
  return ended.size > 0 ? store.filter((one) => ended.has(nameOf(copyOf(one)))) : [];
}
