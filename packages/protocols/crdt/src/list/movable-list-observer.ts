import type { Changes } from "../sequence/events/changes.ts";
import type { Sequence, SequenceObserver } from "../sequence/sequence.ts";
import { type Element, type ElementKey, type Items, keyOf } from "./items.ts";
import { isItem } from "./slots.ts";

/**
 * Observes the sequence of a movable list: writes incoming records to their registers, hides outdated positions and reports
 * visible changes.
 */
export class MovableListObserver<T> implements SequenceObserver {
  readonly #sequence: Sequence;
  readonly #items: Items<T>;
  readonly #changes: Changes<readonly T[]>;
  /** Where removed items were shown, for undo. Filled only while edits are recorded. */
  readonly #lastPlaces = new Map<ElementKey, Element>();
  /** Elements that arrived before their item, which comes later in the same update. Listeners have not been told about them. */
  #early: Element[] = [];
  #hiding = false;
  #isReporting = true;

  constructor(sequence: Sequence, items: Items<T>, changes: Changes<readonly T[]>) {
    this.#sequence = sequence;
    this.#items = items;
    this.#changes = changes;
  }

  /** Where an item was shown before it was removed. */
  placeBeforeRemoval(item: Element): Element {
    return this.#lastPlaces.get(keyOf(item)) ?? item;
  }

  inserted(replica: number, seq: number, size: number): void {
    const left: Element[] = [];
    for (let i = 0; i < size; i++) {
      const element = { replica, seq: seq + i };
      const slot = this.#items.slotAt(element)!;
      if (slot.kind !== "moved") continue;
      if (this.#items.find(slot.item) === undefined) {
        this.#early.push(element);
        continue;
      }
      const before = this.#items.applyRecord(element, slot);
      if (before === undefined) this.#hide(element, false);
      else left.push(before);
    }
    for (let i = 0; i < size; i++) this.#report({ replica, seq: seq + i });
    for (const before of left) this.#hide(before, true);
  }

  committed(): void {
    if (this.#early.length === 0) return;
    const early = this.#early;
    this.#early = [];
    for (const [at, { replica, seq }] of early.entries()) {
      // Do not count elements in the indexes of events before they have been reported.
      this.#early = early.slice(at + 1);
      if (this.#items.slotAt({ replica, seq })?.kind === "moved") this.inserted(replica, seq, 1);
      else this.insertedHidden(replica, seq, 1);
    }
  }

  insertedHidden(replica: number, seq: number, size: number): void {
    for (let i = 0; i < size; i++) {
      const element = { replica, seq: seq + i };
      const slot = this.#items.slotAt(element);
      if (slot?.kind !== "replaced") continue;
      const item = this.#items.find(slot.item);
      if (item === undefined) this.#early.push(element);
      if (item === undefined || this.#items.applyRecord(element, slot) === undefined) continue;
      const { hasListeners, steps } = this.#changes;
      if (!hasListeners) continue;
      const index = this.#indexOf(this.#items.placeOf(item));
      if (index === undefined) continue;
      steps.removed(index, 1);
      steps.inserted(index, [slot.value]);
    }
  }

  removing(replica: number, seq: number, size: number): void {
    const { hasListeners, steps } = this.#changes;
    if (hasListeners && this.#isReporting)
      steps.removed(this.#reportedIndex(this.#sequence.tree.index()), size);
    if (this.#hiding) return;
    for (let i = 0; i < size; i++) {
      const item = { replica, seq: seq + i };
      if (this.#items.has(item)) this.#removed(item);
    }
  }

  /** Elements are already hidden if their items have moved elsewhere. Removes these items, too. */
  removingHidden(replica: number, seq: number, size: number): void {
    if (this.#hiding) return;
    for (let i = 0; i < size; i++) {
      const item = { replica, seq: seq + i };
      if (this.#items.has(item)) this.#hide(this.#removed(item), true);
    }
  }

  /** Records and applies the removal of an item; returns the element where it was shown. */
  #removed(item: Element): Element {
    const { isRecording, recorders } = this.#changes;
    if (isRecording) {
      const value = this.#items.valueOf(item);
      for (const recorder of recorders) recorder.removing(item.replica, item.seq, 1, [value]);
      this.#lastPlaces.set(keyOf(item), this.#items.placeOf(item));
    }
    return this.#items.remove(item);
  }

  /** Reports a new visible element. */
  #report(element: Element): void {
    const { hasListeners, isRecording, recorders, steps } = this.#changes;
    const slot = this.#items.slotAt(element);
    if (slot === undefined || this.#early.some((early) => keyOf(early) === keyOf(element))) return;
    if (isRecording && isItem(slot))
      for (const recorder of recorders)
        recorder.inserted(element.replica, element.seq, 1, [this.#items.valueOf(element)]);
    if (!hasListeners) return;
    const index = this.#indexOf(element);
    if (index !== undefined) steps.inserted(index, [this.#items.valueOf(this.#items.itemAt(element))]);
  }

  #indexOf({ replica, seq }: Element): number | undefined {
    const index = this.#sequence.indexOf(replica, seq);
    return index && this.#reportedIndex(index);
  }

  /** An index as listeners see it, without elements that were not reported to them yet. Does not move the tree's cursor. */
  #reportedIndex(index: number): number {
    if (this.#early.length === 0) return index;
    const { tree } = this.#sequence;
    const { leaf, slot, offset } = tree;
    let before = 0;
    for (const early of this.#early) {
      const at = this.#sequence.indexOf(early.replica, early.seq);
      if (at !== undefined && at < index) before++;
    }
    Object.assign(tree, { leaf, slot, offset });
    return index - before;
  }

  #hide({ replica, seq }: Element, isReporting: boolean): void {
    this.#hiding = true;
    this.#isReporting = isReporting;
    this.#sequence.hide(replica, seq, 1);
    this.#hiding = false;
    this.#isReporting = true;
  }
}
