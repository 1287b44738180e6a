import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import type { Codec } from "@coterie/ports";

/** A codec for messages that are already bytes, such as the updates of a replicated document: one bytes field. */
export const bytesCodec: Codec<Uint8Array> = {
  encode: (message, writer = new BinaryWriter()) => writer.uint32(10).bytes(message),
  decode(input, length) {
    const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
    const end = length === undefined ? reader.len : reader.pos + length;
    let bytes = new Uint8Array(0);
    while (reader.pos < end) {
      const tag = reader.uint32();
      // A copy, because the transport reuses its buffer. The `slice` of a Buffer would not copy.
      if (tag === 10) bytes = Uint8Array.prototype.slice.call(reader.bytes());
      else reader.skip(tag & 7);
    }
    return bytes;
  },
};
