import type { NodeId } from "@coterie/host";
import { listOf, type Peers } from "../peers.ts";

/** A node's links in the broadcast tree: eager links carry items, lazy ones announce them. */
export class TreeLinks {
  readonly #self: NodeId;
  readonly #neighbours: Peers;
  readonly eager: Set<NodeId> = new Set();
  readonly lazy: Set<NodeId> = new Set();

  constructor(self: NodeId, neighbours: Peers) {
    this.#self = self;
    this.#neighbours = neighbours;
  }

  /** Applies overlay changes. Links to new neighbours start as eager. */
  refresh(): void {
    const now = new Set(listOf(this.#neighbours));
    now.delete(this.#self);
    for (const links of [this.eager, this.lazy]) for (const id of links) if (!now.has(id)) links.delete(id);
    for (const id of now) if (!this.lazy.has(id)) this.eager.add(id);
  }

  /** Adds the link to the tree. Nodes that are not neighbours are ignored. */
  makeEager(id: NodeId): void {
    if (this.lazy.delete(id)) this.eager.add(id);
  }

  makeLazy(id: NodeId): void {
    if (this.eager.delete(id)) this.lazy.add(id);
  }
}
