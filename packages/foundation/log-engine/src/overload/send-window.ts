/** Commands may queue for this long on their way, in addition to up to twice the base latency. */
const queueMs = 500;
/** The size before any measurement. A link of 1 Mbit/s carries it in a second. */
const firstSize = 131_072;
/** The latency of this much work says little about any rate. */
const smallCost = 32_768;
const fewCommands = 8;
/** A size that no command has confirmed for this long is measured again. */
const memoryMs = 10_000;
/** Other senders may cause a delay, and would answer a longer queue with a longer one. This limit ends that contest. */
const sharedBaseMsMax = 1_000;
/** A sender may always have this share of the group's work on the way, so that no member starves. */
const shareMin = 1 / 8;
/** The size stays within this multiple of a load that was really carried, because a fast link may become slow at any moment. */
const growthMax = 32;

/** Commands that were sent nearly at once. */
interface Train {
  readonly at: number;
  cost: number;
}

/** What the window knew when it sent a command. */
export interface Flight {
  readonly cost: number;
  readonly sentAt: number;
  /** The cost of this sender's commands on the way, including this one. */
  readonly load: number;
  /** The latency of the last completed command, if that left together with commands that were still on the way. */
  readonly aheadMs?: number;
  readonly train: Train;
  /** The train's cost up to this command. */
  readonly trainCost: number;
  readonly passedCost: number;
  readonly passedCount: number;
}

/**
 * Limits the work that is on its way, where it can no longer be dropped or overtaken. The window sees only latencies, so the
 * bottleneck may be a link, a disk or a CPU. Each command scales the load that it was sent with by target / latency.
 */
export class SendWindow {
  #size: number = firstSize;
  #sizedAt = Number.NEGATIVE_INFINITY;
  #cost = 0;
  #count = 0;
  #passedCost = 0;
  #passedCount = 0;
  #train: Train = { at: Number.NEGATIVE_INFINITY, cost: 0 };
  #lastTookMs = 0;
  /** Whether a part of a train has completed, and the rest has not. */
  #isTrainEnding = false;
  /** The `load` of the latest command. */
  #lastLoad = 0;
  /** The latency without a queue, and the load with which it was measured. */
  #baseMs: number | undefined;
  #baseLoad = 0;
  /** The first in a row of similarly late commands. */
  #late: { readonly endedAt: number; readonly tookMs: number; readonly load: number } | undefined;

  /** The cost of the commands on the way. */
  get cost(): number {
    return this.#cost;
  }

  get size(): number {
    return this.#size;
  }

  get baseMs(): number {
    return this.#baseMs ?? 0;
  }

  /** A command of any size may go alone. */
  fits(cost: number): boolean {
    return this.#count === 0 || this.#cost + cost <= this.#size;
  }

