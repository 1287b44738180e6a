import type { Judgement } from "./search.ts";
import type { Call } from "./states.ts";

/** The operation that makes a part illegal. */
export interface Violation {
  /** Index of the operation in the history. */
  readonly blocked: number;
  /** A linearization of all operations that completed earlier. */
  readonly order: readonly number[];
  /** Number of search steps used to find it. */
  readonly steps: number;
}

/**
 * Finds the first completion after which the history is illegal, by binary search: all prefixes of a linearizable history are
 * linearizable. If `judge` returns unknown, the result is a later completion, up to which the history is known to be illegal.
 *
 * Completions at the same time are judged together, because one may depend on a call at that time. The result is the last one
 * whose removal makes the rest linearizable.
 */
export function locateViolation<Input, Output>(
  calls: readonly Call<Input, Output>[],
  judge: (calls: readonly Call<Input, Output>[]) => Judgement,
): Violation {
  const ends = calls.map((call) => call.completedAt).filter((end) => end < Number.POSITIVE_INFINITY);
  const times = [...new Set(ends)].sort((a, b) => a - b);
  let steps = 0;
  let order: readonly number[] = [];
  const isExplained = (cut: readonly Call<Input, Output>[]): boolean | undefined => {
    const judgement = judge(cut);
    steps += judgement.steps;
    if (judgement.verdict === "linearizable") order = judgement.order;
    return judgement.verdict === "unknown" ? undefined : judgement.verdict === "linearizable";
  };
  // The prefix up to the first `low` times is linearizable; the prefix up to the first `high` times is not.
  let low = 0;
  let high = times.length;
  while (low + 1 < high) {
    const middle = (low + high) >>> 1;
    const explained = isExplained(prefixUntil(calls, times[middle - 1]!));
    if (explained === undefined) break;
    if (explained) low = middle;
    else high = middle;
  }
  const end = times[high - 1]!;
  const lastCompleted = calls.filter((call) => call.completedAt === end).reverse();
  const blocked =
    lastCompleted.find((call) => isExplained(prefixUntil(calls, end, call))) ?? lastCompleted.at(-1)!;
  return { blocked: blocked.index, order, steps };
}

/**
 * Returns the history up to the time `end`, without the completion of the call `except`. Calls that complete later may already
 * have taken effect, but only in a way that is consistent with their output.
 */
function prefixUntil<Input, Output>(
  calls: readonly Call<Input, Output>[],
  end: number,
  except?: Call<Input, Output>,
): Call<Input, Output>[] {
  return calls
    .filter((call) => call.invokedAt <= end)
    .map((call) =>
      call.completedAt <= end && call !== except ? call : { ...call, completedAt: Number.POSITIVE_INFINITY },
    );
}
