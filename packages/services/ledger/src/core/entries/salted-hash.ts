import { NotProvenError } from "../../errors.ts";
import { sha256 } from "../merkle/hashes.ts";
import { fromBase64 } from "../signatures/keys.ts";

/** The salt is as long as the hash, so that the data cannot be found by trying likely values. */
export const saltBytes = 32;

const kind = "salted-sha256";

/** Returns the hash that represents personal data in the log. `salted` is the salt followed by the data. */
export function saltedHash(salted: Uint8Array): string {
  return withDigits(Buffer.from(sha256(salted)).toString("hex"));
}

/** Returns the salted hash with these hexadecimal digits. */
export const withDigits = (digits: string): string => `${kind}:${digits}`;

export function isSaltedHash(text: unknown): boolean {
  return typeof text === "string" && /^salted-sha256:[0-9a-f]{64}$/.test(text);
}

/** Returns the data in a text from `personal.disclose`. Throws `NotProvenError` if the data does not match the entry's hash. */
export function verifyDisclosed(disclosed: string, hash: string): Uint8Array {
  const salted = fromBase64(disclosed);
  if (salted === undefined || salted.length < saltBytes || saltedHash(salted) !== hash)
    throw new NotProvenError("The disclosed data do not match the salted hash.");
  return salted.subarray(saltBytes);
}
