import { messagesOf, TimeoutError } from "@coterie/node-kit";
import { backoffOf } from "@coterie/node-kit/internal";
import { retryDelayOf } from "@coterie/service-kit/internal";
import { InterruptedError, type Runtime, runtimeOf, suspectFrom } from "../../core/runtime.ts";
import type { Objects } from "../../definition.ts";
import { WorkflowUsageError } from "../errors.ts";
import { after, durationMsMax, infoOf, shortened, stopMs, storable } from "../limits.ts";
import type { Command } from "../replay/execution.ts";
import { inStepSpan } from "../run-spans.ts";
import type { Job, JobOptions, Jobs } from "../running-work.ts";
import {
  addressOf,
  aliasOf,
  endStream,
  jobKeyOf,
  type OpenStep,
  type Output,
  type Ready,
  type RunObject,
  type RunState,
  stepKeyOf,
} from "../state.ts";
import { Postponement, runAttempt } from "./step-context.ts";
import { reportStep, runStep, type StepParts } from "./step-middleware.ts";

type StepCommand = Command & { readonly kind: "step" };

/** The state has the errors of all open steps, so all but one are short. */
const openErrorBytesMax = 100;

/** Keeps the latest error of a step that has not ended. */
export function noteError({ open }: RunState, step: OpenStep, thrown: unknown): void {
  const error = infoOf(thrown);
  const hasRoom = !open.some((other) => other !== step && other.error?.stack !== undefined);
  const { name, code, stack } = error;
  const short = { name: shortened(name, 40), message: shortened(messagesOf(error), openErrorBytesMax) };
  step.error = hasRoom && stack ? error : { ...short, code: code && shortened(code, 40) };
}

/** Lets a step start again at this time. */
export function backOff(step: OpenStep, until: number): void {
  step.state = "backing-off";
  step.until = until;
}

/** Starts and repeats the attempts of `run.step`, during one call to the run's object. */
export class Attempts {
  /** Whether a step could start, but waits for the run to move to another node. */
  areDeferred = false;
  /** The attempts that have started in this call, and replace chunks of an earlier one. */
  readonly restarts: Output[] = [];
  readonly #object: RunObject;
  readonly #runtime: Runtime;
  readonly #run: RunState;
  readonly #jobs: Jobs;
  readonly #recoveryMs: number;
  readonly #now: number;

  constructor(object: RunObject, jobs: Jobs, recoveryMs: number, now: number) {
    this.#object = object;
    this.#runtime = runtimeOf(object);
    this.#run = object.state.run!;
    this.#jobs = jobs;
    this.#recoveryMs = recoveryMs;
    this.#now = now;
  }

