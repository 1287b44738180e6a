import { OptionError, shareClass } from "@coterie/options";

interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type SchemaResult<Out> =
  { readonly value: Out; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

/** A schema of Zod, Valibot, ArkType or another library that implements version 1 of https://standardschema.dev. */
export interface StandardSchema<In = unknown, Out = In> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Out> | Promise<SchemaResult<Out>>;
    readonly types?: { readonly input: In; readonly output: Out } | undefined;
  };
}

/** One reason why a schema has refused a value. */
export interface InputIssue {
  /** The keys that lead to the invalid part. Empty for the value as a whole. */
  readonly path: readonly (string | number)[];
  readonly message: string;
}

const issuesShownMax = 5;

/**
 * A value does not match its schema. `issues` lists the invalid parts.
 * - May have happened: no
 * - What to do: Correct the value, or the schema.
 */
export class InvalidInputError extends OptionError {
  override readonly code = "COTERIE_INVALID_INPUT";
  override readonly name = "InvalidInputError";
  readonly issues: readonly InputIssue[];
  constructor(what: string, issues: readonly InputIssue[]) {
    const shown = issues
      .slice(0, issuesShownMax)
      .map(({ path, message }) => (path.length > 0 ? `${path.join(".")}: ${message}` : message));
    if (issues.length > shown.length) shown.push(`and ${issues.length - shown.length} more`);
    super(`${what} does not match its schema: ${shown.join("; ")}`);
    this.issues = issues;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidInputError,
    "service-blocks.InvalidInputError",
  );
}

export function isStandardSchema(value: unknown): value is StandardSchema {
  return typeof (value as StandardSchema | null | undefined)?.["~standard"]?.validate === "function";
}

/** Resolves with the schema's output. `what` begins the error message: "The input of email". Throws `InvalidInputError`. */
export async function validateInput<Out>(
  schema: StandardSchema<unknown, Out>,
  value: unknown,
  what: string,
): Promise<Out> {
  return parseInput(schema, value, what);
}

/** Like `validateInput`, but returns or throws at once unless the schema is asynchronous. */
export function parseInput<Out>(
  schema: StandardSchema<unknown, Out>,
  value: unknown,
  what: string,
): Out | Promise<Out> {
  const outputOf = (result: SchemaResult<Out>): Out => {
    if (result.issues) throw new InvalidInputError(what, Array.from(result.issues, issueOf));
    return result.value;
  };
  const result = schema["~standard"].validate(value);
  // The promise may come from another realm, as in Jest.
  return "then" in result ? Promise.resolve(result).then(outputOf) : outputOf(result);
}

function issueOf({ path = [], message }: SchemaIssue): InputIssue {
  const keys = Array.from(path, (part) => (typeof part === "object" ? part.key : part));
  return { path: keys.map((key) => (typeof key === "number" ? key : String(key))), message };
}

/** An option for a job that another process has written: true if no schema has checked its input there. */
export const rawInput: unique symbol = Symbol.for("coterie.rawInput");
