import { BusyError, type Host } from "@coterie/node-kit";
import { type Site, siteKey } from "../../core/transaction-id.ts";
import type { TransactionLimits } from "../../options.ts";
import type { Outcome } from "../coordinator.ts";
import type { RunningTransaction, WorkFunction } from "../running-transaction.ts";
import { ReplayedWork } from "./replayed-work.ts";

/** Runs one attempt of a transaction. */
type Attempt<Result> = (
  work: (attempt: RunningTransaction) => Result | Promise<Result>,
) => Promise<Outcome<Result>>;

/** Maximum number of attempts if the caller has not set `attemptsMax`. */
const attemptsByDefault = 20;
/** Number of conflicts after which a transaction waits for its turn. A single conflict is no sign of a hot row. */
const conflictsBeforeTurns = 2;
/** Time after which a turn passes on although its attempt is still running. It doubles with each further conflict. */
const turnMs = 200;
/** A victim's turn must outlast the search for another deadlock, or the retries would queue for the same row again. */
const victimTurnMs = 1_000;

/**
 * Retries transactions after conflicts. If n transactions on one row were retried at once, only one would succeed in each
 * round, and they would need n² / 2 attempts. So transactions that keep conflicting at the same participant take turns.
 */
export class Retries {
  readonly #clock: Host["clock"];
  /** For each participant, the end of the last turn in its queue. */
  readonly #lastTurns: Map<string, Promise<unknown>> = new Map();
  #isStopped = false;
  /** Ends each current wait. */
  readonly #waits: Set<() => void> = new Set();

  constructor(clock: Host["clock"]) {
    this.#clock = clock;
  }

  async run<Result>(
    work: WorkFunction<Result>,
    limits: TransactionLimits,
    deadline: number,
    attempt: Attempt<Result>,
  ): Promise<Outcome<Result>> {
    const { attemptsMax = attemptsByDefault, key, signal } = limits;
    // Only a caller that passes `attemptsMax` or a `key` expects its work function to be called again.
    const replayed = limits.attemptsMax === undefined && key === "" ? new ReplayedWork(work) : undefined;
    let conflicts = 0;
    let latest: RunningTransaction | undefined;
    const next = () =>
      attempt((running) => {
        latest = running;
        running.retriesEasily = () => conflicts + 1 < attemptsMax && replayed?.isBlind !== false;
        return replayed === undefined ? work(running) : replayed.run(running);
      });
    const mayRetry = (): boolean =>
      this.#clock.now() < deadline && !this.#isStopped && replayed?.canReplay !== false;
    let outcome = await next();
    while (outcome.status === "aborted" && outcome.reason === "conflict") {
      if (++conflicts >= attemptsMax || !mayRetry()) break;
      if (replayed !== undefined) replayed.previousError = outcome.error;
      // The victims of deadlocks share one queue, because their retries would meet in opposite orders again.
      const site = latest?.gaveWay ? undefined : outcome.participant;
      const turn = latest?.gaveWay || conflicts >= conflictsBeforeTurns ? this.#queue(site) : undefined;
      try {
        // Half of the remaining time is left for the attempt.
        if (turn?.before) await this.#wait(turn.before, (this.#clock.now() + deadline) / 2, signal);
        if (!mayRetry()) break;
        const ownMs = latest?.gaveWay ? victimTurnMs : turnMs * 2 ** (conflicts - conflictsBeforeTurns);
        const running = next();
        const turnEndsAt = this.#clock.now() + ownMs;
        if (turn) void this.#wait(running, Math.min(turnEndsAt, deadline)).then(turn.end);
        outcome = await running;
      } catch (error) {
        // If the node has too many open transactions for another attempt, the conflict is the outcome.
        if (error instanceof BusyError) break;
        throw error;
      } finally {
        turn?.end();
      }
    }
    const ended = replayed?.end(outcome.status === "aborted" ? outcome.error : undefined);
    const isCutShort = outcome.status !== "aborted" || !["conflict", "refused"].includes(outcome.reason);
    if (ended !== undefined && conflicts > 0 && !isCutShort) await this.#wait(ended, deadline, signal);
    return outcome;
  }

  #queue(site: Site | undefined): {
    readonly before: Promise<unknown> | undefined;
    readonly end: () => void;
  } {
    const key = site === undefined ? "" : siteKey(site);
    const before = this.#lastTurns.get(key);
    const { promise, resolve } = Promise.withResolvers<void>();
    const last = Promise.all([before, promise]).then(() => {
      if (this.#lastTurns.get(key) === last) this.#lastTurns.delete(key);
    });
    this.#lastTurns.set(key, last);
    return { before, end: resolve };
  }

  /** Resolves when the promise settles, the time is up, the signal is aborted or the node stops. */
  #wait(promise: Promise<unknown>, until: number, signal?: AbortSignal): Promise<void> {
    if (this.#isStopped || signal?.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        signal?.removeEventListener("abort", end);
        this.#waits.delete(end);
        resolve();
      };
      const cancel = this.#clock.wake(until, end);
      signal?.addEventListener("abort", end);
      this.#waits.add(end);
      promise.then(end, end);
    });
  }

  stop(): void {
    this.#isStopped = true;
    for (const end of [...this.#waits]) end();
  }
}
