import { firstIndex } from "../collections.ts";
import type { Cursor } from "../sequence/cursor.ts";
import { insertedBefore } from "../sequence/history/time-travel.ts";
import type { Sequence } from "../sequence/sequence.ts";
import type { Borders } from "./borders.ts";
import type { Anchor } from "./mark.ts";
import type { RichUnits } from "./rich-units.ts";

/** The anchor at the place of a cursor. */
export function anchorOf({ side, replica, seq }: Cursor): Anchor {
  const element = replica === undefined || seq === undefined ? {} : { element: { replica, seq } };
  return { side: side === "left" ? "after" : "before", ...element };
}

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

/** The sequence number of the element at a position in a replica's content. O(log² n). */
export function seqOf(sequence: Sequence, replica: number, at: number): number {
  return firstIndex(0, sequence.log.next(replica), (seq) => insertedBefore(sequence, replica, seq + 1) > at);
}

/**
 * The last removed element between an index and the next visible character that has an anchor right after it, if any. There is
 * none behind the last insertion of the replica `self`: others' concurrent text could otherwise land inside the word being typed.
 */
export function borderAt(
  sequence: Sequence,
  units: RichUnits,
  borders: Borders,
  index: number,
  self: number | undefined,
): { replica: number; seq: number } | undefined {
  const { tree, replicas, log } = sequence;
  if (tree.isEmpty) return undefined;
  let found: { replica: number; seq: number } | undefined;
  tree.seekAfter(index);
  if (index > 0 && tree.offset < tree.size) return undefined;
  if (index > 0 && tree.replica === self && tree.seq + tree.size === log.next(self)) return undefined;
  if (index > 0 && !tree.nextSpan()) return undefined;
  while (tree.removed) {
    const { replica, seq: from, size } = tree;
    const seq = borders.last(replicas.id(replica), from, from + size);
    if (seq !== undefined) found = { replica, seq };
    // The marks of a replica are adjacent children of the root, and there may be thousands behind the last character.
    if (units.hides(replica, log.contentOf(replica, from)))
      tree.seekElement(replica, seqOf(sequence, replica, units.lastOf[replica]!.at));
    if (!tree.nextSpan()) break;
  }
  return found;
}
