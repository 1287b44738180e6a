import type { NodeId } from "@coterie/host";
import type { Invariant, Suite } from "@coterie/simulation";
import { createElection, type Election } from "../src/index.ts";

/** A participant, and the time that all nodes share in these worlds. */
export interface Candidate {
  readonly election: Election;
  readonly now: () => number;
  /** How long two nodes may lead until one learns of the other. */
  readonly graceMs: number;
}

export function oneLeader(): Invariant<Candidate> {
  const leading = new Map<NodeId, { readonly of: Candidate; readonly since: number; seen: number }>();
  return {
    name: "one leader at a time",
    check: (node, id) => {
      const now = node.now();
      if (node.election.leader() !== id) return void leading.delete(id);
      const before = leading.get(id);
      const mine = before?.of === node ? before : { of: node, since: now, seen: now };
      mine.seen = now;
      leading.set(id, mine);
      for (const [other, theirs] of leading)
        if (
          other !== id &&
          Math.min(theirs.seen, mine.seen) > Math.max(theirs.since, mine.since) + node.graceMs
        )
          return `${other} and ${id} both lead`;
      return undefined;
    },
  };
}

/** Crashes, and messages that arrive soon but in any order: the assumptions of both algorithms. */
export const suite: Suite<Candidate, string> = {
  name: "election",
  nodes: [1, 2, 3, 5, 8],
  settings: { algorithm: ["bully", "ring"] },
  node: (host, nodes, { algorithm }) => {
    const election = createElection(host, { nodes, algorithm: algorithm as "bully" | "ring" });
    // The time of one message; or of a lap, on which failed nodes are skipped one by one.
    return { election, now: () => host.clock.wall(), graceMs: algorithm === "bully" ? 100 : 1_500 };
  },
  workload: {
    draw: () => "who leads?",
    perform: ({ election }, _, wait) => election.elected(wait),
    probe: "who leads?",
  },
  faults: ["crash", "duplicate", "reorder"],
  isChief: ({ election }) => election.leader() !== null && election.metrics().leads === 1,
  invariants: () => [oneLeader()],
  converged: (nodes) => new Set(nodes.map(({ election }) => election.leader())).size === 1,
};
