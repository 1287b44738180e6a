import { setMaxListeners } from "node:events";
import { chooseOptions, OptionError, refuseUnknown } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { accessors } from "../../core/accessors.ts";
import { copy } from "../../core/values/json.ts";
import {
  EventTimeoutError,
  StepFailedError,
  WorkflowCancelledError,
  WorkflowChangedError,
  WorkflowUsageError,
} from "../errors.ts";
import {
  after,
  checkName,
  childTable,
  durationMsMax,
  infoOf,
  labelsOf,
  openStepsMax,
  shortened,
  stepTable,
  storable,
  taskTable,
  waitTable,
} from "../limits.ts";
import type { Cause, Ending, OpenStep, Turn } from "../state.ts";
import { type ChosenStep, chooseStepOptions, stepHints } from "../step-options.ts";
import type {
  ChildStartOptions,
  ErrorInfo,
  StartOptions,
  TaskLike,
  TaskStepOptions,
  WaitOptions,
  WorkflowFunction,
  WorkflowLike,
  WorkflowRun,
  WorkflowStep,
} from "../types.ts";
import { microtasksDone, rejectQuietly } from "./microtasks.ts";
import { StepPromise } from "./step-promise.ts";

type Request = {
  readonly name: string;
  readonly waitMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Whether the step has the option `cleanup`, or counts as cleanup because it directly follows a failure or a cancellation. */
  readonly cleanup?: "marked" | "assumed" | undefined;
} & (
  | {
      readonly kind: "step";
      readonly work: (step: WorkflowStep) => unknown;
      readonly runInput: () => unknown;
      readonly onKeyRead: () => void;
      options: ChosenStep;
    }
  | { readonly kind: "sleep" | "event" }
  | { readonly kind: "child"; readonly type: string; readonly input: unknown; readonly labels: StartOptions }
  | {
      readonly kind: "task";
      readonly input: unknown;
      readonly labels: StartOptions;
      readonly definition: TaskLike | undefined;
    }
);

/** A step that the function has started. Its work and its input are not stored: a replay provides them again. */
export type Command = Request & {
  readonly number: number;
  /** The wall clock of the turn that has started the step. */
  readonly at: number;
  /** The function has started the step directly after a failure or a cancellation. */
  readonly followsFailure: boolean;
  /** The work may be an unmarked compensation, so a cancellation that stops it fails the run. */
  readonly mayUndo: boolean;
  readonly promise: StepPromise;
  resolve(value: never): void;
  reject(error: unknown): void;
};

export interface ExecutionOptions {
  readonly id: string;
  readonly run: WorkflowFunction<never, unknown>;
  readonly input: unknown;
  readonly stepsMax: number;
  /** The definitions of this process, by type. */
  readonly definitions: Readonly<Record<string, unknown>>;
  readonly clock: Clock;
  readonly warn: (text: string) => void;
}

/** For each function, the steps whose work has read `key` in this process. Only other code can run them. */
const keyReaders: WeakMap<object, Set<string>> = new WeakMap();

const mistakeOf = (text: string): WorkflowChangedError =>
  new WorkflowChangedError(
    `${text} The run goes on once the corrected code is deployed, as the same version.`,
  );

/** How the history identifies a step. */
export const labelOf = (command: Request): string =>
  `${command.kind} "${command.name}"${command.kind === "child" ? ` of ${command.type}` : ""}`;

/** A label or a kind as messages show it. Histories call a job "task". */
export const spoken = (label: string): string => label.replace(/^task\b/, "job");

/** What the state has of a step that starts now. */
export function openStepOf(command: Command, now: number): OpenStep {
  const { number, kind, name, waitMs } = command;
  const childType = command.kind === "child" ? command.type : undefined;
  const step: OpenStep = {
    number,
    kind,
    name,
    childType,
    state: "pending",
    attempts: 0,
    until: after(now, waitMs),
  };
  if ((kind === "child" || kind === "task") && !command.cleanup) step.isStoppable = true;
  return step;
}

