import { type EditableRichText, type Expand, writeAccessOf } from "@coterie/crdt";
import type { Node, Schema } from "prosemirror-model";
import { type Command, type EditorState, Plugin, PluginKey } from "prosemirror-state";
import type { EditorView } from "prosemirror-view";
import { blockEndOf, blockName, formatOf, inlinePieces, leavesOf, nodeName } from "./blocks/block-text.ts";
import { Blocks, type ReadableText } from "./blocks/blocks.ts";
import { createId } from "./blocks/containers.ts";
import { insertAll } from "./blocks/edits.ts";
import { bindingOf, EditorBinding, fromText, repairsTables } from "./editor-binding.ts";
import { DocumentReader } from "./reading/document-reader.ts";
import { type LogEntry, withEntry } from "./transaction-log.ts";
import { closesStep, type Turn } from "./undo/undo-history.ts";

const key = new PluginKey<LogEntry | undefined>("coterie");

/** The view that each plugin was last added to, for commands that are called without a view. */
const views = new WeakMap<Plugin, EditorView>();

/**
 * Binds a ProseMirror editor to a rich text: edits are written to the text, and changes to the text are shown in the editor.
 * Where the editor and the text differ, the text wins, even initially. Do not use ProseMirror's `history` with it.
 */
export function replicated(text: EditableRichText): Plugin {
  const access = writeAccessOf(text);
  const plugin: Plugin = new Plugin<LogEntry | undefined>({
    key,
    state: {
      init: () => undefined,
      apply: (transaction, last, { selection }) =>
        transaction.docChanged || transaction.getMeta(closesStep)
          ? withEntry(last, transaction, selection)
          : last,
    },
    // Commands ignore `editable`. A reader's editor still shows the text's changes, and repairs tables, which it does not write.
    filterTransaction: (transaction) =>
      access.mayWrite ||
      !transaction.docChanged ||
      Boolean(transaction.getMeta(fromText) || transaction.getMeta(repairsTables)),
    view(view) {
      const before = bindingOf(view);
      const isSame = before?.resume(text) ?? false;
      if (!isSame) before?.destroy();
      const bound = isSame ? before! : new EditorBinding(view, text, (state) => key.getState(state));
      views.set(plugin, view);
      // The view reads `editable` again at each update.
      const stop = access.onChange(() => view.updateState(view.state));
      return {
        update: (_, { doc }) => {
          if (doc !== view.state.doc) bound.sync();
        },
        destroy: () => {
          stop();
          bound.detach();
          if (views.get(plugin) === view) views.delete(plugin);
        },
      };
    },
    props: {
      editable: () => access.mayWrite,
      handleDOMEvents: {
        compositionend(view) {
          // Waits until the editor has processed the composed text.
          setTimeout(() => bindingOf(view)?.sync(), 50);
          return false;
        },
        // Handles undo and redo from the browser's menu or a phone's keyboard.
        beforeinput(view, event) {
          const turn = { historyUndo: undo, historyRedo: redo }[event.inputType];
          if (turn === undefined) return false;
          event.preventDefault();
          return turn(view.state, view.dispatch, view);
        },
      },
    },
  });
  return plugin;
}

function bindingFor(state: EditorState, view?: EditorView): EditorBinding | undefined {
  const plugin = key.get(state);
  return bindingOf(view ?? (plugin && views.get(plugin)));
}

function undoCommand(turn: Turn): Command {
  return (state, dispatch, view) => {
    const bound = bindingFor(state, view);
    return bound !== undefined && (dispatch ? bound.run(turn) : bound.depth(turn) > 0);
  };
}

/** Undoes this user's last edit. Without `dispatch`, returns whether there is one. */
export const undo: Command = undoCommand("undo");

/** Redoes the last undone edit. Without `dispatch`, returns whether there is one. */
export const redo: Command = undoCommand("redo");

/** Returns the number of steps that can be undone. */
export function undoDepth(state: EditorState): number {
  return bindingFor(state)?.depth("undo") ?? 0;
}

/** Returns the number of steps that can be redone. */
export function redoDepth(state: EditorState): number {
  return bindingFor(state)?.depth("redo") ?? 0;
}

/** Returns the marks of an editor's schema, for `createRichText({ marks })` and `schema.richText(marks)`. */
export function marksFor(schema: Schema): Record<string, Expand> {
  const marks = Object.values(schema.marks).map(
    ({ name, spec }) => [name, spec.inclusive === false ? "none" : "after"] as const,
  );
  return { ...Object.fromEntries(marks), [blockName]: "none", [nodeName]: "none" };
}

/** Converts a rich text to a ProseMirror document, for example to render or search it on a server. */
export function documentOf(schema: Schema, text: ReadableText): Node {
  const reader = new DocumentReader(schema);
  return reader.read(new Blocks(text, reader.defaultType.name).read()).document;
}

/** Appends a ProseMirror document to a rich text. Use it once, when the text is created: editors add no initial content. */
export function append(text: EditableRichText, document: Node): void {
  const ids = new Map<number, string>();
  const idAt = (pos: number): string => {
    const id = ids.get(pos) ?? createId();
    ids.set(pos, id);
    return id;
  };
  const defaultType = new DocumentReader(document.type.schema).defaultType.name;
  const pieces = leavesOf(document).flatMap((leaf) => {
    const ids = leaf.path.map(({ pos }) => idAt(pos));
    return [...inlinePieces(leaf.node), blockEndOf(formatOf(leaf, ids), defaultType)];
  });
  text.transact(() => insertAll(text, text.length, pieces));
}
