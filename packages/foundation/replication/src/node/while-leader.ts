import type { Leadership, LeaderWork } from "@coterie/log-engine";
import { errorText, fieldsOfError, type Host, sleep } from "@coterie/node-kit";

/** The pause after a failure. It doubles with each failure, until a run has lasted for the longest pause. */
const pauseMsMin = 1_000;
const pauseMsMax = 30_000;
/** The pause between two attempts to confirm the leadership. */
const confirmAgainMs = 100;
/** How long a new term waits for an aborted run before the host warns. */
const patienceMs = 10_000;

type Work = (leadership: Leadership) => unknown;

export interface WhileLeaderParts {
  readonly host: Pick<Host, "clock" | "warn">;
  readonly group: string;
  /** Resolves with whether a majority has confirmed this member as the leader of `term`, and the state is up to date. */
  readonly confirm: (term: number, signal: AbortSignal) => Promise<boolean>;
  /** A quiet group would not notice that its leader has stopped on a running host. */
  readonly keepAwake: (isKept: boolean) => void;
}

/** The calls of `whileLeader` on one member. */
export class WhileLeader {
  readonly #parts: WhileLeaderParts;
  readonly #runners: Set<Runner> = new Set();
  #term: number | undefined;

  constructor(parts: WhileLeaderParts) {
    this.#parts = parts;
  }

  add(work: Work): LeaderWork {
    const runner = new Runner(this.#parts, work);
    this.#runners.add(runner);
    this.#parts.keepAwake(true);
    runner.leads(this.#term);
    const close = (): Promise<void> => {
      if (this.#runners.delete(runner) && this.#runners.size === 0) this.#parts.keepAwake(false);
      runner.leads(undefined);
      return runner.ended;
    };
    return { close, [Symbol.asyncDispose]: close };
  }

  /** Called with the term that this member leads, or without one if it does not lead. */
  leads(term: number | undefined): void {
    this.#term = term;
    for (const runner of this.#runners) runner.leads(term);
  }

  stop(): void {
    const runners = [...this.#runners];
    this.#runners.clear();
    for (const runner of runners) runner.leads(undefined);
  }
}

/** Runs one function in each term that this member leads. */
class Runner {
  /** Resolves once the runs of all terms so far have ended. */
  ended: Promise<void> = Promise.resolve();
  readonly #parts: WhileLeaderParts;
  readonly #work: Work;
  #leading: { readonly term: number; readonly lost: AbortController } | undefined;

  constructor(parts: WhileLeaderParts, work: Work) {
    this.#parts = parts;
    this.#work = work;
  }

  leads(term: number | undefined): void {
    const before = this.#leading;
    if (term === before?.term) return;
    this.#leading = undefined;
    if (term !== undefined) {
      this.#leading = { term, lost: new AbortController() };
      this.ended = this.#lead(term, this.#leading.lost.signal, this.ended);
    }
    // This comes last, because a listener of the signal may close the work or the member.
    before?.lost.abort();
  }

  async #lead(token: number, lost: AbortSignal, earlier: Promise<void>): Promise<void> {
    const { host, group, confirm } = this.#parts;
    const pause = async (ms: number): Promise<void> => {
      if (!lost.aborted) await sleep(host.clock, ms, lost).catch(() => {});
    };
    await this.#waitFor(earlier, lost);
    let pauseMs = pauseMsMin;
    while (!lost.aborted) {
      if (!(await confirm(token, lost).catch(() => false)) || lost.aborted) {
        await pause(confirmAgainMs);
        continue;
      }
      const began = host.clock.now();
      const run = new AbortController();
      const abort = (): void => run.abort();
      lost.addEventListener("abort", abort, { once: true });
      try {
        await this.#work({ token, signal: run.signal });
        return;
      } catch (error) {
        if (lost.aborted) return;
        if (host.clock.now() - began >= pauseMsMax) pauseMs = pauseMsMin;
        host.warn(
          `The work of whileLeader in group "${group}" has failed, and starts again in ${pauseMs} ms: ${errorText(error)}`,
          { group, ...fieldsOfError(error) },
        );
      }
      // Tasks that the failed run has started must not continue next to the next run.
      lost.removeEventListener("abort", abort);
      abort();
      await pause(pauseMs);
      pauseMs = Math.min(2 * pauseMs, pauseMsMax);
    }
  }

  async #waitFor(earlier: Promise<void>, lost: AbortSignal): Promise<void> {
    const { host, group } = this.#parts;
    const cancel = host.clock.wake(host.clock.now() + patienceMs, () =>
      host.warn(
        `The work of whileLeader in group "${group}" cannot start, because its run from an earlier term has not ended. The work must end when its signal aborts.`,
        { group },
      ),
    );
    lost.addEventListener("abort", cancel, { once: true });
    await earlier;
    lost.removeEventListener("abort", cancel);
    cancel();
  }
}
