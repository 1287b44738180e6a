import type { ElementId } from "../sequence/content.ts";
import { dropRemoved, eachRemoved } from "../sequence/history/time-travel.ts";
import { INSERT_LEFT } from "../sequence/log.ts";
import type { Sequence } from "../sequence/sequence.ts";
import { isItem, type Moved, type New, type Replaced, type Slot, type Slots, withoutValue } from "./slots.ts";

/**
 * What a movable list keeps of overwritten positions, overwritten values and removed items. `"records"` keeps the item and time
 * of each write, which a document needs to discard history. `"everything"` also keeps the values, for time travel.
 */
export type Retention = "nothing" | "records" | "everything";

/** An element by its internal replica number. */
export interface Element {
  readonly replica: number;
  readonly seq: number;
}

/** The element that a register refers to, and the time of that write. */
export interface Latest extends Element {
  readonly time: number;
}

/** Whether register write `a` wins over `b`. The later write wins. At equal times, the write by the higher replica id wins. */
export function isNewer({ replicas }: Sequence, a: Latest, b: Latest): boolean {
  if (a.time !== b.time) return a.time > b.time;
  return (replicas.compare(a.replica, b.replica) || a.seq - b.seq) > 0;
}

type Record<T> = Moved | Replaced<T>;

export type ElementKey = number | string;

/** A unique key for an element. It is a number for as long as a number is exact. */
export const keyOf = ({ replica, seq }: Element): ElementKey =>
  replica < 2 ** 21 ? replica * 2 ** 32 + seq : `${replica} ${seq}`;

/**
 * Two last-writer-wins registers for each item: its position and its value. An item is identified by the element that inserted
 * it. Items that were never moved or replaced have no entry here. The content of overwritten writes is dropped. Which writes
 * are overwritten depends only on the operations, so all replicas drop the same content.
 */
export class Items<T> {
  readonly #sequence: Sequence;
  readonly #slots: Slots<T>;
  readonly #places = new Map<ElementKey, Latest>();
  readonly #values = new Map<ElementKey, Latest>();
  readonly #retention: Retention;
  /** Removed items whose content is still kept. */
  readonly #removed = new Set<ElementKey>();

  constructor(sequence: Sequence, slots: Slots<T>, retention: Retention) {
    this.#sequence = sequence;
    this.#slots = slots;
    this.#retention = retention;
  }

  slotAt({ replica, seq }: Element): Slot<T> | undefined {
    return this.#slots.peek(replica, this.#sequence.log.contentOf(replica, seq));
  }

  /** The item shown at a visible element. */
  itemAt(element: Element): Element {
    const slot = this.slotAt(element)!;
    return isItem(slot) ? element : this.find(slot.item)!;
  }

  find({ replica: id, seq }: ElementId): Element | undefined {
    const replica = this.#sequence.replicas.find(id);
    return replica !== undefined && this.#sequence.log.isElement(replica, seq) ? { replica, seq } : undefined;
  }

  /** Whether the element inserted an item that still exists. */
  has(item: Element): boolean {
    return isItem(this.slotAt(item)) && !this.#removed.has(keyOf(item));
  }

  /** The element where an item is shown. */
  placeOf(item: Element): Element {
    return this.#places.get(keyOf(item)) ?? item;
  }

  hasValue(item: Element): boolean {
    const slot = this.slotAt(this.#values.get(keyOf(item)) ?? item);
    return slot !== undefined && "value" in slot;
  }

  valueOf(item: Element): T {
    return (this.slotAt(this.#values.get(keyOf(item)) ?? item) as New<T> | Replaced<T>).value;
  }

  /** The time to use for the next move or replacement of an item. */
  nextTime(item: Element, kind: Record<T>["kind"]): number {
    return (this.#register(kind).get(keyOf(item))?.time ?? 0) + 1;
  }

  /**
   * Writes a record to its register, and returns the element to which the register referred before. If the record is outdated
   * or its item does not exist, drops the record's content and returns undefined.
   */
  applyRecord(element: Element, record: Record<T>): Element | undefined {
    const item = this.find(record.item);
    const register = this.#register(record.kind);
    const before = item && register.get(keyOf(item));
    const latest = { ...element, time: record.time };
    if (item === undefined || !this.has(item) || (before && !isNewer(this.#sequence, latest, before))) {
      this.#discard(element);
      return undefined;
    }
    register.set(keyOf(item), latest);
    if (before) this.#discard(before);
    if (record.kind === "replaced") this.#eraseFirstValue(item, record.value);
    return before ?? item;
  }

  #eraseFirstValue(item: Element, value: T): void {
    const { kind } = this.slotAt(item)!;
    // No update contains an item that was kept when history was discarded, so it needs no value of its own.
    if (kind === "kept") this.#discard(item);
    else if (kind !== "emptied" && this.#retention !== "everything")
      this.#slots.put(item.replica, this.#sequence.log.contentOf(item.replica, item.seq), {
        kind: "updated",
        value,
      });
  }

  /** Removes an item's registers. Returns the element where it was shown. */
  remove(item: Element): Element {
    const key = keyOf(item);
    const place = this.placeOf(item);
    for (const register of [this.#places, this.#values]) {
      const latest = register.get(key);
      if (latest) this.#discard(latest);
      register.delete(key);
    }
    if (this.#retention === "everything") this.#removed.add(key);
    else this.#drop(item);
    return place;
  }

  /** Finds the removed items of a decoded document. The retention determines whether their content is kept or dropped. */
  readRemovals(): void {
    if (this.#retention !== "everything") {
      dropRemoved(this.#sequence, this.#slots);
      return;
    }
    eachRemoved(this.#sequence, (replica, seq) => this.#removed.add(keyOf({ replica, seq })));
  }

  /** Visits all elements with content, after decoding a document. */
  eachSlot(visit: (element: Element, slot: Slot<T>) => void): void {
    const { log } = this.#sequence;
    log.eachRun((replica, run) => {
      if (log.kind(run) > INSERT_LEFT) return;
      for (let seq = log.seq(run); seq <= log.last(run); seq++) {
        const slot = this.slotAt({ replica, seq });
        if (slot !== undefined) visit({ replica, seq }, slot);
      }
    });
  }

  #register(kind: Record<T>["kind"]): Map<ElementKey, Latest> {
    return kind === "moved" ? this.#places : this.#values;
  }

  /** Drops the content of an overwritten record, as far as the retention allows. */
  #discard(element: Element): void {
    if (this.#retention === "everything") return;
    const slot = this.slotAt(element);
    if (slot === undefined) return;
    if (this.#retention === "nothing") this.#drop(element);
    else
      this.#slots.put(
        element.replica,
        this.#sequence.log.contentOf(element.replica, element.seq),
        withoutValue(slot),
      );
  }

  #drop({ replica, seq }: Element): void {
    this.#slots.drop(replica, this.#sequence.log.contentOf(replica, seq), 1);
  }
}
