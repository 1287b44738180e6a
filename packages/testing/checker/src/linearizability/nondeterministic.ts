import { canonical } from "../history/canonical.ts";
import { illegal, type Model, type NondeterministicModel } from "./model.ts";

/** The possible states of a system, by key. */
export type PossibleStates<State> = ReadonlyMap<string | number, State>;

/**
 * Converts a nondeterministic specification to a model, by the powerset construction (Rabin and Scott 1959). The model's state is the
 * set of all possible states, and an operation is legal if at least one of them allows it.
 */
export function nondeterministic<State, Input, Output>(
  specification: NondeterministicModel<State, Input, Output>,
): Model<PossibleStates<State>, Input, Output> {
  const keyOf = (state: State): string | number => specification.key?.(state) ?? canonical(state);
  const byKey = (states: readonly State[]): PossibleStates<State> =>
    new Map(states.map((state) => [keyOf(state), state]));
  const { name, accepts, usage, verifies, partition, readOnly, describe } = specification;
  return {
    name,
    initial: (part) => byKey([...specification.initial(part)]),
    step(states, input, output) {
      const next = byKey(
        [...states.values()].flatMap((state) => [...specification.step(state, input, output)]),
      );
      return next.size === 0 ? illegal : next;
    },
    key: (states) => canonical([...states.keys()].sort()),
    ...(accepts && { accepts: accepts.bind(specification) }),
    ...(usage && { usage }),
    ...(verifies && { verifies: verifies.bind(specification) }),
    ...(partition && { partition: partition.bind(specification) }),
    ...(readOnly && { readOnly: readOnly.bind(specification) }),
    ...(describe && { describe: describe.bind(specification) }),
  };
}
