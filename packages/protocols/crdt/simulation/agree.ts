import { checkConvergence } from "@coterie/checker";

/** Whether all replicas have the same content. */
export function agree(reads: readonly unknown[]): boolean {
  const history = reads.map((output, at) => ({
    process: at,
    input: "read",
    invokedAt: at,
    completedAt: at,
    outcome: "ok" as const,
    output,
  }));
  const { ok, judged } = checkConvergence(history, { settledAt: 0, subject: (input) => input });
  if (judged.answers === 0 || judged.gaps) throw new Error(judged.story);
  return ok;
}
