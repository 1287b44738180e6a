import { BusyError, type Clock, Waiting } from "@coterie/host";
import { ResultNotKeptError, SessionExpiredError, type Urgency } from "@coterie/state-machine";
import { OutcomeUnknownError } from "../errors.ts";
import type { Limits, ProposeOptions } from "../options.ts";
import { Backlog, type BacklogCall, costOfCall } from "../overload/backlog.ts";

interface SessionParts<Command, Result> {
  /** Encodes a command. Throws what the state machine's codec throws. */
  readonly encode: (command: Command) => Uint8Array;
  readonly propose: (command: Uint8Array, options: ProposeOptions) => Promise<Result>;
  readonly close: (id: number) => Promise<void>;
  readonly clock: Clock;
  readonly limits: Pick<Limits, "timeoutMs" | "pendingMax" | "pendingBytesMax">;
  /** How many results every member keeps for a session. */
  readonly answersMax: number;
  /** An urgent command is not refused for lack of time. */
  readonly urgencyOf?: (command: Command) => Urgency | undefined;
  readonly busy: (what: string) => Error;
  /** The error for a command that was not proposed in time. */
  readonly timedOut: (timeoutMs: number) => Error;
}

interface Held extends BacklogCall {
  readonly sequence: number;
}

/**
 * A client of the group that every member knows. Each of the client's commands takes effect exactly once, even if it is
 * proposed again after an unknown outcome (§8; Ongaro's thesis, §6.3).
 *
 * Members keep the last `answersMax` results, in the order in which the commands were applied, and treat older commands as
 * completed. Commands can overtake each other, so a command may be at most `answersMax / 2` ahead of the oldest incomplete
 * command. Otherwise it waits, unless the older command's caller has given up.
 */
export class Session<Command, Result> {
  readonly id: number;
  readonly #parts: SessionParts<Command, Result>;
  #sequence = 0;
  /** All commands up to this number are completed. */
  #answered = 0;
  /** Incomplete commands in order, with the number of waiting calls for each. */
  readonly #unanswered: Map<number, number> = new Map();
  /** Commands that are too far ahead of the oldest incomplete command, in order. */
  readonly #held: Set<number> = new Set();
  /** The commands after `#answered` that the log has refused. They have no result, so they take no room. */
  readonly #refused: Set<number> = new Set();
  readonly #backlog: Backlog<Held>;
  readonly #waiting: Waiting<void>;
  /** The cost of the commands that are proposed. */
  #running = 0;

