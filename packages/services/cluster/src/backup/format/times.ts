// Only their numbers order the segments. This file relates that order to a wall clock that may be wrong.
import type { Clock } from "@coterie/ports";
import type { ClockJump, SegmentHeader } from "./layout.ts";

/** Clocks that differ by less count as equal. */
const toleranceMs = 1_000;
const jumpsMax = 32;

/** A reading of both clocks. */
export interface Moment {
  readonly now: number;
  readonly wall: number;
}

export const momentOf = (clock: Clock): Moment => ({ now: clock.now(), wall: clock.wall() });

/** The age of a branch, as one writer counts it. */
export interface Age {
  readonly writer: string;
  readonly ms: number;
}

type Stamp = Pick<SegmentHeader, "time" | "ageMs" | "jumps">;

/** Gives segments their times. It compares the wall clock with the monotonic one, and with that of the previous writer. */
export class BranchClock {
  /** The age at the monotonic time 0. */
  #start: Age | undefined;

  read(now: number): Age | undefined {
    return this.#start && { ...this.#start, ms: this.#start.ms + now };
  }

  set(age: Age, now: number): void {
    this.#start = { ...age, ms: age.ms - now };
  }

  /** The times of the segment `number`, which follows `previous`. */
  stamp(
    writer: string,
    number: number,
    { now, wall }: Moment,
    previous: Stamp & { readonly writer?: string } = { time: wall },
  ): Stamp {
    const [age, before] = [this.read(now), previous.ageMs ?? 0];
    const isMeasured = age !== undefined && age.writer === previous.writer;
    const passedMs = isMeasured ? Math.max(0, Math.floor(age.ms - before)) : 0;
    this.set({ writer, ms: isMeasured ? age.ms : before }, now);
    const [from, to] = [previous.time + passedMs, Math.ceil(wall)];
    // After a restart, a later time may also mean that the cluster was down.
    const hasJumped = (isMeasured ? Math.abs(from - to) : from - to) > toleranceMs + passedMs / 1_000;
    return {
      time: hasJumped ? to : Math.max(to, previous.time),
      ageMs: before + passedMs,
      jumps: hasJumped ? [...(previous.jumps ?? []), { number, from, to }].slice(-jumpsMax) : previous.jumps,
    };
  }
}

/**
 * What to add to the times of each stretch of segments, in a search for the time `at`. `jumps` has the jump, if any, with which
 * each stretch begins. `end` is the time of the last segment, and `wall` is the reader's time.
 */
export function corrections(
  jumps: readonly (ClockJump | undefined)[],
  { at, end, wall }: { readonly at: number; readonly end: number; readonly wall: number },
): number[] {
  const offsets: number[] = [];
  for (const jump of jumps) offsets.push((offsets.at(-1) ?? 0) + (jump ? jump.to - jump.from : 0));
  const added = offsets.map(() => 0);
  const trust = (stretch: number, until: number): number => {
    for (let i = stretch + 1; i < until; i++) added[i] = offsets[stretch]! - offsets[i]!;
    return stretch;
  };
  // A clock is wrong if the backup ends in the future by it.
  const plausible = offsets.findLastIndex((offset) => end + offset - offsets.at(-1)! <= wall + toleranceMs);
  for (let i = plausible < 0 ? jumps.length - 1 : trust(plausible, jumps.length); i > 0;) {
    const { from, to } = jumps[i] ?? { from: 0, to: 0 };
    const slackMs = toleranceMs + Math.abs(to - from) / 100;
    const same = offsets.slice(0, i).findLastIndex((offset) => Math.abs(offset - offsets[i]!) <= slackMs);
    // The clock went back, and has never reached its old time again. So only the old clock knows `at`.
    if (same < 0 && to < from && end < from && from <= at)
      for (let later = i; later < jumps.length; later++) added[later]! += from - to;
    // A clock that has returned to an earlier course was wrong in between.
    i = same < 0 ? i - 1 : trust(same, i);
  }
  return added;
}

export const timeText = (ms: number): string => new Date(ms).toISOString();
