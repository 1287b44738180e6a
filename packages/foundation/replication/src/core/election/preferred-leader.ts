import type { NodeId } from "@coterie/ports";
import { noteActivity } from "../quiescence.ts";
import type { ReplicationState } from "../replication-state.ts";
import { isFarBehind } from "./backlog.ts";
import { answers, beginTransfer, isPoorLeader, mayLead } from "./leadership-transfer.ts";

// A leader hands over to a voter with a higher priority. An active leader looks for one whenever it checks its quorum. A quiet
// leader has a timer for this, and wakes its group only for an attempt.

/** The election timeouts between two attempts. New commands wait during each. */
const attemptTimeouts = 10;
/** A quiet leader that finds no voter ready looks again after this many election timeouts. */
const lookTimeouts = 2;
/** A new leader needs this long to hear whether a caller has drained its predecessor. */
const reportMs = 5_000;

/** Lets the idle groups of a host take turns, so that a returning host does not get thousands of groups at once. */
export class TransferTurns {
  readonly #intervalMs: number;
  #nextAt = Number.NEGATIVE_INFINITY;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Returns when the caller may begin its transfer. */
  take(now: number): number {
    const at = Math.max(now, this.#nextAt);
    this.#nextAt = at + this.#intervalMs;
    return at;
  }
}

/** Begins a transfer to the voter with the highest priority that is alive, has caught up, and is no poor leader. */
export function transferToPreferred(s: ReplicationState): void {
  const { members, options, now } = s;
  // A group that is in use does not wait behind idle ones.
  const isIdle = s.quiescence.quiet || now - s.quiescence.idleSince >= options.electionTimeoutMs / 2;
  if (s.hasTransferTurn && !isIdle) s.preferAgainAt = now;
  if (s.handover !== null || now < s.preferAgainAt || s.commit < s.termStart) return;
  if (members.isJoint || members.index > s.commit) return;
  const best = preferred(s);
  if (best !== null && isIdle && !s.hasTransferTurn)
    s.preferAgainAt = options.quiescence?.turns?.take(now) ?? now;
  s.hasTransferTurn = now < s.preferAgainAt;
  if (s.hasTransferTurn) return;
  if (best === null) {
    if (s.quiescence.quiet) s.preferAgainAt = now + lookTimeouts * options.electionTimeoutMs;
    return;
  }
  s.preferAgainAt = now + attemptTimeouts * options.electionTimeoutMs;
  noteActivity(s);
  beginTransfer(s, best);
}

function preferred(s: ReplicationState): NodeId | null {
  let best: NodeId | null = null;
  for (const [peer, { state, match }] of s.progress) {
    if (s.members.priority(peer) <= s.members.priority(best ?? s.id)) continue;
    const isReady = state === "replicate" && match >= s.commit && mayLead(s, peer) && !isFarBehind(s, peer);
    const rests = s.quiescence.quiet && s.options.successors?.wasDrained?.(peer);
    if (isReady && answers(s, peer) && !isPoorLeader(s, peer) && !rests) best = peer;
  }
  return best;
}

/** When a quiet leader next calls `transferToPreferred`. */
export function quietTransferAt(s: ReplicationState): number {
  const { quiescence, members } = s;
  if (quiescence.quiet)
    for (const peer of quiescence.resting)
      if (members.priority(peer) > members.priority(s.id))
        return Math.max(s.preferAgainAt, s.leaderSince + reportMs);
  return Number.POSITIVE_INFINITY;
}
