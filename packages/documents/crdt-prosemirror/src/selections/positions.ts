import type { Leaf } from "../blocks/block-text.ts";
import { mapIndex } from "../matches.ts";
import type { RenderedDocument } from "../reading/document-reader.ts";

/** Converts an editor position to a number of characters in a block. An inline node is one character, whatever its size. */
function offsetIn({ node, pos: start }: Leaf, pos: number): number {
  let [left, offset] = [pos - start - 1, 0];
  for (const child of node.inlineContent ? node.content.content : []) {
    if (left < child.nodeSize) return offset + (child.isText ? Math.max(0, left) : 0);
    left -= child.nodeSize;
    offset += child.isText ? child.nodeSize : 1;
  }
  return offset;
}

/** Converts a number of characters in a block to an editor position. */
export function positionIn({ node, pos }: Leaf, offset: number): number {
  if (!node.inlineContent) return pos;
  let [left, at] = [Math.max(0, offset), pos + 1];
  for (const child of node.content.content) {
    const length = child.isText ? child.nodeSize : 1;
    if (left < length) return at + left;
    left -= length;
    at += child.nodeSize;
  }
  return at;
}

/** Converts an editor position to a number of characters, counted from the start of the block `first`. */
export function shownIndexOf(
  { leaves, sources }: Pick<RenderedDocument, "leaves" | "sources">,
  pos: number,
  first: number = 0,
): number {
  let at = 0;
  for (let index = first; index < leaves.length; index++) {
    const leaf = leaves[index]!;
    if (pos < leaf.pos + leaf.node.nodeSize) return at + offsetIn(leaf, pos);
    at += sources[index]!.length;
  }
  return at;
}

/** Converts an editor position to a text index. */
export function textIndexOf(shown: RenderedDocument, pos: number): number {
  return mapIndex("text", shown.matches, shownIndexOf(shown, pos));
}

/** Converts a text index to an editor position. */
export function positionOf({ document, leaves, sources, matches }: RenderedDocument, index: number): number {
  let offset = mapIndex("shown", matches, index);
  for (const [at, leaf] of leaves.entries()) {
    const { length } = sources[at]!;
    if (offset < length || at === leaves.length - 1) return positionIn(leaf, offset);
    offset -= length;
  }
  return document.content.size;
}
