import { TimeoutError } from "@coterie/node-kit";
import { runtimeOf } from "../../core/runtime.ts";
import { EventTimeoutError, WorkflowCancelledError } from "../errors.ts";
import { infoOf, stopMs } from "../limits.ts";
import { type Command, spoken } from "../replay/execution.ts";
import { outcomeAt } from "../replay/history.ts";
import type { Jobs } from "../running-work.ts";
import {
  addToStream,
  aliasOf,
  jobKeyOf,
  mayBeSent,
  type OpenStep,
  type Ready,
  type RunObject,
  type RunState,
  stepKeyOf,
} from "../state.ts";
import type { StepInfo } from "../types.ts";
import { Attempts } from "./attempts.ts";
import { isRefusal, Messages } from "./messages.ts";
import { addStopping, jobsStopBy } from "./stopping.ts";
import { whyStuck } from "./stuck-steps.ts";

/** A cleanup step that has waited this long for other work gives a warning. */
const patienceMs = 60_000;

export function describeStep(run: RunState, step: OpenStep): StepInfo {
  const { name, kind, attempts, lostAttempts, error, childType: type } = step;
  const child = type ? { type, id: stepKeyOf(run, step) } : undefined;
  const id = step.taskId ?? step.continues;
  return { name, kind, attempts, lostAttempts, error, child, ...(id !== undefined && { job: { name, id } }) };
}

export const isWait = ({ kind }: OpenStep): boolean => kind === "sleep" || kind === "event";

/** Starts, ends and stops the open steps of a run, during one call to its object. */
export class Steps {
  readonly attempts: Attempts;
  readonly messages: Messages;
  readonly now: number;
  /** Whether work is due that needs a slot of the workflow's limits. */
  hasDueWork = false;
  readonly #object: RunObject;
  readonly #run: RunState;
  readonly #jobs: Jobs;
  /** The steps that wait for other steps or for a slot. Both wake the run. */
  readonly #waiting: Set<OpenStep> = new Set();

  constructor(object: RunObject, jobs: Jobs, recoveryMs: number) {
    this.#object = object;
    this.#run = object.state.run!;
    this.#jobs = jobs;
    this.now = object.now;
    this.attempts = new Attempts(object, jobs, recoveryMs, this.now);
    this.messages = new Messages(object, jobs, recoveryMs, this.now);
  }

