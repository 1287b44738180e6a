import {
  AnchorHash,
  type HashOptions,
  HashRing,
  JumpHash,
  Maglev,
  MultiProbe,
  type Node,
  Partitions,
  type Placement,
  Rendezvous,
  SkeletonRendezvous,
} from "../src/index.ts";

/** A strategy, for the tests that all strategies must pass. */
export interface Subject {
  readonly name: string;
  make(nodes: Iterable<string | Node>, options?: HashOptions): Placement;
  /** Whether nodes can have weights. */
  readonly weighted: boolean;
  /** Whether owners depend on the order in which nodes were added and removed. */
  readonly ordered: boolean;
  /** The keys that may move when the 20th node is added, as a multiple of the least possible. */
  readonly joinFactor: number;
  /** Whether adding a node moves keys only to that node. */
  readonly monotone: boolean;
}

export const subjects: readonly Subject[] = [
  {
    name: "ring",
    make: (nodes, options) => new HashRing(nodes, { virtualNodes: 512, arcs: 65_536, ...options }),
    weighted: true,
    ordered: false,
    joinFactor: 1,
    monotone: true,
  },
  {
    name: "rendezvous",
    make: (nodes, options) => new Rendezvous(nodes, options),
    weighted: true,
    ordered: false,
    joinFactor: 1,
    monotone: true,
  },
  {
    name: "skeleton",
    make: (nodes, options) => new SkeletonRendezvous(nodes, options),
    weighted: true,
    ordered: false,
    joinFactor: 2.5,
    monotone: false,
  },
  {
    name: "jump",
    make: (nodes, options) => new JumpHash(nodes, options),
    weighted: false,
    ordered: true,
    joinFactor: 1,
    monotone: true,
  },
  {
    name: "maglev",
    make: (nodes, options) => new Maglev(nodes, options),
    weighted: true,
    ordered: false,
    joinFactor: 1.3,
    monotone: false,
  },
  {
    name: "multi-probe",
    make: (nodes, options) => new MultiProbe(nodes, { virtualNodes: 64, probes: 5, ...options }),
    weighted: true,
    ordered: false,
    joinFactor: 1,
    monotone: true,
  },
  {
    name: "anchor",
    make: (nodes, options) => new AnchorHash(nodes, { capacity: 64, ...options }),
    weighted: false,
    ordered: true,
    joinFactor: 1,
    monotone: true,
  },
  {
    name: "partitions of rendezvous",
    make: (nodes, options) => new Partitions(new Rendezvous(nodes, options), { partitions: 65_536 }),
    weighted: true,
    ordered: false,
    joinFactor: 1,
    monotone: true,
  },
];

export function nodeIds(count: number, prefix = "node-"): string[] {
  return Array.from({ length: count }, (_, i) => `${prefix}${i}`);
}

export function countKeys(placement: Placement, keys: number): Map<string, number> {
  const counts = new Map(placement.nodes().map(({ id }) => [id, 0]));
  for (let key = 0; key < keys; key++) {
    const owner = placement.owner(`key:${key}`);
    counts.set(owner, counts.get(owner)! + 1);
  }
  return counts;
}
