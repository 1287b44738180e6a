import type { LeaderOptions } from "../leader-options.ts";

type Options = Pick<Required<LeaderOptions>, "leaseReads" | "electionTimeoutMs">;

interface Promising {
  readonly options: Options;
  readonly now: number;
  readonly loyalUntil: number;
  readonly earlierPromiseMs: number;
}

// A lease relies on the followers' promise to ignore candidates. Members may have different options, and a restart may change them.
// So each answer says how long its promise lasts, and a member stores that before it answers.

/** What messages and the hard state mean if they name no duration. Must never change. */
export const usualPromiseMs = 1_000;

export const promiseMsOf = (options: Options): number => (options.leaseReads ? options.electionTimeoutMs : 0);

/** The field of an answer to a leader. */
export function ownPromise({ options }: Promising): { readonly promiseMs: number } | undefined {
  const promiseMs = promiseMsOf(options);
  return promiseMs === usualPromiseMs ? undefined : { promiseMs };
}

/** The field of the hard state. It covers the promises of earlier processes until they have ended. */
export function storedPromiseMs(s: Promising): number | undefined {
  const promiseMs = Math.max(promiseMsOf(s.options), s.now < s.loyalUntil ? s.earlierPromiseMs : 0);
  return promiseMs === usualPromiseMs ? undefined : promiseMs;
}