  /** Whether the run has work in the background, which is lost if this node fails, or work that waits to start. */
  get isBusy(): boolean {
    return this.#run.open.some((step) => {
      if (isWait(step) || this.#waiting.has(step)) return false;
      return step.kind === "step"
        ? step.state !== "backing-off" || step.until! <= this.now
        : step.state !== "sent" || (step.unsureSince !== undefined && !step.stop);
    });
  }

  /** Whether a step or a task is running. Sleeps, events and children are not work of this run. */
  get isWorking(): boolean {
    return this.#run.open.some((step) => {
      if (step.stop && step.until! <= this.now) return false;
      if (step.watch?.retry) return false;
      if (step.kind === "step") {
        const job = this.attempts.jobOf(step);
        return job !== undefined && job.ending === undefined && step.state !== "backing-off";
      }
      return (
        step.kind === "task" && mayBeSent(step) && step.report === undefined && this.#run.status === "running"
      );
    });
  }

  /** Whether the run waits only to move. Its new node should then continue at once. */
  get isReadyToMove(): boolean {
    return this.attempts.areDeferred && !this.#jobs.areRunning;
  }

  /** Tells whether the step can end. */
  check(step: OpenStep, command: Command): Ready | undefined {
    const { until = Number.POSITIVE_INFINITY, name } = step;
    const event = step.kind === "event" ? this.#run.events.find((event) => event.name === name) : undefined;
    const arrival = event ?? step.report;
    if (arrival !== undefined && (arrival.at <= until || step.kind === "step")) {
      const take = (): void => {
        this.#run.events = this.#run.events.filter((other) => other !== event);
      };
      return { step, at: arrival.at, read: () => outcomeAt(this.#object, arrival), take };
    }
    if (command.kind === "step") return this.attempts.check(step, command);
    const ending = this.#jobs.get(jobKeyOf(this.#run, step))?.ending;
    if (ending !== undefined && "thrown" in ending && isRefusal(ending.thrown))
      return { step, at: ending.at, read: () => ({ error: infoOf(ending.thrown) }), isRefused: true };
    if (until > this.now || step.unsureSince !== undefined) return undefined;
    if (step.kind === "sleep") return { step, at: until, read: () => ({}) };
    if (step.kind === "event") {
      const error = {
        ...infoOf(new EventTimeoutError(`No event "${name}" came in time.`)),
        stack: undefined,
      };
      return { step, at: until, read: () => ({ error }) };
    }
    const error = new TimeoutError(`The ${spoken(step.kind)} has not ended within ${command.waitMs} ms.`);
    const take = (): void => this.stop(step, new WorkflowCancelledError(error.message));
    return { step, at: until, read: () => ({ error: infoOf(error) }), take };
  }

  /** Starts the work of each step that is due. Without `mayWork`, it starts only children. */
  launch(commands: ReadonlyMap<number, Command>, mayWork: boolean): void {
    for (const step of this.#run.open) {
      const command = commands.get(step.number)!;
      if (step.stop || isWait(step)) continue;
      if (command.cleanup === "marked" && this.#holdsBack(step, commands)) continue;
      if (this.#waitsForJobs(step, command)) {
        this.#waiting.add(step);
        continue;
      }
      const isDue =
        step.kind === "step" ? this.attempts.isDue(step) : step.kind === "task" && step.state === "pending";
      this.hasDueWork ||= isDue;
      if (isDue && !mayWork) this.#waiting.add(step);
      else if (command.kind === "step") this.attempts.launch(step, command);
      else if (command.kind === "child" || command.kind === "task") this.messages.start(step, command);
    }
    for (const step of this.#run.open) {
      const stuck = whyStuck(step, commands.get(step.number)!, this.attempts.jobOf(step), this.now);
      if (stuck !== step.stuck) step.stuck = stuck;
    }
    addToStream(this.#object, this.attempts.restarts);
  }

  /** Work that follows a failure may undo what a cancelled job still does, and work after a retry may repeat it. */
  #waitsForJobs(step: OpenStep, { cleanup, followsFailure }: Command): boolean {
    if (this.#run.stopping === undefined || mayBeSent(step)) return false;
    const mustWait =
      step.kind === "step"
        ? cleanup === "assumed" && step.attempts === 0
        : followsFailure || step.alias !== undefined;
    return mustWait && jobsStopBy(this.#run, this.now) !== undefined;
  }

  /** A step with the option `cleanup` waits for the work that it may undo. Another branch may have started that work later. */
  #holdsBack(step: OpenStep, commands: ReadonlyMap<number, Command>): boolean {
    if (step.cleanupWait === "over") return false;
    const work = this.#run.open.find((other) => {
      const { cleanup } = commands.get(other.number)!;
      if (other.stop) return this.isRunning(other);
      return (
        !isWait(other) && (cleanup === undefined || (cleanup === "assumed" && other.number < step.number))
      );
    });
    if (work === undefined && this.#run.stopping === undefined && !this.#jobs.hasOverdue(this.now)) {
      step.cleanupWait = "over";
      step.warnAt = undefined;
      return false;
    }
    if (work || this.#run.stopping?.some(({ job }) => job)) this.#waiting.add(step);
    step.warnAt ??= this.now + patienceMs;
    if (step.warnAt <= this.now && step.cleanupWait !== "overdue") {
      const { type, name } = this.#object;
      const what = work ? `${spoken(work.kind)} "${work.name}"` : "work that has timed out or was cancelled";
      step.cleanupWait = "overdue";
      runtimeOf(this.#object).warn(
        `In run "${name}" of ${type}, the cleanup step "${step.name}" still waits for ${what}.`,
      );
    }
    return true;
  }

  /** Aborts the step's signal, or cancels its child or task. The step stays open, but its outcome no longer counts. */
  askToStop(step: OpenStep, command: Command, reason: Error): void {
    if (!step.stop) step.until = Math.min(step.until ?? Number.POSITIVE_INFINITY, this.now + stopMs);
    step.stop ??= "asked";
    const job = step.kind === "step" ? this.attempts.jobOf(step) : undefined;
    if (job) runtimeOf(this.#object).afterCommit(() => job.abort(reason));
    if (command.kind === "task") this.messages.cancel(step);
    if (command.kind !== "child") return;
    // A cancellation that overtakes the start would get no answer, so the start must be confirmed first.
    this.messages.noteSent(step);
    if (step.state === "sent") this.messages.cancel(step);
    else if (this.messages.isInDoubt(step)) this.messages.start(step, command);
  }

  /** Whether the work of a step that was asked to stop has not ended yet, and is still waited for. */
  isRunning(step: OpenStep): boolean {
    if (this.#run.stopping?.some(({ number }) => number === aliasOf(step))) return true;
    if (step.until! <= this.now || step.report !== undefined) return false;
    if (step.kind !== "step")
      return this.messages.noteSent(step) || step.state === "sent" || this.messages.isInDoubt(step);
    const job = this.attempts.jobOf(step);
    return job?.hasStarted === true && job.ending === undefined && step.state !== "quarantined";
  }

  /** Like `askToStop`, but only cleanup steps wait. */
  stop(step: OpenStep, reason: Error): void {
    const wasAsked = step.stop !== undefined;
    if (step.kind === "child" || step.kind === "task") this.messages.cancel(step);
    const mayRun = step.state === "sent" || this.messages.isInDoubt(step);
    if (step.kind === "child" && mayRun && step.report === undefined && !wasAsked)
      addStopping(this.#run, step, this.now);
    this.messages.drop(step, reason);
  }

  remove(step: OpenStep): void {
    this.messages.drop(step);
    this.#run.open = this.#run.open.filter((other) => other !== step);
  }
}
