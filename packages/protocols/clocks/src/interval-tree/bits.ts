/** Writes bits from the highest to the lowest of each byte, as in the paper's `n:b` notation. */
export class BitWriter {
  #bytes: number[] = [];
  #free = 0;

  /** Writes the lowest `width` bits of a safe integer. */
  write(value: number, width: number): void {
    for (let bit = width - 1; bit >= 0; bit--) {
      if (this.#free === 0) {
        this.#bytes.push(0);
        this.#free = 8;
      }
      this.#free--;
      // Not a shift, because values have up to 53 bits.
      if (Math.floor(value / 2 ** bit) % 2 === 1) this.#bytes[this.#bytes.length - 1]! |= 1 << this.#free;
    }
  }

  /** Returns the bytes, with the last one padded with zeros. */
  finish(): Uint8Array {
    return Uint8Array.from(this.#bytes);
  }
}

/** Reads the output of `BitWriter`. */
export class BitReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Returns the next `width` bits as a number; undefined if fewer are left. */
  read(width: number): number | undefined {
    if (this.#at + width > this.#bytes.length * 8) return undefined;
    let value = 0;
    for (let i = 0; i < width; i++, this.#at++)
      value = value * 2 + ((this.#bytes[this.#at >> 3]! >> (7 - (this.#at & 7))) & 1);
    return value;
  }

  /** Whether only the last byte's padding is left. */
  get isFinished(): boolean {
    const left = this.#bytes.length * 8 - this.#at;
    return left < 8 && this.read(left) === 0;
  }
}
