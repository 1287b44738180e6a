import { CommandTooLargeError } from "@coterie/log-engine";
import { BusyError } from "@coterie/node-kit";
import { StoreLimitError } from "@coterie/store";
import type { Request, Verdict } from "../../core/calls/messages.ts";
import { failed, isFailure, type Outcome } from "../../core/calls/outcome.ts";
import { ObjectLimitError } from "../../errors.ts";

interface Finished {
  readonly job: { readonly request: Request | undefined; readonly deadline: number };
  readonly outcome: Outcome;
  readonly turn?: { readonly calls: unknown } | undefined;
}

/**
 * The last deadline of these calls, if their commit may be refused. It must not be refused if it continues earlier work, as an
 * alarm or a step does, or if a method may have changed other objects.
 */
export function refusableUntil(finished: readonly Finished[], isWorkflow: boolean): number | undefined {
  let deadline = 0;
  for (const { job, outcome, turn } of finished) {
    const { request } = job;
    if (request === undefined || request.chain.length > 0 || turn?.calls || isFailure(outcome))
      return undefined;
    if (isWorkflow && request.method !== "start") return undefined;
    deadline = Math.max(deadline, job.deadline);
  }
  return deadline;
}

/** The response to a call whose commit has failed. */
export function verdictOf(
  error: unknown,
  { version }: { readonly version: number },
  isWrite: boolean,
  mayRefuse = false,
): Verdict {
  if (error instanceof StoreLimitError || error instanceof CommandTooLargeError)
    return { kind: "rejected", outcome: failed(new ObjectLimitError(error.message)) };
  if (mayRefuse && error instanceof BusyError && !error.mayCommit)
    return { kind: "rejected", outcome: failed(new BusyError(error.message)) };
  return isWrite ? { kind: "unknown" } : { kind: "redirected", version };
}
