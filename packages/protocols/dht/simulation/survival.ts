import type { Operation, Suite } from "@coterie/simulation";
import type { Dht } from "../src/index.ts";
import { geometries } from "./geometries.ts";
import type { Call } from "./registers.ts";
import { keepsTombstones, tombstoneOptions, tombstoneSettings, withTombstones } from "./tombstones.ts";

export interface Member {
  readonly table: Dht<unknown>;
}

/** Reads all keys after everything has healed. */
export interface Audit {
  readonly op: "audit";
}

const keys = ["k1", "k2", "k3"];
/** All faults except wrong clocks: of two writes on different sides of a partition, the one with the later timestamp wins. */
export const eventualFaults = [
  "loss",
  "duplicate",
  "reorder",
  "delay",
  "bandwidth",
  "partition",
  "slow",
  "crash",
  "pause",
  "disk-slow",
  "disk-full",
  "sync-fails",
] as const;

/** After this time the copies must be equal again. */
const restMs = 15_000;

/**
 * Tables whose nodes do not all know each other. A reader may see an old value while nodes join and leave. But after everything
 * has healed, each key has the last confirmed value, or a concurrent or later one.
 */
export function survivalSuite(
  name: string,
  geometry: "ring" | "kademlia",
  about: Pick<Suite<unknown>, "nodes" | "faults">,
): Suite<Member, Call | Audit> {
  return {
    name,
    ...about,
    settings: tombstoneSettings,
    node: async (host, ids, settings) => {
      const options = {
        repairIntervalMs: 1_000,
        requestTimeoutMs: 100,
        timeoutMs: 5_000,
        ...tombstoneOptions(settings),
      };
      const table = await geometries[geometry](host, ids, options, () => []);
      return Object.assign(withTombstones(table, host, settings), { table });
    },
    heals: "all",
    livenessMs: 60_000,
    workload: {
      draw: (random, { client, index }) => {
        const key = keys[random.between(0, keys.length - 1)]!;
        const op = (["put", "put", "put", "get", "delete"] as const)[random.between(0, 4)]!;
        return op === "put" ? { op, key, value: client * 100_000 + index } : { op, key };
      },
      perform: async ({ table }, call, wait) => {
        if (call.op === "put") await table.put(call.key, call.value!, wait);
        else if (call.op === "delete") await table.delete(call.key, wait);
        else if (call.op === "get") return (await table.get(call.key, wait)).value ?? null;
        else return Promise.all(keys.map(async (key) => (await table.get(key, wait)).value ?? null));
        return undefined;
      },
      final: { calls: [{ op: "audit" }], afterMs: restMs },
      judge: (history) => judgeEnd(history),
    },
    converged: (nodes) =>
      nodes.every(({ table }) => (table.metrics().complete ?? 1) === 1) &&
      keepsTombstones(nodes.map(({ table }) => table)),
  };
}

/** An unacknowledged write has ended by then: no node continues it. */
const writeMsMax = 10_000;

/** Reads return only written values, and the audits return the last writes. */
function judgeEnd(history: readonly Operation<Call | Audit>[]): string | undefined {
  const calls = history.filter((one): one is Operation<Call> => one.input.op !== "audit");
  const written = new Set(calls.map(({ input }) => input.value));
  for (const { input, outcome, output } of calls)
    if (input.op === "get" && outcome === "ok" && output !== null && !written.has(output as number))
      return `${input.key} was read as ${output}, which was never written`;
  for (const audit of history) {
    if (audit.input.op !== "audit" || audit.outcome !== "ok") continue;
    for (const [i, key] of keys.entries()) {
      const value = (audit.output as readonly (number | null)[])[i]!;
      const writes = calls.filter(({ input }) => input.key === key && input.op !== "get");
      const before = writes.filter(({ outcome }) => outcome === "ok");
      const last = Math.max(...before.map(({ invokedAt }) => invokedAt));
      // The latest time at which the value was written. No value: from the beginning, or after a deletion.
      const ends = writes
        .filter(({ input }) => (input.value ?? null) === value)
        .map(({ completedAt, invokedAt, outcome }) =>
          outcome === "ok" ? completedAt! : invokedAt + writeMsMax,
        );
      if (Math.max(...ends) < last)
        return `in the end ${key} is ${value}, although it was written again at ${last} ms`;
    }
  }
  return undefined;
}
