import { Configuration, EntryKind, type Member, Members, tally } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { otherPrioritiesOf } from "../election/founders-priorities.ts";
import { askToCampaign, successor } from "../election/leadership-transfer.ts";
import { withMarks } from "../folders/charter.ts";
import { folderOf, isUncounted } from "../folders/counting.ts";
import { appendOwn, becomeFollower } from "../leadership.ts";
import { mayBeAlive } from "../quiescence.ts";
import type { ReplicationState } from "../replication-state.ts";
import { timeoutFor } from "../timeouts.ts";

/** Why a change was refused. */
export type ChangeRefusal =
  | "not-leader"
  | "in-progress"
  | "no-such-configuration"
  | "witnesses"
  | "quorum"
  | "weights"
  | "other-kind"
  | "unreachable"
  | "changed"
  | "unchanged";

/** The requested members. Nodes in neither list are removed. */
export interface WantedMembers {
  readonly voters: readonly Member[];
  readonly learners: readonly Member[];
  /** How many voters make an entry committed; 0 for a majority. Default: as before. */
  readonly commitQuorum?: number | undefined;
  /** The index of the configuration that the caller has seen. If there is a newer configuration, the change is refused. */
  readonly expect?: number | undefined;
  /** Whether the change uses a joint configuration that lasts until `leaveJoint`. */
  readonly explicitLeave?: boolean | undefined;
}

/**
 * Begins a change. Adding or removing one voter takes one entry (thesis §4.1). Any other change goes through a joint
 * configuration (§6). The leader leaves the joint configuration once it is committed. Returns the index of the change in the
 * log.
 */
export function changeMembers(s: ReplicationState, wanted: WantedMembers): number | ChangeRefusal {
  if (s.role !== "leader") return "not-leader";
  // Until a leader has committed an entry of its own term, another change may be in progress without its knowledge.
  if (s.members.isJoint || s.members.index > s.commit || s.commit < s.termStart) return "in-progress";
  const { expect = s.members.index } = wanted;
  if (expect < s.members.changedAt || expect > s.members.index) return "changed";
  const ids = [...wanted.voters, ...wanted.learners].map(({ id }) => id);
  const areDistinct = new Set(ids).size === ids.length && !ids.includes("");
  if (wanted.voters.length === 0 || !areDistinct) return "no-such-configuration";
  const { commitQuorum = s.members.commitQuorum ?? 0 } = wanted;
  const refusal = refuseWitnesses(s.members, wanted) ?? refuseQuorum(wanted.voters, commitQuorum);
  if (refusal) return refusal;
  const { configuration } = s.members;
  forgetSilentFolders(s, wanted.voters);
  if (!canEverDecide(s, wanted.voters, commitQuorum)) return "unreachable";
  const unmarked: Configuration = {
    voters: sorted(wanted.voters),
    outgoing: [],
    learners: sorted(wanted.learners),
    ...(commitQuorum > 0 ? { commitQuorum } : {}),
    firstMembers: configuration.firstMembers,
  };
  // A voter keeps its mark until a renewal. So does a new one that has not answered yet, whose mark is that of no folder.
  const markOf = (id: NodeId): number | undefined =>
    s.members.isVoter(id) ? s.members.markOf(id) : (folderOf(s, id)?.mark ?? 0);
  const target = s.options.marksFolder ? withMarks(unmarked, markOf) : unmarked;
  // Only an entry can replace the priorities of the other founders.
  if (same({ ...configuration, renews: undefined }, target) && otherPrioritiesOf(s) === undefined)
    return "unchanged";
  const { explicitLeave = false } = wanted;
  if (!explicitLeave && isOneStep(s.members, target)) return appendConfiguration(s, target);
  const { voters: outgoing, commitQuorum: outgoingCommitQuorum } = configuration;
  return appendConfiguration(s, {
    ...target,
    outgoing,
    ...(outgoingCommitQuorum ? { outgoingCommitQuorum } : {}),
    ...(explicitLeave ? { explicitLeave } : {}),
  });
}

/** A former member may have destroyed the folder that was last heard. It would take that mark for its old membership. */
function forgetSilentFolders(s: ReplicationState, voters: readonly Member[]): void {
  for (const { id } of voters) {
    const isSilent = s.now - (s.probed.get(id) ?? Number.NEGATIVE_INFINITY) >= timeoutFor(s, id);
    if (isSilent && !s.members.all.includes(id)) s.heard.delete(id);
  }
}

