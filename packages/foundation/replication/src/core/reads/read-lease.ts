/** A sole voter gets no responses, so its rounds stay unconfirmed until the next read. */
const roundsMax = 2_048;

/**
 * How long a leader may serve reads without contacting other members (thesis §6.4.1). A quorum that has responded to a
 * heartbeat sent at time t elects no other leader for their shortest election timeout after t. Each member ignores candidates for that long
 * after a heartbeat, and also after a restart.
 *
 * This relies on clocks that run at nearly the same rate, and on a leader's clock that never stops. If the hosts cannot
 * guarantee this, use ReadIndex.
 */
export class Lease {
  /** Heartbeat rounds that no quorum has responded to yet, with their send times, oldest first. */
  #sent: { readonly round: number; readonly at: number }[] = [];
  #from: number = Number.NEGATIVE_INFINITY;
  #revoked = false;
  /** The shortest promise that a follower has reported in this term. */
  #promiseMs: number = Number.POSITIVE_INFINITY;
  /** The latest round that a quorum has responded to. */
  #confirmed = 0;
  /** The latest round for which followers were told that there is no lease. It ends the leases of earlier rounds, too. */
  waivedRound?: number = -1;
  /** With `leasesOnDemand`: rounds that begin before this time take a lease. */
  wantedUntil?: number = Number.NEGATIVE_INFINITY;

  /** A new term begins without a lease. */
  reset(): void {
    this.#sent = [];
    this.#from = Number.NEGATIVE_INFINITY;
    this.#revoked = false;
    this.#promiseMs = Number.POSITIVE_INFINITY;
    this.#confirmed = 0;
    this.waivedRound = -1;
  }

  sent(round: number, at: number): void {
    // Dropping old rounds is safe: a response to one of them only fails to extend the lease.
    if (this.#sent.length >= roundsMax) this.#sent.splice(0, roundsMax / 2);
    this.#sent.push({ round, at });
  }

  /** Called for each answer, before it counts. */
  promised(ms: number): void {
    this.#promiseMs = Math.min(this.#promiseMs, ms);
  }

  /** Called when a quorum has responded to this round or a later one. */
  confirmed(round: number): void {
    let count = 0;
    while (count < this.#sent.length && this.#sent[count]!.round <= round) count++;
    if (count === 0) return;
    this.#from = this.#sent[count - 1]!.at;
    this.#confirmed = this.#sent[count - 1]!.round;
    this.#sent.splice(0, count);
  }

  /** The send time of the latest round that a quorum has responded to. This node led at that time. */
  get confirmedAt(): number {
    return this.#from;
  }

  /**
   * Ends the lease for the rest of the term. A successor was asked to campaign, and followers will vote for that successor
   * whenever the request arrives.
   */
  revoke(): void {
    this.#revoked = true;
  }

  /** When the lease ends on this node's clock. */
  until(electionTimeoutMs: number, clockDriftMax: number): number {
    const loyaltyMs = Math.min(electionTimeoutMs, this.#promiseMs) * (1 - clockDriftMax);
    if (this.#confirmed <= this.waivedRound!) return Number.NEGATIVE_INFINITY;
    return this.#revoked ? Number.NEGATIVE_INFINITY : this.#from + loyaltyMs;
  }
}
