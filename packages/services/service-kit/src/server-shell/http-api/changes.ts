import { OptionError, parseExactJson } from "@coterie/options";
import { decodeBody } from "./decoding.ts";
import { Problem } from "./problem.ts";

/** The body of a transaction. */
export interface Changes {
  /** The revision that each key must have; 0: the key must not exist. */
  readonly if?: Readonly<Record<string, number>>;
  readonly put?: Readonly<Record<string, string>>;
  readonly delete?: readonly string[];
}

interface ParsedChanges {
  readonly conditions: readonly (readonly [key: string, revision: number])[];
  readonly puts: readonly (readonly [key: string, value: string])[];
  readonly removals: readonly string[];
}

function malformed(what: string): Problem {
  return new Problem(
    400,
    "MALFORMED_TRANSACTION",
    `${what} Send {"if": {"KEY": REVISION}, "put": {"KEY": "TEXT"}, "delete": ["KEY"]}; each of the three is optional.`,
  );
}

function parse(body: Uint8Array | undefined, contentType: string | undefined): Changes {
  try {
    const changes: unknown = parseExactJson(decodeBody(body ?? new Uint8Array(), contentType));
    if (typeof changes === "object" && changes !== null && !Array.isArray(changes)) return changes;
  } catch (error) {
    if (error instanceof OptionError) throw malformed(error.message);
    throw malformed(`The body is not valid JSON (${(error as Error).message}).`);
  }
  throw malformed("The body is not an object.");
}

function entriesOf(of: unknown, name: string, type: "number" | "string"): [string, never][] {
  const isObject = typeof of === "object" && of !== null && !Array.isArray(of);
  if (!isObject || Object.values(of).some((value) => typeof value !== type))
    throw malformed(`"${name}" must have a ${type} for each key.`);
  return Object.entries(of) as [string, never][];
}

/** Reads the body of `POST /txn`. Throws `Problem`. */
export function parseChanges(body: Uint8Array | undefined, contentType?: string): ParsedChanges {
  const { if: given = {}, put = {}, delete: removals = [], ...others } = parse(body, contentType);
  const unknown = Object.keys(others)[0];
  if (unknown !== undefined) throw malformed(`${JSON.stringify(unknown.slice(0, 40))} is unknown.`);
  const conditions = entriesOf(given, "if", "number");
  for (const [, revision] of conditions)
    if (!Number.isSafeInteger(revision) || revision < 0) throw malformed(`${revision} is not a revision.`);
  if (!Array.isArray(removals) || removals.some((key) => typeof key !== "string"))
    throw malformed('"delete" must be a list of keys.');
  const puts = entriesOf(put, "put", "string");
  const keys = [...Object.keys(put), ...removals];
  if (new Set(keys).size < keys.length) throw malformed("A transaction can change each key only once.");
  if (![...keys, ...Object.keys(given), ...Object.values(put)].every((text) => text.isWellFormed()))
    throw malformed("A key or a value has half of a surrogate pair, which UTF-8 cannot store.");
  return { conditions, puts, removals };
}

/** The response to a transaction whose condition for a key fails at this revision. */
export function unmetCondition(key: string, revision: number): Problem {
  const where = revision === 0 ? "does not exist" : `is at revision ${revision}`;
  return new Problem(412, "REVISION_MISMATCH", `${key} ${where}: nothing was changed.`, { key, revision });
}
