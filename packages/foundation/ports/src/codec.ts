/**
 * A `BinaryReader` or `BinaryWriter` of @bufbuild/protobuf, from any installed copy. The classes have private members, so
 * TypeScript considers the classes of two copies incompatible. Only `any` accepts both.
 */
// biome-ignore lint/suspicious/noExplicitAny: see above.
type OfAnyCopy = any;

/** Encodes and decodes messages. ts-proto generates a codec for every message type. */
export interface Codec<Message> {
  /** Writes to the given `BinaryWriter`, or to a new one, and returns it. The bytes of its `finish()` must not change later. */
  encode(message: Message, writer?: OfAnyCopy): OfAnyCopy;
  /** Reads `length` bytes of a `BinaryReader`, or all of a `Uint8Array`. Must not keep the reader. */
  decode(input: OfAnyCopy, length?: number): Message;
}
