import { type Block, merkleRootOf, serializeBlock } from "../../src/core/ledger/block.ts";
import { BlockChain } from "../../src/core/ledger/block-chain.ts";
import { type NetworkOptions, networkRules } from "../../src/core/ledger/network.ts";
import { signedBytes, type Transaction } from "../../src/core/ledger/transaction.ts";
import { NonceSearch } from "../../src/core/nonce-search.ts";
import type { Key } from "../../src/index.ts";
import { createKey } from "../../src/index.ts";
import { isSignedBy } from "../../src/node/keys.ts";

const startTime = Date.UTC(2024, 0);
export const now = Date.UTC(2025, 0);

export const [ann, ben, cat] = ["a", "b", "c"].map((digit) => createKey(digit.repeat(64))) as [Key, Key, Key];

/** Half of all hashes are valid, so mining is cheap. */
export function chainOf(about: Partial<NetworkOptions> = {}, poolBytesMax = 2 ** 20): BlockChain {
  const rules = { name: "test", blockSeconds: 60, firstTries: 2, reward: 50, blockBytesMax: 4_096, ...about };
  return new BlockChain(networkRules(rules), { verify: isSignedBy, poolBytesMax });
}

/** Mines a block, which need not be valid. */
export function mine(block: Block): Uint8Array {
  const header = { ...block.header, merkleRoot: merkleRootOf(block.transactions) ?? block.header.merkleRoot };
  return serializeBlock({ ...block, header: { ...header, nonce: new NonceSearch(header, 0).try(2 ** 20)! } });
}

/** Adds blocks with the pending payments. Returns the last block. */
export function grow(chain: BlockChain, key: Key = ann, blocks = 1): Uint8Array {
  let bytes: Uint8Array = new Uint8Array();
  for (let i = 0; i < blocks; i++) {
    // Blocks are on schedule, so the difficulty stays constant.
    bytes = mine(chain.draft(key.owner, startTime + 60_000 * chain.best.height));
    chain.add(bytes, now);
  }
  return bytes;
}

export function signed(
  chain: BlockChain,
  key: Key,
  about: Omit<Transaction, "signatures" | "height">,
): Transaction {
  const draft = { height: 0, ...about };
  return { ...draft, signatures: draft.inputs.map(() => key.sign(signedBytes(chain.id, draft))) };
}

export function balance(chain: BlockChain, key: Key): number {
  return [...chain.coins.ownedBy(key.owner)].reduce((sum, coin) => sum + chain.coins.find(coin)!.amount, 0);
}

/** Returns all coins, sorted. */
export function state(chain: BlockChain): string[] {
  const owned = [ann, ben, cat].flatMap(({ owner }) => [...chain.coins.ownedBy(owner)]);
  return owned.map((coin) => JSON.stringify([coin, chain.coins.find(coin)])).sort();
}
