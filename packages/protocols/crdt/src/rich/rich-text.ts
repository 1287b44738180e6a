import type { AllowUndefined } from "@coterie/clocks";
import { checkEncoding } from "../arguments.ts";
import { InvalidArgumentError } from "../errors.ts";
import { frozen } from "../kernel/codec.ts";
import { TIME_MAX } from "../registers/lww-register.ts";
import type { Cursor, CursorSide } from "../sequence/cursor.ts";
import { Engine } from "../sequence/engine.ts";
import type { ChangeEvent, ReplacementOf } from "../sequence/events/changes.ts";
import type { Compression, EncodeOptions } from "../sequence/formats/body.ts";
import { dropRemoved } from "../sequence/history/time-travel.ts";
import { INSERT_RIGHT, REMOVE_FORWARD, ROOT } from "../sequence/log.ts";
import { type SequenceLimits, sequenceOptions } from "../sequence/options.ts";
import type { Version } from "../sequence/version.ts";
import {
  checkText,
  EngineText,
  type Text,
  type TextEvent,
  type TextListener,
  type TextOptions,
} from "../text/text.ts";
import { anchorOf, borderAt, rightBefore, rightBehind, seqOf } from "./anchors.ts";
import { CurrentFormatting } from "./current-formatting.ts";
import { type ElementRange, elementRanges, visibleRanges } from "./element-ranges.ts";
import { RichPast } from "./formatting-at.ts";
import { hideMarks } from "./hidden-marks.ts";
import {
  type Anchor,
  type Attributes,
  checkedRules,
  type Expand,
  hasContent,
  kindOf,
  type Mark,
  NOTHING,
  toMarks,
} from "./mark.ts";
import { layersOf, type MarkLayer } from "./mark-layers.ts";
import { gapsIn, insertedRanges, union } from "./ranges.ts";
import { Receipts } from "./receipts.ts";
import { type AppliedMark, RichUnits } from "./rich-units.ts";
import type { FormattedRange, Interval } from "./runs.ts";

export interface RichTextOptions extends TextOptions {
  /**
   * For each mark name, whether text typed at the ends of the mark inherits it. Default `"after"`. Any suffix after a colon is
   * ignored, so that marks of one kind can overlap: `"comment:17"` and `"comment:18"` use the rule of `comment`.
   */
  readonly marks?: Readonly<Record<string, Expand>>;
}

/** A piece of text with uniform formatting. */
export interface FormattedText {
  readonly insert: string;
  readonly attributes: Attributes;
}

export interface RichTextEvent extends TextEvent {
  /** The formatting of the changed ranges after all steps. Inserted text has no other formatting. */
  readonly formatted: readonly FormattedRange[];
}

/**
 * A text with marks, such as bold, links and comments. The ends of a mark are attached to characters, not to indexes, so
 * concurrent edits do not shift the mark. Where marks with the same name overlap, the latest mark wins. Marks with different
 * names are independent (Litt, Lim, Kleppmann and van Hardenberg, "Peritext: A CRDT for Collaborative Rich Text Editing",
 * 2022).
 *
 * A mark is a hidden element of the text's sequence, so it is replicated and encoded like text. Once it formats no character, its
 * value is erased like deleted text, unless it is a boolean.
 */
export interface RichText extends Omit<Text, "onChange" | "encode"> {
  /**
   * Inserts well-formed text. If `attributes` is set, the text has exactly these attributes. By default, it inherits the
   * surrounding marks according to their rules. Throws InvalidArgumentError or LimitExceededError.
   */
  insert(index: number, text: string, attributes?: Attributes): void;
  /** Formats `length` units from `index` on; a null value removes the attribute. Throws InvalidArgumentError. */
  format(index: number, length: number, attributes: Attributes): void;
  /**
   * Formats everything between two cursors, including text that other replicas insert there concurrently. The characters of
   * the cursors may have been removed. Undo does not revert this formatting. Throws InvalidArgumentError.
   */
  formatBetween?(from: Cursor, to: Cursor, attributes: Attributes): void;
  /** The text, split into pieces with uniform formatting. O(m log n) for m marks. */
  runs(from?: number, to?: number): readonly FormattedText[];
  /** The formatted text at a version. O(n log n). Throws UnknownVersionError. */
  runsAt(version: Version): readonly FormattedText[];
  /**
   * The formatting of all ranges that were inserted or reformatted between two versions. The ranges are positions in the text
   * after the steps of `diff`. O(n log n). Throws UnknownVersionError.
   */
  formatDiff(before: Version, after: Version): readonly FormattedRange[];
  onChange(listener: (event: RichTextEvent) => void): () => void;
  encode(options?: Pick<EncodeOptions, "compression">): Uint8Array;
}

