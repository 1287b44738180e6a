// What the nodes store and send about groups.
import type { NodeId } from "@coterie/ports";

/**
 * Folders, each with its node's id. An entry without a mark means the folder that has founded the cluster under that id. In the list
 * of a sharded service, each entry has the number of shards, so that the nodes agree on it too.
 */
export type List = readonly { readonly id: NodeId; readonly mark?: number; readonly shards?: number }[];

export interface Ballot {
  readonly count: number;
  /** The proposer's process. */
  readonly by: string;
}

/** Without `list`, it asks for a promise. */
export interface Proposal {
  readonly group: string;
  /** See `Standing`. Each count has an agreement of its own. */
  readonly drops: number;
  readonly ballot: Ballot;
  readonly list?: List;
}

/** What a folder has stored about one group. */
export interface Standing {
  /** How often a group of this name was dropped. The other fields describe the group after the last drop. Default: 0. */
  readonly drops?: number;
  /** Set while the folder may have data of a dropped group of this name. */
  readonly hasOldData?: boolean;
  /** Tells this folder from other folders of the same id. It is drawn with the first promise. */
  readonly mark?: number;
  readonly promised?: Ballot;
  readonly accepted?: { readonly ballot: Ballot; readonly list: List };
  readonly chosen?: List;
  /** Set if this folder has opened the group at its first start. If it is a founder, the cluster's founders are the chosen list. */
  readonly isOfFirstStart?: true;
  /** Whether this folder has been a voter of the group under a leader. */
  readonly hasVoted?: true;
}

/** What a node's release runs, and what its folder knows of the groups. */
export interface Facts {
  /** The cluster's founders, which show a node of another cluster. */
  readonly founders: readonly NodeId[];
  readonly parts: readonly string[];
  readonly groups: readonly string[];
  /** The count of each name that was dropped. The lists below belong to these counts. */
  readonly drops: readonly (readonly [group: string, count: number])[];
  readonly chosen: readonly (readonly [group: string, List])[];
  readonly accepted: readonly (readonly [group: string, List])[];
  /** The groups in which the folder has voted. */
  readonly voted: readonly string[];
}
