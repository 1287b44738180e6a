import type { Cursor, EditableRichText } from "@coterie/crdt";
import type { Schema } from "prosemirror-model";
import type { Removal } from "./block.ts";
import {
  type BlockFormat,
  blockEnd,
  hasRemovalMark,
  type Piece,
  readFormat,
  removedPrefix,
} from "./block-text.ts";
import { createId } from "./containers.ts";
import { cursorBehind, endBefore, endFrom } from "./text-places.ts";

/** A block with its end, identified by cursors, which stay valid when the block is removed. */
export interface BlockSpan {
  readonly start: Cursor;
  readonly end: Cursor;
  readonly format: BlockFormat;
}

/** Each mark slows down later edits, so a removal of more blocks than this gets one mark for many blocks. */
const marksMax = 256;

/** Marks the places of the blocks that this replica removes. */
export class RemovalMarker {
  readonly #text: EditableRichText;
  readonly #schema: Schema;
  readonly #defaultType: string;

  constructor(text: EditableRichText, schema: Schema, defaultType: string) {
    this.#text = text;
    this.#schema = schema;
    this.#defaultType = defaultType;
  }

  /** Returns the blocks that are completely within a range of the text. */
  spansIn(from: number, to: number): BlockSpan[] {
    const text = this.#text;
    if (!text.slice(from, to).includes(blockEnd)) return [];
    const [before] = from > 0 ? text.runs(from - 1, from) : [];
    const isStart = before === undefined || before.insert === blockEnd || hasRemovalMark(before);
    const spans: BlockSpan[] = [];
    let [at, start] = [from, isStart ? from : undefined];
    for (const { insert, attributes } of text.runs(from, to)) {
      for (const { index } of insert.matchAll(/\n/g)) {
        const format = readFormat(attributes, this.#defaultType);
        if (start !== undefined)
          spans.push({ start: text.cursorAt(start, "left"), end: cursorBehind(text, at + index), format });
        start = at + index + 1;
      }
      at += insert.length;
    }
    return spans;
  }

  /** Marks adjacent blocks after their removal. `inserted` will replace them. With `by`, that replica erases hidden text. */
  mark(spans: readonly BlockSpan[], inserted: readonly Piece[] = [], by?: string): void {
    const text = this.#text;
    const last = spans.at(-1);
    if (last === undefined || text.formatBetween === undefined) return;
    const place = text.indexOf(last.end)!;
    const ids = spans.map(({ format }) => this.#tableIds(format));
    const kept = ids.some(({ length }) => length > 0) ? this.#idsAround(place, inserted) : undefined;
    const gone = ids.map((own) => own.find((id) => !kept!.has(id)));
    const write = (from: Cursor, to: Cursor, removal: Removal): void =>
      text.formatBetween!(from, to, { [removedPrefix + createId()]: removal });
    const ofCells = (end: Cursor, from: number, to: number): Removal => ({
      end,
      gone: [...new Set(gone.slice(Math.max(0, from), to))].filter((id) => id !== undefined),
      ...(by !== undefined && { by }),
    });
    for (let from = 0, to = 1; from < spans.length; from = to++) {
      const isCell = gone[from] !== undefined;
      while (spans.length > marksMax && to < spans.length && (gone[to] !== undefined) === isCell) to++;
      const [{ start, format }, { end }] = [spans[from]!, spans[to - 1]!];
      // Enter at the end of a cell inserts a block behind the cell's end, so a mark also names the previous cell.
      write(start, end, isCell ? ofCells(end, from - 1, to) : { end, format });
    }
    if (gone.at(-1) !== undefined)
      write(last.end, text.cursorAt(place, "right"), ofCells(last.end, gone.length - 1, gone.length));
  }

  /** Returns the ids of the rows and cells around a block, outermost first. */
  #tableIds({ in: around = [] }: BlockFormat): string[] {
    const { nodes } = this.#schema;
    return around
      .filter(
        ({ type }) => Object.hasOwn(nodes, type) && (nodes[type]!.spec.tableRole ?? "table") !== "table",
      )
      .map(({ id }) => id);
  }

  /** Returns the ids of the rows and cells that remain on both sides of a place. */
  #idsAround(place: number, inserted: readonly Piece[]): Set<string> {
    const text = this.#text;
    const ends = [endBefore(text, place), endFrom(text, place)].filter((at) => at >= 0 && at < text.length);
    const pieces = [...inserted, ...ends.flatMap((at) => text.runs(at, at + 1))];
    return new Set(
      pieces.flatMap(({ attributes }) => this.#tableIds(readFormat(attributes, this.#defaultType))),
    );
  }
}
