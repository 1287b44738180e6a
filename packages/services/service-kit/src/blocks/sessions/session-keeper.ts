import { nextInstant } from "@coterie/log-engine";
import { TimeoutError, Waiting } from "@coterie/node-kit";
import type { Cancel, Clock, Wait } from "@coterie/ports";
import { LeaseDeadline } from "./lease-deadline.ts";

/** The commands by which a service opens, renews and closes sessions, and what their results mean. */
export interface SessionCommands<Command, Result, Renewal> {
  readonly open: () => Command;
  /** The number of the new session, or the reason why the group refused to open one. */
  readonly opened: (result: Result) => number | Error;
  /** Returns the command that renews a session, or undefined to skip this renewal. */
  readonly renew: (session: number) => Command | undefined;
  /** The group's report in the result of a renewal; undefined if the session has ended. */
  readonly renewed: (result: Result) => Renewal | undefined;
  readonly close: (session: number) => Command;
}

export interface SessionEvents<Renewal> {
  /** Called when the session was opened (without an argument) or renewed. */
  readonly extended: (renewal?: Renewal) => void;
  /** Called when the lease may be over, so that others may get the session's locks. The session may still exist. */
  readonly lapsed: () => void;
  /** Called when the group has ended the session, and the next one is being opened. `lapsed` is called first. */
  readonly ended: (session: number) => void;
  /** Called when the group refused to open a session. The keeper tries again, unless it is paused. */
  readonly refused?: (error: Error) => void;
  /** Called when no more sessions will be opened. */
  readonly failed: (error: Error) => void;
}

export interface SessionKeeperOptions<Command, Result, Renewal> {
  readonly log: { propose(command: Command, wait: { readonly timeoutMs: number }): Promise<Result> };
  readonly clock: Clock;
  readonly leaseMs: number;
  /** How far the rates of two clocks may differ, as a fraction. Default: 0.1. */
  readonly clockDriftMax?: number;
  readonly commands: SessionCommands<Command, Result, Renewal>;
  readonly events: SessionEvents<Renewal>;
  /** Whether an error of the log is final. After any other error the next renewal tries again. */
  readonly isFinal: (error: unknown) => boolean;
  /** Repeats a renewal at once if its outcome is unknown, instead of waiting for the next one. Default: false. */
  readonly repeatsLostRenewals?: boolean;
  /** For clients. The keeper closes a session that is idle from one renewal to the next. `start` and `whenOpen` open another. */
  readonly onDemand?: SessionDemand | undefined;
}

export interface SessionDemand {
  /** Whether anything depends on the session. */
  isNeeded(): boolean;
  /** Keeps the process running until the returned function is called. */
  hold(): Cancel;
}

/** The number of renewals in one lease. The session survives even if all but the last are lost. */
const renewals = 3;
/** A renewal is slow if it takes this share of the lease. A burst of writes can triple that time before the next one ends. */
const slowShare = 1 / 6;

/** Keeps this node's session alive, and opens a new session when the old one has ended. */
export class SessionKeeper<Command, Result, Renewal> {
  readonly #options: SessionKeeperOptions<Command, Result, Renewal>;
  readonly #lease: LeaseDeadline;
  readonly #waiting: Waiting<number>;
  #waits = 0;
  #session: number | undefined;
  /** When the latest renewal was sent. */
  #renewedAt = Number.NEGATIVE_INFINITY;
  /** Whether the last renewal took much of the lease. Twice as many renewals then leave more time for each. */
  #isSlow = false;
  #isStarted = false;
  /** Whether `start` was called since the latest scheduled renewal. */
  #wasUsed = false;
  #isOpening = false;
  #isClosed = false;
  #failure: Error | undefined;
  #cancelRenewal: Cancel = () => {};
  /** Counts the calls of `renewNow`. */
  #urgent = 0;
  #isRenewingNow = false;

  constructor(options: SessionKeeperOptions<Command, Result, Renewal>) {
    const { clock, leaseMs, clockDriftMax, events } = options;
    this.#options = options;
    this.#lease = new LeaseDeadline(clock, leaseMs, () => events.lapsed(), clockDriftMax);
    this.#waiting = new Waiting(clock);
  }

  /** The current session, if there is one. */
  get session(): number | undefined {
    return this.#session;
  }

  /** While this is true, the group cannot have given the locks of this session to others. */
  get isAlive(): boolean {
    return this.#lease.isAlive;
  }

  /** When the lease ends by this node's own clock. */
  get until(): number {
    return this.#lease.until;
  }

  /** The longest time until the group ends the session of a stopped node: its lease, and the time until another node renews. */
  get endsWithinMs(): number {
    return this.#options.leaseMs * (1 + 1 / renewals);
  }

  /** The longest time for which `close` waits. */
  get closesWithinMs(): number {
    return this.#options.leaseMs / renewals;
  }

