import type { Cancel, Clock } from "@coterie/ports";
import type { Access } from "./access.ts";

/** The calls of all clients may take this share of the node's time. The rest is for the cluster. */
const busyShare = 0.8;
/** The clients may be this far ahead of their share. So the event loop turns after about 20 ms of work for them. */
const burstMs = 5;
/** The whole process may have been paused during a call, so the clients wait no longer than this after one. */
const restMsMax = 25;
/** A connection's turn ends with the call that exceeds this time. */
const turnMs = 1;

/** Continues the work for one connection. */
type Resume = () => void;

/** The connections of one token that wait for a turn, in order. */
interface Line {
  readonly waiting: Set<Resume>;
  /** The time that the token's turns have taken. The line with the lowest value is next. */
  usedMs: number;
}

/**
 * Shares a gateway's time. While the clients are within their share, every connection works at once. Otherwise they take turns,
 * and each token gets the same time, however many connections it has (start-time fair queuing).
 */
export class Turns {
  readonly #clock: Clock;
  readonly #lines: WeakMap<Access, Line> = new WeakMap();
  readonly #active: Set<Line> = new Set();
  /** The time at which the clients will have used no more than their share. */
  #restedAt = 0;
  /** The `usedMs` at the start of the latest turn. An idle token cannot save up time. */
  #floorMs = 0;
  #turn: { readonly resume: Resume; ms: number } | undefined;
  #cancelWake: Cancel | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether a connection may work now. If not, `resume` is called in its turn. */
  take(access: Access, resume: Resume, now: number): boolean {
    const turn = this.#turn;
    if (turn?.resume === resume ? turn.ms < turnMs : this.#active.size === 0 && this.#isRested(now))
      return true;
    const line = this.#lines.get(access) ?? { waiting: new Set(), usedMs: 0 };
    line.usedMs = Math.max(line.usedMs, this.#floorMs);
    line.waiting.add(resume);
    this.#lines.set(access, line);
    this.#active.add(line);
    if (!turn) this.#serveLater(now);
    return false;
  }

  /** Notes that the gateway has worked for a client since this time. Returns the current time. */
  worked(since: number): number {
    const now = this.#clock.now();
    this.#restedAt = Math.min(Math.max(this.#restedAt, since) + (now - since) / busyShare, now + restMsMax);
    if (this.#turn) this.#turn.ms += now - since;
    return now;
  }

  #isRested(now: number): boolean {
    return now >= this.#restedAt - burstMs;
  }

  #serveLater(now: number): void {
    this.#cancelWake ??= this.#clock.wake(Math.max(this.#restedAt - burstMs, now + 1), () => {
      this.#cancelWake = undefined;
      while (this.#active.size > 0 && this.#isRested(this.#clock.now())) this.#serveNext();
      if (this.#active.size > 0) this.#serveLater(this.#clock.now());
    });
  }

  #serveNext(): void {
    const line = [...this.#active].reduce((least, one) => (one.usedMs < least.usedMs ? one : least));
    const turn = { resume: line.waiting.values().next().value!, ms: 0 };
    line.waiting.delete(turn.resume);
    this.#floorMs = line.usedMs;
    this.#turn = turn;
    turn.resume();
    this.#turn = undefined;
    line.usedMs += turn.ms;
    if (line.waiting.size === 0) this.#active.delete(line);
  }

  /** Must be called once all connections have ended. */
  stop(): void {
    this.#cancelWake?.();
  }
}
