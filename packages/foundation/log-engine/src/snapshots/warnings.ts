import type { NodeId } from "@coterie/ports";

/** The warning when the group sends a member the kind of snapshot that is meant for the other role. */
export function unfitWarning(group: string, id: NodeId, isWitness: boolean): string {
  return isWitness
    ? `${id} runs as a witness, but group "${group}" counts it as a full member, so ${id} refuses its snapshots. Call remove and then addWitness for ${id}.`
    : `${id} runs as a full member, but group "${group}" counts it as a witness, so ${id} refuses its snapshots, which have no state. To make ${id} a full member, call remove and then addVoter for it.`;
}

/** The warning when a snapshot, or a request for one, comes from another history. */
export function foreignSnapshotWarning(group: string, id: NodeId, other: NodeId): string {
  return `${id} exchanges no snapshots of group "${group}" with ${other}: they have different histories, or only one of them knows of a recovery. If this lasts, stop the node that does not belong to the group, and keep its folder, which may have writes that the group lacks.`;
}
