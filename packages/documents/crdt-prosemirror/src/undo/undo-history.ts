import type { EditableRichText, EditorUndo } from "@coterie/crdt";
import type { Transaction } from "prosemirror-state";
import type { Bookmark } from "../selections/selections.ts";
import type { UndoRepairs } from "./undo-repairs.ts";

/** A pause of this length begins a new undo step, as in ProseMirror's own history. */
const pauseMs = 500;
const stepsMax = 1_000;

/** The meta key that `closeHistory` of prosemirror-history sets. */
export const closesStep = "closeHistory$";

export type Turn = "undo" | "redo";

/** How a transaction is recorded: as a new undo step, as part of the last step, or not at all. */
export type Recording = "new" | "joined" | "ignored";

interface Editor {
  readonly isShown: boolean;
}

const histories = new WeakMap<EditableRichText, UndoHistory>();

/**
 * The undo history of a text. It outlives views, states and plugins, which frameworks create again at any time. It ends when the
 * program edits the text while no editor is open.
 */
export class UndoHistory {
  readonly #text: EditableRichText;
  readonly #undo: EditorUndo;
  readonly repairs: UndoRepairs;
  readonly #editors = new Set<Editor>();
  /** The selection before each undo step, by the step's depth. */
  readonly #bookmarks: (Bookmark | undefined)[] = [];
  /** The end of the last edit, if the next edit may continue its step. */
  #last: { readonly editor: object; readonly place: number; readonly atMs: number } | undefined;
  /** Set while an editor writes. */
  #recording: Recording | undefined;

  static open(text: EditableRichText, editor: Editor, repairs: UndoRepairs): UndoHistory {
    const history = histories.get(text) ?? new UndoHistory(text, repairs);
    histories.set(text, history);
    history.#editors.add(editor);
    return history;
  }

  private constructor(text: EditableRichText, repairs: UndoRepairs) {
    this.#text = text;
    this.repairs = repairs;
    const options = { stepsMax, joins: () => this.#joins(), ignores: () => this.#recording === "ignored" };
    this.#undo = text.trackUndo({
      ...options,
      isShown: () => [...this.#editors].some(({ isShown }) => isShown),
    });
  }

  close(editor: Editor): void {
    this.#editors.delete(editor);
    if (this.#last?.editor === editor) this.#last = undefined;
  }

  depth(turn: Turn): number {
    const { undoDepth, redoDepth, canUndo, canRedo } = this.#undo;
    return turn === "undo" ? (undoDepth ?? Number(canUndo)) : (redoDepth ?? Number(canRedo));
  }

  /** Unlike `depth`, this does not change when editors of other texts open or close. */
  get #textDepth(): number {
    return this.#undo.textDepth ?? this.depth("undo");
  }

  /** The selection to restore with the next undo. */
  get bookmark(): Bookmark | undefined {
    return this.#bookmarks[this.#textDepth];
  }

  run(turn: Turn): boolean {
    this.#last = undefined;
    const repair = this.repairs.prepare();
    if (!this.repairs.follow(() => this.#undo[turn]())) return false;
    this.write("ignored", undefined, repair);
    return true;
  }

  /** Groups an editor's transactions into undo steps: a pause, or an edit elsewhere, begins a new step. */
  follow(editor: object, transaction: Transaction): Recording {
    if (transaction.getMeta(closesStep)) this.#last = undefined;
    const last = this.#last?.editor === editor ? this.#last : undefined;
    const root = transaction.getMeta("appendedTransaction") as Transaction | undefined;
    const isIgnored =
      !transaction.docChanged || [transaction, root].some((one) => one?.getMeta("addToHistory") === false);
    if (isIgnored || (root?.docChanged && last !== undefined)) {
      if (last) this.#last = { ...last, place: transaction.mapping.map(last.place, isIgnored ? -1 : 1) };
      return isIgnored ? "ignored" : "joined";
    }
    let [from, to, place] = [Number.POSITIVE_INFINITY, 0, -1];
    for (const map of transaction.mapping.maps)
      map.forEach((start, end, _, newEnd) => {
        from = Math.min(from, start);
        [to, place] = [Math.max(to, end), newEnd];
      });
    // A replacement across blocks also changes tokens behind the caret.
    const { head } = transaction.selection;
    if (from <= head) place = Math.min(place, head);
    const isNear = last !== undefined && from <= last.place && last.place <= to;
    const isSoon = last !== undefined && transaction.time - last.atMs < pauseMs;
    this.#last = { editor, place, atMs: transaction.time };
    return isNear && (isSoon || transaction.getMeta("composition") !== undefined) ? "joined" : "new";
  }

  /** Runs the edits of one editor transaction. `bookmark` is the selection before them. */
  write(recording: Recording, bookmark: Bookmark | undefined, edits: () => void): void {
    const [outer, before] = [this.#recording, this.#textDepth];
    this.#recording = recording;
    try {
      this.repairs.follow(() => this.#text.transact(edits));
    } finally {
      const depth = this.#textDepth;
      const isNew = depth > before || (recording === "new" && this.#recording === "joined");
      // A full history discards its oldest step.
      if (isNew && depth === before) this.#bookmarks.shift();
      if (isNew) this.#bookmarks[depth] = bookmark;
      // The edits changed nothing, so there is no step to continue.
      else if (recording === "new") this.#last = undefined;
      this.#recording = outer;
    }
  }

  #joins(): boolean {
    const recording = this.#recording;
    // Changes that the text's listeners make in response to an edit belong to the same undo step as the edit.
    if (recording !== undefined) this.#recording = "joined";
    else this.#onProgramEdit();
    return recording === "joined";
  }

  #onProgramEdit(): void {
    this.#last = undefined;
    this.#bookmarks.splice(this.#textDepth + 1);
    if (this.#editors.size > 0 || histories.get(this.#text) !== this) return;
    histories.delete(this.#text);
    queueMicrotask(() => this.#undo.stop());
  }
}
