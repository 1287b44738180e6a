import { TimeoutError } from "@coterie/host";
import type { Objects } from "../definition.ts";
import { EventTimeoutError, NonRetryableError, WorkflowUsageError } from "./errors.ts";
import type { Command } from "./execution.ts";
import type { Job, Jobs } from "./jobs.ts";
import { durationMsMax, infoOf, storable } from "./limits.ts";
import {
  type Address,
  keyOf,
  type Notice,
  type OpenStep,
  type Outcome,
  type RunObject,
  type RunState,
} from "./state.ts";
import { addTask, tasksOf } from "./tasks.ts";
import type { StepInfo } from "./types.ts";

/** A step that can end now. `take` is called only for the step whose end the function gets next. */
export interface Ready {
  readonly step: OpenStep;
  readonly at: number;
  take(): Outcome | Promise<Outcome>;
}

/** The state has the errors of all open steps, so these are short. */
const openErrorBytesMax = 150;

export const after = (now: number, ms: number | undefined): number | undefined =>
  ms === undefined || ms > durationMsMax ? undefined : now + ms;

export function describeStep(run: RunState, step: OpenStep): StepInfo {
  const { name, kind, attempts, error, childType: type, number } = step;
  return { name, kind, attempts, error, child: type ? { type, id: keyOf(run.key, number) } : undefined };
}

/** Starts, retries and stops the open steps of a run, during one call to its object. */
export class Steps {
  readonly #object: RunObject;
  readonly #run: RunState;
  readonly #jobs: Jobs;
  readonly #recoveryMs: number;
  readonly now: number;

  constructor(object: RunObject, jobs: Jobs, recoveryMs: number) {
    this.#object = object;
    this.#run = object.state.run!;
    this.#jobs = jobs;
    this.#recoveryMs = recoveryMs;
    this.now = object.now;
  }

