import type { Chosen } from "@coterie/host";
import { encode } from "../core/json.ts";
import { WorkflowCancelledError, WorkflowChangedError, WorkflowUsageError } from "./errors.ts";
import { Execution, labelOf } from "./execution.ts";
import { Jobs, resume } from "./jobs.ts";
import { infoOf, shortened, storable } from "./limits.ts";
import {
  type Cause,
  type Ending,
  hasEnded,
  isTurn,
  keyOf,
  type Outcome,
  type RunObject,
  type RunState,
} from "./state.ts";
import { after, describeStep, type Ready, Steps } from "./steps.ts";
import type { RunFunction, WorkflowOptions } from "./types.ts";

export interface Workflow extends Omit<Chosen<WorkflowOptions>, "earlier"> {
  readonly functions: ReadonlyMap<number, RunFunction<never, unknown>>;
}

// One call is one transaction, so it adds only this much to the history. Another call continues.
const turnsPerCallMax = 32;
const bytesPerCallMax = 65_536;
const pageItems = 200;
/** A blocked run tries its code again at growing intervals, up to this one. */
const blockedRetryMsMax = 600_000;

/**
 * Every call that changes a run ends with this function. It passes all that has happened to the workflow's function, and
 * stores the function's next steps in the same transaction. Their work starts after the commit.
 */
export function advance(object: RunObject, workflow: Workflow, cancelNow?: string): Promise<void> {
  return new Advance(object, workflow).run(cancelNow);
}

export const isReplayed = (object: RunObject): boolean => object.memory.has(Execution);

class Advance {
  readonly #object: RunObject;
  readonly #workflow: Workflow;
  readonly #run: RunState;
  readonly #steps: Steps;
  #hasMore = false;

  constructor(object: RunObject, workflow: Workflow) {
    const jobs = (object.memory.get(Jobs) as Jobs | undefined) ?? new Jobs();
    object.memory.set(Jobs, jobs);
    jobs.noteCall();
    this.#object = object;
    this.#workflow = workflow;
    this.#run = object.state.run!;
    this.#steps = new Steps(object, jobs, workflow.recoveryMs);
  }

  async run(cancelNow: string | undefined): Promise<void> {
    const run = this.#run;
    if (cancelNow !== undefined) this.#end({ thrown: new WorkflowCancelledError(cancelNow) });
    const execution = hasEnded(run) ? undefined : await this.#load();
    if (execution !== undefined) await this.#continue(execution);
    this.#steps.sendNotices();
    if (!hasEnded(run)) return this.#setAlarm();
    const deleteAt = run.endedAt! + this.#workflow.keepMs;
    if (run.outbox.length > 0) this.#object.setAlarm({ afterMs: this.#workflow.recoveryMs });
    else if (deleteAt > this.#steps.now) this.#object.setAlarm({ at: deleteAt });
    else this.#object.delete();
  }

  /** Returns the function at the end of its history, or blocks the run. */
  async #load(): Promise<Execution | undefined> {
    const run = this.#run;
    const { memory } = this.#object;
    const cached = memory.get(Execution) as { execution: Execution; digest: string } | undefined;
    // If this call fails, the next one must not find a function that is in the middle of a turn.
    memory.delete(Execution);
    try {
      const execution = cached?.digest === run.digest ? cached.execution : await this.#replay();
      Object.assign(run, { status: "running", error: undefined, blockedAt: undefined });
      return execution;
    } catch (error) {
      if (!(error instanceof WorkflowChangedError)) throw error;
      const { type, name, objects } = this.#object;
      if (run.status !== "blocked")
        objects.host.warn?.(`Run "${name}" of ${type} is blocked. ${error.message}`);
      Object.assign(run, {
        status: "blocked",
        error: infoOf(error),
        blockedAt: run.blockedAt ?? this.#steps.now,
      });
    }
  }

