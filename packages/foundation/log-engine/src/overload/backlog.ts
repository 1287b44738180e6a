import type { Clock } from "@coterie/host";
import { DrainRate } from "./drain-rate.ts";
import { unqueuedFactor } from "./send-window.ts";

/**
 * The work for a call of this size. The constant stands for the time that even an empty command takes.
 * @internal
 */
export const costOfCall = (bytes: number): number => bytes + 256;

/** A refusal takes this long, so that a caller who retries in a loop cannot block the event loop. */
const refusalMs = 10;
const reviewMs = 250;
/** Overload begins once the calls that were refused or given up amount to this much time of work. */
const missedMsMax = 500;
/** Overload ends when no call was refused or given up for this long. */
const calmMs = 1_000;
/** During overload, a new call may wait for this long, and a call that already waits for `keptMs`. */
const shortMs = 400;
const keptMs = 2_000;
/** Without a window, calls also queue after their start. During overload, they may do so for this long. */
const unseenMs = 1_000;
/** A call in a full window takes about this many times the latency without a queue. */
const fullWindowFactor = 2.5;
/** A line is long if it can fill the window this many times. */
const longLineWindows = 2;
/** The default timeout of a client's call. */
const clientTimeoutMs = 10_000;

/** @internal */
export interface BacklogCall {
  readonly cost: number;
  readonly since: number;
  /** Infinite if the call must not be refused. */
  readonly timeoutMs: number;
  /** The client that has sent the call. `timeoutMs` is then only what the client's own queue has left of the timeout. */
  readonly client?: object | undefined;
}

/** @internal */
export interface BacklogParts<Call> {
  /** The cost of the calls that have started and not ended. */
  readonly running: () => number;
  /** The latency without a queue, if a `SendWindow` limits the running calls. */
  readonly baseMs?: () => number;
  readonly fits: (call: Call) => boolean;
  readonly start: (call: Call) => void;
  /** Rejects a waiting call with `BusyError`. */
  readonly refuse: (call: Call, reason: string) => void;
}

/**
 * Calls that wait for their start, in order. The backlog refuses those that would miss their deadlines at the measured rate.
 * So a single burst may use all of its time. But if calls keep failing, a long line only delays the recovery. The backlog then
 * counts as overloaded and keeps the line short, except for callers who are more patient than those that have failed.
 * @internal
 */
export class Backlog<Call extends BacklogCall> {
  readonly #clock: Clock;
  readonly #parts: BacklogParts<Call>;
  readonly #rate: DrainRate = new DrainRate();
  readonly #line: Set<Call> = new Set();
  /** Stays behind `#first`. A new iterator would have to skip all deleted calls. */
  #rest: Iterator<Call, undefined> | undefined;
  #first: Call | undefined;
  #cost = 0;
  /** When the youngest call has arrived, and when it expires. */
  #addedAt = 0;
  #addedUntil = 0;
  #reviewedAt = Number.NEGATIVE_INFINITY;
  #missedAt = Number.NEGATIVE_INFINITY;
  #missedCost = 0;
  /** The longest timeout among the calls that have failed. */
  #missedTimeoutMs = 0;
  /** The clients whose calls have failed. When their own queues shrink, their calls only seem more patient. */
  #missedClients: WeakSet<object> = new WeakSet();
  /** When a caller has last given up, and after how long. A signal does not tell its deadline in advance. */
  #abandonedAt = Number.NEGATIVE_INFINITY;
  #patienceMs = Number.POSITIVE_INFINITY;
  /** The shortest latency since the last time that no call ran. */
  #fastestMs = 0;
  #wasIdle = true;
  #latestMs = 0;
  #pause: Promise<void> | undefined;
  #endPause: (() => void) | undefined;

  constructor(clock: Clock, parts: BacklogParts<Call>) {
    this.#clock = clock;
    this.#parts = parts;
  }

  get size(): number {
    return this.#line.size;
  }

  /** Whether no call waits, and none would be refused. */
  get isClear(): boolean {
    return this.#line.size === 0 && !this.#rate.isMeasuring;
  }

  get calls(): Iterable<Call> {
    return this.#line;
  }

