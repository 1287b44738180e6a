import {
  type CausalContext,
  causalContext,
  type Dot,
  type MutableCausalContext,
  mutableCausalContext,
  type ReadonlyCausalContext,
  TooLargeError,
} from "@coterie/clocks";
import type { Reader } from "../bytes/reader.ts";
import { CorruptBytesError, LimitExceededError } from "../errors.ts";
import { reported } from "./collect.ts";
import { checkContext, decodeCausalContext, encodeCausalContext } from "./context.ts";
import { DotColumns } from "./dot-columns.ts";
import type { Causal, CausalLattice, DotStore, InMap } from "./dot-store.ts";
import { type AnyMap, dwarfs, listedRemovals } from "./large-map.ts";

/** The lattice of a dot store with its context. */
export function causal<Store>(name: string, dots: DotStore<Store>): CausalLattice<Store> {
  const readEntries = (reader: Reader, context: ReadonlyCausalContext): Store => {
    const store = dots.read(reader);
    if (!dots.isIn(store, context)) throw new CorruptBytesError("an entry is newer than its context");
    return store;
  };
  /** The part of a state that `known` lacks. If events in `known` were removed from the state, `removed` is called for them. */
  const lacking = (
    state: Causal<Store>,
    known: ReadonlyCausalContext,
    removed: () => CausalContext,
  ): Causal<Store> => {
    const store = dots.unknownTo(state.store, known);
    const gone = state.context.shared(known) - (dots.size(state.store) - dots.size(store));
    try {
      const events = state.context.snapshot().subtract(known);
      return { store, context: (gone === 0 ? events : events.merge(removed())).toMutable() };
    } catch (error) {
      if (!(error instanceof TooLargeError)) throw error;
      const all = dots.unknownTo(state.store, causalContext());
      return { store: all, context: state.context.snapshot().toMutable() };
    }
  };
  return {
    name,
    bottom: () => ({ store: dots.bottom(), context: mutableCausalContext() }),
    merge(state, other) {
      checkContext(other?.context);
      const { store, context } = other;
      const known = state.context.snapshot();
      mergeContext(state, context);
      state.store = dots.join(state.store, known, store, context);
    },
    readToMerge(state, reader) {
      const context = readContext(reader);
      const known = state.context.snapshot();
      const joinAll = (other: Store) => (): Store => dots.join(state.store, known, other, context);
      const join =
        dots.readToJoin?.(reader, state.store, known, context) ?? joinAll(readEntries(reader, context));
      return () => {
        mergeContext(state, context);
        state.store = join();
      };
    },
    since(state, context) {
      checkContext(context);
      return lacking(state, context, () => {
        const both = state.context.snapshot().intersect(context);
        return new DotColumns(dots.dots(state.store)).missingFrom(both);
      });
    },
    delta: (state, known) => lacking(state, known.context, () => removedSince(dots, state, known)),
    equals: (a, b) => a.context.compare(b.context) === "equal" && dots.equals(a.store, b.store),
    write(writer, state) {
      writer.block(encodeCausalContext(state.context));
      dots.write(writer, state.store);
    },
    read(reader) {
      const context = readContext(reader).toMutable();
      return { store: readEntries(reader, context), context };
    },
  };
}

/** Call this before joining the store: if it throws, nothing has changed yet. */
function mergeContext(state: Causal<unknown> & Partial<InMap>, context: ReadonlyCausalContext): void {
  try {
    state.context.merge(context);
    state.merged?.push(context);
  } catch (cause) {
    if (!(cause instanceof TooLargeError)) throw cause;
    const what = "The causal context would have too many gaps: fetch the missing changes first.";
    throw new LimitExceededError(what, { cause });
  }
}