/** Creates an empty rich text. */
export function createRichText(options: AllowUndefined<RichTextOptions> = {}): RichText {
  const settled = sequenceOptions(options as RichTextOptions, "marks");
  const units = new RichUnits();
  return new EngineRichText(Engine.create(units, settled), units, settled);
}

/** Decodes a rich text from the bytes of `encode`. Throws CorruptBytesError, InvalidUpdateError or LimitExceededError. */
export function decodeRichText(
  bytes: Uint8Array,
  options: AllowUndefined<RichTextOptions & { readonly compression?: Compression }> = {},
): RichText {
  const settled = sequenceOptions(options as RichTextOptions, "marks");
  const units = new RichUnits();
  return new EngineRichText(Engine.decode(bytes, units, settled), units, settled);
}

/** Characters that had equal formatting before a mark was added, and the marks with content that it has covered. */
interface MarkedRun {
  readonly elements: readonly ElementRange[];
  readonly attributes: Attributes;
  readonly below: readonly AppliedMark[];
}

class EngineRichText extends EngineText implements RichText {
  declare protected readonly content: RichUnits;
  readonly #rules: ReadonlyMap<string, Expand>;
  /** The number of marks that have been reported to listeners. */
  #reportedMarks: number;
  readonly #formatting: CurrentFormatting;
  readonly #receipts: Receipts;
  /** Whether the current transaction has made an edit, so that it may also remove unused marks. */
  #isEdited = false;

  constructor(engine: Engine, units: RichUnits, options: RichTextOptions & SequenceLimits) {
    super(() => engine, units, options.history);
    this.#rules = new Map(Object.entries(checkedRules(options.marks ?? {})));
    hideMarks(engine.sequence, units);
    if (!options.history) dropRemoved(engine.sequence, units);
    this.#reportedMarks = units.marks.length;
    const snap = (index: number): number => this.snap(index);
    this.#formatting = new CurrentFormatting(engine.sequence, units, snap);
    this.#receipts = new Receipts(engine.sequence, units);
    this.changes.complete = (event) => this.#complete(event);
  }

  /** Hidden elements are always included, because marks are hidden. */
  override encode(options: Pick<EncodeOptions, "compression"> = {}): Uint8Array {
    checkEncoding(options);
    const { compression } = options;
    return this.engine.encode({ history: true, ...(compression && { compression }) });
  }

  override onChange(listener: (event: RichTextEvent) => void): () => void {
    return super.onChange(listener as TextListener);
  }

  override insert(index: number, text: string, attributes?: Attributes): void {
    if (attributes !== undefined) this.#insertFormatted(index, text, toMarks(attributes));
    else if (!this.#formatting.mayHaveUnused) this.#insertPlain(index, text);
    else
      this.transact(() => {
        this.#insertPlain(index, text);
        this.#isEdited ||= text !== "";
      });
  }

  #insertFormatted(index: number, text: string, wanted: ReadonlyMap<string, string>): void {
    this.transact(() => {
      const at = this.snap(index);
      // Text that continues a mark which grows at its start must not go behind the end of that mark.
      const closing = [...wanted.keys()].filter((name) => this.content.closingKinds.has(kindOf(name)));
      const continues =
        closing.length > 0 &&
        at > 0 &&
        at <= this.length &&
        this.#namesBefore(at).some((name) => closing.includes(name));
      if (continues) super.insert(index, text);
      else this.#insertPlain(index, text);
      this.#isEdited ||= text !== "";
      this.#setFormat(at, text.length, wanted);
    });
  }

