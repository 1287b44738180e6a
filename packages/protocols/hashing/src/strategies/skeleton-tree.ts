import { negativeLog, toUnitInterval } from "../hash/logarithm.ts";
import { HASHES, mix } from "../hash/mix.ts";

/** The maximum number of children of a branch. */
const FANOUT = 16;
const BITS = 4;
/** The number of levels that an id's 64 hash bits can tell apart. Nodes that agree in all bits share the last branch. */
const DEPTH_MAX = 16;

/** A node of the placement. */
export interface Leaf {
  readonly id: string;
  index: number;
  /** 64 bits that choose the child at each level. */
  readonly path: readonly [number, number];
  weight: number;
  /** Differs from the seeds of its siblings. */
  seed: number;
  parent: Branch | undefined;
}

export interface Branch {
  readonly parent: Branch | undefined;
  readonly depth: number;
  readonly seed: number;
  /** The sum of the children's weights. */
  weight: number;
  /** The children, by the next 4 bits of their paths. At the last level: all leaves, sorted by id. */
  readonly children: (Branch | Leaf | undefined)[];
}

export function createBranch(parent: Branch | undefined, depth: number, seed: number): Branch {
  const children = depth === DEPTH_MAX ? [] : new Array<undefined>(FANOUT).fill(undefined);
  return { parent, depth, seed, weight: 0, children };
}

function isLeaf(child: Branch | Leaf): child is Leaf {
  return "path" in child;
}

function childIndex(leaf: Leaf, depth: number): number {
  const word = leaf.path[depth < DEPTH_MAX / 2 ? 0 : 1];
  return (word >>> (32 - BITS - BITS * (depth % (DEPTH_MAX / 2)))) & (FANOUT - 1);
}

// Siblings never have the same seed, because `mix` is a bijection.
function childSeed(branch: Branch, child: number): number {
  return mix(branch.seed ^ Math.imul(child + 1, 0x9e3779b1));
}

/** Adds a leaf at the first free position on its path. A leaf found there moves down one level, next to the new leaf. */
export function insertLeaf(root: Branch, leaf: Leaf): void {
  let branch = root;
  while (branch.depth < DEPTH_MAX) {
    const position = childIndex(leaf, branch.depth);
    const child = branch.children[position];
    if (child === undefined) {
      attach(branch, position, leaf);
      return;
    }
    branch = isLeaf(child) ? split(branch, position, child) : child;
  }
  const leaves = [...(branch.children as Leaf[]), leaf].sort((a, b) => (a.id < b.id ? -1 : 1));
  for (const [position, each] of leaves.entries()) attach(branch, position, each);
}

function attach(branch: Branch, position: number, leaf: Leaf): void {
  leaf.parent = branch;
  leaf.seed = childSeed(branch, position);
  branch.children[position] = leaf;
  updateWeights(branch);
}

/** Replaces a leaf with a branch that holds it. */
function split(branch: Branch, position: number, leaf: Leaf): Branch {
  const below = createBranch(branch, branch.depth + 1, childSeed(branch, position));
  branch.children[position] = below;
  attach(below, below.depth === DEPTH_MAX ? 0 : childIndex(leaf, below.depth), leaf);
  return below;
}

/** Removes a leaf, and all branches that then hold a single leaf. */
export function removeLeaf(leaf: Leaf): void {
  const branch = leaf.parent!;
  const position = branch.children.indexOf(leaf);
  if (branch.depth === DEPTH_MAX) {
    branch.children.splice(position, 1);
    for (const [next, each] of (branch.children as Leaf[]).entries()) attach(branch, next, each);
  } else branch.children[position] = undefined;
  updateWeights(branch);
  collapse(branch);
}

function collapse(branch: Branch): void {
  const { parent } = branch;
  const left = branch.children.filter((child) => child !== undefined);
  if (parent === undefined || left.length !== 1 || !isLeaf(left[0]!)) return;
  attach(parent, parent.children.indexOf(branch), left[0]);
  collapse(parent);
}

/** Changes a leaf's weight. `findLeaf` never returns a leaf of weight 0. */
export function setWeight(leaf: Leaf, weight: number): void {
  leaf.weight = weight;
  updateWeights(leaf.parent!);
}

// Adds all weights in the order of the children, because a running sum would contain earlier rounding errors.
function updateWeights(from: Branch): void {
  for (let branch: Branch | undefined = from; branch !== undefined; branch = branch.parent) {
    let sum = 0;
    for (const child of branch.children) sum += child?.weight ?? 0;
    branch.weight = sum;
  }
}

/** The leaf that owns a hash. The tree must have a leaf whose weight is above 0. */
export function findLeaf(root: Branch, hash: number): Leaf {
  let branch = root;
  for (;;) {
    const child = chooseChild(branch, hash);
    if (isLeaf(child)) return child;
    branch = child;
  }
}

/** Weighted rendezvous among the children of a branch. The first child wins a tie. */
function chooseChild(branch: Branch, hash: number): Branch | Leaf {
  let best: Branch | Leaf | undefined;
  let lowest = Infinity;
  for (const child of branch.children) {
    if (child === undefined || child.weight === 0) continue;
    const score = mix(hash ^ child.seed) >>> 0;
    // Because -ln(u) >= 1 - u, most children are ruled out without a logarithm.
    if ((HASHES - 1 - score) / HASHES > lowest * child.weight) continue;
    const cost = negativeLog(toUnitInterval(score)) / child.weight;
    if (cost >= lowest) continue;
    best = child;
    lowest = cost;
  }
  return best!;
}
