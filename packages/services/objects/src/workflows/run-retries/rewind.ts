// A retry cuts the history before a turn, and opens the steps again that were open there. The items after the cut stay, and
// replays skip them. Step numbers are never used twice, so late messages for the dropped steps find nothing.

import type { Item } from "../../definition.ts";
import { WorkflowCancelledError, WorkflowUsageError } from "../errors.ts";
import type { FailedWork } from "../jobs/job-reports.ts";
import { openStepsMax, shortened } from "../limits.ts";
import { orphanedText } from "../methods.ts";
import { type Command, Execution, openStepOf } from "../replay/execution.ts";
import { executionOf, turnsOf } from "../replay/history.ts";
import { jobsOf } from "../running-work.ts";
import {
  addToStream,
  type Cause,
  keyOf,
  type OpenStep,
  type Output,
  type RunObject,
  type RunState,
  stepKeyOf,
  type Turn,
} from "../state.ts";
import { Steps } from "../steps/steps.ts";
import type { EndedStep, ErrorInfo } from "../types.ts";
import type { Workflow } from "../workflow.ts";

/** Each retry may add a range to the state. */
const retriesMax = 1_000;
const childAnswerMs = 2_000;

/** Where a retry begins. Without `from` and `childId`, it begins at the failure or the cancellation. */
export interface Target {
  readonly from?: string | number | undefined;
  /** The child that was retried. */
  readonly childId?: string;
  /** The retry happens only if it continues this step. */
  readonly needs?: FailedWork;
  /** Only tells whether the retry is possible. */
  readonly isTrial?: boolean;
  readonly version?: number | undefined;
  /** The parent was retried, and waits for this run again. */
  readonly isForParent?: boolean;
  /** An ancestor was retried with `from`, or its record does not say. */
  readonly mayStartOver?: boolean;
  /** A caller has cancelled an ancestor. */
  readonly isAncestorCancelled?: boolean;
  /** Why an ancestor rules out a retry without `from`. */
  readonly objection?: string;
}

/** A retry without `from` would start a cancelled or deleted child over. `reason` is the message without its advice. */
export type StartOverError = Error & { readonly reason?: string };

const startOverError = (reason: string, advice: string): StartOverError =>
  Object.assign(new WorkflowUsageError(`${reason} To do that, pass ${advice}`), { reason });

export const isCancelledByCaller = ({ cancellation }: RunState): boolean =>
  cancellation !== undefined && cancellation.reason !== orphanedText;

/** A step of the history. `started` and `ended` are the indexes of turns. */
interface PastStep {
  readonly number: number;
  readonly name: string;
  readonly isWork: boolean;
  readonly isChild: boolean;
  readonly started: number;
  end?: EndedStep & {
    readonly ended: number;
    readonly item: number;
    readonly hasWritten: boolean;
    readonly alias: number;
    readonly isUnstarted: boolean;
  };
}

/** The history without its values, which may not fit into memory. */
interface Past {
  readonly turns: readonly { readonly item: number; readonly type: Cause["type"] }[];
  readonly steps: ReadonlyMap<number, PastStep>;
  /** The turn in which the function has ended, or has got the cancellation that ended the run. Otherwise the number of turns. */
  readonly last: number;
  /** The steps, children and jobs that have begun. Those of the last turn never began if the run has failed in it. */
  readonly work: readonly PastStep[];
  /** The step whose failure has ended the run. */
  readonly failed: PastStep | undefined;
  readonly nextNumber: number;
}

/**
 * Lets a run that has ended or is blocked continue from an earlier point. Returns false if the run has no failed step with the
 * target's child or `needs`, or stays cancelled. Throws `WorkflowUsageError` and `WorkflowChangedError`, and has then changed nothing.
 */