  override remove(index: number, count: number): void {
    this.checkStretch(index, count);
    if (count === 0) return;
    this.transact(() => {
      // Undoing the removal inserts the text as new elements, which may be outside the marks of the removed elements.
      if (this.changes.isRecording) this.#recordFormat(this.snap(index), this.snapUp(index + count));
      super.remove(index, count);
      this.#isEdited = true;
    });
  }

  /** The new text gets the formatting of the first character that it replaces. */
  protected override replace(index: number, count: number, text: string): void {
    const [old] = count > 0 && text !== "" ? this.#formatting.ranges(index, this.snapUp(index + 1)) : [];
    super.replace(index, count, text);
    if (old !== undefined) this.#setFormat(index, text.length, toMarks(old.attributes));
  }

  format(index: number, length: number, attributes: Attributes): void {
    this.checkStretch(index, length);
    const wanted = toMarks(attributes);
    if (length === 0 || wanted.size === 0) return;
    const [from, to] = [this.snap(index), this.snapUp(index + length)];
    this.transact(() => {
      for (const [name, value] of wanted) this.#mark(from, to, name, value, this.content.latest + 1);
    });
  }

  formatBetween(from: Cursor, to: Cursor, attributes: Attributes): void {
    const wanted = toMarks(attributes);
    const [first, last] = [this.indexOf(from), this.indexOf(to)];
    if (first === undefined || last === undefined || first > last)
      throw new InvalidArgumentError("formatBetween takes two cursors of this text, in ascending order.");
    const [start, end] = [anchorOf(from), anchorOf(to)];
    // Nothing is behind the end of the text or before its start.
    if ((!start.element && from.side === "right") || (!end.element && to.side === "left")) return;
    this.transact(() => {
      for (const [name, value] of wanted) {
        // A document expects an undo step in each text that it has edited.
        if (this.changes.isRecording)
          for (const recorder of this.changes.recorders) recorder.addInverse(() => {});
        this.#append({ name, value, start, end, time: this.content.latest + 1 }, true);
      }
    });
  }

  /** A cursor is behind the removed marks that typed text would skip, so that it stays where its user types. */
  override cursorAt(index: number, side: CursorSide = "left"): Cursor {
    const cursor = super.cursorAt(index, side);
    const border = side === "left" ? this.#closingBorder(this.snap(index)) : undefined;
    return border
      ? { side, replica: this.engine.sequence.replicas.id(border.replica), seq: border.seq }
      : cursor;
  }

