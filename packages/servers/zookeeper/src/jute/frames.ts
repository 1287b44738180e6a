import { JuteWriter } from "./writer.ts";

/** Puts the length of a frame before its payload. */
export const frameOf = (payload: Uint8Array): Uint8Array =>
  new JuteWriter(4 + payload.length).buffer(payload).finish();

/** Splits the received bytes into frames. Each frame is preceded by its length in 4 bytes. */
export class Frames {
  readonly #bytesMax: number;
  #chunks: Buffer[] = [];
  #length = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** The first four bytes, which may be a four-letter word. */
  get head(): string | undefined {
    return this.#length < 4 ? undefined : this.#whole().toString("latin1", 0, 4);
  }

  add(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
  }

  #whole(): Buffer {
    if (this.#chunks.length > 1) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0] ?? Buffer.alloc(0);
  }

  /** Returns the next frame, or undefined until the frame is complete. Throws `RangeError` if the frame is too long. */
  next(): Uint8Array | undefined {
    if (this.#length < 4) return undefined;
    // Joins the chunks of a long frame only once, when all of them have arrived.
    const first = this.#chunks[0]!;
    const length = (first.length >= 4 ? first : this.#whole()).readInt32BE(0);
    if (length < 0 || length > this.#bytesMax)
      throw new RangeError(`a frame has ${length} bytes, and at most ${this.#bytesMax} are allowed`);
    if (this.#length < 4 + length) return undefined;
    const whole = this.#whole();
    this.#length -= 4 + length;
    this.#chunks = this.#length > 0 ? [whole.subarray(4 + length)] : [];
    return whole.subarray(4, 4 + length);
  }
}
