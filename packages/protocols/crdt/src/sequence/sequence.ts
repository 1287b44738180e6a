import { FugueTree } from "./fugue/fugue-tree.ts";
import type { Element } from "./fugue/siblings.ts";
import { INSERT_LEFT, INSERT_RIGHT, type Kind, Log, REMOVE_BACKWARD, REMOVE_FORWARD, ROOT } from "./log.ts";
import { OpenEdit } from "./open-edit.ts";
import type { Replicas } from "./replicas.ts";
import { SpanTree } from "./spans/span-tree.ts";

/** Observes visible changes. During each call, the tree's cursor is at the change. */
export interface SequenceObserver {
  /** Called with the cursor right after the new elements. */
  inserted(replica: number, seq: number, size: number): void;
  /** Called before the removal, with the cursor right before the elements. The observer must leave the cursor there. */
  removing(replica: number, seq: number, size: number): void;
  /** Hidden elements were inserted. */
  insertedHidden?(replica: number, seq: number, size: number): void;
  /** Called before the removal of elements that are already hidden. */
  removingHidden?(replica: number, seq: number, size: number): void;
  /** Called after an update has been applied completely. All elements that its content refers to are then known. */
  committed?(): void;
}

/**
 * The order of a replicated sequence: Fugue (Weidner and Kleppmann, "The Art of the Fugue", 2023, section 4).
 *
 * Fugue's tree defines the position of each element. The document is the in-order traversal of this tree: left children, the
 * element, right children, with siblings sorted by replica id. The span tree stores the traversal itself, so finding a position
 * costs O(log n), and Fugue's tree is needed only to find the positions of concurrent insertions.
 */
export class Sequence {
  readonly replicas: Replicas;
  /** The local edit that can still be continued. The getters of the tree and the log first apply this edit. */
  readonly open: OpenEdit = new OpenEdit();

  /** The result of `parentAt`. */
  parentReplica: number = ROOT;
  parentSeq = 0;
  parentKind: Kind = INSERT_RIGHT;

  readonly #tree = new SpanTree();
  readonly #log = new Log();
  #observer: SequenceObserver | undefined;
  readonly #fugue: FugueTree;
  readonly #next: Element = { replica: 0, seq: 0 };
  readonly #self: Element = { replica: 0, seq: 0 };
  readonly #pieces: number[] = [];
  /** The index right after the last insertion; -1 if unknown. */
  #caret = -1;

  constructor(replicas: Replicas) {
    this.replicas = replicas;
    this.#fugue = new FugueTree(this.#log, replicas);
  }

  get tree(): SpanTree {
    if (this.open.size > 0) this.#closeOpenEdit();
    return this.#tree;
  }

  get log(): Log {
    if (this.open.size > 0) this.#closeOpenEdit();
    return this.#log;
  }

  get observer(): SequenceObserver | undefined {
    return this.#observer;
  }

  /** Apply the open edit first, so that it is not reported to the new observer. */
  set observer(observer: SequenceObserver | undefined) {
    if (this.open.size > 0) this.#closeOpenEdit();
    this.#observer = observer;
  }

  get length(): number {
    return this.#tree.length + this.open.growth;
  }

  /**
   * Finds the parent for an insertion at a visible index and moves the cursor there. By Fugue's rule, the new element becomes a
   * right child of the element on its left if that element has no right child yet. Otherwise, it becomes a left child of the
   * next element, even if the next element was removed (section 4.1, Algorithm 1, `insert`).
   */
  parentAt(index: number): void {
    const { tree } = this;
    tree.seekAfter(index);
    if (index > 0) this.#parentBehind();
    else if (tree.isEmpty) this.#setParent(ROOT, 0, INSERT_RIGHT);
    else this.#setParent(tree.replica, tree.seq, INSERT_LEFT);
  }

  /** Finds the parent for an insertion right after the element before the cursor. Does not move the cursor. */
  #parentBehind(): void {
    const tree = this.#tree;
    const { leaf, slot, offset, replica } = tree;
    const seq = tree.seq + offset - 1;
    const isLast = !tree.toNext();
    const nextReplica = tree.replica;
    const nextSeq = tree.seq + tree.offset;
    if (isLast || !this.#fugue.hasRightChild(replica, seq, nextReplica, nextSeq))
      this.#setParent(replica, seq, INSERT_RIGHT);
    else this.#setParent(nextReplica, nextSeq, INSERT_LEFT);
    tree.leaf = leaf;
    tree.slot = slot;
    tree.offset = offset;
  }

  /** The visible index of a known element; undefined if it is hidden. O(log n). */
  indexOf(replica: number, seq: number): number | undefined {
    const { tree } = this;
    tree.seekElement(replica, seq);
    return tree.removed ? undefined : tree.index();
  }

  /** Inserts right after an element, even if it was removed. Indexes cannot distinguish positions between removed elements. */
  insertBehind(replica: number, size: number, refReplica: number, refSeq: number): void {
    const { tree } = this;
    tree.seekElement(refReplica, refSeq);
    tree.offset++;
    this.#parentBehind();
    this.#caret = -1;
    this.#place(replica, size, false);
  }

