import type { Request } from "../../core/calls/messages.ts";
import { type Outcome, returned, threw } from "../../core/calls/outcome.ts";
import { messageBytesMax, valueBytesMax } from "../../core/limits.ts";
import type { Changes } from "../../core/storage/draft.ts";
import { encode } from "../../core/values/json.ts";
import type { Turn } from "./turn.ts";

export type Ending = { readonly value: unknown } | { readonly outcome: Outcome };

/** Encodes what a method has left behind. A value that cannot be stored fails the call. */
export function settle(
  turn: Turn,
  ending: Ending,
  request: Request | undefined,
): [Outcome, Changes | undefined] {
  if ("outcome" in ending) return [ending.outcome, undefined];
  try {
    const changes = turn.changes();
    const result = request
      ? encode(ending.value, "The result", changes ? valueBytesMax : messageBytesMax)
      : "";
    return [returned(turn.sequence, result), changes];
  } catch (error) {
    return [threw(error), undefined];
  }
}
