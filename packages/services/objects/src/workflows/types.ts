import type { ErrorInfo as CauseInfo, NoFaults, Storable } from "@coterie/node-kit";
import type { StandardSchema } from "@coterie/service-kit/internal";
import type { Objects } from "../definition.ts";

/** What `run.step` passes to its work. A release may add members. */
export interface WorkflowStep {
  /** The number of the attempt, starting at 1. */
  readonly attempt: number;
  /** Aborted when the attempt times out, the run is cancelled or ends, or this node cannot wait for it any longer. */
  readonly signal: AbortSignal;
  /** Calls objects and other runs. Pass `{ id: idempotencyKey }`, so that a repeated attempt does not repeat the call. */
  readonly objects: Objects;
  /**
   * Pass this to other systems, so that they can ignore a repeated request. It is the same in all attempts, also after the retry
   * of a failed run or a restore. No other step has it, in any cluster.
   */
  readonly idempotencyKey: string;
  /** Adds a chunk to the run's stream, for `runs.stream`. Await the promise to wait while chunks are written faster than stored. */
  write(chunk: unknown): Promise<void>;
  /** Ends this attempt by throwing. The step runs again after these milliseconds, or at this time. That uses up no retry. */
  postpone(due: number | Date): never;
}

export interface StepOptions {
  /** The number of failed attempts after which the step fails. Default: 4. */
  readonly attemptsMax?: number;
  /** The delay before the first retry. It doubles with each retry. Default: 1,000. */
  readonly backoffMs?: number;
  /** The longest delay before a retry. Default: an hour. */
  readonly backoffMsMax?: number;
  /** Chooses the delay after a failure, as for a job. `Infinity` fails the step. Default: none, so the back-off applies. */
  readonly retryAfterMs?:
    | ((error: unknown, step: { readonly attempt: number; readonly failures: number }) => number | undefined)
    | null;
  /** The largest share by which each of these delays is shortened at random, from 0 to 1. Default: 0. */
  readonly jitter?: number;
  /** The time limit of one attempt. Default: ten minutes. */
  readonly holdMsMax?: number;
  /**
   * Marks a step that undoes other steps. It starts once the other steps have ended, also after a cancellation. `cancel` and the
   * end of the run wait for it. By default, a cancellation fails the run if it stops a step that directly follows a failure.
   */
  readonly cleanup?: boolean;
}

export interface WaitOptions {
  /** A time that has passed counts as 0. Default: no limit. */
  readonly timeoutMs?: number;
  /** Cancels the wait, which then throws the signal's reason. Only the workflow's function may abort this signal. */
  readonly signal?: AbortSignal;
  /** Marks a part of the cleanup. It may start after a cancellation, and `cancel` and the end of the run wait for it. Default: false. */
  readonly cleanup?: boolean;
}

/** The options of a child or a job. */
export interface ChildOptions extends WaitOptions {
  /** Marks work that undoes other steps, as for a step. Default: false. */
  readonly cleanup?: boolean;
}

/** The options of a child or a job, with those of its start. */
export interface ChildStartOptions extends ChildOptions, StartOptions {}

/** Options of `run.task`. */
export interface TaskStepOptions extends ChildStartOptions {
  /** Jobs with a higher priority start first. Default: that of the job's definition, or 0. */
  readonly priority?: number;
}

/** The part of a result of `defineTask` that workflows use. */
export interface TaskLike<Input = unknown, Output = unknown> {
  readonly name: string;
  readonly types?: { readonly input: Input; readonly output: Output };
  with(input: never, options?: never): object;
}

/** The part of a result of `defineWorkflow` that exists only for the compiler. */
export interface WorkflowLike<Input = unknown, Result = unknown> {
  readonly signature?: { readonly input: Input; readonly result: Result };
}

/** The arguments for an input, which may be left out if it can be undefined. */
export type InputArguments<Input, Options> = undefined extends Input
  ? [input?: Input, options?: Options]
  : [input: Input, options?: Options];

/** The events of a workflow that does not declare them. */
// biome-ignore lint/suspicious/noExplicitAny: only with this type does every run fit `WorkflowRun`.
export type AnyEvents = any;

