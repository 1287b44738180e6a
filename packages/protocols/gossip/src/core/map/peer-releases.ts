import type { NodeId } from "@coterie/host";
import { deleteOldest } from "@coterie/node-kit";

const peersMax = 20_000;

/**
 * Remembers which peers retire tombstones in syncs. Up to release 1.1.0, a node does so only in its own sweeps, and accepts dropped
 * tombstones again. While such a peer takes part, all nodes do the same. Otherwise their trees would differ from its tree for longer.
 */
export class PeerReleases {
  readonly #silenceMs: number;
  /** The peers of those releases and when they were last heard, oldest first. */
  readonly #old: Map<NodeId, number> = new Map();
  readonly #current: Set<NodeId> = new Set();

  /** An old peer no longer counts after it has been silent for `silenceMs`. */
  constructor(silenceMs: number) {
    this.#silenceMs = silenceMs;
  }

  knows(peer: NodeId): boolean {
    return this.#current.has(peer) || this.#old.has(peer);
  }

  learn(peer: NodeId, retires: boolean, now: number): void {
    this.#old.delete(peer);
    this.#current.delete(peer);
    if (retires) this.#current.add(peer);
    else this.#old.set(peer, now);
    if (this.#current.size > peersMax) deleteOldest(this.#current);
    if (this.#old.size > peersMax) deleteOldest(this.#old);
  }

  /** Call for each message of a peer. */
  heard(peer: NodeId, now: number): void {
    if (this.#old.delete(peer)) this.#old.set(peer, now);
  }

  allRetire(now: number): boolean {
    for (const [peer, heardAt] of this.#old) {
      if (now - heardAt < this.#silenceMs) return false;
      this.#old.delete(peer);
    }
    return true;
  }
}
