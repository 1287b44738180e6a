// The rule by which the nodes choose a group's founders: single-decree Paxos, with all nodes as the quorum. These functions are
// pure. founding.ts stores and sends their results.
import type { NodeId } from "@coterie/ports";
import type { Entry } from "../roster/copy.ts";
import type { Ballot, List, Proposal, Standing } from "./records.ts";

const compare = (one: Ballot, other: Ballot): number =>
  one.count - other.count || Number(one.by > other.by) - Number(one.by < other.by);

/** Whether a list names the cluster's founders. Its group has begun with the cluster. */
export const isFirst = (list: List): boolean => list[0]!.mark === undefined;

/** What a folder knows of the cluster's first start. */
export interface Start {
  /** Whether this process has founded the cluster, or claims to. */
  readonly isFounding: boolean;
  readonly founders: readonly NodeId[];
  readonly nodes: readonly Pick<Entry, "id" | "state">[];
}

/**
 * Whether a group begins with the cluster's founders, without an agreement. A folder without a standing has taken part in no
 * agreement, so none can have chosen another list.
 */
export function beginsWithCluster(stored: Standing | undefined, start: Start): boolean {
  const isUnchanged = start.nodes.every(({ id, state }) => start.founders.includes(id) && state === "member");
  return stored === undefined && start.isFounding && isUnchanged;
}

/** The acceptor's rule. Returns its next standing, which is also its answer. A folder's first promise stores `newMark`. */
export function afterProposal(
  standing: Standing,
  { drops, ballot, list }: Proposal,
  newMark: number,
): Standing {
  const { chosen, promised = ballot, mark = newMark } = standing;
  if (chosen !== undefined || drops < (standing.drops ?? 0) || compare(ballot, promised) < 0) return standing;
  return { ...standing, mark, promised: ballot, ...(list && { accepted: { ballot, list } }) };
}

/** Whether an acceptor's answer agrees to the proposal with this ballot. */
export function hasAgreed({ chosen, promised }: Standing, ballot: Ballot): boolean {
  return chosen === undefined && promised !== undefined && compare(promised, ballot) === 0;
}

/** Whether a folder with this standing may have opened the group. */
export const mayHaveOpened = ({ chosen, isOfFirstStart }: Standing): boolean =>
  chosen !== undefined || isOfFirstStart === true;

/** One node's answer to the request for a promise. */
export interface Promised {
  readonly id: NodeId;
  readonly standing: Standing;
  /** False once the node's removal has begun. */
  readonly stays: boolean;
}

/** The proposer's rule, once all nodes have promised: the latest accepted list, or else the folders that stay, if there are any. */
export function listToPropose(promises: readonly Promised[], shards?: number): List | undefined {
  const [latest] = promises
    .flatMap(({ standing }) => standing.accepted ?? [])
    .sort((one, other) => compare(other.ballot, one.ballot));
  const fresh = promises.flatMap(({ id, standing, stays }) =>
    stays ? [{ id, mark: standing.mark!, ...(shards && { shards }) }] : [],
  );
  return latest?.list ?? (fresh.length > 0 ? fresh : undefined);
}

export interface Folder {
  readonly id: NodeId;
  /** Its mark for the group in question. */
  readonly mark: number | undefined;
  readonly hasFoundedCluster: boolean;
}

/** Whether a list names this very folder, and not just another one with its id. */
export function isListed(list: List, { id, mark, hasFoundedCluster }: Folder): boolean {
  const own = list.find((listed) => listed.id === id);
  return own !== undefined && (isFirst(list) ? hasFoundedCluster : own.mark === mark);
}
