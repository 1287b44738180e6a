// Checks the results of an application's codec.
import type { BinaryWriter } from "@bufbuild/protobuf/wire";
import { refuseAsync, syncResult, warnOfSetting } from "@coterie/options";
import type { Codec } from "@coterie/ports";
import { InvalidOptionError } from "../transport-errors.ts";
import { FastWriter } from "./writer.ts";

/** The async functions that have written after their message had left. */
const lateEncoders = new WeakSet<object>();

/** Call if `encode` has returned anything but its writer. Throws `InvalidOptionError` if the message would be lost. */
function checkEncoded(result: unknown, hasWritten: boolean): void {
  if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then === "function") {
    if (!hasWritten && !isEmptyMessage(result)) syncResult("codec.encode", result, InvalidOptionError);
    warnOfSetting(
      "codec.encode returns a promise, so anything that it writes after an await is lost. Remove async.",
    );
  }
  if (hasWritten) return;
  const bytes =
    (result as Partial<BinaryWriter> | undefined)?.finish?.() ?? (result as Uint8Array | undefined);
  if (bytes?.length || bytes?.byteLength)
    throw new InvalidOptionError(
      "codec.encode must write to its second argument, as in (message, writer) => Message.encode(message, writer)",
    );
}

/** Whether the promise is already fulfilled, with our writer or with nothing. Only Node.js can tell that at once. */
function isEmptyMessage(promise: unknown): boolean {
  const text = globalThis.process
    ?.getBuiltinModule?.("node:util")
    .inspect(promise, { depth: 0, colors: false });
  const value = text?.match(/\{\s*\[?([<\w$]+)/)?.[1];
  return value === "undefined" || value === FastWriter.name;
}

/** An async function gets a writer of its own, because it could later write into other messages. */
function encodeAsync<Message>(codec: Codec<Message>, message: Message): Uint8Array {
  if (lateEncoders.has(codec.encode)) refuseAsync("codec.encode", codec.encode, InvalidOptionError);
  const writer = new FastWriter();
  const result = codec.encode(message, writer);
  checkEncoded(result, writer.length > 0);
  void Promise.resolve(result).finally(() => writer.length > 0 && lateEncoders.add(codec.encode));
  return writer.cut();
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
  // A plain function has no tag.
  if (Symbol.toStringTag in codec.encode) {
    writer.raw(encodeAsync(codec, message));
    return;
  }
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