  send(cost: number, now: number): Flight {
    if (this.#count === 0 && now - this.#sizedAt > memoryMs) this.#size = firstSize;
    if (now - this.#train.at > 1 + this.baseMs / 8) this.#train = { at: now, cost: 0 };
    this.#count++;
    this.#cost += cost;
    this.#lastLoad = this.#cost;
    this.#train.cost += cost;
    return {
      cost,
      sentAt: now,
      load: this.#cost,
      aheadMs: this.#isTrainEnding ? this.#lastTookMs : 0,
      train: this.#train,
      trainCost: this.#train.cost,
      passedCost: this.#passedCost,
      passedCount: this.#passedCount,
    };
  }

  /** Counts a completed command that has not used this window, such as that of another member. */
  passed(cost: number): void {
    this.#passedCost += cost;
    this.#passedCount++;
  }

  /** Frees the room of a command that has failed. */
  drop({ cost }: Flight): void {
    this.#count--;
    this.#cost -= cost;
  }

  complete(flight: Flight, now: number): void {
    const tookMs = Math.max(now - flight.sentAt, 0.01);
    // Later commands may have shared a message or a disk write with this one.
    const load = Math.max(flight.load, this.#cost);
    this.drop(flight);
    this.passed(flight.cost);
    if (this.#baseMs === undefined || tookMs < 0.8 * this.#baseMs) this.#setBase(tookMs, load);
    else if (tookMs < this.#baseMs) this.#setBase(tookMs, Math.min(load, this.#baseLoad));
    else if (tookMs > this.#targetMs) this.#reviewBase(flight, tookMs, load);
    this.#lastTookMs = tookMs;
    this.#isTrainEnding = this.#count > 0 && flight.trainCost < flight.train.cost;
    const share = shareMin * (this.#passedCost - flight.passedCost);
    const scale = Math.min(growthMax, this.#targetMs / tookMs);
    // A disk completes commands in batches. One that leaves while a batch ends is fast, but has not waited for that batch's work.
    const growth =
      (flight.aheadMs ?? 0) > 2 * tookMs
        ? Math.max(1, Math.min(scale, this.#targetMs / flight.aheadMs!))
        : scale;
    if (scale >= 1) return this.#grow(flight, Math.max(flight.load, share) * growth + flight.cost, now);
    // One delay makes all commands on the way late. If each shrank the window by what is left of them, the links would run dry.
    this.#size = Math.min(this.#size, Math.max(load, this.#lastLoad, share) * Math.min(scale, 0.7));
    this.#sizedAt = now;
  }

  /** A long way gets a shorter queue in proportion, because leases and timeouts do not grow with it. */
  get #targetMs(): number {
    return queueMs + Math.max(1.4 * this.baseMs, 2 * Math.min(this.baseMs, sharedBaseMsMax));
  }

  #setBase(ms: number, load: number): void {
    this.#baseMs = ms;
    this.#baseLoad = load;
  }

  #grow({ sentAt, train, trainCost }: Flight, scaled: number, now: number): void {
    this.#late = undefined;
    // The spread of a train shows the rate. This saves several round trips on a long and wide link.
    const spreadMs = Math.max(now - train.at - this.baseMs, 0.01);
    const byTrain = (trainCost - this.#baseLoad) * Math.min(growthMax, this.#targetMs / spreadMs / 2);
    const size = Math.max(scaled, byTrain);
    if (size >= this.#size) this.#size = size;
    // A short latency may only mean a light load. But a queue that begins to form shows that the size is out of date.
    else if (now - this.#sizedAt <= memoryMs && now - sentAt < 2 * this.baseMs + queueMs / 4) return;
    // Where round trips are short, a small window costs little time.
    else this.#size = Math.max(size, Math.min(this.#size, this.baseMs < 100 ? smallCost : firstSize));
    this.#sizedAt = now;
  }

  /** If less work does not shorten a delay, the way itself has become slower, and a small window would only waste it. */
  #reviewBase(flight: Flight, tookMs: number, load: number): void {
    if (this.#late === undefined || Math.abs(tookMs / this.#late.tookMs - 1) > 0.25)
      this.#late = { endedAt: flight.sentAt + tookMs, tookMs, load };
    const isFew = this.#passedCount - flight.passedCount + this.#count <= fewCommands;
    const nearCost = flight.load - flight.cost + flight.train.cost - flight.trainCost;
    const hasJumped = tookMs > 1.4 * this.#lastTookMs && nearCost <= smallCost;
    // By then, every sender has had time to notice the delay.
    const hasLasted = flight.sentAt >= this.#late.endedAt + tookMs;
    if (!isFew && !hasJumped && !hasLasted) return;
    const isBeyondContest = load <= smallCost && tookMs > 3 * sharedBaseMsMax;
    const wantedMs = isFew || hasJumped ? tookMs : (1.5 * tookMs - queueMs) / 2;
    const baseMs = isBeyondContest ? wantedMs : Math.min(wantedMs, sharedBaseMsMax);
    if (baseMs <= this.baseMs) return;
    this.#setBase(baseMs, load);
    this.#size = Math.max(this.#size, this.#late.load);
  }
}
