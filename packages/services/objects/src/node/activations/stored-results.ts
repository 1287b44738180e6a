import type { Request } from "../../core/calls/messages.ts";
import { isFailure, type Outcome, returned } from "../../core/calls/outcome.ts";
import { runIdOf } from "../../core/calls/recent-ids.ts";
import { valueBytesMax } from "../../core/limits.ts";
import { byteLength } from "../../core/values/json.ts";
import type { InnerCalls } from "../calls/inner-calls.ts";

type StoredResult = readonly [id: string, outcome: Outcome, via?: readonly string[] | undefined];

/** What an object stores for the repeats of a call that has not changed it. */
export function resultsWithoutChange(
  { id, via, failureId }: Request,
  outcome: Outcome,
  calls: InnerCalls | undefined,
): StoredResult[] {
  if (id === undefined) return [];
  const results: StoredResult[] = [];
  if (isFailure(outcome) && failureId !== undefined) results.push([failureId, outcome]);
  if (!(calls?.hasEffect || calls?.hasFailure)) return results;
  // After any failure, a repeat may still complete the work.
  const isComplete = !isFailure(outcome) && !calls.hasFailure;
  if (isComplete && byteLength(outcome) <= valueBytesMax) return [[id, outcome, via]];
  return [...results, [runIdOf(id, calls.run), returned(0, JSON.stringify(calls.effects))]];
}
