import type { Suite } from "@coterie/simulation";
import { createDht, type Dht } from "../src/index.ts";
import { type Call, judge } from "./registers.ts";
import { keepsTombstones, tombstoneOptions, tombstoneSettings, withTombstones } from "./tombstones.ts";

/** A table with fixed members and all other kinds of faults: `npm run simulate -- dht`. */
export const suite: Suite<Dht<number>, Call> = {
  name: "dht",
  nodes: [1, 3, 5],
  settings: { tombstones: [...tombstoneSettings.tombstones, "beyond the room"] },
  async node(host, nodes, settings) {
    const table = await createDht<number>(host, {
      members: nodes,
      repairIntervalMs: 1_000,
      requestTimeoutMs: 100,
      timeoutMs: 5_000,
      ...tombstoneOptions(settings),
    });
    return withTombstones(table, host, settings);
  },
  heals: "all",
  workload: {
    draw: (random, { client, index }) => {
      const key = `k${random.between(1, 3)}`;
      const op = (["put", "put", "get", "get", "get", "delete"] as const)[random.between(0, 5)]!;
      return op === "put" ? { op, key, value: client * 100_000 + index } : { op, key };
    },
    perform: async (node, { op, key, value }, wait) => {
      if (op === "get") return (await node.get(key, wait)).value ?? null;
      await (op === "put" ? node.put(key, value!, wait) : node.delete(key, wait));
      return undefined;
    },
    judge,
  },
  converged: (nodes) => nodes.every((node) => node.metrics().complete === 1) && keepsTombstones(nodes),
};
