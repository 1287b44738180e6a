/**
 * The clocks of one machine, as functions of the world's time. The monotonic clock may run fast or slow, and stops while the
 * virtual machine is stopped. The wall clock also has an offset and may jump.
 */
export class MachineClock {
  #since = 0;
  #base = 0;
  #rate = 1;
  /** The sum of the wall clock's jumps, in milliseconds. */
  offsetMs = 0;

  /** What the monotonic clock shows at a given world time. */
  local(world: number): number {
    return this.#base + (world - this.#since) * this.#rate;
  }

  /** What the wall clock shows at a given world time, in whole milliseconds since the epoch. */
  wall(world: number): number {
    return Math.floor(worldBeganAt + this.local(world) + this.offsetMs);
  }

  /** The first world time, not before `world`, at which the monotonic clock shows at least `local`. */
  reaches(local: number, world: number): number {
    let at = this.#since + (local - this.#base) / this.#rate;
    if (at <= world) return world;
    // `at` is rounded and may be slightly too early, so it is increased until the clock has reached the time.
    while (this.local(at) < local) at += at * Number.EPSILON + Number.EPSILON;
    return at;
  }

  /** Makes the clock run fast (`ppm` above 0) or slow from now on, in parts per million. */
  drift(ppm: number, world: number): void {
    this.#base = this.local(world);
    this.#since = world;
    this.#rate = 1 + ppm / 1_000_000;
  }

  /** Call after the monotonic clock was stopped for this long. */
  stoodStill(durationMs: number): void {
    this.#base -= durationMs * this.#rate;
  }
}

/** All worlds begin at the same wall-clock time: 2020-01-01T00:00:00Z. */
export const worldBeganAt = 1_577_836_800_000;
