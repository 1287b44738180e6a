import { StoppedError, sleep, TimeoutError, Waiting } from "@coterie/node-kit";
import type { Cancel, Clock, Wait } from "@coterie/ports";
import { type BatchSize, takeFitting } from "@coterie/service-kit/internal";
import type { Command, Ending } from "../../core/commands.ts";
import type { AcknowledgeLate } from "../../core/delivery/late-acknowledgements.ts";
import { limits } from "../../core/limits.ts";
import { DeliveryLostError, isDenial, isTooLarge, valuesOf } from "../../errors.ts";
import type { QueuesLog, Sessions } from "../../options.ts";
import type { ReportRoute } from "../history/reports.ts";

/** A delivery that has ended on this node, but not yet in the group. */
interface Ack extends BatchSize {
  readonly number: number;
  readonly session: number;
  readonly queue: string;
  ending: Ending;
  /** Whether the ending was already sent, but no response has arrived. */
  wasSent: boolean;
  /** Whether the ending is an acknowledgement that may count after the end of its session. */
  readonly mayBeLate: boolean;
}

const retryMs = 100;
/** Lazy endings wait until the previous batch is this old. */
const lazyMs = 20;
/** The size of the results in one command. */
const batchBytes = 524_288;

/**
 * How long a closing node waits for the group's response. If all nodes stop at once, the last nodes get no response. After a
 * longer wait, they could be killed before they release their folders. Unsettled deliveries end with the lease.
 */
export const closingMs = 1_500;

/**
 * Settles deliveries in batches. Retries as long as the session exists, even if no caller is waiting any more: otherwise the
 * messages would stay assigned to this node.
 *
 * One batch is in flight at a time. The next batch waits for the end of the event loop's turn, unless this node puts or asks
 * for a message first. Both commands then share their messages and disk writes. A batch of only lazy endings waits longer.
 */
export class AckBatcher {
  readonly #log: QueuesLog;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #sessions: Pick<Sessions, "session" | "end">;
  readonly #callers: Waiting<"cancelled" | undefined>;
  readonly #waiting: Ack[] = [];
  #inFlight: Promise<void> | undefined;
  #cancelFlush: Cancel | undefined;
  #flushAt = Number.POSITIVE_INFINITY;
  #sentAt = Number.NEGATIVE_INFINITY;
  #closed: (() => Error) | undefined;
  #last = 0;
  /** How many of the waiting endings are lazy. */
  #lazy = 0;
  /** The maximum number of deliveries in the next command. Halved after a command that was too large for the log. */
  #countMax: number = limits.stepMax;

  constructor(log: QueuesLog, clock: Clock, timeoutMs: number, sessions: Pick<Sessions, "session" | "end">) {
    this.#log = log;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#sessions = sessions;
    this.#callers = new Waiting(clock);
  }

