import { type Chosen, chooseOptions, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import { isHash } from "./core/headers/hash.ts";
import type { Header } from "./core/headers/header.ts";
import type { Miner } from "./node/miner.ts";

/** A header from a trusted source, at which a `HeaderChain` starts. Earlier headers are not verified. */
export interface Checkpoint {
  /** A multiple of the difficulty period, which is 2,016 for Bitcoin. */
  readonly height: number;
  readonly header: Header;
  /** Total work of the chain up to this header. Default: the work of this header alone, which is enough to compare branches. */
  readonly work?: bigint;
}

/** Options of `HeaderChain`. */
export interface HeaderChainOptions {
  /** A trusted header to start from instead of the genesis header. Default: none. */
  readonly checkpoint?: Checkpoint;
  /** The maximum number of headers on side branches. The branches with the least work are removed first. Default: 100,000. */
  readonly sidesMax?: number;
}

function isCheckpoint(value: unknown): boolean {
  const { height, header } = (value ?? {}) as Partial<Checkpoint>;
  return value === null || (Number.isSafeInteger(height) && height! >= 0 && isHash(header?.previous));
}

export const headerChainTable: OptionTable<HeaderChainOptions> = {
  checkpoint: { default: null as unknown as Checkpoint, is: [isCheckpoint, "be a height and its header"] },
  sidesMax: { default: 100_000, min: 1, whole: true },
};

/** Options of `createBlockchain`. Options that must be the same on every node are part of the chain's identity. */
export interface BlockchainOptions {
  /** The ids of the other nodes, or a function that returns them, such as `() => membership.alive().map(({ id }) => id)`. */
  readonly peers: readonly NodeId[] | (() => readonly NodeId[]);
  /** The name of the chain. Must be the same on every node. Default: `chain`. */
  readonly name?: string;
  /** The miner, such as `threadMiner(owner)`. If unset, this node does not mine. Default: none. */
  readonly miner?: Miner;
  /**
   * The target interval between blocks, in seconds. The difficulty is adjusted to maintain this interval. Must be the same on
   * every node. Default: 60.
   */
  readonly blockSeconds?: number;
  /** The average number of hashes needed to mine the first block. Must be the same on every node. Default: 16,384. */
  readonly firstTries?: number;
  /** The reward for mining a block, excluding fees. Must be the same on every node. Default: 50. */
  readonly reward?: number;
  /** The maximum size of a block, in bytes. Must be the same on every node. Default: 1 MiB. */
  readonly blockBytesMax?: number;
  /** The maximum size of the mempool, in bytes. Default: 16 MiB. */
  readonly poolBytesMax?: number;
  /** How often a node asks a random peer for new blocks, in milliseconds. Default: 1,000. */
  readonly syncIntervalMs?: number;
  /** How long to wait for a requested block before asking another peer, in milliseconds. Default: 2,000. */
  readonly requestTimeoutMs?: number;
  /** The default time that `pay` waits for a payment to be written to disk, in milliseconds. Default: 10,000. */
  readonly timeoutMs?: number;
}

function isMiner(value: unknown): boolean {
  return value === null || typeof (value as Miner | undefined)?.open === "function";
}

export const blockchainTable: OptionTable<BlockchainOptions> = {
  peers: {
    is: [
      (value) => Array.isArray(value) || typeof value === "function",
      "be a list of node ids, or a function",
    ],
  },
  name: { default: "chain", is: [isNodeId, "be 1 to 64 letters, digits, . _ or -"] },
  miner: { default: null as unknown as Miner, is: [isMiner, "be a miner, such as threadMiner(owner)"] },
  blockSeconds: { default: 60, min: 1, max: 86_400, whole: true },
  firstTries: { default: 16_384, min: 2, max: 2 ** 40, whole: true },
  reward: { default: 50, min: 0, max: 2 ** 40, whole: true },
  blockBytesMax: { default: 2 ** 20, min: 1_024, max: 2 ** 25, whole: true },
  poolBytesMax: { default: 2 ** 24, min: 1_024, whole: true },
  syncIntervalMs: { default: 1_000 },
  requestTimeoutMs: { default: 2_000 },
  timeoutMs: { default: 10_000 },
};

/** Throws `OptionError`. */
export function settingsOf(options: BlockchainOptions): Chosen<BlockchainOptions> {
  return chooseOptions("createBlockchain", options, blockchainTable);
}
