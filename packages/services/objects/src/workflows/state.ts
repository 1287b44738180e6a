// What a run stores. The state has only what is still open; each ended step is an item, which is written once.
import { hash } from "node:crypto";
import { drawKey, type TraceContext } from "@coterie/service-kit/internal";
import type { ObjectContext } from "../definition.ts";
import type { EndedStep, ErrorInfo, RunStatus, StartOptions, StepKind } from "./types.ts";

/** How a function has ended. */
export type Ending = { readonly value: unknown } | { readonly thrown: unknown };

/** How a step has ended, in a form that can be stored. */
export interface Outcome {
  readonly value?: unknown;
  readonly error?: ErrorInfo | undefined;
}

/** The input of a new run, with the options of its start. */
export interface Start extends StartOptions {
  readonly value?: unknown;
  /** The value is the output of the workflow's schema. */
  readonly isChecked?: boolean;
  /** The parent wants to hear of a refused input, so that it can ask its own schema. */
  readonly hasSchema?: true;
  /** The schema in the starting process accepts the value. */
  readonly isAccepted?: boolean | undefined;
}

/** A step of a run, for a child or a task that reports its outcome. */
export interface Address {
  readonly type: string;
  readonly id: string;
  readonly runKey: string;
  readonly step: number;
}

export type StepState =
  /** No work has begun. A sleep or a wait for an event stays like this. */
  | "pending"
  /** The attempt waits until it may run apart from other attempts that were lost repeatedly. */
  | "quarantined"
  | "running"
  /** The next attempt is due at `until`. */
  | "backing-off"
  /** The start of the child or job has begun, and is not confirmed. A record may also have such a step as `pending`. */
  | "sending"
  /** The child has started, or the job is stored. */
  | "sent";

/** A step that the function has started, and that has not ended. */
export interface OpenStep {
  /** Steps are numbered from 0, in the order in which the function starts them. */
  readonly number: number;
  /** A step that a retry has opened again has a new number in messages, so that it ignores those from before. */
  alias?: number | undefined;
  /** After a retry, the child may exist. With `follow`, it was retried already. */
  restart?: "retry" | "follow";
  /** That retry had no `from`, so the child must not start over. */
  isPlainRetry?: true;
  readonly kind: StepKind;
  readonly name: string;
  readonly childType?: string | undefined;
  state: StepState;
  /** In any state, the run may wait only for the work to stop, up to `until`. With `cancelled`, the outbox has had the notice. */
  stop?: "asked" | "cancelled" | undefined;
  attempts: number;
  /** Attempts that were lost with their node are not failures. */
  failures?: number;
  lostAttempts?: number | undefined;
  /** An attempt has ended since the latest loss, so the next one is not quarantined. */
  hasSurvived?: boolean | undefined;
  /** For a step with the option `cleanup`: its wait for other work, which is `overdue` after the warning at `warnAt`. */
  cleanupWait?: "overdue" | "over" | undefined;
  warnAt?: number | undefined;
  /** The child or job is no cleanup, so a process without the code may cancel it. A stored step may lack this. */
  isStoppable?: true;
  error?: ErrorInfo;
  /** The end of a sleep, of a backoff, or of a time limit. */
  until?: number | undefined;
  /** Since when the run puts off the timeout of a child or job that may have ended in time. */
  unsureSince?: number | undefined;
  /** The unconfirmed start of the task reports to the queue of its type. Without this flag, it may report to the shared queue. */
  reportsByType?: boolean | undefined;
  taskId?: number | undefined;
  watch?: JobWatch;
  /** Why the step is listed as a problem. */
  stuck?: "unsent" | "failing" | "hanging" | undefined;
  /** After a retry: the failed job that the step continues, if it still exists. */
  continues?: number | undefined;
  /** An earlier try may have added the job, however the latest one ends. */
  wasInDoubt?: true | undefined;
  /** The outcome of a child or a task, or the result of an attempt whose node no longer has the run. */
  report?: Arrival | undefined;
  /** How many batches of chunks the latest attempt has written. */
  batches?: number | undefined;
}

/** What a run with a limit on concurrency knows of its job. */
export interface JobWatch {
  /** When the run asks the queue again. */
  readonly at: number;
  readonly pauseMs: number;
  /** The job waits for a retry `at` this time. `dueAt` is later if the run has delayed it. */
  readonly retry?: { readonly at: number; readonly dueAt: number } | undefined;
}

export type LeftStep = Pick<OpenStep, "number" | "continues" | "attempts" | "report" | "batches">;

/** A step that can end now. Only the step whose end the function gets next is read. */
export interface Ready {
  readonly step: OpenStep;
  readonly at: number;
  read(): Outcome | Promise<Outcome>;
  /** Called once the function has taken the outcome, or the run has stored a result for it. */
  take?(): void;
  /** The start of the child or job was refused. */
  readonly isRefused?: true;
}

/** An outcome that came from outside. It stays in an item until the function takes it. */
export interface Arrival {
  readonly item: number;
  readonly at: number;
}

