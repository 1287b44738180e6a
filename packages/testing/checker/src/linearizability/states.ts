import { ModelError } from "../errors.ts";
import { canonical } from "../history/canonical.ts";
import { illegal, type Model, type PartKey, type Seen } from "./model.ts";
import type { Span } from "./timeline.ts";

/** One operation, prepared for the search. */
export interface Call<Input, Output> extends Span {
  readonly input: Input;
  readonly output: Seen<Output>;
}

/** Numbers the states of a model in order of appearance. The initial state is 0. */
export class States<State, Input, Output> {
  readonly #model: Model<State, Input, Output>;
  readonly #states: State[] = [];
  readonly #byKey = new Map<unknown, number>();
  // Separate from #byKey, because the string "[1]" differs from the array [1].
  readonly #byContent = new Map<string, number>();

  constructor(model: Model<State, Input, Output>, part: PartKey | undefined) {
    this.#model = model;
    this.number(model.initial(part));
  }

  get count(): number {
    return this.#states.length;
  }

  /** Returns the number of the next state; -1 if the call is illegal in this state. */
  step(state: number, call: Call<unknown, unknown>): number {
    const next = this.#model.step(this.#states[state]!, call.input as Input, call.output as Seen<Output>);
    return next === illegal ? -1 : this.number(next);
  }

  /** Returns the number of a state. Assigns a new one if necessary. */
  number(state: State): number {
    const key: unknown = this.#model.key === undefined ? state : this.#model.key(state);
    if (typeof key === "function" || typeof key === "symbol")
      throw new ModelError(`model ${this.#model.name}: a state cannot be a ${typeof key}`);
    const composite = typeof key === "object" && key !== null;
    return composite
      ? numbered(this.#byContent, canonical(key), state, this.#states)
      : numbered(this.#byKey, key, state, this.#states);
  }
}

function numbered<Key, State>(numbers: Map<Key, number>, key: Key, state: State, states: State[]): number {
  let number = numbers.get(key);
  if (number === undefined) {
    number = states.push(state) - 1;
    numbers.set(key, number);
  }
  return number;
}
