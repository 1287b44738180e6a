import type { NodeId } from "@coterie/ports";
import type { Configuration, Member } from "../gen/log.ts";
import type { Quorum, Weights } from "./quorum.ts";

/** The folder that a member runs on. */
export interface Folder {
  /** A random number, which is drawn again whenever the folder may have forgotten a vote or an entry. */
  readonly mark: number;
  /** Whether the folder counts for a voter without a mark. */
  readonly isOriginal: boolean;
}

/** In place of a mark: `recoverQuorum` has named a voter whose folder it cannot know. */
export const anyFolder = -1;

/** A configuration with its index in the log, and the ids of its members. */
export class Members implements Quorum {
  readonly index: number;
  /** The index of the last configuration that has changed more than marks. */
  readonly changedAt: number;
  readonly configuration: Configuration;
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly commitQuorum: number | undefined;
  readonly outgoingCommitQuorum: number | undefined;
  readonly weights: Weights | undefined;
  readonly outgoingWeights: Weights | undefined;
  /** All nodes that receive the log. */
  readonly all: readonly NodeId[];
  readonly #marks: Marks;
  readonly #outgoingMarks: Marks;
  readonly #witnesses: ReadonlySet<NodeId>;
  /** The priorities of voters that may lead. Other members have priority 0. */
  readonly #priorities: ReadonlyMap<NodeId, number>;
  /** The different priorities, highest first. */
  readonly #ranks: readonly number[];

  constructor(index: number, configuration: Configuration) {
    const ids = (members: readonly Member[]): NodeId[] => members.map(({ id }) => id);
    this.index = index;
    this.changedAt = configuration.renews ?? index;
    this.configuration = configuration;
    this.#marks = marksOf(configuration.voters);
    this.#outgoingMarks = marksOf(configuration.outgoing);
    this.voters = ids(configuration.voters);
    this.outgoing = ids(configuration.outgoing);
    this.learners = ids(configuration.learners);
    this.commitQuorum = configuration.commitQuorum;
    this.outgoingCommitQuorum = configuration.outgoingCommitQuorum;
    this.weights = weightsOf(configuration.voters);
    this.outgoingWeights = weightsOf(configuration.outgoing);
    this.all = [...new Set([...this.voters, ...this.outgoing, ...this.learners])];
    const voting = [...configuration.outgoing, ...configuration.voters];
    this.#witnesses = new Set(ids(voting.filter(({ witness }) => witness)));
    const leading = voting.filter(({ witness }) => !witness);
    this.#priorities = new Map(leading.map(({ id, priority }) => [id, priority ?? 0]));
    this.#ranks = [...new Set(this.#priorities.values())].sort((a, b) => b - a);
  }

  get isJoint(): boolean {
    return this.outgoing.length > 0;
  }

  isVoter(id: NodeId): boolean {
    return this.voters.includes(id) || this.outgoing.includes(id);
  }

  /** Whether the configuration is joint only because marks are being replaced. */
  get isRenewing(): boolean {
    return this.isJoint && this.configuration.renews !== undefined;
  }

  /** The mark that is listed for a voter. In a joint configuration, the new voters' list comes first. */
  markOf(id: NodeId): number | undefined {
    return (this.#marks.has(id) ? this.#marks : this.#outgoingMarks).get(id);
  }

  /** Whether a folder has the vote of `id` among the voters, or among the outgoing ones. */
  counts(id: NodeId, folder: Folder | undefined, isOutgoing: boolean): boolean {
    const marks = isOutgoing ? this.#outgoingMarks : this.#marks;
    const mark = marks.get(id);
    if (mark === undefined) return marks.has(id) && folder?.isOriginal !== false;
    return mark === folder?.mark || mark === anyFolder;
  }

  /** Whether `id` is a voter, and this folder has its vote in each list that names it. */
  lists(id: NodeId, folder: Folder | undefined): boolean {
    if (!this.#outgoingMarks.has(id)) return this.counts(id, folder, false);
    return this.counts(id, folder, true) && (!this.#marks.has(id) || this.counts(id, folder, false));
  }

  /** The voter that holds no commands, if there is one. */
  get witness(): NodeId | null {
    return this.voters.find((id) => this.isWitness(id)) ?? null;
  }

  isWitness(id: NodeId): boolean {
    return this.#witnesses.has(id);
  }

  /** Members with a higher priority should lead. */
  priority(id: NodeId): number {
    return this.#priorities.get(id) ?? 0;
  }

  /** How many different priorities are higher than the member's priority. */
  prioritiesAbove(id: NodeId): number {
    const rank = this.#ranks.indexOf(this.priority(id));
    return rank < 0 ? this.#ranks.length : rank;
  }
}

type Marks = ReadonlyMap<NodeId, number | undefined>;

const noMarks: Marks = new Map();

function marksOf(voters: readonly Member[]): Marks {
  return voters.length === 0 ? noMarks : new Map(voters.map(({ id, mark }) => [id, mark]));
}

/** Undefined if the votes are not weighted. */
function weightsOf(voters: readonly Member[]): Weights | undefined {
  const weighed = voters.filter(({ set }) => set !== undefined);
  if (weighed.length === 0) return undefined;
  return new Map(weighed.map(({ id, set, weight = 0 }) => [id, { set: set!, weight }]));
}

/**
 * The relevant configurations: the latest applied configuration, and all later configurations in the log. The last of these is
 * in effect (§6: "a server always uses the latest configuration in its log, regardless of whether the entry is committed").
 */
export class MembersHistory {
  #history: Members[];

  constructor(base: Members) {
    this.#history = [base];
  }

  get current(): Members {
    return this.#history.at(-1)!;
  }

  /** The configuration that was in effect after the entry at `index`. */
  at(index: number): Members {
    return this.#history.findLast((members) => members.index <= index) ?? this.#history[0]!;
  }

  add(members: Members): void {
    this.#history.push(members);
  }

  /** Called when the log was truncated before `index`. Returns whether this has changed the configuration that is in effect. */
  truncate(index: number): boolean {
    const { current } = this;
    while (this.#history.length > 1 && this.current.index >= index) this.#history.pop();
    return this.current !== current;
  }

  /** Drops older configurations, which are no longer needed once everything up to `index` is applied. */
  forgetBefore(index: number): void {
    while (this.#history.length > 1 && this.#history[1]!.index <= index) this.#history.shift();
  }

  /** Replaces the oldest configuration, and keeps the later ones. */
  replaceFirst(base: Members): void {
    this.#history[0] = base;
  }

  reset(base: Members): void {
    this.#history = [base];
  }
}

/** All voters except `id`, including voters that are being removed. */
export function votersExcept({ voters, outgoing }: Members, id: NodeId): NodeId[] {
  return [...new Set([...voters, ...outgoing])].filter((voter) => voter !== id);
}
