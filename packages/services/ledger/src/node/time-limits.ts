import { type Clock, type Wait, Waiting } from "@coterie/node-kit";
import { LedgerTimeoutError } from "../errors.ts";

/** Applies a caller's timeout and signal to a promise. The operation itself continues. */
export class TimeLimits {
  readonly #waiting: Waiting<unknown>;
  #last = 0;

  constructor(clock: Clock) {
    this.#waiting = new Waiting(clock);
  }

  apply<Value>(promise: Promise<Value>, wait: Wait | undefined, consequence: string): Promise<Value> {
    if (wait?.signal === undefined && wait?.timeoutMs === undefined) return promise;
    const { timeoutMs = Number.POSITIVE_INFINITY } = wait;
    const number = ++this.#last;
    const timedOut = (): Error =>
      new LedgerTimeoutError(`${consequence}: timed out after ${timeoutMs} ms.`, { mayCommit: true });
    const answer = this.#waiting.wait(number, wait, timeoutMs, { timedOut });
    promise.then(
      (value) => this.#waiting.answer(number, value),
      (error: Error) => this.#waiting.refuse(number, error),
    );
    return answer as Promise<Value>;
  }
}
