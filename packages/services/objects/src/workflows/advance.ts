import { messagesOf } from "@coterie/node-kit";
import { validateInput } from "@coterie/service-kit/internal";
import { isInvalidInput, runtimeOf } from "../core/runtime.ts";
import { encode } from "../core/values/json.ts";
import { warnIfGoingOn } from "../legacy/open-cancellations.ts";
import { dropOldItems, renew } from "./continue-as-new.ts";
import {
  WorkflowCancelledError,
  WorkflowChangedError,
  WorkflowParkedError,
  WorkflowUsageError,
} from "./errors.ts";
import { continueFailureHook } from "./failure-hook.ts";
import { isRetryDue, watchJobs } from "./jobs/job-retries.ts";
import { infoOf, storable } from "./limits.ts";
import { type Command, Execution, labelOf, openStepOf } from "./replay/execution.ts";
import { executionOf, outcomeAt, turnsOf } from "./replay/history.ts";
import { expire, expiryOf, mayBeRetried } from "./retention/retention.ts";
import { beginTrace, recordRun, recordWait } from "./run-spans.ts";
import { jobsOf } from "./running-work.ts";
import {
  type Cause,
  type Ending,
  hasEnded,
  inputItemOf,
  keyOf,
  leftOf,
  type Ready,
  type RunObject,
  type RunState,
  tellParent,
} from "./state.ts";
import { reportFailedRun } from "./steps/step-middleware.ts";
import { describeStep, isWait, Steps } from "./steps/steps.ts";
import { jobsStopBy, reviewStopping } from "./steps/stopping.ts";
import { reviewTimeLimits } from "./steps/time-limits.ts";
import { isLimited, limitsConcurrency, limitsRate, type Workflow } from "./workflow.ts";

// One call is one transaction, so it adds only this much to the history. Another call continues.
const turnsPerCallMax = 32;
const bytesPerCallMax = 65_536;
/** A blocked run tries its code again at growing intervals, up to this one. */
const blockedRetryMsMax = 600_000;
const hasEndedText = "The run has ended, and no longer waits for this step.";

/**
 * Every call that changes a run ends with this function. It passes all that has happened to the workflow's function, and
 * stores the function's next steps in the same transaction. Their work starts after the commit.
 */
export function advance(object: RunObject, workflow: Workflow, cancelNow?: string): Promise<void> {
  return new Advance(object, workflow).run(cancelNow);
}

/** Stops a run until the operator acts. */
export function park(object: RunObject, reason: string): void {
  const text = `${reason} Check whether it crashes or blocks its process. Then call resume, or cancel the run.`;
  block(object, new WorkflowParkedError(text));
  object.state.run!.isParked = true;
}

function block(object: RunObject, error: Error): void {
  const run = object.state.run!;
  const info = { ...infoOf(error), stack: undefined };
  if (run.status !== "blocked" || run.error?.code !== info.code)
    runtimeOf(object).report(
      "runs_blocked",
      `Run "${object.name}" of ${object.type} is blocked. ${error.message}`,
    );
  Object.assign(run, { status: "blocked", error: info, blockedAt: run.blockedAt ?? object.now });
}

export const isReplayed = (object: RunObject): boolean => object.memory.has(Execution);

/** What the function gets next. The run changes only once the function has taken it without a mistake. */
interface Next {
  readonly cause: Cause;
  readonly take?: () => void;
  /** All steps that can end now. */
  readonly ended?: readonly Ready[];
}

class Advance {
  readonly #object: RunObject;
  readonly #workflow: Workflow;
  readonly #run: RunState;
  readonly #steps: Steps;
  #hasMore = false;
  #isInputRefused = false;
  /** What has failed the run in this call. */
  #failure: { readonly thrown: unknown } | undefined;

  constructor(object: RunObject, workflow: Workflow) {
    const jobs = jobsOf(object);
    jobs.noteCall();
    this.#object = object;
    this.#workflow = workflow;
    this.#run = object.state.run!;
    this.#steps = new Steps(object, jobs, workflow.recoveryMs);
  }

