// Checks the results of an application's codec.
import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { refuseAsync, syncResult, warnOfSetting } from "@coterie/options";
import type { Codec } from "@coterie/ports";
import { InvalidOptionError } from "../transport-errors.ts";

/**
 * Call if `encode` has returned anything but its writer. Throws `InvalidOptionError` if the message would be lost.
 * @internal
 */
export function checkEncoded(result: unknown, hasWritten: boolean): void {
  syncResult("codec.encode", result, InvalidOptionError);
  if (hasWritten) return;
  const bytes =
    (result as Partial<BinaryWriter> | undefined)?.finish?.() ?? (result as Uint8Array | undefined);
  if (bytes?.length || bytes?.byteLength)
    throw new InvalidOptionError(
      "codec.encode must write to its second argument, as in (message, writer) => Message.encode(message, writer)",
    );
}

/**
 * Appends a message to the writer. Throws `InvalidOptionError`, and the codec's errors.
 * @internal
 */
export function encodeInto<Message>(
  codec: Codec<Message>,
  message: Message,
  writer: BinaryWriter & { readonly length?: number },
): void {
  // An async function must not start, because it would later write into other messages. A plain function has no tag.
  if (Symbol.toStringTag in codec.encode) refuseAsync("codec.encode", codec.encode, InvalidOptionError);
  const before = writer.length;
  const result = codec.encode(message, writer);
  if (result !== writer) checkEncoded(result, before === undefined || writer.length !== before);
}

/**
 * Returns a decoded message. Only warns of a promise, because the application gets it unchanged and may await it.
 * @internal
 */
export function checkDecoded<Message>(message: Message): Message {
  if (message instanceof Promise)
    warnOfSetting(
      "codec.decode returns a promise, which your code gets instead of the message. Remove async.",
    );
  return message;
}
