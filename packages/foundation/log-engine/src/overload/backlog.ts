import type { Clock } from "@coterie/host";
import { FairQueue, type QueuedCall, shedReason } from "./fair-queue.ts";

/** @internal */
export interface BacklogCall {
  readonly cost: number;
  readonly since: number;
  /** Infinite if the call must not be refused. */
  readonly timeoutMs: number;
  /** The client that has sent the call. */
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
 * Calls that wait for their start, in order. Once calls have missed their deadlines, it refuses those that have waited for long.
 * @deprecated A log queues its calls by itself.
 * @internal
 */
export class Backlog<Call extends BacklogCall> {
  readonly #clock: Clock;
  readonly #parts: BacklogParts<Call>;
  readonly #places: Map<Call, Place<Call>> = new Map();
  readonly #queue: FairQueue<Place<Call>> = new FairQueue(({ call }, waitedMs) => {
    this.#places.delete(call);
    this.#parts.refuse(call, shedReason(waitedMs));
  });

  constructor(clock: Clock, parts: BacklogParts<Call>) {
    this.#clock = clock;
    this.#parts = parts;
  }

  get size(): number {
    return this.#places.size;
  }

  get isClear(): boolean {
    return this.size === 0;
  }

  get calls(): Iterable<Call> {
    return this.#places.keys();
  }

  /** Every new call may wait. */
  refusalOf(_call: Call): Promise<string> | undefined {
    return undefined;
  }

  endPause(): void {}

  refusedLater(_cost: number, _timeoutMs: number): void {}

  add(call: Call): void {
    this.#places.set(call, placeOf(call));
    this.#queue.add(this.#places.get(call)!, call.since);
  }

  /** Returns whether the call was waiting. */
  delete(call: Call): boolean {
    const place = this.#places.get(call);
    return this.#places.delete(call) && this.#queue.delete(place!);
  }

  abandoned(call: Call, now: number): void {
    this.#queue.missed(placeOf(call), now);
  }

  completed(_cost: number, startedAt: number, now: number): void {
    this.#queue.completed(now - startedAt, now);
  }

  /** Starts the calls that fit. */
  advance(): void {
    const [queue, now] = [this.#queue, this.#clock.now()];
    for (let next = queue.next(now); next && this.#parts.fits(next.call); next = queue.next(now)) {
      queue.take(next, now);
      this.#places.delete(next.call);
      this.#parts.start(next.call);
    }
  }
}

type Place<Call> = QueuedCall & { readonly call: Call };

function placeOf<Call extends BacklogCall>(call: Call): Place<Call> {
  const { cost, since, timeoutMs } = call;
  return { call, cost, since, deadline: since + timeoutMs, limitMs: timeoutMs };
}
