import { OptionError, type OptionErrorClass } from "./errors.ts";
import { refuseUnknown } from "./unknown.ts";

/** The allowed values of one option. */
export interface OptionRule<Value = unknown> {
  /** The value if the option is omitted. An option without a default is required. */
  readonly default?: Value;
  /** The lowest and highest allowed number. Without `min` or `above`, a number must be above 0. */
  readonly min?: number;
  readonly max?: number;
  /** The number must be greater than this. */
  readonly above?: number;
  /** Whether the number must be an integer. */
  readonly whole?: boolean;
  /** All allowed values. */
  readonly oneOf?: readonly Value[];
  /** Any other check, and the end of the sentence "it must ..." for the error message. */
  readonly is?: readonly [check: (value: unknown) => boolean, must: string];
}

/** One rule for each option of a call. The tables in the documentation are generated from it, too. */
export type OptionTable<Options> = {
  readonly [Name in keyof Options]-?: OptionRule<Exclude<Options[Name], undefined>>;
};

/** All options, with defaults filled in. */
export type Chosen<Options> = {
  readonly [Name in keyof Options]-?: Exclude<Options[Name], undefined>;
};

/**
 * Fills in defaults, checks every value, and refuses names that are not in the table. `call` is the function's name for
 * error messages, for instance `createMembership`. Throws `OptionError`, or the given error class.
 */
export function chooseOptions<Options extends object>(
  call: string,
  given: Options,
  table: OptionTable<Options>,
  ErrorClass: OptionErrorClass = OptionError,
): Chosen<Options> {
  if (typeof given !== "object" || given === null)
    throw new ErrorClass(`${call} takes an object of options, not ${shown(given)}.`);
  refuseUnknown(call, given, table, ErrorClass);
  const chosen: Partial<Record<keyof Options, unknown>> = {};
  for (const name of Object.keys(table) as (keyof Options & string)[]) {
    const rule = table[name] as OptionRule;
    const value = given[name] === undefined ? rule.default : given[name];
    const requirement = brokenRequirement(rule, value);
    if (requirement !== undefined) throw new ErrorClass(`${name} must ${requirement}, not ${shown(value)}.`);
    chosen[name] = value;
  }
  return chosen as Chosen<Options>;
}

/** The requirement that the value violates; `undefined` if the value is valid. */
function brokenRequirement(rule: OptionRule, value: unknown): string | undefined {
  if (value === undefined) return "be given";
  if (rule.oneOf !== undefined) return rule.oneOf.includes(value) ? undefined : `be ${listed(rule.oneOf)}`;
  if (rule.is !== undefined) return rule.is[0](value) ? undefined : rule.is[1];
  if (rule.default === undefined) return undefined;
  if (typeof rule.default === "number") return isWithin(rule, value) ? undefined : `be ${range(rule)}`;
  const kind = typeof rule.default;
  if (typeof value !== kind || value === null) return `be ${kind === "object" ? "an" : "a"} ${kind}`;
  return undefined;
}

function isWithin({ min, max, above, whole, default: byDefault }: OptionRule, value: unknown): boolean {
  if (typeof value !== "number" || Number.isNaN(value)) return false;
  // Infinity is allowed only if it is the default or the maximum.
  if (!Number.isFinite(value)) return value > 0 && (value === byDefault || value === max);
  if (whole && !Number.isSafeInteger(value)) return false;
  if (value > (max ?? Number.POSITIVE_INFINITY)) return false;
  return min === undefined ? value > (above ?? 0) : value >= min;
}

/** Describes the allowed numbers, for messages and documentation: `a whole number from 1 to 100`. */
export function range({ min, max, above, whole }: OptionRule): string {
  const kind = whole ? "a whole number" : "a number";
  const from = min === undefined ? `above ${grouped(above ?? 0)}` : `of at least ${grouped(min)}`;
  if (max === undefined || max === Number.POSITIVE_INFINITY) return `${kind} ${from}`;
  return min === undefined
    ? `${kind} ${from} and at most ${grouped(max)}`
    : `${kind} from ${grouped(min)} to ${grouped(max)}`;
}

/** Formats a number with commas, such as `1,000,000`, in any locale. */
export function grouped(value: number): string {
  return value.toLocaleString("en-US", { maximumFractionDigits: 10 });
}

function listed(values: readonly unknown[]): string {
  const names = values.map((value) => String(value));
  return names.length < 2 ? names.join("") : `${names.slice(0, -1).join(", ")} or ${names.at(-1)}`;
}

function shown(value: unknown): string {
  if (Array.isArray(value) && value.length === 0) return "an empty list";
  if (typeof value === "string") return JSON.stringify(value);
  try {
    return String(value);
  } catch {
    // The value cannot be converted to a string, for instance because it is an object without a prototype.
    return "this object";
  }
}