  /** Finds the attempts that the state has, and this node does not. It does not need the workflow's function, which may be the cause. */
  countLost(): void {
    const { type, name } = this.#object;
    for (const step of this.#run.open) {
      const hasAttempt = step.state === "running" || step.state === "quarantined";
      if (!hasAttempt || step.stop || this.#hasResult(step)) continue;
      const job = this.jobOf(step);
      // A job never starts if this node has not learned that its call was committed.
      if (job && (job.hasStarted || Math.abs(this.#now - job.createdAt) < this.#recoveryMs)) continue;
      if (job || step.state === "quarantined") step.attempts--;
      else {
        step.lostAttempts = (step.lostAttempts ?? 0) + 1;
        step.hasSurvived = undefined;
        const text = `Run "${name}" of ${type} has lost attempt ${step.attempts} of step "${step.name}" with its node.`;
        this.#runtime.report("steps_lost", step.lostAttempts >= suspectFrom ? text : undefined);
      }
      backOff(step, this.#now);
    }
  }

  /** Whether so many attempts were lost that the step must not start again. */
  isExhausted(step: OpenStep): boolean {
    return (step.lostAttempts ?? 0) >= this.#runtime.lostAttemptsMax && !step.stop && !this.#hasResult(step);
  }

  /** The job of the step's latest attempt, if this node has it. */
  jobOf(step: OpenStep): Job | undefined {
    const job = this.#jobs.get(jobKeyOf(this.#run, step));
    return job?.written?.attempt === step.attempts ? job : undefined;
  }

  /** An attempt that was taken for lost may still end, for instance after it has blocked its process. Its result counts. */
  #resultOf(step: OpenStep): { readonly value: unknown; readonly at: number } | undefined {
    const job = this.#jobs.get(jobKeyOf(this.#run, step));
    return job?.ending !== undefined && "value" in job.ending && !job.signal.aborted ? job.ending : undefined;
  }

  #hasResult(step: OpenStep): boolean {
    return step.report !== undefined || this.#resultOf(step) !== undefined;
  }

  /** Tells whether the step can end. If an attempt has failed and may be repeated, it plans the retry. */
  check(step: OpenStep, { options }: StepCommand): Ready | undefined {
    const result = this.#resultOf(step);
    if (result) {
      const { written } = this.#jobs.get(jobKeyOf(this.#run, step))!;
      const take = (): void => endStream(this.#object, step, written!);
      return { step, at: result.at, read: () => ({ value: result.value }), take };
    }
    const job = this.jobOf(step);
    if (job === undefined || step.state === "backing-off") return undefined;
    if (job.ending === undefined && step.until !== undefined && step.until <= this.#now) {
      const thrown = new TimeoutError(`The attempt has not ended within ${options.holdMsMax} ms.`);
      this.#jobs.timeOut(job, thrown, step.until, this.#now + stopMs);
    }
    if (job.ending === undefined || "value" in job.ending) return undefined;
    const { thrown, at } = job.ending;
    const hasRun = step.state === "running";
    if (step.lostAttempts && hasRun) step.hasSurvived = true;
    if (thrown instanceof Postponement) {
      this.#jobs.drop(this.#object, jobKeyOf(this.#run, step));
      return void backOff(step, thrown.until);
    }
    const failures = step.failures ?? 0;
    const delayMs = hasRun
      ? delayOf(job.signal, thrown, { attempt: step.attempts, failures }, options.retryAfterMs)
      : undefined;
    if (hasRun && (isFinal(thrown, delayMs) || failures + 1 >= options.attemptsMax)) {
      const take = (): void => this.#runtime.report("step_failures");
      return { step, at, read: () => ({ error: infoOf(thrown) }), take };
    }
    this.#jobs.drop(this.#object, jobKeyOf(this.#run, step));
    if (!hasRun) return void backOff(step, this.#now + this.#recoveryMs);
    this.#runtime.report("step_failures");
    step.failures = failures + 1;
    noteError(this.#run, step, thrown);
    if (delayMs !== undefined)
      return void backOff(step, this.#now + Math.min(Math.ceil(delayMs), durationMsMax));
    backOff(
      step,
      this.#now + backoffOf(options, Math.min(failures, 60), `${jobKeyOf(this.#run, step)} ${step.attempts}`),
    );
    return undefined;
  }

  isDue(step: OpenStep): boolean {
    if (step.state === "backing-off" ? step.until! > this.#now : step.state !== "pending") return false;
    return !this.isExhausted(step) && !this.#hasResult(step);
  }

  /** Starts the next attempt, if it is due. */
  launch(step: OpenStep, command: StepCommand): void {
    if (!this.isDue(step)) return;
    const { moving } = this.#runtime;
    if (moving === "now" || (moving === "soon" && !this.#jobs.areRunning)) {
      this.areDeferred = true;
      return;
    }
    const { lostAttempts = 0 } = step;
    const isSuspect = lostAttempts >= suspectFrom && !step.hasSurvived;
    const attempt = ++step.attempts;
    const until = isSuspect ? undefined : after(this.#now, command.options.holdMsMax);
    if (step.batches) this.restarts.push({ step: step.name, stepNumber: step.number, attempt });
    step.state = isSuspect ? "quarantined" : "running";
    step.until = until;
    step.batches = undefined;
    const address = addressOf(this.#object, aliasOf(step));
    const { type, id } = address;
    const key = stepKeyOf(this.#run, step);
    const { isolate } = this.#runtime;
    const { trace, limitKey } = this.#run;
    const { failures = 0 } = step;
    const { attemptsMax, retryAfterMs } = command.options;
    const isLastOf =
      (signal: AbortSignal): StepParts["isLast"] =>
      (failure) =>
        failures + 1 >= attemptsMax ||
        (failure !== undefined &&
          isFinal(failure.thrown, delayOf(signal, failure.thrown, { attempt, failures }, retryAfterMs)));
    const written = { attempt, batches: 0 };
    let endIsolation: (() => void) | undefined;
    const work = async (signal: AbortSignal, objects: Objects): Promise<unknown> => {
      if (isSuspect) {
        endIsolation = await isolate({ id: key, losses: lostAttempts, signal });
        if (signal.aborted) return endIsolation();
        const args = [address, attempt, command.options.holdMsMax];
        if (!(await objects.call(type, id, "_begin", args, { signal }))) throw new InterruptedError();
      }
      const { name, at: firstAt, runInput, onKeyRead } = command;
      const watched = { type, id, name, attempt };
      return inStepSpan(trace, watched, signal, async (span) => {
        const parts: StepParts = {
          kind: "step",
          runInput,
          span,
          key: limitKey,
          signal,
          isLast: isLastOf(signal),
        };
        const given = { idempotencyKey: key, attempt, signal, objects, address, firstAt, onKeyRead, written };
        const value = await runAttempt(given, (context) =>
          runStep(objects.host, watched, parts, () => command.work(context)),
        );
        try {
          return resultOf(name, value);
        } catch (error) {
          if (!signal.aborted) reportStep(objects.host, watched, parts, error);
          throw error;
        }
      });
    };
    const onOver: JobOptions["onOver"] = async (left, objects) => {
      endIsolation?.();
      if (left === "interrupted") await objects.call(type, id, "_interrupted", [address, attempt]);
      else if (left && "value" in left)
        await objects.call(type, id, "_report", [address, left, null, written]);
    };
    this.#jobs.start(this.#object, jobKeyOf(this.#run, step), work, { written, onOver });
  }
}

const delays: WeakMap<AbortSignal, { readonly thrown: unknown; readonly ms: number | undefined }> =
  new WeakMap();

/** Middleware and the run both need the delay after an attempt, and `retryAfterMs` must be asked only once. */
function delayOf(
  attempt: AbortSignal,
  ...args: Parameters<typeof retryDelayOf<{ attempt: number; failures: number }>>
): number | undefined {
  const [thrown] = args;
  if (!delays.has(attempt) || delays.get(attempt)!.thrown !== thrown)
    delays.set(attempt, { thrown, ms: retryDelayOf(...args) });
  return delays.get(attempt)!.ms;
}

const isFinal = (thrown: unknown, delayMs: number | undefined): boolean =>
  delayMs === Number.POSITIVE_INFINITY || thrown instanceof WorkflowUsageError;

function resultOf(name: string, value: unknown): unknown {
  try {
    return storable(value, `The output of step "${name}"`);
  } catch (error) {
    throw new WorkflowUsageError(`The work was done, and is not repeated. ${(error as Error).message}`);
  }
}
