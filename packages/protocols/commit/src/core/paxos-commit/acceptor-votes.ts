import { setLimited } from "../maps.ts";
import { type Site, siteKey, type TransactionId } from "../transaction-id.ts";

/**
 * The votes that an acceptor of Paxos Commit has received. Gray and Lamport (2006) run one instance of consensus for each vote.
 * This acceptor waits until it has all votes, and then stores and reports them together.
 *
 * The votes are kept only in memory. Losing them in a crash is harmless, because the acceptor has not accepted them yet.
 */
export class AcceptorVotes {
  readonly #votes: Map<TransactionId, { readonly voters: Set<string>; hasChanges: boolean }> = new Map();
  readonly #max: number;

  constructor(max: number) {
    this.#max = max;
  }

  /** Adds a vote. Returns true once all participants have voted and at least one has something to commit. */
  add(id: TransactionId, voter: Site, participants: readonly Site[], readOnly: boolean): boolean {
    const votes = this.#votes.get(id) ?? { voters: new Set<string>(), hasChanges: false };
    setLimited(this.#votes, id, votes, this.#max);
    votes.voters.add(siteKey(voter));
    votes.hasChanges ||= !readOnly;
    return votes.hasChanges && participants.every((site) => votes.voters.has(siteKey(site)));
  }

  delete(id: TransactionId): void {
    this.#votes.delete(id);
  }
}
