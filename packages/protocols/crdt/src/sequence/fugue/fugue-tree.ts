import { firstAtLeast, getOrCreate } from "../../collections.ts";
import { INSERT_LEFT, INSERT_RIGHT, type Kind, type Log, ROOT } from "../log.ts";
import type { Replicas } from "../replicas.ts";
import { Children, LEFT, RIGHT } from "./children.ts";
import type { Element } from "./siblings.ts";

/**
 * The part of Fugue's tree that connects runs. Within a run of insertions, each element is the right child of the previous
 * element, so only the relations between runs are stored. The tree is built from the log on demand. It is not needed while a
 * single writer types or positions are replayed, because the order of the elements is then sufficient.
 */
export class FugueTree {
  readonly #log: Log;
  readonly #replicas: Replicas;
  #table: Children | undefined;
  /** For each run, the sorted elements with right children other than the next element of the run. */
  #branches: Map<number, number[]> | undefined;

  constructor(log: Log, replicas: Replicas) {
    this.#log = log;
    this.#replicas = replicas;
  }

  get #children(): Children {
    return this.#table ?? this.#findChildren();
  }

  /**
   * Whether an element has a right child; `nextReplica` and `nextSeq` identify the next element. If all insertions so far were
   * by position, a next element with a higher number was inserted right after this element, as its right child.
   */
  hasRightChild(replica: number, seq: number, nextReplica: number, nextSeq: number): boolean {
    if (this.#table === undefined && nextReplica === replica) return nextSeq > seq;
    return this.#isInsideRun(replica, seq) || this.#children.has(replica, seq, RIGHT);
  }

  /** Adds operations that were just logged; `chained` means that they extended a run. */
  add(replica: number, seq: number, kind: Kind, refReplica: number, refSeq: number, chained: boolean): void {
    if (this.#table === undefined) return;
    if (!chained) this.#hang(replica, seq, kind, refReplica, refSeq);
    // The former end of the run has right children. It is now inside the run, so record it as a branch.
    else if (this.#table.has(refReplica, refSeq, RIGHT)) this.#addBranch(refReplica, refSeq);
  }

  /**
   * Finds the position of a new right child. If the new child has a next sibling, returns true, and `next` is the first element
   * of that sibling's subtree. Otherwise returns false, and `next` is the element right before the new child.
   */
  seekRightChild(self: Element, refReplica: number, refSeq: number, next: Element): boolean {
    const isFirst =
      this.#log.continues(self.replica, refReplica, refSeq) && !this.#children.has(refReplica, refSeq, RIGHT);
    if (!isFirst && this.#nextRightChild(self, refReplica, refSeq, next)) {
      this.#toLeftmost(next);
      return true;
    }
    next.replica = refReplica;
    next.seq = refSeq;
    if (!isFirst) this.#toRightmost(next);
    return false;
  }

  /** Finds the element before which a new left child must be inserted. */
  seekLeftChild(self: Element, refReplica: number, refSeq: number, next: Element): void {
    if (this.#children.after(refReplica, refSeq, LEFT, self, next)) this.#toLeftmost(next);
    else {
      next.replica = refReplica;
      next.seq = refSeq;
    }
  }

  /** Finds the right child after `self`, which may be the next element of the run. */
  #nextRightChild(self: Element, refReplica: number, refSeq: number, next: Element): boolean {
    const children = this.#children;
    const found = children.after(refReplica, refSeq, RIGHT, self, next);
    if (refReplica === ROOT || !this.#isInsideRun(refReplica, refSeq)) return found;
    const chain = { replica: refReplica, seq: refSeq + 1 };
    if (children.order(self, chain) >= 0 || (found && children.order(next, chain) < 0)) return found;
    next.replica = chain.replica;
    next.seq = chain.seq;
    return true;
  }

  /** Moves to the first element of the subtree. */
  #toLeftmost(element: Element): void {
    while (this.#children.find("first", element.replica, element.seq, LEFT, element));
  }

  /** Moves to the last element of the subtree, one run at a time. */
  #toRightmost(element: Element): void {
    do {
      if (element.replica !== ROOT) this.#toEndOfChain(element);
    } while (this.#children.find("last", element.replica, element.seq, RIGHT, element));
  }

  /** Moves along the run for as long as the next element of the run is the last right child. */
  #toEndOfChain(element: Element): void {
    const run = this.#log.runOf(element.replica, element.seq);
    const end = this.#log.last(run);
    const branches = this.#branches?.get(run);
    if (branches !== undefined) {
      const child = { replica: 0, seq: 0 };
      for (let at = firstAtLeast(branches, element.seq); at < branches.length; at++) {
        const seq = branches[at]!;
        this.#children.find("last", element.replica, seq, RIGHT, child);
        if (this.#children.order(child, { replica: element.replica, seq: seq + 1 }) < 0) continue;
        element.seq = seq;
        return;
      }
    }
    element.seq = end;
  }

  #isInsideRun(replica: number, seq: number): boolean {
    return seq < this.#log.last(this.#log.runOf(replica, seq));
  }

  #findChildren(): Children {
    const log = this.#log;
    this.#table = new Children(this.#replicas);
    log.eachRun((replica, run) => {
      const kind = log.kind(run);
      if (kind <= INSERT_LEFT) this.#hang(replica, log.seq(run), kind, log.refReplica(run), log.refSeq(run));
    });
    return this.#table;
  }

  /** Adds the first element of a run to the tree. */
  #hang(replica: number, seq: number, kind: Kind, refReplica: number, refSeq: number): void {
    this.#children.add(refReplica, refSeq, kind === INSERT_RIGHT ? RIGHT : LEFT, replica, seq);
    if (kind === INSERT_RIGHT && refReplica !== ROOT && this.#isInsideRun(refReplica, refSeq))
      this.#addBranch(refReplica, refSeq);
  }

  #addBranch(replica: number, seq: number): void {
    this.#branches ??= new Map();
    const branches = getOrCreate(this.#branches, this.#log.runOf(replica, seq), () => []);
    const at = firstAtLeast(branches, seq);
    if (branches[at] !== seq) branches.splice(at, 0, seq);
  }
}
