// What a run stores. The state has only what is still open; each ended step is an item, which is written once.
import { createHash } from "node:crypto";
import type { ObjectContext } from "../definition.ts";
import type { EndedStep, ErrorInfo, RunStatus, StepKind } from "./types.ts";

/** How a function has ended. */
export type Ending = { readonly value: unknown } | { readonly thrown: unknown };

/** How a step has ended, in a form that can be stored. */
export interface Outcome {
  readonly value?: unknown;
  readonly error?: ErrorInfo | undefined;
}

/** A step of a run, for a child or a task that reports its outcome. */
export interface Address {
  readonly type: string;
  readonly id: string;
  readonly runKey: string;
  readonly step: number;
}

/** A step that the function has started, and that has not ended. */
export interface OpenStep {
  /** Steps are numbered from 0, in the order in which the function starts them. */
  readonly number: number;
  readonly kind: StepKind;
  readonly name: string;
  readonly childType?: string | undefined;
  attempts: number;
  /** Attempts that were lost with their node are not failures. */
  failures?: number;
  lostAttempts?: number | undefined;
  /** The attempt waits until it may run apart from other attempts that were lost repeatedly. */
  isQueued?: boolean | undefined;
  /** For a step with the option `cleanup`: whether its wait for other work has ended, and when that wait gives a warning. */
  isFree?: boolean;
  warnAt?: number | undefined;
  hasWarned?: boolean;
  /** The run waits only for the work to stop, up to `until`. */
  isStopping?: boolean;
  error?: ErrorInfo;
  /** The end of a sleep, of a backoff, or of a time limit. */
  until?: number | undefined;
  isBackingOff?: boolean | undefined;
  /** The child has started, or the task is stored. */
  isSent?: boolean;
  /** The start of the child or task has begun, and is not confirmed. Earlier releases do not store this. */
  mayBeSent?: boolean | undefined;
  taskId?: number | undefined;
  /** The outbox has had the cancellation of the child or task. */
  isCancelled?: boolean;
  /** The outcome of a child or a task, or the result of an attempt whose node no longer has the run. */
  report?: Arrival;
}

/** A step that can end now. `take` is called only for the step whose end the function gets next. */
export interface Ready {
  readonly step: OpenStep;
  readonly at: number;
  take(): Outcome | Promise<Outcome>;
}

/** An outcome that came from outside. It stays in an item until the function takes it. */
export interface Arrival {
  readonly item: number;
  readonly at: number;
}

/** A message that the run repeats until it has arrived. */
export type Notice =
  | { readonly kind: "cancel-child"; readonly step: number; readonly type: string }
  | { readonly kind: "cancel-task"; readonly step: number; readonly taskId: number }
  | { readonly kind: "report" };

export interface RunState {
  /** Differs from the key of an earlier run with the same id. */
  readonly key: string;
  readonly version: number;
  readonly startedAt: number;
  readonly parent?: Address | undefined;
  /** The number of the item with the input. The history follows it. */
  readonly inputItem: number;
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
  stopping?: readonly { readonly number: number; readonly until: number }[] | undefined;
  events: (Arrival & { readonly name: string })[];
  outbox: Notice[];
  cancellation?: { readonly reason: string; isDelivered: boolean };
}

/** What makes the function continue. */
export type Cause =
  | { readonly type: "start" }
  | { readonly type: "cancel"; readonly reason: string }
  | {
      readonly type: "end";
      readonly number: number;
      readonly value?: unknown;
      readonly step: EndedStep;
      /** The run winds down, and this step was only assumed to be cleanup. The steps after it are not, so that a retry loop ends. */
      readonly endsCleanup?: true | undefined;
    };

/** An entry of the history: a cause, and the steps that the function started in response. */
export interface Turn {
  readonly cause: Cause;
  readonly at: number;
  readonly started: readonly string[];
  /** The function has ended by now. Later turns are those of cleanup steps. */
  readonly hasEnded?: true | undefined;
}

export type HistoryItem = Turn | Outcome;
export type StoredRun = { run: RunState | null };
export type RunObject = ObjectContext<StoredRun, HistoryItem, RunStatus>;

export const isTurn = (item: HistoryItem): item is Turn => "cause" in item;
export const hasEnded = ({ status }: { status: RunStatus }): boolean =>
  status !== "running" && status !== "blocked";

export const jobKeyOf = (run: RunState, step: OpenStep): string => `${run.key} ${step.number}`;

export function addressOf({ type, name: id, state }: RunObject, step: number): Address {
  return { type, id, runKey: state.run!.key, step };
}

export function keyOf(...parts: readonly (string | number)[]): string {
  return createHash("sha256").update(JSON.stringify(parts)).digest("hex").slice(0, 32);
}
