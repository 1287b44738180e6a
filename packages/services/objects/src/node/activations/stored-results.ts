import type { Request } from "../../core/calls/messages.ts";
import { isFailure, type Outcome, returned } from "../../core/calls/outcome.ts";
import { type Path, runIdOf } from "../../core/calls/recent-ids.ts";
import { valueBytesMax } from "../../core/limits.ts";
import { byteLength } from "../../core/values/json.ts";
import type { InnerCalls } from "../calls/inner-calls.ts";

type StoredResult = readonly [id: string, outcome: Outcome, path?: Path | undefined];

/** What an object stores for the repeats of a call that has not changed it. */
export function resultsWithoutChange(
  { id, failureId }: Request,
  outcome: Outcome,
  calls: InnerCalls | undefined,
): StoredResult[] {
  if (id === undefined) return [];
  const results: StoredResult[] = [];
  if (isFailure(outcome) && failureId !== undefined) results.push([failureId, outcome]);
  if (!(calls?.hasEffect || calls?.hasFailure)) return results;
  // After any failure, a repeat may still complete the work.
  const isComplete = !isFailure(outcome) && !calls.hasFailure;
  if (isComplete && byteLength(outcome) <= valueBytesMax) return [[id, outcome, calls.path]];
  const effects = returned(0, JSON.stringify(calls.effects));
  return [...results, [runIdOf(id, calls.run), effects, calls.hasEffect ? calls.path : undefined]];
}
