// The calls of a calm world. They suit every type of table.
import type { Wait } from "@coterie/host";
import type { Workload } from "@coterie/test-support/calm/program";
import type { Dht } from "../../src/index.ts";

/** A put writes one item, and `union` merges them. */
export type Items = readonly string[];

export interface TableNode {
  readonly table: Dht<Items>;
}

/** A `get` returns the numbers of its items, a write its holders, and `owners` the sorted owners. */
export interface Call {
  readonly op: "put" | "get" | "delete" | "owners";
  readonly key: string;
  /** The call's place in the history. The item of a put is this number, padded to `bytes`. */
  readonly index: number;
  readonly bytes?: number;
}

export const union = (one: Items, other: Items): Items => [...new Set([...one, ...other])].sort();

export const keysNamed = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${name}${i}`);

/** Keys that only episodes write. */
export const coldKeys: readonly string[] = keysNamed("cold", 24);

const starts: WeakMap<Call, number> = new WeakMap();

/** Whether a call began before another. The history does not tell, because simultaneous calls begin in random order. */
export const beganBefore = (one: Call, other: Call): boolean => starts.get(one)! < starts.get(other)!;

/** The workload of one world. Its final calls read the keys that the world has used. */
export function tableWorkload(): Workload<TableNode, Call> {
  const written: string[] = [];
  let started = 0;
  const pick: Workload<TableNode, Call>["draw"] = (random, { index, key = "", deletes, bytes = 0 }) => {
    if (deletes) return { op: "delete", key, index };
    const op = (["put", "put", "put", "get", "get", "get", "delete"] as const)[random.between(0, 6)]!;
    if (random.between(0, 5) > 0 || op === "delete") return { op, key, index, bytes };
    // No later write hides the loss of a key that is written only once.
    if (op === "put") return { op, key: `once${index}`, index, bytes };
    return { op, key: written[random.between(0, written.length)] ?? key, index };
  };
  return {
    draw(random, about) {
      const call = pick(random, about);
      if (call.op === "put" && !written.includes(call.key)) written.push(call.key);
      return call;
    },
    async perform({ table }, call, wait: Wait) {
      const { op, key, index, bytes = 0 } = call;
      starts.set(call, started++);
      if (op === "get") return (await table.get(key, wait)).values.flat().map(Number);
      if (op === "owners") return (await table.owners(key, wait)).toSorted();
      if (op === "delete") return (await table.delete(key, wait)).holders;
      return (await table.put(key, [String(index).padEnd(bytes)], wait)).holders;
    },
    get final() {
      const step = Math.ceil(written.length / 60);
      const keys = [...written.filter((key, i) => i % step === 0 || key.startsWith("k")), ...coldKeys];
      const callsOf = (op: Call["op"], some: readonly string[]): Call[] =>
        some.map((key) => ({ op, key, index: 0 }));
      return { calls: [...callsOf("get", keys), ...callsOf("owners", coldKeys)] };
    },
  };
}
