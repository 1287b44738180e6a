/** What the answer to one question shows. */
export interface Sample {
  readonly roundTripMs: number;
  /** The bytes that were in flight when the question was asked, and the time over which they had been sent. */
  readonly bytes: number;
  readonly sendingMs: number;
  /** The time over which they have arrived. 0 unless the link was busy. */
  readonly arrivingMs: number;
}

/** The rate of a link while it was the limit, and when it was last measured. */
export interface Rate {
  readonly bytesPerSecond: number;
  readonly at: number;
}

/** What the connections of one sender know about each other. They may share its uplink. */
export interface Siblings {
  /** The connection with the highest rate among those that fill their windows. */
  fastest?: { readonly pace: Pace; readonly bytesPerMs: number; readonly until: number };
  /** Until this time, another full connection is so much slower that its claim cannot make up for it. */
  unevenUntil?: number;
}

/** How long data may wait in the buffers of the network, in addition to half a round trip. */
const queueMs = 40;
const windowBytesMin = 4 * 1024;
const firstWindowBytes = 16 * 1024;
/** An unused window shrinks to the first one, plus what this rate of 1 Mbit/s carries in a round trip. */
const restingBytesPerMs = 125;
/** A window grows to at most this multiple of what the link has carried. */
const growth = 4;
/** A connection that is slower than a sibling keeps up to this multiple of its window in flight. */
const claimMax = 1.25;
const roundMsMin = 100;
/** After this many rounds without a queue, the link counts as underused. */
const emptyRoundsMin = 3;
/** A window that is not used halves after this many times its span. */
const halfLifeSpans = 20;
/** In each period, the link lets its queue drain once, and measures the bare round trip. */
const periodMs = 5_000;
const rateLifeMs = 10_000;

/** The measurements of one round, which lasts a little longer than a round trip. */
class Round {
  readonly begunAt: number;
  bytes = 0;
  roundTripMs: number = Number.POSITIVE_INFINITY;
  /** The largest window that a measurement has justified. */
  windowBytes = 0;
  wasEverBusy = false;
  wasAlwaysBusy = true;

  constructor(now: number) {
    this.begunAt = now;
  }
}

/** The least value of this period and the previous one. */
class RecentMinimum {
  value: number | undefined;
  #ofPeriod: number | undefined;

