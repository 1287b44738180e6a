// Finds the steps that neither end nor fail their run. The index has such runs in a list of their own.
import { messagesOf } from "@coterie/host";
import type { Job } from "./background-work.ts";
import { type Command, spoken } from "./execution.ts";
import { shortened } from "./limits.ts";
import type { OpenStep } from "./state.ts";

const unsentMs = 60_000;
const patienceMs = 600_000;
/** An attempt with a time limit is expected to take long. */
const limitedPatienceMs = 3_600_000;
/** More than a step has by default. */
const failuresMin = 5;

export function whyStuck(
  step: OpenStep,
  { at }: Command,
  job: Job | undefined,
  now: number,
): OpenStep["stuck"] {
  if (step.state === "sending") return step.error && now - at >= unsentMs ? "unsent" : undefined;
  if ((step.failures ?? 0) >= failuresMin && now - at >= patienceMs) return "failing";
  const limitMs = step.until === undefined ? patienceMs : limitedPatienceMs;
  return step.state === "running" && job && now - job.createdAt >= limitMs ? "hanging" : undefined;
}

export function stuckText({ stuck, kind, name, failures, error }: OpenStep): string {
  const step = `The ${spoken(kind)} "${name}"`;
  if (stuck === "hanging") return `${step} has been running for a long time. Limit it with holdMsMax.`;
  const what = stuck === "unsent" ? "cannot start" : `has failed ${failures} times`;
  return `${step} ${what}${error ? `: “${shortened(messagesOf(error), 160)}”` : "."}`;
}
