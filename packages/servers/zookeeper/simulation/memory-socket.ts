import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import { frameOf } from "../src/jute/frames.ts";

/** The part of a socket that a server uses, in memory. The client receives data at once. */
export class MemorySocket extends EventEmitter {
  readonly remoteAddress = "127.0.0.1";
  readonly remotePort = 1;
  destroyed = false;
  readonly #onFrame: (frame: Uint8Array) => void;

  constructor(onFrame: (frame: Uint8Array) => void) {
    super();
    this.#onFrame = onFrame;
  }

  get asSocket(): Socket {
    return this as unknown as Socket;
  }

  get writableEnded(): boolean {
    return this.destroyed;
  }

  write(frame: Buffer): void {
    if (!this.destroyed) this.#onFrame(frame.subarray(4));
  }

  /** Sends a frame from the client to the server. */
  sendFrame(payload: Uint8Array): void {
    this.emit("data", Buffer.from(frameOf(payload)));
  }

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.emit("close");
  }

  setNoDelay(): void {}
  cork(): void {}
  uncork(): void {}
  pause(): void {}
  resume(): void {}
  isPaused(): boolean {
    return false;
  }
}
