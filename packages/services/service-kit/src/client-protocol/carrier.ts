import type { Clock } from "@coterie/ports";

export interface CarrierListener {
  /** The listener may keep the frame. */
  frame(frame: Uint8Array): void;
  /** Some bytes have arrived that complete no frame. */
  bytes?(): void;
  /** Called once, unless this end has closed the carrier. */
  closed(reason: string): void;
}

/** One end of a connection that carries frames in order: a WebSocket, a local socket or a `MessagePort`. */
export interface Carrier {
  /** Called once, before anything is sent. */
  listen(listener: CarrierListener): void;
  /** The carrier may keep the frame. Does nothing after the end. */
  send(frame: Uint8Array): void;
  /** The bytes that were sent, but are still in this process. */
  readonly bufferedBytes: number;
  /** Stops or resumes reading. Frames that were already read may still arrive. */
  pause(isPaused: boolean): void;
  /** Tries to deliver what was sent, but ends the connection within a few seconds in any case. */
  close(): void;
}

/** Two connected carriers in one thread. Each frame arrives after `delayMs()` on the clock, in order. */
export function carrierPair(clock: Clock, delayMs: () => number = () => 0): [Carrier, Carrier] {
  const [one, other] = [new MemoryCarrier(clock, delayMs), new MemoryCarrier(clock, delayMs)];
  one.peer = other;
  other.peer = one;
  return [one, other];
}

class MemoryCarrier implements Carrier {
  peer!: MemoryCarrier;
  bufferedBytes = 0;
  readonly #clock: Clock;
  readonly #delayMs: () => number;
  /** What the peer has sent. `null` is the end. */
  readonly #inbox: (Uint8Array | null)[] = [];
  #listener: CarrierListener | undefined;
  #isPaused = false;
  #isDue = false;
  #isClosed = false;

  constructor(clock: Clock, delayMs: () => number) {
    this.#clock = clock;
    this.#delayMs = delayMs;
  }

  listen(listener: CarrierListener): void {
    this.#listener = listener;
    this.#schedule();
  }

  send(frame: Uint8Array): void {
    if (this.#isClosed || this.peer.#isClosed) return;
    this.bufferedBytes += frame.length;
    this.peer.#inbox.push(frame);
    this.peer.#schedule();
  }

  pause(isPaused: boolean): void {
    this.#isPaused = isPaused;
    this.#schedule();
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#inbox.length = 0;
    this.peer.#inbox.push(null);
    this.peer.#schedule();
  }

  #schedule(): void {
    if (this.#isDue || this.#isClosed || this.#inbox.length === 0) return;
    this.#isDue = true;
    this.#clock.wake(this.#clock.now() + this.#delayMs(), () => this.#deliver());
  }

  #deliver(): void {
    this.#isDue = false;
    while (this.#listener && !this.#isPaused && this.#inbox.length > 0) {
      const frame = this.#inbox.shift();
      if (!frame) {
        this.close();
        return this.#listener.closed("the other end has closed the connection");
      }
      this.peer.bufferedBytes -= frame.length;
      this.#listener.frame(frame);
    }
  }
}
