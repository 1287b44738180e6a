import { createHash } from "node:crypto";
import type { NodeId } from "@coterie/ports";

/**
 * What a folder stores about its node's cluster. Plain JSON.
 *
 * The first nodes of a cluster need not agree on a name, because some may be down. Instead, each folder draws a random **mark**
 * at its first start, and nodes that meet merge their marks: the marks of the cluster's founders. Nodes with a common mark
 * belong to one cluster. Any two majorities share a node, and therefore its mark, in whatever order the nodes met.
 */
export interface ClusterIdentity {
  /** This folder's own mark: the node's id, `/`, and random characters. */
  readonly mark: string;
  /** The founders' marks, at most 16, ordered by their random part. */
  readonly founders: readonly string[];
  /** Whether the identity is fixed: the cluster still admits new nodes, but refuses every other settled cluster. */
  readonly settled: boolean;
  /**
   * Whether the folder is a copy, and it is still unknown whether its node has moved or belongs to a second cluster. The
   * founders are those of the original cluster, with each mark replaced by its hash, so that all copies agree.
   */
  readonly copied: boolean;
  /** How often the cluster was recovered from one survivor. Used only to explain a refusal. */
  readonly recoveries?: number;
}

/** The result of `meet`: whether a peer belongs to the same cluster. */
export type Verdict =
  /** The peer belongs to the same cluster; `identity` is what this node knows from now on. */
  | { readonly same: true; readonly identity: ClusterIdentity }
  /** This node runs on a copied folder. Until a node of the original cluster admits it, its cluster is unknown. */
  | { readonly same: "unknown" }
  /** The peer belongs to another cluster; `why` is the reason, as a clause. */
  | { readonly same: false; readonly why: string };

const foundersMax = 16;
/**
 * The maximum total length of the founders' marks. They must fit in a greeting of 1,024 bytes even with the longest node ids.
 */
const foundersBytesMax = 600;
/** Limits the search through copies of copies, which arise if every start uses a new copy of the folder. */
const generationsMax = 4;

/** The identity of a folder that is used for the first time. `random`: about 11 random characters. */
export function newIdentity(id: NodeId, random: string): ClusterIdentity {
  const mark = `${id}/${random}`;
  return { mark, founders: [mark], settled: false, copied: false };
}

/** The identity of a copy of the folder. */
export function identityOfCopy(identity: ClusterIdentity): ClusterIdentity {
  return { ...identity, founders: hashed(identity.founders), copied: true };
}

/** The identity of a copy that founds its own cluster. It is the same on all folders with the same `seed`. */
export function identityOfBranch(identity: ClusterIdentity, seed: string): ClusterIdentity {
  return { ...identity, founders: hashed(identity.founders, seed), settled: true, copied: false };
}

/** The identity of the only survivor of a cluster. `random` makes it differ from that of any other survivor or copy. */
export function identityOfRecovery(identity: ClusterIdentity, random: string): ClusterIdentity {
  return { ...identityOfBranch(identity, random), recoveries: (identity.recoveries ?? 0) + 1 };
}

/** Explains why two nodes of different clusters refuse each other, if a recovery is the likely reason. */
export function refusalAfterRecovery(own: ClusterIdentity, theirs: ClusterIdentity): string | undefined {
  const [here, there] = [own.recoveries ?? 0, theirs.recoveries ?? 0];
  if (here + there === 0 || commonNodes(own.founders, theirs.founders) === 0) return undefined;
  const [newer, older] = (here >= there ? [own, theirs] : [theirs, own]).map(({ mark }) => nodeOf(mark));
  return here === there
    ? `${newer} and ${older} were recovered separately, and are two clusters now. Keep the cluster whose data you need, and start the nodes of the other one with empty folders`
    : `the cluster of ${newer} was recovered, and ${older} belongs to the cluster from before the recovery. Stop all nodes of that cluster, and then start them with empty folders. If ${older} belongs to an unrelated cluster, correct the address instead`;
}

function hashed(marks: readonly string[], seed = ""): string[] {
  return marks.map((mark) => {
    const hash = createHash("sha256")
      .update(JSON.stringify([mark, seed]))
      .digest("base64url");
    return `${nodeOf(mark)}/${hash.slice(0, 11)}`;
  });
}

/** Whether the two identities have a founder in common. */
export function isSameCluster(own: ClusterIdentity, theirs: ClusterIdentity): boolean {
  return haveCommon(own.founders, theirs.founders);
}

