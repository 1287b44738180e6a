import { defaultKeymap } from "@codemirror/commands";
import { Compartment, EditorState, type Extension, Prec } from "@codemirror/state";
import { EditorView, keymap, placeholder } from "@codemirror/view";
import type { TextView } from "@coterie/crdt";
import { carets, type Others, replicated, textIn } from "@coterie/crdt-codemirror";
import type { List } from "../list.ts";
import { me } from "./people.ts";

/** The editors of the shown texts, by path. They are reused when the page is drawn again. */
const editors = new Map<string, EditorView>();
const keyOf = ({ path }: TextView): string => path.join("/");

const rights = new Compartment();
let isReadOnly = false;

/** Locks or unlocks all editors. They still take the focus, so that readers can select text with the keyboard. */
export function setReadOnly(next: boolean): void {
  if (next === isReadOnly) return;
  isReadOnly = next;
  for (const editor of editors.values())
    editor.dispatch({ effects: rights.reconfigure(EditorState.readOnly.of(next)) });
}

/**
 * The extensions of a text with a single line. `onLines` gets the lines that the user begins with Enter, or pastes after the
 * first one.
 */
function singleLine(onLines: (lines: readonly string[]) => void): Extension {
  const paste = (event: ClipboardEvent, editor: EditorView): boolean => {
    const lines = (event.clipboardData?.getData("text/plain") ?? "").split(/\r\n|\r|\n/);
    if (lines.length < 2 || isReadOnly) return false;
    event.preventDefault();
    editor.dispatch(editor.state.replaceSelection(lines[0]!), { userEvent: "input.paste" });
    const others = lines.slice(1).filter((line) => line.trim() !== "");
    if (others.length > 0) onLines(others);
    return true;
  };
  const enter = (): boolean => {
    if (!isReadOnly) onLines([""]);
    return true;
  };
  return [
    EditorView.domEventHandlers({ paste }),
    Prec.high(keymap.of([{ key: "Enter", run: enter }])),
    EditorState.transactionFilter.of((change) => (change.newDoc.lines > 1 ? [] : change)),
  ];
}

/** `onLines` makes it a text with a single line: see `singleLine`. */
export function editorOf(
  document: List,
  view: TextView,
  others: Others,
  label: string,
  onLines?: (lines: readonly string[]) => void,
): EditorView {
  const key = keyOf(view);
  const known = editors.get(key);
  if (known !== undefined) return known;
  const text = textIn(document, view);
  const editor = new EditorView({
    doc: view.toString(),
    extensions: [
      replicated(text),
      rights.of(EditorState.readOnly.of(isReadOnly)),
      carets(text, others, me),
      onLines ? singleLine(onLines) : [],
      placeholder(label),
      EditorView.lineWrapping,
      keymap.of(defaultKeymap),
      EditorView.contentAttributes.of({ "aria-label": label }),
    ],
  });
  editors.set(key, editor);
  return editor;
}

/** Closes the editors of removed texts. */
export function closeOthers(here: readonly TextView[]): void {
  const keys = new Set(here.map(keyOf));
  for (const [key, editor] of editors) {
    if (keys.has(key)) continue;
    editor.destroy();
    editors.delete(key);
  }
}
