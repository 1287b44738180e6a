import { MalformedError } from "../amqp/codes.ts";

export const frameType = { method: 1, header: 2, body: 3, heartbeat: 8 } as const;
export const frameEnd = 0xce;
/** The size of a frame without its payload, in bytes. */
export const frameOverhead = 8;

export interface Frame {
  readonly type: number;
  readonly channel: number;
  readonly payload: Uint8Array;
}

const headBytes = 7;
const greetingBytes = 8;

/** Splits the received bytes into frames. */
export class Frames {
  /** The largest payload that is accepted. */
  payloadMax: number;
  #chunks: Buffer[] = [];
  #length = 0;

  constructor(payloadMax: number) {
    this.payloadMax = payloadMax;
  }

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
  }

  /** Returns at least the first `count` bytes, or undefined until they have arrived. */
  #head(count: number): Buffer | undefined {
    if (this.#length < count) return undefined;
    if (this.#chunks[0]!.length < count) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0];
  }

  #take(count: number): Buffer {
    const whole = this.#head(count)!;
    const rest = whole.subarray(count);
    if (rest.length > 0) this.#chunks[0] = rest;
    else this.#chunks.shift();
    this.#length -= count;
    return whole.subarray(0, count);
  }

  /** The protocol header, which a client sends first. */
  protocolHeader(): Buffer | undefined {
    return this.#length < greetingBytes ? undefined : this.#take(greetingBytes);
  }

  rest(): Buffer {
    return Buffer.concat(this.#chunks.splice(0));
  }

  /** Returns the next frame, or undefined until the frame is complete. Throws `MalformedError`. */
  next(): Frame | undefined {
    const head = this.#head(headBytes);
    if (head === undefined) return undefined;
    const length = head.readUInt32BE(3);
    if (length > this.payloadMax)
      throw new MalformedError(`a frame has ${length} bytes, and at most ${this.payloadMax} were agreed`);
    const size = length + frameOverhead;
    // Joins the chunks of a long frame only once, when all of them have arrived.
    if (this.#length < size) return undefined;
    const whole = this.#take(size);
    if (whole[size - 1] !== frameEnd) throw new MalformedError("a frame has no end marker");
    const payload = whole.subarray(headBytes, size - 1);
    return { type: whole[0]!, channel: whole.readUInt16BE(1), payload };
  }
}