/** A child or job that the run has cancelled, and that has not reported its end. */
export interface Stopping {
  readonly number: number;
  /** The step's own number, if `number` is an alias. */
  readonly step?: number | undefined;
  readonly until: number;
  /** A job that may be `running` holds back cleanup even after `until`. For one that is `gone`, only the report is missing. */
  job?: "running" | "gone" | undefined;
  hasWarned?: true;
}

/** Has either the job's id, or what is needed to find a job whose start is not confirmed. */
export interface JobCancellation {
  readonly kind: "cancel-task";
  readonly step: number;
  taskId?: number | undefined;
  readonly start?: Pick<OpenStep, "name" | "continues" | "reportsByType" | "wasInDoubt">;
}

/** A message that the run repeats until it has arrived. */
export type Notice =
  | { readonly kind: "cancel-child"; readonly step: number; readonly type: string; readonly id?: string }
  | JobCancellation
  | { readonly kind: "release"; readonly step: number; readonly at: number }
  /** `step` only tells the notices of a run apart. `error` replaces the run's own outcome. */
  | { readonly kind: "report" | "retried"; readonly step?: number; readonly error?: ErrorInfo | undefined };

export interface RunState {
  /** Differs from the key of an earlier run with the same id. */
  readonly key: string;
  readonly version: number;
  readonly startedAt: number;
  parent?: Address | undefined;
  readonly tags?: readonly string[] | undefined;
  /** The option `key` of the start. */
  readonly limitKey?: string | undefined;
  /** The number of the item with the input. The history follows it. */
  inputItem: number;
  /** The item with the input that a retry of the parent has brought. It is outdated if it precedes `inputItem`. */
  newInputItem?: number | undefined;
  status: RunStatus;
  endedAt?: number;
  blockedAt?: number | undefined;
  /** The run is blocked until `resume` or `cancel`, because too many attempts were lost. */
  isParked?: boolean | undefined;
  result?: unknown;
  error?: ErrorInfo | undefined;
  /** The number of turns in the history. */
  turns: number;
  /** A hash of the key and the history. It tells whether a function in memory has seen exactly this history. */
  digest: string;
  open: OpenStep[];
  /** Children and tasks that the function no longer waits for, and that have not reported their end. */
  stopping?: readonly Stopping[] | undefined;
  /** The outputs of jobs that have completed before their cancellation arrived, for a retry. */
  unseen?: readonly { readonly step: number; readonly item: number }[] | undefined;
  events: (Arrival & { readonly name: string })[];
  outbox: Notice[];
  /** With `hasRefused`, the run has failed because the cancellation has refused or stopped a call that may be cleanup. */
  cancellation?:
    | { readonly reason: string; isDelivered: boolean; hasWarned?: true; hasRefused?: true }
    | undefined;
  /** What was open when the run ended, for a retry. */
  left?: { readonly steps: readonly LeftStep[]; readonly events: RunState["events"] } | undefined;
  retries?: number;
  /** The ranges of items that retries have taken out of the history, in order. */
  skipped?: readonly (readonly [first: number, last: number])[] | undefined;
  /** The steps that had completed before a retry repeated them, each with the number that its key has now. */
  redone?: Readonly<Record<number, number>> | undefined;
  /** After a retry or a continuation, new steps have at least this number. */
  nextNumber?: number;
  /** The run was retried, and its parent does not wait for it again yet. */
  isRetriedAlone?: true | undefined;
  /** How many notices the run has had for its parent. */
  noticesToParent?: number;
  continuations?: number;
  continuedAt?: number;
  /** The schema has checked the input. A process without the workflow's code cannot do that. */
  isInputChecked?: boolean | undefined;
  /** See `Start`. A worker that refuses this input has another release, and blocks the run instead of failing it. */
  isInputAccepted?: boolean | undefined;
  /** The workflow's option, for processes without its code. A stored run may lack it. */
  keepMs?: number | undefined;
  /** The call of `onFailure` that has not succeeded yet. Without `until`, an attempt is running. */
  hook?:
    | { readonly key: string; readonly error: ErrorInfo; attempts: number; until?: number | undefined }
    | undefined;
  /** The slot of the workflow's limits that the run needs or has. */
  slot?: { readonly number: number; readonly at: number; status: "wanted" | "queued" | "held" } | undefined;
  /** How many slots the run has asked for. */
  slots?: number;
  /** The broadcasts up to this one are those of an earlier run with the same id. */
  readonly streamAfter?: number | undefined;
  /** The span of the run's start. */
  trace?: TraceContext;
}

/** What makes the function continue. */
export type Cause =
  | { readonly type: "start" }
  | { readonly type: "cancel"; readonly reason: string; readonly onlyCleanup?: true | undefined }
  | {
      readonly type: "end";
      readonly number: number;
      readonly value?: unknown;
      readonly step: EndedStep;
      readonly alias?: number | undefined;
      /** The run winds down, and this step was only assumed to be cleanup. The steps after it are not, so that a retry loop ends. */
      readonly endsCleanup?: true | undefined;
      /** The step has written to the run's stream. */
      readonly hasWritten?: true | undefined;
      /** The start of the child was refused, so a retry expects no record of it. */
      readonly isUnstarted?: true | undefined;
    };

