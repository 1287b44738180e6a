import type { NodeId } from "@coterie/ports";
import type { Ballot } from "../gen/synod.ts";

export type { Ballot } from "../gen/synod.ts";

/** A ballot that is lower than every real ballot. */
export const noBallot: Ballot = { number: 0, priority: 0, node: "", life: 0 };

/**
 * The total order of ballots: by number, then by the node's priority, then by its name. `life` is different in each process of
 * a node, so that no process reuses an earlier process's ballot.
 */
export function compareBallots(a: Ballot, b: Ballot): number {
  if (a.number !== b.number) return a.number - b.number;
  if (a.priority !== b.priority) return a.priority - b.priority;
  if (a.node !== b.node) return a.node < b.node ? -1 : 1;
  return a.life - b.life;
}

export function isBefore(a: Ballot, b: Ballot): boolean {
  return compareBallots(a, b) < 0;
}

export function sameBallot(a: Ballot, b: Ballot): boolean {
  return compareBallots(a, b) === 0;
}

/** The higher of two ballots. */
export function later(a: Ballot, b: Ballot): Ballot {
  return isBefore(a, b) ? b : a;
}

/** This node's lowest ballot that is higher than `seen`. */
export function ballotAfter(seen: Ballot, node: NodeId, life: number, priority: number = 0): Ballot {
  return { number: seen.number + 1, priority, node, life };
}
