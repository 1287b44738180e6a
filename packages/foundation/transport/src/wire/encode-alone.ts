import { encodeInto, type FastWriter } from "@coterie/node-kit/wire";
import type { Codec } from "@coterie/ports";

/**
 * Encodes a message with a writer that encodes all messages of its owner. If the codec throws, the writer discards the part that
 * was already written: otherwise the next message would begin with it.
 */
export function encodeAlone<Message>(
  codec: Codec<Message>,
  message: Message,
  writer: FastWriter,
): Uint8Array {
  try {
    encodeInto(codec, message, writer);
    return writer.finish();
  } catch (error) {
    writer.rewind(0);
    throw error;
  }
}
