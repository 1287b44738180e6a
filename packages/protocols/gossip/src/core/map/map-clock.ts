import {
  ClockDriftError,
  createHybridClock,
  type HybridClock,
  type HybridStamp,
  type WallClock,
} from "@coterie/clocks";

/** Timestamps more than a hundred years ahead are always rejected. */
const leapMsMax = 100 * 365.25 * 86_400_000;
/** A timestamp this close to the hybrid clock is always accepted, even if that clock is ahead of the machine clock. */
const closeMs = 1_000;

/**
 * The hybrid clock of a map. It can recover after a node's machine clock was ahead. Such a node has written entries with future
 * timestamps. Its hybrid clock must stay ahead of these timestamps, because otherwise its next write would lose to its own
 * earlier writes. Once the machine clock is correct again, the other nodes must accept the node's future timestamps. Otherwise
 * they would reject its writes until real time catches up.
 *
 * A node accepts a future timestamp only in a message from a peer whose machine clock agrees with its own (`peerAgrees`).
 * Writes from a peer whose machine clock is still ahead are delayed, as described at `driftMaxMs`.
 */
export class MapClock implements Pick<HybridClock, "now" | "receive" | "aheadMs"> {
  readonly #machine: WallClock;
  readonly #driftMaxMs: number;
  #clock: HybridClock;
  /** Whether the machine clock of the peer whose message is being handled agrees with this node's. */
  peerAgrees = false;

  constructor(machine: WallClock, driftMaxMs: number, last: HybridStamp) {
    this.#machine = machine;
    this.#driftMaxMs = driftMaxMs;
    this.#clock = createHybridClock(machine, { driftMaxMs, last });
  }

  get aheadMs(): number {
    return this.#clock.aheadMs;
  }

  now(): HybridStamp {
    return this.#clock.now();
  }

  /** Throws `ClockDriftError` for a timestamp that is too far ahead to accept. */
  receive(stamp: HybridStamp): HybridStamp {
    try {
      return this.#clock.receive(stamp);
    } catch (error) {
      if (!(error instanceof ClockDriftError) || !this.#mayFollow(stamp)) throw error;
      const { last } = this.#clock;
      this.#clock = createHybridClock(this.#machine, {
        driftMaxMs: this.#driftMaxMs,
        last: stamp.compare(last) === "after" ? stamp : last,
      });
      return this.#clock.now();
    }
  }

  #mayFollow({ wallMs }: HybridStamp): boolean {
    if (wallMs <= this.#clock.last.wallMs + closeMs) return true;
    return this.peerAgrees && wallMs <= this.#machine.wall() + leapMsMax;
  }
}
