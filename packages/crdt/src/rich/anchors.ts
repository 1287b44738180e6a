import type { Sequence } from "../sequence/sequence.ts";
import type { Anchor } from "./mark.ts";
import type { RichUnits } from "./rich-units.ts";

/** The anchor right before the character at an index. At the end of the text, the anchor has no character. */
export function rightBefore(sequence: Sequence, index: number): Anchor {
  return { side: "before", ...elementAt(sequence, index) };
}

/** The anchor right after the character before an index. At the start of the text, the anchor has no character. */
export function rightBehind(sequence: Sequence, index: number): Anchor {
  return { side: "after", ...elementAt(sequence, index - 1) };
}

function elementAt(sequence: Sequence, index: number): Pick<Anchor, "element"> {
  if (index < 0 || index >= sequence.length) return {};
  const { tree, replicas } = sequence;
  tree.seekBefore(index);
  return { element: { replica: replicas.id(tree.replica), seq: tree.seq + tree.offset } };
}

/**
 * The last removed element between an index and the next visible character that has an anchor right after it, if any. There is
 * none behind the last insertion of the replica `self`: others' concurrent text could otherwise land inside the word being typed.
 */
export function borderAt(
  { tree, replicas, log }: Sequence,
  units: RichUnits,
  index: number,
  self: number,
): { replica: number; seq: number } | undefined {
  if (tree.isEmpty) return undefined;
  let found: { replica: number; seq: number } | undefined;
  tree.seekAfter(index);
  if (index > 0 && tree.offset < tree.size) return undefined;
  if (index > 0 && tree.replica === self && tree.seq + tree.size === log.next(self)) return undefined;
  if (index > 0 && !tree.nextSpan()) return undefined;
  while (tree.removed) {
    const { replica, seq: from, size } = tree;
    const seq = units.borderAfter(replicas.id(replica), from, from + size);
    if (seq !== undefined) found = { replica, seq };
    if (!tree.nextSpan()) break;
  }
  return found;
}
