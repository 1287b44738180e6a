import { causalContext, type Dot, type ReadonlyCausalContext } from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";
import { CorruptBytesError } from "../../errors.ts";
import { eventsOf, FEW_EVENTS } from "../../kernel/causal.ts";
import { decodeCausalContext, encodeCausalContext } from "../../kernel/context.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { forgetCounts, noteChange } from "../contents/key-counts.ts";
import { Entry, visit, visitInOrder } from "../entries/entry.ts";
import type { Shape } from "../schema/shape.ts";
import type { Change } from "./change.ts";
import type { Deltas } from "./deltas.ts";
import { SharedContext } from "./shared-context.ts";
import { isSwept, partsUnder, raise, Sweep } from "./sweep.ts";

export type { Deltas };

/** The lattices of a replica, or the part of them that another lacks. An event of the context that is in no store was removed. */
export interface LatticeState {
  readonly context: ReadonlyCausalContext;
  readonly stores: readonly (readonly [Entry, unknown])[];
}

/** A state that is to be written. It has the events by writer, as ranges `[from, to, from, to, ...]`. */
export interface OutgoingState extends Pick<LatticeState, "stores"> {
  readonly events: ReadonlyMap<string, readonly number[]>;
}

/**
 * The flags, counters, registers, sets and trees of a document. The entries store their states. All lattices share one causal
 * context, so a key that is removed and added again starts empty (Almeida et al. 2018, section 7.4).
 */
export class Lattices {
  /** The root of the document. */
  readonly top: Entry;
  readonly #context: SharedContext = new SharedContext();
  /** Counts the changes that left a part empty. `dropRemovedKeys` restarts it below zero, by the work that it has done. */
  emptied = 0;

  /** `top` is the root of a document that had no lattices so far. It consists of maps, texts and lists. */
  constructor(shape: Shape, top?: Entry) {
    const share = (entry: Entry): void => {
      entry.context = this.#context;
      for (const field of entry.fields ?? []) if (field) share(field);
    };
    this.top = top ?? new Entry(undefined, "", shape, this.#context);
    share(this.top);
  }

  /** Applies the changes of one update, or of a history. Adds the entries that may have changed to `touched`. */
  apply(changes: Iterable<Change>, touched?: Entry[]): void {
    const sweeps: (readonly [Entry, Sweep])[] = [];
    for (const { deltas } of changes) {
      const seen: Dot[] = [];
      for (const [at, delta] of deltas) {
        if (delta instanceof Sweep) {
          sweeps.push([at, delta]);
          continue;
        }
        const entry = opened(at.attached());
        const dots = entry.shape.dots!;
        const events = [...eventsOf(delta)];
        if (dots.joinFew === undefined || events.length > FEW_EVENTS)
          this.#join(entry, delta.store, delta.context);
        else this.#put(entry, dots.joinFew(entry.store, this.#context, delta.store, events));
        touched?.push(entry);
        for (const event of events) seen.push(event);
      }
      for (const { id, counter } of seen) this.#context.addEarly(id, counter);
    }
    if (sweeps.length > 0) this.#sweep(sweeps, touched);
    this.#context.settle();
  }

  #sweep(sweeps: readonly (readonly [Entry, Sweep])[], touched: Entry[] | undefined): void {
    // A key that was removed many times is searched only once.
    const keys = new Map<string, readonly [Entry, Map<string, number>]>();
    for (const [at, sweep] of sweeps)
      if (sweep.isOfKey)
        raise(getOrCreate(keys, at.key, () => [at.above!, new Map()] as const)[1], sweep.events);
      else {
        const entry = at.attached();
        // A store of a few dots asks only what a context has.
        this.#join(entry, sweep.store, sweep as never);
        touched?.push(entry);
      }
    // Only all changes and sweeps together are without gaps.
    for (const [, { bounds }] of sweeps) for (const [id, to] of bounds) this.#context.addRange(id, 1, to);
    this.#context.settle();
    for (const [key, bounds] of keys.values()) {
      const sweep = Sweep.of([], bounds, true);
      for (const part of partsUnder(key.current())) {
        if (!isSwept(part, sweep)) continue;
        const dots = part.shape.dots!;
        this.#join(part, dots.bottom(), dots.joinFew ? (sweep as never) : contextUpTo(bounds, part));
        touched?.push(part);
      }
    }
  }

