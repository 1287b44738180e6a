import { checkOptionNames, describeValue, isId, settledAtOf } from "../arguments.ts";
import { CheckerOptionError } from "../errors.ts";
import { canonical } from "../history/canonical.ts";
import { assertHistory, type History } from "../history/operation.ts";
import { type EventualReport, type Finding, reportOf } from "./finding.ts";

/** Options of `checkConvergence`. */
export interface ConvergenceOptions<Input> {
  /** The time at which writes have ended, faults have healed and updates have propagated. All replicas must then agree. */
  readonly settledAt: number;
  /** Returns the subject of a read, such as its key, or undefined for other operations. Reads of a subject must agree. */
  subject(input: Input): string | number | undefined;
}

/** Checks that all reads of a subject after `settledAt` return the same result. O(n). */
export function checkConvergence<Input>(
  history: History<Input, unknown>,
  options: ConvergenceOptions<Input>,
): EventualReport<"diverged"> {
  assertHistory(history);
  checkOptionNames("checkConvergence", options, ["settledAt", "subject"]);
  const settledAt = settledAtOf(options) ?? Number.NEGATIVE_INFINITY;
  if (typeof options.subject !== "function")
    throw new CheckerOptionError(`subject must be a function, not ${describeValue(options.subject)}`);
  let hasOutput = false;
  const resultsBySubject = new Map<string | number, Map<string, number[]>>();
  const settled = new Set<number>();
  for (const [index, operation] of history.entries()) {
    if (operation.outcome !== "ok" || operation.invokedAt < settledAt) continue;
    const subject = options.subject(operation.input);
    if (subject === undefined) continue;
    if (subject !== null && !isId(subject))
      throw new CheckerOptionError(`subject must return a string or a number, not ${describeValue(subject)}`);
    settled.add(index);
    hasOutput ||= operation.output !== undefined && operation.output !== null;
    const results = resultsBySubject.get(subject) ?? new Map<string, number[]>();
    resultsBySubject.set(subject, results);
    const result = canonical(operation.output);
    if (!results.get(result)?.push(index)) results.set(result, [index]);
  }
  const findings: Finding<"diverged">[] = [];
  for (const [subject, results] of resultsBySubject) {
    if (results.size < 2) continue;
    const variants = [...results].map(([result, reads]) => `${result} (operations ${reads.join(", ")})`);
    const story = `settled reads of ${canonical(subject)} disagree: ${variants.join(" and ")}`;
    findings.push({ kind: "diverged", operations: [...results.values()].flat(), story });
  }
  const reason =
    settled.size === resultsBySubject.size
      ? "no subject was read twice at or after settledAt"
      : hasOutput
        ? undefined
        : "the output of every read is null or missing";
  const gap = reason && `for divergence: ${reason}`;
  return reportOf("checkConvergence", findings, history, (index) => settled.has(index), gap);
}
