import { type Entry, EntryKind, reachedByQuorum, sizeOf } from "@coterie/log-engine";
import { firstEntryHeadBytes } from "@coterie/log-engine/internal";
import type { NodeId } from "@coterie/ports";
import type { AppendRequest, AppendResponse, Heartbeat, HeartbeatResponse } from "../../gen/leader.ts";
import { backlogReport, noteBacklog } from "../election/backlog.ts";
import { folderOf, isUncounted, reachedByFolders } from "../folders/counting.ts";
import { hasAcknowledged } from "../folders/own-folder.ts";
import { firstMembersFor, sendHeartbeat } from "../heartbeats.ts";
import { afterCommit } from "../membership/membership-changes.ts";
import { hasCommittedOther } from "../membership/recovered-group.ts";
import { restAnswered, restIfIdle } from "../quiescence.ts";
import { ownPromise, usualPromiseMs } from "../reads/promises.ts";
import { confirmReads } from "../reads/reads.ts";
import type { ReplicationState } from "../replication-state.ts";
import { sendSnapshot } from "../snapshots/snapshot-transfer.ts";
import type { Progress } from "./progress.ts";

// Log replication (§5.3): AppendEntries, its responses, and the commits that follow from them.

// The leader's side.

/** A request in the state `probe` may be rejected or repeated, so it must be cheap. */
const probeBytesMax = 1_024;

/**
 * The last entry to send to a member. A witness cannot pass an entry on, so it receives only entries that its acknowledgement
 * would commit. Then every majority that includes the witness has a full member with the entry's content.
 */
function lastIndexFor(s: ReplicationState, peer: NodeId): number {
  if (!s.members.isWitness(peer)) return s.log.lastIndex;
  return reachedByQuorum(s.members, (voter, isOutgoing = false) => {
    if (s.members.isWitness(voter)) return s.log.lastIndex;
    return s.members.counts(voter, folderOf(s, voter), isOutgoing) ? reachedBy(s, voter) : 0;
  });
}

/** The index up to which a voter's log is known to be durable. */
function reachedBy(s: ReplicationState, voter: NodeId): number {
  return voter === s.id ? s.persistence.stable : (s.progress.get(voter)?.match ?? 0);
}

/** Sends every follower its missing entries, as far as the follower's window allows. */
export function replicate(s: ReplicationState): void {
  const mayHoldBack = s.commitNotices.mayHoldBack(s.now);
  let isHeldBack = false;
  for (const [peer, progress] of s.progress) {
    const last = lastIndexFor(s, peer);
    if (progress.state === "probe") {
      if (!progress.probing && progress.match < last) progress.probing = sendEntries(s, peer, progress, last);
    } else if (progress.state === "replicate") {
      const { inFlightMessagesMax, inFlightBytesMax, links } = s.options;
      const windowBytes = links?.windowBytes(peer, inFlightBytesMax, s.now) ?? inFlightBytesMax;
      // A second request keeps the link busy while the response to a large one is on its way.
      while (
        progress.next <= last &&
        progress.hasRoom(inFlightMessagesMax, progress.messagesInFlight < 2 ? inFlightBytesMax : windowBytes)
      )
        if (!sendEntries(s, peer, progress, last)) break;
      tellCommitAhead(s, peer, progress);
      if (progress.commitSent >= commitToTell(s, progress)) continue;
      if (mayHoldBack && progress.commitSent >= progress.awaited) isHeldBack = true;
      else sendHeartbeat(s, peer, progress);
    }
  }
  s.commitNotices.drained(isHeldBack, s.now);
}

/**
 * The commit index that a follower should learn soon. With many groups, a separate message for each commit would cost as much
 * as the write itself. So a follower without pending proposals learns the commit index from the next request or heartbeat.
 */
function commitToTell({ commit, options }: ReplicationState, { match, awaited }: Progress): number {
  const isAnnounced = options.quiescence === null || options.quiescence.announcesCommits;
  return Math.min(commit, match, isAnnounced ? match : awaited);
}

/**
 * Tells a waiting follower of a commit that the others have made before it has acknowledged the entry. A heartbeat cannot name
 * that entry, but an empty request can. The request may be lost or rejected, so the usual notice still follows.
 */
function tellCommitAhead(s: ReplicationState, peer: NodeId, progress: Progress): void {
  const { state, awaited, next, match, commitSent, commitSentAhead = 0 } = progress;
  const index = Math.min(s.commit, awaited, next - 1);
  if (state !== "replicate" || index <= Math.max(match, commitSent, commitSentAhead)) return;
  progress.commitSentAhead = index;
  sendProbe(s, peer, progress);
}

