import { withoutContext } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import { microtasksDone, real } from "./real.ts";

/** A timer of up to this length paces a call, such as the writes of a stream. It also fires in real time. */
const paceMsMax = 100;
/** A timer of up to this length only lets the event loop turn. */
const yieldMsMax = 5;
const pollMsMax = 10_000;
/** A poll is parked once it has found nothing to do for this long. */
const idleMsMax = 15_000;

interface Timer {
  /** The test's time at which the timer fires. */
  readonly due: number;
  readonly delayMs: number;
  /** Whether the timer may fire while the test's time stands still. */
  readonly paces: boolean;
  readonly at: number;
  readonly fn: () => void;
  /** Since when the short timers that led to this one have changed nothing. */
  idleSince: number;
  stopReal: Cancel | undefined;
}

/**
 * The time of a test cluster. It moves from timer to timer, and skips polls: chains of short timers that change nothing.
 *
 * Calls must end while the test's time stands still. So very short timers also fire in real time, and the monotonic clock then
 * runs ahead by their length. Delays and alarms are not affected, because they follow the clock of the logs and the wall clock.
 */
export class TestClock {
  /** Milliseconds since the start. */
  time = 0;
  readonly forHost: Clock;
  readonly forLogs: Clock;
  #aheadMs = 0;
  #changes = 0;
  readonly #timers: Set<Timer> = new Set();
  /** The timers without a delay. */
  readonly #ready: Set<Timer> = new Set();
  readonly #parked: Set<Timer> = new Set();
  /** The timers that were set while the current timer fires. */
  #followers: Timer[] | undefined;

  constructor(start: number) {
    const wall = (): number => start + Math.floor(this.time);
    const now = (): number => this.time + this.#aheadMs;
    this.forHost = { now, wall, wake: (at, fn) => this.#set(at, at - now(), fn, true) };
    this.forLogs = { now: () => this.time, wall, wake: (at, fn) => this.#set(at, at - this.time, fn, false) };
  }

  /** Counts the calls of `noteChange`. */
  get changes(): number {
    return this.#changes;
  }

  /** Call this for each write and each call of a handler. */
  noteChange(): void {
    this.#changes++;
  }

  /** When the next timer fires, apart from parked polls. */
  get nextDue(): number {
    return this.#first()?.due ?? Number.POSITIVE_INFINITY;
  }

  /** Fires the next timer that is due, and everything that follows at once. Returns false if no timer is due. */
  async fireDue(): Promise<boolean> {
    const timer = this.#first();
    if (timer === undefined || timer.due > this.time) return false;
    const [changes, followers] = [this.#changes, [] as Timer[]];
    this.#followers = followers;
    for (let next: Timer | undefined = timer, left = 100; next && left > 0; left--) {
      this.#fire(next);
      await microtasksDone();
      [next] = this.#ready;
    }
    this.#followers = undefined;
    if (changes !== this.#changes || timer.delayMs > pollMsMax) return true;
    for (const follower of followers) {
      follower.idleSince = timer.idleSince;
      const isPoll = follower.delayMs <= pollMsMax && this.time - timer.idleSince > idleMsMax;
      if (isPoll && this.#timers.delete(follower)) this.#parked.add(follower);
    }
    return true;
  }

  /** Fires a timer that only lets the event loop turn. Returns false if there is none. */
  async fireYield(): Promise<boolean> {
    for (const timer of this.#timers)
      if (timer.paces && timer.delayMs <= yieldMsMax) {
        this.#fire(timer);
        await microtasksDone();
        return true;
      }
    return false;
  }

  /** Lets each parked poll look once more. */
  resumePolls(): void {
    for (const timer of this.#parked) this.#timers.add(timer);
    this.#parked.clear();
  }

  clear(): void {
    for (const timer of [...this.#ready, ...this.#timers, ...this.#parked]) this.#remove(timer);
  }

  #first(): Timer | undefined {
    let [first] = this.#ready;
    if (first === undefined)
      for (const timer of this.#timers) if (first === undefined || timer.due < first.due) first = timer;
    return first;
  }

  #set(at: number, leftMs: number, fn: () => void, isOfHost: boolean): Cancel {
    if (at === Number.POSITIVE_INFINITY) return () => {};
    const delayMs = Math.max(0, leftMs);
    const paces = isOfHost && delayMs <= paceMsMax;
    const [due, idleSince] = [this.time + delayMs, this.time];
    const timer: Timer = { due, delayMs, paces, at: isOfHost ? at : 0, fn, idleSince, stopReal: undefined };
    (delayMs === 0 ? this.#ready : this.#timers).add(timer);
    this.#followers?.push(timer);
    if (delayMs === 0 || paces) timer.stopReal = this.#setReal(timer);
    return () => this.#remove(timer);
  }

  #setReal(timer: Timer): Cancel {
    const fire = (): void => {
      this.#fire(timer);
      void microtasksDone();
    };
    if (timer.delayMs === 0) {
      const immediate = real.setImmediate(fire);
      return () => real.clearImmediate(immediate);
    }
    const timeout = real.setTimeout(fire, timer.delayMs);
    return () => real.clearTimeout(timeout);
  }

  #fire(timer: Timer): void {
    this.#remove(timer);
    // The loop also makes up for rounding.
    while (this.forHost.now() < timer.at) this.#aheadMs += Math.ceil(timer.at - this.forHost.now());
    withoutContext(timer.fn);
  }

  #remove(timer: Timer): void {
    timer.stopReal?.();
    timer.stopReal = undefined;
    for (const timers of [this.#ready, this.#timers, this.#parked]) timers.delete(timer);
  }
}
