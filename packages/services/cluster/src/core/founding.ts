import type { NodeId } from "@coterie/ports";
import { oddUpTo } from "./next-change.ts";
import type { Sizes } from "./quota.ts";

/** What a node tells another node that starts with an empty disk. */
export interface Introduction {
  /** The founders in the node's settings, until it has decided how it starts. */
  readonly founders: readonly NodeId[];
  /** The first voters of the cluster that the node has decided to begin. */
  readonly voters?: readonly NodeId[] | undefined;
  /** The version of the cluster's record that the node has. With `voters`: the version that all of them have. */
  readonly recordVersion?: number | undefined;
  /** Whether the node has had a cluster's record from a leader. */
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
  | { readonly type: "found"; readonly voters: readonly NodeId[] }
  /** Start without a vote, and wait to be added. */
  | { readonly type: "join" }
  | { readonly type: "wait"; readonly reason: string };

/**
 * Decides how a node with an empty disk starts. `answers` has an entry for each node that is up, including this node; undefined
 * if the node did not answer.
 *
 * The log begins a history only if all its first voters are empty. It does not know the other founders, nor the nodes that gossip
 * has found, which may have the data. So all of these must answer first.
 */
export function firstStep(id: NodeId, answers: ReadonlyMap<NodeId, Introduction | undefined>): FirstStep {
  const own = answers.get(id)!;
  const all = [...answers];
  if (all.some(([, answer]) => answer?.isMember)) return { type: "join" };
  const decided = all.find(([, answer]) => answer?.voters)?.[1]?.voters;
  if (decided && !decided.includes(id)) return { type: "join" };
  if (decided) return waitForSilent(decided, answers) ?? { type: "found", voters: decided };

  const obstacle = all.find(([, answer]) => answer?.obstacle)?.[1]?.obstacle;
  if (obstacle !== undefined) return { type: "wait", reason: obstacle };

  const { founders } = own;
  if (!founders.includes(id))
    return { type: "wait", reason: "It is not a founder, and has found no node that has begun a cluster." };
  const wait = waitForSilent([...founders, ...answers.keys()], answers);
  if (wait) return wait;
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
  return { type: "found", voters };
}

function waitForSilent(
  nodes: readonly NodeId[],
  answers: ReadonlyMap<NodeId, unknown>,
): FirstStep | undefined {
  const silent = [...new Set(nodes)].filter((node) => !answers.get(node)).join(", ");
  const reason = `A new cluster begins once all founders are up, and there is no answer from ${silent}.`;
  return silent === "" ? undefined : { type: "wait", reason };
}

/** The version of the cluster's record that all first voters have. 0 if that is not known. */
export function versionOfFounders(
  voters: readonly NodeId[],
  answers: ReadonlyMap<NodeId, Introduction | undefined>,
): number {
  const founders = voters.map((id) => answers.get(id));
  const agreed = founders.filter((answer) => answer?.voters);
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
