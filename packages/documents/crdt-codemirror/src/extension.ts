import { type Extension, Prec } from "@codemirror/state";
import { type Command, EditorView, ViewPlugin } from "@codemirror/view";
import type { EditableText } from "@coterie/crdt";
import { bindingOf, EditorBinding } from "./editor-binding.ts";
import { recordRequests } from "./edits.ts";
import { readOnlyForReaders } from "./read-only.ts";

/** One extension for each text, so that CodeMirror keeps the binding when a program configures the editor again. */
const extensions = new WeakMap<EditableText, Extension>();

/**
 * Binds a CodeMirror editor to a replicated text: edits are written to the text, and changes to the text are shown in the
 * editor. Where the editor and the text differ, the text wins, even initially. Undo reverts only the user's own changes. Do
 * not add CodeMirror's `history`.
 */
export function replicated(text: EditableText): Extension {
  const extension = extensions.get(text) ?? createExtension(text);
  extensions.set(text, extension);
  return extension;
}

function createExtension(text: EditableText): Extension {
  const plugin = ViewPlugin.define((view) => new EditorBinding(view, text), {
    eventHandlers: {
      keydown(event) {
        const action = undoActionOf(event);
        if (action === undefined) return false;
        event.preventDefault();
        this.run(action);
        return true;
      },
      // Handles undo and redo from the browser's menu or a phone's keyboard.
      beforeinput(event) {
        const action = actionsByInput[event.inputType];
        if (action === undefined) return false;
        event.preventDefault();
        // The browser sends the event to the editor that was changed last, but the user means the editor with the focus.
        (bindingOf(document.activeElement) ?? this).run(action);
        return true;
      },
    },
    eventObservers: {
      compositionend() {
        // Waits until the editor has processed the composed text.
        setTimeout(() => this.sync());
      },
    },
  });
  return [
    plugin,
    recordRequests,
    readOnlyForReaders(text),
    // CodeMirror calls update listeners after the update, when the editor can be changed again.
    Prec.highest(
      EditorView.updateListener.of((update) => update.view.plugin(plugin)?.beforeListeners(update)),
    ),
    Prec.lowest(EditorView.updateListener.of(({ view }) => view.plugin(plugin)?.afterListeners())),
    EditorView.lineWrapping,
  ];
}

/** Undoes the last edit made in this editor. For buttons and custom keys. */
export const undo: Command = (view) => bindingOf(view)?.run("undo") ?? false;

/** Redoes the last undone edit. */
export const redo: Command = (view) => bindingOf(view)?.run("redo") ?? false;

type UndoAction = "undo" | "redo";

const actionsByInput: Readonly<Record<string, UndoAction>> = { historyUndo: "undo", historyRedo: "redo" };

const isMac = /^(Mac|iP)/.test(navigator.platform);

/** Recognizes Ctrl-Z, Ctrl-Shift-Z and Ctrl-Y (Cmd on a Mac). Checks Shift, because caps lock inverts the letter's case. */
function undoActionOf(event: KeyboardEvent): UndoAction | undefined {
  const { key, keyCode, shiftKey, altKey, ctrlKey, metaKey } = event;
  if (altKey || (isMac ? ctrlKey || !metaKey : metaKey || !ctrlKey)) return undefined;
  // On keyboards with another alphabet, the physical key decides.
  const letter = (/^[a-z]$/i.test(key) ? key : String.fromCharCode(keyCode)).toLowerCase();
  if (letter === "z") return shiftKey ? "redo" : "undo";
  return letter === "y" && !isMac && !shiftKey ? "redo" : undefined;
}
