import type { Attributes, Cursor, EditableRichText } from "@coterie/crdt";
import type { Attrs, Schema } from "prosemirror-model";
import { type BlockFormat, blockEnd, blockName, type Markup, nodeName } from "../blocks/block-text.ts";
import type { TextChange } from "../blocks/blocks.ts";
import { type BlockSpan, RemovalMarker } from "../blocks/removed-blocks.ts";
import { characterAt, cursorBehind } from "../blocks/text-places.ts";
import { isEqual } from "../equal.ts";
import { type Matches, type Splice, survivors, textRanges } from "../matches.ts";
import type { Change } from "../writing/text-writer.ts";

/** Maximum number of blocks and of nodes to remember. The oldest are dropped first. */
const entriesMax = 4_096;

/** A block end or an inline node with attributes that were set outside the undo history. */
interface Annotated {
  readonly cursor: Cursor;
  /** The formatting name of the markup. */
  readonly name: string;
  /** The attributes, as `attributesOf` names them. */
  readonly keys: Set<string>;
}

/**
 * Protects what is not the user's own work from an undo. The text's history knows only characters and marks. It would move
 * others' text out of a block whose creation is undone, and revert all attributes of a block together.
 */
export class UndoRepairs {
  readonly #text: EditableRichText;
  readonly #schema: Schema;
  readonly #defaultType: string;
  readonly #marker: RemovalMarker;
  /** The whole blocks that this replica has inserted. An undo that removes any other block end joins two blocks. */
  #created: BlockSpan[] = [];
  readonly #annotated = new Map<string, Annotated>();

  constructor(text: EditableRichText, schema: Schema, defaultType: string) {
    this.#text = text;
    this.#schema = schema;
    this.#defaultType = defaultType;
    this.#marker = new RemovalMarker(text, schema, defaultType);
  }

  /** Runs one transaction of the text, and remembers the blocks that it inserts. */
  follow<T>(transact: () => T): T {
    const text = this.#text;
    const { length } = text;
    const stop = text.onChange(({ steps }: TextChange) => {
      stop();
      if (!steps.some(({ inserted }) => inserted.includes(blockEnd))) return;
      const splices = steps.map(({ index, removed, inserted }): Splice => [index, removed, inserted.length]);
      // An earlier listener may have changed the text again.
      if (splices.reduce((sum, [, removed, inserted]) => sum + inserted - removed, length) !== text.length)
        return;
      let from = 0;
      for (const kept of [...survivors(length, splices), { text: text.length, length: 0 }]) {
        for (const span of this.#marker.spansIn(from, kept.text)) this.#created.push(span);
        from = kept.text + kept.length;
      }
      this.#created = this.#created.slice(-entriesMax);
    });
    try {
      return transact();
    } finally {
      stop();
    }
  }

  /** Remembers which attributes are set outside the history. Call it before the changes are written. */
  noteAttributes(changes: readonly Change[], matches: Matches, isIgnored: boolean): void {
    if (!isIgnored && this.#annotated.size === 0) return;
    for (const { start, edits } of changes)
      for (const { at, length, before, attributes } of edits.formats) {
        const name = [blockName, nodeName].find((one) => one in attributes);
        if (name === undefined) continue;
        const [old, next] = [before, attributes].map((one) => attributesOf(this.#markup(one, name)));
        const changed = [...next!.keys()].filter((key) => !isEqual(old!.get(key), next!.get(key)));
        for (const [from, to] of textRanges(matches, start + at, start + at + length))
          for (let index = from; index < to; index++) this.#note(index, name, changed, isIgnored);
      }
  }

  #note(index: number, name: string, keys: readonly string[], isIgnored: boolean): void {
    const cursor = cursorBehind(this.#text, index);
    const id = JSON.stringify(cursor);
    const entry = this.#annotated.get(id) ?? { cursor, name, keys: new Set<string>() };
    for (const key of keys) entry.keys[isIgnored ? "add" : "delete"](key);
    this.#annotated.delete(id);
    if (entry.keys.size > 0) this.#annotated.set(id, entry);
    if (this.#annotated.size > entriesMax) this.#annotated.delete(this.#annotated.keys().next().value!);
  }

  /** Call it before an undo or redo. Returns the edits to make afterwards, outside the history. */
  prepare(): () => void {
    const isThere = ({ end }: BlockSpan): boolean => characterAt(this.#text, end) !== undefined;
    this.#created = this.#created.filter(isThere);
    const created = [...this.#created];
    const annotated = [...this.#annotated.values()].map(
      (entry) => [entry, this.#read(entry)?.markup] as const,
    );
    return () => {
      const removed = created.filter((span) => !isThere(span));
      for (const spans of Map.groupBy(removed, ({ end }) => this.#text.indexOf(end)).values())
        this.#marker.mark(spans);
      for (const [entry, before] of annotated) if (before !== undefined) this.#restore(entry, before);
    };
  }

  #restore(entry: Annotated, before: BlockFormat): void {
    const now = this.#read(entry);
    if (now === undefined) return;
    const values = attributesOf(before);
    const restored = <M extends Markup>(markup: M, owner: string): M => {
      const known =
        Object.hasOwn(this.#schema.nodes, markup.type) && this.#schema.nodes[markup.type]!.spec.attrs;
      const kept = Object.keys(known || {})
        .filter((name) => entry.keys.has(keyOf(owner, name)) && values.has(keyOf(owner, name)))
        .map((name) => [name, values.get(keyOf(owner, name))]);
      return kept.length === 0
        ? markup
        : { ...markup, attrs: { ...markup.attrs, ...Object.fromEntries(kept) } };
    };
    const around = now.markup.in?.map((container) => restored(container, container.id));
    const markup = { ...restored(now.markup, ""), ...(around && { in: around }) };
    if (!isEqual(markup, now.markup)) this.#text.format(now.index, 1, { [entry.name]: markup });
  }

  #read({ cursor, name }: Annotated): { readonly index: number; readonly markup: BlockFormat } | undefined {
    const index = characterAt(this.#text, cursor);
    if (index === undefined) return undefined;
    return { index, markup: this.#markup(this.#text.runs(index, index + 1)[0]!.attributes, name) };
  }

  #markup(attributes: Attributes, name: string): BlockFormat {
    return (attributes[name] as BlockFormat | null | undefined) ?? { type: this.#defaultType };
  }
}

/** `owner` is the id of a container, or empty for the node itself. */
const keyOf = (owner: string, name: string): string => `${owner} ${name}`;

/** Returns the attributes of a node and of its containers. */
function attributesOf({ attrs, in: around = [] }: BlockFormat): Map<string, unknown> {
  const entries = (owner: string, own: Attrs = {}): [string, unknown][] =>
    Object.entries(own).map(([name, value]) => [keyOf(owner, name), value]);
  return new Map([...entries("", attrs), ...around.flatMap((one) => entries(one.id, one.attrs))]);
}
