import type { Transaction } from "prosemirror-state";
import type { StepMap } from "prosemirror-transform";
import { blockName } from "../blocks/block-text.ts";
import type { Edits } from "../blocks/edits.ts";

/**
 * Whether a plugin's transaction only removes content to make room for the user's insertion, as length limits do. Such content
 * is removed from this editor only. `between` has the user's transaction and all later transactions before `transaction`.
 */
export function onlyMakesRoom(transaction: Transaction, between: readonly Transaction[]): boolean {
  const [root] = between;
  if (root === undefined || transaction.getMeta("appendedTransaction") !== root) return false;
  // Steps that change marks or attributes remove nothing.
  let isRoom = transaction.docChanged && transaction.mapping.maps.every(removesContent);
  const inserted: (readonly [from: number, to: number])[] = [];
  root.mapping.maps.forEach((map, index) => {
    const rest = root.mapping.slice(index + 1);
    map.forEach((from, to, newFrom, newTo) => {
      isRoom &&= from === to;
      inserted.push([rest.map(newFrom, -1), rest.map(newTo)]);
    });
  });
  let ranges = inserted;
  for (const { maps } of [...between.slice(1), transaction].map(({ mapping }) => mapping))
    for (const map of maps) {
      if (transaction.mapping.maps.includes(map))
        map.forEach((from, to, newFrom, newTo) => {
          isRoom &&= newFrom === newTo && ranges.every(([start, end]) => to < start || end < from);
        });
      ranges = ranges.map(([from, to]) => [map.map(from, -1), map.map(to)]);
    }
  return isRoom;
}

function removesContent(map: StepMap): boolean {
  let removes = false;
  map.forEach((from, to) => {
    removes ||= from < to;
  });
  return removes;
}

/** Whether edits only add to the existing content. */
export function isAddition({ removed, formats }: Edits, defaultType: string): boolean {
  return (
    removed === 0 &&
    formats.every(({ before, attributes }) =>
      Object.entries(attributes).every(([name, value]) =>
        isMore(before[name] ?? (name === blockName ? { type: defaultType } : undefined), value),
      ),
    )
  );
}

function isMore(before: unknown, after: unknown): boolean {
  if (before === undefined || before === null || before === after) return true;
  if (typeof before !== "object" || typeof after !== "object" || after === null) return false;
  return Object.entries(before).every(([name, value]) =>
    isMore(value, (after as Record<string, unknown>)[name]),
  );
}
