import type { Attributes, Cursor, EditableRichText, RichTextEvent } from "@coterie/crdt";
import type { Block } from "./block.ts";
import { blockEnd, blockName, lengthOf, type Piece, readFormat } from "./block-text.ts";
import { withStrayText } from "./stray-text.ts";

/** A text to read. Without `indexOf`, stray text is shown in the next block. */
export type ReadableText = Pick<EditableRichText, "length" | "runs"> &
  Partial<Pick<EditableRichText, "indexOf">>;

/** A change to the text. Without `formatted`, any formatting may have changed. */
export type TextChange = Pick<RichTextEvent, "steps"> & Partial<Pick<RichTextEvent, "formatted">>;

/** Splits a text into blocks. Unchanged blocks are the same objects each time they are read. */
export class Blocks {
  readonly #text: ReadableText;
  readonly #defaultType: string;
  #blocks: readonly Block[] = [];
  /** Length of the text according to the changes so far. */
  #length = 0;
  /** Number of characters at the start and at the end that have not changed since the last read. */
  #before = 0;
  #after = 0;

  constructor(text: ReadableText, defaultType: string) {
    this.#text = text;
    this.#defaultType = defaultType;
  }

  applyChange({ steps, formatted }: TextChange): void {
    for (const { index, removed, inserted } of steps) {
      this.#length += inserted.length - removed;
      this.#markChanged(index, index + inserted.length);
    }
    if (formatted === undefined) this.#markChanged(0, this.#length);
    else for (const { index, length } of formatted) this.#markChanged(index, index + length);
  }

  #markChanged(from: number, to: number): void {
    this.#before = Math.min(this.#before, from);
    this.#after = Math.min(this.#after, this.#length - to);
  }

  read(): readonly Block[] {
    const { length } = this.#text;
    // The text has changed, but its event has not arrived yet.
    if (this.#length !== length) [this.#before, this.#after] = [0, 0];
    const old = this.#blocks;
    let [first, from] = [0, 0];
    while (first < old.length && old[first]!.hasEnd && from + old[first]!.length <= this.#before)
      from += old[first++]!.length;
    let [last, to] = [old.length, length];
    while (last > first && to - old[last - 1]!.length >= Math.max(from, length - this.#after))
      to -= old[--last]!.length;
    let changed = this.#readBlocks(from, to);
    // A block whose end was removed continues in the next block.
    while (last < old.length && changed.at(-1)?.hasEnd === false) {
      to += old[last++]!.length;
      changed = this.#readBlocks(from, to);
    }
    this.#blocks = [...old.slice(0, first), ...changed, ...old.slice(last)];
    this.#length = this.#before = this.#after = length;
    return this.#blocks;
  }

  #readBlocks(from: number, to: number): Block[] {
    const blocks: Block[] = [];
    let pieces: Piece[] = [];
    let start = from;
    const offsetOf = (cursor: Cursor): number => (this.#text.indexOf?.(cursor) ?? -1) - start;
    const end = (attributes: Attributes, hasEnd: boolean): void => {
      const [format, length] = [readFormat(attributes, this.#defaultType), lengthOf(pieces) + Number(hasEnd)];
      blocks.push(withStrayText({ pieces, format, length, hasEnd }, attributes, offsetOf));
      start += length;
      pieces = [];
    };
    for (const run of from < to ? this.#text.runs(from, to) : []) {
      const { [blockName]: _, ...attributes } = run.attributes;
      run.insert.split(blockEnd).forEach((insert, index) => {
        if (index > 0) end(run.attributes, true);
        if (insert !== "") pieces.push({ insert, attributes });
      });
    }
    if (pieces.length > 0) end({}, false);
    return blocks;
  }
}
