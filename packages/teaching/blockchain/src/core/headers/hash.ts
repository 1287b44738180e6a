import { sha256 } from "@noble/hashes/sha2.js";

/** A double SHA-256 as 64 hexadecimal digits, last byte first, so that it can be compared with a target. */
export type Hash = string;

export const noHash: Hash = "0".repeat(64);

const hashPattern: RegExp = /^[0-9a-f]{64}$/;

export function isHash(value: unknown): value is Hash {
  return typeof value === "string" && hashPattern.test(value);
}

export function doubleSha256(bytes: Uint8Array): Uint8Array {
  return sha256(sha256(bytes));
}

export function hashOf(bytes: Uint8Array): Hash {
  return hashFromBytes(doubleSha256(bytes));
}

// The conversions below avoid intermediate strings, which would make them as slow as hashing.

const digits: Uint8Array = Uint8Array.from("0123456789abcdef", (character) => character.charCodeAt(0));
const output: Uint8Array = new Uint8Array(64);
const ascii: InstanceType<typeof TextDecoder> = new TextDecoder();

/** Returns an empty string, which does not equal any hash, unless there are exactly 32 bytes. */
export function hashFromBytes(bytes: Uint8Array): Hash {
  if (bytes.length !== 32) return "";
  for (let i = 0; i < 32; i++) {
    const byte = bytes[31 - i]!;
    output[2 * i] = digits[byte >> 4]!;
    output[2 * i + 1] = digits[byte & 15]!;
  }
  return ascii.decode(output);
}

function digit(code: number): number {
  return code < 58 ? code - 48 : code - 87;
}

/** Returns the bytes of a hash as they appear in headers and blocks. */
export function hashBytes(hash: Hash): Uint8Array {
  const bytes = new Uint8Array(32);
  for (let i = 0; i < 32; i++)
    bytes[31 - i] = 16 * digit(hash.charCodeAt(2 * i)) + digit(hash.charCodeAt(2 * i + 1));
  return bytes;
}