/** An entry of the history: a cause, and the steps that the function started in response. */
export interface Turn {
  readonly cause: Cause;
  readonly at: number;
  readonly started: readonly string[];
  /** The number of the next step, if it does not follow the one before. */
  readonly firstNumber?: number | undefined;
  /** The function has ended by now. Later turns are those of cleanup steps. */
  readonly hasEnded?: true | undefined;
}

/** A part of the run's stream: the chunks of a step, the start of an attempt that replaces them, or a gap. A broadcast is a list of them. */
export type Output = {
  readonly step: string;
  readonly stepNumber: number;
  /** In the first output of a broadcast: tells it from a broadcast with the same number that a restore has lost. */
  readonly mark?: string;
} & ({ readonly chunks: readonly unknown[] } | { readonly attempt: number } | { readonly isGap: true });

/** How many batches of chunks an attempt has sent. */
export interface Written {
  readonly attempt: number;
  batches: number;
}

export type HistoryItem = Turn | Outcome;
export type StoredRun = { run: RunState | null };
export type RunObject = ObjectContext<StoredRun, HistoryItem, RunStatus>;
export type RunMethods = Record<string, (object: RunObject, ...args: never[]) => unknown>;

export const isTurn = (item: HistoryItem): item is Turn => "cause" in item;
export const hasEnded = ({ status }: { status: RunStatus }): boolean =>
  status !== "running" && status !== "blocked";

/** The number of the item with the input that the function gets. */
export const inputItemOf = (run: Pick<RunState, "inputItem" | "newInputItem">): number =>
  Math.max(run.inputItem, run.newInputItem ?? 0);

/** Whether the run is cancelled, and no worker has passed that on to this child or job yet. */
export const awaitsCancellation = (run: RunState, step: OpenStep): boolean =>
  run.cancellation?.isDelivered === false && step.isStoppable === true && !step.stop && !step.report;

/** Whether the start of a child or job has begun. */
export const mayBeSent = ({ state }: OpenStep): boolean => state === "sending" || state === "sent";

/** The number of a step in messages. */
export const aliasOf = (step: Pick<OpenStep, "number" | "alias">): number => step.alias ?? step.number;

export const jobKeyOf = (run: RunState, step: Pick<OpenStep, "number" | "alias">): string =>
  `${run.key} ${aliasOf(step)}`;

/** The idempotency key of a step, which is also the id of its child. */
export const stepKeyOf = (run: RunState, { number }: Pick<OpenStep, "number">): string =>
  keyOf(run.key, run.redone?.[number] ?? number);

export function addToStream(object: RunObject, outputs: readonly Output[]): void {
  if (outputs.length === 0) return;
  const mark = drawKey(object.objects.host.random).slice(0, 8);
  // The declared type of a run's broadcasts has only its status.
  object.broadcast(outputs.with(0, { ...outputs[0]!, mark }) as never);
}

/**
 * Call this when a step gets the result of an attempt. If that attempt was taken for lost, the stream may have the chunks of a later
 * one instead of its own.
 */
export function endStream(object: RunObject, step: OpenStep, { attempt, batches }: Written): void {
  if (attempt === step.attempts && batches === (step.batches ?? 0)) return;
  const about = { step: step.name, stepNumber: step.number };
  const outputs: Output[] = step.batches ? [{ ...about, attempt }] : [];
  if (batches > 0) outputs.push({ ...about, isGap: true });
  addToStream(object, outputs);
}

export const ticketOf = (run: RunState, slot: number): string => `${run.key}.${slot}`;

export function stepAt({ state: { run } }: RunObject, { runKey, step }: Address): OpenStep | undefined {
  return run?.key === runKey ? run.open.find((open) => aliasOf(open) === step) : undefined;
}

export function tellParent(run: RunState, kind: "report" | "retried", error?: ErrorInfo): void {
  if (run.parent === undefined) return;
  run.noticesToParent = (run.noticesToParent ?? 0) + 1;
  run.outbox.push({ kind, step: run.noticesToParent, error });
}

export function addressOf({ type, name: id, state }: RunObject, step: number): Address {
  return { type, id, runKey: state.run!.key, step };
}

export function keyOf(...parts: readonly (string | number)[]): string {
  return hash("sha256", JSON.stringify(parts), "hex").slice(0, 32);
}

/** What a run that ends now keeps for a retry. */
export function leftOf(run: RunState): RunState["left"] {
  const steps = run.open.map(({ number, continues, state, attempts, report, batches }) => ({
    number,
    continues: state === "sending" ? undefined : continues,
    attempts,
    report,
    batches,
  }));
  return { steps, events: run.events };
}
