import type { EditableRichText } from "@coterie/crdt";
import type { Room, Status } from "@coterie/crdt-sync/client";
import { TextSelection } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import { countsOf } from "../check.ts";
import { blocksOf, type Edit, isTitle, isWhole, textblocksOf, wordsOf } from "../words.ts";

/** What a person is about to do. */
export interface Plan {
  readonly kind: "type" | "replace" | "delete" | "split" | "join" | "format" | "undo";
  /** The title of the section. */
  readonly title: string;
  /** The place in the section, from 0 to 1. */
  readonly at: number;
  /** The number of words and paragraph ends to select. */
  readonly length?: number;
  /** Whether the selection may extend over several paragraphs. */
  readonly mayReshape?: boolean;
  readonly words?: readonly string[];
  /** A word that a plugin inserts after the last of `words`. */
  readonly completion?: string;
}

/** A place between words. */
interface Gap {
  readonly pos: number;
  readonly block: number;
  /** The number of words before it in its block. */
  readonly index: number;
}

/** The eyes of a person: places the caret, and records what each key is meant to do. The keys come from outside the page. */
export class Observer {
  /** The characters that a plugin refuses. */
  refused = "!";
  readonly #view: EditorView;
  readonly #text: EditableRichText;
  readonly #room: Room;
  #edits: Edit[] = [];
  /** The number of edits that the status has reported as kept or stored. */
  #safe = 0;
  /** The words that this tab has added and removed. Its undo may touch no others. */
  readonly #own = new Set<string>();
  #onFirstKey: (() => boolean) | undefined;
  #completion: readonly [after: string, word: string] | undefined;
  #isAbandoned = false;
  #timeMs = 0;

