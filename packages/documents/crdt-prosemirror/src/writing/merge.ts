import type { Attributes } from "@coterie/crdt";
import type { Schema } from "prosemirror-model";
import {
  attributesOf,
  type BlockFormat,
  blockName,
  type Container,
  type Markup,
  marksOf,
  nodeName,
  removedPrefix,
} from "../blocks/block-text.ts";
import { isEqual } from "../equal.ts";

/**
 * Applies the user's changes to the attributes `stored` in the text. `shown` and `next` are the editor's attributes before and
 * after the change. Attributes that are in neither `shown` nor `next` are unknown to the editor, and are kept.
 */
function mergeAttributes(stored: Attributes, shown: Attributes, next: Attributes): Attributes {
  const hidden = Object.entries(stored).filter(([name]) => !Object.hasOwn(shown, name));
  const own = Object.entries(next).map(([name, value]) => {
    const isUnchanged = Object.hasOwn(stored, name) && isEqual(shown[name], value);
    return [name, isUnchanged ? stored[name] : value] as const;
  });
  return { ...Object.fromEntries(hidden), ...Object.fromEntries(own) };
}

export function isKnown(schema: Schema, { type }: Pick<Markup, "type">): boolean {
  return Object.hasOwn(schema.nodes, type);
}

/** Merges a node's type, attributes and marks. A node of an unknown type is not changed. */
function mergeMarkup(schema: Schema, stored: Markup, shown: Markup, next: Markup): Markup {
  const markup = ({ type, attrs, marks }: Markup): Markup => ({
    type,
    ...(attrs && Object.keys(attrs).length > 0 ? { attrs } : {}),
    ...(marks && marks.length > 0 ? { marks } : {}),
  });
  if (!isKnown(schema, stored)) return markup(stored);
  const has = (marks: Markup["marks"], mark: unknown): boolean =>
    marks?.some((one) => isEqual(one, mark)) ?? false;
  return markup({
    type: next.type === shown.type ? stored.type : next.type,
    attrs: mergeAttributes(stored.attrs ?? {}, shown.attrs ?? {}, next.attrs ?? {}),
    marks: [
      ...(next.marks ?? []).filter((mark) => !has(shown.marks, mark) || has(stored.marks, mark)),
      ...(stored.marks ?? []).filter((mark) => !has(shown.marks, mark) && !has(next.marks, mark)),
    ],
  });
}

/** Returns the new ids of containers that a change which the editor does not show has split or joined. */
function renamedIds(stored: readonly Container[], shown: readonly Container[]): Map<string, string> {
  const fresh = stored.filter(({ id }) => !shown.some((one) => one.id === id));
  const renamed = new Map<string, string>();
  for (const { id, type } of shown) {
    const at = stored.some((one) => one.id === id) ? -1 : fresh.findIndex((one) => one.type === type);
    if (at >= 0) renamed.set(id, fresh.splice(at, 1)[0]!.id);
  }
  return renamed;
}

/** Merges a block's containers. Hidden containers stay inside the same outer container. */
function mergeContainers(
  schema: Schema,
  stored: BlockFormat,
  shown: BlockFormat,
  next: BlockFormat,
): Container[] {
  const heldIn = stored.in ?? [];
  const renamed = renamedIds(heldIn, shown.in ?? []);
  const [shownIn, nextIn] = [shown, next].map(({ in: around = [] }) =>
    around.map((one) => ({ ...one, id: renamed.get(one.id) ?? one.id })),
  ) as [Container[], Container[]];
  const all = nextIn.map((one, depth) => {
    // The second part of a split list has a new id, so the container is found by its depth.
    const before = shownIn.find(({ id }) => id === one.id) ?? shownIn[depth];
    const now = heldIn.find(({ id }) => id === before?.id);
    if (before?.type !== one.type || now === undefined) return one;
    return { ...mergeMarkup(schema, now, before, one), id: one.id };
  });
  let place = 0;
  for (const one of heldIn) {
    const at = all.findIndex(({ id }) => id === one.id);
    if (at >= 0) place = at + 1;
    else if (!shownIn.some(({ id }) => id === one.id)) all.splice(place++, 0, one);
  }
  return all;
}

export function mergeBlockFormat(
  schema: Schema,
  stored: BlockFormat,
  shown: BlockFormat,
  next: BlockFormat,
): BlockFormat {
  const around = mergeContainers(schema, stored, shown, next);
  return { ...mergeMarkup(schema, stored, shown, next), ...(around.length > 0 ? { in: around } : {}) };
}

/** The name of a mark in the text, and its value in the editor. */
interface StoredMark {
  readonly name: string;
  readonly shown: unknown;
}

/** Returns the marks that the schema knows, by their names in the editor. */
function marksIn(schema: Schema, stored: Attributes): Map<string, StoredMark> {
  return new Map(
    Object.entries(stored).flatMap(([name, value]): readonly (readonly [string, StoredMark])[] => {
      if (name === blockName || name === nodeName || name.startsWith(removedPrefix))
        return [[name, { name, shown: value }]];
      const shown = attributesOf(marksOf(schema, { [name]: value }));
      return Object.entries(shown).map(([own, value]) => [own, { name, shown: value }]);
    }),
  );
}

/** Returns the formatting to apply to new characters so that they look as in the editor. Unknown marks are kept. */
export function formattingFor(schema: Schema, stored: Attributes, next: Attributes): Attributes {
  const now = marksIn(schema, stored);
  const removed = [...now].filter(([own]) => !Object.hasOwn(next, own)).map(([, { name }]) => [name, null]);
  const set = Object.entries(next)
    .filter(([own, value]) => !isEqual(now.get(own)?.shown, value))
    .map(([own, value]) => [now.get(own)?.name ?? own, value]);
  return Object.fromEntries([...removed, ...set]) as Attributes;
}

/** Returns the formatting to apply after the user has changed `shown` by `changes`. */
export function formattingAfter(
  schema: Schema,
  defaultType: string,
  stored: Attributes,
  shown: Attributes,
  changes: Attributes,
): Attributes {
  const now = marksIn(schema, stored);
  const merged = Object.entries(changes).map(([own, value]): [string, unknown] => {
    const name = now.get(own)?.name ?? own;
    if (own === blockName) {
      const [was, before, next] = [stored[own], shown[own], value].map(
        (one) => (one ?? { type: defaultType }) as BlockFormat,
      );
      const format = mergeBlockFormat(schema, was!, before!, next!);
      return [own, isEqual(format, { type: defaultType }) ? null : format];
    }
    const [was, before] = [stored[name], shown[own]];
    if (!isObject(value) || !isObject(was) || !isObject(before)) return [name, value];
    if (own !== nodeName) return [name, mergeAttributes(was, before, value)];
    if (before.type !== value.type) return [name, value];
    const attrs = [was, before, value].map((one) => (one.attrs ?? {}) as Attributes);
    return [name, { ...value, attrs: mergeAttributes(attrs[0]!, attrs[1]!, attrs[2]!) }];
  });
  return Object.fromEntries(merged);
}

const isObject = (value: unknown): value is Attributes => typeof value === "object" && value !== null;
