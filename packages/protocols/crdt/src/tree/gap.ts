import type { Dot } from "@coterie/clocks";
import { describe } from "../arguments.ts";
import { InvalidArgumentError } from "../errors.ts";
import { INTEGER_MAX } from "../kernel/codec.ts";
import { comparePositions, type Position, type Side, sharedSteps } from "./position.ts";
import type { Sibling, SiblingOrder } from "./sibling-order.ts";

/** From this number of steps on, short positions matter more than keeping a writer's nodes together. */
const DEEP = 8;

/** The room between two adjacent siblings, in which the move with the given dot needs a position. */
export class Gap {
  readonly #left: Sibling | undefined;
  readonly #right: Sibling | undefined;
  readonly #dot: Dot;

  constructor(left: Sibling | undefined, right: Sibling | undefined, dot: Dot) {
    this.#left = left;
    this.#right = right;
    this.#dot = dot;
  }

  /** A new position. It stays close to the writer's own neighbour, so that concurrent runs do not interleave. */
  position({ latest, previous }: SiblingOrder): Position {
    const shortest = this.#shortest();
    const [newer, older] = [this.#left, this.#right]
      .filter((one): one is Sibling => one?.steps.at(-1)?.id === this.#dot.id)
      .sort((a, b) => Math.abs(b.steps.at(-1)!.offset) - Math.abs(a.steps.at(-1)!.offset));
    if (newer === undefined) return shortest;
    // A writer that keeps inserting between its last two nodes would add a step each time. Two runs grow inwards instead.
    const isZigzag = newer === latest && older === previous && newer.steps.length >= DEEP;
    const close = this.#nextTo(isZigzag ? (older ?? newer) : newer) ?? shortest;
    // Scattered moves take short positions. Otherwise, positions would grow for as long as users rearrange a list.
    return newer === latest || close.steps.length <= shortest.steps.length ? close : shortest;
  }

  /** Extends the run of a neighbour, or else starts a run below that neighbour. */
  #nextTo(neighbour: Sibling): Position | undefined {
    const { name, steps } = neighbour;
    const side = neighbour === this.#left ? 1 : -1;
    const extended = { name, steps: steps.with(-1, { ...steps.at(-1)!, offset: side * this.#dot.counter }) };
    return this.#contains(extended) ? extended : this.#branch(neighbour, steps.length, side);
  }

  #shortest(): Position {
    const [left, right] = [this.#left, this.#right];
    if (!left && !right) return this.#branch({ name: "", steps: [] }, 0, 1)!;
    const end = Math.max(left?.steps.length ?? 0, right?.steps.length ?? 0);
    for (let depth = left && right ? sharedSteps(left, right) : 0; depth <= end; depth++) {
      const found = this.#branch(left, depth, 1) ?? this.#branch(right, depth, -1);
      if (found !== undefined) return found;
    }
    throw new InvalidArgumentError(
      `A faulty replica gave ${describe(left?.node)} and ${describe(right?.node)} the same position. Move one of them first.`,
    );
  }

  /** Leaves a path after `depth` steps; undefined if the result is outside the gap. */
  #branch(from: Position | undefined, depth: number, towards: Side): Position | undefined {
    if (from === undefined || depth > from.steps.length) return undefined;
    const passed = from.steps[depth];
    const rank = passed === undefined ? 0 : passed.rank + towards;
    const step = {
      side: passed?.side ?? towards,
      rank,
      id: this.#dot.id,
      offset: towards * this.#dot.counter,
    };
    const position = { name: from.name, steps: from.steps.slice(0, depth).concat(step) };
    return Math.abs(rank) <= INTEGER_MAX && this.#contains(position) ? position : undefined;
  }

  #contains(position: Position): boolean {
    return (
      (this.#left === undefined || comparePositions(this.#left, position) < 0) &&
      (this.#right === undefined || comparePositions(position, this.#right) < 0)
    );
  }
}
