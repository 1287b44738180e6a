import type { Random } from "@coterie/node-kit";
import type { Machine } from "../machine.ts";
import { drawDelay } from "../time/chance.ts";
import type { NetworkModel } from "./model.ts";

/** A message that is delivered out of order takes this many times the usual latency on average. */
export const latecomerFactor = 8;

/** What a machine's links share. */
export interface Uplink {
  /** When the last queued byte will have been sent. */
  freeAt: number;
  /** How many connections the machine has used. */
  connections: number;
  /** What the windows of these connections know about each other. */
  readonly siblings: object;
}

/**
 * One direction between two machines, below their transports. It sends all bytes in the order in which it gets them, like a router
 * with a large buffer. Only the senders' windows keep its queue short.
 */
export class Wire {
  readonly sender: Machine;
  readonly random: Random;
  readonly disturbances: Set<{ readonly factor: number }> = new Set();
  model: NetworkModel;
  /** The largest factor of the disturbances, or 1 if there are none. */
  factor = 1;
  /** When anything last reached the receiver's current process. */
  arrivedAt: number = Number.NEGATIVE_INFINITY;
  arrivedBytes = 0;
  readonly uplink: Uplink;
  #freeAt = 0;
  #ownRandom: Random | undefined;

  constructor(sender: Machine, model: NetworkModel, uplink: Uplink, random: Random) {
    this.sender = sender;
    this.model = model;
    this.uplink = uplink;
    this.random = random;
  }

  get isCut(): boolean {
    return this.factor === Number.POSITIVE_INFINITY;
  }

  /** Infinity if there is no limit. */
  get bytesPerMs(): number {
    const { bytesPerMs, uplinkBytesPerMs } = this.model;
    return Math.min(bytesPerMs || Number.POSITIVE_INFINITY, uplinkBytesPerMs || Number.POSITIVE_INFINITY);
  }

  /** Queues bytes, and returns when the last of them leaves. */
  queue(now: number, bytes: number): number {
    const { bytesPerMs, uplinkBytesPerMs } = this.model;
    const uplink = this.uplink;
    this.#freeAt = bytesPerMs ? Math.max(now, this.#freeAt) + bytes / bytesPerMs : now;
    if (!uplinkBytesPerMs) return this.#freeAt;
    uplink.freeAt = Math.max(now, uplink.freeAt) + bytes / uplinkBytesPerMs;
    this.#freeAt = Math.max(this.#freeAt, uplink.freeAt);
    return this.#freeAt;
  }

  /** How long a byte would wait in the queue. */
  waitMs(now: number): number {
    const { bytesPerMs, uplinkBytesPerMs } = this.model;
    return Math.max(now, bytesPerMs ? this.#freeAt : 0, uplinkBytesPerMs ? this.uplink.freeAt : 0) - now;
  }

  /** Draws the latency of one of the transport's own packets, as if the wire were not cut. It changes no message's latency. */
  drawLatency(): number {
    this.#ownRandom ??= this.random.fork("transport");
    return drawDelay(this.#ownRandom, this.model.delay) * (this.isCut ? 1 : this.factor);
  }

  arrived(at: number, bytes: number): void {
    this.arrivedAt = Math.max(this.arrivedAt, at);
    this.arrivedBytes += bytes;
  }
}