/** Whether these voters have a quorum of listed folders. A renewal needs that quorum too, so without it the group would be lost. */
function canEverDecide(s: ReplicationState, voters: readonly Member[], commitQuorum = 0): boolean {
  const hasVote = (id: NodeId): boolean =>
    s.members.isVoter(id) ? s.members.markOf(id) !== 0 && !isUncounted(s, id) : s.heard.has(id);
  const ids = voters.map(({ id }) => id).filter(hasVote);
  return !s.options.marksFolder || areEnough(voters, commitQuorum, ids);
}

/** Whether these of the voters can both elect a leader and commit. */
export function areEnough(voters: readonly Member[], commitQuorum: number, ids: readonly NodeId[]): boolean {
  const quorum = commitQuorum ? { commitQuorum } : {};
  const members = new Members(0, { voters: [...voters], outgoing: [], learners: [], ...quorum });
  // A commit quorum may be larger than a majority. If it exceeds the number of voters, `changeMembers` refuses the change.
  const canCommit = ids.length >= Math.min(commitQuorum, voters.length);
  return canCommit && tally(members, new Map(ids.map((id) => [id, true]))) === "won";
}

/**
 * Whether every quorum before the change intersects every quorum after it, so that no joint configuration is needed. This holds
 * for majorities of sets that differ by one voter (thesis §4.1), but not for all other quorums.
 */
function isOneStep(before: Members, { voters, commitQuorum }: Configuration): boolean {
  const areWeighted = before.weights !== undefined || voters.some(({ set }) => set !== undefined);
  if (areWeighted) return isAlike(before.configuration.voters, voters);
  const difference = differenceOf(before.voters, voters);
  const majorities = before.commitQuorum === undefined && commitQuorum === undefined;
  return difference === 0 ? before.commitQuorum === commitQuorum : difference === 1 && majorities;
}

/** Whether two ordered lists of weighted voters have the same quorums. */
function isAlike(before: readonly Member[], after: readonly Member[]): boolean {
  const terms = (voters: readonly Member[]): string =>
    voters.map(({ id, set, weight }) => [id, set, weight].join()).join(";");
  return terms(before) === terms(after);
}

/** Leaves a committed joint configuration that lasts until the caller ends it. */
export function leaveJoint(s: ReplicationState): number | ChangeRefusal {
  if (s.role !== "leader") return "not-leader";
  if (!s.members.isJoint || s.members.isRenewing) return "unchanged";
  return s.members.index > s.commit || s.commit < s.termStart ? "in-progress" : leave(s);
}

function leave(s: ReplicationState): number {
  const { voters, learners, commitQuorum, firstMembers, renews } = s.members.configuration;
  return appendConfiguration(s, {
    voters,
    outgoing: [],
    learners,
    ...(commitQuorum ? { commitQuorum } : {}),
    firstMembers,
    renews,
  });
}

/**
 * A group has at most one witness, and needs a voter that can lead. With two witnesses, the content of a committed entry could
 * be on only one member. A witness cannot become a full member or vice versa, because a witness's log lacks the content that a
 * full member needs.
 */
function refuseWitnesses(members: Members, { voters, learners }: WantedMembers): ChangeRefusal | undefined {
  const witnesses = voters.filter(({ witness }) => witness);
  if (witnesses.length > 1 || witnesses.length === voters.length || learners.some(({ witness }) => witness))
    return "witnesses";
  // Such a pair survives no failure, and is stuck if the voter restarts before the witness has the configuration.
  if (witnesses.length > 0 && members.voters.length === 1 && voters.length === 2) return "witnesses";
  const turned = [...voters, ...learners].some(
    ({ id, witness = false }) => members.all.includes(id) && members.isWitness(id) !== witness,
  );
  return turned ? "other-kind" : undefined;
}

/**
 * Either all voters have a weight or none has, and at least one weight must be above zero. A witness cannot be combined with
 * weights or a `commitQuorum`, because only majorities are safe with a witness.
 */
function refuseQuorum(voters: readonly Member[], commitQuorum: number): ChangeRefusal | undefined {
  const hasWitness = voters.some(({ witness }) => witness);
  if (voters.some(({ set }) => set !== undefined)) {
    const areWhole = voters.every(({ set }) => set !== undefined) && voters.some(({ weight }) => weight);
    return areWhole && !hasWitness && commitQuorum === 0 ? undefined : "weights";
  }
  if (commitQuorum === 0) return undefined;
  return commitQuorum > voters.length || hasWitness ? "quorum" : undefined;
}

