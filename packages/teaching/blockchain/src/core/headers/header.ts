import { isBytes } from "@coterie/node-kit";
import { RefusedError } from "../../errors.ts";
import { type Hash, hashBytes, hashFromBytes, hashOf, isHash } from "./hash.ts";

/** A block header, which has 80 bytes. */
export interface Header {
  readonly version: number;
  readonly previous: Hash;
  readonly merkleRoot: Hash;
  /** Seconds since 1970, according to the miner's clock. */
  readonly time: number;
  /** The target in compact form, see `targetOf`. */
  readonly bits: number;
  readonly nonce: number;
}

export const headerBytes = 80;

/** Parses a header. Throws `RefusedError` unless there are exactly 80 bytes. */
export function parseHeader(bytes: Uint8Array): Header {
  if (!isBytes(bytes) || bytes.length !== headerBytes)
    throw new RefusedError("malformed", `A header has ${headerBytes} bytes, not ${bytes?.length}.`);
  const view = new DataView(bytes.buffer, bytes.byteOffset, headerBytes);
  return {
    version: view.getInt32(0, true),
    previous: hashFromBytes(bytes.subarray(4, 36)),
    merkleRoot: hashFromBytes(bytes.subarray(36, 68)),
    time: view.getUint32(68, true),
    bits: view.getUint32(72, true),
    nonce: view.getUint32(76, true),
  };
}

/** Throws `RefusedError` for a field that does not fit, because the bytes would then be those of another header. */
export function serializeHeader(header: Header): Uint8Array {
  for (const name of ["version", "time", "bits", "nonce"] as const) {
    const value = header[name];
    if (!Number.isInteger(value) || value < (name === "version" ? -(2 ** 31) : 0) || value >= 2 ** 32)
      throw new RefusedError("malformed", `A header's ${name} must be a 32-bit integer, not ${value}.`);
  }
  if (!isHash(header.previous) || !isHash(header.merkleRoot))
    throw new RefusedError("malformed", "A header's hashes must have 64 lower-case hexadecimal digits.");
  const bytes = new Uint8Array(headerBytes);
  const view = new DataView(bytes.buffer);
  view.setInt32(0, header.version, true);
  bytes.set(hashBytes(header.previous), 4);
  bytes.set(hashBytes(header.merkleRoot), 36);
  view.setUint32(68, header.time, true);
  view.setUint32(72, header.bits, true);
  view.setUint32(76, header.nonce, true);
  return bytes;
}

/** Returns the hash of a header, which identifies its block. */
export function hashHeader(header: Header): Hash {
  return hashOf(serializeHeader(header));
}
