import { type Host, isDate, StoppedError, withoutContext } from "@coterie/node-kit";
import { beginWork, type HandlerCall, handlerSignal } from "@coterie/node-kit/internal";
import { OptionError } from "@coterie/options";
import { type Delivery, DeliveryCancelledError, reasonOf } from "@coterie/queue";
import type { HeldMessage } from "@coterie/queue/internal";
import { InvalidInputError, retryDelayOf, type Span, validateInput } from "@coterie/service-kit/internal";
import { type ChildResult, childResultOf } from "../adding/flows.ts";
import { type AnyTaskDefinition, isDefinition, nameOf } from "../definition.ts";
import { TaskFailedError, TaskPostponedError } from "../errors.ts";
import { RefusedInputs } from "../retries/refused-inputs.ts";
import { awaitsProgress, type TaskMessage } from "../stored-tasks.ts";
import { startProcess } from "../task-spans.ts";
import { AttemptCall } from "./attempt-call.ts";
import { AttemptReports } from "./attempt-reports.ts";
import { refuseLostOutput } from "./lost-outputs.ts";

/** A job, as the library passes it to a handler. A release may add members. */
export interface TaskContext<Input = unknown> {
  readonly input: Input;
  /** The job's id, which is the same for every attempt. It is unique only within this cluster. */
  readonly id: number;
  /**
   * How many times the job has been delivered to a worker, starting at 1. This includes deliveries that a worker returned
   * without a failure, so it can exceed `attemptsMax`, which counts only failures.
   */
  readonly attempt: number;
  /**
   * Aborted when the job may have been redelivered to another worker, when it is cancelled, or when the worker stops. If the handler has read
   * this property, its result is then ignored, and the job is done again.
   */
  readonly signal: AbortSignal;
  /** Reports progress to the caller of `run`, and stores it for `get`. If there are many reports, only the latest are sent. */
  readonly progress: (progress: unknown) => void;
  /** How the children of this job have ended, in the order in which they were given. */
  readonly children: readonly ChildResult[];
  /** For a made-up run of a schedule, and for all runs with `catchUp`: the time of the pattern that the job was added for. */
  readonly scheduledAt?: Date;
  /** The option `id` with which the job was added. */
  readonly customId?: string;
  /** The job's name, for a handler that serves several names. */
  readonly name: string;
  /** How many earlier attempts have failed. `attemptsMax` limits this number. */
  readonly failures: number;
  /** When the job was added. Undefined if the stored job has no such time. */
  readonly addedAt: Date | undefined;
  /**
   * Pass this to other systems, so that they can ignore a repeated request. It is the same in all attempts, also after `retry` or
   * a restore. No other job has it, in any cluster.
   */
  readonly idempotencyKey: string;
  /** The option `key` of `add`, such as a tenant. Many jobs share it, so never use it in place of `idempotencyKey`. */
  readonly key: string | undefined;
  /**
   * Adds a value of at most 64 KiB to the job's stream, which `stream` reads. Await the result if you write more than about
   * 600 KiB a second. Throws `OptionError`, `NotKeptError` and `BusyError`.
   */
  readonly write: (chunk: unknown) => Promise<void>;
  /** Ends this attempt without a failure, by throwing. The job runs again at the date, or after the delay in milliseconds. */
  readonly postpone: (due: number | Date) => never;
}

const signalSource: unique symbol = Symbol("signal");
/** All jobs share one getter. V8 would keep a job's own getter, and so the whole job, until a full garbage collection. */
const signalProperty: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: { readonly [signalSource]: AttemptSignal }): AbortSignal {
    return this[signalSource].read();
  },
};

/** The signal of one attempt. It is created when the handler reads it: only such a handler can stop early. */
class AttemptSignal {
  readonly #message: Delivery;
  #stopped: AbortController | undefined;
  #isStopped = false;
  signal: AbortSignal | undefined;

  constructor(message: Delivery) {
    this.#message = message;
  }

  addTo<Fields extends object>(task: Fields): Fields & Pick<TaskContext, "signal"> {
    Object.defineProperty(task, signalSource, { value: this });
    return Object.defineProperty(task, "signal", signalProperty) as Fields & Pick<TaskContext, "signal">;
  }

