import { deleteOldest } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

interface Penalty {
  readonly points: number;
  readonly at: number;
}

/** Maximum number of members whose penalties are kept. */
const remembered = 1_024;

/**
 * Dampens flapping members, as routers dampen flapping routes (RFC 2439). Each return from the dead adds a point, and the
 * points halve in every half-life. A member with more than `max` points is held back until it has half of `max` or less.
 */
export class FlapDamping {
  readonly #max: number;
  readonly #halfLifeMs: number;
  readonly #penalties = new Map<NodeId, Penalty>();

  constructor(max: number, halfLifeMs: number) {
    this.#max = max;
    this.#halfLifeMs = halfLifeMs;
  }

  /** Counts a return from the dead. Returns the time until which the member is held back; `now` or earlier if it is not. */
  returned(id: NodeId, now: number): number {
    const points = this.#points(id, now) + 1;
    this.#penalties.delete(id);
    this.#penalties.set(id, { points, at: now });
    if (this.#penalties.size > remembered) deleteOldest(this.#penalties);
    if (points <= this.#max) return now;
    return now + this.#halfLifeMs * Math.log2(points / (this.#max / 2));
  }

  #points(id: NodeId, now: number): number {
    const penalty = this.#penalties.get(id);
    return penalty === undefined ? 0 : penalty.points * 2 ** ((penalty.at - now) / this.#halfLifeMs);
  }
}
