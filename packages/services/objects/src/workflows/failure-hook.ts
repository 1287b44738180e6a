import { messagesOf } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import { runtimeOf } from "../core/runtime.ts";
import { infoOf, stopMs } from "./limits.ts";
import { outcomeAt } from "./replay/history.ts";
import { inStepSpan } from "./run-spans.ts";
import { jobsOf } from "./running-work.ts";
import { inputItemOf, type RunObject } from "./state.ts";
import { refuseKey } from "./steps/step-context.ts";
import { runStep } from "./steps/step-middleware.ts";
import type { Workflow } from "./workflow.ts";

/** Lost attempts count too, so that a hook cannot crash processes for ever. */
const attemptsMax = 10;
const backoffMs = 1_000;

function noKey(): never {
  throw new OptionError("onFailure gets no key. Use idempotencyKey.");
}

/** Starts and repeats the call of `onFailure` that the run has stored. Returns when the run must look at it again. */
export async function continueFailureHook(
  object: RunObject,
  workflow: Workflow,
): Promise<number | undefined> {
  const { type, name: id, now } = object;
  const run = object.state.run!;
  const { hook } = run;
  if (hook === undefined) return undefined;
  const { onFailure, recoveryMs } = workflow;
  const runtime = runtimeOf(object);
  const jobs = jobsOf(object);
  const jobKey = `${hook.key} ${hook.attempts}`;
  const end = (warning?: string): undefined => {
    if (warning)
      runtime.report("delivery_failures", `onFailure of run "${id}" of ${type} is given up. ${warning}`);
    run.hook = undefined;
  };
  if (onFailure === null) return end("The workflow no longer has this option.");
  if (hook.until === undefined) {
    const job = jobs.get(jobKey);
    if (job && !job.ending && Math.abs(now - job.createdAt) < (job.hasStarted ? stopMs : recoveryMs))
      return now + recoveryMs;
    jobs.drop(object, jobKey);
    const ending = job?.ending;
    if (ending && "value" in ending) return end();
    const reason = ending ? messagesOf(infoOf(ending.thrown)) : "The attempt was lost, or took too long.";
    if (hook.attempts >= attemptsMax) return end(reason);
    runtime.report(
      "delivery_failures",
      `onFailure of run "${id}" of ${type} has failed, and runs again: ${reason}`,
    );
    hook.until = now + backoffMs * 2 ** (hook.attempts - 1);
  }
  if (hook.until > now) return hook.until;
  if (runtime.moving) return now + recoveryMs;
  const { value: input } = await outcomeAt(object, { item: inputItemOf(run) });
  const { key, error } = hook;
  const attempt = ++hook.attempts;
  hook.until = undefined;
  const { trace } = run;
  const watched = { type, id, name: "onFailure", attempt };
  const isLast = (): boolean => attempt >= attemptsMax;
  const parts = { kind: "run-failure", runInput: () => input, key: run.limitKey, isLast } as const;
  jobs.start(object, `${key} ${attempt}`, (signal, objects) =>
    inStepSpan(trace, watched, signal, (span) =>
      runStep(objects.host, watched, { ...parts, signal, span }, () =>
        onFailure(
          refuseKey(
            { id, input: input as never, error, idempotencyKey: key, attempt, signal, objects },
            noKey,
          ),
        ),
      ),
    ),
  );
  return now + recoveryMs;
}
