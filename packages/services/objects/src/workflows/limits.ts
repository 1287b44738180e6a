import { describeError } from "@coterie/node-kit";
import { type Chosen, OptionError, type OptionRule, type OptionTable } from "@coterie/options";
import { isStandardSchema } from "@coterie/service-kit/internal";
import { errorLengthMax } from "../core/limits.ts";
import { decode, encodePart } from "../core/values/json.ts";
import { WorkflowUsageError } from "./errors.ts";
import type { ErrorInfo, StartOptions, StepOptions, WorkflowSettings } from "./types.ts";

// Together, these limits keep the state of a run and each entry of its history within the limits of objects.
export const valueBytesMax = 65_536;
export const openStepsMax = 500;
export const eventsMax = 200;
const nameBytesMax = 100;

/** How long a run waits for work that it has asked to stop. */
export const stopMs = 600_000;

/** A hundred years. Longer durations are mistakes, and JSON cannot store Infinity. */
export const durationMsMax = 3_155_760_000_000;

/** An option needs a default, so a missing schema or hook is null. */
export interface WorkflowChoices extends Omit<WorkflowSettings, "input" | "onFailure"> {
  readonly input?: Exclude<WorkflowSettings["input"], undefined> | null;
  readonly onFailure?: Exclude<WorkflowSettings["onFailure"], undefined> | null;
}

const noLimit: OptionRule<number> = { default: Number.POSITIVE_INFINITY, min: 1, whole: true };
const rateWindow: OptionRule<number> = { default: 1_000, min: 1, max: durationMsMax, whole: true };

export const workflowTable: OptionTable<WorkflowChoices> = {
  input: {
    default: null,
    is: [(schema) => schema === null || isStandardSchema(schema), "be a Standard Schema"],
  },
  onFailure: { default: null, is: [(hook) => hook === null || typeof hook === "function", "be a function"] },
  afterCancel: {
    default: "cleanup",
    is: [
      (value) => value === "cleanup",
      "be left out, because only calls with { cleanup: true } start after a cancellation",
    ],
  },
  concurrencyMax: noLimit,
  rateMax: noLimit,
  rateWindowMs: rateWindow,
  keyConcurrencyMax: noLimit,
  keyRateMax: noLimit,
  keyRateWindowMs: rateWindow,
  version: { default: 1, min: 1, whole: true },
  earlier: { default: {} },
  keepMs: { default: 604_800_000, min: 1_000, max: durationMsMax },
  recoveryMs: { default: 2_000, min: 10, max: durationMsMax },
  stepsMax: { default: 10_000, min: 1, max: 100_000, whole: true },
};

const isLabel = (value: unknown, lengthMax: number): boolean =>
  typeof value === "string" &&
  value !== "" &&
  value.length <= lengthMax &&
  value.isWellFormed() &&
  !value.includes("\0");

export const tagsRule: OptionRule<readonly string[]> = {
  default: [],
  is: [
    (tags) => Array.isArray(tags) && tags.length <= 10 && Array.from(tags).every((tag) => isLabel(tag, 100)),
    "be a list of at most 10 strings of 1 to 100 characters",
  ],
};

export const startTable: OptionTable<StartOptions> = {
  tags: tagsRule,
  key: {
    default: "",
    is: [(key) => key === "" || isLabel(key, 256), "be a string of at most 256 characters"],
  },
};

/** The options of a start as they are stored. */
export const labelsOf = ({ tags, key }: Chosen<StartOptions>): StartOptions => ({
  ...(tags.length > 0 && { tags: [...new Set(tags)] }),
  ...(key && { key }),
});

export const stepTable: OptionTable<StepOptions> = {
  attemptsMax: { default: 4, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
  backoffMs: { default: 1_000, min: 0, max: durationMsMax },
  retryAfterMs: {
    default: null,
    is: [(value) => value === null || typeof value === "function", "be a function that returns a delay"],
  },
  backoffMsMax: { default: 3_600_000, min: 0, max: durationMsMax },
  jitter: { default: 0, min: 0, max: 1 },
  holdMsMax: { default: 600_000, max: Number.POSITIVE_INFINITY },
  cleanup: { default: false },
};

/** An option needs a default, so a missing signal is null. */
type Wait = { timeoutMs?: number; signal?: AbortSignal | null; cleanup?: boolean };

const isSignal = (value: unknown): boolean =>
  value === null || typeof (value as AbortSignal).throwIfAborted === "function";

export const waitTable: OptionTable<Wait> = {
  signal: { default: null, is: [isSignal, "be an AbortSignal"] },
  timeoutMs: {
    default: Number.POSITIVE_INFINITY,
    min: Number.NEGATIVE_INFINITY,
    max: Number.POSITIVE_INFINITY,
  },
  cleanup: { default: false },
};

export const childTable: OptionTable<Wait & StartOptions> = { ...startTable, ...waitTable };

export const taskTable: OptionTable<Wait & StartOptions & { priority?: number }> = {
  ...childTable,
  priority: { default: 0, is: [Number.isSafeInteger, "be a whole number"] },
};

const bytesOf = (text: string): number => Buffer.byteLength(JSON.stringify(text)) - 2;

export function checkName(name: unknown, what: string): void {
  if (typeof name !== "string" || name === "" || bytesOf(name) > nameBytesMax)
    throw new OptionError(
      `${what} must be a string of 1 to ${nameBytesMax} bytes, not ${shortened(String(name), 120)}.`,
    );
}

/** Returns the value as a replay will see it. Throws if it cannot be stored or is too large. */
export function storable(value: unknown, what: string): unknown {
  if (value === undefined) return undefined;
  const text = encodePart(value, what);
  const bytes = Buffer.byteLength(text);
  if (bytes > valueBytesMax)
    throw new WorkflowUsageError(
      `${what} has ${bytes} bytes, and the limit is ${valueBytesMax}. Store the data elsewhere, and pass its location.`,
    );
  return decode(text);
}

export function shortened(text: string, bytesMax: number): string {
  if (bytesOf(text) <= bytesMax) return text;
  let start = text.slice(0, bytesMax);
  while (bytesOf(start) > bytesMax - 3) start = start.slice(0, Math.floor(start.length * 0.95));
  return `${start.toWellFormed()}...`;
}

/** The part of a thrown value that is stored. */
export function infoOf(thrown: unknown): ErrorInfo {
  const { code, ...info } = describeError(thrown, errorLengthMax);
  return code === undefined ? info : { ...info, code: String(code) };
}

/** The end of a duration; undefined if it has none. */
export const after = (now: number, ms: number | undefined): number | undefined =>
  ms === undefined || ms > durationMsMax ? undefined : now + ms;
