import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError } from "../../errors.ts";

/** Maximum number of parts in flight, starting with the first missing part. Acknowledgements contain a 32-bit mask for them. */
export const WINDOW = 32;

const WHOLE = 0xd0;
const PART = 0xd1;
const HAVE = 0xd2;
const REFUSED = 0xd3;

/** Identifies a long message by the sender's incarnation and a number that increases with each message. */
export interface TransferId {
  readonly incarnation: number;
  readonly number: number;
}

/** One part of a long message. All parts except the last have the same size. */
export interface Part {
  readonly kind: "part";
  readonly id: TransferId;
  /** Size of the whole message in bytes. */
  readonly length: number;
  /** Size of each part except the last, in bytes. */
  readonly size: number;
  readonly index: number;
  readonly bytes: Uint8Array;
}

/** An acknowledgement. The receiver has all parts below `base`. `mask` shows which of the next 32 parts it has. */
export interface Have {
  readonly kind: "have";
  readonly id: TransferId;
  readonly base: number;
  readonly mask: number;
}

export type Frame =
  | { readonly kind: "whole"; readonly bytes: Uint8Array }
  | Part
  | Have
  | { readonly kind: "refused"; readonly id: TransferId };

export function sameId(a: TransferId, b: TransferId): boolean {
  return a.incarnation === b.incarnation && a.number === b.number;
}

export function partsOf(length: number, size: number): number {
  return Math.ceil(length / size);
}

export function encodeFrame(frame: Frame): Uint8Array {
  const writer = new Writer(frame.kind === "whole" || frame.kind === "part" ? frame.bytes.length + 40 : 40);
  if (frame.kind === "whole") {
    writer.byte(WHOLE);
    writer.raw(frame.bytes);
    return writer.bytes();
  }
  writer.byte(frame.kind === "part" ? PART : frame.kind === "have" ? HAVE : REFUSED);
  writer.uint(frame.id.incarnation);
  writer.uint(frame.id.number);
  if (frame.kind === "part") {
    writer.uint(frame.length);
    writer.uint(frame.size);
    writer.uint(frame.index);
    writer.raw(frame.bytes);
  } else if (frame.kind === "have") {
    writer.uint(frame.base);
    writer.uint(frame.mask);
  }
  return writer.bytes();
}

/** Decodes a frame, whose bytes remain views of the message. Throws CorruptBytesError if the frame is invalid. */
export function decodeFrame(message: Uint8Array): Frame {
  const reader = new Reader(message);
  const kind = reader.byte();
  if (kind === WHOLE) return { kind: "whole", bytes: reader.raw(reader.left) };
  if (kind !== PART && kind !== HAVE && kind !== REFUSED)
    throw new CorruptBytesError("they are not a message of this kind");
  const id = { incarnation: reader.uint(), number: reader.uint() };
  if (kind === PART) {
    const [length, size, index] = [reader.uint(), reader.uint(), reader.uint()];
    const bytes = reader.raw(reader.left);
    const from = size * index;
    if (size === 0 || from >= length || bytes.length !== Math.min(size, length - from))
      throw new CorruptBytesError("a part does not have the expected size");
    return { kind: "part", id, length, size, index, bytes };
  }
  if (kind === REFUSED) {
    reader.finish();
    return { kind: "refused", id };
  }
  const [base, mask] = [reader.uint(), reader.uint()];
  reader.finish();
  if (mask > 0xffffffff) throw new CorruptBytesError("a number is out of range");
  return { kind: "have", id, base, mask };
}
