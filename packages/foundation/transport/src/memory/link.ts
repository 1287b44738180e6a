import type { Counters } from "../metrics.ts";
import type { FlushQueue } from "../outbox/flush-queue.ts";
import { Outbox, type OutboxLimits } from "../outbox/outbox.ts";
import { frameBytes, type SealedFrame } from "../wire/frame.ts";

/** The first and the longest pause before a refused link is tried again. */
const pauseMsFirst = 100;
const pauseMsMax = 2_000;

/** The receiving end of a link. */
export interface MemoryPeer {
  /** Whether both ends have admitted each other. Called before each delivery. */
  admits(): boolean;
  /** Whether no node listens at the address. */
  isAbsent?(): boolean;
  deliver(frame: SealedFrame): void;
}

/** A link within this process. Frames are delivered at the end of the turn. */
export class MemoryLink {
  readonly outbox: Outbox;
  readonly #flushQueue: FlushQueue;
  readonly #counters: Counters;
  readonly #peer: MemoryPeer;
  #scheduled = false;
  #pauseMs = pauseMsFirst;
  #retry: NodeJS.Timeout | undefined;

  constructor(limits: OutboxLimits, flushQueue: FlushQueue, counters: Counters, peer: MemoryPeer) {
    this.outbox = new Outbox(limits);
    this.#flushQueue = flushQueue;
    this.#counters = counters;
    this.#peer = peer;
  }

  /** Call this after adding a record to the outbox. */
  notify(): void {
    if (this.#scheduled || this.#retry !== undefined) return;
    this.#scheduled = true;
    this.#flushQueue.add(this);
  }

  /** Delivers all waiting records, except those that receivers send in response. Tries again later if the peer refuses. */
  flush(): void {
    this.#scheduled = false;
    if (this.outbox.records === 0) return;
    if (!this.#peer.admits()) return this.#pause();
    this.#pauseMs = pauseMsFirst;
    if (this.#peer.isAbsent?.()) {
      this.#counters.droppedLinkClosed += this.outbox.clear();
      return;
    }
    const frames = [];
    for (let frame = this.outbox.take(); frame !== undefined; frame = this.outbox.take()) frames.push(frame);
    for (const frame of frames) {
      // A receiver may close its transport between two frames.
      if (this.#peer.isAbsent?.()) {
        this.#counters.droppedLinkClosed += frame.records;
        continue;
      }
      this.#counters.framesSent++;
      this.#counters.recordsSent += frame.records;
      this.#counters.bytesSent += frameBytes(frame);
      // The fields are copied, because the receiver may release their memory, as it does for fields received from a socket.
      this.#peer.deliver({ ...frame, lent: frame.lent.map((part) => new Uint8Array(part)) });
    }
  }

  #pause(): void {
    if (this.#retry !== undefined) return;
    this.#retry = setTimeout(() => {
      this.#retry = undefined;
      this.flush();
    }, this.#pauseMs);
    // In a browser, a timer is a number.
    this.#retry.unref?.();
    this.#pauseMs = Math.min(this.#pauseMs * 2, pauseMsMax);
  }

  close(): void {
    clearTimeout(this.#retry);
    this.#counters.droppedLinkClosed += this.outbox.clear();
  }
}
