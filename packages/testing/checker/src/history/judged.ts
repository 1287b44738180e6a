import { warn } from "../arguments.ts";
import type { History } from "./operation.ts";

/** How many operations a check could actually verify. If there are none, "no violation" means nothing. */
export interface Judged {
  /** Number of completed operations whose output could have been wrong. If it is 0, nothing was checked. */
  readonly answers: number;
  /** For each kind of operation (`input.op`), the number of operations `asked`, and of those `answered` (completed). */
  readonly kinds: ReadonlyMap<string, { readonly asked: number; readonly answered: number }>;
  /** The violations that the check could not have found in this history, each with the reason. Absent if there are none. */
  readonly gaps?: readonly string[];
  /** A description of these numbers and of the gaps. Begins with "nothing was checked" if `answers` is 0. */
  readonly story: string;
}

/**
 * Counts operations. `isCheckable` tells whether an operation's output could have been wrong. Warns if the history had nothing
 * to check or if the check has a gap, because an assertion that there are no violations would then pass by mistake. The verdict
 * is not changed: by definition, an empty history has no violations.
 */
export function countJudged(
  check: string,
  history: History,
  isCheckable: (index: number) => boolean,
  gap?: string,
  warns = true,
): Judged {
  const kinds = new Map<string, { asked: number; answered: number }>();
  let answers = 0;
  for (const [index, { input, outcome }] of history.entries()) {
    const kind = kindOf(input);
    const count = kinds.get(kind) ?? { asked: 0, answered: 0 };
    kinds.set(kind, count);
    count.asked++;
    if (outcome !== "ok") continue;
    count.answered++;
    if (isCheckable(index)) answers++;
  }
  const story = describe(history.length, answers, kinds);
  if (answers === 0 && warns) warn("CHECKER_JUDGED_NOTHING", `${check}: ${story}`);
  if (answers === 0 || gap === undefined) return { answers, kinds, story };
  if (warns) warn("CHECKER_INCOMPLETE", `${check} did not check ${gap}`);
  return { answers, kinds, gaps: [gap], story: `${story}; NOT CHECKED: ${gap}` };
}

function kindOf(input: unknown): string {
  if (Array.isArray(input)) return "transaction";
  const op = (input as { op?: unknown } | null | undefined)?.op;
  return typeof op === "string" ? op : "operation";
}

function describe(operations: number, answers: number, kinds: Judged["kinds"]): string {
  if (operations === 0) return "nothing was checked: the history is empty";
  const counts = [...kinds].map(([kind, { asked, answered }]) => `${answered} of ${asked} ${kind}`);
  const answered = `completed: ${counts.join(", ")}`;
  if (answers > 0) return answered;
  const any = [...kinds.values()].some((count) => count.answered > 0);
  return `nothing was checked: ${any ? "no output could have been wrong" : "no operation completed"} (${answered})`;
}
