/** How long a leader waits for the next append request to carry the commit index. */
const waitMs = 1;
/** How many commits in a row must be followed by a new entry within `waitMs` before the leader begins to wait. */
const streakMin = 16;

/**
 * Decides whether a leader sends a new commit index at once, in a heartbeat, or leaves it to the next append request.
 *
 * A client that writes in a loop causes the next request almost at once, so the heartbeats would only add two messages to each
 * write. But the next write may also depend on a follower that learns of this commit, as with a job and its worker. So the
 * leader waits only after a streak of quick writes, and a wait in vain ends the streak.
 */
export class CommitNotices {
  /** When the followers must be told. Infinity while no notice is held back. */
  deadline: number = Number.POSITIVE_INFINITY;
  /** The time of the last commit, until an entry follows it. */
  #committedAt: number | undefined;
  #appendedAt = Number.NEGATIVE_INFINITY;
  #streak = 0;

  committed(now: number): void {
    // A test may run cores on a clock that stands still, where a wait would never end.
    if (now > this.#appendedAt) this.#committedAt = now;
  }

  appended(now: number): void {
    this.#appendedAt = now;
    if (this.#committedAt === undefined) return;
    this.#streak = now - this.#committedAt < waitMs ? this.#streak + 1 : 0;
    this.#committedAt = undefined;
  }

  mayHoldBack(now: number): boolean {
    if (now >= this.deadline) this.#streak = 0;
    return this.#streak >= streakMin;
  }

  /** Called at the end of each drain of a leader, with whether a follower still lacks its notice. */
  drained(isHeldBack: boolean, now: number): void {
    this.deadline = isHeldBack ? Math.min(this.deadline, now + waitMs) : Number.POSITIVE_INFINITY;
  }
}
