import { hash } from "node:crypto";

export type Hash = Uint8Array;

export const hashBytes = 32;

/** The root of a tree without leaves (RFC 6962, section 2.1). */
export const emptyRoot: Hash = sha256(new Uint8Array());

/** The prefixes distinguish leaves from inner nodes. */
const leafPrefix = 0;
const nodePrefix = 1;

const pair: Uint8Array = new Uint8Array(1 + 2 * hashBytes);
pair[0] = nodePrefix;

/** A reused buffer for hashing entries that fit into it. The first byte is always the leaf prefix. */
const leaf: Uint8Array = new Uint8Array(4_096);
leaf[0] = leafPrefix;

/** Returns the hash of an entry as a leaf of the tree. */
export function leafHash(entry: Uint8Array): Hash {
  if (entry.length >= leaf.length) return sha256(Buffer.concat([Buffer.of(leafPrefix), entry]));
  leaf.set(entry, 1);
  return sha256(leaf.subarray(0, 1 + entry.length));
}

export function nodeHash(left: Hash, right: Hash): Hash {
  pair.set(left, 1);
  pair.set(right, 1 + hashBytes);
  return sha256(pair);
}

export function sha256(bytes: Uint8Array): Hash {
  // Hashing to a string and converting it takes half as long as hashing to a buffer.
  return Buffer.from(hash("sha256", bytes, "binary"), "binary");
}
