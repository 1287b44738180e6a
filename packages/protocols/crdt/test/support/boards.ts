// Boards with every type at several depths, as programs with different schemas see them, and random edits for them.
import * as fc from "fast-check";
import type * as Crdt from "../../src/index.ts";

/** A view or a value of a board. The schemas differ at runtime. */
// biome-ignore lint/suspicious/noExplicitAny: see above
export type Loose = any;

/** How a program declares a field. */
export type Declared = "built-in" | "custom" | "missing";
export type CodecName = "text" | "integer" | "json";

const toggle = (view: Loose, value: unknown): void =>
  view.has(value) ? view.delete(value) : view.add(value);

/** The edits of each field, by the name of its type. */
const edits: Readonly<Record<string, (view: Loose, n: number, value: unknown) => void>> = {
  list: (view, n, value) => (n % 3 === 0 && view.length > 0 ? view.remove(0) : view.push(value)),
  movableList(view, n, value) {
    if (view.length === 0 || n % 4 === 0) view.push(value);
    else if (n % 4 === 1) view.set(n % view.length, value);
    else if (n % 4 === 2) view.move(0, view.length - 1);
    else view.remove(0);
  },
  gSet: (view, _, value) => view.add(value),
  twoPhaseSet: (view, n, value) => (n % 3 === 0 ? view.delete(value) : view.add(value)),
  orSet: (view, _, value) => toggle(view, value),
  removeWinsSet: (view, _, value) => toggle(view, value),
  lwwRegister: (view, n, value) => (n % 5 === 4 ? view.clear() : view.set(value)),
  mvRegister: (view, _, value) => view.set(value),
  text: (view, n) => (n % 3 === 0 && view.length > 0 ? view.remove(0, 1) : view.insert(view.length, `t${n}`)),
  richText(view, n) {
    if (view.length === 0 || n % 3 === 0) view.insert(0, `r${n}`);
    else if (n % 3 === 1) view.format(0, view.length, { link: `to ${n}` });
    else view.remove(0, 1);
  },
  enableWinsFlag: (view, n) => (n % 2 ? view.disable() : view.enable()),
  disableWinsFlag: (view, n) => (n % 2 ? view.disable() : view.enable()),
  counter: (view, n) => view.add(n + 1),
  boundedCounter: (view, n) => (n % 2 && view.rights > 0 ? view.decrement(1) : view.increment(n + 1)),
  maxRegister: (view, n) => view.set((view.value ?? 0) + n + 1),
  movableTree(view, n) {
    const node = `n${n % 3}`;
    if (n % 5 === 4) view.remove(node);
    else view.move(node, n % 2 && node !== "n0" && view.parentOf("n0") === "" ? "n0" : "");
  },
};
export const types: readonly string[] = Object.keys(edits);
/** The first types have a codec. */
export const typesWithCodec: readonly string[] = types.slice(0, 8);

/** Each field is named after its type. A custom codec writes the same bytes as the built-in one. */
export function boardOf(crdt: typeof Crdt, codec: CodecName, declared: (type: string) => Declared): Loose {
  const { map, record, removeWinsRecord, listOf } = crdt.schema;
  const builtIn = codec === "json" ? undefined : crdt[codec];
  const fields = Object.fromEntries(
    types
      .filter((type) => declared(type) !== "missing")
      .map((type) => {
        const own = declared(type) === "custom" ? { ...crdt[codec] } : builtIn;
        return [type, (crdt.schema as Loose)[type](...(typesWithCodec.includes(type) ? [own] : []))];
      }),
  );
  const card = map(fields);
  return map({
    ...fields,
    pages: record(map({ ...fields, inner: record(card) })),
    items: removeWinsRecord(card),
    steps: listOf(card),
    // Records whose values are parts.
    direct: map(
      Object.fromEntries(Object.entries(fields).map(([type, one]) => [type, record(one as Loose)])),
    ),
  });
}

const places = ["top", "page", "inner", "item", "step", "direct"] as const;

export interface Edit {
  readonly place: (typeof places)[number];
  readonly key: string;
  readonly type: string;
  readonly n: number;
  readonly removes: boolean;
}

/** Edits of a few types in a few places, so that they often conflict. */
export function editsIn(chosen: { places: Edit["place"][]; types: string[] }): fc.Arbitrary<Edit> {
  return fc.record({
    place: fc.constantFrom(...chosen.places),
    key: fc.constantFrom("a", "a", ""),
    type: fc.constantFrom(...chosen.types),
    n: fc.nat(11),
    removes: fc.constantFrom(false, false, false, true),
  });
}

export const themes: fc.Arbitrary<{ places: Edit["place"][]; types: string[] }> = fc.record({
  places: fc.subarray([...places], { minLength: 1, maxLength: 3 }),
  types: fc.shuffledSubarray([...types], { minLength: 1, maxLength: 5 }),
});

/** Does nothing if the program lacks the field. */
export function edit(root: Loose, codec: CodecName, { place, key, type, n, removes }: Edit): void {
  if (root[type] === undefined && (place === "direct" || !removes)) return;
  const { pages, items, steps, direct } = root;
  if (removes && place !== "top") {
    if (place !== "step") {
      const records = { page: pages, inner: pages.at("a").inner, item: items, direct: direct[type] };
      records[place].delete(key);
    } else if (steps.length > 0) steps.remove(n % steps.length);
    return;
  }
  const views = {
    top: () => root[type],
    page: () => pages.at(key)[type],
    inner: () => pages.at("a").inner.at(key)[type],
    item: () => (items.has(key) ? items.at(key) : items.add(key))[type],
    step: () => (steps.length === 0 || n === 0 ? steps.push() : steps.at(n % steps.length))[type],
    direct: () => direct[type].at(key),
  };
  const view = views[place]();
  // The order of these values differs from the order of their bytes.
  const value = codec === "integer" ? [-70, 3, 200, 0][n % 4] : ["b", "aa", "é", ""][n % 4];
  if (view !== undefined) edits[type]!(view, n, value);
}