  async #replay(): Promise<Execution> {
    const { items, name: id, objects } = this.#object;
    const { version, inputItem } = this.#run;
    const { functions, stepsMax } = this.#workflow;
    const run = functions.get(version);
    if (run === undefined)
      throw new WorkflowChangedError(
        `The run has started with version ${version}, which is not registered. Add its function to the option "earlier".`,
      );
    const { value: input } = (await items.get(inputItem)) as Outcome;
    const execution = new Execution({ id, run, input, stepsMax, clock: objects.host.clock });
    for (let last = inputItem; execution.turns < this.#run.turns; ) {
      const page = await items.page({ after: last, limit: pageItems });
      for (const { value } of page) if (isTurn(value)) await execution.replay(value);
      last = page.at(-1)!.number;
    }
    return execution;
  }

  async #continue(execution: Execution): Promise<void> {
    const run = this.#run;
    const { now } = this.#steps;
    for (let turns = 0, bytes = 0; execution.ending === undefined; turns++) {
      this.#hasMore = turns >= turnsPerCallMax || bytes >= bytesPerCallMax;
      const cause = this.#hasMore ? undefined : await this.#nextCause(execution);
      if (cause === undefined) break;
      const commands = await execution.turn(cause, now);
      const turn = { cause, at: now, started: commands.map(labelOf) };
      this.#object.items.add(turn);
      const text = encode(turn, "The history");
      bytes += Buffer.byteLength(text);
      run.digest = keyOf(run.digest, text);
      run.turns++;
      for (const command of commands) {
        const { number, kind, name, waitMs } = command;
        const childType = command.kind === "child" ? command.type : undefined;
        run.open.push({ number, kind, name, childType, attempts: 0, until: after(now, waitMs) });
      }
    }
    if (execution.ending !== undefined) {
      if ("value" in execution.ending) this.#warnOfForgotten(execution);
      return this.#end(execution.ending);
    }
    if (run.open.length === 0) {
      const message = "The workflow awaits something that is not a step. Move that call into run.step.";
      return this.#end({ thrown: new WorkflowUsageError(message) });
    }
    for (const step of run.open) this.#steps.launch(step, execution.open.get(step.number)!);
    this.#object.memory.set(Execution, { execution, digest: run.digest });
    const { type, name } = this.#object;
    if (this.#hasMore) this.#object.background((signal, objects) => resume(objects, type, name, signal));
  }

  #warnOfForgotten({ open }: Execution): void {
    const labels = [...open.values()].filter(({ promise }) => !promise.isAwaited).map(labelOf);
    if (labels.length === 0) return;
    const { type, name, objects } = this.#object;
    objects.host.warn?.(
      `Run "${name}" of ${type} has returned without awaiting ${shortened(labels.join(", "), 500)}. Open steps are aborted or never start. Add the missing await.`,
    );
  }

  /** If several steps can end, as after a downtime, the function gets them in the order of their times. */
  async #nextCause(execution: Execution): Promise<Cause | undefined> {
    const run = this.#run;
    if (run.turns === 0) return { type: "start" };
    let first: Ready | undefined;
    const isCancelling = run.cancellation?.isDelivered === false;
    for (const step of run.open) {
      // Work that has ended is recorded before a cancellation, so that the function can compensate for it.
      if (isCancelling && (step.kind === "sleep" || step.kind === "event")) continue;
      const ready = this.#steps.check(step, execution.open.get(step.number)!);
      if (ready !== undefined && (first === undefined || ready.at < first.at)) first = ready;
    }
    if (first === undefined) return this.#cancellation();
    const { value, error } = await first.take();
    const { step } = first;
    const status = error === undefined ? "completed" : "failed";
    const info = { ...describeStep(run, step), error: error ?? step.error, endedAt: this.#steps.now };
    this.#steps.remove(step);
    return { type: "end", number: step.number, value, step: { ...info, status } };
  }

  #cancellation(): Cause | undefined {
    const { cancellation } = this.#run;
    if (cancellation === undefined || cancellation.isDelivered) return undefined;
    cancellation.isDelivered = true;
    this.#stopSteps(new WorkflowCancelledError(cancellation.reason));
    return { type: "cancel", reason: cancellation.reason };
  }

  #stopSteps(reason: Error): void {
    for (const step of this.#run.open) this.#steps.stop(step, reason);
    this.#run.open = [];
  }

  #end(ending: Ending): void {
    const run = this.#run;
    const { cancellation } = run;
    if ("thrown" in ending) {
      const isCancelled = cancellation !== undefined && ending.thrown instanceof WorkflowCancelledError;
      run.status = isCancelled ? "cancelled" : "failed";
      run.error = infoOf(ending.thrown);
    } else if (cancellation?.isDelivered) {
      return this.#end({ thrown: new WorkflowCancelledError(cancellation.reason) });
    } else {
      try {
        run.result = storable(ending.value, "The result of the run");
        run.status = "completed";
      } catch (thrown) {
        return this.#end({ thrown });
      }
    }
    this.#stopSteps(new WorkflowCancelledError("The run has ended, and no longer waits for this step."));
    run.endedAt = this.#steps.now;
    run.events = [];
    if (run.parent !== undefined) run.outbox.push({ kind: "report" });
    this.#object.memory.delete(Execution);
    this.#object.broadcast(run.status);
  }

  #setAlarm(): void {
    const { open, outbox, blockedAt } = this.#run;
    const { now, isBusy } = this.#steps;
    const { recoveryMs } = this.#workflow;
    const { alarm } = this.#object;
    const times =
      blockedAt === undefined
        ? open.flatMap(({ until }) => until ?? [])
        : [now + Math.max(recoveryMs, Math.min((now - blockedAt) / 4, blockedRetryMsMax))];
    // An alarm that comes soon enough stays, so that quick steps do not move it each time.
    if (this.#hasMore || outbox.length > 0 || (isBusy && blockedAt === undefined))
      times.push(now + recoveryMs, ...(alarm !== null && alarm > now ? [alarm] : []));
    if (times.length === 0) this.#object.clearAlarm();
    else this.#object.setAlarm({ at: Math.min(...times) });
  }
}
