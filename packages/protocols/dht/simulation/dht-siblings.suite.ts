import type { Operation, Suite } from "@coterie/simulation";
import { createDht, type Dht } from "../src/index.ts";
import { tombstoneOptions } from "./tombstones.ts";

/** A value that names the values that its writer had seen, directly or indirectly. */
interface Value {
  readonly id: string;
  readonly past: readonly string[];
}

interface Member {
  readonly table: Dht<Value>;
  readonly now: () => number;
}

/** Replaces a key's siblings by a new value. The audit reads all keys after everything has healed. */
type Call = { readonly op: "replace"; readonly key: string; readonly id: number } | { readonly op: "audit" };

const keys = ["k1", "k2"];
/** After this time the copies must be equal again. */
const restMs = 15_000;

/** Concurrent writes with all kinds of faults. A confirmed value may only disappear if a writer had seen it and replaced it. */
export const suite: Suite<Member, Call> = {
  name: "dht-siblings",
  nodes: [3, 5],
  // The workload deletes nothing, so a small `bytesMax` would show nothing.
  settings: { tombstones: ["by age", "for room"] },
  node: async (host, nodes, settings) => {
    const table = await createDht<Value>(host, {
      members: nodes,
      siblings: true,
      repairIntervalMs: 1_000,
      requestTimeoutMs: 100,
      timeoutMs: 5_000,
      ...tombstoneOptions(settings),
    });
    return Object.assign(table, { table, now: () => host.clock.now() });
  },
  heals: "all",
  livenessMs: 60_000,
  workload: {
    draw: (random, { client, index }) => ({
      op: "replace",
      key: keys[random.between(0, keys.length - 1)]!,
      id: client * 100_000 + index,
    }),
    perform: async ({ table, now }, call, wait) => {
      if (call.op === "replace") {
        const { values, seen } = await table.get(call.key, wait);
        const past = new Set(values.flatMap((value) => [value.id, ...value.past]));
        // The simulator may repeat a call, and each attempt writes a value of its own.
        const id = `${call.id}@${now().toFixed(2)}`;
        await table.put(call.key, { id, past: [...past] }, { ...wait, seen });
        return id;
      }
      return Promise.all(keys.map(async (key) => (await table.get(key, wait)).values));
    },
    final: { calls: [{ op: "audit" }], afterMs: restMs },
    judge,
  },
  converged: (nodes) => nodes.every(({ table }) => table.metrics().complete === 1),
};

function judge(history: readonly Operation<Call>[]): string | undefined {
  for (const { input, outcome, output } of history) {
    if (input.op !== "audit" || outcome !== "ok") continue;
    for (const [i, key] of keys.entries()) {
      const values = (output as readonly (readonly Value[])[])[i]!;
      const replaced = new Set(values.flatMap(({ past }) => past));
      const left = new Set(values.map(({ id }) => id));
      const confirmed = history.filter((write) => write.outcome === "ok");
      for (const { input: write, output: id } of confirmed)
        if (write.op === "replace" && write.key === key)
          if (!left.has(id as string) && !replaced.has(id as string))
            return `${id} was lost from ${key}, and no remaining value replaces it`;
      const returned = values.find(({ id }) => replaced.has(id));
      if (returned) return `${returned.id} is back in ${key}, although it was replaced`;
    }
  }
  return undefined;
}
