import { rangeError } from "../../arguments.ts";
import { idsOf } from "../contents/reading.ts";
import type { Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import type { ListOfView, ListView, RecordView } from "../schema/schema.ts";
import { type ShownOrder, shownOrder } from "./shown-order.ts";
import { mapView } from "./views.ts";

export function listOfView(writing: Writing, list: Entry): ListOfView<unknown> {
  const { order, items } = mapView(writing, list) as {
    readonly order: ListView<string>;
    readonly items: RecordView<unknown>;
  };
  const shown = (): ShownOrder => shownOrder(list, writing.events);
  /** The order, if it has `count` items from `index` on. */
  const having = (index: number, count: number): ShownOrder => {
    const ids = shown();
    const areCounts = Number.isSafeInteger(index) && Number.isSafeInteger(count);
    if (areCounts && index >= 0 && count >= 0 && index + count <= ids.length) return ids;
    throw rangeError(index, areCounts ? index + count : count, ids.length);
  };
  const unlist = (indexes: number[]): void => {
    indexes.sort((a, b) => b - a);
    for (let at = 0, count = 1; at < indexes.length; at += count) {
      for (count = 1; indexes[at + count] === indexes[at]! - count;) count++;
      order.remove(indexes[at]! - count + 1, count);
    }
  };
  const insert = (index: number): unknown =>
    writing.transact(() => {
      const id = `${writing.replica} ${writing.history().next(writing.replica) + writing.ids}`;
      order.insert(having(index, 0).storedIndex(index), id);
      // A refused insertion must not count, or the next transaction would repeat an id.
      writing.ids++;
      return items.add(id);
    });
  return {
    get length() {
      return shown().length;
    },
    at(index) {
      const id = shown().idAt(index);
      return id === undefined ? undefined : items.at(id);
    },
    insert,
    push: () => insert(shown().length),
    move(from, to) {
      having(from, 1);
      const ids = having(to, 1);
      if (from === to) return;
      const id = ids.idAt(from)!;
      const [places, index] = [ids.storedIndexesOf(id), ids.storedIndex(from < to ? to + 1 : to)];
      writing.transact(() => {
        // The insertion may be refused, so it comes first.
        order.insert(index, id);
        unlist(places.map((place) => (place < index ? place : place + 1)));
      });
    },
    remove: (index, count = 1) =>
      writing.transact(() => {
        const ids = having(index, count);
        const removed = Array.from({ length: count }, (_, at) => ids.idAt(index + at)!);
        unlist(removed.flatMap((id) => ids.storedIndexesOf(id)));
        for (const id of removed) items.delete(id);
      }),
    *[Symbol.iterator]() {
      for (const id of idsOf(list.current())) yield items.at(id);
    },
  };
}