  async run(cancelNow: string | undefined): Promise<void> {
    const run = this.#run;
    // A process without the workflow's code has stored this run, or the run begins again.
    if (run.turns === 0 && !hasEnded(run))
      Object.assign(run, { version: this.#workflow.version, keepMs: this.#workflow.keepMs });
    if (run.trace === undefined && !hasEnded(run)) beginTrace(this.#object);
    if (cancelNow !== undefined) this.#end({ thrown: new WorkflowCancelledError(cancelNow) });
    const { input: schema } = this.#workflow;
    if (schema && run.turns === 0 && !run.continuations && !run.isInputChecked && !hasEnded(run))
      await this.#checkInput(schema);
    this.#steps.attempts.countLost();
    this.#steps.messages.cancelJobs();
    reviewStopping(this.#object, this.#steps.now);
    if (!this.#isCancelling) this.#parkIfExhausted();
    const before = { status: run.status, error: run.error, blockedAt: run.blockedAt };
    const execution = hasEnded(run) || run.isParked || this.#isInputRefused ? undefined : await this.#load();
    const mistake = execution && (await this.#continue(execution));
    if (mistake) {
      // A run that stays blocked does not warn again, and keeps its growing intervals.
      Object.assign(run, before);
      block(this.#object, mistake);
    }
    if (this.#failure) await reportFailedRun(this.#object, this.#failure.thrown);
    // A second slot for the same job would count towards the rate.
    const sharesSlots =
      limitsConcurrency(this.#workflow, run.limitKey) && !limitsRate(this.#workflow, run.limitKey);
    const watchAt =
      run.status === "running"
        ? watchJobs(this.#object, this.#steps.now, this.#workflow.recoveryMs, sharesSlots)
        : [];
    this.#settleSlot();
    this.#steps.messages.sendNotices();
    const hookAt =
      run.hook &&
      (jobsStopBy(run, this.#steps.now) ?? (await continueFailureHook(this.#object, this.#workflow)));
    if (!hasEnded(run)) return this.#setAlarm(hookAt, watchAt);
    const deleteAt = expiryOf(run, this.#workflow.keepMs);
    if (run.outbox.length > 0) this.#object.setAlarm({ afterMs: this.#workflow.recoveryMs });
    else if (hookAt !== undefined) this.#object.setAlarm({ at: hookAt });
    else if (deleteAt > this.#steps.now) this.#object.setAlarm({ at: deleteAt });
    else await expire(this.#object, this.#workflow.keepMs);
  }

  /** The input has come from a parent, or from a process without the schema. */
  async #checkInput(schema: NonNullable<Workflow["input"]>): Promise<void> {
    const { type, items } = this.#object;
    const given = await outcomeAt(this.#object, { item: inputItemOf(this.#run) });
    let value: unknown;
    try {
      value = storable(
        await validateInput(schema, given.value, `The input of ${type}`),
        "The input of the run",
      );
    } catch (thrown) {
      const { isInputAccepted, cancellation } = this.#run;
      if (!isInputAccepted || !isInvalidInput(thrown)) return this.#end({ thrown });
      if (cancellation) return this.#end({ thrown: new WorkflowCancelledError(cancellation.reason) });
      this.#isInputRefused = true;
      const text = `The run waits for a worker with the schema of the process that has started it. ${infoOf(thrown).message}`;
      return block(this.#object, new WorkflowChangedError(text));
    }
    Object.assign(this.#run, { inputItem: items.add({ value }), skipped: undefined, isInputChecked: true });
  }

  /** A run has a slot only while it works. So a parent that waits for its child cannot keep that child from running. */
  #settleSlot(): void {
    const [run, steps] = [this.#run, this.#steps];
    const isHeld = run.slot?.status === "held";
    // A call that has reached its limit has not seen the next steps yet.
    const goesOn = run.slot !== undefined && this.#hasMore && run.turns > 0;
    const retries = run.status === "running" && run.open.some((step) => isRetryDue(step, steps.now));
    const isNeeded = steps.hasDueWork || retries || goesOn || (isHeld && steps.isWorking);
    if (isNeeded && !hasEnded(run) && isLimited(this.#workflow, run.limitKey)) steps.messages.wantSlot();
    else steps.messages.releaseSlot();
  }

  get #isCancelling(): boolean {
    return this.#run.cancellation?.isDelivered === false;
  }

  #parkIfExhausted(): void {
    const step = this.#run.open.find((step) => this.#steps.attempts.isExhausted(step));
    if (step)
      park(this.#object, `Its node has failed during ${step.lostAttempts} attempts of step "${step.name}".`);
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
      block(this.#object, error);
    }
  }

  async #replay(): Promise<Execution> {
    const execution = await executionOf(this.#object, this.#workflow, this.#run.version);
    for await (const { value } of turnsOf(this.#object)) {
      const difference = await execution.replay(value);
      if (difference !== undefined)
        throw new WorkflowChangedError(
          `${difference} Restore the code of this run, and register changes as a new version.`,
        );
    }
    return execution;
  }

  /** Returns a mistake in the code that blocks the run. */
  async #continue(execution: Execution): Promise<Error | undefined> {
    const run = this.#run;
    const { now } = this.#steps;
    this.#dropCancelledWaits(execution);
    await reviewTimeLimits(this.#object, now);
    let bytes = run.turns === 0 && run.continuations ? await dropOldItems(this.#object) : 0;
    for (let turns = 0; !isOver(execution); turns++) {
      this.#hasMore = turns >= turnsPerCallMax || (turns > 0 && bytes >= bytesPerCallMax);
      const next = this.#hasMore ? undefined : await this.#nextCause(execution);
      if (next === undefined) break;
      const { cause } = next;
      const firstNumber = (run.nextNumber ?? 0) > execution.nextNumber ? run.nextNumber : undefined;
      execution.nextNumber = firstNumber ?? execution.nextNumber;
      const commands = await execution.turn(cause, now);
      if (execution.mistake) {
        await this.#keep(next.ended ?? []);
        return execution.mistake;
      }
      next.take?.();
      warnIfGoingOn(this.#object, commands);
      const turn = {
        cause,
        at: now,
        started: commands.map(labelOf),
        firstNumber,
        hasEnded: (execution.ending && !isOver(execution)) || undefined,
      };
      this.#object.items.add(turn);
      const text = encode(turn, "The history");
      bytes += Buffer.byteLength(text);
      run.digest = keyOf(run.digest, text);
      run.turns++;
      this.#dropCancelledWaits(execution);
      for (const command of commands)
        if (execution.open.has(command.number)) run.open.push(openStepOf(command, now));
    }
    if (execution.ending !== undefined && isOver(execution)) {
      const skipped = this.#skippedWork(execution);
      if (skipped) return void this.#end({ thrown: skipped });
      if (execution.next === undefined || run.cancellation?.isDelivered)
        return void this.#end(execution.ending);
      this.#stopSteps(new WorkflowCancelledError(hasEndedText));
      recordRun(this.#object, "continued");
      renew(this.#object, execution.next.input, execution.nextNumber);
      // A run that continues for ever must not have an endless trace.
      beginTrace(this.#object);
      return void this.#continueInNextCall();
    }
    if (run.open.length === 0) {
      const message = "The workflow awaits something that is not a step. Move that call into run.step.";
      return void this.#end({ thrown: new WorkflowUsageError(message) });
    }
    const { keyMistake } = execution;
    if (keyMistake && !this.#hasMore) return keyMistake;
    // A call that has reached its limit has not seen whether the run must wind down, so it starts no work then.
    if (!keyMistake && !(this.#hasMore && this.#isWindingDown(execution)))
      this.#steps.launch(
        execution.open,
        run.slot?.status === "held" || !isLimited(this.#workflow, run.limitKey),
      );
    this.#parkIfExhausted();
    this.#object.memory.set(Execution, { execution, digest: run.digest });
    if (this.#hasMore) this.#continueInNextCall();
  }

  /** A run must not end as completed or cancelled if work that its function has called is missing. */
  #skippedWork(execution: Execution): WorkflowUsageError | undefined {
    const { ending, refusedCall, stoppedCall } = execution;
    const { cancellation } = this.#run;
    if (!refusedCall && !stoppedCall) return "value" in ending! ? execution.missingAwait() : undefined;
    cancellation!.hasRefused = true;
    if ("thrown" in ending! && !isCancellation(ending.thrown)) return undefined;
    return new WorkflowUsageError(
      stoppedCall
        ? `The cancellation has stopped ${stoppedCall}, which follows a failure. If it is cleanup, give it { cleanup: true }. Otherwise, give the first step after the failure { cleanup: false }. Then call retry, which only finishes the cancellation.`
        : `The run was cancelled, so ${refusedCall} has not started. If it is cleanup, give it { cleanup: true }. Otherwise, let the function rethrow WorkflowCancelledError. Then call retry, which only finishes the cancellation.`,
    );
  }

  /** Stores the outcomes of attempts that the function cannot take. Only this process knows them. */
  async #keep(ended: readonly Ready[]): Promise<void> {
    let [count, bytes] = [0, 0];
    for (const { step, at, read, take } of ended) {
      if (step.kind !== "step" || step.report) continue;
      if (count++ >= turnsPerCallMax || bytes >= bytesPerCallMax) return this.#continueInNextCall();
      const outcome = await read();
      step.report = { item: this.#object.items.add(outcome), at };
      if (!outcome.error) take?.();
      bytes += Buffer.byteLength(encode(outcome, "The history"));
    }
  }

  #continueInNextCall(): void {
    const { resume } = runtimeOf(this.#object);
    this.#hasMore = true;
    this.#object.background(async (signal) => void (await resume(signal)));
  }

  /** Closes the waits whose signal the function has aborted. */
  #dropCancelledWaits({ open }: Execution): void {
    for (const step of this.#run.open.filter(({ number }) => !open.has(number))) {
      this.#steps.stop(step, new WorkflowCancelledError("The run no longer waits for this step."));
      this.#steps.remove(step);
    }
  }

  /** While a run winds down, only its cleanup steps go on. */
  #isWindingDown({ ending }: Execution): boolean {
    return this.#isCancelling || ending !== undefined;
  }

  /** If several steps can end, as after a downtime, the function gets them in the order of their times. */
  async #nextCause(execution: Execution): Promise<Next | undefined> {
    const run = this.#run;
    if (run.turns === 0) return { cause: { type: "start" } };
    let first: Ready | undefined;
    const ended: Ready[] = [];
    const isWindingDown = this.#isWindingDown(execution);
    for (const step of run.open) {
      // Work that has ended is recorded before a cancellation, so that the function can compensate for it.
      const command = execution.open.get(step.number)!;
      if (step.stop || (isWindingDown && isWait(step) && !command.cleanup)) continue;
      const ready = this.#steps.check(step, command);
      if (ready !== undefined) ended.push(ready);
      if (ready !== undefined && (first === undefined || ready.at < first.at)) first = ready;
    }
    if (first === undefined) return isWindingDown ? this.#windDown(execution) : undefined;
    const { value, error } = await first.read();
    const { step } = first;
    const command = execution.open.get(step.number)!;
    const status = error === undefined ? "completed" : "failed";
    const info = { ...describeStep(run, step), error: error ?? step.error, endedAt: this.#steps.now };
    const endsCleanup = (isWindingDown && command.cleanup === "assumed") || undefined;
    const hasWritten = step.batches ? true : undefined;
    return {
      cause: {
        type: "end",
        number: step.number,
        alias: step.alias,
        value,
        step: { ...info, status },
        endsCleanup,
        hasWritten,
        isUnstarted: (first.isRefused && step.kind === "child" && !step.isPlainRetry) || undefined,
      },
      take: () => {
        first.take?.();
        if (isWait(step)) recordWait(this.#object, command, error);
        this.#steps.remove(step);
      },
      ended,
    };
  }

  /** Stops all work but cleanup steps. Returns the cancellation once no work runs, so that the function undoes nothing too early. */
  #windDown(execution: Execution): Next | undefined {
    const { cancellation, open } = this.#run;
    const reason = new WorkflowCancelledError(cancellation?.reason ?? hasEndedText);
    let mustWait = false;
    for (const step of open) {
      const command = execution.open.get(step.number)!;
      // A step that only follows a failure may be a second charge, so it gets no further attempt after a cancellation.
      const isCutShort = this.#isCancelling && step.state !== "running" && command.cleanup === "assumed";
      const isKept = !isCutShort && mustFinish(command, execution);
      if (!isKept && isWait(step)) continue;
      if (!isKept) this.#steps.askToStop(step, command, reason);
      mustWait ||= isKept || this.#steps.isRunning(step);
    }
    if (mustWait || !this.#isCancelling) return undefined;
    return {
      cause: { type: "cancel", reason: cancellation!.reason, onlyCleanup: true },
      take: () => {
        cancellation!.isDelivered = true;
        this.#stopSteps(reason);
      },
    };
  }

  #stopSteps(reason: Error): void {
    for (const step of this.#run.open) this.#steps.stop(step, reason);
    this.#run.open = [];
  }

  #end(ending: Ending): void {
    const run = this.#run;
    const { cancellation } = run;
    const { report, onEnd } = runtimeOf(this.#object);
    if ("thrown" in ending) {
      const isCancelled = cancellation !== undefined && isCancellation(ending.thrown);
      run.status = isCancelled ? "cancelled" : "failed";
      const thrown =
        isCancelled && ending.thrown instanceof AggregateError
          ? new WorkflowCancelledError(cancellation.reason)
          : ending.thrown;
      run.error = { ...infoOf(thrown), ...(isCancelled && { stack: undefined }) };
      const { type, name } = this.#object;
      if (!isCancelled) {
        this.#failure = ending;
        report("runs_failed", `Run "${name}" of ${type} has failed: ${messagesOf(run.error)}`);
      }
    } else if (cancellation?.isDelivered) {
      return this.#end({ thrown: new WorkflowCancelledError(cancellation.reason) });
    } else {
      try {
        run.result = storable(ending.value, "The output of the run");
        run.status = "completed";
        report("runs_completed");
      } catch (thrown) {
        return this.#end({ thrown });
      }
    }
    if (mayBeRetried(run) && run.open.length + run.events.length > 0) run.left = leftOf(run);
    if (run.open.length > 0) this.#stopSteps(new WorkflowCancelledError(hasEndedText));
    if (run.status === "failed" && this.#workflow.onFailure)
      run.hook = {
        key: keyOf(run.key, "onFailure", run.retries ?? 0),
        error: run.error!,
        attempts: 0,
        until: 0,
      };
    recordRun(this.#object, run.status);
    run.endedAt = this.#steps.now;
    run.keepMs = this.#workflow.keepMs;
    run.events = [];
    run.isParked = undefined;
    const stopping = run.stopping?.filter(({ job }) => job);
    run.stopping = stopping?.length ? stopping : undefined;
    // The parent may have failed only after it heard of the retry.
    if (run.isRetriedAlone && run.status === "completed") tellParent(run, "retried");
    tellParent(run, "report");
    this.#object.memory.delete(Execution);
    this.#object.broadcast(run.status);
    onEnd(run.status === "completed");
  }

  #setAlarm(hookAt: number | undefined, watchAt: readonly number[]): void {
    const { open, outbox, blockedAt, isParked, slot } = this.#run;
    const { now, isBusy, isReadyToMove } = this.#steps;
    const { recoveryMs } = this.#workflow;
    const { alarm } = this.#object;
    const times: number[] = isReadyToMove ? [now] : [...watchAt];
    if (hookAt !== undefined) times.push(hookAt);
    for (const { until, job } of this.#run.stopping ?? []) if (job && until > now) times.push(until);
    if (blockedAt === undefined)
      times.push(
        ...open.flatMap(({ until = now, warnAt = now }) => [until, warnAt]).filter((at) => at > now),
      );
    else if (!isParked)
      times.push(now + Math.max(recoveryMs, Math.min((now - blockedAt) / 4, blockedRetryMsMax)));
    // An alarm that comes soon enough stays, so that quick steps do not move it each time.
    if (
      this.#hasMore ||
      outbox.length > 0 ||
      slot?.status === "wanted" ||
      (isBusy && blockedAt === undefined)
    )
      times.push(now + recoveryMs, ...(alarm !== null && alarm > now ? [alarm] : []));
    if (times.length === 0) this.#object.clearAlarm();
    else this.#object.setAlarm({ at: Math.min(...times) });
  }
}

/** A step that only followed a failure may also be the loser of a race, so a function that has returned does not wait for it. */
function mustFinish({ cleanup }: Command, { ending }: Execution): boolean {
  return cleanup === "marked" || (cleanup === "assumed" && !(ending && "value" in ending));
}

/** `Promise.any` wraps the errors of its steps. */
function isCancellation(thrown: unknown): boolean {
  return (
    thrown instanceof WorkflowCancelledError ||
    (thrown instanceof AggregateError && thrown.errors.some(isCancellation))
  );
}

function isOver(execution: Execution): boolean {
  return (
    execution.ending !== undefined &&
    ![...execution.open.values()].some((command) => mustFinish(command, execution))
  );
}