  /** Whether the run has work in the background, which is lost if this node fails. */
  get isBusy(): boolean {
    return this.#run.open.some(({ kind, isBackingOff, isSent }) =>
      kind === "step" ? !isBackingOff : (kind === "child" || kind === "task") && !isSent,
    );
  }

  /** Tells whether the step can end. If an attempt has failed and may be repeated, it plans the retry. */
  check(step: OpenStep, command: Command): Ready | undefined {
    if (command.kind === "step") return this.#checkAttempt(step, command);
    const { until = Number.POSITIVE_INFINITY, name } = step;
    const event = step.kind === "event" ? this.#run.events.find((event) => event.name === name) : undefined;
    const arrival = event ?? step.report;
    if (arrival !== undefined && arrival.at <= until) {
      const take = async (): Promise<Outcome> => {
        this.#run.events = this.#run.events.filter((other) => other !== event);
        return (await this.#object.items.get(arrival.item)) as Outcome;
      };
      return { step, at: arrival.at, take };
    }
    const ending = this.#jobs.get(this.#keyOf(step))?.ending;
    if (ending !== undefined && "thrown" in ending && isRefusal(ending.thrown))
      return { step, at: ending.at, take: () => ({ error: infoOf(ending.thrown) }) };
    if (until > this.now) return undefined;
    const take = (): Outcome => {
      if (step.kind === "sleep") return {};
      if (step.kind === "event")
        return { error: infoOf(new EventTimeoutError(`No event "${name}" came in time.`)) };
      const error = new TimeoutError(`The ${step.kind} has not ended within ${command.waitMs} ms.`);
      this.stop(step, error);
      return { error: infoOf(error) };
    };
    return { step, at: until, take };
  }

  #checkAttempt(step: OpenStep, { options }: Command & { kind: "step" }): Ready | undefined {
    const key = this.#keyOf(step);
    const job = this.#jobs.get(key);
    // Without a job, the attempt was lost with its node, and `launch` repeats it.
    if (job === undefined || step.isBackingOff) return undefined;
    if (job.ending === undefined && step.until !== undefined && step.until <= this.now) {
      const thrown = new TimeoutError(`The attempt has not ended within ${options.timeoutMs} ms.`);
      job.ending = { thrown, at: step.until };
      job.controller.abort(thrown);
    }
    const { ending } = job;
    if (ending === undefined) return undefined;
    if ("value" in ending) return { step, at: ending.at, take: () => ({ value: ending.value }) };
    const { thrown } = ending;
    const failures = step.failures ?? 0;
    if (
      failures >= options.retries ||
      thrown instanceof NonRetryableError ||
      thrown instanceof WorkflowUsageError
    )
      return { step, at: ending.at, take: () => ({ error: infoOf(thrown) }) };
    this.#jobs.drop(key);
    step.failures = failures + 1;
    step.error = infoOf(thrown, openErrorBytesMax);
    step.isBackingOff = true;
    step.until = this.now + Math.min(options.backoffMs * 2 ** Math.min(failures, 60), options.backoffMsMax);
    return undefined;
  }

  /** Starts the step's work, unless it is running on this node or waits for a retry. */
  launch(step: OpenStep, command: Command): void {
    if (command.kind === "child" || command.kind === "task") return this.#send(step, command);
    if (command.kind !== "step") return;
    if (step.isBackingOff ? step.until! > this.now : this.#jobOf(this.#keyOf(step))) return;
    const attempt = ++step.attempts;
    const key = keyOf(this.#run.key, step.number);
    step.isBackingOff = undefined;
    step.until = after(this.now, command.options.timeoutMs);
    this.#jobs.drop(this.#keyOf(step));
    this.#jobs.start(this.#object, this.#keyOf(step), async (signal, objects) => {
      const value = await command.work({ key, attempt, signal, objects });
      try {
        return storable(value, `The result of step "${command.name}"`);
      } catch (error) {
        throw new WorkflowUsageError(`The work was done, and is not repeated. ${(error as Error).message}`);
      }
    });
  }

  #send(step: OpenStep, command: Command & { kind: "child" | "task" }): void {
    if (step.isSent) return;
    const address = this.#addressOf(step.number);
    const { objects } = this.#object;
    const ending = this.#repeat(this.#keyOf(step), (signal) =>
      command.kind === "task"
        ? addTask(objects, address, command, signal)
        : objects.call(
            command.type,
            keyOf(address.runKey, address.step),
            "_startChild",
            [address, { value: command.input }],
            { signal },
          ),
    );
    if (ending === undefined) return;
    if ("thrown" in ending) step.error = infoOf(ending.thrown, openErrorBytesMax);
    else Object.assign(step, { isSent: true, error: undefined, taskId: ending.value ?? undefined });
  }

  /** Aborts the step's work, and cancels its child or task. */
  stop(step: OpenStep, reason: Error): void {
    const key = this.#keyOf(step);
    const job = this.#jobs.get(key);
    const added = step.kind === "task" && job?.ending && "value" in job.ending ? job.ending.value : undefined;
    const taskId = step.taskId ?? (added as number | undefined);
    this.#jobs.drop(key, job, reason);
    if (step.report !== undefined) return;
    if (step.childType)
      this.#run.outbox.push({ kind: "cancel-child", step: step.number, type: step.childType });
    if (taskId !== undefined) this.#run.outbox.push({ kind: "cancel-task", step: step.number, taskId });
  }

  remove(step: OpenStep): void {
    this.#jobs.drop(this.#keyOf(step));
    this.#run.open = this.#run.open.filter((other) => other !== step);
  }

  /** Sends the notices of the outbox, and removes those that have arrived or can never arrive. */
  sendNotices(): void {
    const run = this.#run;
    run.outbox = run.outbox.filter((notice) => {
      const key = `${run.key} ${notice.kind} ${"step" in notice ? notice.step : ""}`;
      const ending = this.#repeat(key, this.#senderOf(notice));
      if (ending === undefined) return true;
      const isDone = "value" in ending || (notice.kind !== "report" && isRefusal(ending.thrown));
      if (isDone) this.#jobs.drop(key);
      return !isDone;
    });
  }

  #senderOf(notice: Notice): (signal: AbortSignal, calls: Objects) => Promise<unknown> {
    const { objects } = this.#object;
    const { parent, result: value, error } = this.#run;
    if (notice.kind === "cancel-task") return () => tasksOf(objects).cancel(notice.taskId);
    if (notice.kind === "report")
      return (signal, calls) =>
        calls.call(parent!.type, parent!.id, "_report", [parent, { value, error }], { signal });
    const id = keyOf(this.#run.key, notice.step);
    return (signal, calls) => calls.call(notice.type, id, "_cancelChild", [], { signal });
  }

  /** Starts a message, and starts it again `recoveryMs` after a failure. Returns how the latest try has ended. */
  #repeat(key: string, send: (signal: AbortSignal, calls: Objects) => Promise<unknown>): Job["ending"] {
    const job = this.#jobOf(key);
    const hasFailed = job?.ending !== undefined && "thrown" in job.ending;
    if (job === undefined || (hasFailed && this.#isOld(job))) this.#jobs.start(this.#object, key, send);
    return job?.ending;
  }

  /** A job never starts if the call that created it has failed. */
  #jobOf(key: string): Job | undefined {
    const job = this.#jobs.get(key);
    if (job === undefined || job.hasStarted || !this.#isOld(job)) return job;
    this.#jobs.drop(key);
  }

  #isOld(job: Job): boolean {
    return Math.abs(this.now - job.createdAt) >= this.#recoveryMs;
  }

  #keyOf({ number, attempts }: OpenStep): string {
    return `${this.#run.key} ${number} ${attempts}`;
  }

  #addressOf(step: number): Address {
    return { type: this.#object.type, id: this.#object.name, runKey: this.#run.key, step };
  }
}

/** Whether a message has failed for a reason that a retry does not change. */
function isRefusal(error: unknown): boolean {
  const { code, name } = infoOf(error);
  return code === "OBJECTS_UNKNOWN_METHOD" || name.endsWith("OptionError");
}