/** What `defineWorkflow` passes to a workflow's function, which may await only the promises of these calls. A release may add members. */
export interface WorkflowRun<Input = never, Events = AnyEvents> {
  readonly id: string;
  /** The wall clock at the start of the run, or when its latest step ended. It is the same in every replay. */
  readonly now: number;
  readonly isCancelled: boolean;
  sleep(name: string, durationMs: number, options?: Pick<WaitOptions, "signal" | "cleanup">): Promise<void>;
  /** Resolves with the value of the oldest event with this name that the run has not got yet. Throws `EventTimeoutError`. */
  waitForEvent<Value = unknown, Name extends keyof Events & string = keyof Events & string>(
    name: Name,
    options?: WaitOptions,
  ): Promise<unknown extends Events ? Value : Events[Name]>;
  /** Runs `work` at least once, and records one output. Throws `StepFailedError` after the last retry. */
  step<Result, Check = NoFaults>(
    name: string,
    work: ((step: WorkflowStep) => Result | Promise<Result>) & Storable<Awaited<Result>, Check, unknown>,
    options?: StepOptions,
  ): Promise<Result>;
  /** Runs a workflow whose definition this process has registered, and resolves with its output. Throws `StepFailedError`. */
  child<ChildInput, Result>(
    name: string,
    workflow: WorkflowLike<ChildInput, Result>,
    ...args: NoInfer<InputArguments<ChildInput, ChildStartOptions>>
  ): Promise<Result>;
  /** Runs the workflow that is registered as `type`, and resolves with its output. Throws `StepFailedError`. */
  child<Result = unknown, ChildInput = unknown, Check = NoFaults>(
    name: string,
    type: string,
    input?: Storable<ChildInput, Check>,
    options?: ChildStartOptions,
  ): Promise<Result>;
  /** Adds a job of `@coterie/tasks`, and resolves with its output. Requires `connectTasks`. Throws `StepFailedError`. */
  task<TaskInput, Output>(
    task: TaskLike<TaskInput, Output>,
    ...args: NoInfer<InputArguments<TaskInput, TaskStepOptions>>
  ): Promise<Output>;
  task<Result = unknown, TaskInput = unknown, Check = NoFaults>(
    name: string,
    input?: Storable<TaskInput, Check>,
    options?: TaskStepOptions,
  ): Promise<Result>;
  /**
   * Ends the function, drops the history, and calls the latest version of the function with this input. The run keeps its id and
   * the events that it has not taken. Return the promise, which never settles.
   */
  continueAsNew(...input: undefined extends Input ? [input?: Input] : [input: Input]): Promise<never>;
}

export type WorkflowFunction<Input, Result, Events = AnyEvents> = (
  run: WorkflowRun<NoInfer<Input>, Events>,
  input: Input,
) => Promise<Result>;

export interface StartOptions {
  /** For `runs.search`: at most 10 tags of 100 characters. */
  readonly tags?: readonly string[] | undefined;
  /** Runs with the same key, such as those of one tenant, share the limits of a key. */
  readonly key?: string | undefined;
}

export interface RetryOptions {
  /** The first step to run again: its name if no other step has it, or its number. Default: the step that has failed. */
  readonly from?: string | number | undefined;
  /** The version of the function that continues the run. Default: the run's own. */
  readonly version?: number | undefined;
}

export interface WorkflowOptions {
  /** The version of `run`, a whole number. New runs take it. Default: 1. */
  readonly version?: number;
  /** The functions of earlier versions, by version, for the runs that started with them. */
  // biome-ignore lint/suspicious/noExplicitAny: each version has its own input.
  readonly earlier?: Readonly<Record<number, (run: WorkflowRun<any>, input: never) => Promise<unknown>>>;
  /** How long a run is kept after its end. Default: seven days, but a failed run stays until it is retried. */
  readonly keepMs?: number;
  /** While a step runs, an alarm checks this often that the step's node is alive. Each check is a write. Default: 2,000. */
  readonly recoveryMs?: number;
  /** The most steps of one run, including sleeps, waits, children and jobs. Default: 10,000. */
  readonly stepsMax?: number;
}

/** What `onFailure` gets. Its `idempotencyKey` is the same in all attempts for one failure. */
export interface RunFailure<Input = unknown> extends Omit<WorkflowStep, "write" | "postpone"> {
  /** The id of the run. */
  readonly id: string;
  readonly input: Input;
  readonly error: ErrorInfo;
}