export async function rewind(object: RunObject, workflow: Workflow, target: Target): Promise<boolean> {
  const run = object.state.run!;
  const { from, childId, version = run.version } = target;
  const isPlain = from === undefined && !target.mayStartOver;
  const staysCancelled = isPlain && (isCancelledByCaller(run) || !!target.isAncestorCancelled);
  if (staysCancelled && run.status === "cancelled") return false;
  if ((run.skipped?.length ?? 0) + Object.keys(run.redone ?? {}).length >= retriesMax)
    throw new WorkflowUsageError("The run was retried too often. Start a new run.");
  const past = await readPast(run, turnsOf(object));
  const steps = [...past.steps.values()];
  let step: PastStep | undefined;
  if (from !== undefined) step = stepFor(run, past, from);
  else if (childId !== undefined) {
    step = steps.findLast(({ end }) => end?.child?.id === childId && end.status === "failed");
    if (step === undefined) return false;
  } else step = past.failed;
  const keepsCancellation = staysCancelled || (from !== undefined && followsCancel(past, step!));
  let cut = cutAt(past, step);
  // A child that has failed in the cleanup of its parent's cancellation counts as cancelled.
  const cancel = past.turns.slice(0, cut).findIndex(({ type }) => type === "cancel");
  const isOrphan = !!target.isForParent && cancel >= 0 && !isCancelledByCaller(run);
  if (isOrphan) cut = cancel;
  let { execution, mismatch } = await replay(object, workflow, version, cut);
  if (mismatch) {
    cut = mismatch.turn;
    if (from !== undefined && cut < step!.started)
      throw new WorkflowUsageError(`Retry from an earlier step than "${step!.name}". ${mismatch.reason}`);
  }
  const repeated = past.work.filter(({ started }) => started >= cut);
  if (from === undefined && repeated.length > 0) {
    if (run.status !== "cancelled" && !isOrphan)
      throw unclear(run, past, repeated, mismatch, step, await askChildren(object, past, execution));
    // The steps that directly follow the cancellation have undone the child's work. If the child then failed, any step may still count.
    const done = past.work.filter((one) => isOrphan || (one.started !== past.last && mayBeDone(run, one)));
    if (isPlain && done.length > 0)
      throw startOverError(
        `A retry would start the cancelled child "${object.name}" of ${object.type} over, and repeat ${namesOf(done)} with new idempotency keys.`,
        "from.",
      );
    cut = 0;
  }
  if (target.objection) {
    const last = step ?? steps.at(-1);
    const advice = last && adviceFor(run, past, last, cut, await askChildren(object, past, execution));
    const other = advice
      ? `To retry this child anyway, pass ${advice}`
      : "This child has no step to pass as from.";
    throw new WorkflowUsageError(`${target.objection} ${other}`);
  }
  if (execution.turns !== cut) ({ execution } = await replay(object, workflow, version, cut));
  const events = eventsAfter(past, cut, run);
  const { needs } = target;
  if (needs && !steps.some((step) => execution.open.has(step.number) && isStepOf(run, step, needs)))
    return false;
  const dropsCancel =
    run.status === "cancelled" || past.turns.slice(cut).some(({ type }) => type === "cancel");
  // The run then gets its cancellation again, and continues no job or child.
  const isCancelledAgain = keepsCancellation && dropsCancel;
  if (needs && isCancelledAgain) return false;
  const [refusal, ...others] = isPlain && !isCancelledAgain ? await askChildren(object, past, execution) : [];
  if (refusal)
    throw startOverError(
      refusal.reason,
      adviceFor(run, past, step ?? past.steps.get(refusal.number)!, cut, others),
    );
  if (target.isTrial) return true;
  // The function of a failed run may have ended before it got its parent's cancellation.
  const isMissed =
    run.status === "failed" && run.cancellation?.isDelivered === false && !isCancelledByCaller(run);
  if (dropsCancel || isMissed)
    run.cancellation = keepsCancellation ? { ...run.cancellation!, isDelivered: false } : undefined;
  const redone = from !== undefined && step!.end?.status === "completed" ? step : undefined;
  // The run may have undone the work of this step.
  if (from !== undefined) run.unseen = run.unseen?.filter((unseen) => unseen.step !== step!.number);
  apply(object, workflow, { past, cut, execution, redone, childId, isPlain });
  Object.assign(run, { version, events, left: undefined, unseen: undefined });
  return true;
}

/** Why the child of a step, or one of its descendants, would start over. */
type Restart = { readonly number: number; readonly reason: string };

/** Finds the descendants that would start over. A child that does not answer now refuses later, at its restart. */
async function askChildren(
  { objects, state }: RunObject,
  past: Past,
  { open }: Execution,
): Promise<Restart[]> {
  const run = state.run!;
  const answers = [...open.values()].map(async (command) => {
    if (command.kind !== "child" || !needsRecord(run, past.steps.get(command.number))) return;
    const reason = await objects
      .call(command.type, stepKeyOf(run, command), "_checkRestart", [], { timeoutMs: childAnswerMs })
      .catch(() => undefined);
    return typeof reason === "string" ? { number: command.number, reason } : undefined;
  });
  return (await Promise.all(answers)).filter((answer) => answer !== undefined);
}

