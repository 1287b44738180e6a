import { readBlock } from "../../src/core/ledger/block.ts";
import { BlockChain } from "../../src/core/ledger/block-chain.ts";
import { networkRules } from "../../src/core/ledger/network.ts";
import { idOf } from "../../src/core/ledger/transaction.ts";

export const owners = ["a", "b", "c"].map((digit) => digit.repeat(64));
const rules = networkRules({
  name: "test",
  blockSeconds: 60,
  firstTries: 2,
  reward: 50,
  blockBytesMax: 1_200,
});

/** Instead of a signature: the first byte of the owner. */
export const sign = (owner) => new Uint8Array(64).fill(Number.parseInt(owner.slice(0, 2), 16));
export const verify = (owner, _, [first]) => first === sign(owner)[0];
export const testRules = rules;

export function emptyChain(poolBytesMax = 2_000) {
  return new BlockChain(rules, { verify, poolBytesMax });
}

/** Parsed blocks by hash. Parsing them for each check would take most of the time. */
const parsed = new Map();

export function transactionsOf(chain, hash) {
  if (!parsed.has(hash)) parsed.set(hash, readBlock(chain.bytesOf(hash)).transactions);
  return parsed.get(hash);
}

/** All unspent outputs that follow from the blocks of the best branch, by outpoint. */
export function coinsOf(chain) {
  const coins = new Map();
  for (let height = 1; height <= chain.best.height; height++) {
    for (const transaction of transactionsOf(chain, chain.headers.at(height).hash)) spend(coins, transaction);
  }
  return coins;
}

/** Applies a transaction. Throws if a coin that it spends does not exist. */
export function spend(coins, transaction) {
  for (const { transaction: from, output } of transaction.inputs)
    if (!coins.delete(`${from}:${output}`)) throw new Error(`coin ${from}:${output} does not exist`);
  for (const [i, output] of transaction.outputs.entries()) coins.set(`${idOf(transaction)}:${i}`, output);
}

const sorted = (names) => [...names].sort();

/** Returns the differences between a chain's coins and pending payments, and what follows from its blocks. */
export function faultsOf(chain, poolBytesMax) {
  const faults = [];
  const coins = coinsOf(chain);
  const check = (what, actual, expected) => {
    const [one, other] = [actual, expected].map((value) => JSON.stringify(value));
    if (one !== other) faults.push(`${what}: ${one} instead of ${other}`);
  };
  const namesOf = (inputs) =>
    sorted(Array.from(inputs, ({ transaction, output }) => `${transaction}:${output}`));
  check("number of coins", chain.coins.size, coins.size);
  for (const owner of owners)
    check(
      "coins",
      namesOf(chain.coins.ownedBy(owner)),
      sorted(coins.keys().filter((name) => coins.get(name).owner === owner)),
    );
  const free = new Map(coins);
  let bytes = 0;
  for (const pending of chain.pool) {
    spend(free, pending.transaction);
    bytes += pending.bytes.length;
  }
  for (const owner of owners)
    check(
      "spendable",
      namesOf(chain.pool.spendable(owner)),
      sorted(free.keys().filter((name) => free.get(name).owner === owner)),
    );
  if (bytes > poolBytesMax) faults.push(`${bytes} bytes are pending`);
  return faults;
}
