import { firstIndex } from "../../collections.ts";
import type { Sequence } from "../sequence.ts";

export interface ElementPosition {
  /** The number of preceding elements, including removed elements. */
  readonly place: number;
  /** The number of preceding visible elements. */
  readonly rank: number;
  readonly visible: boolean;
}

/** Consecutive elements of a replica at a version, with the position of the first. */
export interface Span extends ElementPosition {
  readonly replica: number;
  readonly seq: number;
  readonly size: number;
}

/** All elements that existed at a version, in order, with their positions. O(elements). */
export class ElementsAt {
  readonly inOrder: readonly Span[];
  /** The number of visible elements. */
  readonly count: number;
  readonly #byReplica: Span[][] = [];

  /** For each replica, `seen` contains the number of its operations in the version. */
  constructor(
    { tree, replicas }: Sequence,
    seen: readonly number[],
    isVisible: (replica: number, seq: number) => boolean,
  ) {
    const spans: Span[] = [];
    let [place, rank] = [0, 0];
    for (let replica = 0; replica < replicas.size; replica++) this.#byReplica.push([]);
    if (!tree.isEmpty) {
      tree.toStart();
      do {
        const { replica, seq: first } = tree;
        const end = Math.min(first + tree.size, seen[replica]!);
        for (let seq = first; seq < end;) {
          const visible = isVisible(replica, seq);
          let size = 1;
          while (seq + size < end && isVisible(replica, seq + size) === visible) size++;
          const span = { replica, seq, size, place, rank, visible };
          spans.push(span);
          this.#byReplica[replica]!.push(span);
          place += size;
          if (visible) rank += size;
          seq += size;
        }
      } while (tree.nextSpan());
    }
    for (const own of this.#byReplica) own.sort((a, b) => a.seq - b.seq);
    this.inOrder = spans;
    this.count = rank;
  }

  /** The position of an element that existed at the version. O(log n). */
  of(replica: number, seq: number): ElementPosition {
    return this.find(replica, seq)!;
  }

  /** The position of an element; undefined if the element did not exist at the version. O(log n). */
  find(replica: number, seq: number): ElementPosition | undefined {
    const spans = this.#byReplica[replica];
    if (spans === undefined || spans.length === 0) return undefined;
    const at = firstIndex(1, spans.length, (at) => spans[at]!.seq > seq) - 1;
    const { place, rank, visible, seq: first, size } = spans[at]!;
    if (seq < first || seq >= first + size) return undefined;
    return { place: place + seq - first, rank: visible ? rank + seq - first : rank, visible };
  }
}
