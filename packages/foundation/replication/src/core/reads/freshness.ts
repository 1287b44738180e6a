import type { NodeId } from "@coterie/ports";
import type { Heartbeat, HeartbeatResponse } from "../../gen/leader.ts";

/** Everything that any member committed before `at` (on this node's clock) is at or before `index`. */
interface Fact {
  readonly at: number;
  readonly index: number;
}

/** A follower's stamp, and the leader's commit index when the stamp arrived. Valid once a quorum has confirmed the round. */
interface Stamped {
  readonly stamp: number;
  readonly index: number;
  readonly round: number;
}

/** A leader's progress when a stamp arrives. */
interface LeaderProgress {
  readonly commit: number;
  readonly termStart: number;
  readonly reads: { readonly round: number };
}

/** How many facts and stamps are kept. Older facts would only help a member whose state is too old anyway. */
const keptMax = 32;

/**
 * Determines how stale a member's state can be, for reads with bounded staleness. Clocks of different nodes are never compared.
 *
 * A follower puts a stamp on each heartbeat response and remembers the time. The leader notes its commit index when the stamp
 * arrives. Once a quorum has responded to a later round, no other leader can have committed anything before the stamp arrived
 * (thesis §6.4). So this index covers everything that was committed when the follower sent the stamp. The next heartbeat
 * returns both to the follower. Delays, pauses and later leaders cannot make this fact wrong.
 */
export class Freshness {
  /** Ordered by time, with rising indexes. */
  #facts: Fact[] = [];
  #stamps: { readonly stamp: number; readonly at: number }[] = [];
  #nextStamp: number;
  /** On a leader: stamps whose round is not confirmed yet, and the latest confirmed stamps. */
  readonly #waiting: Map<NodeId, Stamped> = new Map();
  readonly #confirmed: Map<NodeId, Stamped> = new Map();

  /** Stamps from an earlier process must not be reused, because that process's clock had a different origin. */
  constructor(firstStamp: number) {
    this.#nextStamp = firstStamp;
  }

  /** The time on this node's clock up to which the state at `applied` includes everything committed. */
  at(applied: number): number {
    while (this.#facts.length > 1 && this.#facts[1]!.index <= applied) this.#facts.shift();
    const fact = this.#facts[0];
    return fact !== undefined && fact.index <= applied ? fact.at : Number.NEGATIVE_INFINITY;
  }

  learn(at: number, index: number): void {
    if (this.#facts.some((fact) => fact.at >= at && fact.index <= index)) return;
    this.#facts = this.#facts.filter((fact) => fact.at > at || fact.index < index);
    if (this.#facts.length >= keptMax) this.#facts.pop();
    const behind = this.#facts.findIndex((fact) => fact.at > at);
    this.#facts.splice(behind < 0 ? this.#facts.length : behind, 0, { at, index });
  }

  /** The stamp for a heartbeat response. */
  stamp(now: number): number {
    const stamp = this.#nextStamp++;
    this.#stamps.push({ stamp, at: now });
    if (this.#stamps.length > keptMax) this.#stamps.shift();
    return stamp;
  }

  /** Called when a heartbeat has returned a stamp. */
  returned({ freshStamp, freshIndex }: Heartbeat): void {
    if (freshStamp === undefined || freshIndex === undefined) return;
    const given = this.#stamps.find(({ stamp }) => stamp === freshStamp);
    if (given !== undefined) this.learn(given.at, freshIndex);
  }

  becomeLeader(): void {
    this.#waiting.clear();
    this.#confirmed.clear();
  }

  /**
   * Called when the leader has received a stamp. The next round proves the current commit index. If another stamp from this
   * follower is already waiting, that stamp is kept, because it will be confirmed sooner.
   */
  received(
    { commit, termStart, reads }: LeaderProgress,
    from: NodeId,
    { stamp }: Pick<HeartbeatResponse, "stamp">,
  ): void {
    if (stamp === undefined || commit < termStart || this.#waiting.has(from)) return;
    this.#waiting.set(from, { stamp, index: commit, round: reads.round + 1 });
  }

  /** Called when a quorum has responded to this round. */
  confirmed(round: number): void {
    for (const [peer, stamped] of this.#waiting) {
      if (stamped.round > round) continue;
      this.#confirmed.set(peer, stamped);
      this.#waiting.delete(peer);
    }
  }

  /** The stamp and index that a heartbeat returns to a follower. */
  for(peer: NodeId): Pick<Heartbeat, "freshStamp" | "freshIndex"> {
    const confirmed = this.#confirmed.get(peer);
    return confirmed ? { freshStamp: confirmed.stamp, freshIndex: confirmed.index } : {};
  }
}
