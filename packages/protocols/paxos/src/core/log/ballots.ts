import type { Members } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";

// A log numbers its leaders by terms. Here a term encodes a ballot. Terms are ordered by the ballot's number, then by priority,
// then by node, and two members of a configuration never begin the same ballot:
//
//     term = number * 65,536 + priority * 256 + node

const nodes = 256;
const priorities = 256;

/** The distance between the terms of two successive ballot numbers. */
export const ballotStep: number = nodes * priorities;

export interface LogBallot {
  readonly number: number;
  readonly priority: number;
  /** The position of the node in the sorted list of voters, from 1. */
  readonly node: number;
}

export function ballotOf(term: number): LogBallot {
  return {
    number: Math.floor(term / (nodes * priorities)),
    priority: Math.floor(term / nodes) % priorities,
    node: term % nodes,
  };
}

/** The term of the first ballot of `id` with a higher number than the ballot of `seen`. */
export function nextBallot(seen: number, id: NodeId, members: Members): number {
  const voters = [...new Set([...members.voters, ...members.outgoing])].sort();
  const priority = priorities - 1 - Math.min(members.prioritiesAbove(id), priorities - 1);
  return (ballotOf(seen).number + 1) * nodes * priorities + priority * nodes + voters.indexOf(id) + 1;
}
