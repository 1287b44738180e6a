/**
 * A frame with one large record can travel in pieces, between which other frames pass. A piece is a message of several parts:
 *
 *     first part  = 0xC9 slot (one byte) length* (uint32, little-endian)
 *     other parts = the next bytes of the frame
 *
 * The slot tells the unfinished frames of a connection apart. Only the first piece has lengths: those of the frame and of its
 * lent fields, whose bytes follow the frame's.
 */
import { release } from "@coterie/node-kit/wire";
import { frameHeaderBytes, readUint32 } from "./frame.ts";
import { lentBytesMin } from "./lent.ts";

export const pieceMagic = 0xc9;
export const slotsMax = 256;
/** A sender begins another frame only while its unfinished frames are shorter than this together. */
export const unfinishedBytesMax: number = 32 * 1024 * 1024;
const pieceHeaderBytes = 2;

export function pieceHeader(slot: number, lengths: readonly number[]): Buffer {
  // Browsers bundle this file, but only links with sockets send pieces.
  const header = globalThis.Buffer.allocUnsafe(pieceHeaderBytes + 4 * lengths.length);
  header[0] = pieceMagic;
  header[1] = slot;
  for (const [i, length] of lengths.entries()) header.writeUInt32LE(length, pieceHeaderBytes + 4 * i);
  return header;
}

interface Unfinished {
  /** Empty if the frame is too long, so that its pieces are skipped. */
  readonly parts: readonly Buffer[];
  readonly allocated: number;
  missing: number;
  /** Where the next byte belongs. */
  part: number;
  at: number;
}

/** Joins the pieces that arrive on one connection. */
export class Assembly {
  readonly #frameBytesMax: number;
  readonly #slots = new Map<number, Unfinished>();
  #allocated = 0;

  constructor(frameBytesMax: number) {
    this.#frameBytesMax = frameBytesMax;
  }

  /** Whether a record of this channel has arrived in part. */
  has(channel: number): boolean {
    for (const { parts } of this.#slots.values())
      if (parts[0] !== undefined && readUint32(parts[0], frameHeaderBytes) === channel) return true;
    return false;
  }

  /** Takes a piece and releases its memory. After the last piece, returns the frame and its lent fields. */
  add(header: Buffer, data: readonly Buffer[]): readonly Buffer[] | "malformed" | "oversized" | undefined {
    if (header.length % 4 !== pieceHeaderBytes) return "malformed";
    const slot = header[1]!;
    if (header.length > pieceHeaderBytes) this.#begin(slot, header);
    const frame = this.#slots.get(slot);
    if (frame === undefined) return "malformed";
    for (const bytes of data) {
      append(frame, bytes);
      release(bytes);
    }
    if (frame.missing > 0) return undefined;
    this.#free(slot);
    if (frame.missing < 0) return "malformed";
    return frame.parts.length === 0 ? "oversized" : frame.parts;
  }

  #begin(slot: number, header: Buffer): void {
    this.#free(slot);
    if (this.#allocated >= unfinishedBytesMax) return;
    const lengths: number[] = [];
    for (let at = pieceHeaderBytes; at < header.length; at += 4) {
      const length = readUint32(header, at);
      if (lengths.push(length) > 1 && length < lentBytesMin) return;
    }
    const missing = lengths.reduce((sum, length) => sum + length);
    const allocated = missing > this.#frameBytesMax ? 0 : missing;
    const parts = allocated === 0 ? [] : lengths.map((length) => Buffer.allocUnsafeSlow(length));
    this.#slots.set(slot, { parts, allocated, missing, part: 0, at: 0 });
    this.#allocated += allocated;
  }

  #free(slot: number): void {
    this.#allocated -= this.#slots.get(slot)?.allocated ?? 0;
    this.#slots.delete(slot);
  }
}

function append(frame: Unfinished, bytes: Buffer): void {
  frame.missing -= bytes.length;
  for (let from = 0; from < bytes.length && frame.part < frame.parts.length;) {
    const part = frame.parts[frame.part]!;
    const copied = bytes.copy(part, frame.at, from);
    from += copied;
    frame.at += copied;
    if (frame.at < part.length) return;
    frame.part++;
    frame.at = 0;
  }
}
