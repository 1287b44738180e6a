import { EventEmitter } from "node:events";
import type { Socket } from "node:net";
import {
  type Arguments,
  type Method,
  type MethodName,
  readMethod,
  writeMethod,
} from "../src/amqp/methods.ts";
import { Writer } from "../src/amqp/writer.ts";
import { type Frame, Frames, frameEnd, frameType } from "../src/amqp091/frames.ts";

/** The part of a socket that a broker uses, in memory, with a client at the other end. */
export class MemorySocket extends EventEmitter {
  readonly remoteAddress = "127.0.0.1";
  readonly remotePort = 1;
  destroyed = false;
  readonly #frames: Frames = new Frames(2 ** 20);
  readonly #onFrame: (frame: Frame, method: Method | undefined) => void;

  /** `heard` gets every frame that the broker sends. */
  constructor(onFrame: (frame: Frame, method: Method | undefined) => void) {
    super();
    this.#onFrame = onFrame;
  }

  get asSocket(): Socket {
    return this as unknown as Socket;
  }

  get writableEnded(): boolean {
    return this.destroyed;
  }

  // --- Called by the broker ------------------------------------------------------------------------------------------------

  write(bytes: Buffer, sent?: () => void): void {
    if (this.destroyed) return;
    this.#frames.add(bytes);
    for (let frame = this.#frames.next(); frame !== undefined; frame = this.#frames.next())
      this.#onFrame(frame, frame.type === frameType.method ? readMethod(frame.payload) : undefined);
    sent?.();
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
  setKeepAlive(): void {}
  pause(): void {}
  resume(): void {}

  // --- Called by the client ------------------------------------------------------------------------------------------------

  sendProtocolHeader(): void {
    this.emit("data", Buffer.from("AMQP\0\0\t\x01", "latin1"));
  }

  /** Sends a method, with its content if it has any. */
  request<Name extends MethodName>(channel: number, name: Name, args: Arguments<Name>, body?: string): void {
    const writer = new Writer();
    const frame = (type: number, write: () => void): void => {
      writer.u8(type);
      writer.u16(channel);
      writer.measured(write);
      writer.u8(frameEnd);
    };
    frame(frameType.method, () => writeMethod(writer, name, args));
    if (body !== undefined) {
      frame(frameType.header, () => {
        writer.u32(60 * 65_536);
        writer.u64(body.length);
        writer.u16(0);
      });
      frame(frameType.body, () => writer.raw(Buffer.from(body)));
    }
    if (!this.destroyed) this.emit("data", writer.finish());
  }
}
