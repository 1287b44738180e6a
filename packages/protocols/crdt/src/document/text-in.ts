import { InvalidArgumentError } from "../errors.ts";
import type { RichText } from "../rich/rich-text.ts";
import type { Undo, UndoOptions } from "../sequence/undo.ts";
import type { Text, TextListener, TextStep } from "../text/text.ts";
import type { Document } from "./document.ts";
import type { DocumentListener } from "./events.ts";
import type { AnyChange, RichTextView, Schema, TextView } from "./schema.ts";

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
  | "trackUndo"
>;

/** The methods of a rich text that an editor needs. */
export type EditableRichText = Omit<EditableText, "insert"> &
  Pick<RichText, "insert" | "format" | "formatBetween" | "runs">;

/** The undo history of a document, shared by the editors of all its texts. */
interface Shared {
  readonly undo: Undo;
  /** The options of each editor. */
  readonly editors: Set<UndoOptions>;
}

/** A change in a document. Changes to texts and lists have steps. */
interface DocumentChange extends AnyChange {
  readonly steps?: readonly TextStep[];
}

const histories = new WeakMap<object, Shared>();

/**
 * Makes a text of a document usable in an editor: `replicated(textIn(document, document.root.notes))`. All editors share the
 * document's undo history, so undo reverts the last change anywhere in the document.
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
  return {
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
    trackUndo: (options) => undoOf(document, options),
    ...(view.runs === undefined ? {} : formatted),
  };
}

function undoOf<S extends Schema>(document: Document<S>, options: UndoOptions = {}): Undo {
  let shared = histories.get(document);
  if (shared === undefined) {
    const editors = new Set<UndoOptions>();
    const any = (name: "joins" | "ignores") => () => [...editors].map((one) => one[name]?.()).some(Boolean);
    const undo = document.trackUndo({ ...options, joins: any("joins"), ignores: any("ignores") });
    shared = { undo, editors };
    histories.set(document, shared);
  }
  const { undo, editors } = shared;
  const own = { ...options };
  editors.add(own);
  return {
    get canUndo() {
      return undo.canUndo;
    },
    get canRedo() {
      return undo.canRedo;
    },
    get undoDepth() {
      return undo.undoDepth;
    },
    get redoDepth() {
      return undo.redoDepth;
    },
    undo: () => undo.undo(),
    redo: () => undo.redo(),
    // The other editors continue to use the undo history.
    stop: () => void editors.delete(own),
  };
}
