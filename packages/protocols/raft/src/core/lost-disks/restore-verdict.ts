import type { NodeId } from "@coterie/host";
import { type Members, reachedByQuorum, tally, votersExcept } from "@coterie/log-engine";

/** What a member with a restored folder knows about its group. */
export interface RestoreFacts {
  readonly id: NodeId;
  /** The latest configuration in this member's log or in any report. */
  readonly members: Members;
  /** The reports so far. An unsure member may itself have forgotten acknowledged entries. */
  readonly reports: ReadonlyMap<NodeId, { readonly isUnsure: boolean }>;
}

/** The next leader's log must go as far as the logs of all voters. */
export interface CompareLogs {
  readonly kind: "compareLogs";
  /** No other voter is sure of its log. This also holds for a sole voter. */
  readonly areAllRestored: boolean;
  /** Restored members alone can elect a leader, so a learner may hold entries of terms that no voter remembers. */
  readonly mustSkipTerms: boolean;
}

export type RestoreVerdict =
  /** No quorum needs this member, so only a leader confirms it. */
  | { readonly kind: "notVoter" }
  | { readonly kind: "waitForReports" }
  /** The other members can elect a leader and commit an entry, which will confirm this member. */
  | { readonly kind: "othersConfirm" }
  /** A commit quorum may have consisted of restored members only, so all logs may lack a committed entry. */
  | { readonly kind: "logsUntrusted" }
  | CompareLogs;

/**
 * Decides how a member with a restored folder gets its vote back.
 *
 * For example, one restored voter of three lets the others confirm it. Two restored voters of three cannot trust the logs, because
 * they may have committed an entry without the third. If all three are restored, they compare their logs.
 */
export function restoreVerdictOf({ id, members, reports }: RestoreFacts): RestoreVerdict {
  if (!members.isVoter(id)) return { kind: "notVoter" };
  const others = votersExcept(members, id);
  if (!others.every((voter) => reports.has(voter))) return { kind: "waitForReports" };
  const isSure = (voter: NodeId): boolean => reports.get(voter)?.isUnsure === false;
  const sure = others.filter(isSure);
  const unsure = [id, ...others].filter((voter) => !isSure(voter));
  if (canCommit(members, isSure) && canElect(members, sure)) return { kind: "othersConfirm" };
  // If all members are restored, no better logs exist.
  const areAllRestored = sure.length === 0;
  if (!areAllRestored && canCommit(members, (voter) => !isSure(voter))) return { kind: "logsUntrusted" };
  return { kind: "compareLogs", areAllRestored, mustSkipTerms: canElect(members, unsure) };
}

function canCommit(members: Members, takesPart: (voter: NodeId) => boolean): boolean {
  return reachedByQuorum(members, (voter) => Number(takesPart(voter))) > 0;
}

function canElect(members: Members, voters: readonly NodeId[]): boolean {
  return tally(members, new Map(voters.map((voter) => [voter, true]))) === "won";
}