/** Whether the identity is more than that of a new folder, which every cluster admits. */
export function isBound({ founders, settled }: ClusterIdentity): boolean {
  return settled || founders.length > 1;
}

/** Compares two identities. `admitted`: the peer accepts this node, so no other node with a copy of its folder is running. */
export function meet(own: ClusterIdentity, theirs: ClusterIdentity, admitted: boolean): Verdict {
  if (isSameCluster(own, theirs)) {
    const settled = own.settled || theirs.settled;
    return same({ ...own, founders: merged(own, theirs), settled, copied: false });
  }
  if (isCopyOf(theirs, own))
    return theirs.copied
      ? same(own)
      : other("one is a copy of the other that has become a cluster of its own");
  if (isCopyOf(own, theirs)) {
    if (!own.copied) return other("one is a copy of the other that has become a cluster of its own");
    const { founders, settled } = theirs;
    return admitted ? same({ ...own, founders, settled, copied: false }) : { same: "unknown" };
  }
  if (own.settled && theirs.settled) return other("both have decided things on their own");
  if (areNamesakes(own, theirs) || areNamesakes(theirs, own))
    return other("they have nodes of the same names");
  // A node that joins a recovered cluster explains refusals in the same way.
  const recoveries = theirs.settled && theirs.recoveries && { recoveries: theirs.recoveries };
  return same({
    ...own,
    founders: merged(own, theirs),
    settled: own.settled || theirs.settled,
    ...recoveries,
  });
}

/**
 * Whether this node may be one of several that have lost their folders, while the peer has the cluster's data. They can have
 * settled through a group of their own, but then without the peer's id among their founders.
 */
export function mayHaveReplaced(own: ClusterIdentity, peer: NodeId): boolean {
  return isBound(own) && !(own.settled && own.founders.some((mark) => nodeOf(mark) === peer));
}

/** Whether a settled cluster knows other marks for several of this side's founders. */
export function areNamesakes(own: ClusterIdentity, theirs: ClusterIdentity): boolean {
  return theirs.settled && commonNodes(own.founders, theirs.founders) > 1;
}

/** Whether the identity includes the marks of more than half of these nodes. */
export function includesMajority({ founders }: ClusterIdentity, nodes: readonly NodeId[]): boolean {
  const known = new Set(founders.map(nodeOf));
  return nodes.filter((id) => known.has(id)).length * 2 > nodes.length;
}

/** The ids of the founders, for messages. */
export function founderIds({ founders }: ClusterIdentity): string {
  return [...new Set(founders.map(nodeOf))].sort().join(", ");
}

const same = (identity: ClusterIdentity): Verdict => ({ same: true, identity });
const other = (why: string): Verdict => ({ same: false, why });

/** A single node that joins a settled cluster is not a founder. In all other cases, both sides' founders are merged. */
function merged(own: ClusterIdentity, theirs: ClusterIdentity): readonly string[] {
  if (theirs.settled && own.founders.length === 1) return theirs.founders;
  if (own.settled && theirs.founders.length === 1) return own.founders;
  const all = [...new Set([...own.founders, ...theirs.founders])];
  // Ordered by their random part, so that all nodes omit the same marks if there are too many.
  all.sort((a, b) => (randomOf(a) < randomOf(b) ? -1 : 1));
  const marks: string[] = [];
  let room = foundersBytesMax;
  for (const mark of all.slice(0, foundersMax)) {
    room -= mark.length + 3;
    if (room >= 0) marks.push(mark);
  }
  return marks;
}

function isCopyOf(copy: ClusterIdentity, original: ClusterIdentity): boolean {
  let marks = original.founders;
  for (let generation = 0; generation < generationsMax; generation++) {
    marks = hashed(marks);
    if (haveCommon(copy.founders, marks)) return true;
  }
  return false;
}

function haveCommon(some: readonly string[], others: readonly string[]): boolean {
  return some.some((mark) => others.includes(mark));
}

/** The number of node ids with different marks on both sides. A new disk explains one such node, but not several. */
function commonNodes(some: readonly string[], others: readonly string[]): number {
  const ids = new Set(others.map(nodeOf));
  return new Set(some.map(nodeOf).filter((id) => ids.has(id))).size;
}

function nodeOf(mark: string): NodeId {
  return mark.slice(0, mark.indexOf("/"));
}

function randomOf(mark: string): string {
  return mark.slice(mark.indexOf("/") + 1);
}
