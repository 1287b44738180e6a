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
  /** Set until the nodes have decided something together. Until then, they join any settled cluster, and drop their founders. */
  readonly undecided?: true | undefined;
  /**
   * Whether the folder is a copy, and it is still unknown whether its node has moved or belongs to a second cluster. The
   * founders are those of the original cluster, with each mark replaced by its hash, so that all copies agree.
   */
  readonly copied: boolean;
  /**
   * Set on a copy on which a group has adopted itself or was recovered, and on the new nodes that have joined such a copy. They are
   * one cluster. But they stay copies, so that the original's clients are still admitted.
   */
  readonly goesOn?: true | undefined;
  /** How often the cluster was recovered from one survivor. Used only to explain a refusal. */
  readonly recoveries?: number;
  /** Set from an adoption until the folder has decided something with others. It is not sent to peers. */
  readonly isAdopting?: true | undefined;
  /** The other voters of this node's groups. They are not sent to peers. */
  readonly voters?: readonly NodeId[] | undefined;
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

/** For an adoption that keeps the name. It is the same for all names, because a member may not know its cluster's. */
const adoptionSeed = "coterie";

/** The identity of a folder that is used for the first time. `random`: about 11 random characters. */
export function newIdentity(id: NodeId, random: string): ClusterIdentity {
  const mark = `${id}/${random}`;
  return { mark, founders: [mark], settled: false, undecided: true, copied: false };
}

/** The identity of a copy of the folder. */
export function identityOfCopy({ isAdopting: _, goesOn: __, ...identity }: ClusterIdentity): ClusterIdentity {
  return { ...identity, founders: hashed(identity.founders), copied: true };
}

/**
 * The identity of an adopted folder. Some folders of a cluster may have started as copies before their adoption, and others not.
 * So it derives from both forms of the founders. An undecided folder stays so, because it may have replaced a lost one.
 */
export function identityOfAdoption(
  identity: ClusterIdentity,
  newName: string = adoptionSeed,
): ClusterIdentity {
  const { founders } = identity;
  const undecided = isUndecided(identity) || undefined;
  const branch = limited(hashed([...founders, ...hashed(founders)], newName));
  return {
    ...identity,
    founders: branch,
    settled: !undecided,
    undecided,
    copied: false,
    goesOn: undefined,
    isAdopting: true,
  };
}

/** The identity after an adoption that repeats an unfinished one. Other folders may have missed the first. */
export function identityOfRepeatedAdoption(identity: ClusterIdentity): ClusterIdentity {
  const next = identityOfAdoption(identity);
  return { ...next, founders: limited([...identity.founders, ...next.founders]) };
}

/** The identity of the only survivor of a cluster. `random` makes it differ from that of any other survivor or copy. */
export function identityOfRecovery(identity: ClusterIdentity, random: string): ClusterIdentity {
  const { mark, founders, recoveries = 0 } = identity;
  return {
    mark,
    founders: hashed(founders, random),
    settled: true,
    copied: false,
    recoveries: recoveries + 1,
  };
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

/** Whether every cluster admits the node. A single mark proves nothing, and a stored one may lack the flag. */
export function isUndecided({ founders, settled, undecided }: ClusterIdentity): boolean {
  return !settled && (undecided === true || founders.length === 1);
}

/** Compares two identities. `admitted`: the peer accepts this node, so no other node with a copy of its folder is running. */
export function meet(own: ClusterIdentity, theirs: ClusterIdentity, admitted: boolean): Verdict {
  if (isSameCluster(own, theirs)) return same(joined(own, theirs));
  if (isCopyOf(theirs, own)) return theirs.copied ? same(own) : other(separateCopy);
  if (isCopyOf(own, theirs)) {
    if (!own.copied) return other(separateCopy);
    return admitted ? same(enteredInto(own, theirs)) : { same: "unknown" };
  }
  if (isAdoptionOf(own, theirs) || isAdoptionOf(theirs, own))
    return other(
      "adoptFolder was called for only one of them. To restore them together, call it for the other too",
    );
  if (own.settled && theirs.settled) return other("both have decided things on their own");
  if (areNamesakes(own, theirs) || areNamesakes(theirs, own))
    return other("they have nodes of the same names");
  if (isGuestOf(own, theirs) && goesOn(theirs) && theirs.settled) return same(enteredInto(own, theirs));
  if (isGuestOf(own, theirs) || isGuestOf(theirs, own)) return same(own);
  // A node that joins a recovered cluster explains refusals in the same way.
  const recoveries = theirs.settled && theirs.recoveries && { recoveries: theirs.recoveries };
  return same({ ...joined(own, theirs), ...recoveries });
}

/** Whether the node is a copy that new nodes join. */
export function goesOn(identity: ClusterIdentity): boolean {
  return identity.copied && identity.goesOn === true;
}

function enteredInto(own: ClusterIdentity, theirs: ClusterIdentity): ClusterIdentity {
  const { founders, settled, undecided } = theirs;
  const copied = goesOn(theirs);
  const { goesOn: _, ...rest } = own;
  return { ...rest, founders, settled, undecided, copied, ...(copied && { goesOn: true }) };
}

/** Until a copy goes on, it and a new folder learn nothing from each other, because both may yet return to the original cluster. */
export function isGuestOf(guest: ClusterIdentity, copy: ClusterIdentity): boolean {
  return copy.copied && !guest.copied && isUndecided(guest);
}

/** Whether a settled cluster knows other marks for several founders of a side that has decided something, too. */
function areNamesakes(own: ClusterIdentity, theirs: ClusterIdentity): boolean {
  return theirs.settled && !isUndecided(own) && commonNodes(own.founders, theirs.founders) > 1;
}

/** Whether the identity includes the marks of more than half of these nodes. */
export function includesMajority({ founders }: ClusterIdentity, nodes: readonly NodeId[]): boolean {
  const known = new Set(founders.map(nodeOf));
  return nodes.filter((id) => known.has(id)).length * 2 > nodes.length;
}

export function founderIds({ founders }: ClusterIdentity): NodeId[] {
  return [...new Set(founders.map(nodeOf))].sort();
}

const separateCopy = "one is a copy of the other that has become a cluster of its own";
const same = (identity: ClusterIdentity): Verdict => ({ same: true, identity });
const other = (why: string): Verdict => ({ same: false, why });

function joined(own: ClusterIdentity, theirs: ClusterIdentity): ClusterIdentity {
  return {
    ...own,
    founders: merged(own, theirs),
    settled: own.settled || theirs.settled,
    undecided: (isUndecided(own) && isUndecided(theirs)) || undefined,
    copied: own.copied && theirs.copied,
  };
}

/** An undecided node that joins a settled cluster is not a founder. In all other cases, both sides' founders are merged. */
function merged(own: ClusterIdentity, theirs: ClusterIdentity): readonly string[] {
  if (theirs.settled && isUndecided(own)) return theirs.founders;
  if (own.settled && isUndecided(theirs)) return own.founders;
  return limited([...own.founders, ...theirs.founders]);
}

function limited(founders: readonly string[]): readonly string[] {
  const all = [...new Set(founders)];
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

export function isCopyOf(copy: ClusterIdentity, original: ClusterIdentity): boolean {
  let marks = original.founders;
  for (let generation = 0; generation < generationsMax; generation++) {
    marks = hashed(marks);
    if (haveCommon(copy.founders, marks)) return true;
  }
  return false;
}

function isAdoptionOf(adopted: ClusterIdentity, original: ClusterIdentity): boolean {
  return haveCommon(adopted.founders, hashed(original.founders, adoptionSeed));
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
