import { utf8ToBytes } from "@noble/hashes/utils.js";
import type { BlockchainOptions } from "../../options.ts";
import { ancestorOf } from "../headers/chain-header.ts";
import { asertBits, type Difficulty } from "../headers/difficulty.ts";
import { hashOf, noHash } from "../headers/hash.ts";
import type { HeaderRules } from "../headers/rules.ts";
import { bitsOf } from "../headers/target.ts";

/** The parameters of a private chain, which must be the same on all nodes. */
export type NetworkOptions = Required<
  Pick<BlockchainOptions, "name" | "blockSeconds" | "firstTries" | "reward" | "blockBytesMax">
>;

export interface NetworkRules extends HeaderRules, Pick<NetworkOptions, "reward" | "blockBytesMax"> {}

/** The difficulty halves when the chain is this many blocks behind schedule. 32 is stable, and fast enough for few miners. */
const halfLifeBlocks = 32;

/** The ASERT rule. Its schedule starts with the first mined block, so that nodes need not agree on a start time. */
function schedule(seconds: number, firstBits: number): Difficulty {
  const options = { seconds, halfLifeSeconds: halfLifeBlocks * seconds, easiest: 0x207fffff };
  return {
    period: 1,
    next(parent) {
      const first = ancestorOf(parent, 1);
      if (!first) return firstBits;
      const elapsed = parent.header.time - first.header.time + seconds;
      return asertBits(firstBits, elapsed, parent.height - 1, options);
    },
  };
}

/**
 * The genesis header contains a hash of all rules, including limits. Nodes with other rules therefore reject the chain from
 * the start, instead of diverging at the first block that exceeds their limits.
 */
export function networkRules(options: NetworkOptions): NetworkRules {
  const { name, blockSeconds, firstTries, reward, blockBytesMax } = options;
  const rules = JSON.stringify([name, blockSeconds, firstTries, reward, blockBytesMax]);
  const firstBits = bitsOf(2n ** 256n / BigInt(firstTries) - 1n);
  return {
    genesis: {
      version: 1,
      previous: noHash,
      merkleRoot: hashOf(utf8ToBytes(rules)),
      time: 0,
      bits: firstBits,
      nonce: 0,
    },
    difficulty: schedule(blockSeconds, firstBits),
    versions: [],
    backSecondsMax: 7_200,
    aheadSecondsMax: 7_200,
    reward,
    blockBytesMax,
  };
}
