/**
 * The framing of ZMTP 3.1 (ZeroMQ RFC 37). What ZMTP calls a frame is one part of a message, or a command.
 *
 *     frame = flags (1 byte) size (1 byte, or 8 bytes big-endian with the flag `long`) body
 */
export const more = 0x01;
const long = 0x02;
export const command = 0x04;

/** The peer has broken the protocol, and loses its connection. `reason` is set if the user should hear of it. */
export class ProtocolError extends Error {
  readonly reason: string | undefined;

  constructor(message: string, reason?: string) {
    super(message);
    this.reason = reason;
  }
}

export function headerBytes(size: number): number {
  return size > 0xff ? 9 : 2;
}

/** Writes the header of a frame, and returns the position of its body. */
export function writeHeader(target: Buffer, at: number, flags: number, size: number): number {
  if (size <= 0xff) {
    target[at] = flags;
    target[at + 1] = size;
    return at + 2;
  }
  target[at] = flags | long;
  target.writeUInt32BE(Math.floor(size / 2 ** 32), at + 1);
  return target.writeUInt32BE(size >>> 0, at + 5);
}

/** The body of a command: the length of its name, its name, and its data. */
export function commandBody(name: string, ...data: readonly Uint8Array[]): Buffer {
  return Buffer.concat([Uint8Array.of(name.length), Buffer.from(name, "latin1"), ...data]);
}

/** The data of a command with this name; undefined if the body is another command. */
export function commandData(name: string, body: Buffer): Buffer | undefined {
  const matches = body[0] === name.length && body.toString("latin1", 1, 1 + name.length) === name;
  return matches ? body.subarray(1 + name.length) : undefined;
}

export interface FrameSink {
  /** The maximum size of the next frame. It is checked before any memory is allocated. */
  readonly frameBytesMax: number;
  frame(flags: number, body: Buffer): void;
}

/** Splits a byte stream into frames. Each body gets its own memory, so a view of one body keeps no other body alive. */
export class FrameParser {
  readonly #sink: FrameSink;
  #flags = 0;
  /** How many bytes of the size are missing; -1 before the flags. */
  #sizeBytes = -1;
  #size = 0;
  #body: Buffer | undefined;
  #filled = 0;

  constructor(sink: FrameSink) {
    this.#sink = sink;
  }

  /** How much of the next body has arrived. */
  get unfinishedBytes(): number {
    return this.#body === undefined ? 0 : this.#filled;
  }

  /** Reads `chunk` from `at` to `end`, and keeps no reference to it. Throws `ProtocolError`. */
  push(chunk: Buffer, start: number, end: number): void {
    let at = start;
    while (at < end) {
      if (this.#body === undefined) this.#readHeader(chunk[at++]!);
      const body = this.#body;
      if (body === undefined) continue;
      const copied = chunk.copy(body, this.#filled, at, end);
      at += copied;
      this.#filled += copied;
      if (this.#filled < body.length) return;
      this.#body = undefined;
      this.#sink.frame(this.#flags, body);
    }
  }

  #readHeader(byte: number): void {
    if (this.#sizeBytes < 0) {
      if (byte > (more | long | command)) throw new ProtocolError("a frame has reserved flags");
      this.#flags = byte & ~long;
      this.#sizeBytes = byte & long ? 8 : 1;
      this.#size = 0;
      return;
    }
    this.#size = this.#size * 256 + byte;
    if (--this.#sizeBytes > 0) return;
    if (this.#size > this.#sink.frameBytesMax) throw new ProtocolError("a frame is too long");
    this.#sizeBytes = -1;
    this.#filled = 0;
    try {
      this.#body = Buffer.allocUnsafeSlow(this.#size);
    } catch {
      throw new ProtocolError("there is no memory for a frame");
    }
  }
}