  /** Resolves once the group has applied the ending, and tells if a cancellation came first. Throws `DeliveryLostError`, `TimeoutError`, or the signal's reason. */
  async settle(
    session: number,
    queue: string,
    ending: Ending,
    wait: Wait = {},
    isLazy = false,
    mayBeLate = false,
  ): Promise<"cancelled" | undefined> {
    if (this.#closed) throw this.#closed();
    const number = ++this.#last;
    const timedOut = (_: number, timeoutMs: number): Error =>
      new TimeoutError(
        `The group has not confirmed within ${timeoutMs} ms that message ${ending.id} was ${ending.how}. This node keeps trying.`,
        { mayCommit: true },
      );
    const settled = this.#callers.wait(number, wait, wait.timeoutMs ?? this.#timeoutMs, { timedOut });
    this.#waiting.push({
      number,
      session,
      queue,
      ending,
      wasSent: false,
      mayBeLate,
      count: 1,
      bytes: (ending.result ?? ending.error)?.length ?? 0,
    });
    if (isLazy) this.#lazy++;
    this.#flushSoon();
    return settled;
  }

  /** How many callers wait for the group's response. */
  get size(): number {
    return this.#callers.size;
  }

  get reportRoute(): ReportRoute {
    return {
      log: this.#log,
      clock: this.#clock,
      timeoutMs: this.#timeoutMs,
    };
  }

  /** Whether no more endings will be sent. */
  get isIdle(): boolean {
    return this.#closed !== undefined || (this.#waiting.length === 0 && this.#inFlight === undefined);
  }

  get #canSend(): boolean {
    return this.#waiting.length > 0 && this.#inFlight === undefined && this.#closed === undefined;
  }

  #flushSoon(): void {
    if (!this.#canSend) return;
    const now = this.#clock.now();
    const at = this.#lazy === this.#waiting.length ? Math.max(now, this.#sentAt + lazyMs) : now;
    if (at >= this.#flushAt) return;
    this.#cancelFlush?.();
    this.#flushAt = at;
    this.#cancelFlush = this.#clock.wake(at, () => this.flush());
  }

  /** Proposes the next batch now, unless a batch is in flight. */
  flush(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#flushAt = Number.POSITIVE_INFINITY;
    if (!this.#canSend) return;
    const batch = takeFitting(this.#waiting, { count: this.#countMax, bytes: batchBytes });
    // Endings that remain or are repeated have waited long enough.
    this.#lazy = 0;
    this.#sentAt = this.#clock.now();
    this.#inFlight = this.#send(batch).then(() => {
      this.#inFlight = undefined;
      this.#flushSoon();
    });
  }

  #send(batch: readonly Ack[]): Promise<void> {
    const { session } = this.#sessions;
    const current = batch.filter((ack) => ack.session === session);
    if (current.length === batch.length) return this.#propose(session!, current);
    const late = this.#sendLate(batch.filter((ack) => ack.session !== session));
    return current.length > 0 ? this.#propose(session!, current).then(() => late) : late;
  }

  /** For endings whose session has ended. One try is enough, because the group delivers their messages again. */
  async #sendLate(batch: readonly Ack[]): Promise<void> {
    const late = batch.filter(({ mayBeLate }) => mayBeLate);
    if (late.length > 0) {
      const endings = late.map(({ ending, queue }) => ({ ...ending, queue }));
      const command: AcknowledgeLate = { type: "acknowledge-late", version: 11, endings };
      try {
        const result = await this.#log.propose(command as unknown as Command, { timeoutMs: this.#timeoutMs });
        for (const i of valuesOf(result, "")) this.#callers.answer(late[i]!.number, undefined);
      } catch {
        for (const ack of late) ack.wasSent = true;
      }
    }
    for (const ack of batch) this.#lose(ack);
  }

  /** Settling a delivery twice is harmless, because only this session can settle it. */
  async #propose(session: number, batch: readonly Ack[]): Promise<void> {
    const endings = batch.map(({ ending }) => ending);
    const wait = { timeoutMs: this.#timeoutMs };
    try {
      const at = Math.round(this.#clock.wall());
      const result = await this.#log.propose({ type: "settle", session, endings, tellsLate: true, at }, wait);
      if (result.refused === undefined) {
        for (const i of result.values) this.#lose({ ...batch[i]!, wasSent: false });
        for (const i of result.cancelled ?? []) this.#callers.answer(batch[i]!.number, "cancelled");
        for (const { number } of batch) this.#callers.answer(number, undefined);
      } else {
        const late = this.#sendLate(batch);
        this.#sessions.end(session);
        await late;
      }
      this.#countMax = Math.min(limits.stepMax, 2 * this.#countMax);
    } catch (error) {
      if (error instanceof StoppedError || isDenial(error)) {
        for (const { number } of batch) this.#callers.refuse(number, error as Error);
        return;
      }
      if (!(isTooLarge(error) && this.#makeSmaller(batch))) {
        for (const ack of batch) ack.wasSent = true;
        await sleep(this.#clock, retryMs);
      }
      this.#waiting.push(...batch);
    }
  }

  /** Halves the next batch or, for a single delivery, drops the result or the error, or halves the reason. Returns false if it cannot. */
  #makeSmaller(batch: readonly Ack[]): boolean {
    this.#countMax = Math.max(1, Math.floor(batch.length / 2));
    if (batch.length > 1) return true;
    const ack = batch[0]!;
    const { error, ...withoutError } = ack.ending;
    ack.ending = withoutError;
    if (error !== undefined) return true;
    const { reason, result, ...rest } = ack.ending;
    if (result !== undefined) {
      ack.ending = { ...rest, reason: "the result is too large for the log" };
      return true;
    }
    if (!reason) return false;
    ack.ending = { ...ack.ending, reason: reason.slice(0, reason.length / 2).toWellFormed() };
    return true;
  }

  #lose({ number, queue, ending: { id, attempt }, wasSent }: Ack): void {
    this.#callers.refuse(number, new DeliveryLostError(queue, id, attempt, wasSent));
  }

  /** Resolves once the group has confirmed all endings so far. */
  async sent(): Promise<void> {
    for (this.flush(); this.#inFlight !== undefined; this.flush()) await this.#inFlight;
  }

  close(error: () => Error): void {
    this.#closed = error;
    this.#cancelFlush?.();
    this.#callers.refuseAll(
      () =>
        new StoppedError(
          "The queues were closed on this node before the group confirmed the call. It may still take effect.",
          { mayCommit: true },
        ),
    );
  }
}
