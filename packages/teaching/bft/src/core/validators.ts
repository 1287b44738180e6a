import type { NodeId } from "@coterie/ports";
import type { Validator } from "../gen/bft.ts";

/**
 * The validators at one height, their voting powers, and the order in which they propose. Each validator proposes in proportion
 * to its power, as in Tendermint's specification ("Proposer selection procedure"). Immutable.
 */
export class ValidatorSet {
  /** Sorted by id. */
  readonly members: readonly Validator[];
  readonly total: number;
  readonly priorities: readonly number[];
  readonly #places: ReadonlyMap<NodeId, number>;
  /** The proposers of the rounds requested so far. */
  readonly #proposers: NodeId[] = [];
  #latest: readonly number[];
  #next: ValidatorSet | undefined;

  constructor(members: readonly Validator[], priorities: readonly number[]) {
    this.members = members;
    this.priorities = priorities;
    this.#latest = priorities;
    this.total = members.reduce((sum, { power }) => sum + power, 0);
    this.#places = new Map(members.map(({ id }, place) => [id, place]));
  }

  /** The initial validators of a chain. */
  static first(members: readonly Validator[]): ValidatorSet {
    return new ValidatorSet(
      inOrder(members),
      members.map(() => 0),
    );
  }

  get(id: NodeId): Validator | undefined {
    return this.members[this.placeOf(id)];
  }

  placeOf(id: NodeId): number {
    return this.#places.get(id) ?? -1;
  }

  /** Whether this is more than two thirds of the power. Any two quorums share an honest member. */
  isQuorum(power: number): boolean {
    return power * 3 > this.total * 2;
  }

  /** Whether this is more than a third of the power, so that at least one honest member is included. */
  hasHonest(power: number): boolean {
    return power * 3 > this.total;
  }

  proposer(round: number): NodeId {
    while (this.#proposers.length <= round) {
      const raised = normalized(this.#latest, this.total).map(
        (priority, i) => priority + this.members[i]!.power,
      );
      const leading = raised.indexOf(Math.max(...raised));
      raised[leading]! -= this.total;
      this.#latest = raised;
      this.#proposers.push(this.members[leading]!.id);
      this.#next ??= new ValidatorSet(this.members, this.#latest);
    }
    return this.#proposers[round]!;
  }

  /** Returns the same validators for the next height. */
  next(): ValidatorSet {
    this.proposer(0);
    return this.#next!;
  }

  /** Returns the set with other members. Remaining validators keep their priority, and new validators propose last. */
  withMembers(members: readonly Validator[]): ValidatorSet {
    const sorted = inOrder(members);
    const total = sorted.reduce((sum, { power }) => sum + power, 0);
    const newcomer = -(total + Math.floor(total / 8));
    return new ValidatorSet(
      sorted,
      sorted.map(({ id }) => this.priorities[this.placeOf(id)] ?? newcomer),
    );
  }
}

function inOrder(members: readonly Validator[]): Validator[] {
  return [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Centers priorities around 0 and limits their range to twice the total power, so that past power does not count forever. */
function normalized(priorities: readonly number[], total: number): number[] {
  const range = Math.max(...priorities) - Math.min(...priorities);
  const ratio = Math.max(1, Math.ceil(range / (2 * total)));
  const scaled = priorities.map((priority) => Math.trunc(priority / ratio));
  const average = Math.floor(scaled.reduce((sum, priority) => sum + priority, 0) / scaled.length);
  return scaled.map((priority) => priority - average);
}
