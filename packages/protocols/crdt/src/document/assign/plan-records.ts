import { describe } from "../../arguments.ts";
import { InvalidArgumentError, InvalidValueError } from "../../errors.ts";
import { isThere, keysOf, needsMark } from "../contents/reading.ts";
import type { Target, Writing } from "../contents/writing.ts";
import { Entry } from "../entries/entry.ts";
import type { ListOfView, RecordView } from "../schema/schema.ts";
import { checkedKey } from "../views/record-views.ts";
import { shownOrder } from "../views/shown-order.ts";
import type { NewItem, ValuePath, Write } from "./assignment.ts";
import { hasHiddenFields, itemsOf } from "./hidden-content.ts";
import { dropStrangers, identitiesOf, sourcesOf, withMoved } from "./pairing.ts";
import { all, arrayOf, planBelow, propertiesOf } from "./plan.ts";

export function planRecord(target: Target): Write<RecordView<never>> {
  const { entry, rest } = target;
  const values = propertiesOf(target);
  const writes: Write<RecordView<never>>[] = [];
  for (const key of rest.length === 0 ? keysOf(entry) : []) {
    if (values.has(key)) continue;
    noteRemoved(target, entry.under(key));
    writes.push((record) => record.delete(key));
  }
  for (const [key, value] of values) {
    const below = entry.under(checkedKey(key));
    const wasThere = isThere(below);
    const isNew = needsMark(below) && !wasThere;
    if (isNew && rest.length > 1)
      throw new InvalidArgumentError(
        `The record has no key ${describe(key)}. Assign its whole value to add it.`,
      );
    // `add` clears hidden content, so a new value is compared with an empty one.
    const old = isNew ? new Entry(undefined, key, below.shape, below.context) : below;
    const write = (wasThere || rest.length > 1 ? planBelow : planNew)(target, key, old, value);
    if (write === undefined && wasThere) continue;
    writes.push((record) => {
      if (isNew) record.add(key);
      write?.(record.at(key) as never);
      // An empty value does not make its key present.
      if (!record.has(key)) record.add(key);
    });
  }
  return all(writes);
}

/** Values that differ are edited in place, and moved values keep their ids, so that concurrent changes to them survive. */
export function planListOf(target: Target): Write<ListOfView<never>> {
  const { writing, entry, rest, value } = target;
  const items = entry.field(entry.shape.numberOf("items")!);
  if (rest.length > 0) {
    const [at, order] = [rest[0] as number, shownOrder(entry, writing.events)];
    const id = order.idAt(at);
    if (id === undefined)
      throw new InvalidArgumentError(
        `The list has ${order.length} values, and none at index ${describe(at)}.`,
      );
    const write = planBelow(target, at, items.under(id), value);
    return write && ((list) => write(list.at(at)!));
  }
  const olds = itemsOf(entry);
  const values = arrayOf(value);
  const shown = olds.map((old) => writing.contents.value(old));
  const [before, after] = identitiesOf(shown, values);
  const staying = sourcesOf(before, after);
  dropStrangers(staying, shown, values);
  const sources = withMoved(staying, before, after);
  const edits: Write<ListOfView<never>>[] = [];
  for (const [at, one] of values.entries()) {
    let write: Write;
    try {
      if (sources.has(at)) write = planBelow(target, at, olds[sources.get(at)!]!, one);
    } catch (error) {
      // The old value cannot become the new one, for example because it has a set that only grows. A new value may fit.
      if (!(error instanceof InvalidValueError)) throw error;
      sources.delete(at);
    }
    if (!sources.has(at)) write = planNew(target, at, new Entry(items, "", items.shape.values!), one);
    if (write) edits.push((list) => write(list.at(at)!));
  }
  const writes: Write<ListOfView<never>>[] = [];
  const kept = new Set(sources.values());
  for (let at = 0, index = 0; at < olds.length; at++, index++) {
    const [first, from] = [at, index];
    for (; at < olds.length && !kept.has(at); at++) noteRemoved(target, olds[at]!);
    const count = at - first;
    if (count > 0) writes.push((list) => list.remove(from, count));
  }
  const indexOf = (at: number): number =>
    shownOrder(entry, writing.events).indexOf(olds[sources.get(at)!]!.name as string);
  const stays = (at: number): boolean => staying.has(at) && sources.has(at);
  // Each other value goes right behind the previous one. Values that have yet to move may lie in between.
  let index = 0;
  for (const at of values.keys())
    if (!stays(at))
      writes.push((list) => {
        if (stays(at - 1)) index = indexOf(at - 1) + 1;
        if (sources.has(at)) {
          const from = indexOf(at);
          list.move(from, from < index ? --index : index);
        } else list.insert(index);
        index++;
      });
  return all([...writes, ...edits]);
}

function noteRemoved({ moves }: Target, item: Entry): void {
  if (hasHiddenFields(item.shape)) moves?.removed.push(item);
}

/** Plans a new item, which may be the copy of one that leaves another key or list. */
function planNew(target: Target, name: string | number, entry: Entry, value: unknown): Write {
  const added = target.moves?.added ?? [];
  const item: NewItem = { path: [...target.path, name], shape: entry.shape, value, inside: 0 };
  const first = added.push(item);
  const write = planBelow(target, name, entry, value);
  item.inside = added.length - first;
  return (view) => {
    write?.(view);
    // Within a new value, `entry` is a placeholder.
    item.copy?.(entryAt(target.writing, item.path));
  };
}

/** The entry at a path. An assignment arranges each list before it writes into its values. */
function entryAt({ contents, events }: Writing, path: ValuePath): Entry {
  return path.reduce((entry, name) => {
    const { shape } = entry;
    if (shape.values) return entry.under(name as string);
    if (!shape.isList) return entry.field(shape.numberOf(name as string)!);
    return entry.field(shape.numberOf("items")!).under(shownOrder(entry, events).idAt(name as number)!);
  }, contents.top);
}
