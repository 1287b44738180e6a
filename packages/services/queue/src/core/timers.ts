import type { Collections, Sorted } from "./collections.ts";
import type { Message, Order } from "./message.ts";

const never = Number.POSITIVE_INFINITY;

/** When a delivery times out, or a waiting message expires; 0: never. */
function deadlineOf({ session, availableAt, expiresAt }: Message): number {
  return session === 0 ? expiresAt : availableAt;
}

function timeOrder(timeOf: (message: Message) => number): Order {
  return {
    compare: (a, b) => timeOf(a) - timeOf(b) || a.id - b.id,
    fieldsOf: (message) => [timeOf(message), message.id],
  };
}

/** The delays of each key, from the last in its order to the first. An index on disk needs the id as its last field. */
const lastDueFirst: Order = {
  compare(a, b) {
    if (a.queue !== b.queue) return a.queue < b.queue ? -1 : 1;
    if (a.key !== b.key) return a.key < b.key ? -1 : 1;
    return b.dueOrder - a.dueOrder || b.id - a.id;
  },
  fieldsOf: ({ queue, key, dueOrder, id }) => [queue, key, -dueOrder, -id, id],
};

/** What the timers know of downtime. Snapshots contain these field names. */
export interface Shift {
  /** The sum of all skipped downtime. Shifted time is log time plus this offset. */
  readonly offsetMs: number;
  /** The wall-clock time minus the log time, when downtime was last skipped. */
  readonly wallLeadMs: number;
  /** No delay has a lower difference between `dueWall` and `shiftedAt`. */
  readonly leadMsMin: number;
}

export const noShift: Shift = { offsetMs: 0, wallLeadMs: 0, leadMsMin: never };

/**
 * The messages that change by themselves. Log time stands still while the group has no leader, but delays must count on. So since
 * version 5, delays are sorted by shifted time, and one command moves all of them. That also moves delays that began after the
 * downtime. `endOf` therefore checks each delay against its wall-clock time.
 */
export class Timers {
  readonly #deadlines: Sorted<Message>;
  /** Delays in log time, which must be shortened one by one. */
  readonly fixed: Sorted<Message>;
  readonly #shifted: Sorted<Message>;
  /** The delays that have a `dueOrder`. */
  readonly #ordered: Sorted<Message>;
  shift: Shift = noShift;

  constructor(collections: Collections) {
    this.#deadlines = collections.index("deadlines", timeOrder(deadlineOf));
    this.fixed = collections.index(
      "fixed",
      timeOrder(({ availableAt }) => availableAt),
    );
    this.#shifted = collections.index(
      "shifted",
      timeOrder(({ shiftedAt }) => shiftedAt),
    );
    this.#ordered = collections.index("ordered", lastDueFirst);
  }

  get size(): number {
    return this.#deadlines.size + this.fixed.size + this.#shifted.size;
  }

  #delaysFor({ session, availableAt, shiftedAt }: Message): Sorted<Message> | undefined {
    if (session !== 0 || availableAt === 0) return undefined;
    return shiftedAt === 0 ? this.fixed : this.#shifted;
  }

  enter(message: Message): void {
    if (deadlineOf(message) !== 0) this.#deadlines.set(message, undefined);
    const delays = this.#delaysFor(message);
    delays?.set(message, undefined);
    if (delays && message.dueOrder !== 0) this.#ordered.set(message, undefined);
    if (delays !== this.#shifted || message.dueWall === 0) return;
    const leadMs = message.dueWall - message.shiftedAt;
    if (leadMs < this.shift.leadMsMin) this.shift = { ...this.shift, leadMsMin: leadMs };
  }

  leave(message: Message): void {
    if (deadlineOf(message) !== 0) this.#deadlines.delete(message);
    const delays = this.#delaysFor(message);
    delays?.delete(message);
    if (delays && message.dueOrder !== 0) this.#ordered.delete(message);
    if (delays === this.#shifted && delays.size === 0) this.shift = { ...this.shift, leadMsMin: never };
  }

  /** The first timer, with its log time. */
  get next(): { readonly at: number; readonly message: Message } | undefined {
    let next: Timers["next"];
    const offer = (at: number, message: Message): void => {
      if (!next || at < next.at || (at === next.at && message.id < next.message.id)) next = { at, message };
    };
    const [deadline, fixed, shifted] = [
      this.#deadlines.minKey(),
      this.fixed.minKey(),
      this.#shifted.minKey(),
    ];
    if (deadline) offer(deadlineOf(deadline), deadline);
    if (fixed) offer(fixed.availableAt, fixed);
    if (shifted) offer(shifted.shiftedAt - this.shift.offsetMs, shifted);
    return next;
  }

  /** The log time at which the delay of a waiting message ends. */
  endOf({ availableAt, shiftedAt, dueWall }: Message): number {
    if (shiftedAt === 0 || dueWall === 0) return availableAt;
    const { offsetMs, wallLeadMs } = this.shift;
    return Math.min(availableAt, Math.max(shiftedAt - offsetMs, dueWall - wallLeadMs));
  }

  /** The delayed message that must join its key just before this one. */
  dueBefore(message: Message): Message | undefined {
    for (const other of this.#ordered.keys(message)) {
      if (other.queue !== message.queue || other.key !== message.key) break;
      if (other.id !== message.id) return other;
    }
    return undefined;
  }

  /** The most by which a delay in shifted time ends later than by the wall clock. */
  lateMs(time: number, wall: number): number {
    return wall - time - this.shift.offsetMs - this.shift.leadMsMin;
  }

  /** Skips up to `lostMs` of downtime. A repetition has no effect once the delays agree with the wall clock. */
  skip(time: number, wall: number, lostMs: number): void {
    const ms = Math.floor(Math.min(lostMs, this.lateMs(time, wall)));
    if (ms > 0) this.shift = { ...this.shift, offsetMs: this.shift.offsetMs + ms, wallLeadMs: wall - time };
  }
}
