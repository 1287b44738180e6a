import { endsWithin, sleepUntil } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";

/** A renewal takes a few round trips. If something blocks it, answers wait only this many election timeouts, and only once. */
const holdTimeouts = 10;
const looksPerTimeout = 50;

export interface FirstAnswersParts {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  /** The default timeout of a call. */
  readonly timeoutMs: number;
  /** Whether a leader has yet to give this voter's folder its vote. Undefined while there is no leader. */
  readonly lacksVote: () => boolean | undefined;
}

/**
 * Programs take a first answer for the sign that a node is ready, and that they may replace the next one. So an emptied or restored
 * voter holds its answers until it has its vote back. An answer that is there is never lost: it comes at the call's timeout at last.
 */
export class FirstAnswers {
  readonly #parts: FirstAnswersParts;
  #isReady = false;
  #voted: Promise<void> | undefined;

  constructor(parts: FirstAnswersParts) {
    this.#parts = parts;
  }

  hold<Answer>(call: Promise<Answer>, wait: Wait | undefined): Promise<Answer> {
    if (this.#isReady) return call;
    const { clock, lacksVote } = this.#parts;
    const began = clock.now();
    return call.then((answer) => {
      const lacks = lacksVote();
      this.#isReady ||= lacks === false && this.#voted === undefined;
      if (this.#isReady || lacks === undefined) return answer;
      this.#voted ??= this.#awaitVote();
      const timeoutMs = (wait?.timeoutMs ?? this.#parts.timeoutMs) - (clock.now() - began);
      return endsWithin(clock, this.#voted, { signal: wait?.signal, timeoutMs }).then(() => answer);
    });
  }

  async #awaitVote(): Promise<void> {
    const { clock, electionTimeoutMs, lacksVote } = this.#parts;
    for (let look = 0; look < holdTimeouts * looksPerTimeout && lacksVote() !== false; look++)
      await sleepUntil(clock, clock.now() + electionTimeoutMs / looksPerTimeout);
    this.#isReady = true;
  }
}
