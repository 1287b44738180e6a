// An item that `assign` moves to another key or list is written again. Its hidden fields must follow it, or `assign` must refuse.
import { getOrCreate } from "../../collections.ts";
import { InvalidValueError } from "../../errors.ts";
import { keysOf, partsOf } from "../contents/reading.ts";
import type { Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { isEmpty } from "../lattices/lattices.ts";
import type { Shape } from "../schema/shape.ts";
import type { Moves } from "./assignment.ts";
import { hasHiddenFields, hiddenContentOf, itemsOf } from "./hidden-content.ts";
import { summaryOf } from "./pairing.ts";

/** Finds the removed original of each added item: an item of the same kind with an equal value, or else with the same `id`. */
export function pairMoves(writing: Writing, { removed, added }: Moves, mayRefuse: boolean): void {
  if (added.length === 0) return;
  const free = new Set(removed.flatMap(withItemsBelow));
  const originals = new Map<string | undefined, Entry[]>();
  for (const old of [...free].reverse())
    for (const name of namesOf(old.shape, writing.contents.value(old)))
      getOrCreate(originals, name, () => []).push(old);
  originals.delete(undefined);
  const take = (name: string | undefined): Entry | undefined => {
    const all = originals.get(name) ?? [];
    while (all.length > 0)
      if (free.delete(all.at(-1)!)) return all.pop();
      else all.pop();
    return undefined;
  };
  const unpaired = new Map<string, (typeof added)[number]>();
  for (let at = 0; at < added.length && free.size > 0; at++) {
    const item = added[at]!;
    const [byValue, byId] = namesOf(item.shape, item.value);
    const equal = take(byValue);
    const original = equal ?? take(byId);
    if (original) item.copy = hiddenContentOf(writing, original);
    else unpaired.set(`${byId !== undefined} ${kindOf(item.shape)}`, item);
    if (equal === undefined) continue;
    // The copy includes all items inside.
    for (const inner of withItemsBelow(equal)) free.delete(inner);
    at += item.inside;
  }
  for (const old of mayRefuse && unpaired.size > 0 ? free : []) {
    const kind = kindOf(old.shape);
    // Two items with different ids are certainly not the same.
    const hasId = namesOf(old.shape, writing.contents.value(old))[1] !== undefined;
    const item = unpaired.get(`false ${kind}`) ?? (hasId ? undefined : unpaired.get(`true ${kind}`));
    if (item && hasHiddenContent(old))
      throw new InvalidValueError(
        item.path,
        "This new item may continue a removed one, whose fields from another schema would be lost. Edit and move an item in separate calls, remove and add items in separate calls, or give items a field `id`.",
      );
  }
}

function kindOf({ signature, names, values, isList, fields }: Shape): string {
  const inner = isList ? fields[names.indexOf("items")] : values;
  return `${signature} ${inner ? kindOf(inner) : names.toSorted()}`;
}

function namesOf(shape: Shape, value: unknown): [byValue: string, byId: string | undefined] {
  const id = shape.names.includes("id") ? (value as { id?: unknown }).id : undefined;
  const kind = kindOf(shape);
  return [
    `${kind} ${summaryOf(value)}`,
    id === undefined || id === "" ? undefined : `${kind}#${summaryOf(id)}`,
  ];
}

/** An item that may have hidden fields, and all such items inside it. */
function withItemsBelow(item: Entry): Entry[] {
  const below = (entry: Entry): Entry[] => {
    const { shape } = entry;
    if (!hasHiddenFields(shape)) return [];
    if (shape.isList) return itemsOf(entry).flatMap(withItemsBelow);
    if (shape.values) return keysOf(entry).flatMap((key) => withItemsBelow(entry.under(key)));
    return shape.names.flatMap((_, at) => below(entry.field(at)));
  };
  return hasHiddenFields(item.shape) ? [item, ...below(item)] : [];
}

/** Whether an item has content in a hidden field, outside the items that it contains. */
function hasHiddenContent(entry: Entry | undefined): boolean {
  if (entry?.isHidden)
    return partsOf(entry).some((one) => (one.shape.leaf ? !isEmpty(one) : one.part?.length));
  return entry?.fields?.some(hasHiddenContent) === true;
}