  /** Inserts at a visible index, as the next operations of `replica`. O(log n). */
  insertAt(replica: number, index: number, size: number): void {
    if (this.open.size > 0) this.#closeOpenEdit();
    if (index === this.#caret && this.#lengthen(replica, size)) return;
    this.parentAt(index);
    this.#caret = index + size;
    this.#place(replica, size, false);
  }

  /**
   * Inserts under a known parent, as the next operations of `replica`. O(log n) plus the depth, in runs, of concurrent
   * insertions at the same position.
   */
  insertUnder(
    replica: number,
    size: number,
    kind: Kind,
    refReplica: number,
    refSeq: number,
    removed: boolean,
  ): void {
    if (this.open.size > 0) this.#closeOpenEdit();
    const chain = kind === INSERT_RIGHT && refReplica === replica && refSeq + 1 === this.#log.next(replica);
    if (chain && !removed && this.#lengthen(replica, size)) return;
    this.#caret = -1;
    this.#self.replica = replica;
    this.#self.seq = this.#log.next(replica);
    this.#seekPlace(kind, refReplica, refSeq);
    this.#setParent(refReplica, refSeq, kind);
    this.#place(replica, size, removed);
  }

  /** Removes `size` visible elements from `index` on. If `backward` is true, the log records them from last to first. */
  removeAt(replica: number, index: number, size: number, backward = false): void {
    const { tree } = this;
    const pieces = this.#pieces;
    let rest = size;
    while (rest > 0) {
      tree.seekBefore(index);
      const piece = Math.min(rest, tree.size - tree.offset);
      const target = tree.replica;
      const seq = tree.seq + tree.offset;
      this.#observer?.removing(target, seq, piece);
      tree.remove(piece);
      if (backward) pieces.push(target, seq, piece);
      else this.#log.remove(replica, piece, REMOVE_FORWARD, target, seq);
      rest -= piece;
    }
    while (pieces.length > 0) {
      const piece = pieces.pop()!;
      const seq = pieces.pop()!;
      this.#log.remove(replica, piece, REMOVE_BACKWARD, pieces.pop()!, seq + piece - 1);
    }
  }

  /** Removes `size` known elements by id, ascending or descending from `refSeq`. Has no effect on elements already removed. */
  removeRun(replica: number, size: number, kind: Kind, refReplica: number, refSeq: number): void {
    this.hide(refReplica, kind === REMOVE_FORWARD ? refSeq : refSeq - size + 1, size);
    this.#log.remove(replica, size, kind, refReplica, refSeq);
  }

  /** Hides elements whose content was already erased when they arrived. The operation that removed them arrives later. */
  hide(refReplica: number, first: number, size: number): void {
    const { tree } = this;
    const end = first + size;
    let seq = first;
    while (seq < end) {
      tree.seekElement(refReplica, seq);
      const piece = Math.min(end - seq, tree.size - tree.offset);
      if (!tree.removed) {
        this.#observer?.removing(refReplica, seq, piece);
        tree.remove(piece);
      } else this.#observer?.removingHidden?.(refReplica, seq, piece);
      seq += piece;
    }
  }

  #closeOpenEdit(): void {
    const { replica, index, size, inserts, backward } = this.open;
    this.open.close();
    if (inserts) this.insertAt(replica, index, size);
    else this.removeAt(replica, index, size, backward);
  }

  /**
   * Fast path for typing. The last inserted element has no child yet, so the next element of the same replica becomes its right
   * child and directly follows it. No lookup is needed.
   */
  #lengthen(replica: number, size: number): boolean {
    const seq = this.#log.next(replica);
    if (!this.#tree.lengthen(replica, seq, size)) return false;
    this.#log.lengthenInsertion(replica, size);
    if (this.#caret >= 0) this.#caret += size;
    this.#observer?.inserted(replica, seq, size);
    return true;
  }

  /** Moves the cursor to the position of `#self` below its parent. */
  #seekPlace(kind: Kind, refReplica: number, refSeq: number): void {
    const tree = this.#tree;
    const next = this.#next;
    let before = true;
    if (kind === INSERT_LEFT) this.#fugue.seekLeftChild(this.#self, refReplica, refSeq, next);
    else before = this.#fugue.seekRightChild(this.#self, refReplica, refSeq, next);
    if (next.replica === ROOT) {
      tree.toStart();
      return;
    }
    tree.seekElement(next.replica, next.seq);
    if (!before) tree.offset++;
  }

  #setParent(replica: number, seq: number, kind: Kind): void {
    this.parentReplica = replica;
    this.parentSeq = seq;
    this.parentKind = kind;
  }

  /** Inserts at the cursor, under the current parent. Updates the log and, unless the insertion extends a run, the tree. */
  #place(replica: number, size: number, removed: boolean): void {
    const { parentKind, parentReplica, parentSeq } = this;
    const seq = this.#log.next(replica);
    this.#tree.insert(replica, seq, size, removed);
    const chained = this.#log.insert(replica, size, parentKind, parentReplica, parentSeq);
    this.#fugue.add(replica, seq, parentKind, parentReplica, parentSeq, chained);
    if (removed) this.#observer?.insertedHidden?.(replica, seq, size);
    else this.#observer?.inserted(replica, seq, size);
  }
}
