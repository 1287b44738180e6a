import { messagesOf } from "@coterie/node-kit";
import { continuing } from "@coterie/service-kit/internal";
import { removedKey, typePrefix } from "../../core/keys.ts";
import { accepts, hooksOf, isInvalidInput, limiterName, runtimeOf } from "../../core/runtime.ts";
import type { Objects } from "../../definition.ts";
import { watchKeyOf } from "../jobs/job-retries.ts";
import { addTask, cancelTask } from "../jobs/tasks.ts";
import { infoOf } from "../limits.ts";
import { type Command, spoken } from "../replay/execution.ts";
import type { Job, Jobs } from "../running-work.ts";
import {
  addressOf,
  aliasOf,
  type JobCancellation,
  jobKeyOf,
  keyOf,
  type Notice,
  type OpenStep,
  type RunObject,
  type RunState,
  type Start,
  stepKeyOf,
  ticketOf,
} from "../state.ts";
import { noteError } from "./attempts.ts";
import { addStopping, forgetStopping, jobsStopBy } from "./stopping.ts";

type Send = (signal: AbortSignal, objects: Objects) => Promise<unknown>;

/** Sends a run's messages to its children, tasks and parent until they have arrived, during one call to the run's object. */
export class Messages {
  readonly #object: RunObject;
  readonly #run: RunState;
  readonly #jobs: Jobs;
  readonly #recoveryMs: number;
  readonly #now: number;

  constructor(object: RunObject, jobs: Jobs, recoveryMs: number, now: number) {
    this.#object = object;
    this.#run = object.state.run!;
    this.#jobs = jobs;
    this.#recoveryMs = recoveryMs;
    this.#now = now;
  }

