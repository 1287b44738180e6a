import type { EditableRichText } from "@coterie/crdt";
import type { Schema } from "prosemirror-model";
import {
  type BlockFormat,
  blockEnd,
  blockEndOf,
  blockName,
  hasRemovalMark,
  lengthOf,
  nodeName,
  type Piece,
  readFormat,
} from "../blocks/block-text.ts";
import { type Edits, insertAll, slicePieces, textOf } from "../blocks/edits.ts";
import { RemovalMarker } from "../blocks/removed-blocks.ts";
import { endBefore, endFrom } from "../blocks/text-places.ts";
import { isEqual } from "../equal.ts";
import { afterChange, type Matches, mapIndex, nextTextIndex, textRanges, withMatch } from "../matches.ts";
import { formattingAfter, formattingFor, isKnown, mergeBlockFormat } from "./merge.ts";

type Range = readonly [from: number, to: number];

/** The end of a block in the text. */
interface BlockEnd {
  readonly index: number;
  readonly stored: BlockFormat;
  /** Whether the user has removed the block's end. */
  readonly isRemoved: boolean;
  isKept: boolean;
}

/** A user's change. Positions refer to the text that the editor showed before. */
export interface Change {
  readonly edits: Edits;
  /** Start of the changed blocks. */
  readonly start: number;
  /** The changed blocks, as shown before the change. */
  readonly old: readonly Piece[];
  /** Whether the text has hidden content in or next to the changed blocks. */
  readonly isPartial: boolean;
  /** Whether the text has remote changes that the editor does not show yet. */
  readonly isBehind?: boolean;
}

/** Writes a user's changes to a text. Content that the editor does not show is preserved. */
export class TextWriter {
  readonly #text: EditableRichText;
  readonly #schema: Schema;
  readonly #defaultType: string;
  readonly #marker: RemovalMarker;

  constructor(text: EditableRichText, schema: Schema, defaultType: string) {
    this.#text = text;
    this.#schema = schema;
    this.#defaultType = defaultType;
    this.#marker = new RemovalMarker(text, schema, defaultType);
  }