  #join(entry: Entry, store: unknown, context: ReadonlyCausalContext): void {
    this.#put(entry, entry.shape.dots!.join(opened(entry).store, this.#context, store, context));
  }

  #put(entry: Entry, store: unknown): void {
    entry.store = store;
    if (entry.shape.dots!.isBottom(store)) this.emptied++;
    noteChange(entry);
  }

  /** Merges a state; returns the entries that may have changed. Visits all entries, unless it has none of their events. */
  merge({ context, stores }: LatticeState): Entry[] {
    forgetCounts(this.top);
    const touched: Entry[] = [];
    const join = (entry: Entry, store: unknown): void => {
      const dots = entry.shape.dots!;
      const before = entry.store ?? dots.bottom();
      const size = dots.size(before);
      entry.store = dots.join(before, this.#context, store, context);
      if (dots.isBottom(entry.store)) this.emptied++;
      if (dots.joinFew ? entry.store !== before : !dots.isBottom(store) || dots.size(entry.store) !== size)
        touched.push(entry);
    };
    const listed =
      this.#context.isEmpty || this.#context.shared(context) === 0 ? undefined : new Set<Entry>();
    for (const pair of stores) {
      const entry = pair[0].attached();
      listed?.add(entry);
      join(entry, pair[1]);
    }
    if (listed)
      visit(this.top, (entry) => {
        if (!isBottom(entry) && !listed.has(entry)) join(entry, entry.shape.dots!.bottom());
      });
    this.#context.merge(context);
    return touched;
  }

  /** All entries with content, sorted by key. */
  entries(): Entry[] {
    const found: Entry[] = [];
    visitInOrder(this.top, (entry) => {
      if (hasValue(entry)) found.push(entry);
    });
    return found;
  }

  /** The whole state, which shares its stores with the entries. */
  state(): OutgoingState {
    return { events: eventsIn(this.#context), stores: this.entries().map((entry) => [entry, entry.store]) };
  }

  encodedContext(): Uint8Array {
    return encodeCausalContext(this.#context);
  }

  /** Undefined in a program without lattices. */
  readContext(bytes: Uint8Array): ReadonlyCausalContext | undefined {
    return decodeCausalContext(bytes);
  }

  /** Reverts a failed load. */
  clear(): void {
    this.#context.clear();
    for (const entry of this.entries()) entry.store = undefined;
  }

  /** Discards data that is no longer needed once the writers of all later changes have seen `operations` operations. */
  forget(operations: number): void {
    forgetCounts(this.top);
    for (const entry of this.entries()) entry.shape.leaf!.forget?.(entry, operations);
  }
}

/** The lattices of a document, or the substitute for documents without lattices. */
export type AnyLattices = Pick<Lattices, keyof Lattices>;

/** Creates the state of an entry if needed; returns the entry. */
export function opened(entry: Entry): Entry {
  if (entry.store === undefined) entry.store = entry.shape.dots!.bottom();
  return entry;
}

/** Applies a local mutator to an attached entry; returns the delta. */
export function mutate(
  lattices: AnyLattices,
  entry: Entry,
  mutator: (state: Causal<unknown>) => Causal<unknown>,
): Causal<unknown> {
  try {
    return mutator(opened(entry));
  } finally {
    // A refused write leaves an empty key, too.
    if (entry.shape.dots!.isBottom(opened(entry).store)) lattices.emptied++;
    noteChange(entry);
  }
}

/** Whether an entry is a lattice with content. */
function hasValue(entry: Entry): boolean {
  return entry.shape.leaf !== undefined && !isBottom(entry);
}

/** Whether a lattice is empty. If so, its store is released. */
export function isBottom(entry: Entry): boolean {
  const { store } = entry;
  if (store === undefined) return true;
  if (!entry.shape.dots!.isBottom(store)) return false;
  entry.store = undefined;
  return true;
}

/** Whether a lattice appears empty to readers. */
export function isEmpty(entry: Entry): boolean {
  return isBottom(entry) || entry.shape.leaf!.isEmpty?.(entry) === true;
}

/** Returns a store that was received with a context. Throws CorruptBytesError if it cannot belong to a state. */
export function checkStore({ shape }: Entry, store: unknown, context: ReadonlyCausalContext): unknown {
  if (!shape.dots!.isIn(store, context)) throw new CorruptBytesError("an entry is newer than its context");
  return store;
}

export function eventsIn(context: ReadonlyCausalContext): OutgoingState["events"] {
  const events = new Map<string, number[]>();
  for (const { id, from, to } of context.ranges()) getOrCreate(events, id, () => []).push(from, to);
  return events;
}

/** Throws CorruptBytesError if the ranges are invalid. */
export function contextWith(events: OutgoingState["events"]): ReadonlyCausalContext {
  try {
    return causalContext(Object.assign(Object.create(null), Object.fromEntries(events)));
  } catch (cause) {
    throw new CorruptBytesError("its events are invalid", { cause });
  }
}

/** All events up to the bounds, for the writers of a part. The other parts under its key may have many more writers. */
function contextUpTo(bounds: ReadonlyMap<string, number>, { shape, store }: Entry): ReadonlyCausalContext {
  const ranges = new Map<string, number[]>();
  for (const { id } of shape.dots!.dots(store)) if (bounds.has(id)) ranges.set(id, [1, bounds.get(id)!]);
  return contextWith(ranges);
}

/** The context of a delta. Throws CorruptBytesError if an event is invalid. */
export function contextOf(delta: Causal<unknown>): ReadonlyCausalContext {
  try {
    return delta.context;
  } catch (cause) {
    throw new CorruptBytesError("an event is invalid", { cause });
  }
}
