import type { Model } from "./model.ts";
import type { Call, States } from "./states.ts";

const NONE = -1;

/**
 * Tracks which states are still required, and which can still be reached. The search has reached a dead end if it leaves a
 * state forever that a completed operation still requires, for example if it overwrites a value before all of its reads.
 * Without the lookahead, the search would notice only after trying all orders of the remaining operations.
 */
export class Lookahead {
  /** For each operation: the state that it requires, or NONE. Only completed operations require a state. */
  readonly #finds: Int32Array;
  /** For each operation: the state that it produces, or NONE. */
  readonly #leaves: Int32Array;
  /** For each state: the number of remaining operations that require it. */
  readonly #needed: Int32Array;
  /** For each state: the number of remaining operations that produce it. */
  readonly #makers: Int32Array;

  private constructor(finds: Int32Array, leaves: Int32Array, states: number) {
    this.#finds = finds;
    this.#leaves = leaves;
    this.#needed = new Int32Array(states);
    this.#makers = new Int32Array(states);
    for (const state of finds) if (state !== NONE) this.#needed[state]!++;
    for (const state of leaves) if (state !== NONE) this.#makers[state]!++;
  }

  /** Returns undefined if the model does not describe the access of every call. */
  static of<State, Input, Output>(
    model: Model<State, Input, Output>,
    calls: readonly Call<Input, Output>[],
    required: number,
    states: States<State, Input, Output>,
  ): Lookahead | undefined {
    if (model.access === undefined) return undefined;
    const finds = new Int32Array(calls.length).fill(NONE);
    const leaves = new Int32Array(calls.length).fill(NONE);
    for (const [operation, { input, output }] of calls.entries()) {
      const access = model.access(input, output);
      if (access === undefined) return undefined;
      if ("finds" in access && operation < required) finds[operation] = states.number(access.finds);
      if ("leaves" in access) leaves[operation] = states.number(access.leaves);
    }
    return new Lookahead(finds, leaves, states.count);
  }

  /** Whether `operation` replaces a state that other operations still need and that cannot be reached again. */
  isDeadEnd(operation: number, state: number): boolean {
    // States with higher numbers appeared later, and no operation finds or produces them.
    if (state >= this.#needed.length || this.#makers[state] !== 0) return false;
    return this.#needed[state]! > (this.#finds[operation] === state ? 1 : 0);
  }

  linearize(operation: number): void {
    this.#count(operation, -1);
  }

  undo(operation: number): void {
    this.#count(operation, 1);
  }

  #count(operation: number, by: 1 | -1): void {
    const finds = this.#finds[operation]!;
    const leaves = this.#leaves[operation]!;
    if (finds !== NONE) this.#needed[finds]! += by;
    if (leaves !== NONE) this.#makers[leaves]! += by;
  }
}
