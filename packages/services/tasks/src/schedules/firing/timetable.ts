import { Heap } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";
import { ClockJumps } from "@coterie/service-kit/internal";
import type { CronTimes } from "../cron/cron-times.ts";

/** The wall clock is checked at least this often, because it may be adjusted while the schedules wait. */
const checkMs = 60_000;
const doubtCheckMs = 250;
/** A clock that goes back by less than this keeps its planned times. */
const setBackMsMin = 2_000;
/** How many schedules are found due, or are planned again, in one turn of the event loop. */
const perTurn = { due: 2_000, planned: 50 };

/** A schedule. Only the timetable uses the fields that are not read-only. */
export interface Timed {
  readonly times: CronTimes;
  /** The time that the schedule waits for. */
  nextAt: number;
  /** The place in the heap, or -1. */
  place: number;
  /** Orders the schedules with the same time. */
  number: number;
  /** If several times have passed, because the process was suspended or its clock was set forward, `at` is the first. */
  onDue(at: number): void;
}

/** Lets any number of schedules wait for their next times, with one timer. A schedule that is due leaves the timetable. */
export class Timetable {
  readonly #clock: Clock;
  readonly #heap: Heap<Timed> = new Heap(isBefore, (timed, place) => {
    timed.place = place;
  });
  #count = 0;
  #jumps: ClockJumps;
  #timer: { readonly end: number; cancel: Cancel } | undefined;
  /** When the current wait began, on the monotonic clock. */
  #began = 0;
  /** The most that the wall clock was ahead of the monotonic clock when a time was planned. */
  #offsetMax: number = Number.NEGATIVE_INFINITY;
  /** After the clock was set back: the schedules that must be planned again, and from which time. */
  #outdated: { readonly all: Timed[]; readonly from: number } | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#jumps = new ClockJumps(clock);
  }

  /** Accepts the present time of the wall clock. Call it for the first schedule, which has no earlier time to compare with. */
  trustClock(): void {
    this.#jumps = new ClockJumps(this.#clock);
  }

  isInDoubt(): boolean {
    return this.#jumps.isInDoubt();
  }

  /** Waits for the schedule's first time after `from`, if there is one. */
  add(timed: Timed, from: number): void {
    const now = this.#clock.now();
    const wall = this.#clock.wall();
    if (this.#timer === undefined) this.#began = now;
    this.#offsetMax = Math.max(this.#offsetMax, wall - now);
    timed.number ||= ++this.#count;
    this.#plan(timed, from);
    if (this.#heap.first === timed) this.#wait(now, wall);
  }

  delete(timed: Timed): void {
    this.#remove(timed);
    if (this.#heap.size > 0) return;
    this.#timer?.cancel();
    this.#timer = this.#outdated = undefined;
    this.#offsetMax = Number.NEGATIVE_INFINITY;
  }

  #plan(timed: Timed, from: number): void {
    this.#remove(timed);
    timed.nextAt = timed.times.after(from) ?? Number.POSITIVE_INFINITY;
    if (timed.nextAt < Number.POSITIVE_INFINITY) this.#heap.push(timed);
  }

  #wait(now: number, wall: number): void {
    const first = this.#heap.first;
    if (first === undefined) return;
    this.#checkAt(now + (this.#outdated ? 0 : Math.max(0, Math.min(first.nextAt - wall, checkMs))));
  }

  #checkAt(end: number): void {
    const clock = this.#clock;
    if (this.#timer && this.#timer.end <= end) return;
    this.#timer?.cancel();
    const check = (): void => {
      this.#timer = undefined;
      this.#check();
    };
    // With an earlier look, a jump that has already lasted long enough does not delay the run.
    const look = (): void => {
      this.#jumps.isInDoubt();
      this.#timer!.cancel = clock.wake(end, check);
    };
    const lookAt = end - ClockJumps.doubtMs;
    this.#timer = { end, cancel: lookAt > clock.now() ? clock.wake(lookAt, look) : clock.wake(end, check) };
  }

  #check(): void {
    const now = this.#clock.now();
    if (this.#jumps.isInDoubt()) return this.#checkAt(now + doubtCheckMs);
    const wall = this.#clock.wall();
    if (wall - now < this.#offsetMax - setBackMsMin) {
      // The corrected clock may have passed a time during the wait.
      this.#outdated = { all: [...this.#heap.items], from: Math.ceil(wall - (now - this.#began)) };
      this.#offsetMax = wall - now;
    }
    this.#began = now;
    for (const timed of this.#outdated?.all.splice(-perTurn.planned) ?? [])
      if (timed.place >= 0 && timed.nextAt > wall) this.#plan(timed, this.#outdated!.from);
    if (this.#outdated?.all.length === 0) this.#outdated = undefined;
    const due: Timed[] = [];
    while (due.length < perTurn.due && this.#heap.size > 0 && this.#heap.first!.nextAt <= wall) {
      due.push(this.#heap.first!);
      this.#remove(this.#heap.first!);
    }
    this.#wait(now, wall);
    for (const timed of due) timed.onDue(timed.nextAt);
  }

  #remove(timed: Timed): void {
    if (timed.place < 0) return;
    this.#heap.removeAt(timed.place);
    timed.place = -1;
  }
}

function isBefore(a: Timed, b: Timed): boolean {
  return a.nextAt < b.nextAt || (a.nextAt === b.nextAt && a.number < b.number);
}