  /** Starts the child or adds the task, unless that is done. */
  start(step: OpenStep, command: Command & { kind: "child" | "task" }): void {
    const isOnItsWay = this.noteSent(step);
    if (step.state === "sent" || step.report !== undefined) return;
    if (command.kind === "task" && !isOnItsWay && this.isInDoubt(step)) step.wasInDoubt = true;
    if (command.kind === "task" && step.state === "pending") step.reportsByType = true;
    step.state = "sending";
    const start = { ...step };
    const address = addressOf(this.#object, aliasOf(step));
    const { objects } = this.#object;
    const child = stepKeyOf(this.#run, step);
    const method = step.restart ? "_restartChild" : "_startChild";
    const { trace } = this.#run;
    const startChild = async (type: string, signal: AbortSignal): Promise<unknown> => {
      const definition = objects.definitions[type];
      const hooks = definition && hooksOf(definition);
      const send = (more: Start): Promise<unknown> => {
        const args = [
          address,
          { value: command.input, ...command.labels, ...more },
          start.restart === "retry",
          start.isPlainRetry === true,
        ];
        return callChild(objects, type, child, method, args, signal, continuing(trace));
      };
      if (!hooks?.input) return send({});
      return send({ hasSchema: true }).catch(async (error: unknown) => {
        if (!isInvalidInput(error)) throw error;
        return send({ isAccepted: await accepts(hooks, command.input) });
      });
    };
    this.#repeat(jobKeyOf(this.#run, step), `start the ${spoken(step.kind)} "${step.name}"`, (signal) =>
      command.kind === "task"
        ? addTask(objects, { ...address, key: child }, start, command, trace)
        : startChild(command.type, signal),
    );
  }

  /** Stores how the start of a child or task has ended. Returns whether the start is still on its way. */
  noteSent(step: OpenStep): boolean {
    const job = step.state === "sent" ? undefined : this.#jobs.get(jobKeyOf(this.#run, step));
    if (job?.ending === undefined) return job?.hasStarted === true;
    if ("thrown" in job.ending) noteError(this.#run, step, job.ending.thrown);
    else {
      const taskId = job.ending.value ?? undefined;
      step.state = "sent";
      Object.assign(step, {
        reportsByType: undefined,
        wasInDoubt: undefined,
        continues: undefined,
        error: undefined,
        taskId,
      });
    }
    return false;
  }

  /** Whether the child or task may exist, although its start is not confirmed. The node that sent the start may have failed. */
  isInDoubt(step: OpenStep): boolean {
    if (step.state !== "sending" || step.report !== undefined) return false;
    const ending = this.#jobs.get(jobKeyOf(this.#run, step))?.ending;
    return ending === undefined || ("thrown" in ending && (step.wasInDoubt || mayCommit(ending.thrown)));
  }

  /** Cancels the child or task of a step, unless it has ended. */
  cancel(step: OpenStep): void {
    this.noteSent(step);
    const { childType: type, taskId } = step;
    const number = aliasOf(step);
    if (step.report !== undefined || step.stop === "cancelled") return;
    step.stop = "cancelled";
    if (type)
      this.#run.outbox.push({ kind: "cancel-child", step: number, type, id: stepKeyOf(this.#run, step) });
    if (step.kind !== "task" || (taskId === undefined && !this.isInDoubt(step))) return;
    const { name, continues, reportsByType, wasInDoubt } = step;
    const job = taskId === undefined ? { start: { name, continues, reportsByType, wasInDoubt } } : { taskId };
    this.#run.outbox.push({ kind: "cancel-task", step: number, ...job });
    addStopping(this.#run, step, this.#now, "running");
    // The notice has taken over an unconfirmed start.
    if (step.state === "sending") step.state = "pending";
    step.continues = undefined;
  }

  /** Forgets the work of a step. The start of a cancelled job goes on, because the cancellation needs the job's id. */
  drop(step: OpenStep, reason?: Error): void {
    if (step.watch) this.#jobs.drop(this.#object, watchKeyOf(this.#run, step));
    const isNeeded =
      step.kind === "task" &&
      step.stop === "cancelled" &&
      this.#run.outbox.some(
        (notice) => notice.kind === "cancel-task" && notice.step === aliasOf(step) && notice.start,
      );
    if (!isNeeded) this.#jobs.drop(this.#object, jobKeyOf(this.#run, step), reason);
  }

  /** Asks for a slot of the workflow's limits, unless the run has one or is in the queue. */
  wantSlot(): void {
    const run = this.#run;
    if (run.slot === undefined) {
      run.slots = (run.slots ?? 0) + 1;
      run.slot = { number: run.slots, at: run.continuedAt ?? run.startedAt, status: "wanted" };
    }
    const { slot } = run;
    const key = ticketOf(run, slot.number);
    if (slot.status === "wanted" && "value" in (this.#jobs.get(key)?.ending ?? {})) slot.status = "queued";
    if (slot.status === "wanted")
      this.#repeat(key, "ask for a slot", this.#toLimiter("_acquire", slot.number, slot.at));
    else this.#jobs.drop(this.#object, key);
  }

  /** Gives back the slot, or leaves the queue. The run is not deleted before that has arrived. */
  releaseSlot(): void {
    const run = this.#run;
    if (run.slot === undefined) return;
    this.#jobs.drop(this.#object, ticketOf(run, run.slot.number));
    run.outbox.push({ kind: "release", step: run.slot.number, at: run.slot.at });
    run.slot = undefined;
  }

  #toLimiter(method: string, slot: number, at: number): Send {
    const { type, name: id } = this.#object;
    const { limitKey } = this.#run;
    const ticket = { ticket: ticketOf(this.#run, slot), id, key: limitKey ? keyOf(limitKey) : "", at };
    return (signal, objects) => objects.call(type, limiterName, method, [ticket], { signal });
  }

  /** A run that is retried has no outcome to report any longer. */
  withdrawReport(): void {
    const run = this.#run;
    const reports = run.outbox.filter(({ kind }) => kind === "report");
    for (const notice of reports) this.#jobs.drop(this.#object, this.#keyOf(notice));
    run.outbox = run.outbox.filter((notice) => !reports.includes(notice));
  }

  #keyOf({ kind, step }: Notice): string {
    return `${this.#run.key} ${kind} ${step ?? ""}`;
  }

  /** Sends the notices of the outbox, and removes those that have arrived or can never arrive. */
  sendNotices(): void {
    const run = this.#run;
    this.cancelJobs();
    run.outbox = run.outbox.filter((notice) => {
      if (notice.kind === "cancel-task") return true;
      // The parent may undo what the jobs of this run still do.
      if (notice.kind === "report" && run.status !== "completed" && jobsStopBy(run, this.#now)) return true;
      const key = this.#keyOf(notice);
      const ending = this.#jobs.get(key)?.ending;
      const isDone =
        ending &&
        ("value" in ending ||
          (notice.kind !== "report" && notice.kind !== "release" && isRefusal(ending.thrown)));
      if (isDone) this.#jobs.drop(this.#object, key);
      else this.#repeat(key, ...this.#senderOf(notice));
      return !isDone;
    });
  }

  /** Like `sendNotices`, but only for the cancellations of jobs. */
  cancelJobs(): void {
    const run = this.#run;
    run.outbox = run.outbox.filter((notice) => {
      if (notice.kind !== "cancel-task" || !this.#cancelJob(notice)) return true;
      for (const key of [this.#keyOf(notice), jobKeyOf(run, { number: notice.step })])
        this.#jobs.drop(this.#object, key);
      return false;
    });
  }

  /** Returns whether the job is cancelled, has ended, or was never added. */
  #cancelJob(notice: JobCancellation): boolean {
    const run = this.#run;
    const key = this.#keyOf(notice);
    const adding = notice.start && this.#jobs.get(jobKeyOf(run, { number: notice.step }));
    const added = adding?.ending;
    if (adding?.hasStarted && added === undefined) return false;
    if (added && "value" in added) notice.taskId = added.value as number;
    const ending = this.#jobs.get(key)?.ending;
    const isNotAdded = added && "thrown" in added && !mayCommit(added.thrown) && !notice.start?.wasInDoubt;
    if (isNotAdded || (ending && "thrown" in ending && isRefusal(ending.thrown))) {
      forgetStopping(run, notice.step);
      return true;
    }
    if (ending && "value" in ending) {
      const stopping = run.stopping?.find(({ number }) => number === notice.step);
      if (stopping && !ending.value) stopping.job = "gone";
      return true;
    }
    const { objects } = this.#object;
    const [address, job] = [addressOf(this.#object, notice.step), { ...notice }];
    this.#repeat(key, `cancel its job ${job.taskId ?? job.start!.name}`, () =>
      cancelTask(objects, address, job),
    );
    return false;
  }

  #senderOf(notice: Exclude<Notice, JobCancellation>): [purpose: string, send: Send] {
    const { name } = this.#object;
    const { parent, result: value, error } = this.#run;
    if (notice.kind === "release")
      return ["give back its slot", this.#toLimiter("_release", notice.step, notice.at)];
    if (notice.kind !== "cancel-child") {
      const [method, detail] =
        notice.kind === "report"
          ? ["_report", { value, error: notice.error ?? error }]
          : ["_childRetried", name];
      return [
        `report to its parent "${parent!.id}" of ${parent!.type}`,
        (signal, calls) => calls.call(parent!.type, parent!.id, method, [parent, detail], { signal }),
      ];
    }
    const id = notice.id ?? keyOf(this.#run.key, notice.step);
    const address = addressOf(this.#object, notice.step);
    return [
      `cancel its child "${id}" of ${notice.type}`,
      (signal, calls) => callChild(calls, notice.type, id, "_cancelChild", [address], signal),
    ];
  }

  /** Starts a message. Starts it again after `recoveryMs` if it has failed, or if the call that created its job has. */
  #repeat(key: string, purpose: string, send: Send): void {
    const job = this.#jobs.get(key);
    const failure = job?.ending !== undefined && "thrown" in job.ending ? job.ending : undefined;
    if (job !== undefined && !((failure || !job.hasStarted) && this.#isOld(job))) return;
    if (failure) {
      // The next try could hold the run on this node for long.
      if (runtimeOf(this.#object).moving) return;
      const { type, name } = this.#object;
      const reason = messagesOf(infoOf(failure.thrown));
      runtimeOf(this.#object).report(
        "delivery_failures",
        `Run "${name}" of ${type} cannot ${purpose}, and tries again: ${reason}`,
      );
    }
    this.#jobs.start(this.#object, key, send);
  }

  #isOld(job: Job): boolean {
    return Math.abs(this.#now - job.createdAt) >= this.#recoveryMs;
  }
}

/** A type that no running node defines is a mistake, unless it has had runs. Its nodes are then only down, and the call is repeated. */
async function callChild(
  objects: Objects,
  type: string,
  id: string,
  method: string,
  args: readonly unknown[],
  signal: AbortSignal,
  options?: object,
): Promise<unknown> {
  try {
    return await objects.call(type, id, method, args, { ...options, signal });
  } catch (error) {
    if (!isRefusal(error) || Object.hasOwn(objects.definitions, type)) throw error;
    const { store, prefix } = objects;
    const { entries } = await store.range({ prefix: typePrefix(prefix, type) }, { limit: 1, signal });
    if (entries.length === 0 && (await store.get(removedKey(prefix, type), { signal })) === null) throw error;
    throw new Error(`No running node defines the workflow ${type}. Start one that does.`);
  }
}

const mayCommit = (thrown: unknown): boolean =>
  (thrown as { mayCommit?: boolean } | undefined)?.mayCommit === true;

/** Whether a message has failed for a reason that a retry does not change. */
export function isRefusal(error: unknown): boolean {
  const { code, name } = infoOf(error);
  return (
    code === "OBJECTS_UNKNOWN_METHOD" || code === "COTERIE_INVALID_INPUT" || name.endsWith("OptionError")
  );
}
