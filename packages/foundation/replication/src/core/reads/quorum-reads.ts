import { type Members, tally } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";

/** Where a voter's log ended when the voter received a request for reads up to this ticket. */
interface LogEnd {
  readonly ticket: number;
  readonly index: number;
}

/**
 * Linearizable reads without a leader, for use while there is no leader or the leader does not respond (Charapko, Ailijiang and
 * Demirbas, "Linearizable Quorum Reads in Paxos", 2019).
 *
 * Every committed entry is in the log of at least one member of every quorum that can elect a leader. If no log in such a
 * quorum goes beyond this member's commit index, nothing else is committed, and this member may serve the read. If a log is
 * longer, only a leader can tell what is committed, so the read waits for a leader. This also covers membership changes that
 * this member has not learned of, because the entry with the change is in one of those logs.
 */
export class QuorumReads {
  #members: Members | undefined;
  readonly #ends: Map<NodeId, LogEnd> = new Map();

  /** Records where a voter's log ends. Responses to earlier requests still count for earlier reads. */
  note(members: Members, voter: NodeId, end: LogEnd): void {
    if (this.#members !== members) this.#ends.clear();
    this.#members = members;
    if (end.ticket >= (this.#ends.get(voter)?.ticket ?? 0)) this.#ends.set(voter, end);
  }

  /** The ticket up to which reads may be served at the index `commit`; 0 if no read may be served. */
  confirmed(members: Members, commit: number): number {
    const agreeing = [...this.#ends].filter(([, end]) => end.index <= commit);
    const tickets = agreeing.map(([, end]) => end.ticket).sort((a, b) => b - a);
    const isConfirmed = (ticket: number): boolean => {
      const voters = agreeing.filter(([, end]) => end.ticket >= ticket);
      return tally(members, new Map(voters.map(([id]) => [id, true]))) === "won";
    };
    return tickets.find(isConfirmed) ?? 0;
  }
}
