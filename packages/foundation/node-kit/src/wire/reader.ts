import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { withLentFields } from "./restore-lent.ts";

/** `bytes` fields up to this length are copied. V8 allocates such short typed arrays on its own heap, which is cheap. */
const copiedBytesMax = 64;

/**
 * Reads the records of a frame. `bytes` also returns fields that were sent as separate parts. `shared` tells whether any
 * result is a view of the frame: if not, the memory of the frame can be released after delivery.
 */
export class FrameReader extends BinaryReader {
  /** Whether any result so far is a view of the frame. */
  shared = false;
  /** The lent fields of the current record, by the position after each field's length. */
  lent: ReadonlyMap<number, Uint8Array> | undefined;
  readonly #frame: Uint8Array;

  constructor(frame: Uint8Array) {
    super(frame);
    this.#frame = frame;
  }

  override bytes(): Uint8Array {
    const length = this.uint32();
    const start = this.pos;
    const part = this.lent?.get(start);
    if (part !== undefined) {
      if (part.length !== length) throw new RangeError(`${length} bytes were announced, ${part.length} came`);
      return part;
    }
    const frame = this.#frame;
    if (length > frame.length - start) throw new RangeError("bytes that reach beyond the frame");
    this.pos += length;
    if (length > copiedBytesMax) {
      this.shared = true;
      return frame.subarray(start, start + length);
    }
    const copy = new Uint8Array(length);
    for (let i = 0; i < length; i++) copy[i] = frame[start + i]!;
    return copy;
  }

  /** Returns the next `length` bytes as the sender encoded them, including lent fields. */
  take(length: number): Uint8Array {
    const start = this.pos;
    this.pos += length;
    if (this.lent !== undefined) return withLentFields(this.#frame, start, this.pos, this.lent);
    this.shared = true;
    return this.#frame.subarray(start, this.pos);
  }

  override skip(wireType: WireType, fieldNo?: number, recursionLimit?: number): Uint8Array {
    if (this.lent !== undefined && wireType === WireType.LengthDelimited) return this.bytes();
    // Generated code may keep a view of the unknown field.
    this.shared = true;
    return super.skip(wireType, fieldNo, recursionLimit);
  }
}
