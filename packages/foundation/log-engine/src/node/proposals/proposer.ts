import { type WaitFailures, Waiting } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import { type LoggedCommand, type Outcome, ResultNotKeptError, type Urgency } from "@coterie/state-machine";
import type { AnyOrderingCore } from "../../core/ordering-core.ts";
import { Checks, type ProposeOptions } from "../../options.ts";
import { costOfCall, FairQueue, type QueuedCall, shedReason } from "../../overload/fair-queue.ts";
import { type Flight, SendWindow } from "../../overload/send-window.ts";
import { inGroup } from "../../protocol.ts";
import type { OpenedLog } from "../open.ts";
import { WriteTimer } from "./write-times.ts";

/** How often a member looks for lost commands that block its window. */
const sweepMs = 100;
/** A remote caller must get its refusal before it times out, or it would not know the outcome. */
const answerMsMax = 500;

interface Proposal extends QueuedCall {
  readonly number: number;
  readonly data: Uint8Array;
  readonly caller: ProposeOptions["caller"];
  readonly hasSession: boolean;
  readonly version: number | undefined;
  /** Whether an earlier attempt may have taken effect. */
  isRepeated: boolean;
  /** The core's id, once the core has the command. */
  id: number | undefined;
  /** Undefined until the command is sent, and if it has passed the window by. */
  flight: Flight | undefined;
}

/** The parts of a member that its proposer calls. */
export interface ProposerParts {
  /** Called after the core has got commands that had waited. */
  readonly touch: () => void;
  readonly urgencyOf: (command: Uint8Array) => Urgency | undefined;
}

/**
 * Callers that are waiting until their command is applied on this member. The core gets only a window of commands. The others
 * wait in a queue, where they can still be dropped, refused or overtaken.
 */
