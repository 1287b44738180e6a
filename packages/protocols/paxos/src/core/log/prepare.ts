import { EntryKind, votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import {
  appendMissing,
  becomeFollower,
  becomeLeader,
  countVotes,
  hasVotedFor,
  isOverdue,
  mayCampaign,
  restartElectionTimer,
} from "@coterie/replication/internal";
import type { Borrow, Lend, Promise as Promised } from "../../gen/paxos.ts";
import { nextBallot } from "./ballots.ts";
import type { Extent, State } from "./state.ts";

// Phase 1, once for each leader: the leader learns what may have been chosen earlier, for all entries at once.
//
// Members accept a leader's entries in order. So a log has no gaps, and no entry was accepted under a later ballot than the
// last entry. Take a quorum's logs, select those whose last entry has the highest ballot, and from these the longest log. This
// log contains everything that was chosen, because for every slot it has the value that was accepted under the highest ballot
// (P2c).

/** Phase 1 (a): begins a ballot and asks for promises. This member's own promise counts once it is durable. */
export function prepare(s: State, transfer: boolean): void {
  becomeFollower(s, s.term, null);
  s.role = "candidate";
  s.transfer = transfer;
  s.extents.clear();
  s.witnesses.clear();
  s.lender = null;
  s.askedMembers = s.members;
  s.setTerm(nextBallot(Math.max(s.term, s.seen), s.id, s.members), s.id);
  askForPromises(s);
}

/**
 * Called when borrowed entries have changed the members. The promises so far may be from other voters than today's, so it takes a
 * new ballot.
 */
export function prepareAgain(s: State): void {
  if (mayCampaign(s)) prepare(s, false);
  else becomeFollower(s, s.term, null);
}

function askForPromises(s: State): void {
  const { firstMembers } = s.members.configuration;
  const value = { transfer: s.transfer, firstMembers };
  for (const peer of votersExcept(s.askedMembers, s.id)) s.send(peer, { $case: "prepare", value });
}

/** Phase 1 (b): promises a ballot to one candidate only, and reports where this log ends. */
export function onPrepare(s: State, from: NodeId): void {
  const granted = hasVotedFor(s, from) || (s.vote === null && s.leader === null);
  if (granted && s.vote === null) s.setTerm(s.term, from);
  if (granted) restartElectionTimer(s);
  const { index, term } = s.log.last;
  const witness = s.options.isWitness && { witness: true };
  s.send(from, { $case: "promise", value: { granted, lastIndex: index, lastTerm: term, ...witness } });
}

/** Called when this candidate's promise to itself may be durable. */
export function ownPromiseStored(s: State): void {
  if (s.role !== "candidate" || s.votes.has(s.id) || !s.persistence.stateIsDurable) return;
  s.votes.set(s.id, true);
  considerPromises(s);
}

export function onPromise(s: State, from: NodeId, { granted, lastIndex, lastTerm, witness }: Promised): void {
  if (s.role !== "candidate" || s.votes.has(from)) return;
  s.votes.set(from, granted);
  if (witness) s.witnesses.add(from);
  if (granted) s.extents.set(from, { index: lastIndex, term: lastTerm });
  considerPromises(s);
}

/** Becomes the leader once a quorum has promised and no log in the quorum is ahead. Otherwise fetches the missing entries. */
function considerPromises(s: State): void {
  if (s.members !== s.askedMembers) return s.lender === null ? prepareAgain(s) : undefined;
  const outcome = countVotes(s);
  if (outcome === "lost") return becomeFollower(s, s.term, null);
  if (outcome === "pending") return;
  let furthest: Extent = s.log.last;
  for (const extent of s.extents.values()) if (isFurther(extent, furthest)) furthest = extent;
  if (!isFurther(furthest, s.log.last)) return becomeLeader(s);
  if (s.lender !== null) return;
  // A witness cannot lend entries, because it stores no commands. A full member with these entries will also promise.
  for (const [peer, extent] of s.extents)
    if (!s.witnesses.has(peer) && !s.members.isWitness(peer) && !isFurther(furthest, extent)) s.lender = peer;
  if (s.lender !== null) borrow(s, s.log.last);
}

export function isFurther(one: Extent, other: Extent): boolean {
  return one.term === other.term ? one.index > other.index : one.term > other.term;
}

/** Requests the lender's entries after a position where both logs may agree. */
export function borrow(s: State, { index, term }: Extent): void {
  if (s.lender === null) return;
  s.borrowedAfter = index;
  s.send(s.lender, { $case: "borrow", value: { prevIndex: index, prevTerm: term } });
  if (s.options.links === undefined) return;
  s.borrowedAt = s.now;
  s.remindAt = Math.min(s.remindAt, s.now + s.options.electionTimeoutMs / 2);
}

/** Other data on the link may hide a lost request. So a loan gets this many timeouts, and as many more for each failed ballot. */
const loanTimeouts = 8;

/** While a loan is on its way, keeps this candidate and its voters from beginning another ballot. */
export function remindVoters(s: State): void {
  s.remindAt = Number.POSITIVE_INFINITY;
  if (s.role !== "candidate" || s.lender === null || isOverdue(s, "data", s.lender, s.borrowedAt)) return;
  const { electionTimeoutMs } = s.options;
  if (s.now - s.borrowedAt > electionTimeoutMs * loanTimeouts * (1 + (s.failedTerms?.count ?? 0))) return;
  s.remindAt = s.now + electionTimeoutMs / 2;
  restartElectionTimer(s);
  askForPromises(s);
}

/** Lends entries to the candidate with this acceptor's promise. If the logs differ, replies where they may agree. */
export function onBorrow(s: State, from: NodeId, { prevIndex, prevTerm }: Borrow): void {
  if (!hasVotedFor(s, from) || s.leader !== null || s.options.isWitness) return;
  if (s.log.term(prevIndex) === prevTerm) return s.lendTo(from, prevIndex + 1);
  // Compacted entries are only available as a snapshot. That includes the one at which the logs differ.
  if (prevIndex <= s.log.base.index) return s.ask({ type: "transfer", to: from });
  const index = s.log.latestNotAfter(prevIndex, prevTerm);
  s.send(from, { $case: "lend", value: { prevIndex: index, prevTerm: s.log.term(index)!, entries: [] } });
}

/** Sends the requested entries as soon as they are in memory. */
export function lend(s: State): void {
  const { loan } = s;
  if (loan === null) return;
  if (s.vote !== loan.to) s.loan = null;
  const prevIndex = loan.from - 1;
  const prevTerm = s.log.term(prevIndex);
  if (s.loan === null || prevTerm === undefined) return;
  const entries = loan.reader.read(s, loan.from, s.log.lastIndex, s.options.messageBytesMax);
  if (entries === undefined) return;
  s.loan = null;
  s.send(loan.to, { $case: "lend", value: { prevIndex, prevTerm, entries } });
}

/** The candidate appends the missing entries, like an acceptor that receives them from a leader. */
export function onLend(s: State, from: NodeId, { prevIndex, prevTerm, entries }: Lend): void {
  if (s.role !== "candidate" || s.lender !== from) return;
  // Another folder of the lender may have answered, whose log is older.
  if (!s.votes.get(from) || !isFurther(s.extents.get(from)!, s.log.last)) return;
  // Each copy of an earlier loan would begin another chain of requests.
  if (entries.length > 0 && prevIndex !== s.borrowedAfter) return;
  // Entries from a witness's log have no content, so they must not enter a full member's log.
  if (entries.some(({ kind }) => kind === EntryKind.WITHHELD)) return;
  restartElectionTimer(s);
  if (s.log.term(prevIndex) !== prevTerm) {
    // A late loan may begin before this member's snapshot. The snapshot is committed, so both logs agree up to its end.
    const index = Math.max(s.log.latestNotAfter(prevIndex, prevTerm), s.log.base.index);
    return borrow(s, { index, term: s.log.term(index)! });
  }
  appendMissing(s, entries);
  if (isFurther(s.extents.get(from)!, s.log.last))
    borrow(s, entries.at(-1) ?? { index: prevIndex, term: prevTerm });
  else {
    s.lender = null;
    considerPromises(s);
  }
}
