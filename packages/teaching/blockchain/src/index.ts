export type { Closable } from "@coterie/node-kit";
export { type DrawOptions, drawChain } from "./core/draw-chain.ts";
export type {
  ChainHeader,
  Change,
} from "./core/headers/chain-header.ts";
export {
  type AsertOptions,
  asert,
  constant,
  type Difficulty,
  type RetargetOptions,
  retarget,
} from "./core/headers/difficulty.ts";
export type { Hash } from "./core/headers/hash.ts";
export { type Header, hashHeader, parseHeader, serializeHeader } from "./core/headers/header.ts";
export { HeaderChain } from "./core/headers/header-chain.ts";
export { bitcoin, type HeaderRules, regtest, testnet4 } from "./core/headers/rules.ts";
export { isMined } from "./core/headers/target.ts";
export type { Input, Output, Owner } from "./core/ledger/transaction.ts";
export type { MerkleProof } from "./core/merkle.ts";
export { confirmations, type PaymentProof, reversalProbability } from "./core/payment.ts";
export { ProofError, type Reason, RefusedError } from "./errors.ts";
export type * from "./node/blockchain.ts";
export { chainRules, createBlockchain } from "./node/blockchain-node.ts";
export { createKey, type Key, type PublicOwner, type Secret } from "./node/keys.ts";
export { type Miner, type Mining, simulatedMiner } from "./node/miner.ts";
export { threadMiner } from "./node/thread-miner.ts";
export type { BlockchainOptions, Checkpoint, HeaderChainOptions } from "./options.ts";
