import { Waiting } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";

/** The time limit that a member gets for such a call. */
export const renewedMsMax = 60_000;
/** Less work than this causes no long wait. */
const backlogBytesMin = 131_072;

type Within = Wait & { readonly timeoutMs: number };

/** Forwarded commands whose time starts again whenever an earlier one succeeds. The member's limit is fixed, so this node ends them. */
export class RenewedCalls<Result> {
  readonly #clock: Clock;
  readonly #waiting: Waiting<Result>;
  readonly #timedOut: (timeoutMs: number) => Error;
  #last = 0;
  #bytes = 0;
  #succeeded = { number: 0, at: Number.NEGATIVE_INFINITY };

  constructor(clock: Clock, timedOut: (timeoutMs: number) => Error) {
    this.#clock = clock;
    this.#waiting = new Waiting(clock, true);
    this.#timedOut = timedOut;
  }

  async run(send: (wait: Within) => Promise<Result>, bytes: number, wait: Within): Promise<Result> {
    wait.signal?.throwIfAborted();
    const number = ++this.#last;
    const isBehind = this.#bytes >= backlogBytesMin && wait.timeoutMs < renewedMsMax;
    this.#bytes += bytes;
    try {
      const result = await (isBehind ? this.#renewing(send, number, wait) : send(wait));
      this.#succeeded = { number, at: this.#clock.now() };
      return result;
    } finally {
      this.#bytes -= bytes;
    }
  }

  #renewing(send: (wait: Within) => Promise<Result>, number: number, wait: Within): Promise<Result> {
    const ended = new AbortController();
    send({ signal: ended.signal, timeoutMs: renewedMsMax }).then(
      (result) => this.#waiting.answer(number, result),
      (error: Error) => this.#waiting.refuse(number, error),
    );
    return this.#waiting.wait(number, wait, wait.timeoutMs, {
      renewedUntil: () => (this.#succeeded.number < number ? this.#succeeded.at + wait.timeoutMs : 0),
      aborted: () => ended.abort(),
      timedOut: () => {
        ended.abort();
        return this.#timedOut(wait.timeoutMs);
      },
    });
  }
}
