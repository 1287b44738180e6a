import { canonical } from "../history/canonical.ts";
import { illegal, type Model, unseen } from "../linearizability/model.ts";
import { acceptOps, formatValue, unknownOperation } from "./shared.ts";

/** Operations of a set. */
export type SetInput =
  | { readonly op: "add"; readonly value: unknown }
  | { readonly op: "remove"; readonly value: unknown }
  | { readonly op: "contains"; readonly value: unknown }
  | { readonly op: "read" };

/** `contains` returns a boolean, `read` an array of the members in any order. Outputs of other operations are ignored. */
export type SetOutput = boolean | readonly unknown[] | null | undefined;

/**
 * A set of values, which are compared by content. Checked member by member unless the history reads the whole set. Its state is the
 * sorted list of members as a JSON string.
 */
export const set: Model<string, SetInput, SetOutput> = {
  name: "set",
  ...acceptOps({
    add: { value: "value" },
    remove: { value: "value" },
    contains: { value: "value" },
    read: {},
  }),
  initial: () => write([]),
  partition: (input) => (input.op === "read" ? undefined : canonical(input.value)),
  step(state, input, output) {
    switch (input.op) {
      case "add":
        return write([...membersOf(state), canonical(input.value)]);
      case "remove":
        return write(membersOf(state).filter((member) => member !== canonical(input.value)));
      case "contains": {
        const contains = membersOf(state).includes(canonical(input.value));
        return output === unseen || output === contains ? state : illegal;
      }
      case "read":
        if (output === unseen) return state;
        return Array.isArray(output) && JSON.stringify(output.map(canonical).sort()) === state
          ? state
          : illegal;
      default:
        throw unknownOperation("set", input);
    }
  },
  readOnly: (input) => input.op === "read" || input.op === "contains",
  describe(input, output) {
    if (input.op === "read") return `read → ${formatValue(output)}`;
    return `${input.op} ${formatValue(input.value)}${input.op === "contains" ? ` → ${formatValue(output)}` : ""}`;
  },
};

function membersOf(state: string): string[] {
  return JSON.parse(state) as string[];
}

function write(members: readonly string[]): string {
  return JSON.stringify([...new Set(members)].sort());
}