  constructor(id: number, parts: SessionParts<Command, Result>) {
    this.id = id;
    this.#parts = parts;
    this.#waiting = new Waiting(parts.clock);
    this.#backlog = new Backlog(parts.clock, {
      running: () => this.#running,
      fits: ({ sequence }) => this.#mayGo(sequence),
      start: ({ sequence }) => {
        this.#held.delete(sequence);
        this.#waiting.answer(sequence, undefined);
      },
      refuse: ({ sequence }, reason) => this.#waiting.refuse(sequence, parts.busy(reason)),
    });
  }

  /**
   * Like the log's `propose`, but tries again if the outcome is unknown because of a snapshot. After an error whose `mayCommit`
   * is true, pass the command to `retry` with its number, which `sequence` returns right after this call.
   */
  async propose(command: Command, options: ProposeOptions = {}): Promise<Result> {
    // A command that cannot be encoded gets no number, because the number would hold back later commands.
    const encoded = this.#parts.encode(command);
    const mayGo = this.#backlog.size === 0 && this.#mayGo(this.#sequence + 1);
    const call =
      mayGo && this.#backlog.isClear ? undefined : this.#nextCall(command, encoded.length, options);
    const refusal = call && this.#backlog.refusalOf(call);
    if (refusal) throw this.#parts.busy(await refusal);
    if (mayGo) {
      this.#unanswered.set(++this.#sequence, 0);
      return this.#propose(this.#sequence, encoded, options);
    }
    options.signal?.throwIfAborted();
    this.#admit(encoded.length);
    const sequence = ++this.#sequence;
    this.#unanswered.set(sequence, 1);
    const timeoutMs = await this.#hold(call!, encoded.length, options);
    this.#unanswered.set(sequence, 0);
    return this.#propose(sequence, encoded, { ...options, timeoutMs });
  }

  #nextCall(command: Command, bytes: number, options: ProposeOptions): Held {
    const { clock, limits, urgencyOf } = this.#parts;
    const timeoutMs = urgencyOf?.(command)
      ? Number.POSITIVE_INFINITY
      : (options.timeoutMs ?? limits.timeoutMs);
    return { sequence: this.#sequence + 1, cost: costOfCall(bytes), since: clock.now(), timeoutMs };
  }

  /** Whether members have room for the command's result in addition to all results that may still be requested. */
  #mayGo(sequence: number): boolean {
    while (sequence - this.#answered - this.#refused.size > (this.#parts.answersMax + 1) / 2) {
      const [oldest] = this.#unanswered;
      if (oldest === undefined || oldest[1] > 0) return false;
      this.#settle(oldest[0]);
    }
    return true;
  }

  #admit(bytes: number): void {
    const { busy, limits } = this.#parts;
    if (this.#waiting.size >= limits.pendingMax || this.#waiting.bytes + bytes > limits.pendingBytesMax)
      throw busy(`${this.#waiting.size} commands of session ${this.id} wait for an earlier one.`);
  }

  /** Resolves with the remaining time once the command may be proposed. */
  async #hold(call: Held, bytes: number, options: ProposeOptions): Promise<number> {
    const { clock, limits, timedOut } = this.#parts;
    const { timeoutMs = limits.timeoutMs } = options;
    const deadline = clock.now() + timeoutMs;
    const without = { timedOut: () => timedOut(timeoutMs) };
    const { sequence } = call;
    this.#held.add(sequence);
    this.#backlog.add(call);
    try {
      await this.#waiting.wait(sequence, options, timeoutMs, without, bytes);
    } catch (error) {
      if (this.#backlog.delete(call)) this.#backlog.abandoned(call, clock.now());
      this.#held.delete(sequence);
      this.#settle(sequence);
      this.#backlog.advance();
      throw error;
    }
    return Math.max(0, deadline - clock.now());
  }

  /** Whether commands wait for earlier ones. No command of the session can overtake them. */
  static isHolding<Command, Result>(session: Session<Command, Result>): boolean {
    return session.#backlog.size > 0;
  }

  /** The number of the latest command, for `retry`. */
  get sequence(): number {
    return this.#sequence;
  }

  /** Proposes a command again with its old number. The command takes effect only if it has not already taken effect. */
  async retry(sequence: number, command: Command, options: ProposeOptions = {}): Promise<Result> {
    if (this.#held.has(sequence)) throw this.#parts.busy(`Command ${sequence} waits for an earlier one.`);
    this.#refused.delete(sequence);
    return this.#propose(sequence, this.#parts.encode(command), options);
  }

  async #propose(sequence: number, command: Uint8Array, options: ProposeOptions): Promise<Result> {
    const cost = costOfCall(command.length);
    const startedAt = this.#parts.clock.now();
    let hasSucceeded = false;
    this.#join(sequence, 1);
    this.#running += cost;
    try {
      const result = await this.#answer(sequence, command, options);
      hasSucceeded = true;
      return result;
    } catch (error) {
      const { timeoutMs = this.#parts.limits.timeoutMs } = options;
      if (error instanceof BusyError) this.#backlog.refusedLater(cost, timeoutMs);
      throw error;
    } finally {
      this.#join(sequence, -1);
      this.#running -= cost;
      if (hasSucceeded) this.#backlog.completed(cost, startedAt, this.#parts.clock.now());
      this.#backlog.advance();
    }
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
          timeoutMs: deadline - clock.now(),
          once,
        });
        this.#settle(sequence);
        return result;
      } catch (error) {
        if (error instanceof OutcomeUnknownError && clock.now() < deadline) {
          unknown = error;
          continue;
        }
        if (error instanceof ResultNotKeptError) this.#settle(sequence);
        // With the session, the log has forgotten whether the earlier attempt took effect.
        if (unknown && error instanceof SessionExpiredError) throw unknown;
        if ((error as { mayCommit?: boolean }).mayCommit !== false) throw error;
        // This attempt had no effect, but an earlier one may have had.
        if (unknown) throw unknown;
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
    const oldest = this.#unanswered.keys().next().value ?? this.#sequence + 1;
    while (this.#refused.size > 0 && this.#answered < oldest - 1) this.#refused.delete(++this.#answered);
    this.#answered = oldest - 1;
  }

  /** Ends the session on every member. */
  close(): Promise<void> {
    return this.#parts.close(this.id);
  }
}
