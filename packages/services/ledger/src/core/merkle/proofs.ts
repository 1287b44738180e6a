import { isBytes } from "@coterie/node-kit";
import { equalBytes } from "@coterie/ports";
import { type Hash, hashBytes, nodeHash } from "./hashes.ts";
import { log2 } from "./subtrees.ts";

/** Proves that an entry is at position `index` in a tree with `size` entries. */
export interface InclusionProof {
  readonly index: number;
  readonly size: number;
  /** The sibling hashes on the path from the leaf to the root. */
  readonly hashes: readonly Hash[];
}

/** Proves that a tree of size `to` begins with all entries of a tree of size `from`. */
export interface ConsistencyProof {
  readonly from: number;
  readonly to: number;
  readonly hashes: readonly Hash[];
}

const isHash = (value: unknown): boolean => isBytes(value) && value.length === hashBytes;

const isSize = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

/** Returns whether the proof shows that the entry with this leaf hash is in the tree (RFC 9162, section 2.1.3.2). */
export function verifyInclusion(proof: InclusionProof, leaf: Hash, root: Hash): boolean {
  const { index, size, hashes } = proof;
  if (!(isSize(index) && isSize(size) && index < size)) return false;
  if (![leaf, root, ...hashes].every(isHash)) return false;
  let [at, last, hash] = [index, size - 1, leaf];
  for (const sibling of hashes) {
    if (last === 0) return false;
    if (at % 2 === 1 || at === last) {
      hash = nodeHash(sibling, hash);
      // At the right edge, some levels have no sibling.
      while (at % 2 === 0 && at !== 0) [at, last] = [at / 2, Math.floor(last / 2)];
    } else hash = nodeHash(hash, sibling);
    [at, last] = [Math.floor(at / 2), Math.floor(last / 2)];
  }
  return last === 0 && equalBytes(hash, root);
}

/**
 * Returns whether the proof shows that the later tree extends the earlier one (RFC 9162, section 2.1.4.2). Returns false if the
 * earlier tree is empty: every tree extends an empty tree, so there is nothing to prove.
 */
export function verifyConsistency(proof: ConsistencyProof, first: Hash, second: Hash): boolean {
  const { from, to, hashes } = proof;
  if (!(isSize(from) && isSize(to) && from <= to)) return false;
  if (from === 0) return false;
  if (from === to) return hashes.length === 0 && equalBytes(first, second);
  if (hashes.length === 0 || ![first, second, ...hashes].every(isHash)) return false;
  let [at, last] = [from - 1, to - 1];
  while (at % 2 === 1) [at, last] = [Math.floor(at / 2), Math.floor(last / 2)];
  // If the earlier tree is a full subtree of the later tree, the proof omits the earlier root.
  const [begin, ...rest] = 2 ** log2(from) === from ? [first, ...hashes] : hashes;
  let [older, newer] = [begin!, begin!];
  for (const hash of rest) {
    if (last === 0) return false;
    if (at % 2 === 1 || at === last) {
      older = nodeHash(hash, older);
      newer = nodeHash(hash, newer);
      while (at % 2 === 0 && at !== 0) [at, last] = [at / 2, Math.floor(last / 2)];
    } else newer = nodeHash(newer, hash);
    [at, last] = [Math.floor(at / 2), Math.floor(last / 2)];
  }
  return last === 0 && equalBytes(older, first) && equalBytes(newer, second);
}
