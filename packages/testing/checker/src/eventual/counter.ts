import { checkOptionNames, isId, settledAtOf } from "../arguments.ts";
import { assertHistory, assertInputs, type History, type Operation } from "../history/operation.ts";
import { type CounterInput, type CounterOutput, counter } from "../models/counter.ts";
import {
  type EventualOptions,
  type EventualReport,
  type Finding,
  lossGap,
  mustSee,
  reportOf,
} from "./finding.ts";

/**
 * Checks an eventually consistent counter. A read may miss any of the amounts attempted so far, so its value must be between
 * the sum of the negative amounts and the sum of the positive amounts. From `settledAt` on, it must include all acknowledged
 * amounts. O(n log n).
 */
export function checkCounter(
  history: History<CounterInput, CounterOutput>,
  options: EventualOptions = {},
): EventualReport<"out-of-bounds"> {
  assertHistory(history);
  assertInputs(history, counter, "a counter");
  checkOptionNames("checkCounter", options, ["settledAt", "warn"]);
  const settledAt = settledAtOf(options) ?? Number.POSITIVE_INFINITY;
  const findings: Finding<"out-of-bounds">[] = [];
  const attempted = { low: 0, high: 0 };
  const required = requiredAmounts(history, settledAt);

  for (const { index, by, operation } of eventsOf(history)) {
    if (by !== undefined) {
      attempted[by < 0 ? "low" : "high"] += by;
      continue;
    }
    const value = operation.outcome === "ok" ? numberOf(operation.output) : Number.NaN;
    const settled = operation.invokedAt >= settledAt;
    const low = attempted.low + (required.get(index)?.high ?? 0);
    const high = attempted.high + (required.get(index)?.low ?? 0);
    if (value >= low && value <= high) continue;
    const when = settled ? ", after settledAt" : "";
    const story = `operation ${index} read ${value}, but at that time${when} the value must be between ${low} and ${high}`;
    findings.push({ kind: "out-of-bounds", operations: [index], story });
  }
  const gap = required.size === 0 ? lossGap(settledAt) : undefined;
  return reportOf(
    "checkCounter",
    findings,
    history,
    (index) => history[index]!.input.op === "read",
    gap,
    options.warn,
  );
}

/** Some stores return a counter as a bigint or a string, and a new counter as null. Other outputs are out of all bounds. */
function numberOf(output: unknown): number {
  const isNumber = output === null || (isId(output) && typeof output !== "boolean" && output !== "");
  return isNumber ? Number(output) : Number.NaN;
}

/** Sums of negative and of positive amounts. */
interface Sums {
  low: number;
  high: number;
}

/** Returns the acknowledged amounts that each read must include. Omits the reads that may miss all amounts. */
function requiredAmounts(
  history: History<CounterInput, CounterOutput>,
  settledAt: number,
): Map<number, Sums> {
  const adds: { readonly at: number; readonly by: number }[] = [];
  const reads: { readonly at: number; readonly index: number }[] = [];
  for (const [index, { input, outcome, invokedAt, completedAt }] of history.entries()) {
    if (outcome !== "ok") continue;
    if (input.op === "read") reads.push({ at: invokedAt, index });
    else if (input.by !== 0) adds.push({ at: completedAt, by: input.by });
  }
  adds.sort((a, b) => a.at - b.at);
  const required = new Map<number, Sums>();
  const sums: Sums = { low: 0, high: 0 };
  let next = 0;
  for (const { at, index } of reads.sort((a, b) => a.at - b.at)) {
    for (; next < adds.length && mustSee(at, adds[next]!.at, settledAt); next++)
      sums[adds[next]!.by < 0 ? "low" : "high"] += adds[next]!.by;
    if (next > 0) required.set(index, { ...sums });
  }
  return required;
}

interface Event {
  readonly at: number;
  readonly index: number;
  /** The amount added; undefined for a read. */
  readonly by: number | undefined;
  readonly operation: Operation<CounterInput, CounterOutput>;
}

/** Sorts adds by start and reads by end, because a read may include an add that started before the read ended. */
function eventsOf(history: History<CounterInput, CounterOutput>): Event[] {
  const events: Event[] = [];
  for (const [index, operation] of history.entries()) {
    if (operation.outcome === "failed") continue;
    const { input } = operation;
    if (input.op === "add") events.push({ at: operation.invokedAt, index, by: input.by, operation });
    else if (operation.outcome === "ok")
      events.push({ at: operation.completedAt, index, by: undefined, operation });
  }
  return events.sort((a, b) => a.at - b.at || Number(a.by === undefined) - Number(b.by === undefined));
}
