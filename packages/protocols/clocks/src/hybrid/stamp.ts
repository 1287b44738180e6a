import { InvalidArgumentError, MalformedBytesError } from "../errors.ts";
import { type Comparable, type Ordering, orderingOf } from "../ordering.ts";
import { show } from "../replica.ts";

/** The highest wall time of a stamp: 48 bits of milliseconds, which last beyond the year 10,000. */
export const wallMsMax: number = 2 ** 48 - 1;
/** The highest logical counter of a stamp: 16 bits. */
export const logicalMax: number = 2 ** 16 - 1;

/**
 * A hybrid logical time in 64 bits: 48 bits of milliseconds since the Unix epoch, and a 16-bit counter for events in the same
 * millisecond. Stamps sort like their strings and like their bytes.
 *
 * Stamps of different processes can be equal. For a total order, sort by stamp and then by replica id.
 */
export interface HybridStamp extends Comparable<HybridStamp> {
  readonly wallMs: number;
  readonly logical: number;
  /** Returns "before", "after" or "equal", never "concurrent". */
  compare(other: HybridStamp): Ordering;
  /** Returns 16 lower-case hexadecimal digits, which sort like the stamps. */
  toString(): string;
  /** Same as `toString`. */
  toJSON(): string;
  /** Returns 8 bytes in big-endian order, which sort like the stamps. Without a checksum, any 8 bytes are a valid stamp. */
  toBytes(): Uint8Array;
}

/** Creates a stamp. Throws `InvalidArgumentError` if a number is out of range. */
export function hybridStamp(wallMs: number, logical = 0): HybridStamp {
  if (!Number.isInteger(wallMs) || wallMs < 0 || wallMs > wallMsMax)
    throw new InvalidArgumentError(`wallMs must be a whole number from 0 to 2^48 - 1, not ${show(wallMs)}.`);
  if (!Number.isInteger(logical) || logical < 0 || logical > logicalMax)
    throw new InvalidArgumentError(`logical must be a whole number from 0 to 65,535, not ${show(logical)}.`);
  return new Stamp(wallMs, logical);
}

/** Parses the result of `toString`. Throws `InvalidArgumentError` for anything else. */
export function parseHybridStamp(text: string): HybridStamp {
  if (typeof text !== "string" || !/^[0-9a-f]{16}$/.test(text))
    throw new InvalidArgumentError(`A hybrid stamp must have 16 lower-case hex digits, not ${show(text)}.`);
  return new Stamp(Number.parseInt(text.slice(0, 12), 16), Number.parseInt(text.slice(12), 16));
}

/** Decodes the result of `toBytes`. Throws `MalformedBytesError` unless there are 8 bytes. */
export function decodeHybridStamp(bytes: Uint8Array): HybridStamp {
  if (!ArrayBuffer.isView(bytes) || bytes.BYTES_PER_ELEMENT !== 1)
    throw new InvalidArgumentError("The bytes of a hybrid stamp must be a Uint8Array.");
  if (bytes.length !== 8)
    throw new MalformedBytesError("A hybrid stamp must have 8 bytes, but this one ends", bytes.length);
  const view = new DataView(bytes.buffer, bytes.byteOffset, 8);
  return new Stamp(view.getUint32(0) * 65_536 + view.getUint16(4), view.getUint16(6));
}

class Stamp implements HybridStamp {
  readonly wallMs: number;
  readonly logical: number;

  constructor(wallMs: number, logical: number) {
    this.wallMs = wallMs;
    this.logical = logical;
  }

  compare(other: HybridStamp): Ordering {
    if (typeof other?.wallMs !== "number")
      throw new InvalidArgumentError("A hybrid stamp can only be compared to another hybrid stamp.");
    const difference = this.wallMs - other.wallMs || this.logical - other.logical;
    return orderingOf(difference < 0, difference > 0);
  }

  toString(): string {
    return hexadecimal(this.wallMs, 12) + hexadecimal(this.logical, 4);
  }

  toJSON(): string {
    return this.toString();
  }

  toBytes(): Uint8Array {
    const bytes = new Uint8Array(8);
    const view = new DataView(bytes.buffer);
    view.setUint32(0, Math.floor(this.wallMs / 65_536));
    view.setUint16(4, this.wallMs % 65_536);
    view.setUint16(6, this.logical);
    return bytes;
  }
}

function hexadecimal(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}
