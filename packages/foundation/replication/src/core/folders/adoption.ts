import { Configuration, EntryKind, votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { type Adoption, type Charter, Standing } from "../../gen/leader.ts";
import { recoveredIn } from "../fingerprint.ts";
import type { LeaderMessage, ReplicationState } from "../replication-state.ts";
import { draftCharter, dropLog, holdCharter, logIdOf, membersOf } from "./charter.ts";
import type { Report } from "./folder-state.ts";
import { changeFolder, isUnlisted } from "./own-folder.ts";

// Copies only follow, so a group whose folders are mostly copies waits. Once the operator has adopted the folders, the voter with
// the latest log founds a new history on top of that log, with the steps of founding.ts. The last step appends the charter's
// configuration, as a leader of a later term would have.

/**
 * Terms serve as fencing tokens, so the new history skips more elections than the lost one can have held. The number is random,
 * because a backup may be restored twice. It stays small, because ZooKeeper's zxids need terms below 2^21.
 */
export function skipTerms({ random, options }: ReplicationState, term: number): number {
  return term + random.between(2 ** 14, 2 ** 15) * (options.termStep ?? 1);
}

/** Whether this folder is a copy of a group that never had a second member. Only the host's peers could know better. */
export function adoptsItself(s: ReplicationState): boolean {
  return s.folder.isCopy && s.members.all.length === 1 && s.members.changedAt === 0 && isUnlisted(s);
}

/** A later copy of such a folder has another mark, so this is about the folder in its present place. */
export function goesOnAlone(s: ReplicationState): "recovered" | "adopted-itself" | undefined {
  const { members, id, folder } = s;
  if (members.markOf(id) !== folder.mark) return undefined;
  if (recoveredIn(members.configuration.firstMembers) > 0) return "recovered";
  return s.charter?.charter?.adoption && members.voters.length === 1 ? "adopted-itself" : undefined;
}

/** Why a voter's report keeps this member from beginning the adoption; undefined if it does not. */
export function objectionOf(
  s: ReplicationState,
  id: NodeId,
): "silent" | "not-adopted" | "other-history" | "later-log" | undefined {
  const report = s.rollCalls.reports.get(id);
  if (report === undefined) return "silent";
  if (report.standing === Standing.EMPTY) return undefined;
  if (report.standing !== Standing.ADOPTED) return "not-adopted";
  if (!isRelated(s, report)) return "other-history";
  // A witness has no commands, so its log cannot be continued.
  if (s.members.isWitness(id)) return undefined;
  const { index, term } = s.log.last;
  const lead = report.lastTerm - term || report.lastIndex - index;
  // A log without an id may be from a lost history, so it never replaces one with an id.
  if (report.groupId !== undefined && logIdOf(s) === undefined) return "later-log";
  if (report.groupId === undefined && logIdOf(s) !== undefined) return lead > 0 ? "other-history" : undefined;
  return lead > 0 || (lead === 0 && id < s.id) ? "later-log" : undefined;
}

/** Logs can be compared if they are of one history, or if an adoption has led from one to the other. */
function isRelated(s: ReplicationState, { groupId, charter }: Report): boolean {
  if (groupId === undefined || logIdOf(s) === undefined) return true;
  const own = [logIdOf(s), s.charter?.charter?.adoption?.parent];
  return own.includes(groupId) || own.includes(charter?.adoption?.parent ?? groupId);
}

export function draftAdoption(s: ReplicationState): Charter | undefined {
  const { members, folder, rollCalls } = s;
  if (!(folder.isAdopted || adoptsItself(s)) || !isUnlisted(s) || s.options.isWitness) return undefined;
  const others = votersExcept(members, s.id);
  if (others.some((id) => objectionOf(s, id) !== undefined)) return undefined;
  const reportOf = (id: NodeId): Report => rollCalls.reports.get(id)!;
  const draft = draftCharter(s, (id) => (id === s.id ? folder : reportOf(id)).mark);
  const configuration = draft.configuration!;
  if (members.isRenewing) Object.assign(configuration, { outgoing: [], outgoingCommitQuorum: undefined });
  if (configuration.outgoing.length === 0) configuration.renews = members.changedAt;
  const term = skipTerms(s, Math.max(s.term, ...others.map((id) => reportOf(id).term)));
  const { index: lastIndex, term: lastTerm } = s.log.last;
  return { ...draft, adoption: { parent: logIdOf(s), by: s.id, term, lastIndex, lastTerm } };
}

/** The adoption that this folder has drafted, until its configuration is in the log. */
export function ownAdoption(s: ReplicationState): Charter | undefined {
  const charter = s.charter?.charter;
  if (charter?.adoption?.by !== s.id || s.log.last.term >= charter.adoption.term) return undefined;
  return membersOf(charter).lists(s.id, s.folder) ? charter : undefined;
}

export function completeAdoption(s: ReplicationState, charter: Charter): void {
  const { term } = charter.adoption!;
  if (adoptsItself(s) && !s.folder.isAdopted) s.ask({ type: "notice", what: "adopted-itself", peer: s.id });
  enterHistory(s, charter.groupId);
  if (term > s.term) s.setTerm(term, null);
  const { index, time } = s.log.last;
  const data = Configuration.encode(charter.configuration!).finish();
  const entry = { index: index + 1, term, kind: EntryKind.CONFIGURATION, time, origin: "", id: 0, data };
  s.log.append(entry);
  s.adopt(entry);
}

/** Called for each message. A voter enters the adoption that it has promised, and an adopted learner that of its own history. */
export function followAdoption(s: ReplicationState, { groupId, introduction }: LeaderMessage<unknown>): void {
  if (groupId === undefined || groupId === logIdOf(s) || s.log.lastIndex === 0) return;
  const offered = introduction?.charter;
  if (s.folder.isAdopted && offered?.adoption && continuesOwnLog(s, offered.adoption))
    holdCharter(s, { charter: offered, isPromised: true, isOpen: true });
  if (s.charter?.charter?.groupId !== groupId) return;
  // Unless both logs have an id, equal indexes and terms do not show that the entries are equal.
  const { adoption } = s.charter.charter;
  if (s.commit === 0 && adoption && (adoption.parent === undefined || logIdOf(s) === undefined)) dropLog(s);
  enterHistory(s, groupId);
}

/** A learner may have committed entries that the adopted voters lack. It then stays in the former history. */
function continuesOwnLog(
  { groupId, commit, log }: ReplicationState,
  { parent, lastIndex, lastTerm }: Adoption,
): boolean {
  return parent === groupId && commit <= lastIndex && log.term(commit)! <= lastTerm;
}

/** Whether the sender's folder is one of those with which this member was adopted. */
export function isAdoptedWith(s: ReplicationState, from: NodeId, { mark }: LeaderMessage<unknown>): boolean {
  const charter = s.charter?.charter;
  return charter?.adoption !== undefined && membersOf(charter).markOf(from) === mark;
}

function enterHistory(s: ReplicationState, groupId: number): void {
  s.groupId = groupId;
  s.continuation = undefined;
  s.continuesFromCopy = true;
  changeFolder(s, { isAdopted: false });
}
