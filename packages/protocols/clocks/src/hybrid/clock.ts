import { type AllowUndefined, refuseAsync, syncResult } from "@coterie/options";
import { checkOptions } from "../arguments.ts";
import { CeilingReachedError, ClockDriftError, InvalidArgumentError } from "../errors.ts";
import { show } from "../replica.ts";
import { type HybridStamp, hybridStamp, logicalMax, wallMsMax } from "./stamp.ts";

/** The machine's clock, in milliseconds since the Unix epoch. A host's `clock` implements it. */
export interface WallClock {
  wall(): number;
}

export interface HybridClockOptions {
  /** How far a remote stamp may be ahead of this machine's clock, in milliseconds. Default 60,000. */
  readonly driftMaxMs?: number;
  /** The last stamp or ceiling before a restart. The clock continues after it, even if the machine's clock was set back. */
  readonly last?: HybridStamp;
  /** The highest stamp that may be issued before a call of `raiseCeiling`. Default: none. */
  readonly ceiling?: HybridStamp;
}

/**
 * A hybrid logical clock (Kulkarni, Demirbas, Madappa, Avva, Leone, "Logical Physical Clocks and Consistent Snapshots in
 * Globally Distributed Databases", 2014). Its stamps respect causality, and are as accurate as the machines' clocks.
 */
export interface HybridClock {
  /** The last stamp issued or received. Initially the clock's starting point. */
  readonly last: HybridStamp;
  /** How far this clock is ahead of the machine's clock, in milliseconds; 0 if it is not. */
  readonly aheadMs: number;
  /** Stamps a local event or an outgoing message. Stamps always increase, even if the machine's clock is set back. */
  now(): HybridStamp;
  /**
   * Receives a message's stamp and returns the stamp of its arrival, which is later than that stamp and `last`. Throws
   * `ClockDriftError`, and changes nothing, if the message's stamp is more than `driftMaxMs` ahead of the machine's clock.
   */
  receive(stamp: HybridStamp): HybridStamp;
  /**
   * Returns a stamp at least `forMs` ahead of now, to be used as the next ceiling. Persist this stamp, then pass it to
   * `raiseCeiling`. After a restart, pass the persisted stamp both as `last` and as `ceiling`. A single write thus covers all
   * stamps up to the ceiling.
   */
  ceilingAfter(forMs: number): HybridStamp;
  /** Sets the highest stamp to issue, at least `last`. Beyond it, `now` and `receive` throw `CeilingReachedError`. */
  raiseCeiling(ceiling: HybridStamp): void;
}

/** Creates a hybrid logical clock based on the machine's clock. */
export function createHybridClock(
  wall: WallClock,
  options: AllowUndefined<HybridClockOptions> = {},
): HybridClock {
  checkOptions("createHybridClock", options, ["driftMaxMs", "last", "ceiling"]);
  return new Clock(wall, options as HybridClockOptions);
}

class Clock implements HybridClock {
  readonly #wall: WallClock;
  readonly #driftMaxMs: number;
  #last: HybridStamp;
  #ceiling: HybridStamp | undefined;
  /** The latest remote time within the allowed drift. The next ceiling must cover it, even if this one refused it. */
  #remoteMs = 0;

  constructor(wall: WallClock, { driftMaxMs = 60_000, last = hybridStamp(0), ceiling }: HybridClockOptions) {
    if (typeof wall?.wall !== "function")
      throw new InvalidArgumentError("A hybrid clock requires the machine's clock as { wall(): number }.");
    refuseAsync("wall", wall.wall, InvalidArgumentError);
    assertMs("driftMaxMs", driftMaxMs);
    this.#wall = wall;
    this.#driftMaxMs = driftMaxMs;
    this.#last = checked(last);
    if (ceiling !== undefined) this.raiseCeiling(ceiling);
  }

  get last(): HybridStamp {
    return this.#last;
  }

  get aheadMs(): number {
    return Math.max(0, this.#last.wallMs - this.#wallMs());
  }

  now(): HybridStamp {
    return this.#advance(this.#last);
  }

  receive(stamp: HybridStamp): HybridStamp {
    const remote = checked(stamp);
    const aheadMs = remote.wallMs - this.#wallMs();
    if (aheadMs > this.#driftMaxMs) throw new ClockDriftError(aheadMs, this.#driftMaxMs);
    this.#remoteMs = Math.max(this.#remoteMs, remote.wallMs);
    return this.#advance(remote.compare(this.#last) === "after" ? remote : this.#last);
  }

  ceilingAfter(forMs: number): HybridStamp {
    assertMs("forMs", forMs);
    const from = Math.max(this.#wallMs(), this.#last.wallMs, this.#remoteMs);
    return hybridStamp(Math.min(wallMsMax, from + Math.ceil(forMs)), logicalMax);
  }

  raiseCeiling(ceiling: HybridStamp): void {
    const stamp = checked(ceiling);
    if (stamp.compare(this.#last) === "before")
      throw new InvalidArgumentError("The ceiling is below the last stamp. Use a stamp from ceilingAfter().");
    this.#ceiling = stamp;
  }

  /** Returns the wall time as a stamp, or the stamp after `past` if that is later. */
  #advance(past: HybridStamp): HybridStamp {
    const wallMs = this.#wallMs();
    const next = wallMs > past.wallMs ? hybridStamp(wallMs) : following(past);
    if (this.#ceiling !== undefined && next.compare(this.#ceiling) === "after")
      throw new CeilingReachedError(
        "The clock has reached its ceiling. Persist the result of ceilingAfter(), pass it to raiseCeiling(), and try again.",
      );
    this.#last = next;
    return next;
  }

  #wallMs(): number {
    const wallMs = Math.floor(syncResult("wall", this.#wall.wall(), InvalidArgumentError));
    if (!(wallMs >= 0 && wallMs <= wallMsMax))
      throw new InvalidArgumentError(
        `The machine's clock returned ${wallMs} ms, which is not a valid time since 1970.`,
      );
    return wallMs;
  }
}

/** Returns the next stamp. When the logical counter is used up, it uses the next millisecond, ahead of the wall time. */
function following(stamp: HybridStamp): HybridStamp {
  return stamp.logical < logicalMax
    ? hybridStamp(stamp.wallMs, stamp.logical + 1)
    : hybridStamp(stamp.wallMs + 1);
}

function checked(stamp: HybridStamp): HybridStamp {
  if (typeof stamp === "string")
    throw new InvalidArgumentError("The hybrid stamp is a string. Convert it with parseHybridStamp().");
  return hybridStamp(stamp?.wallMs, stamp?.logical);
}

function assertMs(name: string, value: number): void {
  if (!(value >= 0))
    throw new InvalidArgumentError(`${name} must be a number of milliseconds, not ${show(value)}.`);
}
