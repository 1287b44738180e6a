import { checkFunction } from "../../arguments.ts";
import { withAccessOf } from "../../awareness/write-access.ts";
import { refuseAsync, syncResult } from "../../callbacks.ts";
import { getOrCreate } from "../../collections.ts";
import { InvalidArgumentError } from "../../errors.ts";
import type { RichText } from "../../rich/rich-text.ts";
import { type GroupingUndo, type Undo, type UndoOptions, undoOptions } from "../../sequence/undo/undo.ts";
import type { Text, TextListener, TextStep } from "../../text/text.ts";
import { isThere } from "../contents/reading.ts";
import type { SequencePart } from "../contents/sequences.ts";
import type { Writing } from "../contents/writing.ts";
import type { Document } from "../document.ts";
import type { Entry } from "../entries/entry.ts";
import type { DocumentListener } from "../events.ts";
import type { AnyChange, RichTextView, Schema, TextView } from "../schema/schema.ts";

/** The methods of a text that an editor needs. */
export type EditableText = Pick<
  Text,
  | "replica"
  | "length"
  | "insert"
  | "remove"
  | "slice"
  | "toString"
  | "cursorAt"
  | "indexOf"
  | "onChange"
  | "transact"
> & { trackUndo(options?: EditorUndoOptions): EditorUndo };

/** The methods of a rich text that an editor needs. */
export type EditableRichText = Omit<EditableText, "insert"> &
  Pick<RichText, "insert" | "format" | "formatBetween" | "runs">;

export interface EditorUndoOptions extends UndoOptions {
  /** Returns whether the editor is open. With this option, undo and redo change only texts that have an open editor. */
  readonly isShown?: () => boolean;
}

export interface EditorUndo extends Undo {
  /** In a document, the number of undo steps of this text alone. */
  readonly textDepth?: number;
}

type Turn = "undo" | "redo";

/** A change in a document. Changes to texts and lists have steps. */
interface DocumentChange extends AnyChange {
  readonly steps?: readonly TextStep[];
}

const histories = new WeakMap<object, Writing>();

/**
 * Makes a text of a document usable in an editor: `replicated(textIn(document, document.root.notes))`. All editors share the
 * document's undo history. Without the option `isShown`, undo reverts the last change anywhere in the document.
 */
export function textIn<S extends Schema>(document: Document<S>, view: RichTextView): EditableRichText;
export function textIn<S extends Schema>(document: Document<S>, view: TextView): EditableText;
export function textIn<S extends Schema>(
  document: Document<S>,
  view: TextView & Partial<RichTextView>,
): EditableText {
  if (view?.path === undefined)
    throw new InvalidArgumentError("Call textIn(document, document.root.name) with a text of the document.");
  const path = view.path.join("\0");
  const events = document as unknown as { onChange(listener: DocumentListener<DocumentChange>): () => void };
  const formatted: Partial<EditableRichText> = {
    insert: (index, text, attributes) => (view as RichTextView).insert(index, text, attributes),
    format: (index, length, attributes) => view.format!(index, length, attributes),
    formatBetween: (from, to, attributes) => view.formatBetween?.(from, to, attributes),
    runs: (from, to) => view.runs!(from, to),
  };
  return withAccessOf<EditableText>(document, {
    replica: document.replica,
    get length() {
      return view.length;
    },
    insert: (index, text) => view.insert(index, text),
    remove: (index, count) => view.remove(index, count),
    slice: (from, to) => view.slice(from, to),
    toString: () => view.toString(),
    cursorAt: (index, side) => view.cursorAt(index, side),
    indexOf: (cursor) => view.indexOf(cursor),
    transact: (edits) => document.transact(edits),
    onChange: (listener: TextListener) =>
      events.onChange(({ origin, changes }) => {
        for (const { path: at, steps, ...formatted } of changes)
          if (steps !== undefined && at.join("\0") === path) listener({ origin, steps, ...formatted });
      }),
    trackUndo: (options) => undoOf(document, JSON.stringify(view.path), options),
    ...(view.runs === undefined ? {} : formatted),
  });
}

function isDeleted(entry: Entry | undefined): boolean {
  return entry !== undefined && ((entry.isKey && !isThere(entry)) || isDeleted(entry.above));
}

function undoOf<S extends Schema>(
  document: Document<S>,
  key: string,
  options: EditorUndoOptions = {},
): EditorUndo & GroupingUndo {
  undoOptions(options);
  const { isShown, stepsMax } = options;
  if (isShown !== undefined) checkFunction("isShown", isShown);
  refuseAsync("isShown", isShown);
  const history = getOrCreate(
    histories,
    document,
    () => document.trackUndo(stepsMax ? { stepsMax } : {}) as Writing,
  );
  history.removesInserted = options.removesInserted ?? history.removesInserted;
  history.editors ??= new Set();
  const editors = history.editors as Set<EditorUndoOptions & { readonly key: string }>;
  const own = { ...options, key };
  editors.add(own);
  const isWhole = !isShown;

  /** For each step, the texts that this editor may revert. */
  const shownIn = (turn: Turn): SequencePart[][] => {
    const keys = new Set([...editors].map((one) => syncResult("isShown", one.isShown?.()) && one.key));
    // Restoring the text of a deleted item would bring back only a piece of the item.
    const mayRevert = (part: SequencePart): boolean =>
      keys.has(part.key) && (turn === "redo" || !isDeleted(part.entry.current()));
    return history[`${turn}able`].map(({ sequences }) => [...sequences].filter(mayRevert));
  };
  const depth = (turn: Turn): number =>
    isWhole ? history[`${turn}Depth`] : shownIn(turn).filter(({ length }) => length > 0).length;
  // Each text keeps its own steps, so the steps of different texts can be reverted in any order.
  const revert = (turn: Turn): boolean => {
    if (isWhole) return history[turn]();
    history.refuseInTransaction();
    const [steps, shown] = [history[`${turn}able`], shownIn(turn)];
    const at = shown.findLastIndex(({ length }) => length > 0);
    const step = steps[at];
    if (step === undefined) return false;
    const sequences = new Set(shown[at]);
    const rest = new Set([...step.sequences].filter((part) => !sequences.has(part)));
    if (rest.size + step.inverses.length > 0) steps[at] = { ...step, sequences: rest };
    else steps.splice(at, 1);
    return history.run(turn, { sequences, inverses: [] });
  };
  return {
    get canUndo() {
      return isWhole ? history.canUndo : depth("undo") > 0;
    },
    get canRedo() {
      return isWhole ? history.canRedo : depth("redo") > 0;
    },
    get undoDepth() {
      return depth("undo");
    },
    get redoDepth() {
      return depth("redo");
    },
    get textDepth() {
      return history.contents.sequences.get(key)?.undo?.undoDepth ?? 0;
    },
    undo: () => revert("undo"),
    redo: () => revert("redo"),
    beginStep: () => history.beginStep(),
    endStep: () => history.endStep(),
    // The other editors continue to use the undo history.
    stop: () => void editors.delete(own),
  };
}
