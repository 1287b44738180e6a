import type { ClusterServices } from "../src/index.ts";

const wait = { timeoutMs: 2_000 };

/** The calls that `Load` makes in a program. A worker for `note` must put the key `done/INPUT`. */
export function loadCalls({
  store,
  tasks,
  coordination,
}: Pick<ClusterServices, "store" | "tasks" | "coordination">) {
  return {
    get: async (key: string) => (await store.get(key, wait))?.value ?? null,
    put: (key: string, value: string) => store.put(key, value, wait).then(() => null),
    add: (id: string) => tasks.add("note", id, wait).then(() => null),
    lock: (name: string) => coordination.withLock(name, ({ token }) => token, wait),
    keys: async (prefix: string) => {
      const keys: string[] = [];
      for await (const { key } of store.entries({ prefix })) keys.push(key);
      return keys;
    },
  };
}

export type LoadCalls = ReturnType<typeof loadCalls>;
