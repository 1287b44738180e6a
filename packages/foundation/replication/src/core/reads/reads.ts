import { votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import type { ReadRequest, ReadResponse } from "../../gen/leader.ts";
import { folderOf, reachedByFolders } from "../folders/counting.ts";
import { sendHeartbeats } from "../heartbeats.ts";
import { hasCommittedOther, hasSkippedTerms } from "../membership/recovered-group.ts";
import { noteActivity } from "../quiescence.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { roundTripTo } from "../timeouts.ts";
import { isQuorumWith, takeOffers } from "./pair-reads.ts";

// Linearizable reads without the log (ReadIndex, thesis §6.4):
//
// 1. The leader notes its commit index and begins a round of heartbeats.
// 2. A majority responds, which confirms that this node still leads.
// 3. The node that received the read serves it once it has applied all entries up to that index.
//
// A follower that forms a quorum with the leader needs no round (pair-reads.ts). While there is no leader, a quorum of voters
// can confirm reads as well (quorum-reads.ts).

/** Begins to confirm the reads that have arrived since the last drain, and repeats requests without a response. */
export function flushReads(s: ReplicationState): void {
  const { reads, leader } = s;
  const leads = s.role === "leader";
  takeOffers(s);
  reads.closeBatch(s.id, leads, s.now);
  if (leads) {
    // A leader does not know what is committed until an entry of its own term is committed (§8). Until then, reads wait.
    if (s.commit < s.termStart || !reads.beginRound(s.commit)) return;
    sendHeartbeats(s);
    return confirmReads(s);
  }
  let unanswered = 0;
  for (const [ticket, at] of reads.asked) {
    if (at > s.now) continue;
    const isRepeated = at > Number.NEGATIVE_INFINITY;
    const value = isRepeated ? { ticket } : { ticket, survey: false };
    if (leader !== null) s.send(leader, { $case: "readRequest", value });
    if (leader === null || isRepeated) unanswered = Math.max(unanswered, ticket);
    // A read may take one round trip to the leader, and one from there to a quorum.
    const roundTripMs = leader === null ? 0 : roundTripTo(s, leader);
    reads.asked.set(ticket, s.now + 2 * (s.options.heartbeatIntervalMs + roundTripMs));
  }
  if (unanswered === 0) return;
  const value = { ticket: unanswered, survey: true };
  for (const voter of votersExcept(s.members, s.id)) s.send(voter, { $case: "readRequest", value });
}

/** Responds to the reads of all rounds in which a majority has confirmed that this node leads. */
export function confirmReads(s: ReplicationState): void {
  const confirmed = reachedByFolders(s, (voter) =>
    voter === s.id ? s.reads.round : (s.progress.get(voter)?.round ?? 0),
  );
  s.reads.lease.confirmed(confirmed);
  s.freshness.confirmed(confirmed);
  for (const { index, batches } of s.reads.takeUpTo(confirmed))
    for (const { requester, ticket } of batches)
      if (requester === s.id) s.ask({ type: "read-ready", ticket, index });
      else answerRead(s, requester, ticket, index);
}

function answerRead(s: ReplicationState, requester: NodeId, ticket: number, index: number): void {
  s.send(requester, { $case: "readResponse", value: { ticket, index } });
  const progress = s.progress.get(requester);
  if (progress !== undefined) progress.awaited = Math.max(progress.awaited, index);
}

export function onReadRequest(s: ReplicationState, from: NodeId, { ticket, survey }: ReadRequest): void {
  if (s.role !== "leader") return;
  noteActivity(s);
  if (survey === false && isQuorumWith(s, from))
    s.send(from, { $case: "readResponse", value: { ticket, index: s.commit, surveyed: false } });
  else s.reads.enqueue(from, ticket);
}

export function onReadResponse(s: ReplicationState, { ticket, index, surveyed }: ReadResponse): void {
  if (hasCommittedOther(s, index)) return;
  if (surveyed === false) {
    s.reads.offers ??= new Map();
    s.reads.offers.set(ticket, { term: s.term, index });
  } else if (s.reads.asked.delete(ticket)) s.ask({ type: "read-ready", ticket, index });
}

/**
 * Handles the messages of reads without a leader; returns false for all others. These messages concern logs, not leaders. They
 * need no common term, and they neither wake quiet members nor affect which leader a member follows.
 */
export function onQuorumRead(
  s: ReplicationState,
  from: NodeId,
  body: LeaderMessage<{ readonly $case: string }>["body"],
  term: number = s.term,
): boolean {
  const { $case, value } = body as { readonly $case: string; readonly value: ReadRequest | ReadResponse };
  if ($case === "readRequest" && "survey" in value && value.survey === true) {
    const answer = {
      ticket: value.ticket,
      index: s.log.lastIndex,
      lastTerm: s.log.last.term,
      surveyed: true,
    };
    s.send(from, { $case: "readResponse", value: answer });
    return true;
  }
  if ($case !== "readResponse" || !("surveyed" in value) || value.surveyed !== true) return false;
  if (s.reads.asked.size > 0 && !s.reads.isAhead?.(value.ticket) && !hasSkippedTerms(s, term))
    onLogEnd(s, from, value);
  return true;
}

/** Records where a voter's log ends, and serves the reads that a quorum has confirmed. */
function onLogEnd(s: ReplicationState, from: NodeId, { ticket, index, lastTerm }: ReadResponse): void {
  const { members, reads } = s;
  // The voter may have been restored, and have another entry than this member has committed. A compacted entry proves nothing.
  if (lastTerm !== undefined && index <= s.commit && s.log.term(index) !== lastTerm) return;
  if (members.lists(from, folderOf(s, from))) reads.quorum.note(members, from, { ticket, index });
  // This configuration is not committed and may still be truncated, so its quorums cannot confirm a read.
  if (members.index > s.commit) return;
  // Until the first entry is committed, each member still has its own program's state.
  if (s.commit === 0 && s.options.founding) return;
  const own = { ticket: Number.MAX_SAFE_INTEGER, index: s.log.lastIndex };
  if (members.lists(s.id, s.folder)) reads.quorum.note(members, s.id, own);
  const confirmed = reads.quorum.confirmed(members, s.commit);
  for (const asked of reads.asked.keys()) {
    if (asked > confirmed) continue;
    reads.asked.delete(asked);
    s.ask({ type: "read-ready", ticket: asked, index: s.commit });
  }
}
