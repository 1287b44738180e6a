import { InvalidArgumentError, MalformedBytesError } from "../errors.ts";
import { check, wordAt } from "./check.ts";
import { checkBytes, type Kind } from "./kind.ts";
import { encodingBytesMax } from "./writer.ts";

/** Reads the encodings of `Writer`, and rejects others. Never allocates memory for a length that exceeds the input. */
export class Reader {
  readonly #bytes: Uint8Array;
  readonly #end: number;
  #at = 0;

  /** Verifies the kind and, if `verifies` is true, the checksum. The codec of vectors verifies its two-part checksum itself. */
  constructor(bytes: Uint8Array, kind: Kind, verifies = true) {
    assertEncoding(bytes, kind);
    this.#bytes = bytes;
    this.#end = bytes.length - checkBytes;
    if (verifies && readCheck(bytes) !== check(bytes, 0, this.#end))
      throw new MalformedBytesError("The checksum does not match", this.#end);
    this.#at = 1;
  }

  get offset(): number {
    return this.#at;
  }

  integer(): number {
    const bytes = this.#bytes;
    let value = 0;
    let scale = 1;
    for (let at = this.#at; at < this.#end; at++) {
      const byte = bytes[at]!;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0 && scale > 1) break;
        if (value > Number.MAX_SAFE_INTEGER) break;
        this.#at = at + 1;
        return value;
      }
      scale *= 128;
      if (scale > 2 ** 49) break;
    }
    return this.fail("Invalid integer: it must be at most 2^53 - 1 and in its shortest form");
  }

  /** Reads the number of items that take at least `bytesEach` bytes each. Rejects the number if fewer bytes are left. */
  count(bytesEach: number): number {
    const value = this.integer();
    if (value * bytesEach > this.#end - this.#at) return this.fail("A count exceeds the remaining bytes");
    return value;
  }

  raw(length: number): Uint8Array {
    if (length > this.#end - this.#at) return this.fail("A length exceeds the remaining bytes");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  /** Reads items of at least one byte, each preceded by its length in one byte. Returns a view of all items. */
  items(count: number): Uint8Array {
    const start = this.#at;
    for (let i = 0; i < count; i++) {
      const length = this.#bytes[this.#at]!;
      if (length === 0 || this.#at + 1 + length > this.#end) return this.fail("Invalid replica id");
      this.#at += 1 + length;
    }
    return this.#bytes.subarray(start, this.#at);
  }

  /** Reads the output of `Writer.chunk`. Returns a view of the input, not a copy. */
  chunk(): Uint8Array {
    return this.raw(this.integer());
  }

  /** Reads all bytes up to the checksum. Returns a view of the input, not a copy. */
  rest(): Uint8Array {
    return this.raw(this.#end - this.#at);
  }

  /** Throws unless everything has been read. */
  finish(): void {
    if (this.#at !== this.#end) this.fail("Unexpected bytes at the end");
  }

  fail(what: string, cause?: unknown): never {
    throw new MalformedBytesError(what, this.#at, cause === undefined ? undefined : { cause });
  }
}

/** Throws unless `bytes` is a byte array of this kind and long enough for kind and checksum. */
export function assertEncoding(bytes: Uint8Array, kind: Kind): void {
  if (!ArrayBuffer.isView(bytes) || bytes.BYTES_PER_ELEMENT !== 1)
    throw new InvalidArgumentError("An encoding must be a Uint8Array.");
  if (bytes.length > encodingBytesMax)
    throw new MalformedBytesError(`More than ${encodingBytesMax} bytes`, encodingBytesMax);
  if (bytes.length < 1 + checkBytes) throw new MalformedBytesError("The encoding is truncated", bytes.length);
  if (bytes[0] !== kind) throw new MalformedBytesError(`Kind ${bytes[0]} where kind ${kind} was expected`, 0);
}

/** Reads the checksum at the end of an encoding. */
export function readCheck(bytes: Uint8Array): number {
  return wordAt(bytes, bytes.length - checkBytes) >>> 0;
}
