// Decides when a backup needs a new base, and which bases it keeps.
import type { Base, SegmentHeader } from "../format/layout.ts";

const dayMs = 86_400_000;
/** With a base after this share of the retention, three bases cover the retention and `doubtMs`. */
const periodShare = 0.6;
/** A restore writes the changes since its base to the disk, and applies them. These limit that work for a small base. */
const replayBytesMin = 2 ** 28;
const replayBytesMax = 2 ** 31;

/** A moment by the wall clock and by the `SteadyClock`. */
export type Dated = Pick<SegmentHeader, "time" | "steadyTime">;

export const steadyTimeOf = ({ time, steadyTime }: Dated): number => steadyTime ?? time;

/** How far a wrong wall clock can move the steady time. Objects are kept that much longer. */
export const doubtMs = (retentionMs: number): number => Math.min(dayMs, retentionMs / 7);

const clamp = (value: number, one: number, other: number): number =>
  Math.min(Math.max(value, Math.min(one, other)), Math.max(one, other));

/**
 * Continues the time of a backup's last segment with the monotonic clock. Only the wall clock knows how long ago that segment was
 * written, and it is believed up to `doubtMs`. That also holds backward, so the errors of uploaders that take turns cancel out.
 */
export class SteadyClock {
  readonly #last: Dated;
  readonly #began: number;
  readonly #pauseMs: number;

  constructor(last: Dated, now: number, wall: number, retentionMs: number) {
    this.#last = last;
    this.#began = now;
    this.#pauseMs = clamp(wall - last.time, -doubtMs(retentionMs), doubtMs(retentionMs));
  }

  at(now: number, wall: number): number {
    const ranMs = now - this.#began;
    // A wall clock that is corrected after the start takes its error back.
    const pauseMs = clamp(wall - ranMs - this.#last.time, 0, this.#pauseMs);
    return Math.round(steadyTimeOf(this.#last) + pauseMs + ranMs);
  }
}

/** The last base before the retention, which makes all earlier objects unnecessary. A recent base protects all that follow it. */
export function oldestNeeded<One extends Dated>(
  bases: readonly One[],
  now: Dated,
  retentionMs: number,
): One | undefined {
  const recent = bases.findIndex((base) => {
    if (steadyTimeOf(now) - steadyTimeOf(base) < retentionMs + doubtMs(retentionMs)) return true;
    // A time in the future says nothing.
    return base.time <= now.time && now.time - base.time < retentionMs;
  });
  return recent < 0 ? bases.at(-1) : bases[recent - 1];
}

/**
 * Whether a base needs a successor: so that deleted data expires, or because the changes have outgrown it. Slow changes wait for
 * the former, as long as they stay within `roomBytes`.
 */
export function isBaseDue(
  base: Dated & Pick<Base, "bytes">,
  last: Dated & Pick<SegmentHeader, "bytes">,
  retentionMs: number,
  roomBytes: number,
): boolean {
  const age = (steadyTimeOf(last) - steadyTimeOf(base)) / (periodShare * retentionMs);
  if (age >= 1) return last.bytes > 0;
  return last.bytes >= Math.max(base.bytes, replayBytesMin, Math.min(roomBytes, age * replayBytesMax));
}
