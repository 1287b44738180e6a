import type { NodeId } from "@coterie/ports";
import { type Vote, VoteKind } from "../../gen/bft.ts";

/** Two votes from one validator. An honest validator would never sign both. */
export interface Evidence {
  readonly validator: NodeId;
  readonly votes: readonly [Vote, Vote];
}

/** The core's effect for a validator that has broken the rules. */
export interface BftEffect {
  readonly type: "evidence";
  readonly evidence: Evidence;
}

/**
 * Whether two votes with valid signatures prove that their validator has broken the rules. One case is equivocation: different
 * votes in the same step. The other case is amnesia: a precommit for one block, and a later prevote for another block without a
 * quorum in between that allowed it. Two votes are enough to prove amnesia, because each vote names the round of its quorum
 * (`since`).
 */
export function contradict(one: Vote, other: Vote): boolean {
  if (one.validator !== other.validator || one.height !== other.height) return false;
  if (one.round === other.round && one.kind === other.kind)
    return one.block !== other.block || one.since !== other.since;
  return breaksLock(one, other) || breaksLock(other, one);
}

function breaksLock(lock: Vote, later: Vote): boolean {
  return (
    lock.kind === VoteKind.PRECOMMIT &&
    later.kind === VoteKind.PREVOTE &&
    later.round > lock.round &&
    lock.block !== "" &&
    later.block !== "" &&
    lock.block !== later.block &&
    (later.since ?? -1) < lock.round
  );
}

/**
 * Returns all validators that have provably broken the rules, with the proof. Honest validators are never included. If two
 * blocks were decided at one height, the result includes validators with more than a third of the power. One violation has no
 * proof: a validator may claim a quorum (`since`) that does not exist. Ask the validator for the quorum's votes. Does not
 * verify signatures.
 */
export function findEvidence(votes: Iterable<Vote>): Map<NodeId, Evidence> {
  const said = new Map<string, Vote[]>();
  const found = new Map<NodeId, Evidence>();
  for (const vote of votes) {
    const place = `${vote.height}/${vote.validator}`;
    const earlier = said.get(place) ?? [];
    said.set(place, earlier);
    const other = earlier.find((one) => contradict(one, vote));
    if (other && !found.has(vote.validator))
      found.set(vote.validator, { validator: vote.validator, votes: [other, vote] });
    earlier.push(vote);
  }
  return found;
}