  add(value: number, isNewPeriod: boolean): number {
    this.value = Math.min(value, (isNewPeriod ? this.#ofPeriod : this.value) ?? value);
    this.#ofPeriod = isNewPeriod ? value : Math.min(value, this.#ofPeriod ?? value);
    return this.value;
  }
}

/**
 * Measures the round trip and the rate of a connection, and derives its window: what the link carries in one *span*, which is
 * 1.5 round trips plus 40 ms. That fills the link, and leaves the queue in the outbox, where small messages can overtake it.
 * As in TCP BBR, the highest recent rate and the shortest recent round trip count.
 */
export class Pace {
  readonly #bytesMax: number;
  readonly #wallOffsetMs: number;
  readonly #siblings: Siblings;
  #claim = 1;
  #bytes: number = firstWindowBytes;
  #round: Round | undefined;
  #emptyRounds: number = emptyRoundsMin;
  #saturatedRounds = 0;
  /** The `windowBytes` of the previous round. */
  #justifiedBytes = 0;
  #burstAt: number = Number.NEGATIVE_INFINITY;
  #burstBytes = 0;
  #period: number | undefined;
  readonly #roundTrip = new RecentMinimum();
  /** The delay of answers, plus the unknown difference between the two clocks. */
  readonly #wayBack = new RecentMinimum();
  /** The round trip down to which the link drains. Under load it rises slowly, because a queue can outlast two periods. */
  #trustedMs: number = Number.POSITIVE_INFINITY;
  #drainsUntil: number = Number.NEGATIVE_INFINITY;
  /** Until when, on the peer's clock, answers count as waiting behind data in the other direction. */
  #heldUntil: number = Number.NEGATIVE_INFINITY;
  #rate: Rate | undefined;
  /** How many bytes may be in flight. */
  windowBytes: number;

  /** Periods follow the wall clock, `now + wallOffsetMs`, so that all links through one bottleneck drain it together. */
  constructor(bytesMax: number, wallOffsetMs: number, siblings: Siblings) {
    this.#siblings = siblings;
    this.#bytesMax = bytesMax;
    this.#wallOffsetMs = wallOffsetMs;
    this.windowBytes = Math.min(bytesMax, this.#bytes);
  }

  /** The shortest recent round trip. */
  get roundTripMs(): number | undefined {
    return this.#roundTrip.value;
  }

  /** What the link carries in about 10 ms, but at least a sixteenth of the window. */
  get pieceBytes(): number {
    const share = Math.max(queueMs / this.#spanMs, 1 / 4);
    return Math.ceil(Math.min(this.windowBytes, Math.max(windowBytesMin, this.windowBytes * share)) / 4);
  }

  get #spanMs(): number {
    return 1.5 * (this.roundTripMs ?? 0) + queueMs;
  }

  get #restingBytes(): number {
    return firstWindowBytes + restingBytesPerMs * (this.roundTripMs ?? 0);
  }

  /** Undefined if the link has not been the limit lately. */
  rate(now: number): Rate | undefined {
    return this.#rate !== undefined && now - this.#rate.at < rateLifeMs ? this.#rate : undefined;
  }

  /** The peer has acknowledged `bytes` of the bytes in flight, at `peerClock` on its own clock, if it tells that. */
  acknowledged(
    now: number,
    peerClock: number | undefined,
    bytes: number,
    inFlight: number,
    sample?: Sample,
  ): void {
    const peerNow = peerClock ?? now;
    const isBusy = inFlight >= this.windowBytes / 2;
    if (sample !== undefined) this.#measureDelays(now, peerNow, sample.roundTripMs, isBusy);
    if (sample !== undefined && this.#isIdle(now, inFlight)) this.#trustedMs = this.roundTripMs!;
    this.#round ??= new Round(now);
    const round = this.#round;
    const spanMs = this.#spanMs;
    round.bytes += bytes;
    if (isBusy) round.wasEverBusy = true;
    else round.wasAlwaysBusy = false;
    let justified = this.#measureBurst(peerNow, bytes);
    // Without the peer's clock, a burst on a long and full link more likely shows a queue on the way back.
    if (peerClock === undefined && this.#emptyRounds < emptyRoundsMin && this.roundTripMs! > queueMs)
      justified = 0;
    if (sample !== undefined) {
      round.roundTripMs = Math.min(round.roundTripMs, sample.roundTripMs);
      const tookMs = Math.max(sample.roundTripMs, sample.sendingMs, sample.arrivingMs, spanMs / growth);
      justified = Math.max(justified, (sample.bytes / tookMs) * spanMs * this.#claim);
      // The link has become so slow that a part of the window fills it.
      if (sample.roundTripMs > spanMs && sample.bytes > this.#restingBytes) round.wasEverBusy = true;
    }
    round.windowBytes = Math.max(round.windowBytes, justified);
    this.#bytes = Math.min(this.#bytesMax, Math.max(this.#bytes, justified));
    if (now - round.begunAt >= Math.max(spanMs, roundMsMin)) this.#endRound(round, now);
    const share = now < this.#drainsUntil ? (0.75 * this.#trustedMs) / spanMs : 1;
    this.windowBytes = Math.min(this.#bytesMax, Math.max(windowBytesMin, this.#bytes * share));
  }

  /** Whether this sender has too little in flight to cause a queue. A longer round trip then means a longer route. */
  #isIdle(now: number, inFlight: number): boolean {
    const isLight = inFlight < Math.min(this.windowBytes, firstWindowBytes) / 2;
    return isLight && now >= (this.#siblings.fastest?.until ?? now);
  }

  #measureDelays(now: number, peerNow: number, ms: number, isBusy: boolean): void {
    const period = Math.floor((now + this.#wallOffsetMs) / periodMs);
    const isNewPeriod = period !== this.#period;
    this.#period = period;
    const formerSpanMs = this.#spanMs;
    const bareMs = this.#roundTrip.add(ms, isNewPeriod);
    // A long queue was taken for distance. The window of that time would build the same queue again.
    if (formerSpanMs > this.#spanMs + growth * queueMs)
      this.#bytes = Math.max(windowBytesMin, (this.#bytes * this.#spanMs) / formerSpanMs);
    this.#trustedMs = Math.min(bareMs, isNewPeriod ? 2 * this.#trustedMs + queueMs / 4 : this.#trustedMs);
    // Otherwise the link would take its own queue for distance, and lengthen the queue in each period.
    if (isNewPeriod && isBusy && ms > this.#trustedMs + queueMs / 4) this.#drainsUntil = now + 1.25 * ms;
    if (isBusy && ms > this.#spanMs) this.#emptyRounds = 0;
    const heldMs = now - peerNow - this.#wayBack.add(now - peerNow, isNewPeriod);
    // With a long queue on the way there, the link is full. The fastest sibling would only take the others' share.
    const isAhead = this.#claim === 1 && now < (this.#siblings.unevenUntil ?? now);
    if (isAhead && ms - heldMs > this.#spanMs) this.#heldUntil = Number.NEGATIVE_INFINITY;
    else if (heldMs > (this.#spanMs - bareMs) / 2) this.#heldUntil = peerNow + 2 * this.#spanMs;
  }

  /**
   * Returns the window that the spacing of acknowledgements justifies. If they come in bursts, the link is fast, however long
   * the round trip is: the window is still small, or an event loop is busy. Links that share a bottleneck also see bursts, so
   * only an underused link extends their rate to a whole span. The peer's clock counts, because acknowledgements also bunch
   * up behind data on their way back.
   */
  #measureBurst(peerNow: number, bytes: number): number {
    const isUnderused = this.#emptyRounds >= emptyRoundsMin || peerNow < this.#heldUntil;
    const spanMs = isUnderused ? this.#spanMs : queueMs;
    const tookMs = Math.abs(peerNow - this.#burstAt);
    this.#burstBytes += bytes;
    if (tookMs < spanMs / growth) return this.#burstBytes * growth;
    const justified = (this.#burstBytes / tookMs) * spanMs;
    this.#burstAt = peerNow;
    this.#burstBytes = 0;
    return justified;
  }

  #endRound(round: Round, now: number): void {
    const [spanMs, bareMs, tookMs] = [this.#spanMs, this.roundTripMs ?? 0, now - round.begunAt];
    const hadQueue = round.roundTripMs > bareMs + (spanMs - bareMs) / 4;
    this.#emptyRounds = hadQueue && round.wasEverBusy ? 0 : this.#emptyRounds + 1;
    const isSaturated = round.wasAlwaysBusy && (hadQueue || this.#bytes >= this.#bytesMax);
    this.#measureRate(now, (1_000 * round.bytes) / tookMs, isSaturated);
    // The network may have changed since the window was last used.
    const aged = Math.max(this.#restingBytes, this.#bytes / 2 ** (tookMs / (halfLifeSpans * spanMs)));
    const kept = hadQueue && round.wasEverBusy ? 0 : aged;
    this.#bytes = Math.min(this.#bytes, Math.max(kept, round.windowBytes, this.#justifiedBytes));
    this.#justifiedBytes = round.windowBytes;
    this.#round = new Round(now);
    this.#compare(now, hadQueue && round.wasEverBusy);
  }

  /**
   * In a common queue, each connection measures just the rate that its window gives it, so any split of an uplink would last.
   * The slower connection therefore claims a little more, until the rates are even. On a link of its own, that only lengthens
   * its queue a little.
   */
  #compare(now: number, isLimited: boolean): void {
    const { fastest } = this.#siblings;
    // A round in which only a heartbeat was answered leaves `#bytes` at 0.
    const bytesPerMs = Math.max(windowBytesMin, this.#bytes) / this.#spanMs;
    const rival = fastest && fastest.pace !== this && now < fastest.until ? fastest.bytesPerMs : 0;
    this.#claim = Math.min(claimMax, Math.sqrt(Math.max(1, rival / bytesPerMs)));
    if (!isLimited) return;
    const until = now + 3 * Math.max(this.#spanMs, roundMsMin);
    if (bytesPerMs > rival) this.#siblings.fastest = { pace: this, bytesPerMs, until };
    else if (this.#claim === claimMax) this.#siblings.unevenUntil = until;
  }

  #measureRate(now: number, measured: number, isSaturated: boolean): void {
    this.#saturatedRounds = isSaturated ? this.#saturatedRounds + 1 : 0;
    const known = this.rate(now)?.bytesPerSecond ?? measured;
    // The first saturated round may have begun idle, or may be a single pause of the peer.
    if (this.#saturatedRounds > 1 && measured > 0)
      this.#rate = { bytesPerSecond: Math.min(2 * measured, (2 * known + measured) / 3), at: now };
    else if (measured > 1.5 * known) this.#rate = undefined;
  }
}
