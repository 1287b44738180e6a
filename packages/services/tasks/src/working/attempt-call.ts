import type { Host } from "@coterie/node-kit";
import {
  type CallParts,
  callHandler,
  type HandlerCall,
  hookOf,
  reportFailure,
} from "@coterie/node-kit/internal";
import { OptionError } from "@coterie/options";
import type { Cancel } from "@coterie/ports";
import type { HeldMessage } from "@coterie/queue/internal";
import type { Span } from "@coterie/service-kit/internal";

/** A handler that obeys its time limit throws within this time, and so needs no separate report. */
const reactionMs = 1_000;

export interface AttemptCallParts {
  readonly host: Host;
  readonly message: HeldMessage<unknown>;
  readonly span: Span | undefined;
  /** Coterie's own workers have no middleware. */
  readonly isOwn: boolean;
  readonly isCancelled: () => boolean;
  /** Whether no retry follows this error, however many attempts are left. */
  readonly isFinal: (error: unknown) => boolean;
}

/** Shows one attempt of a job to the middleware, with each of its failures. */
export class AttemptCall {
  readonly #parts: AttemptCallParts;
  readonly #hasMiddleware: boolean;
  /** The stored input, until the schema has accepted it. */
  input: unknown;
  #wasReported = false;
  #thrown: { readonly error: unknown; isFinal?: boolean } | undefined;

  constructor(parts: AttemptCallParts, input: unknown) {
    this.#parts = parts;
    this.#hasMiddleware = !parts.isOwn && hookOf(parts.host).middleware !== undefined;
    this.input = input;
  }

  #describe(isLast: () => boolean, isCancelled: () => boolean): HandlerCall | undefined {
    const { message, isOwn } = this.#parts;
    if (isOwn) return undefined;
    const { queue: name, id, attempt, key } = message;
    return {
      kind: "job",
      ...{ name, id, attempt, key, input: this.input },
      get isLastAttempt() {
        return isLast();
      },
      get isCancelled() {
        return isCancelled();
      },
    };
  }

  #isLast(): boolean {
    const [{ message, isFinal }, thrown] = [this.#parts, this.#thrown];
    if (message.isLastAttempt || thrown === undefined || message.isOverdue) return message.isLastAttempt;
    thrown.isFinal ??= isFinal(thrown.error);
    return thrown.isFinal;
  }

  /** Reports a failure outside `run`. */
  report(error: unknown, isLast?: boolean): void {
    const { host, span } = this.#parts;
    this.#thrown = { error };
    this.#wasReported = true;
    const describe = () => this.#describe(() => isLast ?? this.#isLast(), this.#parts.isCancelled);
    void reportFailure(host, { describe, span }, error);
  }

  /** The work is done, so the job completes even if its output is lost. */
  reportIfNotKept(output: unknown): void {
    const { message } = this.#parts;
    const reason = this.#hasMiddleware && message.whyNotKept(output);
    if (reason)
      this.report(
        new OptionError(`Job ${message.id} of ${message.queue} completes without its output: ${reason}`),
        true,
      );
  }

  run(work: () => Promise<unknown>, isPostponed: () => boolean): unknown {
    const { host, span } = this.#parts;
    // An error after the report of the time limit is no second failure.
    const isCancelled = (): boolean => this.#wasReported || this.#parts.isCancelled();
    const parts: CallParts = {
      describe: () => this.#describe(() => this.#isLast(), isCancelled),
      span,
      isPostponed,
    };
    return this.#hasMiddleware ? this.#runWatched(parts, work) : callHandler(host, parts, work);
  }

  /** `next` stays pending beyond the time limit, because middleware may hold something that the handler still uses. */
  async #runWatched(parts: CallParts, work: () => Promise<unknown>): Promise<unknown> {
    const { host, message } = this.#parts;
    const { signal } = message;
    let cancel: Cancel | undefined;
    const reportIfOverdue = (): void => {
      if (message.isOverdue && !message.isCancelled && !this.#thrown) this.report(signal.reason);
    };
    const onAbort = (): void => {
      if (message.isOverdue) cancel = host.clock.wake(host.clock.now() + reactionMs, reportIfOverdue);
    };
    const note = (error: unknown): never => {
      this.#thrown = { error };
      throw error;
    };
    signal.addEventListener("abort", onAbort);
    try {
      const output = await callHandler(host, parts, () => work().catch(note));
      reportIfOverdue();
      return output;
    } finally {
      signal.removeEventListener("abort", onAbort);
      cancel?.();
    }
  }
}
