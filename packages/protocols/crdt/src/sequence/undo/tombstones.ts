import type { Element } from "../fugue/siblings.ts";
import type { SpanTree } from "../spans/span-tree.ts";

/** The number of visible elements before an element. */
export function placeOf(tree: SpanTree, { replica, seq }: Readonly<Element>): number {
  tree.seekElement(replica, seq);
  return tree.index();
}

/**
 * Finds the first of some removed elements that have no visible element between them, and the element before it. O(spans between
 * the last visible element and the one that is found).
 */
export function firstRemoved<T extends Readonly<Element>>(
  tree: SpanTree,
  elements: readonly T[],
): readonly [found: T, before: Readonly<Element> | undefined] {
  tree.seekAfter(placeOf(tree, elements[0]!));
  for (let before: Readonly<Element> | undefined; ; tree.nextSpan()) {
    const { replica, seq, size } = tree;
    const inSpan = elements.filter(
      (one) => one.replica === replica && one.seq >= seq && one.seq < seq + size,
    );
    const [found] = inSpan.sort((a, b) => a.seq - b.seq);
    if (found !== undefined) return [found, found.seq > seq ? { replica, seq: found.seq - 1 } : before];
    before = { replica, seq: seq + size - 1 };
  }
}
