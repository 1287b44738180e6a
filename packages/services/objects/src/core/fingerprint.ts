import { murmur3 } from "@coterie/hashing";

/** A short hash of 64 bits. Fingerprints are stored, so this function must not change. */
export function fingerprint(text: string): string {
  return `${murmur3.string!(text, 1).toString(36)}.${murmur3.string!(text, 2).toString(36)}`;
}