  read(): AbortSignal {
    this.#stopped ??= new AbortController();
    this.signal ??= handlerSignal(this.#message.signal, this.#stopped.signal);
    if (this.#isStopped) this.stop();
    return this.signal;
  }

  stop(): void {
    const { id, queue } = this.#message;
    this.#isStopped = true;
    withoutContext(() =>
      this.#stopped?.abort(new StoppedError(`The worker stops. Job ${id} of ${queue} will run again.`)),
    );
  }
}

type RetryAfter = ((error: unknown, message: never) => unknown) | null | undefined;

/** Calls the handler of one worker, and stores its progress. */
export class Attempts {
  /** The name of the jobs. */
  readonly name: string;
  readonly #schemas: Pick<AnyTaskDefinition, "input" | "output">;
  readonly #host: Host;
  /** Coterie's own workers have no spans and no middleware. */
  readonly #isOwn: boolean;
  readonly #retryAfterMs: RetryAfter;
  readonly #refused: RefusedInputs;
  #warned = "";
  readonly #running: Set<AttemptSignal> = new Set();

  constructor(host: Host, task: string | AnyTaskDefinition, isOwn: boolean, retryAfterMs?: RetryAfter) {
    this.#retryAfterMs = retryAfterMs;
    this.#refused = new RefusedInputs(host.random);
    this.#isOwn = isOwn;
    this.#host = host;
    this.name = nameOf(task);
    this.#schemas = isDefinition(task) ? task : {};
  }

  get areRunning(): boolean {
    return this.#running.size > 0;
  }

  /** Warns only once about a problem that keeps recurring. */
  readonly warn = (text: string): void => {
    if (text !== this.#warned) this.#host.warn(text);
    this.#warned = text;
  };

  /** Returns the handler's output, or throws its error. The caller acknowledges or rejects the message, unless this method has settled it. */
  run<Input>(
    handler: (task: TaskContext<Input>) => unknown,
    message: Delivery<TaskMessage<Input>>,
  ): Promise<unknown> {
    const span = this.#isOwn ? undefined : startProcess(message);
    span?.failOn(message.signal);
    const describe = (): HandlerCall | undefined => {
      const { id, attempt, body } = message;
      return this.#isOwn ? undefined : { kind: "job", name: this.name, id, attempt, input: body?.input };
    };
    const output = Promise.resolve(
      beginWork(this.#host, { describe }, () =>
        this.#run(handler, message as HeldMessage<TaskMessage<Input>>, span),
      ),
    );
    if (span === undefined) return output;
    output.then(
      () => span.end(),
      (error: unknown) => span.fail(error),
    );
    return output;
  }

  /** Leaves the job to other workers, or throws the error if the attempt fails. */
  #refuseInput(error: unknown, message: HeldMessage<TaskMessage<unknown>>, call: AttemptCall): void {
    if (!(error instanceof InvalidInputError)) {
      call.report(error);
      throw error;
    }
    const refusal = this.#refused.add(message, error);
    if (refusal !== "repeated") call.report(error, refusal === "last");
    if (refusal === "last") throw error;
    const sooner = message.body.raw ? ", or ten minutes if others wait for it" : "";
    if (refusal === "first")
      this.warn(
        `A job waits for a worker that accepts its input, and fails if there is none within about three hours${sooner}. ${error.message}`,
      );
  }

  async #run<Input>(
    handler: (task: TaskContext<Input>) => unknown,
    message: HeldMessage<TaskMessage<Input>>,
    span: Span | undefined,
  ): Promise<unknown> {
    const { id, attempt, body, key } = message;
    const { replyTo, scheduledAt, onChildFailure } = body;
    const own = new AttemptSignal(message);
    let refusedOutput: InvalidInputError | undefined;
    const isFinal = (error: unknown): boolean =>
      refusedOutput !== undefined ||
      retryDelayOf(error, message as never, this.#retryAfterMs) === Number.POSITIVE_INFINITY;
    const isCalledOff = (): boolean =>
      isCancelled(message) || (own.signal ?? message.signal).reason instanceof StoppedError;
    const parts = { host: this.#host, message, span, isOwn: this.#isOwn, isFinal, isCancelled: isCalledOff };
    const call = new AttemptCall(parts, body.input);
    const children = message.children.map(childResultOf);
    const failed =
      onChildFailure === "continue" ? undefined : children.find(({ status }) => status !== "completed");
    if (failed !== undefined) {
      const reason = `its child ${failed.id} is not done: ${failed.error}`;
      call.report(new TaskFailedError(this.name, id, reason, attempt, "failed", failed.cause), true);
      span?.fail({ name: "TaskFailedError", message: `The job has failed, because ${reason}` });
      return void message
        .reject({ reason, cause: failed.cause, retryAfterMs: Number.POSITIVE_INFINITY })
        .catch(() => {});
    }
    const schemas = this.#schemas;
    try {
      if (schemas.input)
        call.input = await validateInput(schemas.input, body.input, `The input of ${this.name}`);
    } catch (error) {
      this.#refuseInput(error, message, call);
      return void span?.end({ "coterie.outcome": "requeued" });
    }
    const { clock } = this.#host;
    let stored: AttemptReports | undefined;
    let dueAt: number | undefined;
    let isOver = false;
    const store = (): AttemptReports =>
      (stored ??= new AttemptReports(clock, message, this.warn, awaitsProgress(replyTo)));
    const late = (call: string): string =>
      `A handler of ${this.name} has called ${call} after it had ended. Is an await missing?`;
    const task = own.addTo<Omit<TaskContext<Input>, "signal">>({
      input: call.input as Input,
      id,
      idempotencyKey: idempotencyKeyOf(message),
      key,
      name: this.name,
      attempt,
      failures: message.failures,
      addedAt: message.putAt,
      children: onChildFailure === "continue" ? children : children.map(refuseLostOutput),
      progress(latest) {
        if (isOver) return;
        store().progress(latest);
      },
      write: (chunk) => {
        return isOver ? Promise.resolve(this.warn(late("write"))) : store().write(chunk);
      },
      postpone(due) {
        if (isOver) throw new OptionError(late("postpone"));
        dueAt = clock.now() + delayOf(due, clock.wall());
        throw new TaskPostponedError(`Job ${id} of ${message.queue} was postponed.`);
      },
      ...(message.customId && { customId: message.customId }),
      ...(scheduledAt && { scheduledAt }),
    });
    let output: unknown;
    let wasCancelled = false;
    // The handler may have returned early, so the job is not done.
    const mustRepeat = (): boolean => own.signal?.aborted === true || stored?.isInterrupted === true;
    const work = async (): Promise<unknown> => {
      const returned = await handler(task);
      output = returned;
      isOver = true;
      if (stored) await stored.close();
      if (schemas.output && dueAt === undefined && !mustRepeat())
        output = await validateInput(schemas.output, returned, `The output of ${this.name}`).catch(
          (error) => {
            if (error instanceof InvalidInputError) refusedOutput = error;
            throw error;
          },
        );
      return returned;
    };
    this.#running.add(own);
    try {
      await call.run(work, () => dueAt !== undefined);
    } catch (error) {
      isOver = true;
      if (stored) await stored.close().catch(() => {});
      // Another attempt would repeat the work, and return the same.
      if (refusedOutput) failPermanently(message, refusedOutput);
      wasCancelled = isCancelled(message);
      if (dueAt === undefined && !(own.signal?.reason instanceof StoppedError) && !wasCancelled) throw error;
    } finally {
      this.#running.delete(own);
    }
    if (dueAt !== undefined) {
      span?.end({ "coterie.outcome": "postponed" });
      return void message.requeue({ delayMs: Math.max(0, Math.ceil(dueAt - clock.now())) }).catch(() => {});
    }
    if (mustRepeat() || wasCancelled) {
      span?.end({ "coterie.outcome": "requeued" });
      return void message.requeue().catch(() => {});
    }
    call.reportIfNotKept(output);
    return output;
  }

  /** Aborts the signals of the running jobs. Each job stays with this process until its handler has ended. */
  abortSignals(): void {
    for (const own of this.#running) own.stop();
  }
}

/** A stored job may lack a key, and so does one from a plain `put`. */
export const idempotencyKeyOf = (message: Delivery<TaskMessage<unknown>>): string =>
  message.body.idempotencyKey ?? message.fingerprint;

const isCancelled = ({ signal }: Delivery): boolean => signal.reason instanceof DeliveryCancelledError;

/** A delay of 31 years, or a timestamp of 2001. */
export const timestampMin = 1e12;

function delayOf(due: number | Date, wall: number): number {
  if (isDate(due) && Number.isFinite(due.getTime())) return due.getTime() - wall;
  if (typeof due === "number" && Number.isFinite(due) && due < timestampMin) return due;
  throw new OptionError(
    `postpone takes a Date or a delay in milliseconds, not ${String(due)}. For a timestamp, pass new Date(timestamp).`,
  );
}

function failPermanently(message: Delivery, cause: Error): never {
  message.reject({ reason: reasonOf(cause), cause, retryAfterMs: Number.POSITIVE_INFINITY }).catch(() => {});
  throw cause;
}
