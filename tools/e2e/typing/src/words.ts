// The shared document and its words. The page and the checks both use this file.
import { schema as parts } from "@coterie/crdt";
import { marksFor } from "@coterie/crdt-prosemirror";
import { type Node, Schema } from "prosemirror-model";
import { schema as basic } from "prosemirror-schema-basic";
import { addListNodes } from "prosemirror-schema-list";

export const schema: Schema = new Schema({
  nodes: addListNodes(basic.spec.nodes, "paragraph block*", "block"),
  marks: basic.spec.marks,
});

export const content = parts.map({ body: parts.richText(marksFor(schema)) });

/** The words of each paragraph or heading, in the document's order. */
export type Blocks = readonly (readonly string[])[];

/** Splits a text into words and pieces of words. A word is a capital letter, a number and a space, and is typed only once. */
export const wordsOf = (text: string): string[] => text.match(/[A-Z]\d* ?|[^A-Z\n]+/g) ?? [];

export const isWhole = (word: string): boolean => /^[A-Z]\d+ $/.test(word);

/** Titles divide the document into sections. People never delete them. */
export const isTitle = (word: string): boolean => word.startsWith("S");

/** Returns each paragraph or heading with the position of its first character. */
export function textblocksOf(document: Node): { readonly text: string; readonly start: number }[] {
  const found: { text: string; start: number }[] = [];
  document.descendants((node, pos) => {
    if (node.isTextblock) found.push({ text: node.textContent, start: pos + 1 });
    return !node.isTextblock;
  });
  return found;
}

export const blocksOf = (document: Node): string[][] =>
  textblocksOf(document).map(({ text }) => wordsOf(text));

/** What a person did in a tab. */
export type Edit = (
  | { readonly kind: "typed"; readonly words: readonly string[]; readonly intended: Blocks }
  | { readonly kind: "deleted" | "restored"; readonly words: readonly string[] }
  /** Paragraphs were split or joined in the section with this title. */
  | { readonly kind: "reshaped"; readonly title: string }
) & {
  /** Whether the tab was closed while its status said that its changes were neither kept nor stored. */
  readonly mayBeLost?: boolean;
};