/** Sends one append request that begins at `next`. Returns false if the follower needs a snapshot instead. */
function sendEntries(s: ReplicationState, peer: NodeId, progress: Progress, last: number): boolean {
  if (progress.next === 1 && awaitsOwnState(s, peer)) return false;
  // Only the follower can tell that its log is empty. Its first acknowledgement may be late.
  const mayBeEmpty = progress.next === 1 && progress.firstSnapshotIndex === undefined && !progress.transfers;
  if (mayBeEmpty && s.lastCommand > 0 && !s.members.isWitness(peer)) {
    progress.becomeProbe(s.log.lastIndex + 1);
    sendProbe(s, peer, progress);
    return true;
  }
  const prevLogIndex = progress.next - 1;
  const prevLogTerm = s.log.term(prevLogIndex);
  if (prevLogTerm === undefined || (prevLogIndex === 0 && needsState(s, peer))) {
    sendSnapshot(s, peer, progress);
    return false;
  }
  const held = entriesFor(s, peer, progress, last);
  if (held === undefined) return false;
  const entries = s.members.isWitness(peer) ? held.map(withheld) : held;
  const value = {
    prevLogIndex,
    prevLogTerm,
    entries,
    leaderCommit: s.commit,
    round: s.reads.round,
    firstMembers: firstMembersFor(s, peer, progress),
  };
  s.send(peer, { $case: "appendRequest", value });
  progress.askedAfter = s.reads.round;
  progress.commitSent = s.commit;
  if (progress.state === "replicate" && entries.length > 0) {
    const sentIndex = prevLogIndex + entries.length;
    progress.sent(sentIndex, s.log.bytesBetween(prevLogIndex, sentIndex));
  }
  return true;
}

/** Whether an empty member must wait until this leader has applied the earlier terms' entries. No commit needs that member. */
function awaitsOwnState(s: ReplicationState, peer: NodeId): boolean {
  if (!s.options.founding || s.lastApplied.index >= s.termStart - 1 || s.members.isWitness(peer))
    return false;
  return !s.members.isVoter(peer) || isUncounted(s, peer);
}

/**
 * Whether a member with an empty log needs a snapshot. It must not apply old commands, because its code may be newer than they are.
 * And the first entry may lack the state that the group began with.
 */
function needsState(s: ReplicationState, peer: NodeId): boolean {
  if (!s.options.founding || s.lastApplied.index === 0 || s.members.isWitness(peer)) return false;
  return s.lastCommand > 0 || s.log.bytesBetween(0, 1) <= sizeOf({ data: { length: firstEntryHeadBytes } });
}

/** The entries that a follower needs next. Undefined while they are being read from disk, which a probe does not wait for. */
function entriesFor(
  s: ReplicationState,
  peer: NodeId,
  progress: Progress,
  last: number,
): Entry[] | undefined {
  const { messageBytesMax, links } = s.options;
  const { next, state, reader } = progress;
  if (state !== "probe")
    return reader.read(s, next, last, links?.messageBytes(peer, messageBytesMax, s.now) ?? messageBytesMax);
  const entries = s.log.slice(next, last, Math.min(messageBytesMax, probeBytesMax)) ?? [];
  return entries.some(({ data }) => data.length > probeBytesMax) ? [] : entries;
}

/** Sends an empty request at the point where the logs should agree. A follower that lacks entries rejects the request. */
function sendProbe(s: ReplicationState, peer: NodeId, progress: Progress): void {
  const prevLogIndex = progress.next - 1;
  const prevLogTerm = s.log.term(prevLogIndex);
  // The entry before `next` has been compacted. Start again from the last index that is known to match. If the follower lacks
  // later entries that were compacted, it then receives a snapshot.
  if (prevLogTerm === undefined) return progress.becomeProbe();
  const value = { prevLogIndex, prevLogTerm, entries: [], leaderCommit: s.commit, round: s.reads.round };
  s.send(peer, { $case: "appendRequest", value });
  progress.askedAfter = s.reads.round;
}

export function onAppendResponse(s: ReplicationState, from: NodeId, response: AppendResponse): void {
  const progress = s.progress.get(from);
  if (s.role !== "leader" || progress === undefined) return;
  noteContact(s, progress, response);
  if (response.rejected) return onRejected(s, progress, response);

  if (response.index > s.log.lastIndex)
    s.log.demand(false, `${from} verified ${response.index}, beyond this leader's log`);
  const isNew = progress.accept(response.index);
  if (progress.state === "probe" && (isNew || response.index === progress.next - 1))
    progress.becomeReplicate();
  // The response has overtaken the end of the transfer. In an idle group, no probe would follow.
  else if (progress.state === "snapshot" && progress.match > 0 && s.log.term(progress.match) !== undefined)
    progress.becomeReplicate();
  if (isNew) advanceCommit(s);
}

