import { ItemsAt } from "../../list/items-at.ts";
import type { Slot, Slots } from "../../list/slots.ts";
import type { Engine } from "../../sequence/engine.ts";
import { INSERT_RIGHT } from "../../sequence/log.ts";
import type { Version } from "../../sequence/version.ts";
import { type Parent, Rebase, underRoot } from "./rebase.ts";

/**
 * Rebases a movable list. In the base, each item has the position and the value that it had at the version. Earlier moves and
 * replacements are discarded, and the times of later ones are counted from the base.
 */
export class MovableListRebase extends Rebase {
  readonly #items: ItemsAt<unknown>;

  constructor(old: Engine, at: Version, fresh: Engine) {
    super(old, at, fresh);
    this.#items = new ItemsAt(old.sequence, this.#slots, this.past);
  }

  get #slots(): Slots<unknown> {
    return this.old.content as Slots<unknown>;
  }

  protected override isVisible(replica: number, seq: number): boolean {
    return this.#items.itemAt({ replica, seq }) !== undefined;
  }

  protected override layBase(): void {
    let rank = 0;
    for (const { replica, seq: first, size, visible } of this.elements.inOrder)
      for (let seq = first; visible && seq < first + size; seq++)
        this.#put(this.base, this.#kept({ replica, seq }), this.behind(rank++));
  }

  protected override copy(author: number, size: number, first: Parent, replica: number, at: number): void {
    let parent = first;
    for (let i = 0; i < size; i++) {
      const slot = this.#slots.peek(replica, at + i);
      const seq = this.fresh.sequence.log.next(author);
      this.#put(author, slot && this.#rebased(slot), parent);
      parent = [INSERT_RIGHT, author, seq];
    }
  }

  /** Operations identify an item by the element that inserted it, even if the item has moved. */
  protected override rankOf(replica: number, seq: number): number | undefined {
    const place = this.#items.placeOf({ replica, seq });
    const item = this.#items.itemAt(place);
    return item === undefined ? undefined : super.rankOf(place.replica, place.seq);
  }

  /** The slot for an item in the base; undefined if the item was removed after the version. */
  #kept(place: { readonly replica: number; readonly seq: number }): Slot<unknown> | undefined {
    const item = this.#items.itemAt(place)!;
    const own = this.#slots.peek(item.replica, this.old.sequence.log.contentOf(item.replica, item.seq));
    if (own === undefined) return undefined;
    const held = this.#items.keptValueOf(item);
    return held === undefined ? { kind: "emptied" } : { kind: "kept", value: held.value };
  }

  /** Inserts an element. `slot` is undefined if the content was erased. */
  #put(author: number, slot: Slot<unknown> | undefined, parent: Parent): void {
    if (slot === undefined) {
      this.insert(author, 1, parent);
      return;
    }
    (this.fresh.content as Slots<unknown>).append(author, [slot]);
    const hidden = slot.kind === "replaced" || slot.kind === "outdated";
    this.fresh.sequence.insertUnder(author, 1, ...(hidden ? underRoot : parent), hidden);
  }

  #rebased(slot: Slot<unknown>): Slot<unknown> {
    if (!("item" in slot)) return slot;
    const replica = this.old.sequence.replicas.find(slot.item.replica)!;
    const register = slot.kind === "moved" ? "place" : "value";
    const before = this.#items.timeOf({ replica, seq: slot.item.seq }, register);
    return { ...slot, item: this.idOf(slot.item), time: Math.max(1, slot.time - before) };
  }
}