/** Whether a retry continues this child from the child's own record. */
function needsRecord({ open, left }: RunState, step: PastStep | undefined): boolean {
  if (step === undefined || step.end?.status === "completed" || step.end?.isUnstarted) return false;
  return ![...open, ...(left?.steps.filter(({ report }) => report) ?? [])].some(
    ({ number }) => number === step.number,
  );
}

function isStepOf(run: RunState, step: PastStep, { key, alias }: FailedWork): boolean {
  const { end } = step;
  return (
    stepKeyOf(run, step) === key &&
    end?.status !== "completed" &&
    (alias === undefined || alias === end?.alias)
  );
}

export async function readPast(run: RunState, history: AsyncIterable<Item<Turn>>): Promise<Past> {
  const turns: Past["turns"][number][] = [];
  const steps = new Map<number, PastStep>();
  let [number, last]: [number, number | undefined] = [0, undefined];
  for await (const { number: item, value } of history) {
    const { cause, started: labels, firstNumber } = value;
    const index = turns.push({ item, type: cause.type }) - 1;
    if (cause.type === "end")
      steps.get(cause.number)!.end = {
        ...cause.step,
        error: briefly(cause.step.error),
        ended: index,
        alias: cause.alias ?? cause.number,
        item,
        hasWritten: !!cause.hasWritten,
        isUnstarted: !!cause.isUnstarted,
      };
    if (value.hasEnded || (cause.type === "cancel" && run.status === "cancelled")) last ??= index;
    number = firstNumber ?? number;
    for (const label of labels) {
      const name = label.slice(label.indexOf('"') + 1, label.lastIndexOf('"'));
      const [isWork, isChild] = [!/^(sleep|event) /.test(label), label.startsWith("child ")];
      steps.set(number, { number, name, isWork, isChild, started: index });
      number++;
    }
  }
  const begun = turns.length - Number(run.status === "failed");
  const work = [...steps.values()].filter(({ isWork, started }) => isWork && started < begun);
  const failed =
    run.status === "failed" ? failedStep([...steps.values()], turns.length, run.error) : undefined;
  return {
    turns,
    steps,
    last: last ?? Math.max(0, begun),
    work,
    failed,
    nextNumber: Math.max(number, run.nextNumber ?? 0),
  };
}

const briefly = (error: ErrorInfo | undefined): ErrorInfo | undefined =>
  error && { name: error.name, message: error.message.slice(0, 100) };

export const cutAt = ({ last }: Past, step: PastStep | undefined): number =>
  Math.min(step?.end?.ended ?? last, last);

export const namesOf = (steps: readonly PastStep[], lengthMax = 300): string =>
  shortened([...new Set(steps.map(({ name }) => `"${name}"`))].join(", "), lengthMax);

/** The history does not tell whether a child that has not completed has completed steps. */
const mayBeDone = ({ left, unseen }: RunState, { number, end, isChild }: PastStep): boolean =>
  isChild ||
  end?.status === "completed" ||
  !!left?.steps.some((step) => step.number === number && step.report) ||
  !!unseen?.some(({ step }) => step === number);

/** The step that `from` means. Throws if there is none, or more than one. */
function stepFor(run: RunState, past: Past, from: string | number): PastStep {
  const steps = [...past.steps.values()];
  const found = steps.filter(({ name, number }) => name === from || number === from);
  if (found.length === 0)
    throw new WorkflowUsageError(
      `The run has no step ${JSON.stringify(from)}. Its steps are: ${namesOf(steps, 500)}.`,
    );
  if (found.length === 1) return found[0]!;
  const numbers = Object.entries(Object.groupBy(found, ({ end }) => end?.status ?? "unfinished")).map(
    ([status, same]) => `${shortened(same.map(({ number }) => number).join(", "), 200)} (${status})`,
  );
  const example = found.find(({ end }) => end?.status === "failed") ?? found.at(-1)!;
  throw new WorkflowUsageError(
    `The run has ${found.length} steps named "${from}", with the numbers ${numbers.join(" and ")}. Pass a number, such as ${adviceFor(run, past, example, past.last, [])}`,
  );
}

/** Whether the step has started after the function had got a cancellation. */
const followsCancel = ({ turns }: Past, { started }: PastStep): boolean =>
  turns.slice(0, started + 1).some(({ type }) => type === "cancel");

