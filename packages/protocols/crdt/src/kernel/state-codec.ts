import { InvalidArgumentError } from "../errors.ts";
import { decode, encode, type Lattice } from "./lattice.ts";

/** A codec for channels, calls and journals: the `Codec` of `@coterie/transport`, on which this package does not depend. */
export interface MessageCodec<Message, Writer, Input> {
  encode(message: Message, writer?: Writer): Writer;
  decode(input: Input, length?: number): Message;
}

/**
 * A codec for the states and deltas of a type, for channels, calls and journals. Pass `bytesCodec` of `@coterie/transport` as
 * `bytes`. The codec throws like `encode` and `decode`. An empty message, such as a missing field, is the empty state.
 */
export function stateCodec<State, Writer, Input>(
  type: Lattice<State>,
  bytes: MessageCodec<Uint8Array, Writer, Input>,
): MessageCodec<State, Writer, Input> {
  if (typeof type?.read !== "function" || typeof bytes?.decode !== "function")
    throw new InvalidArgumentError(
      "stateCodec takes a type and bytesCodec of @coterie/transport, as in stateCodec(gCounter, bytesCodec).",
    );
  return {
    encode: (state, writer) => bytes.encode(encode(type, state), writer),
    decode(input, length) {
      const encoded = bytes.decode(input, length);
      return encoded.length === 0 ? type.bottom() : decode(type, encoded);
    },
  };
}
