import { type Step, Steps } from "../sequence/events/changes.ts";
import type { Past } from "../sequence/history/time-travel.ts";
import { INSERT_LEFT } from "../sequence/log.ts";
import type { Sequence } from "../sequence/sequence.ts";
import { type Element, type ElementKey, isNewer, keyOf, type Latest } from "./items.ts";
import { isItem, type Slot, type Slots } from "./slots.ts";
import { joined } from "./values.ts";

type Register = "place" | "value";

/**
 * The items of a movable list at a version, reconstructed from the records that existed at that version. Requires all records,
 * so the list must keep its history. O(elements).
 */
export class ItemsAt<T> {
  readonly #sequence: Sequence;
  readonly #slots: Slots<T>;
  readonly #past: Past;
  readonly #registers: { readonly [R in Register]: Map<ElementKey, Latest> } = {
    place: new Map(),
    value: new Map(),
  };
  /** The latest replacements that still have their values. */
  readonly #keptValues = new Map<ElementKey, Latest>();
  /** The items that were moved, by the elements to which they moved. */
  readonly #movedTo = new Map<ElementKey, Element>();

  constructor(sequence: Sequence, slots: Slots<T>, past: Past) {
    this.#sequence = sequence;
    this.#slots = slots;
    this.#past = past;
    this.#readRecords();
  }

  itemAt(element: Element): Element | undefined {
    const { replica, seq } = element;
    if (seq >= this.#past.seen[replica]!) return undefined;
    const slot = this.#slotAt(element);
    const key = keyOf(element);
    // If the item was removed later, the element may no longer have any content.
    const item = slot === undefined || isItem(slot) ? element : this.#movedTo.get(key);
    if (item === undefined || this.#past.removed[item.replica]!.has(item.seq)) return undefined;
    return keyOf(this.placeOf(item)) === key ? item : undefined;
  }

  placeOf(item: Element): Element {
    return this.#registers.place.get(keyOf(item)) ?? item;
  }

  /**
   * The latest value of an item that was kept. The latest record need not have one: if it has lost to a write whose history was
   * then discarded, it only looks newer than that write.
   */
  keptValueOf(item: Element): { readonly value: T } | undefined {
    const slot = this.#slotAt(this.holderOf(item));
    return slot !== undefined && "value" in slot ? slot : undefined;
  }

  /** The element that contains an item's value. */
  holderOf(item: Element): Element {
    return this.#keptValues.get(keyOf(item)) ?? item;
  }

  /** The time of the last write to an item's register; 0 if there was no write. */
  timeOf(item: Element, register: Register): number {
    return this.#registers[register].get(keyOf(item))?.time ?? 0;
  }

  #readRecords(): void {
    const { log } = this.#sequence;
    log.eachRun((replica, run) => {
      if (log.kind(run) > INSERT_LEFT) return;
      const end = Math.min(log.last(run) + 1, this.#past.seen[replica]!);
      for (let seq = log.seq(run); seq < end; seq++) this.#read({ replica, seq });
    });
  }

  #read(element: Element): void {
    const slot = this.#slotAt(element);
    if (slot === undefined || isItem(slot)) return;
    const replica = this.#sequence.replicas.find(slot.item.replica)!;
    const item = { replica, seq: slot.item.seq };
    const register = this.#registers[slot.kind === "moved" ? "place" : "value"];
    if (slot.kind === "moved") this.#movedTo.set(keyOf(element), item);
    const latest = { ...element, time: slot.time };
    for (const one of slot.kind === "replaced" ? [register, this.#keptValues] : [register]) {
      const before = one.get(keyOf(item));
      if (before === undefined || isNewer(this.#sequence, latest, before)) one.set(keyOf(item), latest);
    }
  }

  #slotAt({ replica, seq }: Element): Slot<T> | undefined {
    return this.#slots.peek(replica, this.#sequence.log.contentOf(replica, seq));
  }
}

export function valuesAt<T>(sequence: Sequence, past: ItemsAt<T>): T[] {
  return stepsBetween(sequence, undefined, past).flatMap(({ inserted }) => inserted);
}

/** The steps from one version of a list (undefined for the empty list) to another. */
export function stepsBetween<T>(
  { tree }: Sequence,
  before: ItemsAt<T> | undefined,
  after: ItemsAt<T>,
): readonly Step<T[]>[] {
  const steps = new Steps<T[]>([], joined);
  if (tree.isEmpty) return [];
  let index = 0;
  tree.toStart();
  do {
    const { replica, seq: first, size } = tree;
    for (let seq = first; seq < first + size; seq++) {
      const [was, is] = [before?.itemAt({ replica, seq }), after.itemAt({ replica, seq })];
      const value = is && after.keptValueOf(is);
      const known = was && before?.keptValueOf(was);
      const same = value && known && keyOf(before!.holderOf(was!)) === keyOf(after.holderOf(is!));
      if (known && !same) steps.removed(index, 1);
      if (value && !same) steps.inserted(index, [value.value]);
      if (value) index++;
    }
  } while (tree.nextSpan());
  return steps.take();
}
