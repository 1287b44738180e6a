/** What a report of an error needs. Only jobs, steps and failed runs have these members. */
interface FailureDetails {
  /** The option `key` of the job or of the run. */
  readonly key?: string | undefined;
  /** Whether no retry follows a failure. Read it after `next` has rejected, because some errors end the retries. */
  readonly isLastAttempt?: boolean;
  /** Whether the work was cancelled, or its worker stops, so that an error is no failure. Read it after `next` has rejected. */
  readonly isCancelled?: boolean;
  /** Present if the call only reports a failure outside the handler. `next` then runs no handler, and rejects with this error. */
  readonly error?: unknown;
}

/** An attempt of a job, of a consumer's message, or of a worker's `onFailure`. */
interface QueueCall extends FailureDetails {
  readonly kind: "job" | "job-failure" | "message";
  /** The name of the job or of the queue. */
  readonly name: string;
  readonly id: number;
  readonly attempt: number;
  /** The job's input, or the message's body. */
  readonly input: unknown;
}

/** An attempt of a workflow's step, or of its `onFailure`. */
interface StepCall extends FailureDetails {
  readonly kind: "step" | "run-failure";
  /** The workflow's type. */
  readonly name: string;
  /** The run's id. */
  readonly id: string;
  readonly step: string;
  readonly attempt: number;
  /** The run's input. */
  readonly input: unknown;
}

/** A method of an object, its `onConnect` or its `onDisconnect`. */
interface MethodCall extends FailureDetails {
  readonly kind: "method";
  /** The object's type. */
  readonly name: string;
  /** The object's name. */
  readonly id: string;
  readonly method: string;
  /** The same as `object.caller`. */
  readonly caller: unknown;
  /** The arguments. */
  readonly input: readonly unknown[];
}

/** An object's `onAlarm`, or its background work. */
interface ObjectCall extends FailureDetails {
  readonly kind: "alarm" | "background";
  /** The object's type. */
  readonly name: string;
  /** The object's name. */
  readonly id: string;
  readonly input?: undefined;
}

/** The work of `lead`, or the `onChange` of documents. */
interface NamedCall extends FailureDetails {
  readonly kind: "lead" | "document";
  /** The name of the election or of the document. */
  readonly name: string;
  readonly id?: undefined;
  readonly input?: undefined;
}

/** One call of a handler, as middleware sees it. A release may add kinds and members. */
export type HandlerCall = QueueCall | StepCall | MethodCall | ObjectCall | NamedCall;

/**
 * Runs around each call of a handler. `next` runs the later middleware and the handler, and settles like them. Middleware can fail
 * the call by throwing. It cannot skip or repeat the handler, change its result, or hide its error.
 */
export type Middleware = (call: HandlerCall, next: () => Promise<unknown>) => unknown;