/** Moves back to where the logs may agree, one term at a time (end of §5.3). */
function onRejected(
  s: ReplicationState,
  progress: Progress,
  { index, hintIndex, hintTerm }: AppendResponse,
): void {
  const stale = progress.state === "probe" ? index !== progress.next - 1 : index <= progress.match;
  if (stale || progress.state === "snapshot") return;
  const agree = s.log.latestNotAfter(hintIndex, hintTerm);
  progress.becomeProbe(Math.min(agree, index - 1) + 1);
  // Later attempts keep the index, so that they can continue with the same snapshot.
  if (progress.next === 1 && s.lastCommand > 0) progress.firstSnapshotIndex ??= s.lastCommand;
  // If the next request would be the same, the follower has lost acknowledged entries. Do not repeat it right away.
  progress.probing = progress.next - 1 === index;
}

export function onHeartbeatResponse(s: ReplicationState, from: NodeId, response: HeartbeatResponse): void {
  const progress = s.progress.get(from);
  if (s.role !== "leader") return;
  if (progress === undefined) return void s.probed.set(from, s.now);
  noteContact(s, progress, response);
  // The round 0 answers no heartbeat. A quiet leader has all reports, so a further one is late.
  if (response.round > 0 && !s.quiescence.quiet) noteBacklog(s, from, response.applied);
  restAnswered(s, from, response);
  s.freshness.received(s, from, response);
  // The follower has responded to a heartbeat that was sent after the last request, so that request or its response may be
  // lost. But the heartbeat may also have overtaken it. So the leader only sends a probe, which stays behind the request.
  if (response.round <= progress.askedAfter) return;
  progress.probing = false;
  if (progress.state === "replicate" && progress.match < lastIndexFor(s, from)) sendProbe(s, from, progress);
}

/** Records that a follower has responded to a message from this heartbeat round. */
function noteContact(
  s: ReplicationState,
  progress: Progress,
  response: AppendResponse | HeartbeatResponse,
): void {
  const { round, promiseMs = usualPromiseMs } = response;
  progress.lastContact = s.now;
  progress.answeredAt = s.now;
  if (round <= progress.round) return;
  s.reads.lease.promised(promiseMs);
  progress.round = Math.min(round, s.reads.round);
  confirmReads(s);
}

/** An entry of this term is committed once a quorum holds it durably, and so are all entries before it (§5.3, §5.4.2). */
export function advanceCommit(s: ReplicationState): void {
  if (s.role !== "leader") return;
  const index = reachedByFolders(s, (voter) => reachedBy(s, voter));
  if (index <= s.commit || s.log.term(index) !== s.term) return;
  s.uncommittedBytes -= s.log.bytesBetween(Math.max(s.commit, s.termStart - 1), index);
  s.commitTo(index);
  s.commitNotices.committed(s.now);
  afterCommit(s);
}

// The follower's side.

/** Appends a leader's entries. Rejects them if this log and the leader's log differ before the first of these entries. */
export function onAppendRequest(s: ReplicationState, from: NodeId, request: AppendRequest): void {
  const { prevLogIndex, prevLogTerm, entries, leaderCommit, round } = request;
  if (!areValid(s, prevLogIndex, entries)) return;
  if (contradictsCommit(s, request)) return s.ask({ type: "notice", what: "diverged", peer: from });
  s.leaderCommit = leaderCommit;
  const accept = (index: number): void =>
    s.sendOnceDurable(from, { $case: "appendResponse", value: accepted(s, index, round) }, index);

  // Committed entries agree with every later leader's log, and may already be compacted. Respond with the commit index.
  if (prevLogIndex < s.commit) {
    const beyond = entries.filter((entry) => entry.index > s.commit);
    if (beyond.length === 0) return accept(s.commit);
    return onAppendRequest(s, from, {
      prevLogIndex: s.commit,
      prevLogTerm: s.log.term(s.commit)!,
      entries: beyond,
      leaderCommit,
      round,
    });
  }
  // After a rejection, the leader would send the same entries again at once.
  if (s.intake?.appends === false && needsCommands(s, request)) {
    // An empty request must not displace the entries that it follows.
    const followsDeferred =
      s.deferred?.term === s.term && s.deferred.request.entries.at(-1)?.index === prevLogIndex;
    if (entries.length > 0 || !followsDeferred) s.deferred = { term: s.term, from, request };
    return;
  }
  // The logs conflict, or entries are missing here. Reject the request, with a hint where the logs may agree.
  if (s.log.term(prevLogIndex) !== prevLogTerm) {
    const hintIndex = s.log.latestNotAfter(prevLogIndex, prevLogTerm);
    const hintTerm = s.log.term(hintIndex) ?? 0;
    const value = { rejected: true, index: prevLogIndex, hintIndex, hintTerm, round, ...ownPromise(s) };
    return s.send(from, { $case: "appendResponse", value });
  }
  appendMissing(s, entries);
  // Only the log up to the end of this request is known to agree with the leader's. Later entries may differ.
  const verified = prevLogIndex + entries.length;
  s.commitTo(Math.min(leaderCommit, verified));
  accept(verified);
}

