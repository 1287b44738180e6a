import type { NodeId } from "@coterie/ports";

/** The leader has changed; null while there is none. */
export interface Elected {
  readonly type: "elected";
  readonly leader: NodeId | null;
  readonly term: number;
}

/**
 * The leader that a node follows. If two nodes lead, for example after a partition, the later term wins, and within a term the
 * higher id. So all nodes that hear of both leaders follow the same leader.
 */
export class LeaderState {
  leader: NodeId | null = null;
  /** The term of the current or last leader. It never decreases. */
  term = 0;
  /** The latest term seen. A new leader uses the next term. */
  latest = 0;
  #change: Elected | undefined;

  observeTerm(term: number): void {
    this.latest = Math.max(this.latest, term);
  }

  /** Follows a leader, unless the current leader takes precedence. Returns whether the new leader is followed. */
  follow(leader: NodeId, term: number): boolean {
    this.observeTerm(term);
    if (term < this.term) return false;
    if (term === this.term && this.leader !== null && leader < this.leader) return false;
    if (term !== this.term || leader !== this.leader) this.#set(leader, term);
    return true;
  }

  clearLeader(): void {
    if (this.leader !== null) this.#set(null, this.term);
  }

  #set(leader: NodeId | null, term: number): void {
    this.leader = leader;
    this.term = term;
    this.#change = { type: "elected", leader, term };
  }

  /** Returns the last change of leader since the previous call, if any. */
  takeChange(): readonly Elected[] {
    const change = this.#change;
    this.#change = undefined;
    return change === undefined ? [] : [change];
  }
}
