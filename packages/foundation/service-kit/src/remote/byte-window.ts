import { Queue } from "./queue.ts";

const windowBytes = { min: 16 * 1024, first: 64 * 1024, max: 16 * 1024 * 1024 };
const pieceBytesMax = 128 * 1024;
/** Data may wait in the network for this time, plus a round trip up to the maximum. So jitter does not leave the link idle. */
const queueMs = { base: 100, tripMax: 400 };
/** Limits what waits during `queueMs.base`, because a fast link may become slow at any moment. */
const queueBytesMax = 256 * 1024;
/** The route may change, so the shortest round trip is measured again after this time. */
const tripLifeMs = 10_000;
/** The queues of other connections also lengthen round trips. So the shortest one never rises above this. */
const raisedTripMsMax = 1_000;

interface Probe {
  readonly at: number;
  /** The bytes that were sent before the probe, and those of them that were in flight. */
  readonly sent: number;
  readonly inFlight: number;
}

/** Limits the bytes in flight by the measured rate, because nothing can overtake them. A receipt confirms all before its probe. */
export class ByteWindow {
  readonly #probes: Queue<Probe> = new Queue();
  #bytes: number = windowBytes.first;
  #sent = 0;
  #probed = 0;
  #confirmed = 0;
  #tripMs: number = Number.POSITIVE_INFINITY;
  #tripAt: number = Number.NEGATIVE_INFINITY;
  /** The probe that measures the round trip without a queue. */
  #tripProbe: Probe | undefined;

  get inFlight(): number {
    return this.#sent - this.#confirmed;
  }

  get pieceBytes(): number {
    return Math.min(pieceBytesMax, this.#bytes >> 2);
  }

  /** A small window may be the result of an outdated round trip. It then closes until the link is empty. */
  isOpen(now: number): boolean {
    if (this.#probes.size === 0) return true;
    return this.inFlight < this.#bytes && !(this.#bytes < 2 * windowBytes.first && this.#isTripOld(now));
  }

  #isTripOld(now: number): boolean {
    return now - this.#tripAt > tripLifeMs;
  }

  /** Whether a probe must go ahead of the next data. */
  needsTrip(now: number): boolean {
    return this.#isTripOld(now) && this.#probes.size === 0;
  }

  /** Returns whether a probe must follow. */
  sent(bytes: number): boolean {
    this.#sent += bytes;
    return this.#sent - this.#probed >= this.pieceBytes;
  }

  probed(now: number): void {
    const probe = { at: now, sent: this.#sent, inFlight: this.inFlight };
    if (this.needsTrip(now)) [this.#tripProbe, this.#tripAt] = [probe, now];
    this.#probes.add(probe);
    this.#probed = this.#sent;
  }

  /** Throws `RangeError` if no probe waits for a receipt. */
  confirmed(now: number): void {
    const probe = this.#probes.take();
    if (probe === undefined) throw new RangeError("A receipt has no probe.");
    const { inFlight } = probe;
    const ms = Math.max(now - probe.at, 0.01);
    this.#confirmed = probe.sent;
    if (probe === this.#tripProbe) this.#tripMs = Math.max(this.#tripMs, raisedTripMsMax);
    this.#tripMs = Math.min(this.#tripMs, ms);
    const rate = inFlight / ms;
    const onLink = rate * (this.#tripMs + Math.min(this.#tripMs, queueMs.tripMax));
    const fitting = onLink + Math.min(rate * queueMs.base, queueBytesMax);
    const hasWaited = ms > 1.1 * this.#tripMs;
    const bytes = windowBytes.min + (hasWaited ? Math.min(fitting, 2 * inFlight) : 2 * inFlight);
    // Otherwise, the sender had too little data to tell the link's rate.
    if (bytes > this.#bytes || bytes < inFlight) this.#bytes = Math.min(bytes, windowBytes.max);
  }
}
