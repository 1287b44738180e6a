import type { Wait } from "@coterie/ports";
import type { ApiEntry, ApiKeys, Write, WriteResult } from "./backend.ts";

type Condition = readonly [key: string, field: "revision", operator: "=" | ">", revision: number];

/** The methods of `@coterie/store` that the routes use. */
interface Store {
  get(key: string, options: Wait & { consistency: "linearizable" | "stale" }): Promise<ApiEntry | null>;
  entries(range: { prefix: string }, wait: Wait): AsyncIterable<ApiEntry>;
  txn(
    changes: {
      if: Condition[];
      do: ({ put: string; value: string | Uint8Array } | { delete: string })[];
      else: { get: string }[];
    },
    wait: Wait,
  ): Promise<{ succeeded: boolean; revision: number; results: readonly unknown[] }>;
}

async function write(store: Store, { conditions, puts, removals }: Write, wait: Wait): Promise<WriteResult> {
  const result = await store.txn(
    {
      if: conditions.map(
        ([key, at]): Condition => (at === "present" ? [key, "revision", ">", 0] : [key, "revision", "=", at]),
      ),
      do: [...puts.map(([put, value]) => ({ put, value })), ...removals.map((key) => ({ delete: key }))],
      else: conditions.map(([get]) => ({ get })),
    },
    wait,
  );
  if (result.succeeded)
    return { revisions: puts.map(() => result.revision), hasRemoved: result.results.includes(1) };
  const found = result.results.map((entry) => (entry as ApiEntry | null)?.revision ?? 0);
  const failing = conditions.findIndex(([, at], i) => (at === "present" ? found[i] === 0 : found[i] !== at));
  return { unmet: { key: conditions[failing]![0], revision: found[failing]! } };
}

/** The keys of a store that the first request opens. */
export function storeKeys(open: (wait: Wait) => Promise<Store>): ApiKeys {
  return {
    get: async (key, consistency, wait) => (await open(wait)).get(key, { ...wait, consistency }),
    list: async (prefix, wait) => (await open(wait)).entries({ prefix }, wait),
    write: async (changes, wait) => write(await open(wait), changes, wait),
  };
}