/**
 * One call of a workflow's function. It gets one cause at a time, and runs until it waits again. So the same causes in the same
 * order always lead to the same steps, and to the same winner of a race.
 */
export class Execution {
  readonly open: Map<number, Command> = new Map();
  turns = 0;
  ending: Ending | undefined;
  /** Set if the function has ended by `continueAsNew`. */
  next: { readonly input: unknown } | undefined;
  /** Set if the function has passed an unknown option. Its latest turn must not be stored, and it can get no further one. */
  mistake: WorkflowChangedError | undefined;
  /** The first call that a cancellation has refused. */
  refusedCall: string | undefined;
  /** The first work that a cancellation has stopped, although it may have been a compensation. */
  stoppedCall: string | undefined;
  /** The number of the next step. */
  nextNumber = 0;
  readonly #options: ExecutionOptions;
  /** The steps of the current turn. Undefined between turns. */
  #started: Command[] | undefined;
  #count = 0;
  #now = 0;
  #isCancelled = false;
  #isAfterFailure = false;
  /** The name of the step that has ended in this turn. */
  #endedName: string | undefined;
  /** That step was assumed cleanup, and has completed while the run was winding down. */
  #isAfterCleanup = false;
  /** Set once only cleanup may start. */
  #refusal: WorkflowCancelledError | undefined;
  #refused = 0;
  /** Each rejects a call that was aborted or refused in this turn. */
  readonly #aborted: (() => void)[] = [];
  /** The steps that have failed before the function awaited them. */
  readonly #unnoticed: { readonly command: Command; readonly error: StepFailedError }[] = [];
  /** The steps of the turn in which the function has ended. */
  #lastStarted: readonly Command[] = [];

  constructor(options: ExecutionOptions) {
    this.#options = options;
  }

