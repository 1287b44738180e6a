import { ChangeSet, type ChangeSpec, EditorState, Text as Lines } from "@codemirror/state";
import type { EditableText, TextStep } from "@coterie/crdt";
import { type LineEnds, readLineEnds } from "./line-ends.ts";
import { linesOf } from "./lines.ts";

/** Beyond this number of positions, reading the whole text again is faster than visiting each position. */
const PLACES_MAX = 500;
/** Number of characters to compare on each side of a position before writing there. */
const AROUND = 32;

/**
 * A copy of a replicated text as CodeMirror lines. It applies the text's events, so that the cost of an edit does not depend on
 * the text's length. If events may be missing or repeated, the mirror reads the whole text again.
 */
export class Mirror {
  readonly #text: EditableText;
  #separator: string | undefined;
  /** The binding replaces these lines with equal lines from the editor, so that comparisons skip shared parts. */
  lines!: Lines;
  #ends!: LineEnds;
  /** False after the whole text was read, while events may still arrive for changes that `lines` already contains. */
  #isCurrent = false;

  constructor(text: EditableText, state: EditorState) {
    this.#text = text;
    this.#separator = state.facet(EditorState.lineSeparator);
    this.#read();
  }

  /** Applies a change to the text. Returns the equivalent change to the lines, which the caller must check. */
  applySteps(steps: readonly TextStep[]): ChangeSet | undefined {
    const { changes, isExact = false } = this.#changesOf(steps) ?? {};
    if (this.#isCurrent && isExact) this.lines = changes!.apply(this.lines);
    else this.#read();
    return changes;
  }

  /** Like `applySteps`, but faster for many steps, because it does not return the change. */
  catchUp(steps: readonly TextStep[]): void {
    if (this.#isCurrent && steps.length <= PLACES_MAX) this.applySteps(steps);
    else this.#read();
  }

  /** Makes sure that the lines match the text at these positions, even if events are still missing. */
  verify(state: EditorState, places: readonly number[] = []): void {
    const separator = state.facet(EditorState.lineSeparator);
    const isUpToDate =
      this.#isCurrent &&
      separator === this.#separator &&
      this.indexOf(this.lines.length) === this.#text.length &&
      places.length <= PLACES_MAX &&
      places.every((place) => this.#matchesAt(place));
    this.#separator = separator;
    if (!isUpToDate) this.#read();
  }

  indexOf(place: number): number {
    return this.#ends.indexOf(this.lines, place);
  }

  placeOf(index: number): number {
    return this.#ends.placeOf(this.lines, index);
  }

  /** Converts typed text to the text's line ends. */
  toText(typed: string): string {
    return this.#ends.toText(typed);
  }

  #read(): void {
    const { content, ends, canFollow } = readLineEnds(this.#text.toString(), this.#separator);
    this.lines = linesOf(content);
    this.#ends = ends;
    this.#isCurrent = false;
    // The microtask runs after the events for all changes that the text read above already contains.
    if (canFollow)
      queueMicrotask(() => {
        this.#isCurrent = true;
      });
  }

  #matchesAt(place: number): boolean {
    const [from, to] = [Math.max(0, place - AROUND), Math.min(this.lines.length, place + AROUND)];
    const actual = this.#text.slice(this.indexOf(from), this.indexOf(to));
    return this.toText(this.lines.sliceString(from, to)) === actual;
  }

  /** Converts steps to changes of the lines. They are only an estimate if they split a line end, or add one of another kind. */
  #changesOf(steps: readonly TextStep[]): { changes: ChangeSet; isExact: boolean } | undefined {
    const combined = combine(steps, this.indexOf(this.lines.length));
    if (combined === undefined) return undefined;
    const changes: ChangeSpec[] = [];
    let isExact = true;
    combined.iterChanges((first, last, _first, _last, inserted) => {
      const [from, to] = [this.placeOf(first), this.placeOf(last)];
      const insert = this.#ends.toEditor(inserted.toString());
      isExact &&= insert !== undefined && this.indexOf(from) === first && this.indexOf(to) === last;
      changes.push({
        from,
        to,
        insert: linesOf(insert ?? readLineEnds(inserted.toString(), this.#separator).content),
      });
    });
    return { changes: ChangeSet.of(changes, this.lines.length), isExact };
  }
}

/** Combines steps into one change, in O(n log n). Returns undefined if the steps do not fit a text of this length. */
function combine(steps: readonly TextStep[], length: number): ChangeSet | undefined {
  let changes: ChangeSet[] = [];
  for (const { index, removed, inserted } of steps) {
    if (index + removed > length) return undefined;
    changes.push(ChangeSet.of({ from: index, to: index + removed, insert: Lines.of([inserted]) }, length));
    length += inserted.length - removed;
  }
  while (changes.length > 1)
    changes = changes.flatMap((one, at, all) =>
      at % 2 === 1 ? [] : all[at + 1] ? one.compose(all[at + 1]!) : one,
    );
  return changes[0] ?? ChangeSet.empty(length);
}
