import { majority, votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { type Charter, Standing } from "../../gen/leader.ts";
import { campaignSoon } from "../election/election-timeout.ts";
import { hasOtherFirstMembers, isOnlyVoter } from "../membership/first-members.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { completeAdoption, draftAdoption, ownAdoption, skipTerms } from "./adoption.ts";
import { draftCharter, firstMembers, holdCharter, isObstructed, promisedCharter } from "./charter.ts";
import { isHeir } from "./destroyed.ts";
import { changeFolder, isUnlisted } from "./own-folder.ts";
import { isAbandoned, promise } from "./roll-call.ts";
import { wantsToStandIn } from "./stand-in.ts";

// A history begins unanimously, because a voter that is silent may have the data. Each founder takes these steps by itself:
//
// 1. All voters report that they are empty. Then the host's peers agree: none has a group of this name with this node.
// 2. It promises the charter with their marks, unless another founder has passed one on.
// 3. All voters report that they have promised that charter. Then the peers agree again.
// 4. The charter is open: the founder may campaign, in an ordinary election.
//
// After step 3, every voter holds the charter, so no second history begins while one of their folders is left. A founders' record
// of the host stands for these steps, and lets a majority begin a later group.

/** A holder of a founders' record waits this many election timeouts before it tries the steps. */
const recordTimeouts = 3;

/** Called once at each start. `isNew`: the group has stored no state yet. `hasNewMark`: the stored mark was replaced. */
export function startFounding(s: ReplicationState, isNew: boolean, hasNewMark: boolean): void {
  const { log, options, members, folder } = s;
  if (hasNewMark && s.charter && (log.lastIndex === 0 || promisedCharter(s))) holdCharter(s, undefined);
  const { firstMembers: founders } = s.charter?.charter?.configuration ?? {};
  if (log.lastIndex === 0 && hasOtherFirstMembers(s, founders)) holdCharter(s, undefined);
  if (isNew && log.lastIndex > 0 && members.index === 0 && isOnlyVoter(s) && !members.markOf(s.id))
    beginFromCopy(s);
  else if (log.lastIndex === 0 && members.isVoter(s.id)) {
    // An outdated record could elect a leader that can never commit, if that takes more than a majority.
    const usesRecord = (members.commitQuorum ?? 0) <= majority(members.voters.length);
    const recorded =
      usesRecord && folder.mark === options.founding?.mark ? options.founding.recorded : undefined;
    if (options.needsAllFounders === false) beginWithMajority(s, hasNewMark);
    else if (recorded !== undefined && s.charter === undefined)
      holdCharter(s, { charter: draftCharter(s, (id) => recorded.get(id)), isPromised: false, isOpen: true });
    if (s.charter?.isPromised === false)
      s.rollCalls.askAt = s.now + recordTimeouts * options.electionTimeoutMs;
  }
  // A configuration from a snapshot has its marks already.
  const first = s.history.at(0);
  if (s.charter && first.index === 0 && !first.markOf(first.voters[0]!))
    s.history.replaceFirst(firstMembers(first, s.charter));
}

/** `beginFrom` has stored a state, whose only voter is this node. */
function beginFromCopy(s: ReplicationState): void {
  const charter = draftCharter(s, () => s.folder.mark);
  holdCharter(s, { charter, isPromised: true, isOpen: true });
  changeFolder(s, { isCopy: false, isAdopted: false });
  s.groupId = charter.groupId;
  s.setTerm(skipTerms(s, s.term), null);
  s.continuesFromCopy = true;
}

/** The caller vouches that the group is new. The first configuration then has no marks, and the first leader lists them. */
function beginWithMajority(s: ReplicationState, hasNewMark: boolean): void {
  const charter = s.charter?.charter ?? (isOnlyVoter(s) ? draftCharter(s, () => s.folder.mark) : undefined);
  if (charter !== undefined) holdCharter(s, { charter, isPromised: true, isOpen: true });
  else if ((s.term === 0 || hasNewMark) && !s.folder.isCopy && s.options.founding?.isListed !== false)
    changeFolder(s, { isOriginal: true });
}

/** A folder that returns after another has run in its place has an outdated record: its successor may have begun this group. */
export function isFromReplacedFolder(
  s: ReplicationState,
  { mark, groupId }: LeaderMessage<unknown>,
): boolean {
  if (s.log.lastIndex > 0 || groupId !== undefined || s.charter?.isPromised || mark === undefined)
    return false;
  return s.options.needsAllFounders !== false && s.options.founding?.isReplaced?.(mark) === true;
}

/** Takes the next steps. Called at each drain of a member without a leader. */
export function advanceFounding(s: ReplicationState): void {
  if (!s.options.marksFolder || isObstructed(s)) return;
  const promised = promisedCharter(s);
  if (promised !== undefined && isAbandoned(s, promised)) holdCharter(s, undefined);
  if (!s.members.isVoter(s.id)) return;
  if (wantsToStandIn(s) && havePeersAgreed(s)) {
    s.standIn = { id: s.id, mark: s.folder.mark, membersIndex: s.members.changedAt };
    s.rollCalls.askAt = s.now;
    s.rollCalls.peers = "unasked";
    return campaignSoon(s);
  }
  if (promisedCharter(s) === undefined && ownAdoption(s) === undefined) {
    const draft = s.log.lastIndex === 0 ? draftFounding(s) : draftAdoption(s);
    if (draft === undefined || !havePeersAgreed(s) || isHeir(s, draft)) return;
    promise(s, draft);
  }
  const charter = ownAdoption(s) ?? ownFounding(s);
  if (charter === undefined || unpromised(s, charter).length > 0 || !havePeersAgreed(s)) return;
  if (isHeir(s, charter)) return;
  holdCharter(s, { charter, isPromised: true, isOpen: true });
  if (charter.adoption) completeAdoption(s, charter);
  campaignSoon(s);
}

function draftFounding(s: ReplicationState): Charter | undefined {
  const { reports } = s.rollCalls;
  if (s.options.needsAllFounders === false) return undefined;
  if (votersExcept(s.members, s.id).some((id) => reports.get(id)?.standing !== Standing.EMPTY))
    return undefined;
  return draftCharter(s, (id) => (id === s.id ? s.folder : reports.get(id)!).mark);
}

function ownFounding(s: ReplicationState): Charter | undefined {
  const charter = promisedCharter(s);
  return charter?.adoption || !isUnlisted(s) || s.charter?.isOpen ? undefined : charter;
}

/** The voters that have not reported this charter. */
export function unpromised(s: ReplicationState, { groupId }: Charter): NodeId[] {
  const { reports } = s.rollCalls;
  return votersExcept(s.members, s.id).filter((id) => reports.get(id)?.charter?.groupId !== groupId);
}

/** Begins a round of questions if none has begun. The operator's adoption needs none. */
function havePeersAgreed(s: ReplicationState): boolean {
  const { rollCalls, folder, options } = s;
  if (folder.isAdopted || options.founding === undefined) return true;
  if (rollCalls.peers === "unasked") {
    rollCalls.peers = "asked";
    s.ask({ type: "ask-peers", voters: s.members.voters });
  }
  return rollCalls.peers === "agreed";
}
