import type { TransactionId } from "../../core/transaction-id.ts";
import { ConflictError, EndedError } from "../../errors.ts";
import { type BeforeVote, withBeforeVote } from "../../participants/before-vote.ts";
import type { Target } from "../../participants/participant.ts";
import {
  type RunningTransaction,
  sessionOf,
  type Transaction,
  type WorkFunction,
} from "../running-transaction.ts";
import { isConflict } from "../task-runner.ts";
import { fingerprint } from "./fingerprint.ts";

/** One operation of the work function. */
interface Step {
  readonly target: Target<unknown>;
  readonly operation: unknown;
  /** Fingerprint of the operation. The work function may change the operation's objects later. */
  readonly sent: string | undefined;
  /** Fingerprint of the result, once the work function has received it. */
  seen?: string | undefined;
  /** The caller's asynchronous context, from which a pool may choose the tenant. */
  readonly context: { runInAsyncScope<Result>(act: () => Result): Result } | undefined;
  readonly result: PromiseWithResolvers<unknown>;
}

const hooks = globalThis.process?.getBuiltinModule?.("node:async_hooks");

/** Maximum size of the fingerprints of one transaction, in characters. Larger transactions are not replayed. */
const recordedMax = 256 * 1_024;

/**
 * Retries a transaction without calling its work function again, because the function may have side effects. After a
 * conflict, the next attempt repeats the recorded operations. If they return the same results as before, the function would
 * have done the same in the new attempt, so it continues there. Otherwise, the function gets the conflict.
 */
export class ReplayedWork<Result> {
  readonly #work: WorkFunction<Result>;
  readonly #steps: Step[] = [];
  #room = recordedMax;
  #result: Promise<Result> | undefined;
  #latest: RunningTransaction | undefined;
  /** The attempt that receives new operations. Undefined from a conflict until the next attempt has caught up. */
  #live: RunningTransaction | undefined;
  /** Ends the current attempt. */
  #interrupt: (error: unknown) => void = () => {};
  #conflict: unknown;
  #controller: AbortController | undefined;
  #hasEnded = false;
  /** False once another attempt could differ in a way that the work function has noticed. */
  canReplay = true;
  #hasSeenData = false;
  /** The error with which the previous attempt has ended. */
  previousError: unknown;

  constructor(work: WorkFunction<Result>) {
    this.#work = work;
  }

  /** Whether the function has only seen statements without rows, whose results a replay is likely to repeat. */
  get isBlind(): boolean {
    return this.canReplay && !this.#hasSeenData;
  }

  /** The work function of each attempt. */
  async run(attempt: RunningTransaction): Promise<Result> {
    attempt.lastChecks = this.#latest?.lastChecks;
    this.#latest = attempt;
    this.#live = undefined;
    const interrupted = new Promise<never>((_, reject) => {
      this.#interrupt = reject;
    });
    if (this.#result !== undefined) await this.#catchUp(attempt);
    else this.#live = attempt;
    this.#result ??= this.#start();
    return Promise.race([this.#result, interrupted]);
  }

  async #start(): Promise<Result> {
    const id = (): TransactionId => {
      // The function may store the id, and the next attempt would have another.
      this.canReplay = false;
      return this.#latest!.id;
    };
    const signal = (): AbortSignal => {
      this.#controller ??= new AbortController();
      if (this.#hasEnded) this.#controller.abort(new EndedError(this.#latest!.id));
      return this.#controller.signal;
    };
    const beforeVote: BeforeVote = (check) => this.#latest!.beforeVote(check);
    const transaction: Transaction = {
      get id() {
        return id();
      },
      get signal() {
        return signal();
      },
      on: (target) =>
        sessionOf(
          target,
          withBeforeVote((operation) => this.#perform(target, operation), beforeVote),
        ),
    };
    const result = await this.#work(transaction);
    // The attempt cannot see operations that still wait for their replay.
    if (this.#live === undefined) this.#latest!.lastChecks ??= [];
    return result;
  }

  #perform(target: Target<unknown>, operation: unknown): Promise<unknown> {
    if (this.#hasEnded) return this.#latest!.perform(target, operation);
    if (!this.canReplay && this.#live !== undefined) return this.#live.perform(target, operation);
    const [sent, context] = [this.#record(operation), hooks && new hooks.AsyncResource("CoterieOperation")];
    const step: Step = { target, operation, sent, context, result: Promise.withResolvers() };
    // The work function may ignore the result.
    step.result.promise.catch(() => {});
    this.#steps.push(step);
    if (this.#live !== undefined) this.#send(this.#live, step);
    return step.result.promise;
  }

  #record(value: unknown): string | undefined {
    const text = this.canReplay ? fingerprint(value, this.#room) : undefined;
    this.#room -= text?.length ?? 0;
    if (text === undefined) this.canReplay = false;
    return text;
  }

  #send(attempt: RunningTransaction, step: Step): void {
    attempt.perform(step.target, step.operation).then(
      (result) => {
        if (this.#live === attempt) this.#deliver(step, result);
      },
      (error: unknown) => {
        if (this.#live !== attempt) return;
        if (this.canReplay && !this.#hasEnded && isConflict(error)) {
          this.#live = undefined;
          this.#conflict = error;
          return this.#interrupt(error);
        }
        this.canReplay = false;
        step.result.reject(error);
      },
    );
  }

  #deliver(step: Step, result: unknown): void {
    const { rows, insertId } = (result ?? {}) as { rows?: unknown[]; insertId?: unknown };
    this.#hasSeenData ||= rows?.length !== 0 || Boolean(insertId);
    step.seen = this.#record(result);
    step.result.resolve(result);
  }

  /** Repeats the operations in the program's order, including those that the work function adds in the meantime. */
  async #catchUp(attempt: RunningTransaction): Promise<void> {
    for (const step of this.#steps) {
      const { target, operation, sent, seen, context } = step;
      if (sent === undefined || fingerprint(operation, recordedMax) !== sent) this.#giveUp(attempt, target);
      const perform = (): Promise<unknown> => attempt.perform(target, operation);
      const result = await (context?.runInAsyncScope(perform) ?? perform());
      if (seen !== undefined && fingerprint(result, recordedMax) !== seen) this.#giveUp(attempt, target);
      if (step.seen === undefined) this.#deliver(step, result);
    }
    this.#live = attempt;
  }

  #giveUp(attempt: RunningTransaction, target: Target<unknown>): never {
    this.canReplay = false;
    // The error of a failed vote has no code. On the participant's node, its cause is the database's error.
    const { code, cause = this.previousError } = (this.previousError ?? {}) as Record<string, unknown>;
    const options = { cause: code === undefined ? cause : this.previousError };
    const error = this.#conflict ?? new ConflictError(target.name, false, options);
    attempt.failure ??= { target, error };
    throw error;
  }

  /** Called after the last attempt, with its error. Resolves when the work function has ended. */
  async end(error: unknown): Promise<void> {
    this.#hasEnded = true;
    // Operations of the live attempt get their own results.
    if (this.#live === undefined) for (const { result } of this.#steps) result.reject(error);
    // The function sees the rejection first, as it would without retries.
    await Promise.resolve();
    this.#controller?.abort(new EndedError(this.#latest!.id));
    await this.#result?.catch(() => {});
  }
}
