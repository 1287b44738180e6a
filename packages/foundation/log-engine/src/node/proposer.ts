import { type Clock, type Wait, type WaitFailures, Waiting } from "@coterie/host";
import type { Outcome } from "@coterie/state-machine";
import type { AnyOrderingCore } from "../core/ordering-core.ts";
import { Checks } from "../options.ts";
import type { OpenedLog } from "./open.ts";
import { WriteTimer } from "./write-times.ts";

/** Callers that are waiting until their command is applied on this member. Limits their number and their commands' size. */
export class Proposer<Result> {
  readonly timer: WriteTimer;
  readonly #clock: Clock;
  readonly #core: AnyOrderingCore;
  readonly #opened: OpenedLog;
  readonly #checks: Checks;
  readonly #waiting: Waiting<Outcome<Result>>;
  readonly #failures: WaitFailures = {
    timedOut: (id, timeoutMs) => {
      this.timer.end(id);
      const mayCommit = this.#core.forgetProposal(id);
      return this.timedOut(timeoutMs, mayCommit);
    },
    aborted: (id) => {
      this.timer.end(id);
      this.#core.forgetProposal(id);
    },
  };
  #total = 0;

  constructor(opened: OpenedLog, core: AnyOrderingCore) {
    this.#opened = opened;
    this.#core = core;
    this.#clock = opened.host.clock;
    this.#checks = new Checks(opened.protocol.errors);
    this.#waiting = new Waiting(this.#clock);
    this.timer = new WriteTimer(this.#clock);
  }

  get metrics(): { readonly waiting: number; readonly bytes: number; readonly total: number } {
    return { waiting: this.#waiting.size, bytes: this.#waiting.bytes, total: this.#total };
  }

  /** Throws `OptionError`, `CommandTooLargeError` and `BusyError`. Rejects with `TimeoutError` or the signal's reason. */
  submit(data: Uint8Array, wait: Wait): Promise<Outcome<Result>> {
    this.#checks.wait(wait);
    this.#admit(data.length);
    wait.signal?.throwIfAborted();
    const now = this.#clock.now();
    const id = this.#core.propose(data, now);
    this.timer.begin(id, now);
    this.#total++;
    const { timeoutMs = this.#opened.limits.timeoutMs } = wait;
    return this.#waiting.wait(id, wait, timeoutMs, this.#failures, data.length);
  }

  timedOut(timeoutMs: number, mayCommit: boolean): Error {
    const { protocol, durable } = this.#opened;
    const { leader } = this.#core.inspection;
    const { syncMs } = durable.journal;
    return new protocol.errors.TimeoutError("A proposal", timeoutMs, leader, mayCommit, syncMs);
  }

  #admit(length: number): void {
    const { errors } = this.#opened.protocol;
    const { commandBytesMax, pendingMax, pendingBytesMax } = this.#opened.limits;
    if (length > commandBytesMax) throw new errors.CommandTooLargeError(length, commandBytesMax);
    if (this.#waiting.size >= pendingMax)
      throw new errors.BusyError(`${pendingMax} commands wait to be committed.`);
    const { bytes } = this.#waiting;
    if (bytes + length > pendingBytesMax) throw new errors.BusyError(`${bytes} bytes wait to be committed.`);
  }

  answer(id: number, outcome: Outcome<Result>): void {
    this.timer.end(id);
    this.#waiting.answer(id, outcome);
  }

  unknown(ids: readonly number[]): void {
    for (const id of ids) {
      this.timer.end(id);
      this.#waiting.refuse(id, new this.#opened.protocol.errors.OutcomeUnknownError());
    }
  }

  refuseAll(error: () => Error): void {
    this.#waiting.refuseAll(error);
  }
}
