import { Checks, type FirstMembers, type LogOptions, limitsTable } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import {
  defaultLeaderOptions,
  defaultTuning,
  type LeaderOptions,
  type TuningOptions,
} from "../core/leader-options.ts";

/** Options of a group that elects a leader. Durations are in milliseconds, sizes in bytes. Must be equal on all members. */
export interface ConsensusOptions<Command, Result, Query, Answer>
  extends LogOptions<Command, Result, Query, Answer>,
    TuningOptions {
  /**
   * The group's initial voters, including this node. Pass an empty list on a node that will join an existing group. Pass the same
   * list at each start: it counts only until the group has begun, and the log has the members from then on.
   */
  readonly voters: readonly NodeId[];
  /**
   * One of the initial voters that votes and acknowledges, but stores no commands and no state. This provides a third vote
   * with only a small disk. On a node that will join as a witness, set this to the node's own id. The witness itself needs this
   * option at every start.
   */
  readonly witness?: NodeId | undefined;
  /** The priorities of the initial voters. The voter with the highest number is the preferred leader. Default: 0 for each. */
  readonly priorities?: Readonly<Record<NodeId, number>> | undefined;
  /**
   * How many of the initial voters must have a command on disk before it is acknowledged. With fewer than a majority, writes
   * are faster, but elections need more voters: with two out of five, an election needs four. Cannot be combined with a
   * witness. Default: a majority.
   */
  readonly commitQuorum?: number | undefined;
  /**
   * The weights of the initial voters, in one set or several. A majority of the sets must agree, each by more than half of its
   * weight. With `[{ a: 1, b: 1, c: 1 }, { d: 1, e: 1, f: 1 }, { g: 1, h: 1, i: 1 }]` four of the nine voters are enough: two
   * in each of two sets. Default: a majority of the voters.
   */
  readonly weights?: readonly Readonly<Record<NodeId, number>>[] | undefined;
  /**
   * With false, a majority of the initial voters begins the group, without asking the host's peers. So would a majority that has
   * lost its folders, so pass it only where the group is known to be new. Default: true.
   */
  readonly needsAllFounders?: boolean | undefined;
  /** Whether a leader hands over to a voter with clearly better links or a faster disk. Priorities apply either way. Default: true. */
  readonly leaderPlacement?: boolean | undefined;
}

/** Checks the options of a group that elects a leader. Throws the protocol's `OptionError`. */
export class ConsensusChecks extends Checks {
  firstMembers(id: NodeId, first: FirstMembers): void {
    const { voters, witness, priorities = {}, commitQuorum, weights } = first;
    this.#voters(id, voters);
    if (witness !== undefined && voters.length > 0 && !voters.includes(witness))
      this.refuse(`witness (${witness}) is not one of the voters: ${voters.join(", ")}.`);
    if (voters.length === 1 && witness !== undefined)
      this.refuse("A group needs a voter in addition to its witness.");
    this.priorities(priorities);
    this.commitQuorum(commitQuorum);
    if (weights !== undefined && voters.length > 0) this.#weights(weights, first);
    if (commitQuorum === undefined || voters.length === 0) return;
    if (commitQuorum > voters.length)
      this.refuse(`commitQuorum (${commitQuorum}) is more than the ${voters.length} voters.`);
    if (witness !== undefined)
      this.refuse("A group with a witness commits by majorities: remove commitQuorum.");
  }

  #weights(
    weights: NonNullable<FirstMembers["weights"]>,
    { voters, witness, commitQuorum }: FirstMembers,
  ): void {
    this.weights(weights);
    const named = weights.flatMap(Object.keys).sort();
    if (named.join() !== [...voters].sort().join())
      this.refuse(`weights must name each voter once (${voters.join(", ")}), not ${named.join(", ")}.`);
    if (witness !== undefined || commitQuorum !== undefined)
      this.refuse("weights cannot be combined with a witness or a commitQuorum.");
  }

  weights(weights: NonNullable<FirstMembers["weights"]>): void {
    const all = weights.flatMap((set) => Object.values(set));
    if (all.some((weight) => !Number.isSafeInteger(weight) || weight < 0 || weight > 1_000_000))
      this.refuse(`Weights must be integers from 0 to 1,000,000, not ${all.join(", ")}.`);
    if (weights.length > 0 && !all.some((weight) => weight > 0))
      this.refuse("At least one voter must have a weight above 0.");
  }

  leaderPlacement(value: unknown): void {
    if (value !== undefined && typeof value !== "boolean")
      this.refuse(`leaderPlacement must be true or false, not the ${typeof value} ${String(value)}.`);
  }

  commitQuorum(commitQuorum: number | undefined): void {
    if (commitQuorum !== undefined && (!Number.isSafeInteger(commitQuorum) || commitQuorum < 1))
      this.refuse(`commitQuorum must be an integer of at least 1, not ${commitQuorum}.`);
  }

  priorities(priorities: Readonly<Record<NodeId, number>>): void {
    for (const [id, priority] of Object.entries(priorities))
      if (!Number.isSafeInteger(priority) || priority < 0 || priority > 1_000_000)
        this.refuse(`The priority of ${id} must be an integer from 0 to 1,000,000, not ${priority}.`);
  }

  #voters(id: NodeId, voters: readonly NodeId[]): void {
    this.nodeIds("voters", voters);
    if (new Set(voters).size !== voters.length)
      this.refuse(`voters names a node twice: ${voters.join(", ")}.`);
    if (voters.length > 0 && !voters.includes(id))
      this.refuse(
        `voters (${voters.join(", ")}) does not name this node, ${id}. Leave it empty for a node that will be added as a member. The services, such as createStore, also have votes: false for a node that only uses the group.`,
      );
  }
}

/** The core's options without `undefined` values, which would override the defaults. */
export function given(options: Partial<LeaderOptions>): Partial<LeaderOptions> {
  const names = Object.keys(defaultLeaderOptions) as (keyof typeof defaultLeaderOptions)[];
  return Object.fromEntries(
    names.filter((name) => options[name] !== undefined).map((name) => [name, options[name]]),
  );
}

/** All known options. Others are refused. */
export const consensusOptionNames: Readonly<
  Record<keyof ConsensusOptions<unknown, unknown, unknown, unknown>, unknown>
> = {
  ...limitsTable,
  ...defaultTuning,
  group: true,
  voters: true,
  needsAllFounders: true,
  leaderPlacement: true,
  witness: true,
  priorities: true,
  commitQuorum: true,
  weights: true,
  stateMachine: true,
  sessions: true,
  isMember: true,
  divergence: true,
  acceptReplay: true,
};
