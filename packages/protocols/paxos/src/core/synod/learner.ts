import type { NodeId } from "@coterie/ports";
import { isBefore, sameBallot } from "../ballot.ts";
import type { Quorums } from "../quorums.ts";
import type { Accepted } from "./acceptor.ts";

/** For each acceptor: the latest proposal that it has reported as accepted. */
export type Learner = ReadonlyMap<NodeId, Accepted>;

export const newLearner: Learner = new Map();

/** Records an acceptor's report of an accepted proposal. Late reports of lower ballots are ignored. */
export function noteAccepted(learner: Learner, from: NodeId, accepted: Accepted): Learner {
  const known = learner.get(from);
  if (known !== undefined && !isBefore(known.ballot, accepted.ballot)) return learner;
  return new Map(learner).set(from, accepted);
}

/** A value is chosen once a quorum has accepted it under one ballot. */
export function chosen(learner: Learner, { accept }: Quorums): Uint8Array | undefined {
  for (const { ballot, value } of learner.values()) {
    let count = 0;
    for (const other of learner.values()) if (sameBallot(other.ballot, ballot)) count++;
    if (count >= accept) return value;
  }
  return undefined;
}
