import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { InvalidOptionError, UnencodableMessageError } from "@coterie/node-kit/rpc";
import { checkDecoded, encodeInto, refuseAsyncCodec } from "@coterie/node-kit/wire";
import type { Codec } from "@coterie/ports";

const nothing = new Uint8Array(0);

/**
 * Makes a codec for objects from one codec for each field, so that a message can hold JSON values next to bytes or CRDT states.
 * Each field is a nested protobuf message, numbered from 1 in the order of `fields`. Add new fields at the end: a reader skips
 * fields that it does not know, and decodes a missing field from no bytes.
 *
 * Throws `InvalidOptionError` if a field has no codec, or an async one. The codec throws `UnencodableMessageError` if a field is undefined.
 */
export function objectCodec<Message extends object>(
  fields: { readonly [Name in keyof Message]: Codec<Message[Name]> },
): Codec<Message> {
  const codecs = Object.entries(fields) as [keyof Message & string, Codec<unknown>][];
  for (const [name, codec] of codecs) {
    if (typeof codec?.encode !== "function" || typeof codec.decode !== "function")
      throw new InvalidOptionError(`the field "${name}" needs a codec, such as jsonCodec() or bytesCodec`);
    refuseAsyncCodec(codec);
  }
  return {
    encode(message, writer = new BinaryWriter()) {
      for (const [index, [name, codec]] of codecs.entries()) {
        const value = message?.[name];
        if (value === undefined) throw new UnencodableMessageError(`its field "${name}" is undefined`);
        encodeInto(codec, value, writer.uint32(((index + 1) << 3) | WireType.LengthDelimited).fork());
        writer.join();
      }
      return writer;
    },
    decode(input, length) {
      const reader = input instanceof BinaryReader ? input : new BinaryReader(input);
      const end = length === undefined ? reader.len : reader.pos + length;
      const values: unknown[] = [];
      while (reader.pos < end) {
        const [number, type] = reader.tag();
        const codec = type === WireType.LengthDelimited ? codecs[number - 1]?.[1] : undefined;
        if (codec === undefined) reader.skip(type);
        else values[number - 1] = checkDecoded(codec.decode(reader, reader.uint32()));
      }
      return Object.fromEntries(
        codecs.map(([name, codec], index) => [
          name,
          index in values ? values[index] : checkDecoded(codec.decode(nothing)),
        ]),
      ) as Message;
    },
  };
}
