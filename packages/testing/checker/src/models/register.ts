import { same } from "../history/canonical.ts";
import { illegal, type Model, unseen } from "../linearizability/model.ts";
import { acceptOps, formatValue, unknownOperation } from "./shared.ts";

/** Operations of a register. */
export type RegisterInput<Value> =
  | { readonly op: "read" }
  | { readonly op: "write"; readonly value: Value }
  | { readonly op: "cas"; readonly from: Value | null; readonly to: Value };

/** `read` returns the value, or null before the first write. `cas` returns whether it wrote. `write`'s output is ignored. */
export type RegisterOutput<Value> = Value | boolean | null | undefined;

/** A single value with read, write and compare-and-set. Initially null. */
export const register: Model<unknown, RegisterInput<unknown>, RegisterOutput<unknown>> = {
  name: "register",
  ...acceptOps({ read: {}, write: { value: "value" }, cas: { from: "value", to: "value" } }),
  initial: () => null,
  step(state, input, output) {
    switch (input.op) {
      case "read":
        return output === unseen || same(output ?? null, state) ? state : illegal;
      case "write":
        return input.value;
      case "cas": {
        const wrote = same(state, input.from);
        if (output !== unseen && output !== wrote) return illegal;
        return wrote ? input.to : state;
      }
      default:
        throw unknownOperation("register", input);
    }
  },
  access(input, output) {
    switch (input.op) {
      case "read":
        return output === unseen ? {} : { finds: output ?? null };
      case "write":
        return { leaves: input.value };
      case "cas":
        return output === false ? {} : { finds: input.from, leaves: input.to };
      default:
        return undefined;
    }
  },
  describe(input, output) {
    switch (input.op) {
      case "read":
        return `read → ${formatValue(output)}`;
      case "write":
        return `write ${formatValue(input.value)}`;
      case "cas":
        return `cas ${formatValue(input.from)} → ${formatValue(input.to)}: ${formatValue(output)}`;
      default:
        throw unknownOperation("register", input);
    }
  },
};