  constructor(view: EditorView, text: EditableRichText, room: Room) {
    this.#view = view;
    this.#text = text;
    this.#room = room;
    view.setProps({
      // Each plan is one undo step, however slow the machine is.
      dispatchTransaction: (tr) => view.updateState(view.state.apply(tr.setTime(this.#timeMs))),
      handleKeyDown: (_, { key }) => {
        const look = this.#onFirstKey;
        if (look === undefined || key === "Control") return false;
        this.#onFirstKey = undefined;
        this.#isAbandoned = !look();
        return this.#isAbandoned;
      },
    });
  }

  /** Places the caret or selection. Returns a description of the place, or undefined if the section has no suitable place. */
  prepare(plan: Plan): string | undefined {
    if (this.isSafe()) this.#safe = this.#edits.length;
    this.#timeMs += 10_000;
    const { doc, tr } = this.#view.state;
    const blocks = blocksOf(doc);
    const gaps = this.#gaps(plan.title);
    const reaches = (from: Gap, to: Gap | undefined): boolean =>
      to !== undefined && to.pos >= from.pos && (plan.mayReshape === true || to.block === from.block);
    const starts = gaps.filter((gap, index) => {
      if (plan.kind === "join") return gap.index === 0;
      return (plan.kind !== "delete" && plan.kind !== "replace") || reaches(gap, gaps[index + 1]);
    });
    const from = starts[Math.floor(plan.at * starts.length)];
    if (from === undefined) return undefined;
    const ends = gaps.filter((gap) => reaches(from, gap));
    const to = ends[Math.min(plan.length ?? 0, ends.length - 1)]!;
    this.#view.dispatch(tr.setSelection(TextSelection.create(doc, from.pos, to.pos)));
    const words = [...(plan.words ?? []), ...(plan.completion === undefined ? [] : [plan.completion])];
    const intended = blocks.with(from.block, blocks[from.block]!.toSpliced(from.index, 0, ...words));
    this.#onFirstKey = () => {
      if (!this.#look(plan)) return false;
      if (words.length > 0) this.#record({ kind: "typed", words, intended });
      if (plan.completion !== undefined) this.#completion = [plan.words!.at(-1)!, plan.completion];
      return true;
    };
    const line = blocks[from.block]!;
    const around = `${line.slice(0, from.index).slice(-2).join("")}|${line.slice(from.index, from.index + 2).join("")}`;
    return `"${around}"${to === from ? "" : ` selects "${doc.textBetween(from.pos, to.pos, "¶")}"`}`;
  }

  /** Whether the person did not press the first key, because another person has changed the selected text. */
  isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  /** Makes a plugin refuse these characters. */
  refuse(characters: string): void {
    this.refused = characters;
  }

  isSafe(): boolean {
    return this.#room.status.isKept || this.#room.status.isStored;
  }

  /** Returns the edits since the last call. */
  takeEdits(): Edit[] {
    const safe = this.isSafe() ? this.#edits.length : this.#safe;
    this.#safe = 0;
    return this.#edits.splice(0).map((edit, index) => ({ ...edit, mayBeLost: index >= safe }));
  }

  shown(): { readonly status: Omit<Status, "error">; readonly error: string; readonly document: string } {
    const { error, ...status } = this.#room.status;
    return { status, error: error?.message ?? "", document: this.#view.state.doc.toString() };
  }

  complete(before: string): string | undefined {
    const [after, word] = this.#completion ?? [];
    if (after === undefined || !before.endsWith(after)) return undefined;
    this.#completion = undefined;
    return word;
  }

  lastSectionReshaped(): void {
    const title = wordsOf(this.#text.toString()).findLast(isTitle);
    if (title !== undefined) this.#record({ kind: "reshaped", title });
  }

  #record(edit: Edit): void {
    this.#edits.push(edit);
    if (edit.kind !== "reshaped") for (const word of edit.words) this.#own.add(word);
  }

  /** The places in a section after whole words and at the starts of paragraphs. A person does not type into a word. */
  #gaps(title: string): Gap[] {
    const gaps: Gap[] = [];
    let section = "";
    for (const [block, { text, start }] of textblocksOf(this.#view.state.doc).entries()) {
      const words = wordsOf(text);
      let pos = start;
      if (section === title && !isTitle(words[0] ?? "")) gaps.push({ pos, block, index: 0 });
      for (const [index, word] of words.entries()) {
        pos += word.length;
        if (isTitle(word)) section = word;
        if (section === title && isWhole(word)) gaps.push({ pos, block, index: index + 1 });
      }
    }
    return gaps;
  }

  /** Records what the first key of a plan is meant to do. Returns false if it would damage a word or a title. */
  #look({ kind, title }: Plan): boolean {
    const { doc, selection } = this.#view.state;
    const { from, to, $from, $to, empty } = selection;
    if (kind === "undo") this.#watchUndo();
    if (kind === "join" && (!empty || $from.parentOffset > 0 || isTitle($from.parent.textContent)))
      return false;
    if (kind === "split" || kind === "join") this.#record({ kind: "reshaped", title });
    if (kind !== "delete" && kind !== "replace") return true;
    const words = wordsOf(doc.textBetween(from, to, "\n"));
    const left = wordsOf($from.parent.textContent.slice(0, $from.parentOffset)).at(-1);
    if (empty || words.some((word) => isTitle(word) || !isWhole(word)) || (left && !isWhole(left)))
      return false;
    if (!$from.sameParent($to)) this.#record({ kind: "reshaped", title });
    this.#record({ kind: "deleted", words });
    return true;
  }

  /** Records the effect of an undo or redo. It reads the text, because a plugin may refuse to show the effect. */
  #watchUndo(): void {
    const before = this.#text.toString();
    queueMicrotask(() => {
      const after = this.#text.toString();
      const [deleted, restored] = [surplus(before, after), surplus(after, before)];
      const foreign = [...deleted, ...restored].filter((word) => !this.#own.has(word));
      if (foreign.length > 0)
        throw new Error(`Undo has changed more than this tab's words: ${JSON.stringify(foreign)}`);
      this.#record({ kind: "deleted", words: deleted });
      this.#record({ kind: "restored", words: restored });
      const [old, now] = [before, after].map((text) => text.split(/(?=S)/));
      for (const [index, section] of now!.entries())
        if (section.split("\n").length !== old![index]?.split("\n").length)
          this.#record({ kind: "reshaped", title: wordsOf(section)[0]! });
    });
  }
}

/** Returns the words that `text` has more often than `other`. */
function surplus(text: string, other: string): string[] {
  const counts = countsOf(wordsOf(other));
  return wordsOf(text).filter((word) => {
    counts.set(word, (counts.get(word) ?? 0) - 1);
    return counts.get(word)! < 0;
  });
}
