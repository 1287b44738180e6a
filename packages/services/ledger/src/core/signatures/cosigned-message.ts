import { NoteFormatError } from "../../errors.ts";
import { readCheckpoint } from "./checkpoint.ts";
import type { Verifier } from "./keys.ts";

const timeBytes = 8;

export function uint64(value: number): Uint8Array {
  const bytes = Buffer.alloc(timeBytes);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

function withLength(name: string): Uint8Array {
  const bytes = Buffer.from(name);
  if (bytes.length > 255) throw new NoteFormatError("With ML-DSA-44, a name can have at most 255 bytes.");
  return Buffer.concat([Buffer.of(bytes.length), bytes]);
}

/** Returns the bytes that a key signs for a checkpoint's text (C2SP tlog-cosignature). */
export function cosignedMessage({ kind, name }: Verifier, text: string, time: number): Uint8Array {
  if (kind !== "ml-dsa-44") return Buffer.from(`cosignature/v1\ntime ${time}\n${text}`);
  const { origin, size, root } = readCheckpoint(text);
  const label = Buffer.from("subtree/v1\n\0");
  return Buffer.concat([
    label,
    withLength(name),
    uint64(time),
    withLength(origin),
    uint64(0),
    uint64(size),
    root,
  ]);
}

/** Returns the time in a cosignature, or `undefined` if the cosignature is not valid for this text. */
export function verifyCosignature(verifier: Verifier, text: string, bytes: Uint8Array): number | undefined {
  const time = bytes.length > timeBytes ? Number(Buffer.from(bytes).readBigUInt64BE()) : Number.NaN;
  if (!Number.isSafeInteger(time)) return undefined;
  return verifier.verify(cosignedMessage(verifier, text, time), bytes.subarray(timeBytes)) ? time : undefined;
}
