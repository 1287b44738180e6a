import { type Host, sleep, TimeoutError, within } from "@coterie/node-kit";

export const ignore = (): void => {};

/** Time limit for short queries. */
const answerMs = 5_000;
/** Time limit for getting a connection from the pool, which may be busy. */
export const connectMs = 10_000;
export const pauseMs = 100;

/** Limits the time that a participant waits for its database server. */
export class DatabaseServer {
  readonly #name: string;
  readonly #clock: Host["clock"];

  constructor(name: string, clock: Host["clock"]) {
    this.#name = name;
    this.#clock = clock;
  }

  /** Rejects with `TimeoutError` if `answer` takes longer than `ms`. A later result is passed to `late`. */
  within<Answer>(
    answer: Promise<Answer>,
    ms: number = answerMs,
    late: (answer: Answer) => void = ignore,
  ): Promise<Answer> {
    const timedOut = (): Error => new TimeoutError(`${this.#name} did not respond within ${ms} ms.`);
    return within(this.#clock, answer, { timeoutMs: ms }, timedOut).catch((error: unknown) => {
      answer.then(late, ignore);
      throw error;
    });
  }

  /** Waits for a query that may take a long time. Rejects if there is no result and the server is not working on the query. */
  async whileBusy<Answer>(answer: Promise<Answer>, isBusy: () => Promise<boolean>): Promise<Answer> {
    for (;;) {
      try {
        return await this.within(answer);
      } catch (error) {
        if (!(error instanceof TimeoutError)) throw error;
      }
      // The result may have arrived during the check.
      if (!(await isBusy())) return this.within(answer, pauseMs);
    }
  }

  /** Waits briefly for the query of an aborted transaction, because replacing its connection costs more. */
  async allowToEnd(query: Promise<unknown> | undefined): Promise<void> {
    if (query !== undefined) await this.within(query, pauseMs).catch(ignore);
  }

  pause(ms: number = pauseMs): Promise<void> {
    return sleep(this.#clock, ms);
  }
}
