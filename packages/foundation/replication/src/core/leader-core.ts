import type {
  Entry,
  FetchEffect,
  LeaderInspection,
  LogCoreEffect,
  Members,
  OrderingCore,
  SnapshotMeta,
  SnapshotOrigin,
  StoredEffect,
} from "@coterie/log-engine";
import type { HostContact } from "@coterie/log-engine/internal";
import type { NodeId } from "@coterie/ports";
import {
  type Heartbeat,
  type HeartbeatResponse,
  type RollCall,
  Standing,
  type TimeoutNow,
} from "../gen/leader.ts";
import { takeContinuation } from "../legacy/continuation.ts";
import {
  campaignSoon,
  postponedCampaignAt,
  promiseEnd,
  waitsForLeader,
} from "./election/election-timeout.ts";
import { comparePriorities, otherPrioritiesOf } from "./election/founders-priorities.ts";
import {
  advanceTransfer,
  beginTransfer,
  onTransferRefused,
  spreadSuccessor,
  withoutLateTransfer,
} from "./election/leadership-transfer.ts";
import { quietTransferAt, transferToPreferred } from "./election/preferred-leader.ts";
import { campaignEarly, earlyCampaignAt, notePromise, onSuspected, suspect } from "./election/suspicion.ts";
import { recoveredIn } from "./fingerprint.ts";
import { followAdoption, goesOnAlone, isAdoptedWith } from "./folders/adoption.ts";
import { groupIdOf, hasRivalEntries, isObstructed, learnHistory, logIdOf } from "./folders/charter.ts";
import { isUncounted } from "./folders/counting.ts";
import { isOfDestroyedHistory, reportHistory, watchEmptiness } from "./folders/destroyed.ts";
import { advanceFounding, isFromReplacedFolder } from "./folders/founding.ts";
import { obstacleOf } from "./folders/obstacle.ts";
import { dropNamelessLog, givesWay, isUnlisted, noteListing, watchOwnVote } from "./folders/own-folder.ts";
import { noteFolder, renewMarks } from "./folders/renewal.ts";
import { callRoll, onRollCall, report, rollCallAt } from "./folders/roll-call.ts";
import { becomeFollower, checkQuorum, followLeader, forgetLeader, isUnresponsive } from "./leadership.ts";
import { hearIdleTime, hearIdleUntil, storeIdleTime } from "./log-time.ts";
import type { MemberState } from "./member-state.ts";
import { isFromAnotherGroup, judgeDisagreement } from "./membership/disagreement.ts";
import { hasOtherFirstMembers, joinIfMember } from "./membership/first-members.ts";
import {
  type ChangeRefusal,
  changeMembers,
  leaveJoint,
  probeNodes,
  type Reach,
  reachOf,
  type WantedMembers,
} from "./membership/membership-changes.ts";
import { isFromBeforeRecovery } from "./membership/recovered-group.ts";
import {
  flushProposals,
  holdProposals,
  onProposeRequest,
  releaseProposals,
  takeTurnedAway,
} from "./proposals/proposals.ts";
import { mayBeAlive, noteActivity, peerChanged, sendDueHeartbeats, wakeOnMessage } from "./quiescence.ts";
import { freshAt, leaseIndex } from "./reads/local-reads.ts";
import { flushReads, onQuorumRead, onReadRequest, onReadResponse } from "./reads/reads.ts";
import { applyCommitted } from "./replication/applying.ts";
import { type FollowerStatus, followerStatus } from "./replication/follower-status.ts";
import {
  advanceCommit,
  onAppendRequest,
  onAppendResponse,
  onHeartbeat,
  onHeartbeatResponse,
  replicate,
  takeDeferred,
} from "./replication/replication.ts";
import type {
  LeaderBody,
  LeaderEffect,
  LeaderMessage,
  OtherPriorities,
  ReplicationState,
} from "./replication-state.ts";
import { compactLog, dropEntries } from "./snapshots/compaction.ts";
import { acceptsSnapshot, installSnapshot, snapshotSent } from "./snapshots/snapshot-transfer.ts";
import { timeoutFor } from "./timeouts.ts";

