import type { NodeId } from "@coterie/ports";

/** The weight of a voter within its set. */
export interface Weight {
  readonly set: number;
  readonly weight: number;
}

/**
 * Weights by voter. A quorum has more than half of the weight in more than half of the sets. These are ZooKeeper's hierarchical
 * quorums. Any two quorums share a voter. Sets without weight do not count.
 */
export type Weights = ReadonlyMap<NodeId, Weight>;

/**
 * The voters whose agreement counts: a quorum of `voters`, and during a membership change also a quorum of `outgoing` (§6,
 * joint consensus).
 *
 * A quorum is a majority, unless the group sets how many voters make an entry committed. Then an election needs enough voters
 * to intersect every commit quorum (Howard, Malkhi, Spiegelman: Flexible Paxos, 2016). It always needs a majority too, because
 * there may be two candidates in one term.
 */
export interface Quorum {
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
  /** How many of `voters` make an entry committed. */
  readonly commitQuorum?: number | undefined;
  /** Like `commitQuorum`, but for `outgoing`. */
  readonly outgoingCommitQuorum?: number | undefined;
  /** The weights of `voters`. If they are set, a quorum needs enough weight instead of a majority. */
  readonly weights?: Weights | undefined;
  /** Like `weights`, but for `outgoing`. */
  readonly outgoingWeights?: Weights | undefined;
}

export type Tally = "won" | "lost" | "pending";

export function majority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/** How many votes a leader needs, so that every committed entry is known to at least one of its voters. */
export function electionQuorum(voters: number, commitQuorum: number = majority(voters)): number {
  return Math.max(majority(voters), voters - commitQuorum + 1);
}

/** Decides a vote from the responses that have arrived. `outgoingVotes` are those that count among the outgoing voters. */
export function tally(
  quorum: Quorum,
  votes: ReadonlyMap<NodeId, boolean>,
  outgoingVotes: ReadonlyMap<NodeId, boolean> = votes,
): Tally {
  const { voters, outgoing, commitQuorum, outgoingCommitQuorum, weights, outgoingWeights } = quorum;
  const one = weights ? weigh(weights, votes) : tallyOf(voters, commitQuorum, votes);
  if (outgoing.length === 0) return one;
  const other = outgoingWeights
    ? weigh(outgoingWeights, outgoingVotes)
    : tallyOf(outgoing, outgoingCommitQuorum, outgoingVotes);
  if (one === "lost" || other === "lost") return "lost";
  return one === "won" && other === "won" ? "won" : "pending";
}

function weigh(weights: Weights, votes: ReadonlyMap<NodeId, boolean>): Tally {
  if (outweighs(weights, (voter) => votes.get(voter) === true)) return "won";
  return outweighs(weights, (voter) => votes.get(voter) !== false) ? "pending" : "lost";
}

/** Whether the agreeing voters have enough weight. */
export function outweighs(weights: Weights, agrees: (voter: NodeId) => boolean): boolean {
  const sets = new Map<number, { all: number; agreed: number }>();
  for (const [voter, { set, weight }] of weights) {
    const { all, agreed } = sets.get(set) ?? { all: 0, agreed: 0 };
    sets.set(set, { all: all + weight, agreed: agreed + (agrees(voter) ? weight : 0) });
  }
  const counting = [...sets.values()].filter(({ all }) => all > 0);
  return 2 * counting.filter(({ all, agreed }) => 2 * agreed > all).length > counting.length;
}

function tallyOf(
  voters: readonly NodeId[],
  commitQuorum: number | undefined,
  votes: ReadonlyMap<NodeId, boolean>,
): Tally {
  let granted = 0;
  let refused = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === true) granted++;
    else if (vote === false) refused++;
  }
  const needed = electionQuorum(voters.length, commitQuorum);
  if (voters.length > 0 && granted >= needed) return "won";
  return refused > voters.length - needed ? "lost" : "pending";
}

/**
 * The largest value that a commit quorum has reached, given each voter's value. 0 without voters. Also confirms a leader: while
 * a commit quorum follows this leader, no election quorum can elect another leader.
 */
export function reachedByQuorum(
  quorum: Quorum,
  reached: (voter: NodeId, isOutgoing?: boolean) => number,
): number {
  const { voters, outgoing, commitQuorum, outgoingCommitQuorum, weights, outgoingWeights } = quorum;
  const one = reachedBySome(voters, commitQuorum, weights, reached);
  if (outgoing.length === 0) return one;
  const other = reachedBySome(outgoing, outgoingCommitQuorum, outgoingWeights, (voter) =>
    reached(voter, true),
  );
  return Math.min(one, other);
}

function reachedBySome(
  voters: readonly NodeId[],
  commitQuorum: number | undefined,
  weights: Weights | undefined,
  reached: (voter: NodeId) => number,
): number {
  if (voters.length === 0) return 0;
  const values = descending(voters, reached);
  if (weights) return values.find((value) => outweighs(weights, (voter) => reached(voter) >= value)) ?? 0;
  return values[(commitQuorum ?? majority(voters.length)) - 1]!;
}

/** An insertion sort. It runs for every response, and `Array.sort` takes several times as long for so few values. */
function descending(voters: readonly NodeId[], reached: (voter: NodeId) => number): number[] {
  const values: number[] = [];
  for (const voter of voters) {
    const value = reached(voter);
    let at = values.length;
    for (; at > 0 && values[at - 1]! < value; at--) values[at] = values[at - 1]!;
    values[at] = value;
  }
  return values;
}