/** The events that are in the store of `known` but were removed from `state`. Scans `known`, unless `state` lists their keys. */
function removedSince<Store>(
  dots: DotStore<Store>,
  state: Causal<Store>,
  known: Causal<Store>,
): CausalContext {
  const here = new DotColumns(dots.dots(state.store));
  const listed = dwarfs(dots, known.store, state.context)
    ? listedRemovals(dots, known.store as AnyMap, known.context, state.store as AnyMap, state.context)
    : undefined;
  // The context is built once: adding dots one by one would copy all its ranges for each dot.
  const removed: Record<string, number[]> = Object.create(null);
  for (const dot of listed ?? dots.dots(known.store)) {
    if (!state.context.has(dot.id, dot.counter) || here.hasAny([dot])) continue;
    removed[dot.id] ??= [];
    removed[dot.id]!.push(dot.counter, dot.counter);
  }
  return causalContext(removed);
}

/**
 * The last step of every mutator: sets the new store, adds `events` to the context, and returns the delta. `events` are all
 * events that the change added or removed, and `delta` is the part of the store that they belong to.
 */
export function replace<Store>(
  state: Causal<Store>,
  store: Store,
  events: readonly Dot[],
  delta: Store = store,
): Causal<Store> {
  state.store = store;
  for (const { id, counter } of events) state.context.add(id, counter);
  return reported(state, new Delta(delta, events));
}

/** Maximum number of events that are compared one by one. */
export const FEW_EVENTS = 8;

/** Merges a delta with these events into the state, and returns it. */
export function apply<Store>(
  dots: DotStore<Store>,
  state: Causal<Store>,
  store: Store,
  events: readonly Dot[],
): Causal<Store> {
  if (dots.joinFew && events.length <= FEW_EVENTS)
    return replace(state, dots.joinFew(state.store, state.context, store, events), events, store);
  let joined = state.store;
  for (const { context } of slicesOf(dots, new Delta(store, events)))
    joined = dots.join(joined, state.context, store, context);
  return replace(state, joined, events, store);
}

/** A context has room for this number of events, however scattered they are. */
const SLICE_EVENTS = 16_384;

/** Splits a removal whose events have too many gaps for one context. Any other delta stays whole. */
export function slicesOf<Store>(dots: DotStore<Store>, delta: Causal<Store>): Causal<Store>[] {
  const events = eventsOf(delta);
  if (!Array.isArray(events) || events.length <= SLICE_EVENTS || !dots.isBottom(delta.store)) return [delta];
  try {
    contextWith(events);
    return [delta];
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error;
    return Array.from(
      { length: Math.ceil(events.length / SLICE_EVENTS) },
      (_, at) => new Delta(dots.bottom(), events.slice(at * SLICE_EVENTS, (at + 1) * SLICE_EVENTS)),
    );
  }
}

/** A delta that creates its context on demand, because most deltas of local changes are never read. */
export class Delta<Store> implements Causal<Store> {
  store: Store;
  readonly #events: readonly Dot[];
  #context: MutableCausalContext | undefined;

  constructor(store: Store, events: readonly Dot[]) {
    this.store = store;
    this.#events = events;
  }

  get events(): Iterable<Dot> {
    return this.#context === undefined ? this.#events : this.#context.dots();
  }

  get context(): MutableCausalContext {
    this.#context ??= contextWith(this.#events);
    return this.#context;
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "Delta";
  }
}

function contextWith(events: readonly Dot[]): MutableCausalContext {
  if (events.length <= 64) {
    const context = mutableCausalContext();
    for (const { id, counter } of events) context.add(id, counter);
    return context;
  }
  // Adding dots one by one would copy all ids for each new replica.
  const sets: Record<string, number[]> = Object.create(null);
  for (const { id, counter } of events) {
    sets[id] ??= [];
    sets[id].push(counter, counter);
  }
  return mutableCausalContext(sets);
}

/** The events of a delta, without creating a context. */
export function eventsOf(delta: Causal<unknown>): Iterable<Dot> {
  // Check for the property instead of using `instanceof`, so that programs that only read do not bundle the class of contexts.
  return "events" in delta ? (delta as Delta<unknown>).events : delta.context.dots();
}

function readContext(reader: Reader): CausalContext {
  const bytes = reader.block();
  return bytes.length === 0 ? causalContext() : decodeCausalContext(bytes);
}
