import { illegal, type Model, unseen } from "../linearizability/model.ts";
import { acceptOps, formatValue, unknownOperation } from "./shared.ts";

/** Operations of a counter. A negative `by` subtracts. */
export type CounterInput = { readonly op: "add"; readonly by: number } | { readonly op: "read" };

/** `read` returns the value. `add` returns the new value, or null if the system does not return it. */
export type CounterOutput = number | null | undefined;

/** A counter that starts at 0. */
export const counter: Model<number, CounterInput, CounterOutput> = {
  name: "counter",
  ...acceptOps({ add: { by: "number" }, read: {} }),
  initial: () => 0,
  step(state, input, output) {
    switch (input.op) {
      case "add": {
        const sum = state + input.by;
        return output === unseen || output === null || output === undefined || output === sum ? sum : illegal;
      }
      case "read":
        return output === unseen || output === state ? state : illegal;
      default:
        throw unknownOperation("counter", input);
    }
  },
  verifies: (input, output) => input.op === "read" || (output !== null && output !== undefined),
  readOnly: (input) => input.op === "read",
  describe: (input, output) =>
    input.op === "read" ? `read → ${formatValue(output)}` : `add ${input.by} → ${formatValue(output)}`,
};
