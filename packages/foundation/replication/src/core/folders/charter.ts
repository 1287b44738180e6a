import {
  type Configuration,
  type Entry,
  EntryKind,
  logStart,
  type Member,
  Members,
} from "@coterie/log-engine";
import { FirstEntry } from "@coterie/log-engine/internal";
import type { NodeId } from "@coterie/ports";
import type { Charter, HeldCharter } from "../../gen/leader.ts";
import { earlierId } from "../../legacy/birth.ts";
import { hash } from "../quiescence-state.ts";
import type { ReplicationState } from "../replication-state.ts";

// An index and a term identify an entry only within one history. So each history has an id, which all messages carry, and members
// ignore other histories. A *charter* begins a history: it has the id, and the marks of the first voters. founding.ts decides when.
//
// A folder without entries belongs to no history. It votes for any candidate, and takes the charter of the leader that it follows.
// Founders with different records may each append a first entry, so an id binds a folder only once it knows of a commit.

/** The id of the history that this member's entries belong to, if it is known. */
export function logIdOf({ log, groupId, charter: held }: ReplicationState): number | undefined {
  if (log.lastIndex === 0) return undefined;
  return groupId ?? (held?.charter?.adoption ? undefined : held?.charter?.groupId);
}

/** The same id, once it binds this member. */
export function groupIdOf(s: ReplicationState): number | undefined {
  return s.groupId !== undefined || s.commit > 0 ? logIdOf(s) : undefined;
}

/** Whether a message comes from another history than this member's. */
export function hasOtherGroupId(s: ReplicationState, there: number | undefined): boolean {
  return there !== undefined && there !== (groupIdOf(s) ?? there);
}

export function withMarks(
  configuration: Configuration,
  markOf: (id: NodeId) => number | undefined,
): Configuration {
  const marked = (voters: readonly Member[]): Member[] =>
    voters.map((voter) => ({ ...voter, mark: markOf(voter.id) }));
  return { ...configuration, voters: marked(configuration.voters), outgoing: marked(configuration.outgoing) };
}

/** The id follows from the marks, so founders that know the same marks draft the same charter. */
export function draftCharter(s: ReplicationState, markOf: (id: NodeId) => number | undefined): Charter {
  const marks = s.members.voters.map(markOf);
  const groupId = 2 + (hash(`${s.options.founding?.name}/${marks}`) % (2 ** 31 - 2));
  return { groupId, configuration: withMarks(s.members.configuration, markOf) };
}

export function membersOf({ configuration }: Charter): Members {
  return new Members(0, configuration!);
}

/** The charter that this folder has promised, until its log belongs to that history. */
export function promisedCharter(s: ReplicationState): Charter | undefined {
  const { charter, isPromised } = s.charter ?? {};
  return isPromised && charter!.groupId !== logIdOf(s) ? charter : undefined;
}

/** Stores a charter, or drops the one that this folder holds. */
export function holdCharter(s: ReplicationState, held: HeldCharter | undefined): void {
  const wasOpen = s.charter?.isOpen === true;
  if (held?.charter?.adoption) s.groupId ??= logIdOf(s);
  s.charter = held;
  s.persistence.stateChanged();
  if (s.log.lastIndex > 0 || !(wasOpen || held?.isOpen)) return;
  s.history.reset(firstMembers(s.givenMembers, held));
  s.membersChanged();
}

/** The configuration before the first entry. A founder keeps its own options, and takes only the marks. */
export function firstMembers({ configuration: own }: Members, held: HeldCharter | undefined): Members {
  const listed = held?.isOpen && !held.charter!.adoption ? membersOf(held.charter!) : undefined;
  if (listed !== undefined && own.voters.length === 0) return listed;
  return new Members(
    0,
    withMarks(own, (id) => listed?.markOf(id)),
  );
}

/** Called with a leader's message or snapshot, before any of its entries is stored. */
export function learnHistory(
  s: ReplicationState,
  {
    groupId,
    charterId = groupId,
  }: { readonly groupId?: number | undefined; readonly charterId?: number | undefined },
  offered?: Charter,
): void {
  if (s.log.lastIndex > 0 && s.groupId !== undefined) return;
  if (hasRivalEntries(s, charterId)) dropLog(s);
  if (s.log.lastIndex > 0) {
    s.groupId = groupId;
    return groupId === undefined ? undefined : s.persistence.stateNoted?.();
  }
  const own = s.charter?.charter;
  const charter = offered ?? (own?.groupId === charterId ? own : undefined);
  if (charter?.groupId !== own?.groupId || (charter && !(s.charter!.isOpen && s.charter!.isPromised)))
    holdCharter(s, charter && { charter, isPromised: true, isOpen: true });
  if (s.groupId === groupId) return;
  s.groupId = groupId;
  s.persistence.stateChanged();
}

/** Whether this member has entries under another charter, and knows of no commit. */
export function hasRivalEntries(s: ReplicationState, charterId: number | undefined): boolean {
  return groupIdOf(s) === undefined && charterId !== undefined && charterId !== (logIdOf(s) ?? charterId);
}

/** Entries under another charter may share their index and term with the leader's. */
export function dropLog(s: ReplicationState): void {
  s.log.reset(logStart);
  s.persistence.reset(logStart);
  if (s.history.truncate(1)) s.membersChanged();
}

/** The data of the first entry. A group without a charter draws its id here. */
export function firstEntry(s: ReplicationState): Uint8Array | undefined {
  if (s.charter?.isOpen === false) holdCharter(s, undefined);
  // A late message of a lost history may have left its id.
  if (s.groupId !== undefined) learnHistory(s, { charterId: s.charter?.charter?.groupId });
  return s.options.founding?.firstEntry(s.charter?.charter?.groupId ?? s.random.between(2, 2 ** 31 - 1));
}

/** Called with the first entry, once it is committed. */
export function noteFirstEntry(s: ReplicationState, { kind, data }: Entry): void {
  const hasSeveralFounders = s.members.configuration.firstMembers?.includes(", ") === true;
  const isListed = kind === EntryKind.NOOP && hasSeveralFounders && s.options.founding !== undefined;
  const groupId = logIdOf(s) ?? (isListed ? (FirstEntry.decode(data).groupId ?? earlierId) : undefined);
  learnHistory(s, { groupId });
}

/** Whether the host forbids a new history. */
export function isObstructed(s: ReplicationState): boolean {
  return s.log.lastIndex === 0 && s.options.founding?.hasObstacle?.() === true;
}