/** Advises the step as `from`, and says what that repeats. `safeIf` ends an advice that repeats nothing. */
function adviceFor(
  run: RunState,
  past: Past,
  step: PastStep,
  cutMax: number,
  restarts: readonly Restart[],
  safeIf = "",
): string {
  const isShared = [...past.steps.values()].some((other) => other !== step && other.name === step.name);
  const cut = Math.min(cutAt(past, step), cutMax);
  const renewed = past.work.filter((one) =>
    one.started >= cut ? mayBeDone(run, one) : one === step && one.end?.status === "completed",
  );
  // Such a child may not have answered, or may still be cleaning up.
  const cancelled = past.work.filter(({ isChild, started, end }) => isChild && started < cut && !end);
  const effects = [
    !followsCancel(past, step) &&
      past.turns.slice(cut).some(({ type }) => type === "cancel") &&
      " That drops the run's cancellation.",
    renewed.length > 0 &&
      ` With it, completed work gets new idempotency keys, and takes effect again if the function reaches it: ${namesOf(renewed)}.`,
    run.status !== "blocked" &&
      cancelled.length > 0 &&
      ` Cancelled children may start over with new keys: ${namesOf(cancelled)}.`,
    shortened(restarts.map(({ reason }) => ` ${reason}`).join(""), 600),
  ].filter(Boolean);
  return `{ from: ${isShared ? step.number : `"${step.name}"`} }${effects.length > 0 ? "" : safeIf}.${effects.join("")}`;
}

/** The step whose failure has ended the run. Undefined if the function has failed by itself. */
function failedStep(
  steps: readonly PastStep[],
  turns: number,
  error: ErrorInfo | undefined,
): PastStep | undefined {
  const failed = steps
    .filter(({ end }) => end?.status === "failed")
    .sort((a, b) => a.end!.ended - b.end!.ended);
  const lastStart = steps.findLast(({ started }) => started < turns - 1)?.started ?? -1;
  const unanswered = failed.find(({ end }) => end!.ended > lastStart);
  if (unanswered) return unanswered;
  // The function has run other steps, and then thrown the step's error again.
  for (let cause: Partial<ErrorInfo> | undefined = error; cause; cause = cause.cause as ErrorInfo) {
    const { message = "" } = cause;
    const thrown = failed.findLast(({ name, end }) =>
      message.startsWith(end!.kind === "event" ? end!.error!.message : `Step "${name}" has failed: `),
    );
    if (thrown) return thrown;
  }
}

function unclear(
  run: RunState,
  past: Past,
  repeated: readonly PastStep[],
  mismatch: { readonly turn: number; readonly reason: string } | undefined,
  step: PastStep | undefined,
  restarts: readonly Restart[],
): Error {
  const names = namesOf(repeated);
  return new WorkflowUsageError(
    mismatch
      ? `${mismatch.reason} A retry would drop ${names} from the history. To do that, pass ${adviceFor(run, past, repeated[0]!, mismatch.turn, restarts)}`
      : `The run has started ${names} after its failure, which may have undone earlier steps. Pass the first step to repeat as from, or ${adviceFor(run, past, step ?? repeated[0]!, past.last, restarts, " if nothing was undone")}`,
  );
}

/** Replays the turns before `cut`, or up to the first one that does not match the code. */
async function replay(
  object: RunObject,
  workflow: Workflow,
  version: number,
  cut: number,
): Promise<{ execution: Execution; mismatch?: { turn: number; reason: string } }> {
  const execution = await executionOf(object, workflow, version);
  for await (const { value } of turnsOf(object)) {
    const turn = execution.turns;
    if (turn === cut) break;
    // Cleanup that was marked after the cancellation had stopped it runs only if the function gets the cancellation again.
    const isRefusal = value.cause.type === "cancel" && object.state.run!.cancellation?.hasRefused;
    const stopped = isRefusal && [...execution.open.values()].find(({ cleanup }) => cleanup === "marked");
    if (stopped)
      return { execution, mismatch: { turn, reason: `The cleanup "${stopped.name}" has not completed.` } };
    const reason = await execution.replay(value);
    if (reason !== undefined) return { execution, mismatch: { turn, reason } };
  }
  return { execution };
}

/** The events that the dropped turns have taken come first. An item's number keeps their order, and is before any time limit. */
function eventsAfter({ steps }: Past, cut: number, run: RunState): RunState["events"] {
  const taken = [...steps.values()].flatMap(({ name, end }) =>
    end?.kind === "event" && end.status === "completed" && end.ended >= cut
      ? [{ name, item: end.item, at: end.item }]
      : [],
  );
  const events = [...taken.sort((a, b) => a.item - b.item), ...(run.left?.events ?? run.events)];
  if (events.length > openStepsMax)
    throw new WorkflowUsageError(
      `The run would have to take ${events.length} events again, and the limit is ${openStepsMax}. Retry from a later step.`,
    );
  return events;
}