  /** Undefined if the new call may start or wait. Otherwise resolves with the reason for its refusal. */
  refusalOf(call: Call): Promise<string> | undefined {
    const now = call.since;
    if (this.#isCalm(now)) this.#rate.reset();
    this.#rate.resume(now);
    const { perMs } = this.#rate;
    if (perMs === undefined) return undefined;
    const aheadMs = this.#runningMs(perMs) + this.#cost / perMs;
    const isAdmitted = this.#isOverloadedFor(call, now)
      ? aheadMs <= this.#safeMs(call) && this.#cost / perMs <= this.#shortLineMs
      : aheadMs <= call.timeoutMs;
    if (isAdmitted || aheadMs === 0) return undefined;
    // A refusal that overload itself has caused must not extend it to more patient callers.
    this.#miss(call, aheadMs > call.timeoutMs ? call.timeoutMs : 0, now);
    this.#pause ??= new Promise<void>((resolve) => {
      this.#endPause = resolve;
      this.#clock.wake(this.#clock.now() + refusalMs, resolve);
    }).then(() => {
      this.#pause = undefined;
    });
    return this.#pause.then(() => reasonOf(aheadMs));
  }

  /** Delivers the refusals now. Call this before the clock stops. */
  endPause(): void {
    this.#endPause?.();
  }

  /** Refusals lower the measured rate, which would cause more of them. So while calls meet no queue, their latency counts. */
  #runningMs(perMs: number): number {
    const ms = this.#parts.running() / perMs;
    const isUnqueued = this.#latestMs < unqueuedFactor * (this.#parts.baseMs?.() ?? 0);
    return isUnqueued ? Math.min(ms, this.#latestMs) : ms;
  }

  /** On a long link, room may come only once per round. The line must be able to fill it. */
  get #shortLineMs(): number {
    return Math.min(Math.max(shortMs, this.#parts.baseMs?.() ?? 0), this.#patienceMs / 5);
  }

  /** The rate is optimistic, so a call that barely fits would often be wasted work. */
  #safeMs({ timeoutMs }: Call): number {
    const ms = 0.6 * timeoutMs + 0.4 * Math.min(this.#baseMs, timeoutMs);
    return this.#parts.baseMs ? ms : Math.min(ms, unseenMs + 2 * this.#baseMs);
  }

  add(call: Call): void {
    this.#line.add(call);
    this.#cost += call.cost;
    this.#addedAt = call.since;
    this.#addedUntil = call.since + call.timeoutMs;
  }

  /** Returns whether the call was waiting. */
  delete(call: Call): boolean {
    if (!this.#line.delete(call)) return false;
    this.#cost -= call.cost;
    if (call === this.#first) this.#first = undefined;
    if (this.#line.size === 0) this.#rest = undefined;
    return true;
  }

  /** Call this when the caller of a waiting or running call has given up. */
  abandoned(call: Call, now: number): void {
    const { since, timeoutMs } = call;
    if (this.#rate.perMs === undefined || timeoutMs === Number.POSITIVE_INFINITY) return;
    this.#miss(call, timeoutMs, now);
    this.#abandonedAt = now;
    this.#patienceMs = now - since;
  }

  /** Call this when a later queue has refused a started call. Only this backlog sees how long a call waits in all queues together. */
  refusedLater(cost: number, timeoutMs: number): void {
    this.#miss({ cost }, timeoutMs, this.#clock.now());
  }

  /** Call this when a call has succeeded, and no longer counts as running. */
  completed(cost: number, startedAt: number, now: number): void {
    const isIdle = this.#parts.running() === 0;
    if (this.#wasIdle || now - startedAt < this.#fastestMs) this.#fastestMs = now - startedAt;
    this.#wasIdle = isIdle;
    this.#latestMs = now - startedAt;
    if (this.#isCalm(now)) return this.#rate.reset();
    this.#rate.add(cost, now, this.#baseMs);
    if (this.#line.size === 0 && isIdle) this.#rate.pause(now);
  }

  /** Starts the calls that fit, and refuses those that have become hopeless. */
  advance(): void {
    if (this.#line.size === 0) return;
    const { fits, start } = this.#parts;
    const now = this.#clock.now();
    const { perMs } = this.#rate;
    if (perMs !== undefined && now - this.#reviewedAt >= reviewMs) this.#review(perMs, now);
    while (this.#line.size > 0) {
      this.#rest ??= this.#line.values();
      this.#first ??= this.#rest.next().value!;
      const call = this.#first;
      if (!fits(call)) return;
      this.delete(call);
      const runningMs =
        perMs === undefined ? fullWindowFactor * (this.#parts.baseMs?.() ?? 0) : this.#runningMs(perMs);
      const mayStart =
        perMs === undefined ? !this.#givesWay(call, runningMs, now) : this.#isInTime(call, runningMs, now);
      if (mayStart) start(call);
      else {
        this.#miss(call, call.timeoutMs, now);
        this.#parts.refuse(call, reasonOf(now - call.since + runningMs));
      }
    }
  }

  /**
   * On a long link, it takes as long as a timeout to measure the rate. Until then, a call that would probably end too late gives
   * way to a long line with much younger calls. The calls of a single burst have the same age, so they all get their chance.
   */
  #givesWay({ since, timeoutMs, cost }: Call, runningMs: number, now: number): boolean {
    const endsAt = now + runningMs;
    if (since + timeoutMs >= endsAt || this.#addedUntil < endsAt) return false;
    if (this.#addedAt < since + timeoutMs / 4) return false;
    return runningMs > 0 && this.#cost > longLineWindows * (this.#parts.running() + cost);
  }

  #isInTime(call: Call, runningMs: number, now: number): boolean {
    const waitedMs = now - call.since;
    // Where calls end in bunches, the best interval overstates the rate, and only their latency shows the time that is needed.
    if (runningMs > 0 && waitedMs + this.#latestMs > call.timeoutMs) return false;
    if (!this.#isOverloadedFor(call, now)) return waitedMs + runningMs <= call.timeoutMs;
    const patienceMs = now - this.#abandonedAt <= calmMs ? this.#patienceMs : call.timeoutMs;
    return waitedMs + 1.5 * runningMs <= Math.min(call.timeoutMs, patienceMs);
  }

  /** O(waiting calls). The rate may still improve, so a call stays unless it needs twice the time that it has left. */
  #review(perMs: number, now: number): void {
    this.#reviewedAt = now;
    const runningMs = this.#runningMs(perMs);
    let lineMs = 0;
    for (const call of this.#line) {
      const isHopeless = runningMs + lineMs > 2 * (call.since + call.timeoutMs - now);
      if (isHopeless || (lineMs > keptMs && this.#isOverloadedFor(call, now))) {
        this.delete(call);
        this.#parts.refuse(call, reasonOf(now - call.since + runningMs + lineMs));
      } else lineMs += call.cost / perMs;
    }
  }

  get #baseMs(): number {
    return this.#parts.baseMs?.() ?? this.#fastestMs;
  }

  #isMissing(now: number): boolean {
    // A window that has just grown takes new calls for a whole round, although the overload goes on.
    const roundMs = Math.max(this.#baseMs, Math.min(this.#latestMs, 3 * this.#baseMs));
    return now - this.#missedAt <= calmMs + roundMs;
  }

  #isCalm(now: number): boolean {
    return this.#line.size === 0 && !this.#isMissing(now);
  }

  #isOverloadedFor({ timeoutMs, client }: Call, now: number): boolean {
    const isOverloaded = this.#isMissing(now) && this.#missedCost > missedMsMax * this.#rate.perMs!;
    const clientMs = client && this.#missedClients.has(client) ? clientTimeoutMs : 0;
    return isOverloaded && timeoutMs <= 1.5 * Math.max(this.#missedTimeoutMs, clientMs);
  }

  #miss({ cost, client }: Pick<BacklogCall, "cost" | "client">, timeoutMs: number, now: number): void {
    if (!this.#isMissing(now)) {
      this.#missedCost = this.#missedTimeoutMs = 0;
      this.#patienceMs = Number.POSITIVE_INFINITY;
      this.#missedClients = new WeakSet();
    }
    if (client) this.#missedClients.add(client);
    this.#missedAt = now;
    this.#missedCost += cost;
    this.#missedTimeoutMs = Math.max(this.#missedTimeoutMs, timeoutMs);
  }
}

function reasonOf(aheadMs: number): string {
  return `Writes arrive faster than the group can complete them: those before this one need about ${Math.round(aheadMs)} ms. It had no effect.`;
}
