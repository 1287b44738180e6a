import type { NodeId } from "@coterie/ports";
import type { KademliaMessage } from "../../gen/dht.ts";
import type { RoutingTable } from "./routing-table.ts";

/** What a node has said about itself in its last message. */
export type Peer = Pick<KademliaMessage, "createdMs" | "leaving">;

/** Nodes outside the routing table matter only to the lookups that they have just answered. */
export const strangersMax = 1_024;

/** Remembers what the contacts have said about themselves, and the other nodes that were heard last. */
export class Peers {
  readonly #table: RoutingTable;
  /** The least recently heard first. */
  readonly #said: Map<NodeId, Peer> = new Map();

  constructor(table: RoutingTable) {
    this.#table = table;
  }

  get(node: NodeId): Peer | undefined {
    return this.#said.get(node);
  }

  set(node: NodeId, peer: Peer): void {
    this.#said.delete(node);
    this.#said.set(node, peer);
    if (this.#said.size <= this.#table.size + strangersMax) return;
    const contacts = new Set(this.#table.contacts.map((contact) => contact.node));
    const strangers = [...this.#said.keys()].filter((other) => !contacts.has(other));
    for (const stranger of strangers.slice(0, -strangersMax / 2)) this.#said.delete(stranger);
  }

  delete(node: NodeId): void {
    this.#said.delete(node);
  }
}
