import {
  BusyError,
  errorText,
  oldestKey,
  StoppedError,
  sleep,
  TimeoutError,
  Waiting,
} from "@coterie/node-kit";
import { OptionError as MistakeError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { ResultNotKeptError, SessionExpiredError } from "@coterie/state-machine";
import { OptionError, OutcomeUnknownError } from "../../errors.ts";
import type { Limits, ProposeOptions } from "../../options.ts";
import { shedReason } from "../../overload/fair-queue.ts";
import { Attempts } from "./attempts.ts";

/** A refused retry waits this long, or a loop that retries while `mayCommit` is true would block the process. */
const refusalPauseMs = 10;

interface SessionParts<Command, Result> {
  /** Encodes a command. Throws what the state machine's codec throws. */
  readonly encode: (command: Command) => Uint8Array;
  readonly propose: (command: Uint8Array, options: ProposeOptions) => Promise<Result>;
  readonly close: (id: number) => Promise<void>;
  readonly clock: Clock;
  readonly limits: Pick<Limits, "timeoutMs" | "pendingMax" | "pendingBytesMax">;
  /** How many results every member keeps for a session. */
  readonly answersMax: number;
  readonly busy: (what: string) => Error;
  /** The error for a command that was not proposed in time. `mayCommit`: an earlier call may have proposed it. */
  readonly timedOut: (timeoutMs: number, mayCommit?: boolean) => Error;
}

/**
 * A client of the group that every member knows. Each of the client's commands takes effect exactly once, even if it is
 * proposed again after an unknown outcome (§8; Ongaro's thesis, §6.3).
 *
 * Members keep the last `answersMax` results, in the order in which the commands were applied, and treat older commands as
 * completed. Commands can overtake each other, so a command may be at most `answersMax / 2` ahead of the oldest incomplete
 * command. Otherwise it waits, unless the older command's caller has given up: its call has failed, and it has not retried
 * in the same turn of the event loop.
 */
export class Session<Command, Result> {
  readonly id: number;
  readonly #parts: SessionParts<Command, Result>;
  #sequence = 0;
  /** Whether the latest call was refused before it got a number. */
  #lacksNumber = false;
  /** Counts the held commands, and those that were released but are not proposed yet. */
  #delayed = 0;
  /** All commands up to this number are completed. */
  #answered = 0;
  /** Incomplete commands in order, with the number of waiting calls for each. */
  readonly #unanswered: Map<number, number> = new Map();
  /** Commands that are too far ahead of the oldest incomplete command, in order. */
  readonly #held: Set<number> = new Set();
  /** The commands after `#answered` that the log has refused. They have no result, so they take no room. */
  readonly #refused: Set<number> = new Set();
  readonly #attempts: Attempts = new Attempts();
  /** The numbers of the calls that have failed in this turn. They still count as waiting. */
  readonly #failed: number[] = [];
  readonly #waiting: Waiting<void>;
  /** No held command has a lower number. */
  #firstHeld = 0;
  #succeededAt = Number.NEGATIVE_INFINITY;

  constructor(id: number, parts: SessionParts<Command, Result>) {
    this.id = id;
    this.#parts = parts;
    this.#waiting = new Waiting(parts.clock, true);
  }

  /**
   * Like the log's `propose`, but tries again if the outcome is unknown because of a snapshot. After an error whose `mayCommit`
   * is true, pass the command to `retry` with its number, which `sequence` returns right after this call. The codec's
   * bytes are not copied, so they must stay unchanged until the call has ended.
   */
  async propose(command: Command, options: ProposeOptions = {}): Promise<Result> {
    // A command that cannot be encoded gets no number, because the number would hold back later commands.
    let encoded = this.#parts.encode(command);
    if (this.#delayed === 0 && this.#mayGo(this.#sequence + 1)) {
      this.#lacksNumber = false;
      this.#unanswered.set(++this.#sequence, 0);
      return this.#propose(this.#sequence, encoded, options);
    }
    this.#lacksNumber = true;
    options.signal?.throwIfAborted();
    this.#admit(encoded.length);
    this.#lacksNumber = false;
    // The codec may have returned the caller's own bytes, which can change during the wait.
    encoded = new Uint8Array(encoded);
    const sequence = ++this.#sequence;
    this.#unanswered.set(sequence, 1);
    let timeoutMs: number;
    this.#delayed++;
    try {
      timeoutMs = await this.#hold(sequence, encoded.length, options);
    } finally {
      this.#delayed--;
      this.#release();
    }
    this.#unanswered.set(sequence, 0);
    const { timeLimit = { ms: options.timeoutMs ?? this.#parts.limits.timeoutMs } } = options;
    return this.#propose(sequence, encoded, { ...options, timeoutMs, timeLimit });
  }

  #release(): void {
    for (; this.#held.size > 0; this.#firstHeld++) {
      if (!this.#held.has(this.#firstHeld)) continue;
      if (!this.#mayGo(this.#firstHeld)) return;
      this.#held.delete(this.#firstHeld);
      this.#waiting.answer(this.#firstHeld, undefined);
    }
  }

  #renewed(deadline: number, { timeLimit }: ProposeOptions): number {
    return timeLimit?.isRenewed ? Math.max(deadline, this.#succeededAt + timeLimit.ms) : deadline;
  }

  /** Whether members have room for the command's result in addition to all results that may still be requested. */
  #mayGo(sequence: number): boolean {
    while (sequence - this.#answered - this.#refused.size > (this.#parts.answersMax + 1) / 2) {
      const oldest = oldestKey(this.#unanswered);
      if (oldest === undefined || this.#unanswered.get(oldest)! > 0) return false;
      this.#settle(oldest);
    }
    return true;
  }

  #admit(bytes: number): void {
    const { busy, limits } = this.#parts;
    if (this.#waiting.size >= limits.pendingMax || this.#waiting.bytes + bytes > limits.pendingBytesMax)
      throw busy(`${this.#waiting.size} commands of session ${this.id} wait for an earlier one.`);
  }

  /** Resolves with the remaining time once the command may be proposed. */
  async #hold(sequence: number, bytes: number, options: ProposeOptions): Promise<number> {
    const { clock, limits, timedOut, busy } = this.#parts;
    const { timeoutMs = limits.timeoutMs } = options;
    const deadline = clock.now() + timeoutMs;
    const without = {
      timedOut: () =>
        clock.now() - this.#succeededAt < timeoutMs / 2 ? busy(shedReason(timeoutMs)) : timedOut(timeoutMs),
      renewedUntil: () => this.#renewed(deadline, options),
    };
    if (this.#held.size === 0) this.#firstHeld = sequence;
    this.#held.add(sequence);
    try {
      await this.#waiting.wait(sequence, options, timeoutMs, without, bytes);
    } catch (error) {
      this.#held.delete(sequence);
      this.#settle(sequence);
      throw error;
    }
    return Math.max(0, this.#renewed(deadline, options) - clock.now());
  }

  /** Whether commands wait for earlier ones. No command of the session can overtake them. */
  static isHolding<Command, Result>(session: Session<Command, Result>): boolean {
    return session.#held.size > 0;
  }

  /** The number of the latest command, for `retry`. It is 0 if the session had no room for that command, which must be proposed again. */
  get sequence(): number {
    return this.#lacksNumber ? 0 : this.#sequence;
  }

  /** Proposes a command again with its old number. The command takes effect only if it has not already taken effect. */
  async retry(sequence: number, command: Command, options: ProposeOptions = {}): Promise<Result> {
    if (sequence === 0 && this.#held.size > 0)
      throw this.#parts.busy(`Session ${this.id} had no room for the command, which must be proposed again.`);
    if (sequence === 0)
      throw new OptionError(
        "The command was refused before it got a number, and had no effect. Propose it again.",
      );
    if (this.#held.has(sequence))
      throw await this.#inDoubt(this.#parts.busy(`Command ${sequence} waits for an earlier one.`));
    let encoded: Uint8Array;
    try {
      encoded = this.#parts.encode(command);
    } catch (error) {
      throw saysNoEffect(error) && this.#attempts.mayHaveEffect(sequence)
        ? await this.#inDoubt(error)
        : error;
    }
    this.#refused.delete(sequence);
    return this.#propose(sequence, encoded, options, true);
  }

  async #propose(
    sequence: number,
    command: Uint8Array,
    options: ProposeOptions,
    isRetry = false,
  ): Promise<Result> {
    const { clock, limits, timedOut } = this.#parts;
    let mayCommit = true;
    this.#join(sequence, 1);
    this.#attempts.begin(sequence, isRetry);
    try {
      const result = await this.#answer(sequence, command, options);
      this.#succeededAt = clock.now();
      return result;
    } catch (error) {
      if (!saysNoEffect(error)) throw error;
      const isAborted = error === options.signal?.reason;
      if (!this.#attempts.hasOthers(sequence)) {
        mayCommit = isAborted;
        throw error;
      }
      if (error instanceof TimeoutError && !isAborted)
        throw timedOut(options.timeoutMs ?? limits.timeoutMs, true);
      throw await this.#inDoubt(error);
    } finally {
      this.#attempts.end(sequence, mayCommit);
      if (this.#unanswered.has(sequence)) this.#leaveLater(sequence);
      this.#release();
    }
  }

  /** Returns the error for a call that was refused, while another call of the same command may take effect. */
  async #inDoubt(cause: unknown): Promise<Error> {
    await sleep(this.#parts.clock, refusalPauseMs);
    const message = `This attempt was refused, but another attempt of the command may take effect. ${errorText(cause)}`;
    // Callers must see that these errors will last. The other classes promise that a call had no effect.
    const error =
      cause instanceof StoppedError || cause instanceof MistakeError
        ? Object.assign(Reflect.construct(Error, [message], cause.constructor), cause)
        : this.#parts.timedOut(refusalPauseMs, true);
    return Object.assign(error, { message, cause, mayCommit: true });
  }

  /** A failed call keeps its place until the next turn, because its caller has not seen the error yet, and may retry. */
  #leaveLater(sequence: number): void {
    const { clock } = this.#parts;
    if (this.#failed.push(sequence) > 1) return;
    clock.wake(clock.now(), () => {
      for (const failed of this.#failed.splice(0)) this.#join(failed, -1);
      this.#release();
    });
  }

  #join(sequence: number, calls: number): void {
    const waiting = this.#unanswered.get(sequence);
    if (waiting !== undefined) this.#unanswered.set(sequence, waiting + calls);
  }

  async #answer(sequence: number, command: Uint8Array, options: ProposeOptions): Promise<Result> {
    const { clock, limits } = this.#parts;
    const deadline = clock.now() + (options.timeoutMs ?? limits.timeoutMs);
    let unknown: OutcomeUnknownError | undefined;
    for (;;) {
      const once = { session: this.id, sequence, answered: this.#answered };
      try {
        const result = await this.#parts.propose(command, {
          ...options,
          timeoutMs: Math.max(0, this.#renewed(deadline, options) - clock.now()),
          once,
        });
        this.#settle(sequence);
        return result;
      } catch (error) {
        if (error instanceof OutcomeUnknownError && clock.now() < this.#renewed(deadline, options)) {
          unknown = error;
          continue;
        }
        if (error instanceof ResultNotKeptError) this.#settle(sequence);
        // With the session, the log has forgotten whether the earlier attempt took effect.
        if (unknown && error instanceof SessionExpiredError) throw unknown;
        if (!saysNoEffect(error)) throw error;
        // This attempt had no effect, but an earlier one may have had.
        if (unknown) throw unknown;
        // A signal's reason says nothing about this command.
        if (this.#attempts.hasOthers(sequence) || error === options.signal?.reason) throw error;
        const isFirstRefusal = error instanceof BusyError && this.#unanswered.get(sequence) === 1;
        if (isFirstRefusal && this.#refused.size < limits.pendingMax) this.#refused.add(sequence);
        // The command has certainly not taken effect. Its number must not hold back later commands.
        this.#settle(sequence);
        throw error;
      }
    }
  }

  #settle(sequence: number): void {
    this.#unanswered.delete(sequence);
    // The first entry is the oldest.
    const oldest = oldestKey(this.#unanswered) ?? this.#sequence + 1;
    while (this.#refused.size > 0 && this.#answered < oldest - 1) this.#refused.delete(++this.#answered);
    this.#answered = oldest - 1;
  }

  /** Ends the session on every member. Await its commands first, because those that wait for room would fail. */
  close(): Promise<void> {
    return this.#parts.close(this.id);
  }
}

function saysNoEffect(error: unknown): boolean {
  return (error as { readonly mayCommit?: boolean } | null)?.mayCommit === false;
}
