import { deleteOldest } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { listOf, type Peers } from "../peers.ts";

/** The name of the tree that all senders may use. Any other tree has the id of its only sender. */
export const sharedTree = "";
/** Beyond this many trees, the least recently used one is dropped. Its next item then goes to all neighbours. */
const treesMax = 2_048;

/** A node's links in the broadcast trees: eager links carry items, lazy ones announce them. All links begin as eager. */
export class TreeLinks {
  readonly #self: NodeId;
  readonly #peers: Peers;
  neighbours: ReadonlySet<NodeId> = new Set();
  readonly #shared: Set<NodeId> = new Set();
  /** The lazy links in the senders' own trees. */
  readonly #own: Map<NodeId, Set<NodeId>> = new Map();

  constructor(self: NodeId, neighbours: Peers) {
    this.#self = self;
    this.#peers = neighbours;
  }

  /** Applies overlay changes. A neighbour that leaves and returns is eager again. */
  refresh(): void {
    const now = new Set(listOf(this.#peers));
    now.delete(this.#self);
    for (const id of this.neighbours)
      if (!now.has(id)) for (const lazy of [this.#shared, ...this.#own.values()]) lazy.delete(id);
    this.neighbours = now;
  }

  lazyIn(tree: string): Set<NodeId> {
    if (tree === sharedTree) return this.#shared;
    const lazy = this.#own.get(tree) ?? new Set();
    if (!this.#own.delete(tree) && this.#own.size >= treesMax) deleteOldest(this.#own);
    this.#own.set(tree, lazy);
    return lazy;
  }

  makeEager(id: NodeId, tree: string): void {
    this.lazyIn(tree).delete(id);
  }

  /** Nodes that are not neighbours are ignored. */
  makeLazy(id: NodeId, tree: string): void {
    if (this.neighbours.has(id)) this.lazyIn(tree).add(id);
  }
}
