import { deleteOldest } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

const intervalsMax = 64;
const peersMax = 20_000;

interface Pause {
  /** The peer's opening. After a restart, the peer may end the doubts. */
  readonly opening: number;
  readonly intervals: number;
  readonly endsAt: number;
}

/** Each sync lists all doubted values again. So a pause follows a sync with doubts, and doubles while that peer's syncs have them. */
export class DoubtPauses {
  readonly #intervalMs: number;
  readonly #pauses: Map<NodeId, Pause> = new Map();

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** The peers with which this node starts no sync for now. */
  pausedAt(now: number): ReadonlySet<NodeId> {
    const paused = new Set<NodeId>();
    for (const [peer, { endsAt }] of this.#pauses) if (now < endsAt) paused.add(peer);
    return paused;
  }

  /** Call when a peer has sent a request. */
  asked(peer: NodeId, opening: number): void {
    if (this.#pauses.get(peer)?.opening !== opening) this.#pauses.delete(peer);
  }

  /** Call when a sync that this node has started is complete. */
  completed(peer: NodeId, opening: number, hasDoubts: boolean, now: number): void {
    const intervals = Math.min(2 * (this.#pauses.get(peer)?.intervals ?? 1), intervalsMax);
    this.#pauses.delete(peer);
    if (hasDoubts) this.#pauses.set(peer, { opening, intervals, endsAt: now + intervals * this.#intervalMs });
    if (this.#pauses.size > peersMax) deleteOldest(this.#pauses);
  }
}
