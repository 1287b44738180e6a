import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { FastWriter } from "./writer.ts";

/** Lent fields, by the position after each field's length. */
type Parts = ReadonlyMap<number, Uint8Array>;

/**
 * Returns the message between two positions of a frame, with its lent `bytes` fields copied into it. The length prefixes of
 * enclosing messages grow accordingly. Any field that contains the position of a lent field is an enclosing message, because
 * only nested writes can lend a field there.
 */
export function withLentFields(frame: Uint8Array, start: number, end: number, lent: Parts): Uint8Array {
  const writer = new FastWriter(end - start);
  const reader = new BinaryReader(frame);
  reader.pos = start;
  const positions = [...lent.keys()];
  const write = (end: number): void => {
    while (reader.pos < end) {
      const begin = reader.pos;
      const tag = reader.uint32();
      if ((tag & 7) !== WireType.LengthDelimited) {
        reader.skip(tag & 7, tag >>> 3);
        writer.raw(frame.subarray(begin, reader.pos));
        continue;
      }
      const length = reader.uint32();
      const from = reader.pos;
      const part = lent.get(from);
      writer.uint32(tag);
      if (part !== undefined) {
        if (part.length !== length)
          throw new RangeError(`${length} bytes were announced, ${part.length} came`);
        writer.bytes(part);
        continue;
      }
      const to = from + length;
      if (to > end) throw new RangeError("a field that reaches beyond its message");
      if (positions.some((position) => position > from && position <= to)) {
        writer.fork();
        write(to);
        writer.join();
      } else {
        writer.bytes(frame.subarray(from, to));
        reader.pos = to;
      }
    }
  };
  write(end);
  return writer.finish();
}
