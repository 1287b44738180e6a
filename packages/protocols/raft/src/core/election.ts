import { votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import {
  becomeFollower,
  becomeLeader,
  countVotes,
  giveWay,
  hasVotedFor,
  type MemberState,
  mayCampaign,
  restartElectionTimer,
} from "@coterie/replication/internal";
import type { Message, VoteRequest, VoteResponse } from "../gen/raft.ts";

// Leader election (§5.2). The election timeout is drawn in election-timeout.ts.

export type Body = NonNullable<Message["body"]>;
export type State = MemberState<Body, never>;

/**
 * Pre-vote (thesis §9.6): asks whether this member could win an election, before a new term disturbs the group. No member
 * changes its term or its vote.
 */
export function preCampaign(s: State): void {
  s.quiescence.attempts++;
  becomeFollower(s, s.term, null);
  if (!mayCampaign(s)) return;
  s.role = "pre-candidate";
  s.votes.set(s.id, true);
  if (countVotes(s) === "won") return campaign(s, false);
  requestVotes(s, true);
}

/** Begins a new term and votes for this member. The vote counts once it is durable (§5.2). */
export function campaign(s: State, transfer: boolean): void {
  becomeFollower(s, s.term, null);
  s.role = "candidate";
  s.transfer = transfer;
  s.setTerm(s.term + 1, s.id);
  requestVotes(s, false);
}

function requestVotes(s: State, preVote: boolean): void {
  const { index, term } = s.log.last;
  const { firstMembers } = s.members.configuration;
  const value = { preVote, lastLogIndex: index, lastLogTerm: term, transfer: s.transfer, firstMembers };
  for (const peer of votersExcept(s.members, s.id))
    s.send(peer, { $case: "voteRequest", value }, preVote ? s.term + 1 : s.term);
}

/** Called when the candidate's own vote may be durable. */
export function ownVoteStored(s: State): void {
  if (s.role !== "candidate" || s.votes.has(s.id) || !s.persistence.stateIsDurable) return;
  s.votes.set(s.id, true);
  if (countVotes(s) === "won") becomeLeader(s);
}

/**
 * Called when the leader asks this node to take over. There is no pre-vote, and followers vote even though they still hear from
 * the leader (thesis §3.10).
 */
export function onTimeoutNow(s: State, from: NodeId): void {
  if (mayCampaign(s)) campaign(s, true);
  else s.send(from, { $case: "transferRefused", value: {} });
}

/** Grants at most one vote in a term, and only to a candidate whose log is up-to-date (§5.4.1). */
export function onVoteRequest(s: State, from: NodeId, term: number, request: VoteRequest): void {
  const { preVote } = request;
  const mayVote =
    hasVotedFor(s, from) || (s.vote === null && s.leader === null) || (preVote && term > s.term);
  const granted = mayVote && term >= s.term && s.log.isUpToDate(request.lastLogIndex, request.lastLogTerm);
  const isAhead = request.lastLogIndex !== s.log.last.index || request.lastLogTerm !== s.log.last.term;
  if (granted && preVote && !giveWay(s, from, isAhead)) return;
  if (granted && !preVote) {
    if (s.vote === null) s.setTerm(s.term, from);
    restartElectionTimer(s);
  }
  // A granted vote carries the requested term. A refusal carries this member's term, so that the candidate learns about a later
  // term.
  s.send(from, { $case: "voteResponse", value: { preVote, granted } }, granted ? term : s.term);
}

export function onVoteResponse(s: State, from: NodeId, response: VoteResponse): void {
  const awaited = response.preVote ? s.role === "pre-candidate" : s.role === "candidate";
  if (!awaited || s.votes.has(from)) return;
  s.votes.set(from, response.granted);
  const outcome = countVotes(s);
  if (outcome === "lost") becomeFollower(s, s.term, null);
  else if (outcome === "won")
    if (response.preVote) campaign(s, false);
    else becomeLeader(s);
}