interface Plan {
  readonly past: Past;
  readonly cut: number;
  /** The function at the cut. */
  readonly execution: Execution;
  /** A step that has completed, and runs again with a new key. */
  readonly redone: PastStep | undefined;
  readonly childId: string | undefined;
  readonly isPlain: boolean;
}

function apply(object: RunObject, { recoveryMs }: Workflow, plan: Plan): void {
  const run = object.state.run!;
  const { past, cut, execution } = plan;
  const steps = new Steps(object, jobsOf(object), recoveryMs);
  const stillOpen = new Map(run.open.map((step) => [step.number, step]));
  for (const step of run.open)
    if (!execution.open.has(step.number))
      steps.stop(step, new WorkflowCancelledError("A retry has dropped this step."));
  steps.messages.withdrawReport();
  deleteDroppedJobs(run, plan);
  run.nextNumber = past.nextNumber;
  const unfinished = run.left?.steps ?? run.open;
  run.open = [...execution.open.values()].map(
    (command) => stillOpen.get(command.number) ?? reopen(run, command, plan, object.now),
  );
  for (const step of run.open) step.lostAttempts = undefined;
  addToStream(
    object,
    restartsOf(run, plan, new Set(unfinished.flatMap((step) => (step.batches ? step.number : [])))),
  );
  const first = past.turns[cut]?.item;
  if (first !== undefined)
    run.skipped = [...(run.skipped ?? []).filter(([from]) => from < first), [first, object.items.last]];
  run.retries = (run.retries ?? 0) + 1;
  run.digest = keyOf(run.digest, run.retries, cut, run.nextNumber);
  Object.assign(run, { status: "running", turns: cut, error: undefined, endedAt: undefined });
  Object.assign(run, { blockedAt: undefined, isParked: undefined });
  object.memory.delete(Execution);
}

/** The failed jobs of dropped steps can never continue. */
function deleteDroppedJobs(run: RunState, { past, cut }: Plan): void {
  for (const { started, end } of past.steps.values()) {
    if (started < cut || end?.status !== "failed" || !end.job || run.outbox.length >= openStepsMax) continue;
    if (!isBeingCancelled(run, end.alias))
      run.outbox.push({ kind: "cancel-task", step: end.alias, taskId: end.job.id });
  }
}

const isBeingCancelled = ({ outbox }: RunState, alias: number): boolean =>
  outbox.some(({ kind, step }) => kind === "cancel-task" && step === alias);

/** Tells readers which chunks no longer count. A step that goes on does that with its next attempt. */
function restartsOf({ open }: RunState, { past, cut }: Plan, writing: ReadonlySet<number>): Output[] {
  const restarts = [...past.steps.values()].flatMap(({ number, name, end }) => {
    const step = open.find((step) => step.number === number);
    const hasWritten = end ? end.hasWritten && end.ended >= cut : writing.has(number);
    return hasWritten && !step?.batches
      ? { step: name, stepNumber: number, attempt: (step?.attempts ?? 0) + 1 }
      : [];
  });
  return restarts.slice(-openStepsMax);
}

function reopen(
  run: RunState,
  command: Command,
  { past, redone, childId, isPlain }: Plan,
  now: number,
): OpenStep {
  const { number, kind } = command;
  const { end } = past.steps.get(number)!;
  const left = run.left?.steps.find((step) => step.number === number);
  const isRedone = number === redone?.number;
  const step = openStepOf(command, kind === "sleep" && !isRedone ? command.at : now);
  if (kind === "event") return step;
  const done = end?.status === "completed" ? end : run.unseen?.find(({ step }) => step === number);
  const report = done ? { item: done.item, at: done.item } : left?.report;
  const attempts = kind === "step" ? ((end ?? left)?.attempts ?? 1) : 0;
  if (report && !isRedone)
    return {
      ...step,
      attempts,
      report,
      taskId: end?.job?.id,
      state: kind === "step" ? "running" : "sent",
      batches: end?.hasWritten ? 1 : left?.batches,
    };
  step.alias = run.nextNumber!++;
  if (kind === "child" && isPlain && !end?.isUnstarted) step.isPlainRetry = true;
  if (isRedone) run.redone = { ...run.redone, [number]: step.alias };
  else if (kind === "child") step.restart = end?.child && end.child.id === childId ? "follow" : "retry";
  else if (kind === "task")
    step.continues = end && !isBeingCancelled(run, end.alias) ? end.job?.id : left?.continues;
  else if (attempts > 0) return { ...step, state: "backing-off", attempts, until: now };
  return step;
}
