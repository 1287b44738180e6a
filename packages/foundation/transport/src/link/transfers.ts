import { frameHeaderBytes, readUint32, type SealedFrame } from "../wire/frame.ts";
import type { Window } from "./window.ts";

/** A frame above this length counts as a transfer until the peer has acknowledged it. */
const transferBytesMin = 4 * 1024;

/** The channels that have large messages in flight on one connection. */
export class Transfers {
  /** For each channel, how many bytes the peer will have acknowledged when its messages have arrived. */
  readonly #ends = new Map<number, number>();

  /** Call this after the window has counted the frame. */
  sent(frame: SealedFrame, bytes: number, window: Window): void {
    if (frame.pieceOf === undefined && bytes <= transferBytesMin) return;
    const channel = frame.pieceOf?.channel ?? readUint32(frame.bytes, frameHeaderBytes);
    this.#ends.set(channel, window.deliveredBytes + window.bytes);
  }

  has(channel: number, window: Window): boolean {
    return (this.#ends.get(channel) ?? 0) > window.deliveredBytes;
  }

  forgetDelivered(window: Window): void {
    for (const [channel, end] of this.#ends) if (end <= window.deliveredBytes) this.#ends.delete(channel);
  }

  clear(): void {
    this.#ends.clear();
  }
}
