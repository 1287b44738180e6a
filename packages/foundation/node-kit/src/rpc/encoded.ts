import { encodeInto } from "../wire/checks.ts";
import { FastWriter } from "../wire/writer.ts";
import type { Outgoing } from "./envelope.ts";

/** A writer is not reused after a longer message, so that its memory is freed. */
const reusedBytesMax = 64 * 1024;
/** Undefined while it is in use, because a codec may throw or make a call. */
let spare: FastWriter | undefined;

/** Encodes a body now, and drops its message, which the application may change. Throws if the codec does. */
export function encoded({ codec, message, bytes }: Outgoing): Required<Outgoing> {
  return { codec, message: undefined, bytes: bytes ?? encode(codec, message) };
}

function encode(codec: Outgoing["codec"], message: unknown): Uint8Array {
  const writer = spare ?? new FastWriter();
  spare = undefined;
  encodeInto(codec, message, writer);
  if (writer.length <= reusedBytesMax) spare = writer;
  return writer.finish();
}
