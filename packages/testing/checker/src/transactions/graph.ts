import type { Key, Value } from "./transaction.ts";

/**
 * Why one transaction comes before another (Adya 1999): it wrote the previous version (ww), it wrote the version that the other read
 * (wr), it read the version that the other overwrote (rw, an anti-dependency), or it ended before the other began (rt, real time).
 */
export type Dependency = "ww" | "wr" | "rw" | "rt";

export interface Edge {
  readonly from: number;
  readonly to: number;
  readonly kind: Dependency;
  readonly key?: Key | undefined;
  /** The previous version, which was overwritten or read. Null for the initial state. */
  readonly before?: Value | null | undefined;
  /** The version written by the later transaction, or read by it in a wr edge. */
  readonly after?: Value | undefined;
  /**
   * For an rw edge: whether the reader also wrote the key. Then the reader's write came before the other write (as in ww), or
   * the other write came between the reader's read and write (G-single). In both cases, the edge does not count as one of the
   * adjacent rw edges that snapshot isolation allows.
   */
  readonly overwrote?: boolean | undefined;
}

/** Whether an edge is an anti-dependency that snapshot isolation allows in a cycle next to another one. */
export function isAntiDependency(edge: Edge): boolean {
  return edge.kind === "rw" && edge.overwrote !== true;
}

/**
 * The dependencies between transactions. Nodes are the indexes of transactions, followed by *junctions*: if all of m transactions precede
 * all of n others, a junction with m incoming and n outgoing edges replaces m * n edges.
 */
export class DependencyGraph {
  readonly transactions: number;
  /** The outgoing edges of each node. */
  readonly out: Edge[][] = [];
  edges = 0;
  readonly #present: Uint8Array;

  constructor(transactions: number) {
    this.transactions = transactions;
    this.#present = new Uint8Array(transactions);
    for (let node = 0; node < transactions; node++) this.out.push([]);
  }

  /** Adds a transaction that is known to have committed. */
  admit(transaction: number): void {
    this.#present[transaction] = 1;
  }

  /** Whether a transaction is known to have committed. */
  has(transaction: number): boolean {
    return this.#present[transaction] === 1;
  }

  junction(): number {
    return this.out.push([]) - 1;
  }

  /** Adds an edge. Ignores edges from a transaction to itself, and edges of transactions that were not admitted. */
  add(edge: Edge): void {
    const { from, to } = edge;
    if (from === to || this.#absent(from) || this.#absent(to)) return;
    this.out[from]!.push(edge);
    this.edges++;
  }

  #absent(node: number): boolean {
    return node < this.transactions && this.#present[node] === 0;
  }
}
