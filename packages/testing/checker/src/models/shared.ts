import { isId } from "../arguments.ts";
import { ModelError } from "../errors.ts";
import { canonical } from "../history/canonical.ts";
import { type Seen, unseen } from "../linearizability/model.ts";

/** The kinds of values that a field of an operation may have. */
type FieldType = "value" | "number" | "string" | "string or number";

const fieldTypes: Readonly<Record<FieldType, (value: unknown) => boolean>> = {
  value: (value: unknown): boolean => value !== undefined,
  number: Number.isFinite,
  string: (value: unknown): boolean => typeof value === "string" || typeof value === "number",
  "string or number": isId,
};

type Fields = Readonly<Record<string, FieldType>>;

/** Returns `accepts` and `usage` for a model with these operations and fields. An input may have additional fields. */
export function acceptOps(ops: Readonly<Record<string, Fields>>): {
  accepts(input: unknown): boolean;
  readonly usage: string;
} {
  const fieldsOf = new Map<unknown, [string, FieldType][]>(
    Object.entries(ops).map(([op, fields]) => [op, Object.entries(fields)]),
  );
  const forms = [...fieldsOf].map(([op, fields]) => {
    const named = fields.map(([name, type]) => (type === "value" ? name : `${name}: ${type}`));
    return `{ ${[`op: "${op}"`, ...named].join(", ")} }`;
  });
  return {
    usage: forms.join(", "),
    accepts(input) {
      const given = (input ?? {}) as Readonly<Record<string, unknown>>;
      return fieldsOf.get(given.op)?.every(([name, type]) => fieldTypes[type](given[name])) ?? false;
    },
  };
}

export function unknownOperation(model: string, input: unknown): ModelError {
  return new ModelError(`model ${model} does not support the operation ${JSON.stringify(input)}`);
}

/** Formats a value for people; `?` for an unseen output. */
export function formatValue(value: Seen<unknown>): string {
  return value === unseen ? "?" : canonical(value);
}
