import { inspect, isDeepStrictEqual } from "node:util";
import type { Behavior, Role } from "./behavior.ts";
import { hasSentence } from "./manual.ts";

/** A program's results on the last release and today. */
export interface Results {
  readonly role: Role;
  readonly before: unknown;
  readonly now: unknown;
}

export interface Verdict {
  readonly kind: "ok" | "changed" | "FAIL";
  readonly lines: readonly string[];
}

/** Judges all roles together, because a correction may concern only one. `manual` is that of the last release. */
export function judge(
  { promised, change }: Omit<Behavior, "run">,
  results: readonly Results[],
  manual: readonly string[],
): Verdict {
  const verdict = (kind: Verdict["kind"], reason: string): Verdict => ({
    kind,
    lines: [
      ...results.map(({ role, before, now }) => `${role}: was ${inspect(before)}, is ${inspect(now)}`),
      reason,
    ],
  });
  if (results.some(({ now }) => !isDeepStrictEqual(now, promised)))
    return verdict("FAIL", `The manual promises ${inspect(promised)}.`);
  const changed = results.filter(({ before, now }) => !isDeepStrictEqual(before, now));
  if (changed.length === 0)
    return change
      ? verdict("FAIL", "Nothing differs. Delete the program's `change`.")
      : { kind: "ok", lines: [] };
  if (change?.contradicts === undefined && !change?.harm?.trim())
    return verdict("FAIL", "Restore the old result, or give the reason in the program's `change`.");
  if (changed.some(({ before }) => !isDeepStrictEqual(before, change.was)))
    return verdict("FAIL", `The reason is for another old result: ${inspect(change.was)}.`);
  if (change.contradicts === undefined) return verdict("changed", `The old result did harm: ${change.harm}`);
  return hasSentence(manual, change.contradicts)
    ? verdict("changed", `The old result contradicts "${change.contradicts}"`)
    : verdict("FAIL", `The last release's manual has no whole sentence "${change.contradicts}"`);
}
