import { OptionError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import type { TransactionId } from "../core/transaction-id.ts";
import { EndedError } from "../errors.ts";
import { type BeforeVote, withBeforeVote } from "../participants/before-vote.ts";
import type { ParticipantHost, Perform, Target } from "../participants/participant.ts";
import { warnOnce } from "../participants/warn-once.ts";

/** The argument of the work function. */
export interface Transaction {
  readonly id: TransactionId;
  /** Aborted when the transaction ends before the work function returns, for example because of a timeout. */
  readonly signal: AbortSignal;
  /** Returns a session with a participant. A failed operation aborts the whole transaction, even if the error is caught. */
  on<Session>(target: Target<Session>): Session;
}

export type WorkFunction<Result> = (transaction: Transaction) => Result | Promise<Result>;

/** Implements `tx.on`. */
export function sessionOf<Session>(target: Target<Session>, perform: Perform): Session {
  // The error does not show the value: a pool or a connection string contains a password.
  if (typeof target?.session !== "function")
    throw new OptionError(
      target instanceof Promise
        ? "tx.on got a promise instead of a participant. Await the call that opens it."
        : typeof target?.node === "string"
          ? "tx.on needs session too for a participant of another node, as in { node, name, session: keyValueSession }. For a database, use postgresSession or mysqlSession."
          : 'tx.on expects a participant, such as keyValues({ name: "orders" }). For a database, pass the result of postgres, mysql or sqlite, not its pool or connection.',
    );
  return target.session(perform);
}

/** Carries out one operation at a participant, and counts it. */
export type Operate = (target: Target<unknown>, operation: unknown) => Promise<unknown>;

const tooLate =
  "A transaction has committed without an operation that began after its function had returned. Await all work in the function: use for...of instead of forEach(async ...).";

/** A transaction while its work function runs. */
export class RunningTransaction implements Transaction {
  readonly id: TransactionId;
  readonly #operate: Operate;
  /** Created on first use, because aborting a signal takes about a tenth of a transaction's time. */
  #controller: AbortController | undefined;
  #ended = false;
  readonly #beforeVote: BeforeVote = (check) => this.beforeVote(check);
  /** Set once the transaction has committed. An operation that fails then was too late, and its caller may not notice. */
  #committedOn: ParticipantHost | undefined;
  readonly #pending: Set<Promise<unknown>> = new Set();
  /** An operation has started since the last wait for a turn of the event loop began. */
  #wasActive = false;
  /** Set if operations may follow the work function's return. See `BeforeVote`. */
  lastChecks: (() => void)[] | undefined;
  /** Whether another attempt would follow a conflict, and would probably succeed. */
  retriesEasily: () => boolean = () => false;
  /** The transaction was in a deadlock across participants. */
  gaveWay = false;
  /** The first failed operation. The transaction can then only be aborted. */
  failure: { readonly target: Target<unknown>; readonly error: unknown } | undefined;

  constructor(id: TransactionId, operate: Operate) {
    this.id = id;
    this.#operate = operate;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#ended) this.#controller.abort(new EndedError(this.id));
    return this.#controller.signal;
  }

  on<Session>(target: Target<Session>): Session {
    return sessionOf(
      target,
      withBeforeVote((operation) => this.perform(target, operation), this.#beforeVote),
    );
  }

  beforeVote(check: () => void): void {
    this.lastChecks ??= [];
    this.lastChecks.push(check);
  }

  perform(target: Target<unknown>, operation: unknown): Promise<unknown> {
    const result = this.#ended ? Promise.reject(new EndedError(this.id)) : this.#operate(target, operation);
    this.#pending.add(result);
    this.#wasActive = true;
    // The work function may ignore the returned promise; `settled` waits for it and `failure` keeps its error.
    result.then(
      () => void this.#pending.delete(result),
      (error: unknown) => {
        this.#pending.delete(result);
        this.failure ??= { target, error };
        warnOnce(this.#committedOn, tooLate);
      },
    );
    return result;
  }

  /** Resolves once all operations have ended, including those that the work function did not await. */
  async settled(): Promise<void> {
    while (this.#pending.size > 0) await Promise.allSettled(this.#pending);
  }

  /**
   * Calls `conclude` once no operation is running or about to start. It is a callback because another operation could start
   * before the caller of a promise continues.
   */
  async whenIdle(clock: Clock, conclude: () => void): Promise<void> {
    // Code that waits for one of these operations may start another.
    if (this.#pending.size > 0) this.lastChecks ??= [];
    while (this.lastChecks !== undefined) {
      await this.settled();
      if (this.failure !== undefined || this.#ended) break;
      this.#wasActive = this.#pending.size > 0;
      await new Promise<void>((resolve) => clock.wake(clock.now(), resolve));
      if (!this.#wasActive) for (const check of this.lastChecks) check();
      if (!this.#wasActive) break;
    }
    conclude();
  }

  /** `committedOn` is the node's host, if the transaction has committed. */
  end(committedOn?: ParticipantHost): void {
    this.#committedOn = committedOn;
    if (this.failure !== undefined) warnOnce(committedOn, tooLate);
    this.#ended = true;
    this.#controller?.abort(new EndedError(this.id));
  }
}
