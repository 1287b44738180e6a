// Checks the results of an application's codec.
import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { refuseAsync, syncResult } from "@coterie/options";
import type { Codec } from "@coterie/ports";
import { InvalidOptionError } from "../transport-errors.ts";

/** Throws `InvalidOptionError` if a function of the codec is declared `async`. */
export function refuseAsyncCodec(codec: Pick<Codec<never>, "encode"> & { readonly decode: unknown }): void {
  refuseAsync("codec.encode", codec?.encode, InvalidOptionError);
  refuseAsync("codec.decode", codec?.decode, InvalidOptionError);
}

/** Call if `encode` has returned anything but its writer. Throws `InvalidOptionError` if the message would be lost. */
function checkEncoded(result: unknown, hasWritten: boolean): void {
  syncResult("codec.encode", result, InvalidOptionError);
  if (hasWritten) return;
  const bytes =
    (result as Partial<BinaryWriter> | undefined)?.finish?.() ?? (result as Uint8Array | undefined);
  if (bytes?.length || bytes?.byteLength)
    throw new InvalidOptionError(
      "codec.encode must write to its second argument, as in (message, writer) => Message.encode(message, writer)",
    );
}

/** Appends a message to the writer. Throws `InvalidOptionError`, and the codec's errors. */
export function encodeInto<Message>(
  codec: Codec<Message>,
  message: Message,
  writer: BinaryWriter & { readonly length?: number },
): void {
  // An async function could later write into other messages. A plain function has no tag.
  if (Symbol.toStringTag in codec.encode) refuseAsyncCodec(codec);
  const before = writer.length;
  const result = codec.encode(message, writer);
  if (result !== writer) checkEncoded(result, before === undefined || writer.length !== before);
}

/** Returns a decoded message. Throws `InvalidOptionError` for a promise. */
export function checkDecoded<Message>(message: Message): Message {
  return message instanceof Promise ? syncResult("codec.decode", message, InvalidOptionError) : message;
}