export class Proposer<Result> {
  readonly timer: WriteTimer = new WriteTimer();
  readonly #clock: Clock;
  readonly #core: AnyOrderingCore;
  readonly #opened: OpenedLog;
  readonly #parts: ProposerParts | undefined;
  readonly #checks: Checks;
  readonly #waiting: Waiting<Outcome<Result>>;
  readonly #window: SendWindow = new SendWindow();
  readonly #queue: FairQueue<Proposal> = new FairQueue(({ number }, waitedMs) =>
    this.#waiting.refuse(number, this.busy(shedReason(waitedMs))),
  );
  /** By the core's id. */
  readonly #sent: Map<number, Proposal> = new Map();
  /** Sent commands whose callers have given up. They keep their room in the window until they are applied or seem lost. */
  readonly #abandoned: Map<Proposal, { readonly term: number; readonly at: number }> = new Map();
  #cancelSweep: Cancel | undefined;
  #total = 0;
  #refused = 0;

  constructor(opened: OpenedLog, core: AnyOrderingCore, parts?: ProposerParts) {
    this.#opened = opened;
    this.#core = core;
    this.#parts = parts;
    this.#clock = opened.host.clock;
    this.#checks = new Checks(opened.protocol.errors);
    this.#waiting = new Waiting(this.#clock);
  }

  get metrics(): Readonly<Record<"waiting" | "bytes" | "total" | "refused", number>> {
    const { size, bytes } = this.#waiting;
    return { waiting: size, bytes, total: this.#total, refused: this.#refused };
  }

  /**
   * `data` is the encoded `command`. Throws `OptionError`, `CommandTooLargeError` and `BusyError`. Rejects with `BusyError`,
   * `TimeoutError` or the signal's reason.
   */
  submit(data: Uint8Array, options: ProposeOptions, command?: LoggedCommand): Promise<Outcome<Result>> {
    this.#checks.wait(options);
    const { timeoutMs = this.#opened.limits.timeoutMs } = options;
    const cost = costOfCall(data.length);
    const mayGo = this.#queue.size === 0 && this.#window.fits(cost);
    const lack = this.#lack(data.length, 1);
    const limit = options.timeLimit ?? options.caller?.timeLimit;
    const waitedMs = options.timeLimit?.isRenewed ? 0 : (options.timeLimit?.ms ?? 0) - timeoutMs;
    const hasWaited = waitedMs >= 1;
    const now = this.#clock.now();
    const urgency = mayGo && !hasWaited && !lack ? undefined : this.#urgencyOf(command);
    if (lack && (!urgency || this.#lack(data.length, 2))) throw this.busy(lack);
    options.signal?.throwIfAborted();
    const proposal: Proposal = {
      number: this.#total + 1,
      data,
      caller: urgency ? undefined : options.caller,
      client: options.caller?.caller,
      hasSession: command?.kind === "once",
      version: options.raisesTo,
      isRepeated: false,
      cost,
      since: hasWaited ? now - waitedMs : now,
      deadline: now + timeoutMs,
      limitMs: urgency || limit?.isRenewed ? Number.POSITIVE_INFINITY : (limit?.ms ?? timeoutMs),
      id: undefined,
      flight: undefined,
    };
    if (this.#queue.sheds(proposal, now)) throw this.busy(shedReason(waitedMs));
    this.#total++;
    if (mayGo) this.#send(proposal, now);
    else if (urgency === "first") this.#propose(proposal, now);
    else {
      this.#queue.add(proposal, now);
      this.#sweepLater();
    }
    const failures: WaitFailures = {
      renewedUntil: () => {
        if (limit?.isRenewed)
          return Math.min(this.#queue.completedAt, proposal.flight?.sentAt ?? Infinity) + limit.ms;
        return proposal.id === undefined && this.#missed(proposal) ? 0 : proposal.deadline;
      },
      timedOut: () => {
        const isShed = this.#missed(proposal) && proposal.id === undefined;
        const mayCommit = this.#abandon(proposal);
        return isShed
          ? this.busy(shedReason(this.#clock.now() - proposal.since))
          : this.timedOut(timeoutMs, mayCommit);
      },
      aborted: () => {
        this.#abandon(proposal);
      },
    };
    const answerMs =
      mayGo || !proposal.client || limit?.isRenewed ? 0 : Math.min(answerMsMax, timeoutMs / 10);
    return this.#waiting.wait(proposal.number, options, timeoutMs - answerMs, failures, data.length);
  }

  #missed(proposal: Proposal): boolean {
    return !proposal.caller?.isAborted && this.#queue.missed(proposal, this.#clock.now());
  }

  timedOut(timeoutMs: number, mayCommit: boolean): Error {
    const { protocol, durable, options } = this.#opened;
    const { leader } = this.#core.inspection;
    const { syncMs } = durable.journal;
    return new protocol.errors.TimeoutError(
      inGroup("A proposal", options.group),
      timeoutMs,
      leader,
      mayCommit,
      syncMs,
    );
  }

  /** Counts a refusal, and returns its error. */
  busy(reason: string): Error {
    this.#refused++;
    return new this.#opened.protocol.errors.BusyError(reason);
  }

  /** Why there is no memory for a command, if the limits are multiplied by `factor`. Throws `CommandTooLargeError`. */
  #lack(length: number, factor: number): string | undefined {
    const { commandBytesMax, pendingMax, pendingBytesMax } = this.#opened.limits;
    const { size, bytes } = this.#waiting;
    if (length > commandBytesMax)
      throw new this.#opened.protocol.errors.CommandTooLargeError(length, commandBytesMax);
    if (size >= factor * pendingMax) return `${size} commands wait to be committed.`;
    return bytes + length > factor * pendingBytesMax ? `${bytes} bytes wait to be committed.` : undefined;
  }

  #urgencyOf(logged: LoggedCommand | undefined): Urgency | undefined {
    if (logged === undefined) return undefined;
    // A client needs a session even for its acknowledgements.
    if (logged.kind === "open") return "first";
    return logged.kind === "close" ? "in-order" : this.#parts?.urgencyOf(logged.command);
  }

  #send(proposal: Proposal, now: number): void {
    this.#propose(proposal, now);
    proposal.flight = this.#window.send(proposal.cost, now);
  }

  #propose(proposal: Proposal, now: number): void {
    proposal.id = this.#core.propose(proposal.data, now, proposal.hasSession, proposal.version);
    this.#sent.set(proposal.id, proposal);
  }

  /** Returns whether the command may still be committed. */
  #abandon(proposal: Proposal): boolean {
    const now = this.#clock.now();
    this.timer.add(now - proposal.since);
    const mayCommit = !this.#queue.delete(proposal) && this.#core.forgetProposal(proposal.id!);
    if (mayCommit && proposal.flight)
      this.#abandoned.set(proposal, { term: this.#core.inspection.term, at: now });
    else this.#drop(proposal);
    // The next callers may be about to give up too, so their commands do not start now.
    this.#sweepLater(true);
    return mayCommit || proposal.isRepeated;
  }

  #drop(proposal: Proposal): void {
    this.#abandoned.delete(proposal);
    if (this.#sent.delete(proposal.id!) && proposal.flight) this.#window.drop(proposal.flight);
  }

  #sweepLater(isDue: boolean = this.#abandoned.size > 0): void {
    if (!isDue || this.#queue.size === 0) return;
    this.#cancelSweep ??= this.#clock.wake(this.#clock.now() + sweepMs, () => {
      this.#cancelSweep = undefined;
      this.advance();
      this.#sweepLater();
    });
  }

  /** Gives the core the waiting commands that fit. Call this after a slice of entries, so that they share a message. */
  advance(): void {
    for (const [proposal, { term, at }] of this.#abandoned) {
      const isRecent = this.#clock.now() - at < this.#opened.limits.timeoutMs;
      if (isRecent && term === this.#core.inspection.term) break;
      this.#drop(proposal);
    }
    if (this.#queue.size === 0) return;
    const now = this.#clock.now();
    for (let next = this.#queue.next(now); next; next = this.#queue.next(now)) {
      if (next.caller?.isAborted) {
        this.#queue.delete(next);
        this.#waiting.refuse(next.number, this.timedOut(now - next.since, false));
      } else if (this.#window.fits(next.cost)) {
        this.#queue.take(next, now);
        this.#send(next, now);
        this.#parts?.touch();
      } else return;
    }
  }

  /** Called when a command of another member is applied. */
  passed(bytes: number): void {
    this.#window.passed(costOfCall(bytes));
  }

  answer(id: number, outcome: Outcome<Result>): void {
    const proposal = this.#sent.get(id);
    if (proposal === undefined) return;
    // With the session, the log has forgotten whether the earlier attempt took effect.
    if (proposal.isRepeated && outcome.type === "refused" && !(outcome.error instanceof ResultNotKeptError))
      return this.unknown([id]);
    const now = this.#clock.now();
    this.#sent.delete(id);
    if (proposal.flight) {
      this.#window.complete(proposal.flight, now);
      this.#queue.completed(now - proposal.flight.sentAt, now);
    } else this.#window.passed(proposal.cost);
    if (this.#abandoned.size > 0 && this.#abandoned.delete(proposal)) return;
    this.timer.add(now - proposal.since);
    this.#waiting.answer(proposal.number, outcome);
  }

  /** Called when the core proposes commands again because a snapshot has hidden their outcomes. */
  repeated(ids: readonly number[]): void {
    for (const proposal of ids.flatMap((id) => this.#sent.get(id) ?? [])) proposal.isRepeated = true;
  }

  /** `endsLater`: the commands that wait behind these must not take effect either. */
  unknown(ids: readonly number[], endsLater = false): void {
    const sent = ids.flatMap((id) => this.#sent.get(id) ?? []);
    for (const proposal of endsLater ? [...sent, ...this.#queue.calls()] : sent) {
      if (!this.#abandoned.has(proposal)) this.timer.add(this.#clock.now() - proposal.since);
      this.#queue.delete(proposal);
      this.#drop(proposal);
      this.#waiting.refuse(proposal.number, new this.#opened.protocol.errors.OutcomeUnknownError());
    }
    this.advance();
  }

  /** Called when a snapshot has replaced entries, which may have included abandoned commands. */
  restored(): void {
    for (const proposal of this.#abandoned.keys()) this.#drop(proposal);
  }

  refuseAll(error: () => Error): void {
    this.#cancelSweep?.();
    for (const proposal of this.#queue.calls()) this.#queue.delete(proposal);
    this.#waiting.refuseAll(error);
  }
}
