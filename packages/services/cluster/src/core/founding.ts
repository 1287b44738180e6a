import type { NodeId } from "@coterie/host";
import { oddUpTo } from "./next-change.ts";
import type { Sizes } from "./quota.ts";

/** The founders of a cluster, each with the id of the disk that it had when the cluster began. */
export type Charter = Readonly<Record<NodeId, string>>;

/** What a node tells another node that starts with an empty disk. */
export interface Introduction {
  /** The random id of the node's disk. */
  readonly disk: string;
  /** The founders in the node's settings, until it has decided how it starts. */
  readonly founders: readonly NodeId[];
  /** Set on founders once they have agreed. */
  readonly charter?: Charter | undefined;
  /** The version of the cluster's record that the node has. With a charter: the version that all its founders have. */
  readonly recordVersion?: number | undefined;
  /** Whether the node is a member of a cluster. */
  readonly isMember: boolean;
  /** Whether the node's settings name a backup, or its cluster began from one. */
  readonly restores?: boolean | undefined;
  /** Whether the node's disk has a part of a backup. */
  readonly isRestoring?: boolean | undefined;
  /** Whether the node loses its data when it stops. */
  readonly inMemory?: boolean | undefined;
  /** Why the node may neither begin a cluster nor restore a backup. */
  readonly obstacle?: string | undefined;
  /** How much data the node has. */
  readonly sizes?: Sizes | undefined;
}

export type FirstStep =
  /** Start as one of the first voters. */
  | { readonly type: "found"; readonly charter: Charter }
  /** Start without a vote, and wait to be added. */
  | { readonly type: "join" }
  /** All founders are new. Ask again: if the answers are the same, the cluster begins. */
  | { readonly type: "confirm"; readonly charter: Charter }
  | { readonly type: "wait"; readonly reason: string };

/**
 * Decides how a node with an empty disk starts. `answers` has an entry for each node that is up, including this node; undefined
 * if the node did not answer. `proposed` is the charter of the previous round, if that round ended with `confirm`.
 *
 * A cluster begins only if all founders answer. A majority would not be enough: a founder that has lost its disk and one that
 * has never run could not know that the third founder has data. Two equal rounds prove that all founders' disks were new at the
 * same moment, so no earlier charter can have had a majority.
 */
export function firstStep(
  id: NodeId,
  answers: ReadonlyMap<NodeId, Introduction | undefined>,
  proposed: Charter | undefined,
): FirstStep {
  const own = answers.get(id)!;
  const all = [...answers];
  const named = all.find(([, answer]) => answer?.charter?.[id] === own.disk);
  if (named) return { type: "found", charter: named[1]!.charter! };
  if (all.some(([, answer]) => answer?.isMember || answer?.charter)) return { type: "join" };

  const obstacle = all.find(([, answer]) => answer?.obstacle)?.[1]?.obstacle;
  if (obstacle !== undefined) return { type: "wait", reason: obstacle };

  const { founders } = own;
  if (!founders.includes(id))
    return { type: "wait", reason: "It is not a founder, and has found no node that has begun a cluster." };
  const silent = [...new Set([...founders, ...answers.keys()])].filter((node) => !answers.get(node));
  if (silent.length > 0)
    return {
      type: "wait",
      reason: `A new cluster begins once all founders are up, and there is no answer from ${silent.join(", ")}.`,
    };
  // Nodes that have a backup and no list of founders are all their own founders.
  const restoresAlone = (node: NodeId): boolean =>
    answers.get(node)!.restores === true && answers.get(node)!.founders.join() === node;
  const rivals = restoresAlone(id) ? [...answers.keys()].filter(restoresAlone) : [];
  for (const [node, answer] of all) {
    const theirs = answer!.founders;
    const isSame = theirs.length === founders.length && theirs.every((one) => founders.includes(one));
    if (isSame || rivals.includes(node) || !(founders.includes(node) || theirs.includes(node))) continue;
    return {
      type: "wait",
      reason: `Its founders are ${founders.join(", ")}, but those of ${node} are ${theirs.join(", ") || "not set"}. Give all founders the same list.`,
    };
  }
  const voters = firstVotersAmong(rivals.length > 0 ? rivals : founders, (node) => answers.get(node)!);
  if (!voters.includes(id))
    return { type: "wait", reason: `It joins once the cluster has begun on ${voters.join(", ")}.` };
  const charter = Object.fromEntries(voters.map((node) => [node, answers.get(node)!.disk]));
  const isConfirmed = voters.every((node) => proposed?.[node] === charter[node]);
  return { type: isConfirmed ? "found" : "confirm", charter };
}

/** The version of the cluster's record that all founders of a charter have. 0 if that is not known. */
export function versionOfFounders(
  charter: Charter,
  answers: ReadonlyMap<NodeId, Introduction | undefined>,
): number {
  const founders = Object.keys(charter).map((id) => answers.get(id));
  const agreed = founders.filter((answer) => answer?.charter);
  return Math.min(...(agreed.length > 0 ? agreed : founders).map((answer) => answer?.recordVersion ?? 0));
}

/** A backup is restored by one founder alone. Founders without a disk do not vote next to founders with disks. */
function firstVotersAmong(
  founders: readonly NodeId[],
  introductionOf: (node: NodeId) => Introduction,
): readonly NodeId[] {
  const restoring = founders.filter((node) => introductionOf(node).restores);
  const interrupted = restoring.find((node) => introductionOf(node).isRestoring);
  const able = restoring.length > 0 ? restoring : founders;
  const withDisk = able.filter((node) => !introductionOf(node).inMemory).sort();
  if (restoring.length > 0) return [interrupted ?? withDisk[0] ?? restoring.sort()[0]!];
  if (withDisk.length === 0 || withDisk.length === founders.length) return founders;
  return withDisk.slice(0, oddUpTo(withDisk.length));
}
