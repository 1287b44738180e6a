import { type EditableRichText, InvalidArgumentError } from "@coterie/crdt";
import { documentOf, redo, replicated, undo } from "@coterie/crdt-prosemirror";
import { type Command, type Editor, Extension } from "@tiptap/core";
import { cooperation } from "./other-extensions.ts";

export interface CollaborationOptions {
  /** The shared text: `textIn(document, document.root.body)`, or the result of `createRichText`. Required. */
  text: EditableRichText | null;
}

declare module "@tiptap/core" {
  interface Commands<ReturnType> {
    coterieCollaboration: {
      /** Reverts this user's last change. */
      undo: () => ReturnType;
      /** Repeats the last undone change. */
      redo: () => ReturnType;
    };
  }
}

/** Binds the editor to a shared rich text, and adds an undo history of this user's changes. */
export const Collaboration: Extension<CollaborationOptions> = Extension.create<CollaborationOptions>({
  // Other extensions look for this name. They take options named `document`, `fragment` or `provider` for Yjs objects.
  name: "collaboration",
  priority: 1000,

  addOptions: () => ({ text: null }),

  onBeforeCreate() {
    const { editor } = this;
    const text = textOf(editor);
    if (editor.extensionManager.extensions.some(({ name }) => name === "undoRedo"))
      throw new InvalidArgumentError(
        "Collaboration has its own undo history, which conflicts with UndoRedo. Use StarterKit.configure({ undoRedo: false }).",
      );
    if (editor.options.content)
      throw new InvalidArgumentError(
        "Collaboration cannot use the editor's `content`, because each editor would add it again. Remove it, and call assignContent once, where the document is created.",
      );
    // The editor has the shared content from the start, so `autofocus` and `getHTML` work before the first update.
    editor.options.content = documentOf(editor.schema, text).toJSON();
  },

  addCommands: () => ({ undo: () => commandOf(undo), redo: () => commandOf(redo) }),

  addKeyboardShortcuts() {
    // The keys count as handled even if the history is empty. Otherwise, the browser would run its own undo.
    const run = (turn: "undo" | "redo") => (): boolean => {
      this.editor.commands[turn]();
      return true;
    };
    return { "Mod-z": run("undo"), "Mod-y": run("redo"), "Shift-Mod-z": run("redo") };
  },

  addProseMirrorPlugins() {
    return [cooperation(), replicated(textOf(this.editor))];
  },
});

function commandOf(command: typeof undo): Command {
  return ({ tr, view, dispatch }) => {
    // The binding dispatches its own transaction, after which the command's transaction is outdated.
    if (dispatch) tr.setMeta("preventDispatch", true);
    return command(view.state, dispatch && view.dispatch, view);
  };
}

/** Returns the text that an editor's Collaboration extension is configured with. */
export function textOf(editor: Editor): EditableRichText {
  const extension = editor.extensionManager.extensions.find(({ name }) => name === "collaboration");
  const text = (extension?.options as Partial<CollaborationOptions> | undefined)?.text;
  if (typeof text?.runs !== "function" || typeof text.onChange !== "function")
    throw new InvalidArgumentError(
      "The editor needs a rich text. Add Collaboration.configure({ text: textIn(document, document.root.body) }) to its extensions.",
    );
  return text;
}
