import { type Have, type Part, partsOf, type TransferId, WINDOW } from "./frames.ts";

/** Initial number of parts in flight, used until the capacity of the connection is known. */
const initialWindow = 4;
/** A part is considered lost if this many parts that were sent after it have arrived. */
const overtakenMax = 3;

/** The last transmission of an unacknowledged part. */
interface Sending {
  readonly order: number;
  readonly atMs: number;
  /** False for repeated parts, because an acknowledgement does not show which transmission arrived. */
  readonly once: boolean;
}

/**
 * A long message being sent to one peer, with a window of parts that advances with each acknowledgement. If later parts
 * overtake a part, that part is sent again immediately. If a part is not acknowledged within twice the round-trip time, it is
 * sent again, each time with a smaller window and a longer timeout, so that a slow connection is not flooded. These are the
 * techniques of TCP: selective acknowledgements (RFC 2018), loss detection by reordering (RFC 6675), and exponential backoff
 * (RFC 6298).
 */
export class Outgoing {
  readonly id: TransferId;
  readonly #message: Uint8Array;
  readonly #size: number;
  readonly #count: number;
  readonly #retryMinMs: number;
  readonly #retryMaxMs: number;
  /** The peer has all parts below this one. */
  #base = 0;
  /** The parts from `#base` on that the peer has, according to its last acknowledgement. */
  #mask = 0;
  /** All parts below this one were sent at least once. */
  #sent = 0;
  readonly #inFlight = new Map<number, Sending>();
  #order = 0;
  /** The latest transmission known to have arrived. */
  #arrivedOrder = -1;
  #window = initialWindow;
  #retryMs: number;
  /** When the peer last sent an acknowledgement. */
  lastSeenMs: number;
  /** When missing parts are sent again. */
  retryAtMs: number;

  /** The timeout starts at `retryMs` and grows to at most `retryMaxMs`, or to twice the round-trip time if that is longer. */
  constructor(
    id: TransferId,
    message: Uint8Array,
    size: number,
    { retryMs, retryMaxMs }: { readonly retryMs: number; readonly retryMaxMs: number },
    nowMs: number,
  ) {
    this.id = id;
    this.#message = message;
    this.#size = size;
    this.#count = partsOf(message.length, size);
    this.#retryMinMs = retryMs;
    this.#retryMaxMs = Math.max(retryMs, retryMaxMs);
    this.#retryMs = retryMs;
    this.lastSeenMs = nowMs;
    this.retryAtMs = nowMs + retryMs;
  }

  get done(): boolean {
    return this.#base >= this.#count;
  }

  /** Handles an acknowledgement; returns whether it shows progress. */
  have({ base, mask }: Have, nowMs: number): boolean {
    this.lastSeenMs = nowMs;
    if (base > this.#count) return false;
    const progress = base > this.#base || (base === this.#base && (mask & ~this.#mask) !== 0);
    // Accept the latest acknowledgement even if its base is lower, because the peer may have restarted and lost parts. If the
    // base is far lower, send everything from there again. If it is slightly lower, the acknowledgement is probably just late.
    if (base + WINDOW < this.#base) this.#sent = base;
    this.#base = base;
    this.#mask = mask;
    this.#recordArrivals(nowMs);
    if (!progress) return false;
    this.#window = Math.min(WINDOW, this.#window + 1);
    this.retryAtMs = nowMs + this.#retryMs;
    return true;
  }

  /** Restarts the timeouts. */
  postpone(nowMs: number): void {
    this.lastSeenMs = nowMs;
    this.retryAtMs = nowMs + this.#retryMs;
  }

  /** The parts to send now: first the parts that were overtaken, then new parts that fit into the window. */
  *next(nowMs: number): Generator<Part> {
    for (const [index, { order }] of this.#inFlight)
      if (order + overtakenMax <= this.#arrivedOrder) yield this.#part(index, nowMs);
    const end = Math.min(this.#count, this.#base + this.#window);
    for (let index = Math.max(this.#sent, this.#base); index < end; index++)
      if (!this.#has(index)) yield this.#part(index, nowMs);
  }

  /** Missing parts that were sent before and must be sent again. */
  *resend(nowMs: number): Generator<Part> {
    this.#window = Math.max(2, this.#window >> 1);
    this.#retryMs = Math.max(this.#retryMs, Math.min(2 * this.#retryMs, this.#retryMaxMs));
    this.retryAtMs = nowMs + this.#retryMs;
    const end = Math.min(this.#count, this.#base + WINDOW);
    for (let index = this.#base, left = this.#window; index < end && left > 0; index++) {
      if (this.#has(index)) continue;
      left--;
      yield this.#part(index, nowMs);
    }
  }

  /** Removes acknowledged parts from those in flight, and measures the round-trip time. */
  #recordArrivals(nowMs: number): void {
    for (const [index, { order, atMs, once }] of this.#inFlight) {
      if (index >= this.#base && !this.#has(index)) continue;
      this.#inFlight.delete(index);
      if (!once) continue;
      this.#arrivedOrder = Math.max(this.#arrivedOrder, order);
      this.#retryMs = Math.max(this.#retryMinMs, 2 * (nowMs - atMs));
    }
  }

  #has(index: number): boolean {
    const bit = index - this.#base;
    return bit >= 0 && bit < WINDOW && ((this.#mask >>> bit) & 1) === 1;
  }

  #part(index: number, nowMs: number): Part {
    const once = index >= this.#sent;
    this.#inFlight.delete(index);
    this.#inFlight.set(index, { order: this.#order++, atMs: nowMs, once });
    this.#sent = Math.max(this.#sent, index + 1);
    const from = index * this.#size;
    return {
      kind: "part",
      id: this.id,
      length: this.#message.length,
      size: this.#size,
      index,
      bytes: this.#message.subarray(from, from + this.#size),
    };
  }
}
