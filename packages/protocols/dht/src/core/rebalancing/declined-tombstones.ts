import type { NodeId } from "@coterie/host";
import type { Entry } from "../../gen/dht.ts";
import type { Omitted } from "../storage/entry-store.ts";

interface Peer {
  readonly acknowledged: WeakSet<Entry>;
  declined?: WeakSet<Entry>;
}

/**
 * The peers that drop tombstones by age, while this node keeps them for room. A peer has declined a tombstone if it has
 * acknowledged it and still lacks it. Comparisons with that peer leave it out, because they would otherwise differ forever.
 */
export class DeclinedTombstones {
  readonly #peers: Map<NodeId, Peer> = new Map();

  /** Records how a peer drops tombstones. It may have restarted with other options. */
  note(node: NodeId, dropsByAge: boolean): void {
    if (!dropsByAge) this.#peers.delete(node);
    else if (!this.#peers.has(node)) this.#peers.set(node, { acknowledged: new WeakSet() });
  }

  keepMembers(members: readonly NodeId[]): void {
    for (const node of this.#peers.keys()) if (!members.includes(node)) this.#peers.delete(node);
  }

  dropsByAge(node: NodeId): boolean {
    return this.#peers.has(node);
  }

  by(node: NodeId): Omitted | undefined {
    return this.#peers.get(node)?.declined;
  }

  acknowledged(node: NodeId, entries: readonly Entry[]): void {
    for (const entry of entries) if (entry.deleted) this.#peers.get(node)?.acknowledged.add(entry);
  }

  /** Records whether a peer's complete copy lacks the entry's key. */
  compared(node: NodeId, entry: Entry, isLacking: boolean): void {
    const peer = this.#peers.get(node);
    if (!peer?.acknowledged.has(entry)) return;
    peer.declined ??= new WeakSet();
    if (isLacking) peer.declined.add(entry);
    else peer.declined.delete(entry);
  }

  /** Whether one of the peers still keeps the tombstone, and would send it again if this node dropped it. */
  isKeptBy(nodes: readonly NodeId[], entry: Entry): boolean {
    return nodes.some((node) => this.dropsByAge(node) && !this.by(node)?.has(entry));
  }
}
