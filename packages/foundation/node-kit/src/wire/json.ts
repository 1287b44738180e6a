import { BinaryReader, BinaryWriter } from "@bufbuild/protobuf/wire";
import type { Codec } from "@coterie/ports";
import { errorText } from "../errors.ts";
import { UnencodableMessageError } from "../transport-errors.ts";
import { findJsonLoss } from "../values/json-loss.ts";

/**
 * A codec for JSON values, for first experiments without a proto file. Messages are several times longer and slower than with
 * ts-proto, and received values are not checked. Throws `UnencodableMessageError` for a value that would not arrive unchanged,
 * such as `NaN`, a `Date`, a `Map`, bytes or an instance of a class. A property that is `undefined` is left out.
 */
export function jsonCodec<Message>(): Codec<Message> {
  return {
    encode(message, writer = new BinaryWriter()) {
      const json = jsonOf(message);
      return writer.uint32(10).string(json);
    },
    decode(input, length) {
      const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
      const end = length === undefined ? reader.len : reader.pos + length;
      let json = "null";
      while (reader.pos < end) {
        const tag = reader.uint32();
        if (tag === 10) json = reader.string();
        else reader.skip(tag & 7);
      }
      return JSON.parse(json) as Message;
    },
  };
}

function jsonOf(message: unknown): string {
  let loss: string | undefined;
  try {
    loss = findJsonLoss(message, { checksKeys: true });
    if (loss === undefined) return JSON.stringify(message);
  } catch (cause) {
    throw new UnencodableMessageError(errorText(cause), { cause });
  }
  throw new UnencodableMessageError(`JSON would change ${loss}`);
}