  runs(from = 0, to: number = this.length): readonly FormattedText[] {
    this.checkRange(from, to);
    return this.#formatting.ranges(from, to).map(({ index, length, attributes }) => ({
      insert: this.slice(index, index + length),
      attributes,
    }));
  }

  runsAt(version: Version): readonly FormattedText[] {
    const text = this.at(version);
    const ranges = new RichPast(this.engine.sequence, this.content, version).ranges(text);
    return ranges.map(({ index, length, attributes }) => ({
      insert: text.slice(index, index + length),
      attributes,
    }));
  }

  formatDiff(before: Version, after: Version): readonly FormattedRange[] {
    const [was, is] = [before, after].map(
      (version) => new RichPast(this.engine.sequence, this.content, version),
    ) as [RichPast, RichPast];
    return is.rangesSince(was, this.at(after));
  }

  /**
   * If removed characters at the index have an anchor right after them, new text must go after that anchor. Otherwise, the text
   * would end up inside a mark that must not grow (Peritext, section 3.3 on tombstones).
   */
  #insertPlain(index: number, text: string): void {
    checkText(text);
    // If the text continues the previous insertion, that insertion already went after any such anchor.
    if (this.continueTyping(index, text)) return;
    this.checkRange(index, index);
    const { sequence, self } = this.engine;
    const at = this.snap(index);
    const { borders } = this.content;
    const any = borders.isEmpty ? undefined : borderAt(sequence, this.content, borders, at, self);
    const border = any && this.#mayEndMark(at) ? any : this.#closingBorder(at);
    if (border === undefined) super.insert(index, text);
    else if (text.length > 0) this.insertBehind(border.replica, border.seq, text);
  }

  /** The last removed element at an index that ends a mark which grows at its start. New text goes behind that element. */
  #closingBorder(index: number): { replica: number; seq: number } | undefined {
    const { closingBorders, closingKinds } = this.content;
    if (closingBorders.isEmpty) return undefined;
    const { sequence, self } = this.engine;
    const border = borderAt(sequence, this.content, closingBorders, index, undefined);
    if (border === undefined || borderAt(sequence, this.content, closingBorders, index, self)) return border;
    // The text continues this replica's last insertion. It stays there, unless it would then get the mark.
    return this.#namesBefore(index).some((name) => closingKinds.has(kindOf(name))) ? border : undefined;
  }

  #namesBefore(index: number): string[] {
    const [{ attributes } = { attributes: {} }] = this.#formatting.ranges(this.snap(index - 1), index);
    return Object.keys(attributes);
  }

  /**
   * Whether a mark of the character before an index may end among the tombstones there. If not, text stays next to that character,
   * where others' concurrent text cannot land between the two.
   */
  #mayEndMark(index: number): boolean {
    // The mark that removes such a mark does not grow, and is not among the attributes.
    if (index === 0 || [...this.#rules.values()].includes("both")) return true;
    return this.#namesBefore(index).some((name) => this.#expand(name, "true") !== "after");
  }

  /** `replaced` are marks below the new one that only an undo step still knows. */
  #mark(
    from: number,
    to: number,
    name: string,
    value: string,
    time: number,
    replaced: readonly AppliedMark[] = [],
  ): void {
    if (this.changes.isRecording) this.#recordMark(from, to, name, value, time, replaced);
    const { sequence } = this.engine;
    const expand = this.#expand(name, value);
    const start: Anchor =
      expand === "before" || expand === "both" ? rightBehind(sequence, from) : rightBefore(sequence, from);
    const end: Anchor =
      expand === "after" || expand === "both" ? rightBefore(sequence, to) : rightBehind(sequence, to);
    this.#append({ name, value, start, end, time }, false);
    this.#isEdited = true;
  }

  /**
   * Removes the marks with content that format no character, so that all replicas erase their values. This needs an operation,
   * because a replica cannot know whether concurrent text will arrive within a mark.
   */
  #removeUnusedMarks(): void {
    const { sequence, self } = this.engine;
    const unused = this.#formatting.takeUnused().filter((mark) => !this.#awaitsText(mark));
    unused.sort((a, b) => sequence.replicas.compare(a.replica, b.replica) || a.at - b.at);
    for (const { replica, at } of unused.slice(0, this.engine.admitRemovals(0)))
      sequence.removeRun(self, 1, REMOVE_FORWARD, replica, seqOf(sequence, replica, at));
  }

  /** Whether a mark is empty, and `formatBetween` has made it for concurrent text. */
  #awaitsText(mark: AppliedMark): boolean {
    const { from, to } = this.#formatting.intervalOf(mark);
    if (from < to || mark.time === 1) return false;
    // For a mark of version 1, the only sign is that its anchors do not follow its rule.
    const [growsLeft, growsRight] = [mark.start.side === "after", mark.end.side === "before"];
    const expand = growsLeft ? (growsRight ? "both" : "before") : growsRight ? "after" : "none";
    return mark.mayBeEmpty ?? (expand !== "none" && expand !== this.#expand(mark.name, mark.value));
  }

  #append(mark: Mark, mayBeEmpty: boolean): void {
    const { sequence, self } = this.engine;
    if (mark.time > TIME_MAX) throw new InvalidArgumentError("The text has too many formatting changes.");
    this.engine.admitInsertions(1);
    this.content.appendMark(self, hasContent(mark) ? { ...mark, mayBeEmpty } : mark);
    sequence.insertUnder(self, 1, INSERT_RIGHT, ROOT, 0, true);
  }

  /**
   * If a mark grows at both ends or at neither, the mark that removes it does the opposite, so that the rest keeps its rule.
   */
  #expand(name: string, value: string): Expand {
    const expand = this.#rules.get(kindOf(name)) ?? "after";
    if (value !== NOTHING) return expand;
    return expand === "none" ? "both" : expand === "both" ? "none" : expand;
  }

  /** Adds the formatting of inserted text and the effect of new marks to an event. */
  #complete({ origin, steps }: ChangeEvent<string>): RichTextEvent | undefined {
    const { marks, newlyRemoved, hasContentMarks } = this.content;
    const [reported, removedByOthers] = [this.#reportedMarks, newlyRemoved.length];
    this.#reportedMarks = marks.length;
    if (this.#isEdited && hasContentMarks) this.#removeUnusedMarks();
    this.#isEdited = false;
    if (newlyRemoved.length > 0) this.content.newlyRemoved = [];
    if (!this.changes.hasListeners) return undefined;
    const touched = insertedRanges(steps);
    // Text that was typed concurrently into a removed mark loses it.
    const removed = newlyRemoved.slice(0, removedByOthers).map((index) => marks[index]!);
    for (const applied of [...marks.slice(reported), ...removed]) {
      const { from, to } = this.#formatting.intervalOf(applied);
      if (from < to) touched.push([from, to]);
    }
    if (steps.length + touched.length === 0 && reported === marks.length) return undefined;
    const formatted: FormattedRange[] = [];
    for (const [from, to] of touched.length > 1 ? union(touched) : touched)
      for (const range of this.#formatting.ranges(from, to)) {
        frozen(range.attributes);
        formatted.push(Object.freeze(range));
      }
    return { origin, steps, formatted: Object.freeze(formatted) };
  }

  /** Records the formatting of a range for undo. The range is identified by its elements. */
  #recordFormat(from: number, to: number): void {
    const { sequence, self } = this.engine;
    const [before, removed] = [this.#formatted(from, to), elementRanges(sequence, from, to)];
    for (const recorder of this.changes.recorders)
      recorder.addInverse((replacementOf) => {
        // Only a replica that has formatted this text needs receipts.
        if (this.content.lastOf.some((_, replica) => replica !== self))
          for (const range of removed)
            for (const receipt of this.#receipts.marksFor(range, replacementOf)) this.#append(receipt, false);
        for (const { elements, attributes } of before)
          for (const range of elements)
            for (const [index, length] of visibleRanges(sequence, range, replacementOf))
              this.#setFormat(index, length, toMarks(attributes));
      });
  }

  #formatted(from: number, to: number): (FormattedRange & { readonly elements: readonly ElementRange[] })[] {
    return this.#formatting.ranges(from, to).map((run) => ({
      ...run,
      elements: elementRanges(this.engine.sequence, run.index, run.index + run.length),
    }));
  }

  /** Records the inverse of a mark that is about to be added. The step keeps the values below it, because they may be erased. */
  #recordMark(
    from: number,
    to: number,
    name: string,
    value: string,
    time: number,
    replaced: readonly AppliedMark[],
  ): void {
    const { self } = this.engine;
    const { marks } = this.content;
    const id = { time, replica: self, at: this.content.count(self) };
    const position = marks.length;
    const before = this.#formatted(from, to).map(({ index, length, elements, attributes }) => {
      const stack = this.content.hasContentMarks
        ? this.#formatting.stack(name, index, index + length, id)
        : [];
      return {
        elements,
        attributes,
        below: [...replaced, ...stack.map(({ mark }) => mark).filter(hasContent)],
      };
    });
    for (const recorder of this.changes.recorders)
      recorder.addInverse((replacementOf, insertedFrom) => {
        const made = { ...marks[position]!, value };
        const isNew = ({ replica, seq, size }: ElementRange): boolean =>
          replica === self && seq + size > insertedFrom;
        // Text that the step has inserted has no earlier formatting, so what others have made of it stays as it is.
        if (!before.some(({ elements }) => elements.some(isNew)))
          this.#revertInOthersText(made, before, replaced[0]?.value, replacementOf);
        for (const { elements, attributes, below } of before)
          for (const range of elements) {
            const visible = (which: "replacements" | "originals"): [index: number, length: number][] =>
              visibleRanges(this.engine.sequence, range, replacementOf, which);
            // Text that an undo inserted again is not covered by the old marks, so its previous formatting is set directly.
            for (const [index, length] of visible("replacements"))
              this.#setFormat(index, length, toMarks(attributes), [name]);
            for (const [index, length] of visible("originals"))
              this.#revert(index, index + length, made, below);
          }
      });
  }

  /**
   * Undoes a mark in text that other replicas have restored, or typed into the mark, unless they have set another value. If the
   * mark has replaced a value below another replica's, `replaced` is that value.
   */
  #revertInOthersText(
    made: AppliedMark,
    before: readonly MarkedRun[],
    replaced: string | undefined,
    replacementOf: ReplacementOf,
  ): void {
    const { name, value } = made;
    const copies = before.flatMap(({ elements, attributes }) =>
      elements
        .flatMap((range) => this.#receipts.visibleCopies(range, replacementOf))
        .flatMap(([index, length]) => this.#formatting.ranges(index, index + length))
        .filter((run) => (toMarks(run.attributes).get(name) ?? NOTHING) === value)
        .map((run) => ({ ...run, earlier: replaced ?? toMarks(attributes).get(name) ?? NOTHING })),
    );
    const known = before
      .flatMap(({ elements }) => elements)
      .flatMap((range) => visibleRanges(this.engine.sequence, range, replacementOf));
    const below = [...new Set(before.flatMap((run) => run.below))];
    const typed = gapsIn(this.#formatting.intervalOf(made), known).flatMap((gap) =>
      this.#receipts.typedIn(...gap, made.replica),
    );
    for (const [start, count] of typed)
      for (const { from, to, top, beneath } of this.#layers(start, start + count, made, below))
        if (top?.replica === made.replica && top.value === value && beneath !== value)
          this.format(from, to - from, { [name]: JSON.parse(beneath) });
    for (const { index, length, earlier } of copies)
      if (earlier !== value) this.format(index, length, { [name]: JSON.parse(earlier) });
  }

  /** `below` are the marks that were below `made`, whose values may have been erased since. */
  #layers(from: number, to: number, made: AppliedMark, below: readonly AppliedMark[]): MarkLayer[] {
    const removed = below.filter((mark) => !this.content.isInEffect(mark));
    const stack: Interval[] = [
      ...this.#formatting.stack(made.name, from, to, made),
      ...removed.map((mark) => this.#formatting.intervalOf(mark)),
    ];
    return layersOf(stack, from, to, made, this.engine.sequence.replicas);
  }

  /**
   * Undoes a mark, so that the value below the mark is in effect again. If another replica has set a later value, that value
   * stays. The undo is then recorded below the later value, and takes effect if the later value is undone, too.
   */
  #revert(from: number, to: number, made: AppliedMark, below: readonly AppliedMark[]): void {
    const { name, value, time } = made;
    for (const layer of this.#layers(from, to, made, below)) {
      const isCovered =
        layer.top !== undefined && layer.top.replica !== made.replica && layer.value !== value;
      if (isCovered) this.#mark(layer.from, layer.to, name, layer.beneath, time, [made]);
      else if (layer.value !== layer.beneath)
        this.format(layer.from, layer.to - layer.from, { [name]: JSON.parse(layer.beneath) });
    }
  }

  /** Sets exactly the given attributes in a range. If `names` is set, only attributes with these names are changed. */
  #setFormat(
    from: number,
    length: number,
    wanted: ReadonlyMap<string, string>,
    names?: readonly string[],
  ): void {
    for (const run of this.#formatting.ranges(from, from + length)) {
      const now = toMarks(run.attributes);
      const different: [name: string, value: unknown][] = [];
      for (const name of names ?? new Set([...now.keys(), ...wanted.keys()]))
        if (now.get(name) !== wanted.get(name))
          different.push([name, JSON.parse(wanted.get(name) ?? NOTHING)]);
      this.format(run.index, run.length, Object.fromEntries(different));
    }
  }
}