  /** Returns the steps that the function has started. */
  async turn(cause: Cause, at: number): Promise<Command[]> {
    const started: Command[] = [];
    this.#started = started;
    if (this.ending === undefined) this.#lastStarted = started;
    this.#now = at;
    const { clock } = this.#options;
    const isFailure = cause.type === "cancel" || (cause.type === "end" && cause.step.status === "failed");
    this.#isAfterFailure = isFailure && !("endsCleanup" in cause && cause.endsCleanup);
    this.#endedName = cause.type === "end" ? cause.step.name : undefined;
    this.#isAfterCleanup =
      cause.type === "end" &&
      !!cause.endsCleanup &&
      !isFailure &&
      this.open.get(cause.number)?.cleanup === "assumed";
    if (isFailure) {
      const known = this.#unnoticed.length;
      await rejectQuietly(clock, () => this.#deliver(cause));
      // That has attached a handler which is not the function's.
      for (const { command } of this.#unnoticed.slice(known)) command.promise.isAwaited = false;
    } else {
      this.#deliver(cause);
      await microtasksDone(clock);
    }
    while (this.#aborted.length > 0)
      await rejectQuietly(clock, () => {
        for (const reject of this.#aborted.splice(0)) reject();
      });
    this.#started = undefined;
    this.turns++;
    return started;
  }

  /** Set if an open step cannot run, because its work reads `key`. */
  get keyMistake(): WorkflowChangedError | undefined {
    const names = keyReaders.get(this.#options.run);
    const step =
      names && [...this.open.values()].find(({ kind, name }) => kind === "step" && names.has(name));
    return (
      step &&
      mistakeOf(`The work of step "${step.name}" reads key. Use idempotencyKey, which has that value.`)
    );
  }

  /**
   * For a function that has returned: the work that it has not awaited, and that has failed or not ended. An older step with a
   * handler may have lost a race. But one of the last turn never starts, whatever has attached that handler.
   */
  missingAwait(): WorkflowUsageError | undefined {
    const failed = this.#unnoticed.filter(({ command }) => !command.promise.isAwaited);
    const open = [...this.open.values()].filter(
      (command) =>
        command.kind !== "sleep" &&
        command.kind !== "event" &&
        (!command.promise.isAwaited || this.#lastStarted.includes(command)),
    );
    const labels = [...failed.map(({ command }) => command), ...open].map(labelOf).map(spoken);
    if (labels.length === 0) return undefined;
    return new WorkflowUsageError(
      `The function has returned without awaiting ${shortened(labels.join(", "), 500)}. Add the missing await, and call retry.`,
      failed[0] && { cause: failed[0].error },
    );
  }

  /** Describes the difference if the function does not do what the history has. Throws `mistake`. */
  async replay({ cause, at, started: recorded, firstNumber, hasEnded }: Turn): Promise<string | undefined> {
    const first = firstNumber ?? this.nextNumber;
    this.nextNumber = first;
    const started = (await this.turn(cause, at)).map(labelOf);
    if (this.mistake) throw this.mistake;
    let same = 0;
    while (same < recorded.length && recorded[same] === started[same]) same++;
    if (same === recorded.length && same === started.length && (hasEnded || this.ending === undefined))
      return;
    let code = started[same] === undefined ? "starts no step" : `starts ${spoken(started[same]!)}`;
    if (started[same] === undefined && this.ending !== undefined)
      code =
        "value" in this.ending ? "returns" : `throws "${shortened(infoOf(this.ending.thrown).message, 200)}"`;
    const waiting = [...this.open.values()].find(({ number }) => number < first + same);
    const history =
      recorded[same] ?? (waiting ? `a wait for ${spoken(labelOf(waiting))}` : "no further step");
    const place = cause.type === "end" ? `After "${cause.step.name}"` : `At the ${cause.type}`;
    return `${place}, the history has ${spoken(history)}, but the code ${code}.`;
  }

  #deliver(cause: Cause): void {
    if (cause.type === "start") {
      const { run, input } = this.#options;
      (async () => run(this.#createRun(), copy(input) as never))().then(
        (value) => (this.ending ??= { value }),
        (thrown) => (this.ending ??= { thrown }),
      );
    } else if (cause.type === "cancel") {
      this.#isCancelled = true;
      if (cause.onlyCleanup) {
        this.#refusal = new WorkflowCancelledError(cause.reason);
        const stopped = [...this.open.values()].find(({ mayUndo }) => mayUndo);
        this.stoppedCall = stopped && spoken(labelOf(stopped));
      }
      for (const command of this.open.values()) command.reject(new WorkflowCancelledError(cause.reason));
      this.open.clear();
    } else {
      const command = this.open.get(cause.number);
      // The code may cancel a wait that it did not cancel when the history was written.
      if (command === undefined) return;
      const { status, kind, name, error } = cause.step;
      this.open.delete(cause.number);
      if (status === "completed") command.resolve(copy(cause.value) as never);
      else if (kind === "event") command.reject(new EventTimeoutError(error!.message));
      else this.#fail(command, new StepFailedError(name, copy(error) as ErrorInfo));
    }
  }

  #fail(command: Command, error: StepFailedError): void {
    if (!command.promise.isAwaited) this.#unnoticed.push({ command, error });
    command.reject(error);
  }

  static readonly #withLiveFields = accessors<Execution, Pick<WorkflowRun, "now" | "isCancelled">>({
    now: (execution) => execution.#now,
    isCancelled: (execution) => execution.#isCancelled,
  });

  #createRun(): WorkflowRun<never> {
    return Execution.#withLiveFields<Omit<WorkflowRun<never>, "now" | "isCancelled">>(this, {
      id: this.#options.id,
      step: (name, work, options) => {
        if (typeof work !== "function")
          throw new OptionError('step takes a name and a function: step("charge", () => charge(order)).');
        if (this.#hasUnknown("step", name, options, stepTable, stepHints)) return never();
        const chosen = chooseStepOptions(options);
        const isAssumed = options?.cleanup === undefined && this.#isAfterFailure;
        const cleanup = chosen.cleanup ? "marked" : isAssumed ? "assumed" : undefined;
        const runInput = (): unknown => copy(this.#options.input);
        const { run } = this.#options;
        const onKeyRead = (): void => void keyReaders.set(run, (keyReaders.get(run) ?? new Set()).add(name));
        return this.#start({ kind: "step", name, work, runInput, onKeyRead, options: chosen, cleanup });
      },
      sleep: (name, waitMs, options = {}) => {
        if (typeof waitMs !== "number" || !(waitMs <= durationMsMax))
          throw new OptionError(
            'sleep takes a name and milliseconds, at most 100 years: sleep("pause", 500).',
          );
        if (this.#hasUnknown("sleep", name, options, ["signal", "cleanup"])) return never();
        return this.#start({ kind: "sleep", name, ...waitOf("sleep", options), waitMs: Math.max(0, waitMs) });
      },
      waitForEvent: (name, options = {}) =>
        this.#hasUnknown("waitForEvent", name, options, waitTable)
          ? never()
          : this.#start({ kind: "event", name, ...waitOf("waitForEvent", options) }),
      child: (
        name: string,
        workflow: string | WorkflowLike,
        given?: unknown,
        options: ChildStartOptions = {},
      ) => {
        if (this.#hasUnknown("child", name, options, childTable)) return never();
        const type = typeof workflow === "object" ? this.#typeOf(name, workflow) : workflow;
        checkName(type, "The type of a child");
        checkName(name + type, "The name of a child, together with its type,");
        const input = storable(given, `The input of child "${name}"`);
        return this.#start({ kind: "child", name, type, input, ...childOf("child", options) });
      },
      task: (task: string | TaskLike, given?: unknown, options: TaskStepOptions = {}) => {
        const definition = typeof (task as TaskLike)?.with === "function" ? (task as TaskLike) : undefined;
        const name = definition?.name ?? (task as string);
        if (this.#hasUnknown("task", name, options, taskTable)) return never();
        const input = storable(given, `The input of job "${name}"`);
        return this.#start({ kind: "task", name, input, definition, ...taskOf(options) });
      },
      continueAsNew: (...[given]) => {
        this.#demandTurn("continueAsNew");
        if (this.ending === undefined) this.next = { input: storable(given, "The input of the next run") };
        this.ending ??= { value: undefined };
        return never();
      },
    });
  }

  /** The function must not see this error. It would take it for a failure, and undo its work. */
  #hasUnknown(
    call: string,
    name: string,
    options: object | undefined,
    known: object,
    hints?: ReadonlyMap<string, string>,
  ): boolean {
    try {
      refuseUnknown(`run.${call}`, options, known, OptionError, hints);
      return false;
    } catch (error) {
      this.#demandTurn(name);
      this.mistake ??= mistakeOf(`At "${shortened(String(name), 120)}", ${(error as Error).message}`);
      return true;
    }
  }

  #typeOf(name: string, workflow: WorkflowLike): string {
    const { definitions } = this.#options;
    const types = Object.keys(definitions).filter((type) => definitions[type] === workflow);
    if (types.length === 1) return types[0]!;
    throw new OptionError(
      `The workflow of child "${name}" must be registered in this process under one name. Otherwise, pass the name of its type.`,
    );
  }

  #demandTurn(name: string): void {
    if (this.#started === undefined)
      throw new WorkflowUsageError(
        `"${name}" was started inside a step, or after awaiting something that is not a step. Start steps only in the workflow's function, and move all other waiting into steps.`,
      );
  }

  #start(request: Request): Promise<never> {
    const { stepsMax } = this.#options;
    const { name } = request;
    checkName(name, "The name of a step");
    this.#demandTurn(name);
    if (this.#refusal && request.cleanup !== "marked") {
      this.refusedCall ??= spoken(labelOf(request));
      return this.#refuse(this.#refusal);
    }
    // A run that has reached the limit can still undo its work.
    if (this.#count >= stepsMax + (request.cleanup === "marked" ? openStepsMax : 0))
      throw new WorkflowUsageError(
        `"${name}" exceeds the limit of ${stepsMax} steps in a run. Raise stepsMax, or use continueAsNew or child workflows.`,
      );
    if (this.open.size >= openStepsMax)
      throw new WorkflowUsageError(
        `"${name}" exceeds the limit of ${openStepsMax} steps at a time. Start the steps in batches.`,
      );
    const { promise, resolve, reject } = withResolvers();
    const command = {
      ...request,
      number: this.nextNumber++,
      at: this.#now,
      followsFailure: this.#isAfterFailure,
      mayUndo: this.#mayUndo(request),
      promise,
      resolve,
      reject,
    };
    this.open.set(command.number, command);
    this.#count++;
    this.#started!.push(command);
    if (request.signal) this.#watch(command, request.signal);
    // The function may await this promise only after other steps.
    promise.catch(() => {});
    promise.isAwaited = false;
    return promise;
  }

  /** A step with the name of the failed one is the next round of a loop. */
  #mayUndo({ kind, name, cleanup }: Request): boolean {
    if (cleanup === "assumed") return name !== this.#endedName;
    return this.#isAfterCleanup && kind !== "sleep" && kind !== "event";
  }

  /** A loop that catches each error may still reach its cleanup. An endless one ends the run. */
  #refuse(thrown: Error): Promise<never> {
    const { promise, reject } = withResolvers();
    promise.catch(() => {});
    if (++this.#refused > this.#options.stepsMax) this.ending ??= { thrown };
    else this.#aborted.push(() => reject(thrown));
    return promise;
  }

  #watch(command: Command, signal: AbortSignal): void {
    const onAbort = (): void => {
      if (this.#started === undefined)
        this.#options.warn(
          `the signal of ${spoken(labelOf(command))} was aborted outside the workflow's function, and is ignored. A replay could not repeat that. Use timeoutMs, an event or cancel instead.`,
        );
      else if (this.open.delete(command.number)) this.#aborted.push(() => command.reject(signal.reason));
    };
    if (signal.aborted) return onAbort();
    const ignore = (): void => signal.removeEventListener("abort", onAbort);
    // One signal may cancel hundreds of waits.
    setMaxListeners(0, signal);
    signal.addEventListener("abort", onAbort);
    command.promise.then(ignore, ignore);
  }
}

/** Throws `OptionError`. */
function waitOf(call: string, options: WaitOptions): Pick<Request, "waitMs" | "signal" | "cleanup"> {
  const { timeoutMs, signal, cleanup } = chooseOptions(call, options, waitTable);
  return {
    waitMs: Math.max(0, timeoutMs),
    signal: signal ?? undefined,
    cleanup: cleanup ? "marked" : undefined,
  };
}

/** Throws `OptionError`. */
function childOf(
  call: string,
  options: ChildStartOptions,
): ReturnType<typeof waitOf> & { labels: StartOptions } {
  const { timeoutMs, signal, cleanup, ...labels } = chooseOptions(call, options, childTable);
  return {
    waitMs: Math.max(0, timeoutMs),
    signal: signal ?? undefined,
    cleanup: cleanup ? "marked" : undefined,
    labels: labelsOf(labels),
  };
}

/** Throws `OptionError`. */
function taskOf(options: TaskStepOptions): ReturnType<typeof childOf> {
  const { priority, ...others } = chooseOptions("task", options, taskTable);
  const request = childOf("task", others as ChildStartOptions);
  // The default would replace the priority of the job's definition.
  if (options?.priority !== undefined) Object.assign(request.labels, { priority });
  return request;
}

const never = (): Promise<never> => new Promise(() => {});

function withResolvers(): Pick<Command, "promise" | "resolve" | "reject"> {
  let settlers!: Pick<Command, "resolve" | "reject">;
  const promise = new StepPromise((resolve, reject) => (settlers = { resolve, reject }));
  return { promise, ...settlers };
}
