// Bugs that the tests must detect, each planted with one change: `npm run simulate -- blockchain --planted`.
const test = "test/quick.test.ts";

export const planted = [
  {
    name: "period-of-2016-intervals",
    what: "includes one interval too many in a period",
    file: "src/core/headers/difficulty.ts",
    find: "parent.height - (parent.height % period))!",
    replace: "Math.max(0, parent.height - (parent.height % period) - 1))!",
    test,
  },
  {
    name: "longest-chain",
    what: "follows the most headers instead of the most work",
    file: "src/core/headers/header-chain.ts",
    find: "if (entry.work > this.best.work)",
    replace: "if (entry.height > this.best.height)",
    test,
  },
  {
    name: "repeated-end",
    what: "returns the root of the shorter list for a list with a repeated end",
    file: "src/core/merkle.ts",
    find: "if (equalBytes(level[i - 1]!, level[i]!)) return undefined;",
    replace: "if (level.length > 1_000) return undefined;",
    test,
  },
  {
    name: "coin-twice-in-one",
    what: "accepts a transaction that spends a coin twice",
    file: "src/core/ledger/utxo-set.ts",
    find: "if (outpoints.size < inputs.length)",
    replace: "if (outpoints.size === 0)",
    test,
  },
  {
    name: "waits-for-ever",
    what: "never gives up headers whose blocks no peer sends",
    file: "src/core/block-fetcher.ts",
    find: "tries >= triesMax",
    replace: "tries < 0",
    test,
  },
];
