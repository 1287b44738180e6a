import type { Cancel, Clock, Wait } from "@coterie/ports";
import { onAbort } from "./on-abort.ts";

/** What happens when a wait ends without an answer. The functions get the caller's id, so one object can serve all callers. */
export interface WaitFailures {
  /** Called when the deadline has passed. Returns the error with which the wait rejects. */
  readonly timedOut: (id: number, timeoutMs: number) => Error;
  /** Called when the caller's signal was aborted, to cancel the operation. */
  readonly aborted?: (id: number) => void;
  /** Called when the deadline has passed. If it returns a time in the future, that becomes the deadline. */
  readonly renewedUntil?: ((id: number) => number) | undefined;
}

interface Waiter<Answer> {
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  deadline: number;
  readonly timeoutMs: number;
  readonly bytes: number;
  readonly failures: WaitFailures;
  /** Removes the listener from the caller's signal, if there is one. */
  readonly ignoreSignal: (() => void) | undefined;
}

/** The minimum time between wake-ups. Deadlines within this time are handled together. */
const wakeEveryMs = 1;

/**
 * Keeps track of callers that wait for answers, each under an id. A wait ends with its answer, deadline or signal, whichever
 * comes first, and leaves no listener on the signal. All callers share one wake-up, for the earliest deadline: most answers
 * arrive long before.
 */
export class Waiting<Answer> {
  readonly #clock: Clock;
  readonly #cancelsWhenEmpty: boolean;
  /** The earlier tables of a map keep their values until a full collection. So a box is emptied when its wait ends. */
  readonly #waiters: Map<number, { waiter: Waiter<Answer> | undefined }> = new Map();
  #bytes = 0;
  #wakeAt = Number.POSITIVE_INFINITY;
  #cancelWake: Cancel = () => {};

  /**
   * The wake-up outlasts the last caller, so that the next one needs no new timer, and `refuseAll` ends it. With
   * `cancelsWhenEmpty`, it ends with the last caller. That suits an owner whose callers rarely wait.
   */
  constructor(clock: Clock, cancelsWhenEmpty: boolean = false) {
    this.#clock = clock;
    this.#cancelsWhenEmpty = cancelsWhenEmpty;
  }

  get size(): number {
    return this.#waiters.size;
  }

  /** The sum of the `bytes` of all waiting callers. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Waits under an id that no other caller is using. `timeoutMs` is used instead of the timeout in `Wait`. While the caller
   * waits, `bytes` is added to the total `bytes`. Rejects with the signal's reason, or with the error of `failures.timedOut`.
   */
  wait(
    id: number,
    { signal }: Wait,
    timeoutMs: number,
    failures: WaitFailures,
    bytes: number = 0,
  ): Promise<Answer> {
    const deadline = this.#clock.now() + timeoutMs;
    this.#bytes += bytes;
    this.#wakeBy(deadline);
    return new Promise<Answer>((resolve, reject) => {
      const ignoreSignal = signal && this.#watch(signal, id);
      this.#waiters.set(id, {
        waiter: { resolve, reject, deadline, timeoutMs, bytes, failures, ignoreSignal },
      });
      if (signal?.aborted) this.#abort(id, signal);
    });
  }

  #watch(signal: AbortSignal, id: number): () => void {
    return onAbort(signal, () => this.#abort(id, signal));
  }

  #abort(id: number, signal: AbortSignal): void {
    const waiter = this.#take(id);
    waiter?.failures.aborted?.(id);
    waiter?.reject(signal.reason);
  }

  #wakeBy(deadline: number): void {
    if (deadline >= this.#wakeAt) return;
    this.#cancelWake();
    this.#wakeAt = deadline;
    this.#cancelWake = this.#clock.wake(deadline, () => this.#onWake());
  }

  /** Rejects the callers whose deadline has passed, and finds the next deadline. O(waiters). */
  #onWake(): void {
    const now = this.#clock.now();
    this.#wakeAt = Number.POSITIVE_INFINITY;
    let next = Number.POSITIVE_INFINITY;
    for (const [id, { waiter }] of this.#waiters) {
      if (waiter!.deadline <= now) waiter!.deadline = waiter!.failures.renewedUntil?.(id) ?? now;
      const { deadline, timeoutMs, failures } = waiter!;
      if (deadline > now) next = Math.min(next, deadline);
      else this.refuse(id, failures.timedOut(id, timeoutMs));
    }
    if (next < Number.POSITIVE_INFINITY) this.#wakeBy(Math.max(next, now + wakeEveryMs));
  }

  #take(id: number): Waiter<Answer> | undefined {
    const box = this.#waiters.get(id);
    if (box === undefined) return undefined;
    const waiter = box.waiter!;
    box.waiter = undefined;
    this.#waiters.delete(id);
    this.#bytes -= waiter.bytes;
    waiter.ignoreSignal?.();
    if (this.#cancelsWhenEmpty && this.#waiters.size === 0) this.#endWake();
    return waiter;
  }

  #endWake(): void {
    this.#cancelWake();
    this.#wakeAt = Number.POSITIVE_INFINITY;
  }

  /** Resolves the wait of the caller with this id, if it is still waiting. */
  answer(id: number, answer: Answer): void {
    this.#take(id)?.resolve(answer);
  }

  /** Resolves every wait whose id is at most this one. O(waiters). */
  answerUpTo(id: number, answer: Answer): void {
    for (const waiting of [...this.#waiters.keys()]) if (waiting <= id) this.answer(waiting, answer);
  }

  /** Rejects the wait of the caller with this id, if it is still waiting. */
  refuse(id: number, error: Error): void {
    this.#take(id)?.reject(error);
  }

  /** Rejects all waits, when the node stops. */
  refuseAll(error: () => Error): void {
    this.#endWake();
    for (const id of [...this.#waiters.keys()]) this.refuse(id, error());
  }
}
