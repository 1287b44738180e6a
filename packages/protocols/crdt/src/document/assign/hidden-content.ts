/** `assign` moves an item to another key or list by writing it again. The fields that the schema lacks must move with it. */
import { apply } from "../../kernel/causal.ts";
import { idsOf, isThere } from "../contents/reading.ts";
import type { Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import { isBottom } from "../lattices/lattices.ts";
import { addHidden, localName } from "../schema/hidden-fields.ts";
import { addKinds, bareKinds } from "../schema/kinds.ts";
import type { RecordView } from "../schema/schema.ts";
import type { Shape } from "../schema/shape.ts";
import { isSameKind } from "../schema/signature.ts";
import { viewOf } from "../views/views.ts";
import { identitiesOf, sourcesOf, withMoved } from "./pairing.ts";
import { plan } from "./plan.ts";

/** Writes content that was read earlier into a new value. */
export type Copy = (to: Entry) => void;

export function hasHiddenFields({ names, fields, values }: Shape): boolean {
  return values ? hasHiddenFields(values) : fields.length > names.length || fields.some(hasHiddenFields);
}

export function itemsOf(list: Entry): Entry[] {
  const items = list.field(list.shape.numberOf("items")!);
  return idsOf(list).map((id) => items.under(id));
}

/** Reads the hidden fields at any depth below an entry. The new value must have its visible content before the copy runs. */
export function hiddenContentOf(writing: Writing, from: Entry): Copy {
  const { shape } = from;
  if (!from.isHidden && !hasHiddenFields(shape)) return () => {};
  const copy = (shape.isPart ? ofPart : shape.isList ? ofList : shape.values ? ofRecord : ofMap)(
    writing,
    from,
  );
  return (to) => {
    if (isSameKind(to.shape.signature, shape.signature) && to.shape.isList === shape.isList)
      copy(to.current());
  };
}

function ofPart(writing: Writing, from: Entry): Copy {
  const value = writing.contents.value(from);
  return (entry) => plan({ writing, entry, path: [], rest: [], value })?.(viewOf(writing, entry) as never);
}

function ofMap(writing: Writing, from: Entry): Copy {
  const fields = (from.fields ?? []).filter((field) => field !== undefined);
  const copies = fields.map((field) => hiddenContentOf(writing, field));
  return (place) => {
    const to = place.attached();
    for (const [at, { name: written, shape }] of fields.entries()) {
      const name = localName(to.shape, written as string, shape.signature);
      if (to.shape.slotOf(name) === undefined && fields[at]!.isHidden) {
        // No value of this list has had the field yet.
        const kinds = bareKinds(writing.contents.top.shape.signature);
        addKinds(kinds, to).fields.set(name, bareKinds(shape.signature));
        addHidden(writing.contents.lattices, kinds);
      }
      const slot = to.shape.slotOf(name);
      if (slot !== undefined && to.field(slot).isHidden === fields[at]!.isHidden) copies[at]!(to.field(slot));
    }
  };
}

function ofList(writing: Writing, from: Entry): Copy {
  const olds = writing.contents.value(from) as unknown[];
  const copies = itemsOf(from).map((item) => hiddenContentOf(writing, item));
  return (to) => {
    const [before, after] = identitiesOf(olds, writing.contents.value(to) as unknown[]);
    const items = itemsOf(to);
    for (const [at, source] of withMoved(sourcesOf(before, after), before, after))
      copies[source]!(items[at]!);
  };
}

function ofRecord(writing: Writing, from: Entry): Copy {
  const keys = [...(from.keys ?? [])]
    .filter(([, below]) => from.isHidden || isThere(below))
    .map(([key, below]) => ({ key, isMarked: !isBottom(below.mark), copy: hiddenContentOf(writing, below) }));
  return (to) => {
    const record = viewOf(writing, to) as RecordView<unknown>;
    for (const { key, isMarked, copy } of keys) {
      if (to.isHidden && isMarked) record.add(key);
      if (to.isHidden || record.has(key)) copy(to.current().under(key));
      const { mark } = to.current().under(key);
      if (!to.isHidden || isMarked || isBottom(mark)) continue;
      // Writing has marked the key. If this is a `removeWinsRecord`, that would bring a removed value back.
      const dots = mark.shape.dots!;
      writing.change(
        mark,
        (state) => apply(dots, state, dots.bottom(), [...dots.dots(state.store)]),
        undefined,
      );
    }
  };
}
