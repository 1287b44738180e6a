import type { Dot } from "@coterie/clocks";
import { Delta, eventsOf } from "../../kernel/causal.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { type Entry, visit } from "../entries/entry.ts";
import type { Deltas } from "./deltas.ts";

/**
 * A delta whose events are bounds: it removes each writer's dots up to the last one listed, apart from those in its store. The sweep
 * of a key belongs to its presence mark, and removes the dots of all parts under that key. Its writer has seen all dots up to the
 * bounds, so a replica applies it after all other deltas that it gets with it.
 */
export class Sweep extends Delta<unknown> {
  readonly isOfKey: boolean;
  readonly bounds: Map<string, number> = new Map();

  constructor(store: unknown, events: readonly Dot[], isOfKey: boolean) {
    super(store, events);
    this.isOfKey = isOfKey;
    raise(this.bounds, events);
  }

  /** A sweep with the least events for these bounds, of which those of the store come first. */
  static of(store: readonly Dot[], bounds: ReadonlyMap<string, number>, isOfKey: boolean): Sweep {
    const events = [...store];
    for (const [id, counter] of bounds)
      if (!store.some((dot) => dot.id === id && dot.counter >= counter)) events.push({ id, counter });
    return new Sweep(store, events, isOfKey);
  }

  has(id: string, counter: number): boolean {
    return counter <= (this.bounds.get(id) ?? 0);
  }
}

export function raise(bounds: Map<string, number>, events: Iterable<Dot>): void {
  for (const { id, counter } of events) if (counter > (bounds.get(id) ?? 0)) bounds.set(id, counter);
}

/** Replaces the deltas that have emptied the parts under a removed key by one sweep. Call it at the end of their transaction. */
export function withSweeps(deltas: Deltas): Deltas {
  const isRemoval = (entry: Entry, { store }: Causal<unknown>): boolean => entry.shape.dots!.isBottom(store);
  let keys: Map<Entry, Map<string, number>> | undefined;
  for (const [entry, delta] of deltas)
    if (entry.name === 0 && isRemoval(entry, delta)) keys = (keys ?? new Map()).set(entry.above!, new Map());
  if (keys === undefined) return deltas;
  const outermost = deltas.map(([entry, delta]) => {
    let key: Entry | undefined;
    for (let at: Entry | undefined = entry; at !== undefined; at = at.above) if (keys.has(at)) key = at;
    if (key === undefined || !isRemoval(entry, delta)) return undefined;
    raise(keys.get(key)!, eventsOf(delta));
    return key;
  });
  const sweeps = new Map<Entry | undefined, Deltas[number]>();
  for (const [key, bounds] of keys) {
    const sweep = Sweep.of([], bounds, true);
    if (bounds.size > 0 && !partsUnder(key.current()).some((part) => isSwept(part, sweep)))
      sweeps.set(key, [key.mark, sweep]);
  }
  return [...deltas.filter((_, at) => !sweeps.has(outermost[at])), ...sweeps.values()];
}

/** All parts under a key that were written to, and its presence mark. */
export function partsUnder(key: Entry): Entry[] {
  const parts: Entry[] = [];
  visit(key, (part) => parts.push(part));
  return parts;
}

/** Whether a part is a lattice with a dot within the bounds. */
export function isSwept({ shape, store }: Entry, sweep: Sweep): boolean {
  if (store !== undefined)
    for (const { id, counter } of shape.dots!.dots(store)) if (sweep.has(id, counter)) return true;
  return false;
}
