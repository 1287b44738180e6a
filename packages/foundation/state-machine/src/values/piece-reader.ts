import { ValueFormatError } from "../errors.ts";
import { ValueReader } from "./value-reader.ts";

/** Decodes a state from pieces that end anywhere. Its methods throw `ValueFormatError`. */
export class PieceReader {
  readonly #reader: ValueReader = new ValueReader();
  /** The beginning of a number or string, with room for exactly the bytes that it is known to need. */
  #held: Uint8Array | undefined;
  #heldBytes = 0;

  get note(): unknown {
    return this.#reader.note;
  }

  /** Keeps no reference to the piece. */
  push(piece: Uint8Array): void {
    let rest = piece;
    for (let held = this.#held; held; held = this.#held) {
      const part = rest.subarray(0, held.length - this.#heldBytes);
      held.set(part, this.#heldBytes);
      this.#heldBytes += part.length;
      if (this.#heldBytes < held.length) return;
      rest = rest.subarray(part.length);
      this.#read(held);
    }
    this.#read(rest);
  }

  #read(bytes: Uint8Array): void {
    try {
      const rest = bytes.subarray(this.#reader.read(bytes));
      this.#held = rest.length === 0 ? undefined : new Uint8Array(this.#reader.wanted);
      this.#held?.set(rest);
      this.#heldBytes = rest.length;
    } catch (cause) {
      throw new ValueFormatError({ cause });
    }
  }

  /** Returns the value, after the last piece. */
  end(): unknown {
    if (this.#held) throw new ValueFormatError();
    return this.#reader.end();
  }
}