/**
 * The pure core of a log with one leader at a time. Raft, Multi-Paxos and Zab add the leader election. Each input changes the
 * state at once. The effects are returned by the next `drain`, so inputs that arrive together share messages and writes.
 *
 * The main methods are described in `OrderingCore`. The other methods call functions in other files, where they are described.
 */
export abstract class LeaderCore<
  Body extends { $case: string; value: unknown },
  Own extends { readonly type: string },
> implements OrderingCore<LeaderMessage<Body>, LeaderEffect | Own>
{
  protected readonly s: MemberState<Body, Own>;

  constructor(state: MemberState<Body, Own>) {
    this.s = state;
    campaignSoon(state);
    watchOwnVote(state);
    state.membersChanged();
  }

  /** The refusal for a member whose list of first members differs. */
  protected abstract refusal(body: Body, firstMembers: string): Body | undefined;
  /** Turns such a refusal into a negative response. Undefined for other messages. */
  protected abstract refused(body: Body): Body | undefined;
  /** Whether to ignore a message because this member still follows a live leader. */
  protected abstract isDisruptive(from: NodeId, term: number, body: Body): boolean;
  /** Whether a message with a later term proves that this term has begun. */
  protected abstract hasBegun(body: Body): boolean;
  /** Handles a protocol-specific message from this term, or from a term that has not begun. */
  protected abstract handleMessage(from: NodeId, term: number, body: Body): void;
  /** Handles a protocol-specific message from an earlier term. The sender should learn about the current term. */
  protected abstract handleStaleMessage(from: NodeId, body: Body): void;
  /** Tries to become the leader, after an election timeout without a message from a leader. */
  protected abstract elect(): void;
  /** Called when the leader asks this node to take over. */
  protected abstract takeOver(from: NodeId): void;
  /** Whether an answer in an election would make this candidate take over the sender's entries. */
  protected wouldLend(_body: Body): boolean {
    return false;
  }
  /** Called when the term and the vote may be durable. */
  protected hardStateStored(): void {}

  get inspection(): LeaderInspection {
    const { s } = this;
    const { id, role, term, vote, leader, commit, log, members, persistence, progress, folder } = s;
    return {
      id,
      role,
      term,
      vote,
      leader,
      commitIndex: commit,
      log,
      members,
      stableIndex: persistence.stable,
      hardStateIsDurable: persistence.stateIsDurable,
      isQuiet: s.quiescence.quiet,
      electionDeadline: s.electionDeadline,
      folder,
      charterId: s.charter?.charter?.groupId,
      historyId: groupIdOf(s),
      isUnconfirmed: s.lostDiskSeenBy.length > 0 || isUnlisted(s),
      recoveredIn: recoveredIn(members.configuration.firstMembers),
      continuesFromCopy: s.continuesFromCopy,
      isRestoring: folder.isCopy,
      lostDiskSeenBy: s.lostDiskSeenBy,
      obstacle: leader === null && s.options.marksFolder ? obstacleOf(s) : undefined,
      isUncounted: (member) =>
        progress.has(member) && (isUncounted(s, member) || members.markOf(member) === 0),
      isPoorLeader: s.options.successors?.isPoorLeader,
      matchIndex: (member) => progress.get(member)?.match ?? 0,
    };
  }

  get otherPriorities(): OtherPriorities | undefined {
    return otherPrioritiesOf(this.s);
  }

  /** Why this folder has its vote without the consent of another one, if it does. */
  get goesOnAlone(): "recovered" | "adopted-itself" | undefined {
    return goesOnAlone(this.s);
  }

  get deadline(): number {
    const { s } = this;
    const own = Math.min(
      s.electionDeadline,
      s.heartbeatDeadline,
      s.handover?.deadline ?? Number.POSITIVE_INFINITY,
      rollCallAt(s),
      s.rollCalls.warnAt ?? Number.POSITIVE_INFINITY,
    );
    if (s.role === "leader") return Math.min(own, s.commitNotices.deadline, quietTransferAt(s));
    const reads = Math.min(own, s.reads.deadline, earlyCampaignAt(s), postponedCampaignAt(s));
    return s.leader === null || s.intake?.forwards === false
      ? reads
      : Math.min(reads, s.proposals.deadline(s.term));
  }

  advance(now: number): void {
    const { s } = this;
    s.now = now;
    if (now >= s.heartbeatDeadline) sendDueHeartbeats(s);
    if (now >= quietTransferAt(s)) transferToPreferred(s);
    if (now >= postponedCampaignAt(s)) this.campaign(now);
    if (now >= earlyCampaignAt(s)) campaignEarly(s, () => this.elect());
    if (now < s.electionDeadline) return;
    if (s.role === "leader") checkQuorum(s);
    else if (!waitsForLeader(s)) this.elect();
  }

  receive(from: NodeId, message: LeaderMessage<Body>, now: number): void {
    const { s } = this;
    const { body, mark, toMark } = message;
    s.now = now;
    if (body === undefined || (toMark !== undefined && toMark !== s.folder.mark)) return;
    s.asker = from;
    s.askerMark = mark;
    if (this.#admits(from, message, body)) this.#receive(from, message, body);
    s.asker = undefined;
  }

  /** Whether a message is of this member's group. Notes what it shows about both folders. */
  #admits(from: NodeId, message: LeaderMessage<Body>, body: Body): boolean {
    const { s } = this;
    const { firstMembers: there } = body.value as Partial<RollCall>;
    const isLeader = isLeaders(body);
    if (isOfDestroyedHistory(s, from, message, isLeader)) return false;
    if (!isLeader && message.groupId === undefined && isObstructed(s)) return false;
    if (body.$case !== "rollCall" && isFromReplacedFolder(s, message)) return false;
    joinIfMember(s, from, message, there);
    followAdoption(s, message);
    // Adopted folders compare their histories themselves.
    const isOfAdoption = body.$case === "rollCall" && s.leader === null && s.folder.isCopy;
    const isForeign = isOfAdoption
      ? hasOtherFirstMembers(s, there)
      : isFromAnotherGroup(s, from, message, there, isLeader);
    if (isForeign) this.#refuse(from, message, body, there);
    if (isForeign || (body.$case !== "rollCall" && isFromBeforeRecovery(s, from, message))) return false;
    if (s.disagreeing.size > 0) s.disagreeing.delete(from);
    noteFolder(s, from, message);
    if (message.introduction !== undefined) noteListing(s, from, message.introduction);
    return true;
  }

  #refuse(from: NodeId, message: LeaderMessage<Body>, body: Body, there: string | undefined): void {
    const { s } = this;
    const { firstMembers: here } = s.members.configuration;
    const { asks, standing } = (body.$case === "rollCall" ? body.value : {}) as Partial<RollCall>;
    const no = this.refused(body);
    const kind = no !== undefined || asks === false ? "refusal" : isLeaders(body) ? "leader" : "other";
    const { introduction } = message;
    const verdict = judgeDisagreement(s, {
      from,
      kind,
      there,
      isInUse: standing === Standing.IN_USE,
      introduction,
    });
    if (kind === "refusal") s.disagreeing.set(from, { at: s.now, mark: message.mark });
    const refusal = asks || kind === "leader" ? report(s, false) : here && this.refusal(body, here);
    if (refusal) s.send(from, refusal);
    // Adopted folders enter their new history one after the other, which is no reason for a warning.
    const isAdopting = s.folder.isAdopted || standing === Standing.ADOPTED || isAdoptedWith(s, from, message);
    if (verdict.stops || !isAdopting) s.ask({ type: "disagreement", with: from, ...verdict });
    if (no !== undefined) this.handleMessage(from, s.term, no);
  }

  #receive(from: NodeId, message: LeaderMessage<Body>, body: Body): void {
    const { s } = this;
    const { term, groupId = message.charterId } = message;
    if (body.$case === "rollCall") return onRollCall(s, from, message, body.value as RollCall);
    if (onQuorumRead(s, from, body, term)) return;
    wakeOnMessage(s, from, message);
    if (message.idle !== undefined) hearIdleTime(s, message.idle);
    if (this.isDisruptive(from, term, withoutLateTransfer(s, body, message.transferTerm))) return;
    // A candidate must not take over entries that were appended under another charter.
    const differs = this.wouldLend(body) && groupId !== undefined && groupId !== (logIdOf(s) ?? groupId);
    const isOtherLog = differs || (groupId !== undefined && s.log.lastIndex === 0);
    const no = isOtherLog ? this.refused(body) : undefined;
    if (no !== undefined) return this.handleMessage(from, s.term, no);
    if (term >= s.term) takeContinuation(s, message);
    // A later term makes any member a follower.
    if (term > s.term && this.hasBegun(body)) becomeFollower(s, term, isLeaders(body) ? from : null);
    if (term < s.term) return this.#answerStale(from, body);
    if (isLeaders(body) && s.hasNamelessLog) {
      // Only an introduction shows whether the leader has a charter. It sends one once it has heard this folder.
      if (groupId !== undefined && message.introduction === undefined) return s.send(from, report(s, false));
      dropNamelessLog(s);
    }
    if (isLeaders(body) && hasRivalEntries(s, groupId) && !givesWay(s, message.introduction)) return;
    if (isLeaders(body)) learnHistory(s, message, message.introduction?.charter);
    this.#handle(from, message, body as LeaderBody);
  }

  /** Tells the sender about the later term. Otherwise the sender would never learn why it gets no responses. */
  #answerStale(from: NodeId, body: Body): void {
    if (!isLeaders(body)) return this.handleStaleMessage(from, body);
    const value = { rejected: true, index: 0, hintIndex: 0, hintTerm: 0, round: 0 };
    this.s.send(from, { $case: "appendResponse", value });
  }

  #handle(from: NodeId, message: LeaderMessage<Body>, body: LeaderBody): void {
    const { s } = this;
    switch (body.$case) {
      case "appendRequest":
        followLeader(s, from);
        notePromise(s, body.value.round);
        return onAppendRequest(s, from, body.value);
      case "appendResponse":
        return onAppendResponse(s, from, body.value);
      case "heartbeat":
        followLeader(s, from);
        notePromise(s, body.value.round, (body.value as Heartbeat).noLease);
        hearIdleUntil(s, body.value.idleUntil);
        return onHeartbeat(s, from, body.value);
      case "heartbeatResponse":
        if ((body.value as HeartbeatResponse).suspects) onSuspected(s, from);
        return onHeartbeatResponse(s, from, body.value);
      case "proposeRequest":
        return onProposeRequest(s, from, body.value);
      case "proposeResponse":
        return s.proposals.acknowledge(s, body.value);
      case "readRequest":
        return onReadRequest(s, from, body.value);
      case "readResponse":
        return onReadResponse(s, body.value);
      case "timeoutNow":
        if (s.role !== "follower" && s.role !== "pre-candidate") return;
        s.transferTerm = s.term;
        comparePriorities(s, from, (body.value as TimeoutNow).priorities);
        return this.takeOver(from);
      case "transferRefused":
        return onTransferRefused(s, from);
      default:
        return this.handleMessage(from, message.term, message.body!);
    }
  }

  propose(data: Uint8Array, now: number, isRepeatable?: boolean, version?: number): number {
    this.#wake(now);
    return this.s.proposals.add(data, isRepeatable, version);
  }

  forgetProposal(id: number): boolean {
    return this.s.proposals.forget(id);
  }

  /** As a leader, appends no command until `releaseProposals` has been called as often. */
  holdProposals(): void {
    holdProposals(this.s);
  }

  /** From now on, ignores the commands that followers forward. They send them again to the next leader. */
  refuseForwarded(): void {
    this.s.refusesForwarded = true;
  }

  releaseProposals(now: number): void {
    this.#wake(now);
    releaseProposals(this.s);
  }

  read(now: number): number {
    this.#wake(now);
    return this.s.reads.ticket();
  }

  leaseIndex(now: number): number | undefined {
    this.#wake(now);
    return leaseIndex(this.s);
  }

  freshAt(applied: number, now: number): number {
    this.s.now = now;
    return freshAt(this.s, applied);
  }

  forgetRead(ticket: number): void {
    this.s.reads.forget(ticket);
  }

  transferLeadership(to: NodeId | undefined, now: number): NodeId | null {
    this.#wake(now);
    return beginTransfer(this.s, to);
  }

  spreadSuccessor(except: readonly NodeId[], now: number): NodeId | undefined {
    this.s.now = now;
    return spreadSuccessor(this.s, except);
  }

  /**
   * Begins an election, as if the leader had been silent for an election timeout. The pre-vote prevents this from disturbing a
   * healthy group. While a leader's lease may rely on this member, the election waits.
   */
  campaign(now: number): void {
    this.#wake(now);
    const { s } = this;
    if (s.role === "leader") return;
    s.wantsToCampaign = now < promiseEnd(s);
    if (!s.wantsToCampaign) this.elect();
  }

  forgetLeader(now: number): boolean {
    this.#wake(now);
    return forgetLeader(this.s);
  }

  /** Handles a hint that a peer's process has ended. The hint may be wrong. Returns whether it had an effect. */
  suspect(peer: NodeId, now: number): boolean {
    this.s.now = now;
    return suspect(this.s, peer);
  }

  reach(wanted: Pick<WantedMembers, "voters" | "commitQuorum">, now: number): Reach {
    this.s.now = now;
    return reachOf(this.s, wanted);
  }

  probe(ids: readonly NodeId[], now: number): void {
    this.#wake(now);
    probeNodes(this.s, ids);
  }

  changeMembers(wanted: WantedMembers, now: number): number | ChangeRefusal {
    this.#wake(now);
    return changeMembers(this.s, wanted);
  }

  leaveJoint(now: number): number | ChangeRefusal {
    this.#wake(now);
    return leaveJoint(this.s);
  }

  #wake(now: number): void {
    this.s.now = now;
    noteActivity(this.s);
  }

  /** While `isKept`, this member does not rest. Its leader then keeps sending heartbeats, and it notices if they end. */
  keepAwake(isKept: boolean, now: number): void {
    this.#wake(now);
    this.s.quiescence.staysAwake = isKept;
  }

  peerChanged(id: NodeId, isAlive: boolean, now: number): void {
    this.s.now = now;
    peerChanged(this.s, id, isAlive);
  }

  /** Lets a quiet member count log time by what its host hears of the others. */
  useContacts(contactWith: (id: NodeId) => HostContact | undefined): void {
    this.s.quiescence.contactWith = contactWith;
  }

  storeIdleTime(now: number): void {
    this.s.now = now;
    storeIdleTime(this.s);
  }

  /** Called once all peers have agreed to the latest `ask-peers`. */
  peersAgreed(now: number): void {
    const { s } = this;
    s.now = now;
    if (s.rollCalls.peers === "asked") s.rollCalls.peers = "agreed";
  }

  /** When a node has last refused this member, because it has another group of this name. */
  refusedAt(id: NodeId): number | undefined {
    return this.s.disagreeing.get(id)?.at;
  }

  membersAt(index: number): Members {
    return this.s.history.at(index);
  }

  /**
   * How many committed entries a follower lacks. Infinity while its log position is unknown or it has not responded lately.
   * Undefined for a node that is not a follower.
   */
  lag(id: NodeId): number | undefined {
    const { s } = this;
    const progress = s.progress.get(id);
    if (progress === undefined) return undefined;
    const follows = progress.state === "replicate" && progress.match > 0;
    const isHeard = mayBeAlive(s, id) || s.now - progress.lastContact < timeoutFor(s, id);
    return follows && isHeard && !isUncounted(s, id)
      ? Math.max(0, s.commit - progress.match)
      : Number.POSITIVE_INFINITY;
  }

  follower(id: NodeId, now: number): FollowerStatus {
    this.s.now = now;
    return followerStatus(this.s, id);
  }

  /** On a leader: when a member last answered in this term, and whether it or its host has been silent for too long. */
  contact(id: NodeId, now: number): { readonly answeredAt: number | undefined; readonly isSilent: boolean } {
    const { s } = this;
    s.now = now;
    const isSilent = s.quiescence.lost.has(id) || (!s.quiescence.quiet && isUnresponsive(s, id));
    return { answeredAt: s.progress.get(id)?.answeredAt, isSilent };
  }

  stored({ ticket, last }: StoredEffect, now: number): void {
    const { s } = this;
    s.now = now;
    s.persistence.completed(ticket, last, s.log);
    this.hardStateStored();
    advanceCommit(s);
  }

  applied(index: number): void {
    if (index < this.s.lastApplied.index) return;
    this.s.applying = false;
    this.s.appliedBefore = undefined;
  }

  fetched(effect: FetchEffect, entries: Entry[], now: number): void {
    const { s } = this;
    s.now = now;
    const reader = effect.reader === s.id ? s.reader : s.progress.get(effect.reader)?.reader;
    reader?.take(s, effect, entries);
  }

  compact(index: number, stateBytes = 0): void {
    compactLog(this.s, index, stateBytes);
  }

  compactFully(index: number): void {
    dropEntries(this.s, index);
  }

  setIntake?(intake: ReplicationState["intake"], now: number): void {
    this.s.now = now;
    this.s.intake = intake;
    takeDeferred(this.s);
    takeTurnedAway(this.s);
  }

  get history(): SnapshotOrigin {
    return { groupId: groupIdOf(this.s), firstMembers: this.s.members.configuration.firstMembers };
  }

  acceptsSnapshot(origin: SnapshotOrigin): boolean {
    return acceptsSnapshot(this.s, origin);
  }

  install(from: NodeId, meta: SnapshotMeta, now: number, origin?: SnapshotOrigin): void {
    this.s.now = now;
    if (origin !== undefined) learnHistory(this.s, origin);
    installSnapshot(this.s, from, meta);
  }

  transferred(to: NodeId, index: number | null, now: number): void {
    this.s.now = now;
    snapshotSent(this.s, to, index);
  }

  drain(): readonly LogCoreEffect<LeaderMessage<Body>, LeaderEffect | Own>[] {
    const { s } = this;
    if (s.leader === null) advanceFounding(s);
    if (s.now >= rollCallAt(s)) callRoll(s);
    watchEmptiness(s);
    if (s.role === "leader") advanceTransfer(s);
    if (s.role === "leader") renewMarks(s);
    watchOwnVote(s);
    flushProposals(s);
    flushReads(s);
    if (s.role === "leader") replicate(s);
    const persist = s.persistence.take(s.log, s.hardState);
    if (persist) s.outbox.push(persist);
    applyCommitted(s);
    reportHistory(s);
    s.log.evict(s.persistence.stable, s.options.logCacheBytes, s.lastApplied.index);
    s.announce();
    return s.outbox.splice(0);
  }
}

/** Messages that only a leader sends. */
function isLeaders({ $case }: { readonly $case: string }): boolean {
  return $case === "appendRequest" || $case === "heartbeat";
}
