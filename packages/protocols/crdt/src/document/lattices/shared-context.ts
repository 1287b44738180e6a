import {
  type CausalContext,
  causalContext,
  type Dot,
  type DotRange,
  type MutableCausalContext,
  mutableCausalContext,
  type Ordering,
  type ReadonlyCausalContext,
} from "@coterie/clocks";
import { getOrCreate } from "../../collections.ts";

/** Up to this number of writers, a new writer is added to the main context directly. */
const FEW = 64;

/** Shared by all documents whose lattices were never written to. */
const NOTHING: MutableCausalContext = /* @__PURE__ */ mutableCausalContext();

/**
 * The causal context of all lattices in a document. Adding a writer to a context costs O(writers), because its ids are sorted.
 * So each new writer first gets a context of its own, and these are merged into the main context in batches.
 */
export class SharedContext implements MutableCausalContext {
  #main = NOTHING;
  #newcomers: Map<string, MutableCausalContext> | undefined;
  /** The events of `addEarly` that would leave a gap. A context copies its gaps for each event, and has no room for many. */
  #early: Map<string, Set<number>> | undefined;

  #of(id: string): MutableCausalContext {
    return this.#newcomers?.get(id) ?? this.#main;
  }

  /** The main context, with all writers. */
  get #whole(): MutableCausalContext {
    if (this.#newcomers !== undefined) {
      const sets: Record<string, readonly number[]> = Object.create(null);
      for (const [id, context] of this.#newcomers) sets[id] = context.toJSON()[id] ?? [];
      this.#main.merge(causalContext(sets));
      this.#newcomers = undefined;
    }
    return this.#main;
  }

  get #writable(): MutableCausalContext {
    if (this.#main === NOTHING) this.#main = mutableCausalContext();
    return this.#whole;
  }

  clear(): void {
    this.#main = NOTHING;
    this.#newcomers = undefined;
  }

  /** The context that takes a writer's new events. */
  #taking(id: string): MutableCausalContext {
    if (this.#main === NOTHING) return this.#writable;
    const writers = this.#main.vector.size;
    if (writers < FEW || this.#main.last(id) > 0) return this.#main;
    if (8 * (this.#newcomers?.size ?? 0) > writers) return this.#whole;
    this.#newcomers ??= new Map();
    return getOrCreate(this.#newcomers, id, mutableCausalContext);
  }

  add(id: string, counter: number): boolean {
    return this.#taking(id).add(id, counter);
  }

  /** Adds an event whose predecessors may follow before `settle`. Until then, only `has` and `shared` are sure to know it. */
  addEarly(id: string, counter: number): void {
    if (this.has(id, counter)) return;
    if (counter === this.last(id) + 1) this.add(id, counter);
    else {
      this.#early ??= new Map();
      getOrCreate(this.#early, id, () => new Set()).add(counter);
    }
  }

  settle(): void {
    const early = this.#early;
    this.#early = undefined;
    for (const [id, counters] of early ?? [])
      for (const counter of [...counters].sort((a, b) => a - b)) this.add(id, counter);
  }

  has(id: string, counter: number): boolean {
    return this.#of(id).has(id, counter) || this.#early?.get(id)?.has(counter) === true;
  }

  last(id: string): number {
    return this.#of(id).last(id);
  }

  next(id: string): Dot {
    return this.#of(id).next(id);
  }

  shared(other: ReadonlyCausalContext): number {
    let count = this.#main.shared(other);
    if (this.#newcomers !== undefined)
      for (const id of new Set([...other.vector.ids, ...other.cloud.keys()])) {
        const newcomer = this.#newcomers.get(id);
        if (newcomer !== undefined) count += other.shared(newcomer);
      }
    if (this.#early !== undefined)
      for (const { id, counter } of other.dots()) if (this.#early.get(id)?.has(counter)) count++;
    return count;
  }

  get isEmpty(): boolean {
    return this.#main.isEmpty;
  }

  get vector(): MutableCausalContext["vector"] {
    return this.#whole.vector;
  }

  get cloud(): MutableCausalContext["cloud"] {
    return this.#whole.cloud;
  }

  get size(): number {
    return this.#whole.size;
  }

  addRange(id: string, from: number, to: number): void {
    this.#taking(id).addRange(id, from, to);
  }

  tick(id: string): Dot {
    return this.#writable.tick(id);
  }

  merge(other: ReadonlyCausalContext): boolean {
    return !other.isEmpty && this.#writable.merge(other);
  }

  snapshot(): CausalContext {
    return this.#whole.snapshot();
  }

  compare(other: ReadonlyCausalContext): Ordering {
    return this.#whole.compare(other);
  }

  includes(other: ReadonlyCausalContext): boolean {
    return this.#whole.includes(other);
  }

  dots(): IterableIterator<Dot> {
    return this.#whole.dots();
  }

  ranges(): IterableIterator<DotRange> {
    return this.#whole.ranges();
  }

  toJSON(): ReturnType<MutableCausalContext["toJSON"]> {
    return this.#whole.toJSON();
  }
}