  /** Opens a session, and keeps it from now on. */
  start(): void {
    this.#wasUsed = true;
    if (!this.#isStarted && !this.#isClosed && !this.#failure) this.#keep();
  }

  /** Neither opens nor renews sessions until the next `start`. */
  pause(): void {
    this.#cancelRenewal();
    this.#isStarted = false;
  }

  /** Resolves with the session once it is open. Throws `TimeoutError`, the signal's reason, or the keeper's failure. */
  async whenOpen(wait: Wait & { readonly timeoutMs: number }): Promise<number> {
    if (this.#failure) throw this.#failure;
    const { onDemand } = this.#options;
    if (onDemand) this.start();
    if (this.#session !== undefined) return this.#session;
    const timedOut = (): Error =>
      new TimeoutError(`No session within ${wait.timeoutMs} ms: is a majority of the group up?`, {
        mayCommit: false,
      });
    const opened = this.#waiting.wait(++this.#waits, wait, wait.timeoutMs, { timedOut });
    return onDemand ? opened.finally(onDemand.hold()) : opened;
  }

  /**
   * Sends renewals at a fixed interval, without waiting for earlier results. A slow disk delays all renewals equally. All
   * services of a process renew at the same instants, so that their renewals share messages and disk writes.
   */
  #keep(): void {
    const { clock, leaseMs } = this.#options;
    this.#isStarted = true;
    const everyMs = leaseMs / renewals / (this.#isSlow ? 2 : 1);
    this.#cancelRenewal = clock.wake(nextInstant(clock.now(), everyMs), () => this.#onDue());
    void (this.#session === undefined ? this.#open() : this.#renew(this.#session));
  }

  #onDue(): void {
    const isBusy = this.#wasUsed || this.#isOpening || this.#waiting.size > 0;
    this.#wasUsed = false;
    if (isBusy || this.#options.onDemand?.isNeeded() !== false) return this.#keep();
    const session = this.#session;
    this.#session = undefined;
    this.#lease.end();
    this.pause();
    if (session !== undefined) void this.#closeSession(session);
  }

  async #open(): Promise<void> {
    if (this.#isOpening || this.#isClosed) return;
    this.#isOpening = true;
    const { log, clock, leaseMs, commands, events } = this.#options;
    const askedAt = clock.now();
    try {
      const opened = commands.opened(await log.propose(commands.open(), { timeoutMs: leaseMs }));
      if (this.#isClosed) {
        if (typeof opened === "number") await this.#closeSession(opened);
      } else if (typeof opened === "number") {
        this.#session = opened;
        this.#lease.extend(askedAt);
        events.extended();
        // The lease counts from the request. After a slow opening, it could end before the next regular renewal.
        if (clock.now() - askedAt > leaseMs / renewals) this.renewNow();
        this.#waiting.answerUpTo(this.#waits, opened);
      } else {
        this.#waiting.refuseAll(() => opened);
        events.refused?.(opened);
      }
    } catch (error) {
      this.#onError(error);
    } finally {
      this.#isOpening = false;
    }
  }

  async #renew(session: number): Promise<void> {
    const { log, clock, leaseMs, commands, events, repeatsLostRenewals } = this.#options;
    const askedAt = clock.now();
    const command = commands.renew(session);
    if (command === undefined) return;
    this.#renewedAt = askedAt;
    try {
      const renewal = commands.renewed(await log.propose(command, { timeoutMs: leaseMs }));
      this.#isSlow = clock.now() - askedAt > slowShare * leaseMs;
      if (renewal === undefined) this.end(session);
      else if (session === this.#session) {
        this.#lease.extend(askedAt);
        events.extended(renewal);
      }
    } catch (error) {
      this.#onError(error);
      // The member that received the renewal may have failed. Renewing twice does no harm.
      const isLost = error instanceof TimeoutError && error.mayCommit && askedAt === this.#renewedAt;
      if (repeatsLostRenewals && isLost && session === this.#session && !this.#failure)
        void this.#renew(session);
    }
  }

  /** Renews at once, so that the service gets a current report. If a renewal is in progress, another one follows it. */
  renewNow(): void {
    this.#urgent++;
    if (!this.#isRenewingNow) void this.#renewNow();
  }

  async #renewNow(): Promise<void> {
    this.#isRenewingNow = true;
    // Waits until the current command is applied, so that the renewal reports all of its effects.
    await null;
    for (let sent = 0; sent !== this.#urgent && this.#session !== undefined && !this.#failure;) {
      sent = this.#urgent;
      await this.#renew(this.#session);
    }
    this.#isRenewingNow = false;
  }

  /** Call this when the group rejects a command because it does not know the session. Opens the next session. */
  end(session: number): void {
    if (session !== this.#session) return;
    const { events } = this.#options;
    this.#session = undefined;
    this.#lease.end();
    events.lapsed();
    events.ended(session);
    void this.#open();
  }

  #onError(error: unknown): void {
    if (this.#options.isFinal(error)) this.stop(error as Error);
  }

  /** Stops renewing. The session lasts until its lease ends, or `close` is called. */
  stop(error: Error): void {
    if (this.#failure) return;
    this.#failure = error;
    this.#cancelRenewal();
    this.#waiting.refuseAll(() => error);
    this.#options.events.failed(error);
  }

  /** Ends the session, so that others need not wait until its lease ends. Waits up to `timeoutMsMax` for the confirmation. */
  async close(timeoutMsMax: number = Number.POSITIVE_INFINITY): Promise<void> {
    this.#isClosed = true;
    this.#cancelRenewal();
    this.#lease.close();
    const session = this.#session;
    this.#session = undefined;
    if (session !== undefined) await this.#closeSession(session, timeoutMsMax);
  }

  async #closeSession(session: number, timeoutMsMax: number = Number.POSITIVE_INFINITY): Promise<void> {
    const { log, commands } = this.#options;
    const timeoutMs = Math.min(timeoutMsMax, this.closesWithinMs);
    await log.propose(commands.close(session), { timeoutMs }).catch(() => {});
  }
}
