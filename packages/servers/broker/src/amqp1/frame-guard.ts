import { EventEmitter } from "node:events";
import type { Socket } from "node:net";

const greetingBytes = 8;
const greeting = Buffer.from("AMQP");
const sizeBytes = 4;

/** Closes the connection at the first frame that exceeds the agreed size, before the protocol library buffers the frame. */
export class FrameGuard extends EventEmitter {
  readonly #socket: Socket;
  readonly #frameMax: number;
  /** The number of bytes that are still missing from the current frame. */
  #left = 0;
  /** The first bytes of a frame, until its size field is complete. */
  #start: Buffer = Buffer.alloc(0);
  readonly #written: () => void;

  constructor(socket: Socket, frameMax: number, written: () => void) {
    super();
    this.#socket = socket;
    this.#frameMax = frameMax;
    this.#written = written;
  }

  input(chunk: Buffer): void {
    if (this.#isWell(chunk)) this.emit("data", chunk);
    else this.#socket.destroy();
  }

  #isWell(chunk: Buffer): boolean {
    for (let at = 0; at < chunk.length;) {
      if (this.#left === 0) {
        const missing = sizeBytes - this.#start.length;
        this.#start = Buffer.concat([this.#start, chunk.subarray(at, at + missing)]);
        at += missing;
        if (this.#start.length < sizeBytes) return true;
        const size = this.#start.equals(greeting) ? greetingBytes : this.#start.readUInt32BE();
        if (size > this.#frameMax || size < greetingBytes) return false;
        this.#left = size - sizeBytes;
        this.#start = Buffer.alloc(0);
      }
      const taken = Math.min(this.#left, chunk.length - at);
      this.#left -= taken;
      at += taken;
    }
    return true;
  }

  write(bytes: Uint8Array): boolean {
    return !this.#socket.destroyed && this.#socket.write(bytes, this.#written);
  }

  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  get remoteAddress(): string | undefined {
    return this.#socket.remoteAddress;
  }
}
