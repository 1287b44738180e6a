import type { Suite } from "@coterie/simulation";
import { type Blockchain, createBlockchain, createKey, simulatedMiner } from "../src/index.ts";

/** A payment, or a read of a balance. */
interface Call {
  readonly op: "pay" | "balance";
  readonly to: number;
  readonly amount: number;
}

const keys = Array.from({ length: 5 }, (_, i) => createKey(`${i}`.repeat(64)));

/** The scenario of `npm run simulate -- blockchain`. */
export const suite: Suite<Blockchain, Call> = {
  name: "blockchain",
  nodes: [2, 3, 5],
  settings: {
    syncIntervalMs: [1_000, 200, 3_000],
    requestTimeoutMs: [2_000, 50],
    blockBytesMax: [2 ** 20, 1_024],
    poolBytesMax: [2 ** 24, 2_048],
  },
  node: (host, nodes, settings) =>
    createBlockchain(host, {
      ...settings,
      peers: () => nodes,
      blockSeconds: 1,
      firstTries: 16,
      miner: simulatedMiner(keys[nodes.indexOf(host.id)]!.owner, { triesPerSecond: 16 / nodes.length }),
    }),
  workload: {
    draw: (random) => ({
      op: random.float() < 0.7 ? "pay" : "balance",
      to: random.between(0, keys.length - 1),
      amount: random.between(1, 20),
    }),
    perform: (node, { op, to, amount }, wait) => {
      const richest = keys.reduce((a, b) => (node.balance(a.owner) >= node.balance(b.owner) ? a : b));
      return op === "pay" ? node.pay(richest, keys[to]!.owner, amount, wait) : node.balance(keys[to]!.owner);
    },
    probe: { op: "balance", to: 0, amount: 0 },
  },
  invariants: () => [
    {
      name: "the sum of all balances equals the mined rewards",
      check: (node, id) => {
        const sum = keys.reduce((total, { owner }) => total + node.balance(owner), 0);
        const { height } = node.best;
        return sum === 50 * height ? undefined : `${id} has ${sum} coins at height ${height}`;
      },
    },
  ],
  heals: "all",
  // Ignores the last blocks, which may not have arrived or may compete with blocks of equal work.
  converged: (nodes) => {
    const height = Math.min(...nodes.map((node) => node.best.height)) - 3;
    return height > 0 && new Set(nodes.map((node) => node.headers.at(height)!.hash)).size === 1;
  },
};