export function appendConfiguration(s: ReplicationState, configuration: Configuration): number {
  appendOwn(s, EntryKind.CONFIGURATION, "", 0, Configuration.encode(configuration).finish());
  s.adopt(s.log.entry(s.log.lastIndex)!);
  return s.log.lastIndex;
}

/** Leaves a joint configuration that is committed. A leader that is no longer a voter transfers the leadership. */
export function afterCommit(s: ReplicationState): void {
  if (s.role !== "leader" || s.members.index > s.commit) return;
  if (s.members.isJoint) {
    if (!s.members.configuration.explicitLeave) leave(s);
  } else if (!s.members.isVoter(s.id)) {
    const next = successor(s, undefined);
    if (next !== null) askToCampaign(s, next);
    becomeFollower(s, s.term, null);
  }
}

function sorted(members: readonly Member[]): Member[] {
  return members.map(withoutDefaults).sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Omits default values, because configurations do not store them. */
function withoutDefaults({ id, address, priority = 0, witness = false, set, weight = 0 }: Member): Member {
  return {
    id,
    address,
    ...(priority > 0 ? { priority } : {}),
    ...(witness ? { witness } : {}),
    ...(set === undefined ? {} : { set, weight }),
  };
}

function same(one: Configuration, other: Configuration): boolean {
  const bytes = (configuration: Configuration): string => Configuration.encode(configuration).finish().join();
  return bytes(one) === bytes(other);
}

/** How many voters are in one list but not in the other. */
function differenceOf(before: readonly NodeId[], after: readonly Member[]): number {
  const added = after.filter(({ id }) => !before.includes(id)).length;
  const removed = before.filter((id) => !after.some((member) => member.id === id)).length;
  return added + removed;
}

/** Which voters of a configuration respond to this leader, and whether they are enough to commit entries. */
export interface Reach {
  readonly isEnough: boolean;
  /** Whether they could be enough, if the silent ones returned. */
  readonly isPossible: boolean;
  readonly answer: readonly NodeId[];
  /** Members that have responded before, but not lately. */
  readonly silent: readonly NodeId[];
  /** Members that have never responded. */
  readonly never: readonly NodeId[];
  /** Voters whose responses do not count, because their folders are new or restored. Absent if there are none. */
  readonly unconfirmed?: readonly NodeId[];
}

/** A configuration takes effect as soon as it is in the log. If too few of its voters respond, the change cannot be undone. */
export function reachOf(
  s: ReplicationState,
  { voters, commitQuorum }: Pick<WantedMembers, "voters" | "commitQuorum">,
): Reach {
  const answeredAt = (id: NodeId): number | undefined =>
    s.progress.has(id) ? s.progress.get(id)!.answeredAt : s.probed.get(id);
  const answers = (id: NodeId): boolean => {
    const at = answeredAt(id);
    return at !== undefined && (mayBeAlive(s, id) || s.now - at < timeoutFor(s, id));
  };
  const ids = voters.map(({ id }) => id);
  const unconfirmed = ids.filter((id) => isUncounted(s, id));
  const counted = ids.filter((id) => !unconfirmed.includes(id));
  const answer = counted.filter((id) => id === s.id || answers(id));
  const others = counted.filter((id) => !answer.includes(id));
  return {
    isEnough: areEnough(voters, commitQuorum ?? 0, answer),
    isPossible: canEverDecide(s, voters, commitQuorum),
    answer,
    silent: others.filter((id) => answeredAt(id) !== undefined),
    never: others.filter((id) => answeredAt(id) === undefined),
    ...(unconfirmed.length > 0 ? { unconfirmed } : {}),
  };
}

/** Sends a heartbeat to nodes that are not members yet, to find out whether they respond. */
export function probeNodes(s: ReplicationState, ids: readonly NodeId[]): void {
  if (s.role !== "leader") return;
  const { firstMembers } = s.members.configuration;
  const round = ++s.reads.round;
  for (const id of ids) {
    if (id === s.id || s.progress.has(id)) continue;
    s.send(id, {
      $case: "heartbeat",
      value: { leaderCommit: 0, round, firstMembers },
    });
  }
}
