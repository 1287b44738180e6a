import type { Request } from "../../core/calls/messages.ts";
import { failed, type Outcome, returned, threw } from "../../core/calls/outcome.ts";
import { messageBytesMax, valueBytesMax } from "../../core/limits.ts";
import type { Changes } from "../../core/storage/draft.ts";
import { encode } from "../../core/values/json.ts";
import { otherPath } from "../calls/inner-calls.ts";
import type { Turn } from "./turn.ts";

export type Ending = { readonly value: unknown } | { readonly outcome: Outcome };

/** Encodes what a method has left behind. A value that cannot be stored fails the call. */
export function settle(
  turn: Turn,
  ending: Ending,
  request: Request | undefined,
): [Outcome, Changes | undefined] {
  const { calls } = turn;
  if (request && calls?.wasRefused) return [failed(otherPath(request)), undefined];
  if ("outcome" in ending) return [ending.outcome, undefined];
  try {
    const changes = turn.changes();
    if (request && (calls?.isBehind || (changes && request.isBehind)))
      return [failed(otherPath(request)), undefined];
    const result = request
      ? encode(ending.value, "The result", changes ? valueBytesMax : messageBytesMax)
      : "";
    return [returned(turn.sequence, result), changes];
  } catch (error) {
    return [threw(error), undefined];
  }
}
