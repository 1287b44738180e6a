/**
 * A frame contains the records that were sent to one peer on one lane in one turn of the event loop.
 *
 *     frame  = magic version record*
 *     magic  = 0xC7
 *     version = 0x01
 *     record = channel (uint32, little-endian) length (uint32, little-endian, see below) payload (length bytes)
 *
 * The channel is the FNV-1a hash of its name. The two ends need not agree on channel numbers, so a frame can be read even if
 * earlier frames were lost. The length has a fixed width, so that the payload can be encoded directly after it.
 *
 * If the highest bit of the length is set, some `bytes` fields of the record were not copied into the frame. They follow as
 * further parts of the same ZeroMQ message, in order. Such a payload ends with a table of the positions where they belong:
 *
 *     table = position (uint32, little-endian, from the payload's start, after the field's length)* count (uint32)
 */
export const magic = 0xc7;
export const version = 0x01;
export const frameHeader: Uint8Array = Uint8Array.of(magic, version);
export const frameHeaderBytes = 2;
export const recordHeaderBytes = 8;
export const lentFlag = 0x8000_0000;

export function readUint32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}

/** A complete frame. Its memory is not overwritten until the peer has received the frame. */
export interface SealedFrame {
  readonly bytes: Buffer;
  /** The record fields that were not copied, in order. They are sent as additional parts of the same message. */
  readonly lent: readonly Uint8Array[];
  readonly records: number;
  /** A buffer that contains only earlier frames. Pass it to `reuse` once the peer has received this frame. */
  readonly filled: Buffer | undefined;
  /** Whether it has a record that its sender may take back. */
  readonly isWatched?: boolean;
  /** Set if this is a piece of a frame: the channel of its record, and the frame's length. Only the last piece counts the record. */
  readonly pieceOf?: { readonly channel: number; readonly bytes: number };
}

/** The length of a frame, including the fields sent without a copy. */
export function frameBytes({ bytes, lent }: SealedFrame): number {
  let sum = bytes.length;
  for (const part of lent) sum += part.length;
  return sum;
}
