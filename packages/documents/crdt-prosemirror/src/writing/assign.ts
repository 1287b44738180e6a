import { type EditableRichText, InvalidArgumentError } from "@coterie/crdt";
import type { Node } from "prosemirror-model";
import { type Leaf, leavesOf, object } from "../blocks/block-text.ts";
import { Blocks } from "../blocks/blocks.ts";
import { type Match, mergeAdjacent } from "../matches.ts";
import { DocumentReader } from "../reading/document-reader.ts";
import { align } from "./align.ts";
import { TextWriter } from "./text-writer.ts";
import { changesTo } from "./user-changes.ts";

/**
 * Makes a rich text equal to a ProseMirror document, in one transaction. Writes only the blocks, words and formatting that
 * differ, so concurrent edits and carets elsewhere keep their places. Content that the document's schema cannot show is kept.
 * Throws InvalidArgumentError if `document` is not a valid top node.
 */
export function assign(text: EditableRichText, document: Node): void {
  checkDocument(document);
  if (typeof text?.onChange !== "function")
    throw new InvalidArgumentError(
      "assign takes a rich text. For one in a document, pass textIn(document, document.root.name).",
    );
  const { schema } = document.type;
  const reader = new DocumentReader(schema);
  const defaultType = reader.defaultType.name;
  const shown = reader.read(new Blocks(text, defaultType).read());
  const { changes } = changesTo(
    shown,
    document,
    commonPositions(shown.leaves, leavesOf(document)),
    defaultType,
  );
  // A text caches the positions of its marks only while it has a listener.
  const stop = text.onChange(() => {});
  try {
    text.transact(() => void new TextWriter(text, schema, defaultType).write(changes, shown.matches));
  } finally {
    stop();
  }
}

function checkDocument(document: Node): void {
  if (document?.type === undefined || document.type !== document.type.schema?.topNodeType)
    throw new InvalidArgumentError(
      "The document must be a ProseMirror top node. Use schema.nodeFromJSON for JSON.",
    );
  try {
    document.check();
  } catch (error) {
    throw new InvalidArgumentError(`The document does not fit its schema: ${(error as Error).message}`);
  }
}

/** A word, a single other character, an inline node, or the start or end of a block. */
interface Token {
  readonly key: string;
  readonly pos: number;
  readonly size: number;
}

/** Aligns equal blocks first, and then the words of the blocks between them. */
function commonPositions(old: readonly Leaf[], next: readonly Leaf[]): Match[] {
  const kept: Match[] = [];
  const keepWords = (before: readonly Leaf[], after: readonly Leaf[]): void => {
    const [was, now] = [before.flatMap(tokensOf), after.flatMap(tokensOf)];
    const keyOf = ({ key }: Token): string => key;
    for (const [a, b] of align(was.map(keyOf), now.map(keyOf)))
      kept.push({ shown: was[a]!.pos, text: now[b]!.pos, length: was[a]!.size });
  };
  const keyOf = ({ node }: Leaf): string => `${node.nodeSize} ${node.textContent}`;
  let [from, newFrom] = [0, 0];
  for (const [to, newTo] of [...align(old.map(keyOf), next.map(keyOf)), [old.length, next.length] as const]) {
    keepWords(old.slice(from, to), next.slice(newFrom, newTo));
    const leaf = old[to];
    if (leaf !== undefined)
      kept.push({ shown: leaf.pos, text: next[newTo]!.pos, length: leaf.node.nodeSize });
    [from, newFrom] = [to + 1, newTo + 1];
  }
  return mergeAdjacent(kept);
}

function tokensOf({ node, pos }: Leaf): Token[] {
  if (node.isLeaf) return [{ key: "<leaf>", pos, size: 1 }];
  const tokens: Token[] = [{ key: "<start>", pos, size: 1 }];
  node.forEach((child, offset) => {
    const start = pos + 1 + offset;
    if (child.text === undefined)
      tokens.push({ key: object + child.nodeSize, pos: start, size: child.nodeSize });
    else
      for (const { 0: key, index } of child.text.matchAll(/[\p{L}\p{N}]+|./gsu))
        tokens.push({ key, pos: start + index, size: key.length });
  });
  tokens.push({ key: "<end>", pos: pos + node.nodeSize - 1, size: 1 });
  return tokens;
}
