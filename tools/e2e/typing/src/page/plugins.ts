// Plugins like those of real editors. They know nothing about the replicated text.
import { redo, undo } from "@coterie/crdt-prosemirror";
import { baseKeymap, lift, setBlockType, toggleMark, wrapIn } from "prosemirror-commands";
import { keymap } from "prosemirror-keymap";
import type { Node } from "prosemirror-model";
import { sinkListItem, splitListItem, wrapInList } from "prosemirror-schema-list";
import { Plugin } from "prosemirror-state";
import { schema, textblocksOf } from "../words.ts";

const { paragraph, heading, blockquote, bullet_list, list_item } = schema.nodes;
const { strong, em } = schema.marks;

export const keys: readonly Plugin[] = [
  keymap({
    "Ctrl-z": undo,
    "Ctrl-y": redo,
    "Ctrl-b": toggleMark(strong!),
    "Ctrl-h": setBlockType(heading!, { level: 2 }),
    "Ctrl-g": setBlockType(paragraph!),
    "Ctrl-q": wrapIn(blockquote!),
    "Ctrl-l": wrapInList(bullet_list!),
    "Ctrl-k": sinkListItem(list_item!),
    "Ctrl-j": lift,
    Enter: splitListItem(list_item!),
  }),
  keymap(baseKeymap),
];

/** Refuses transactions that add one of the given characters. */
export function refusing(characters: () => string): Plugin {
  const count = ({ textContent }: Node): number =>
    [...characters()].reduce((sum, character) => sum + textContent.split(character).length, 0);
  return new Plugin({
    filterTransaction: ({ docChanged, doc, before }) => !docChanged || count(doc) <= count(before),
  });
}

/** Emphasizes words that end in 7 after every change, as a plugin for links does. */
export const formatting: Plugin = new Plugin({
  appendTransaction(transactions, _, { doc, tr }) {
    if (!transactions.some(({ docChanged }) => docChanged)) return null;
    for (const { text, start } of textblocksOf(doc))
      for (const { index } of text.matchAll(/7 /g))
        if (!doc.rangeHasMark(start + index, start + index + 1, em!))
          tr.addMark(start + index, start + index + 1, em!.create());
    return tr.docChanged ? tr : null;
  },
});

/** Keeps a paragraph at the end of the document. */
export function trailingParagraph(added: () => void): Plugin {
  return new Plugin({
    appendTransaction(transactions, _, { doc, tr }) {
      if (!transactions.some(({ docChanged }) => docChanged) || doc.lastChild!.type === paragraph)
        return null;
      added();
      return tr.insert(doc.content.size, paragraph!.create());
    },
  });
}

/** Inserts the text that `complete` returns for the text before the caret. */
export function completing(complete: (before: string) => string | undefined): Plugin {
  return new Plugin({
    appendTransaction(_transactions, _, { selection: { $head }, tr }) {
      const text = complete($head.parent.textContent.slice(0, $head.parentOffset));
      return text === undefined ? null : tr.insertText(text);
    },
  });
}