/** All options of `defineWorkflow`. Callers pass `Given`, and the function gets `Input`. */
export interface WorkflowSettings<Input = unknown, Given = Input> extends WorkflowOptions {
  /** Checks the input of each start. The function gets the schema's output. */
  readonly input?: StandardSchema<Given, Input> | undefined;
  /** Is called at least once after a run has failed, and again if it throws. */
  readonly onFailure?: ((failure: RunFailure<NoInfer<Input>>) => unknown) | undefined;
  /** @deprecated Has no effect: only calls with `cleanup: true` start after a cancellation. */
  readonly afterCancel?: "cleanup" | undefined;
  /** How many runs may execute steps or jobs at a time, in the whole cluster. Default: no limit. */
  readonly concurrencyMax?: number | undefined;
  /** How often runs may begin or resume their work within `rateWindowMs`. Default: no limit. */
  readonly rateMax?: number | undefined;
  /** Default: 1,000. */
  readonly rateWindowMs?: number | undefined;
  /** Like `concurrencyMax`, for the runs with one key. Default: no limit. */
  readonly keyConcurrencyMax?: number | undefined;
  /** Like `rateMax`, for the runs with one key. Default: no limit. */
  readonly keyRateMax?: number | undefined;
  /** Default: 1,000. */
  readonly keyRateWindowMs?: number | undefined;
}

export type StepKind = "step" | "sleep" | "event" | "child" | "task";
/** A run is `blocked` while the code does not match its history or has a refused option, or while it is parked after too many lost attempts. */
export type RunStatus = "running" | "blocked" | "completed" | "failed" | "cancelled";

/** What is kept of a thrown error: its name, message, code, stack and causes. */
export interface ErrorInfo extends CauseInfo {
  readonly code?: string | undefined;
}

export interface StepInfo {
  readonly name: string;
  readonly kind: StepKind;
  /** How often the work was started. It is 0 for other kinds than `step`. */
  readonly attempts: number;
  /** How many of the attempts were lost with their node. Undefined if none was. */
  readonly lostAttempts?: number | undefined;
  /** The error of the latest attempt that has failed. */
  readonly error?: ErrorInfo | undefined;
  /** The job of `run.task`, once it is added. */
  readonly job?: { readonly name: string; readonly id: number } | undefined;
  /** The run of a child. */
  readonly child?: { readonly type: string; readonly id: string } | undefined;
}

export interface EndedStep extends StepInfo {
  readonly status: "completed" | "failed";
  readonly endedAt: number;
}

export interface WaitingStep extends StepInfo {
  /** When the sleep ends, the next attempt starts, or the time limit is reached. */
  readonly until?: number | undefined;
}

export interface RunSummary {
  readonly id: string;
  readonly status: RunStatus;
  readonly version: number;
  readonly startedAt: number;
  readonly endedAt?: number | undefined;
  /** Why the run is blocked, has failed or was cancelled. */
  readonly error?: ErrorInfo | undefined;
  /** The options of the start. Undefined if they were not given. */
  readonly tags?: readonly string[] | undefined;
  readonly key?: string | undefined;
  /** The id of the run's OpenTelemetry trace, if it has one. */
  readonly traceId?: string | undefined;
}

/** All that the cluster knows about a run. */
export interface RunRecord<Output = unknown> extends RunSummary {
  /** What the workflow's function has returned, once the run has completed. */
  readonly output: Output | undefined;
  /** Up to 50 of the latest steps, in the order in which they ended. */
  readonly steps: readonly EndedStep[];
  /** Pass it as `before` to get earlier steps. Undefined at the start of the history. */
  readonly before?: number | undefined;
  /** The first 50 steps that have not ended. */
  readonly waitingFor: readonly WaitingStep[];
  /** The names of the events that the run has not taken yet. */
  readonly events: readonly string[];
  /** True while the run waits because of the workflow's limits. Otherwise undefined. */
  readonly isQueued?: true | undefined;
  /** How often the run was retried. Undefined if it was not. */
  readonly retries?: number | undefined;
  /** How often the run has continued as a new one. Undefined if it has not. */
  readonly continuations?: number | undefined;
}
