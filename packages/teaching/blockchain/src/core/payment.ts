import { ProofError } from "../errors.ts";
import type { Hash } from "./headers/hash.ts";
import type { HeaderChain } from "./headers/header-chain.ts";
import { type MerkleProof, rootOf } from "./merkle.ts";

/** An inclusion proof of a transaction, in the format of Electrum and Esplora servers. */
export interface PaymentProof extends MerkleProof {
  readonly block_height: number;
}

/**
 * Returns a payment's number of confirmations: the number of blocks from its own block to the end of the best branch. Needs
 * only headers and no trusted server, because faking a result requires the work of all those blocks. Returns 0 if the best
 * branch does not reach the height of the proof. Throws `ProofError` if the transaction is not in the block at that height.
 */
export function confirmations(
  headers: Pick<HeaderChain, "at" | "best">,
  transaction: Hash,
  proof: PaymentProof,
): number {
  const root = rootOf(transaction, proof);
  const entry = headers.at(proof.block_height);
  if (!entry) return 0;
  if (entry.header.merkleRoot !== root)
    throw new ProofError(
      `Transaction ${transaction} is not in block ${entry.hash} at height ${entry.height}. If the chain has just changed, request the proof again; otherwise, ask another server.`,
    );
  return headers.best.height - entry.height + 1;
}

/**
 * Returns the probability that an attacker with this share of the total work can reverse a payment with this number of
 * confirmations, with the formula from Bitcoin's paper (Nakamoto 2008, section 11).
 */
export function reversalProbability(share: number, confirmations: number): number {
  const honest = 1 - share;
  if (share >= honest) return 1;
  const expected = confirmations * (share / honest);
  let chance = 1;
  let poisson = Math.exp(-expected);
  for (let found = 0; found <= confirmations; found++) {
    if (found > 0) poisson *= expected / found;
    chance -= poisson * (1 - (share / honest) ** (confirmations - found));
  }
  return Math.max(0, chance);
}
