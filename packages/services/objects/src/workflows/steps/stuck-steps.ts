// Finds the steps that neither end nor fail their run. The index has such runs in a list of their own.
import { messagesOf } from "@coterie/node-kit";
import { shortened } from "../limits.ts";
import { type Command, spoken } from "../replay/execution.ts";
import type { Job } from "../running-work.ts";
import type { OpenStep } from "../state.ts";

const unsentMs = 60_000;
const patienceMs = 600_000;
/** No step reaches this limit, so it stands for Infinity. */
const endlessAttempts = 1_000_000;
/** More than a step has by default. */
const failuresMin = 5;

export function whyStuck(
  step: OpenStep,
  command: Command,
  job: Job | undefined,
  now: number,
): OpenStep["stuck"] {
  const { at } = command;
  if (step.state === "sending") return step.error && now - at >= unsentMs ? "unsent" : undefined;
  // A step ends by itself at its limits for time and for attempts.
  if (step.state === "running" && step.until === undefined && job && now - job.createdAt >= patienceMs)
    return "hanging";
  const isEndless = command.kind === "step" && command.options.attemptsMax >= endlessAttempts;
  return isEndless && (step.failures ?? 0) >= failuresMin && now - at >= patienceMs ? "failing" : undefined;
}

export function stuckText({ stuck, kind, name, failures, error }: OpenStep): string {
  const step = `The ${spoken(kind)} "${name}"`;
  if (stuck === "hanging") return `${step} has been running for a long time. Limit it with holdMsMax.`;
  const what = stuck === "unsent" ? "cannot start" : `has failed ${failures} times`;
  return `${step} ${what}${error ? `: “${shortened(messagesOf(error), 160)}”` : "."}`;
}
