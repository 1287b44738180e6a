import type { NodeId } from "@coterie/ports";
import { type Ballot, isBefore, sameBallot } from "../ballot.ts";
import type { Quorums } from "../quorums.ts";
import type { Accepted } from "./acceptor.ts";

/** A proposer's attempt to get a value chosen. */
export interface Proposer {
  readonly ballot: Ballot;
  /** The proposer's own value, which is used if no acceptor in the quorum has accepted another value. */
  readonly wanted: Uint8Array;
  /** For each acceptor that has promised: the proposal that it had accepted before. */
  readonly promises: ReadonlyMap<NodeId, Accepted | undefined>;
  /** The proposal of phase 2; undefined during phase 1. */
  readonly proposal: Accepted | undefined;
}

/** Begins phase 1 (a). The caller sends `prepare` to the acceptors. */
export function begin(ballot: Ballot, wanted: Uint8Array): Proposer {
  return { ballot, wanted, promises: new Map(), proposal: undefined };
}

/**
 * Phase 2 (a), once a quorum has promised: proposes the value that was accepted under the highest ballot (P2c), or the
 * proposer's own value if no value was accepted.
 */
export function promised(
  proposer: Proposer,
  from: NodeId,
  ballot: Ballot,
  accepted: Accepted | undefined,
  { prepare }: Quorums,
): Proposer {
  if (proposer.proposal !== undefined || !sameBallot(ballot, proposer.ballot)) return proposer;
  const promises = new Map(proposer.promises).set(from, accepted);
  if (promises.size < prepare) return { ...proposer, promises };
  const value = latest(promises.values())?.value ?? proposer.wanted;
  return { ...proposer, promises, proposal: { ballot, value } };
}

function latest(accepted: Iterable<Accepted | undefined>): Accepted | undefined {
  let found: Accepted | undefined;
  for (const one of accepted)
    if (one !== undefined && (found === undefined || isBefore(found.ballot, one.ballot))) found = one;
  return found;
}
