import type { Codec } from "@coterie/ports";
import type { FrameReader } from "./reader.ts";

/** Codecs that do not recognise `FrameReader`. */
const foreignCodecs = new WeakSet<object>();
/** While this is false, the look-up in `foreignCodecs` is skipped. */
let hasForeignCodecs = false;

/**
 * Decodes the next `length` bytes as one message. Throws if they are not a valid message.
 *
 * Generated code checks `input instanceof BinaryReader` and treats anything else as bytes. If the code uses another copy of
 * @bufbuild/protobuf, its `BinaryReader` is a different class, and decoding fails before anything was read. From then on, such
 * a codec gets the bytes instead of the reader.
 */
export function decodeNext<Message>(codec: Codec<Message>, reader: FrameReader, length: number): Message {
  const start = reader.pos;
  const end = start + length;
  if (!hasForeignCodecs || !foreignCodecs.has(codec)) {
    try {
      const message = codec.decode(reader, length);
      if (reader.pos === end) return message;
    } catch (error) {
      if (reader.pos !== start) throw error;
    }
    if (reader.pos !== start) throw new RangeError("the message does not end where it should");
  }
  const message = codec.decode(reader.take(length));
  foreignCodecs.add(codec);
  hasForeignCodecs = true;
  return message;
}