  /** Applies changes, which must be in ascending order, and returns the new matches. */
  write(changes: readonly Change[], matches: Matches): Matches {
    this.#formatAll(
      changes.filter(({ isPartial }) => !isPartial),
      matches,
    );
    let now = matches;
    for (const change of changes.toReversed())
      if (change.isPartial) now = this.#writePartial(change, now);
      else if (change.edits.removed > 0 || change.edits.inserted.length > 0) now = this.#replace(change, now);
    return now;
  }

  /** Writes a mark that spans many pieces and blocks as one mark, because each mark slows down later edits. */
  #formatAll(changes: readonly Change[], matches: Matches): void {
    const ranges: { readonly name: string; readonly value: unknown; readonly from: number; to: number }[] =
      [];
    const lastOf = new Map<string, (typeof ranges)[number]>();
    let letters: string | undefined;
    const isAdjacent = (end: number, start: number): boolean => {
      if (end === start) return true;
      letters ??= this.#text.toString();
      return /^\n*$/.test(letters.slice(end, start));
    };
    for (const { start, edits } of changes)
      for (const { at, length, attributes } of edits.formats)
        for (const [from, to] of textRanges(matches, start + at, start + at + length))
          for (const [name, value] of Object.entries(attributes)) {
            const last = name === blockName || name === nodeName ? undefined : lastOf.get(name);
            if (last && isEqual(last.value, value) && isAdjacent(last.to, from)) last.to = to;
            else {
              ranges.push({ name, value, from, to });
              lastOf.set(name, ranges.at(-1)!);
            }
          }
    for (const { name, value, from, to } of ranges) this.#text.format(from, to - from, { [name]: value });
  }

  #writePartial(change: Change, matches: Matches): Matches {
    const { edits } = change;
    // Applies the last change first, so that the positions of the other changes stay valid.
    const [before, after] = [0, 1].map((side) =>
      edits.formats.filter(({ at }) => Number(at >= edits.at) === side).toReversed(),
    );
    const formatAfter = (): void => {
      for (const format of after!) this.#format(change, format, matches);
    };
    const isText = edits.removed > 0 || edits.inserted.length > 0;
    if (!isText) formatAfter();
    const now = isText ? this.#replace(change, matches, formatAfter) : matches;
    for (const format of before!) this.#format(change, format, matches);
    return now;
  }

  #format({ start }: Change, format: Edits["formats"][number], matches: Matches): void {
    const { at, length, before, attributes } = format;
    for (const [from, to] of textRanges(matches, start + at, start + at + length)) {
      let place = from;
      for (const { insert, attributes: stored } of this.#text.runs(from, to)) {
        const merged = formattingAfter(this.#schema, this.#defaultType, stored, before, attributes);
        this.#text.format(place, insert.length, merged);
        place += insert.length;
      }
    }
  }

  /** `formatAfter` formats the text behind a partial change. */
  #replace(change: Change, matches: Matches, formatAfter?: () => void): Matches {
    const { edits, start, isPartial } = change;
    const at = start + edits.at;
    const place = this.#insertIndex(at, matches, change);
    let removed: Range[] = textRanges(matches, at, at + edits.removed);
    let { inserted } = edits;
    if (isPartial) {
      // New block ends take their hidden parts from the formats that the blocks had before this change.
      const original = this.#blockEndsAround(place, removed);
      formatAfter?.();
      const ends = this.#blockEndsAround(place, removed);
      removed = this.#keepHidden(change, matches, place, removed, ends);
      const kept = ends.map((end, index) => ({ ...end, stored: original[index]!.stored }));
      inserted = this.#addBlockEnds(change, kept, place);
    }
    const length = lengthOf(edits.inserted);
    let now = afterChange(matches, "shown", at, edits.removed, length);
    for (const [from, to] of removed.toReversed()) {
      const spans = this.#marker.spansIn(from, to);
      this.#text.remove(from, to - from);
      this.#marker.mark(spans, inserted, this.#text.replica);
      now = afterChange(now, "text", from, to - from, 0);
    }
    if (inserted.length === 0) return now;
    if (isPartial) this.#insert(place, inserted);
    else insertAll(this.#text, place, inserted);
    now = afterChange(now, "text", place, 0, lengthOf(inserted));
    return withMatch(now, { shown: at, text: place, length });
  }

  /**
   * Returns the text index for an insertion: after the preceding visible text and, at a block's start, after hidden blocks. A
   * new block that continues the previous block's container goes before hidden blocks of other containers.
   */
  #insertIndex(at: number, matches: Matches, { edits: { inserted }, isBehind }: Change): number {
    const text = this.#text;
    const next = nextTextIndex(matches, at, text.length);
    let place = mapIndex("text", matches, at);
    // If others have replaced the characters before the caret, the insertion goes before their text, which may be a part of a word.
    const before = matches.findLast(({ shown }) => shown < at) ?? { shown: 0, text: 0, length: 0 };
    if (isBehind && before.shown + before.length < at) {
      const gap = before.text + before.length;
      place = gap + text.slice(gap, place).lastIndexOf(blockEnd) + 1;
    }
    if (place >= next || (place > 0 && text.slice(place - 1, place) !== blockEnd)) return place;
    let behind = place + text.slice(place, next).lastIndexOf(blockEnd) + 1;
    // Hidden text of a removed cell is not part of this block either.
    for (const run of text.runs(behind, next)) {
      if (!hasRemovalMark(run)) break;
      behind += run.insert.length;
    }
    const end = inserted.find(({ insert }) => insert.includes(blockEnd));
    if (end === undefined || place === 0) return behind;
    const own = readFormat(end.attributes, this.#defaultType).in ?? [];
    const sharedBefore = (index: number): number => {
      const around = readFormat(text.runs(index - 1, index)[0]!.attributes, this.#defaultType).in ?? [];
      return own.filter(({ id }) => around.some((one) => one.id === id)).length;
    };
    return sharedBefore(place) > sharedBefore(behind) ? place : behind;
  }

  /** Inserts pieces. Text typed inside a mark that the schema does not know gets that mark too. */
  #insert(place: number, pieces: readonly Piece[]): void {
    const [first] = pieces;
    this.#text.insert(place, textOf(pieces), hasRemovalMark(first!) ? first!.attributes : undefined);
    let at = place;
    for (const { insert, attributes } of pieces) {
      let from = at;
      for (const run of this.#text.runs(at, at + insert.length)) {
        const missing = formattingFor(this.#schema, run.attributes, attributes);
        this.#text.format(from, run.insert.length, missing);
        from += run.insert.length;
      }
      at += insert.length;
    }
  }

  /** Reduces a replacement so that it does not remove hidden content. */
  #keepHidden(change: Change, matches: Matches, place: number, removed: Range[], ends: BlockEnd[]): Range[] {
    const hasContent = (index: number): boolean => {
      const [from, to] = [(ends[index - 1]?.index ?? -1) + 1, ends[index]!.index];
      const gone = removed.reduce((sum, [a, b]) => sum + Math.max(0, Math.min(b, to) - Math.max(a, from)), 0);
      const isThere = from <= place && place <= to && change.edits.inserted.length > 0;
      return to - from > gone || isThere;
    };
    const isMoved = this.#moveHiddenContainers(change, ends, hasContent, matches);
    const known = new Set(ends.flatMap(({ stored, isKept }) => (isKept ? this.#hiddenIds(stored) : [])));
    for (const end of ends.toReversed()) {
      if (end.isKept || isMoved) continue;
      const hidden = this.#hiddenIds(end.stored);
      end.isKept = !isKnown(this.#schema, end.stored) || hidden.some((id) => !known.has(id));
      if (end.isKept) for (const id of hidden) known.add(id);
    }
    for (let index = ends.length - 1; index >= 0; index--) {
      if (ends[index]!.isKept || !hasContent(index)) continue;
      const next = ends.findIndex(({ isKept }, other) => other > index && isKept);
      if (next >= 0 && !this.#canReceiveText(ends, next, matches)) ends[index]!.isKept = true;
    }
    const kept = ends.filter(({ isKept, isRemoved }) => isKept && isRemoved).map(({ index }) => index);
    return removed.flatMap(([from, to]) => {
      const within = kept.filter((index) => from <= index && index < to);
      return [from, ...within.map((index) => index + 1)]
        .map((start, part): Range => [start, within[part] ?? to])
        .filter(([start, end]) => start < end);
    });
  }

  /** Returns all block ends from the last end before `place` to the first end after the removed ranges. */
  #blockEndsAround(place: number, removed: readonly Range[]): BlockEnd[] {
    const text = this.#text;
    const first = endBefore(text, place);
    const last = endFrom(text, Math.max(place, removed.at(-1)?.[1] ?? 0));
    const from = Math.max(first, 0);
    let at = from;
    return text.runs(from, Math.min(last + 1, text.length)).flatMap(({ insert, attributes }) => {
      const start = at;
      at += insert.length;
      return [...insert.matchAll(/\n/g)].map((found): BlockEnd => {
        const index = start + found.index;
        const isRemoved = removed.some(([from, to]) => from <= index && index < to);
        const stored = readFormat(attributes, this.#defaultType);
        return { index, stored, isRemoved, isKept: !isRemoved };
      });
    });
  }

  #hiddenIds({ in: around = [] }: BlockFormat): string[] {
    return around.filter((one) => !isKnown(this.#schema, one)).map(({ id }) => id);
  }

  /** Whether the text of the previous block can move into a block. */
  #canReceiveText(ends: readonly BlockEnd[], index: number, matches: Matches): boolean {
    const { isRemoved, index: at } = ends[index]!;
    const isShown = textRanges(matches, 0, Infinity).some(([from, to]) => from <= at && at < to);
    return !isRemoved && isShown && this.#isTextBlock(ends, index);
  }

  /** Whether a block can contain text. A block of an unknown type can contain text if it already does. */
  #isTextBlock(ends: readonly BlockEnd[], index: number): boolean {
    const { stored, index: at } = ends[index]!;
    if (isKnown(this.#schema, stored)) return this.#schema.nodes[stored.type]!.inlineContent;
    return at > (ends[index - 1]?.index ?? -1) + 1;
  }

  /** When two blocks are joined, the result gets the first block's hidden containers, unless the second block has its own. */
  #moveHiddenContainers(
    { edits, old }: Change,
    ends: readonly BlockEnd[],
    hasContent: (index: number) => boolean,
    matches: Matches,
  ): boolean {
    const first = ends.findIndex(({ isRemoved }) => isRemoved);
    const [end, next] = [ends[first], ends[first + 1]];
    if (end === undefined || next === undefined || !hasContent(first)) return false;
    const isPlain =
      isKnown(this.#schema, next.stored) &&
      this.#hiddenIds(next.stored).length === 0 &&
      this.#canReceiveText(ends, first + 1, matches);
    if (!isPlain || !isKnown(this.#schema, end.stored) || this.#hiddenIds(end.stored).length === 0)
      return false;
    const letters = textOf(old);
    const at = letters.indexOf(blockEnd, edits.at + edits.removed);
    if (at < 0) return false;
    const shown = this.#shownAt(old, letters.indexOf(blockEnd, edits.at));
    const format = edits.formats.find((one) => one.at <= at && at < one.at + one.length);
    const after =
      format === undefined ? this.#shownAt(old, at) : readFormat(format.attributes, this.#defaultType);
    const merged = mergeBlockFormat(this.#schema, end.stored, shown, after);
    this.#text.format(next.index, 1, { [blockName]: merged });
    return true;
  }

  #shownAt(old: readonly Piece[], at: number): BlockFormat {
    return readFormat(slicePieces(old, at, at + 1)[0]?.attributes ?? {}, this.#defaultType);
  }

  /** Puts inserted block ends into the hidden containers at the insert position. */
  #addBlockEnds({ edits, old }: Change, ends: readonly BlockEnd[], place: number): Piece[] {
    const { inserted, at, origin } = edits;
    const next = ends.findIndex(({ index }) => index >= place);
    const [before, behind] = [ends[next - 1], ends[next]];
    const isBehind = origin < at;
    const isNew =
      !isBehind && inserted.at(-1)?.insert.endsWith(blockEnd) && place === (before?.index ?? -1) + 1;
    const source = isBehind ? before : behind;
    const shownAt = textOf(old).indexOf(blockEnd, origin);
    const stored = (end: BlockFormat): BlockFormat => {
      if (source === undefined) return end;
      if (isNew || shownAt < 0) {
        const around = new Set(before && this.#hiddenIds(before.stored));
        const both = (source.stored.in ?? []).filter(
          ({ id }) => around.has(id) && this.#hiddenIds(source.stored).includes(id),
        );
        return mergeBlockFormat(this.#schema, { ...end, in: both }, { ...end, in: [] }, end);
      }
      const shown = this.#shownAt(old, shownAt);
      const isCut = !isBehind && !isKnown(this.#schema, source.stored) && this.#isTextBlock(ends, next);
      const { attrs: _, ...plain } = source.stored;
      const model =
        isKnown(this.#schema, source.stored) || isCut ? source.stored : { ...plain, type: shown.type };
      return mergeBlockFormat(this.#schema, model, shown, end);
    };
    const pieces = inserted.flatMap(({ insert, attributes }) =>
      insert
        .split(/(\n)/)
        .filter((part) => part !== "")
        .map((part) =>
          part === blockEnd
            ? blockEndOf(stored(readFormat(attributes, this.#defaultType)), this.#defaultType)
            : { insert: part, attributes },
        ),
    );
    const isOpen = pieces.length > 0 && pieces.at(-1)!.insert !== blockEnd;
    // Text typed at a block of an unknown type gets its own block, before the unknown block.
    const target = ends.findIndex(({ index, isKept }) => isKept && index >= place);
    if (isOpen && target >= 0 && !this.#isTextBlock(ends, target)) {
      const { in: around } = ends[target]!.stored;
      pieces.push(blockEndOf({ type: this.#defaultType, ...(around && { in: around }) }, this.#defaultType));
    }
    return pieces;
  }
}
