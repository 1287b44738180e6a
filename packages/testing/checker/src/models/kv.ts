import { canonical, same } from "../history/canonical.ts";
import { illegal, type Model, type PartKey, unseen } from "../linearizability/model.ts";
import { acceptOps, formatValue, unknownOperation } from "./shared.ts";

/** Operations of a key-value store. Each uses one key. */
export type KvInput<Value = unknown> =
  | { readonly op: "get"; readonly key: PartKey }
  | { readonly op: "put"; readonly key: PartKey; readonly value: Value }
  | { readonly op: "append"; readonly key: PartKey; readonly value: string }
  | { readonly op: "delete"; readonly key: PartKey }
  | { readonly op: "cas"; readonly key: PartKey; readonly from: Value | null; readonly to: Value };

/** `get` returns the value, or null if there is none. `cas` returns whether it wrote. Other outputs are ignored. */
export type KvOutput<Value = unknown> = Value | boolean | null | undefined;

const key = "string or number";

/** A key-value store, checked key by key. `append` appends to a string; a missing value counts as the empty string. */
export const kv: Model<unknown, KvInput, KvOutput> = {
  name: "kv",
  ...acceptOps({
    get: { key },
    put: { key, value: "value" },
    append: { key, value: "string" },
    delete: { key },
    cas: { key, from: "value", to: "value" },
  }),
  initial: () => null,
  partition: (input) => input.key,
  step(state, input, output) {
    switch (input.op) {
      case "get":
        return output === unseen || same(output ?? null, state) ? state : illegal;
      case "put":
        return input.value;
      case "append":
        return `${state ?? ""}${input.value}`;
      case "delete":
        return null;
      case "cas": {
        const wrote = same(state, input.from);
        if (output !== unseen && output !== wrote) return illegal;
        return wrote ? input.to : state;
      }
      default:
        throw unknownOperation("kv", input);
    }
  },
  access(input, output) {
    switch (input.op) {
      case "get":
        return output === unseen ? {} : { finds: output ?? null };
      case "put":
        return { leaves: input.value };
      case "delete":
        return { leaves: null };
      case "cas":
        return output === false ? {} : { finds: input.from, leaves: input.to };
      default:
        return undefined;
    }
  },
  describe(input, output) {
    const key = canonical(input.key);
    switch (input.op) {
      case "get":
        return `get ${key} → ${formatValue(output)}`;
      case "put":
      case "append":
        return `${input.op} ${key} ${formatValue(input.value)}`;
      case "delete":
        return `delete ${key}`;
      case "cas":
        return `cas ${key} ${formatValue(input.from)} → ${formatValue(input.to)}: ${formatValue(output)}`;
      default:
        throw unknownOperation("kv", input);
    }
  },
};