/** Whether the leader lacks an entry that this member has committed. A forced recovery on another node can cause that. */
function contradictsCommit(
  { log, commit }: ReplicationState,
  { prevLogIndex, prevLogTerm, entries }: AppendRequest,
): boolean {
  if (prevLogIndex > commit) return false;
  const count = Math.min(entries.length, commit - prevLogIndex);
  const theirs = count === 0 ? prevLogTerm : entries[count - 1]!.term;
  const own = log.term(prevLogIndex + count);
  return own === undefined ? theirs > log.base.term : theirs !== own;
}

function needsCommands({ log }: ReplicationState, { prevLogIndex, entries }: AppendRequest): boolean {
  const isNewCommand = ({ index, kind }: Entry): boolean =>
    index > log.lastIndex && kind === EntryKind.COMMAND;
  return prevLogIndex > log.lastIndex || entries.some(isNewCommand);
}

/** Handles the deferred request as if the network had delayed it, so that the leader need not wait for its next heartbeat. */
export function takeDeferred(s: ReplicationState): void {
  const { deferred } = s;
  s.deferred = undefined;
  if (deferred?.term === s.term && deferred.from === s.leader)
    onAppendRequest(s, deferred.from, deferred.request);
}

/** Truncates the log at the first conflicting entry, if there is one, and appends the missing entries. */
export function appendMissing(s: ReplicationState, entries: readonly Entry[]): void {
  for (const entry of entries) {
    const term = s.log.term(entry.index);
    if (term === entry.term) continue;
    if (term !== undefined) {
      s.log.demand(
        entry.index > s.commit,
        `a leader of term ${s.term} overwrites committed entry ${entry.index}`,
      );
      s.log.truncate(entry.index);
      s.persistence.truncated(entry.index);
      if (s.history.truncate(entry.index)) s.membersChanged();
    }
    s.log.append(entry);
    if (entry.kind === EntryKind.CONFIGURATION) s.adopt(entry);
  }
}

/**
 * Whether the entries are consecutive and of the kind that this node stores. A witness must not acknowledge entries as if it
 * were a full member, and a full member must not apply an entry without its content. Invalid requests get no response.
 */
function areValid(s: ReplicationState, prevLogIndex: number, entries: readonly Entry[]): boolean {
  const refused = s.options.isWitness ? EntryKind.COMMAND : EntryKind.WITHHELD;
  let index = prevLogIndex;
  for (const entry of entries) if (entry.index !== ++index || entry.kind === refused) return false;
  return true;
}

/** The entry without its content, as a witness receives it. */
function withheld(entry: Entry): Entry {
  const { index, term, time, kind, data } = entry;
  const hasState = kind === EntryKind.NOOP && data.length > 0;
  if (kind !== EntryKind.COMMAND && !hasState) return entry;
  return { index, term, kind: EntryKind.WITHHELD, time, origin: "", id: 0, data: new Uint8Array() };
}

function accepted(s: ReplicationState, index: number, round: number): AppendResponse {
  return { rejected: false, index, hintIndex: 0, hintTerm: 0, round, ...ownPromise(s) };
}

export function onHeartbeat(s: ReplicationState, from: NodeId, heartbeat: Heartbeat): void {
  const { leaderCommit, round, rest } = heartbeat;
  if (hasAcknowledged(s, from, heartbeat)) s.commitTo(Math.min(leaderCommit, s.log.lastIndex));
  if (!hasCommittedOther(s, heartbeat.freshIndex ?? 0)) s.freshness.returned(heartbeat);
  // A heartbeat that only delivers a new commit index repeats its round, and needs no response.
  if (round <= s.answered.round && s.answered.term === s.term && rest !== true) return;
  s.answered = { term: s.term, round };
  const resting = rest === true ? restIfIdle(s, from, leaderCommit) : {};
  const value = { round, stamp: s.freshness.stamp(s.now), ...resting, ...backlogReport(s), ...ownPromise(s) };
  s.send(from, { $case: "heartbeatResponse", value });
}
