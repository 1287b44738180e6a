import { Plugin, PluginKey, type Transaction } from "@tiptap/pm/state";

/** Whether a transaction shows a change of the shared text, such as another user's edit or an undo, and is not local input. */
export function isChangeOrigin(transaction: Transaction): boolean {
  return transaction.getMeta("coterie:text") === true;
}

/** Keeps Tiptap's own extensions from treating other users' changes as this user's input. */
export function cooperation(): Plugin {
  return new Plugin({
    key: new PluginKey("coterieCooperation"),
    // This is the first hook of a plugin that sees a transaction.
    filterTransaction(transaction) {
      const isShared = isChangeOrigin(transaction);
      if (isShared)
        transaction
          // Extensions such as UniqueID recognize changes by other users by the key of the Yjs plugin.
          .setMeta("y-sync$", { isChangeOrigin: true })
          .setMeta("preventAutolink", true)
          .setMeta("preventClearDocument", true);
      // Otherwise, each editor that only shows the document would add its own paragraph at the end.
      if (isShared || !transaction.docChanged) transaction.setMeta("skipTrailingNode", true);
      return true;
    },
    view({ state }) {
      for (const plugin of state.plugins) if (isCharacterCount(plugin)) limitOnlyInput(plugin);
      return {};
    },
  });
}

const adapted = new WeakSet<Plugin>();

function isCharacterCount(plugin: Plugin): boolean {
  return (plugin as { key?: string }).key?.startsWith("characterCount$") === true;
}

/**
 * Concurrent edits can exceed the limit of CharacterCount. Its plugin would then reject all further changes by other users, or
 * trim the start of the document. It has no option or meta for exceptions, so this editor's instance is changed.
 */
function limitOnlyInput(plugin: Plugin): void {
  if (adapted.has(plugin)) return;
  adapted.add(plugin);
  const { filterTransaction } = plugin.spec;
  plugin.spec.filterTransaction = (transaction, state) =>
    isChangeOrigin(transaction) || (filterTransaction?.call(plugin, transaction, state) ?? true);
  delete plugin.spec.appendTransaction;
}
