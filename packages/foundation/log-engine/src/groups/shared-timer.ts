import { Heap } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";

interface Wake {
  readonly at: number;
  /** Decides the order of wakes with the same time: the wake that was set first is called first. */
  readonly number: number;
  /** Null once the function was called or cancelled. */
  fn: (() => void) | null;
}

/** Cancelled wakes are removed once there are at least this many, and more of them than active wakes. */
const cancelledMax = 1_024;
/**
 * A wake within this time gets a timer of its own. A leader sets and cancels one for each write, and the shared timer would
 * still wake the process for it.
 */
const nearMs = 1;

/** One timer for all groups: keeps their deadlines in a heap and only sets the host's timer for the earliest deadline. */
export class SharedTimer implements Clock, Disposable {
  readonly #clock: Clock;
  readonly #heap: Heap<Wake> = new Heap(before);
  #cancelled = 0;
  #next = 1;
  #armedFor = Number.POSITIVE_INFINITY;
  #disarm: Cancel = () => {};
  #isDisposed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The host's own clock, for a wait that must also end after the groups are closed. */
  get lasting(): Clock {
    return this.#clock;
  }

  now(): number {
    return this.#clock.now();
  }

  wall(): number {
    return this.#clock.wall();
  }

  /** O(log n). Cancelling is O(1). */
  wake(at: number, fn: () => void): Cancel {
    if (at === Number.POSITIVE_INFINITY) return () => {};
    const now = this.now();
    if (at > now && at <= now + nearMs && at < this.#armedFor)
      return this.#clock.wake(at, () => this.#isDisposed || fn());
    const wake: Wake = { at, number: this.#next++, fn };
    this.#heap.push(wake);
    this.#arm();
    return () => {
      if (wake.fn === null) return;
      wake.fn = null;
      this.#cancelled++;
      if (this.#cancelled >= cancelledMax && this.#cancelled * 2 > this.#heap.size) this.#removeCancelled();
    };
  }

  /** The number of wakes in the heap, including cancelled wakes that are still there. */
  get size(): number {
    return this.#heap.size;
  }

  /** Sets the host's timer for the earliest wake. If that wake was cancelled, the timer does nothing. */
  #arm(): void {
    const at = this.#heap.first?.at ?? Number.POSITIVE_INFINITY;
    if (at >= this.#armedFor) return;
    this.#disarm();
    this.#armedFor = at;
    this.#disarm = this.#clock.wake(at, () => this.#callDue());
  }

  #callDue(): void {
    this.#armedFor = Number.POSITIVE_INFINITY;
    const now = this.now();
    const due: Wake[] = [];
    while (this.#heap.size > 0 && (this.#heap.first!.at <= now || this.#heap.first!.fn === null))
      due.push(this.#heap.removeAt(0));
    this.#arm();
    for (const wake of due) {
      const { fn } = wake;
      wake.fn = null;
      if (fn === null) this.#cancelled--;
      else fn();
    }
  }

  #removeCancelled(): void {
    this.#heap.keep(({ fn }) => fn !== null);
    this.#cancelled = 0;
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#disarm();
    this.#heap.keep(() => false);
  }
}

function before(a: Wake, b: Wake): boolean {
  return a.at < b.at || (a.at === b.at && a.number < b.number);
}
