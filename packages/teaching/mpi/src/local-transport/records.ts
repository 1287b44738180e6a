import { BinaryReader } from "@bufbuild/protobuf/wire";
import { FastWriter } from "@coterie/node-kit/wire";
import { Frame } from "../gen/mpi.ts";

// The data format on a socket between two processes on one machine: records with a type (one byte), a length and, for the first
// two types, content. A frame is sent without its payload, which follows in parts.

const frameRecord = 1;
const bytesRecord = 2;
/** The bytes are in the next slot of the shared memory. */
const sharedRecord = 3;
/** In place of a length: the number of slots that the writer of this record has emptied. */
const releaseRecord = 4;

const prefixBytes = 5;
const lengthBytes = 8;

const none: Uint8Array = new Uint8Array(0);
const noRest: Buffer = Buffer.alloc(0);
const writer: FastWriter = new FastWriter();

export interface Parcel {
  readonly frame: Uint8Array;
  readonly body: Uint8Array;
  /** Whether the body stays unchanged until the other process has replied, so that no copy is needed. */
  readonly isLent: boolean;
}

export function pack(message: Frame): Parcel {
  const { kind } = message;
  if (kind?.$case !== "envelope" && kind?.$case !== "piece")
    return { frame: encode(message), body: none, isLent: true };
  const { value } = kind;
  const body = value.payload;
  // Replacing the payload for a moment is several times as fast as copying the frame.
  value.payload = none;
  const frame = encode(message);
  value.payload = body;
  return { frame, body, isLent: kind.$case === "piece" || kind.value.synchronous };
}

function encode(frame: Frame): Uint8Array {
  Frame.encode(frame, writer);
  return writer.cut();
}

/**
 * Returns the bytes of one write: the frame, unless it was already sent, and the next part of its body. If `part` is a number,
 * it is the length of a part in shared memory. `emptied` is the number of the other process's slots to release.
 */
export function recordBytes(
  frame: Parcel | undefined,
  part: Uint8Array | number | undefined,
  emptied: number,
): Buffer {
  const frameLength = frame ? prefixBytes + lengthBytes + frame.frame.length : 0;
  const partLength = part === undefined ? 0 : prefixBytes + (typeof part === "number" ? 0 : part.length);
  const bytes = Buffer.allocUnsafe(frameLength + partLength + (emptied > 0 ? prefixBytes : 0));
  if (emptied > 0) writePrefix(bytes, frameLength + partLength, releaseRecord, emptied);
  if (frame) {
    writePrefix(bytes, 0, frameRecord, frameLength - prefixBytes);
    bytes.writeDoubleLE(frame.body.length, prefixBytes);
    bytes.set(frame.frame, prefixBytes + lengthBytes);
  }
  if (typeof part === "number") writePrefix(bytes, frameLength, sharedRecord, part);
  else if (part) {
    writePrefix(bytes, frameLength, bytesRecord, part.length);
    bytes.set(part, frameLength + prefixBytes);
  }
  return bytes;
}

function writePrefix(bytes: Buffer, at: number, record: number, length: number): void {
  bytes[at] = record;
  bytes.writeUInt32LE(length, at + 1);
}

/** Decodes 64-bit integers as numbers, which are precise enough for these values. BigInt would take most of the time. */
class NumberReader extends BinaryReader {
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    super(bytes);
    this.#bytes = bytes;
  }

  override uint64(): never {
    let number = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = this.#bytes[this.pos++]!;
      number += (byte & 127) * factor;
      if (byte < 128) return number as never;
    }
  }
}

/** Allocates a separate buffer outside of Node's pool, because the program becomes the buffer's owner. */
function newBody(length: number): Uint8Array {
  return new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
}

export interface RecordReaderParts {
  /** Reads the next slot of the shared memory. */
  readonly readShared: (into: Uint8Array) => void;
  /** Called when the other process has emptied this number of slots. */
  readonly released: (slots: number) => void;
  /** Called with each frame. The receiver owns its payload. */
  readonly arrived: (frame: Frame) => void;
}

/** Decodes frames from chunks of a socket. */
export class RecordReader {
  readonly #parts: RecordReaderParts;
  /** The beginning of an incomplete record. */
  #rest: Buffer = noRest;
  #frame: Frame | undefined;
  #body: Uint8Array = none;
  #filled = 0;
  /** Number of following bytes that belong to the body. */
  #inline = 0;

  constructor(parts: RecordReaderParts) {
    this.#parts = parts;
  }

  /** The bytes may be reused after this call. */
  feed(bytes: Buffer): void {
    const all = this.#rest.length > 0 ? Buffer.concat([this.#rest, bytes]) : bytes;
    let at = 0;
    while (at < all.length) {
      const taken = this.#inline > 0 ? this.#takeInline(all, at) : this.#takeRecord(all, at);
      if (taken === 0) break;
      at += taken;
    }
    this.#rest = at < all.length ? Buffer.from(all.subarray(at)) : noRest;
  }

  #takeInline(all: Buffer, at: number): number {
    const length = Math.min(this.#inline, all.length - at);
    this.#body.set(all.subarray(at, at + length), this.#filled);
    this.#inline -= length;
    this.#fill(length);
    return length;
  }

  #takeRecord(all: Buffer, at: number): number {
    if (all.length - at < prefixBytes) return 0;
    const record = all[at]!;
    const length = all.readUInt32LE(at + 1);
    if (record === sharedRecord) {
      this.#parts.readShared(this.#body.subarray(this.#filled, this.#filled + length));
      this.#fill(length);
    } else if (record === bytesRecord) this.#inline = length;
    else if (record === releaseRecord) this.#parts.released(length);
    else {
      if (all.length - at < prefixBytes + length) return 0;
      const begin = at + prefixBytes;
      this.#begin(all.subarray(begin + lengthBytes, begin + length), all.readDoubleLE(begin));
      return prefixBytes + length;
    }
    return prefixBytes;
  }

  #begin(frame: Uint8Array, bodyLength: number): void {
    this.#frame = Frame.decode(new NumberReader(frame));
    this.#body = bodyLength > 0 ? newBody(bodyLength) : none;
    this.#filled = 0;
    this.#fill(0);
  }

  #fill(length: number): void {
    this.#filled += length;
    if (this.#filled < this.#body.length) return;
    const frame = this.#frame!;
    const { kind } = frame;
    if (kind?.$case === "envelope" || kind?.$case === "piece") kind.value.payload = this.#body;
    this.#frame = undefined;
    this.#body = none;
    this.#parts.arrived(frame);
  }
}
