import { equalBytes } from "@coterie/ports";
import { concatBytes } from "@noble/hashes/utils.js";
import { ProofError } from "../errors.ts";
import { doubleSha256, type Hash, hashBytes, hashFromBytes, isHash } from "./headers/hash.ts";

/**
 * The sibling hashes from a transaction up to the root, and the position of the transaction in its block. This is the format of
 * Electrum's `blockchain.transaction.get_merkle` and Esplora's `/tx/:txid/merkle-proof`.
 */
export interface MerkleProof {
  readonly merkle: readonly Hash[];
  readonly pos: number;
}

/** Maximum number of levels. Valid blocks have fewer: the largest tree so far has 14. */
const levelsMax = 32;

/** Throws `ProofError` for other text, which would get the bytes of some hash. */
function leavesOf(hashes: readonly Hash[]): Uint8Array[] {
  if (!hashes.every(isHash)) throw new ProofError("A hash must have 64 lower-case hexadecimal digits.");
  return hashes.map(hashBytes);
}

/** Returns the next higher level. A last hash without a sibling is paired with itself. */
function levelAbove(level: readonly Uint8Array[]): Uint8Array[] {
  const above: Uint8Array[] = [];
  for (let i = 0; i < level.length; i += 2)
    above.push(doubleSha256(concatBytes(level[i]!, level[i + 1] ?? level[i]!)));
  return above;
}

/**
 * Returns the Merkle root of transaction hashes. Undefined if two siblings are equal on any level: a last hash without a
 * sibling is paired with itself, so such a list has the same root as a shorter list (CVE-2012-2459). In that case, reject the
 * list but not the header, because the block with the shorter list may be valid.
 */
export function merkleRoot(hashes: readonly Hash[]): Hash | undefined {
  if (hashes.length === 0) return undefined;
  let level = leavesOf(hashes);
  while (level.length > 1) {
    for (let i = 1; i < level.length; i += 2) if (equalBytes(level[i - 1]!, level[i]!)) return undefined;
    level = levelAbove(level);
  }
  return hashFromBytes(level[0]!);
}

/** Creates the inclusion proof of the transaction at a position. */
export function merkleProof(hashes: readonly Hash[], pos: number): MerkleProof {
  const merkle: Hash[] = [];
  let level = leavesOf(hashes);
  for (let at = pos; level.length > 1; at >>>= 1) {
    merkle.push(hashFromBytes(level[at ^ 1] ?? level[at]!));
    level = levelAbove(level);
  }
  return { merkle, pos };
}

/** Returns the root that results from a proof. Throws `ProofError` for proofs that no correct server sends. */
export function rootOf(hash: Hash, proof: MerkleProof): Hash {
  // Some servers return `null` if they have no proof.
  const { merkle, pos } = proof ?? {};
  if (!isHash(hash) || !Array.isArray(merkle) || !merkle.every(isHash))
    throw new ProofError("The hashes of a proof must have 64 hexadecimal digits each.");
  if (merkle.length > levelsMax || !Number.isSafeInteger(pos) || pos < 0 || pos >= 2 ** merkle.length)
    throw new ProofError(`Position ${pos} is not possible in a proof with ${merkle.length} hashes.`);
  let at = hashBytes(hash);
  let index = pos;
  for (const sibling of merkle.map(hashBytes)) {
    const isRight = index % 2 === 1;
    if (isRight && equalBytes(sibling, at))
      throw new ProofError(
        "The proof is for the copy of the last transaction that pads the tree, which is not in the block.",
      );
    const pair = isRight ? concatBytes(sibling, at) : concatBytes(at, sibling);
    if (isTransaction(pair))
      throw new ProofError("The proof uses a transaction of 64 bytes as an inner node of the tree.");
    at = doubleSha256(pair);
    index = Math.floor(index / 2);
  }
  return hashFromBytes(at);
}

/**
 * Whether two hashes can be read as a Bitcoin transaction with one input and one output. An attacker who puts such a
 * transaction into a block could otherwise prove transactions that do not exist (CVE-2017-12842). Only one in 2^38 pairs of
 * real hashes has this form.
 */
function isTransaction(pair: Uint8Array): boolean {
  const inputScript = pair[41]!;
  const outputs = 46 + inputScript;
  const outputScript = pair[outputs + 9]!;
  return pair[4] === 1 && inputScript <= 4 && pair[outputs] === 1 && inputScript + outputScript === 4;
}
