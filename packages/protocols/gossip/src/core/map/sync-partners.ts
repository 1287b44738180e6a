import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { MapSettings } from "../../options.ts";
import { listOf, type Peers, samplePeers } from "../peers.ts";

export interface SyncPartnersOptions extends Pick<MapSettings<never>, "peers" | "mode"> {
  readonly id: NodeId;
  readonly random: Random;
  /** The peers to which the host keeps lasting links. Empty unless `peers` are exactly the host's live members. */
  readonly neighbors?: (peers: Peers) => readonly NodeId[];
}

/** After this many syncs with neighbors, one is with any peer. So every two nodes still meet, whatever their member lists are. */
const neighborSyncsMax = 31;
/** Neighbors with the same interval send a request within this many syncs. Much slower ones would hardly pass a write on. */
const unaskedSyncsMax = 8;

/**
 * Chooses the peer of each sync. In a large cluster, a random peer needs two new connections, so a node takes its neighbors in
 * turn if it can. A neighbor may be unreachable, full, or without this map. So after a sync that has failed, the node draws
 * from all peers until one succeeds.
 */
export class SyncPartners {
  readonly #options: SyncPartnersOptions;
  #prefersNeighbors: boolean | undefined;
  #hasSucceeded = false;
  #turn = 0;
  /** Syncs with neighbors since the last draw from all peers. */
  #neighborSyncs = 0;
  /** Syncs since the last request of a peer. */
  #unaskedSyncs = 0;

  constructor(options: SyncPartnersOptions) {
    this.#options = options;
  }

  /** Whether the node could use neighbors at its last choice. A peer's request may arrive before the first choice. */
  get prefersNeighbors(): boolean {
    this.#prefersNeighbors ??= this.#neighbors(this.#options.peers).length > 0;
    return this.#prefersNeighbors;
  }

  /** Returns none of the `paused` peers. */
  next(paused: ReadonlySet<NodeId>): NodeId | undefined {
    const { id, random } = this.#options;
    const peers = listOf(this.#options.peers);
    const neighbors = this.#neighbors(peers);
    this.#prefersNeighbors = neighbors.length > 0;
    const isAsked = this.#unaskedSyncs++ < unaskedSyncsMax;
    const isNeighborsTurn = isAsked && this.#hasSucceeded && this.#neighborSyncs < neighborSyncsMax;
    this.#hasSucceeded = false;
    if (this.#prefersNeighbors && isNeighborsTurn) {
      this.#neighborSyncs++;
      const neighbor = neighbors[this.#turn++ % neighbors.length]!;
      if (!paused.has(neighbor)) return neighbor;
    }
    this.#neighborSyncs = 0;
    const others = paused.size > 0 ? peers.filter((peer) => !paused.has(peer)) : peers;
    return samplePeers(others, 1, id, random)[0];
  }

  /** Call when a peer has sent a request. */
  asked(): void {
    this.#unaskedSyncs = 0;
  }

  /** Call when a sync has compared everything, and neither node is known to lack entries. */
  succeeded(): void {
    this.#hasSucceeded = true;
  }

  #neighbors(peers: Peers): readonly NodeId[] {
    const { mode, neighbors } = this.#options;
    return mode === "push-pull" ? (neighbors?.(peers) ?? []) : [];
  }
}
