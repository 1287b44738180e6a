import type { NodeId } from "@coterie/ports";
import type { MessageBody } from "../../consensus-protocol.ts";
import type { LeaderCore } from "../../core/leader-core.ts";

type Core = Pick<LeaderCore<MessageBody, never>, "inspection" | "lag" | "follower">;

/** A learner may become a voter once it lacks at most this many entries. */
const lagMax = 64;
/** A transfer that cannot begin fails sooner than this, and is tried again. */
const transferMsMin = 250;
/** A learner that needs more transfers than this is not getting closer. */
const transfersMax = 5;

/** Watches, on the leader, how one learner catches up. */
export class CatchUp {
  readonly #core: Core;
  readonly #id: NodeId;
  #round: { readonly index: number; readonly endsAt: number } | undefined;
  /** The commit index when the learner began to receive entries. */
  #goal: number;
  #match: number;
  #gapMin: number = Number.POSITIVE_INFINITY;
  #transfer: { readonly number: number; readonly since: number; isCounted: boolean } | undefined;
  #transfers = 0;

  constructor(core: Core, id: NodeId) {
    this.#core = core;
    this.#id = id;
    this.#goal = core.inspection.commitIndex;
    this.#match = core.inspection.matchIndex(id);
  }

  /**
   * In a busy group, more than `lagMax` entries may always be on their way to the learner. So it is also enough that the learner
   * gets, within one election timeout, all that was committed before (thesis §4.2.1).
   */
  isDone(now: number, electionTimeoutMs: number): boolean {
    const { commitIndex, recoveredIn, matchIndex, members } = this.#core.inspection;
    // A folder from before the recovery may seem to be close, and yet be unable to follow.
    if (recoveredIn && matchIndex(this.#id) < members.index) return false;
    const lag = this.#core.lag(this.#id) ?? Number.POSITIVE_INFINITY;
    if (this.#round === undefined || now > this.#round.endsAt)
      this.#round = { index: commitIndex, endsAt: now + electionTimeoutMs };
    return lag <= lagMax || commitIndex - lag >= this.#round.index;
  }

  /** Whether the learner has come closer since the last call. A learner that is slower than the writes eventually has not. */
  hasAdvanced(now: number): boolean {
    const before = this.#match;
    return this.hasGained(now) || (this.#match > before && before < this.#goal);
  }

  /** Whether the member receives a snapshot, or its gap is smaller than ever. */
  hasGained(now: number): boolean {
    const { commitIndex, matchIndex } = this.#core.inspection;
    if (this.#receivesSnapshot(now)) {
      this.#goal = commitIndex;
      this.#gapMin = Number.POSITIVE_INFINITY;
      return true;
    }
    const before = this.#match;
    this.#match = matchIndex(this.#id);
    if (this.#match <= before) return false;
    const gap = Math.max(0, commitIndex - this.#match);
    const isCloser = gap < this.#gapMin;
    this.#gapMin = Math.min(this.#gapMin, gap);
    return isCloser;
  }

  /** The sender ends a transfer that stalls. So one that lasts is moving, or waits for its turn or for a copy of the state. */
  #receivesSnapshot(now: number): boolean {
    const { transfer: number } = this.#core.follower(this.#id, now);
    if (number === undefined) return false;
    if (this.#transfer?.number !== number) this.#transfer = { number, since: now, isCounted: false };
    if (now - this.#transfer.since < transferMsMin) return false;
    if (!this.#transfer.isCounted) this.#transfers++;
    this.#transfer.isCounted = true;
    return this.#transfers <= transfersMax;
  }
}
