import type { Clock } from "@coterie/ports";
import { Window } from "@coterie/transport/internal";

const limits = { bytes: 16 * 1024 * 1024, frames: Number.POSITIVE_INFINITY };
/** Limits what waits in the network, because a fast link may become slow at any moment, and a renewal must still get through. */
const queueBytesMax = 256 * 1024;
const pieceBytesMax: number = queueBytesMax / 2;
/** At this round trip, half of the transport's window is for the distance, and half is for queues. */
const evenTripMs = 27;
/** What 0.25 Mbit/s carry in a round trip of up to one second. */
const overdraft = { bytesPerMs: 32, roundTripMsMax: 1_000 } as const;

/** The transport's window, with a shorter queue. It limits the bytes in flight, because nothing can overtake them. */
export class ByteWindow {
  readonly #window: Window;
  /** The limits change only with a receipt. */
  pieceBytes = 0;
  #bytesMax = 0;
  #overdraftBytes = 0;
  #unprobedBytes = 0;
  /** When the probes without a receipt were sent, and how long the last receipt took. */
  readonly #probedAt: number[] = [];
  roundMs = 0;

  constructor(clock: Clock) {
    this.#window = new Window(limits, clock.wall() - clock.now());
    this.#adjust();
  }

  get awaitsReceipt(): boolean {
    return this.#probedAt.length > 0;
  }

  get isOpen(): boolean {
    return this.#probedAt.length === 0 || this.#window.bytes < this.#bytesMax;
  }

  /** The window also shrinks under a queue that other traffic has caused. Brief answers must then still keep up with the calls. */
  get isOpenForBrief(): boolean {
    return this.isOpen || this.#window.bytes < this.#overdraftBytes;
  }

  /** Returns whether a probe must follow. */
  sent(bytes: number, now: number): boolean {
    this.#window.sent(bytes, now);
    this.#unprobedBytes += bytes;
    return this.#unprobedBytes >= this.pieceBytes;
  }

  probed(now: number): void {
    this.#window.asked(now);
    this.#unprobedBytes = 0;
    this.#probedAt.push(now);
  }

  /** A receipt confirms all that was sent before its probe. Throws `RangeError` if no probe waits for one. */
  confirmed(now: number, peerClock: number): void {
    if (this.#probedAt.length === 0) throw new RangeError("A receipt has no probe.");
    this.roundMs = now - this.#probedAt.shift()!;
    this.#window.answered(now, peerClock);
    this.#adjust();
  }

  #adjust(): void {
    const { windowBytes, pieceBytes, roundTripMs = 0 } = this.#window.pace;
    const distanceShare = roundTripMs / (roundTripMs + evenTripMs);
    this.#bytesMax = Math.min(windowBytes, distanceShare * windowBytes + queueBytesMax);
    this.#overdraftBytes = overdraft.bytesPerMs * Math.min(roundTripMs, overdraft.roundTripMsMax);
    this.pieceBytes = Math.min(pieceBytes, pieceBytesMax);
  }
}
