import type { Operation, Suite } from "@coterie/simulation";
import { createDht, type Dht } from "../src/index.ts";
import { tombstoneOptions } from "./tombstones.ts";

/** Adds an item to the set of a key, reads the set, or deletes it. Each item is added once. */
interface Call {
  readonly op: "add" | "get" | "delete";
  readonly key: string;
  readonly item?: number;
}

const keys = ["k1", "k2"];

/** Sets that are merged and deleted, with all kinds of faults. The clocks of the nodes differ by multiples of `skewMs`. */
export const suite: Suite<Dht<readonly number[]>, Call> = {
  name: "dht-merge",
  nodes: [3, 5],
  settings: { tombstones: ["by age", "for room"], skewMs: [0, 50, 60_000] },
  node(host, nodes, settings) {
    const wall = host.clock.wall.bind(host.clock);
    host.clock.wall = () => wall() + nodes.indexOf(host.id) * Number(settings.skewMs ?? 0);
    return createDht<readonly number[]>(host, {
      members: nodes,
      merge: (one, other) => [...new Set([...one, ...other])].sort((a, b) => a - b),
      repairIntervalMs: 1_000,
      requestTimeoutMs: 100,
      timeoutMs: 5_000,
      ...tombstoneOptions(settings),
    });
  },
  heals: "all",
  workload: {
    draw: (random, { client, index }) => {
      const key = keys[random.between(0, keys.length - 1)]!;
      const op = (["add", "add", "add", "add", "get", "get", "get", "delete"] as const)[
        random.between(0, 7)
      ]!;
      return op === "add" ? { op, key, item: client * 100_000 + index } : { op, key };
    },
    perform: async (table, { op, key, item }, wait) => {
      if (op === "get") return (await table.get(key, wait)).value ?? [];
      await (op === "add" ? table.put(key, [item!], wait) : table.delete(key, wait));
      return undefined;
    },
    final: { calls: keys.map((key) => ({ op: "get", key })), afterMs: 5_000 },
    judge,
  },
  converged: (tables) => tables.every((table) => table.metrics().complete === 1),
};

const isBefore = (one: Operation<Call>, other: Operation<Call>): boolean =>
  one.outcome === "ok" && one.completedAt! < other.invokedAt;

function judge(history: readonly Operation<Call>[]): string | undefined {
  for (const read of history) {
    if (read.input.op !== "get" || read.outcome !== "ok") continue;
    const { key } = read.input;
    const items = new Set(read.output as readonly number[]);
    const calls = history.filter(
      ({ input, invokedAt }) => input.key === key && invokedAt <= read.completedAt!,
    );
    const adds = calls.filter(({ input }) => input.op === "add");
    const deletions = calls.filter(({ input }) => input.op === "delete");
    const present = adds.filter(({ input }) => items.has(input.item!));
    const lost = adds.find(
      (add) =>
        isBefore(add, read) && !items.has(add.input.item!) && deletions.every((one) => isBefore(one, add)),
    );
    if (lost) return `${key} lacks ${lost.input.item} at ${read.invokedAt} ms, though nothing has deleted it`;
    for (const deletion of deletions.filter((one) => isBefore(one, read))) {
      const deleted = present.find((add) => isBefore(add, deletion));
      if (deleted)
        return `${key} has ${deleted.input.item} at ${read.invokedAt} ms, though it had been deleted before`;
    }
  }
  return undefined;
}
