// The store and the locks.
import { CommandTooLargeError } from "@coterie/cluster";
import { type Behaviors, codeOf, fail } from "./behavior.ts";

export const data: Behaviors = {
  "a watch gets writes in their order, even if they were not awaited": {
    promised: ["0", "1", "2", "3"],
    async run({ store }) {
      const [from] = await Promise.all([..."0123"].map((i) => store.put(i, "")));
      const keys: string[] = [];
      for await (const { key } of store.watch({}, { from: from! })) if (keys.push(key) === 4) break;
      return keys;
    },
  },
  "a range is sorted, and excludes its end": {
    promised: ["a", "b"],
    async run({ store }) {
      for (const key of "cba") await store.put(key, "");
      return (await store.range({ from: "a", to: "c" })).entries.map(({ key }) => key);
    },
  },
  "only one of several transactions creates a key": {
    promised: 1,
    async run({ store }) {
      await Promise.all(
        [..."abc"].map((value) =>
          store.txn({ if: [["owner", "version", "=", 0]], do: [{ put: "owner", value }] }),
        ),
      );
      return (await store.get("owner"))?.version;
    },
  },
  "an old revision is readable until it is compacted": {
    promised: ["old", "STORE_COMPACTED"],
    async run({ store }) {
      const revision = await store.put("key", "old");
      const latest = await store.put("key", "new");
      const entry = await store.get("key", { revision });
      await store.compact(latest);
      return [entry?.value, await codeOf(store.get("key", { revision }))];
    },
  },
  "a key has up to 64 KiB, and a command up to 1 MiB": {
    promised: ["ok", "STORE_OPTION", true],
    run: async ({ store }) => [
      await codeOf(store.put("k".repeat(65_536), "")),
      await codeOf(store.put("k".repeat(65_537), "")),
      await store.put("key", "v".repeat(2 ** 20)).catch((error) => error instanceof CommandTooLargeError),
    ],
  },
  "the name of a timeout ends with TimeoutError": {
    promised: [true, "boolean"],
    async run({ store }) {
      for (;;) {
        const error = await store.put("key", "v".repeat(500_000), { timeoutMs: 1 }).then(
          () => null,
          (error) => error,
        );
        if (error) return [error.name.endsWith("TimeoutError"), typeof error.mayCommit];
      }
    },
  },
  "callers get a lock in order, with rising tokens": {
    promised: [[1, 2, 3], true],
    async run({ coordination }) {
      const order: number[] = [];
      const tokens = await Promise.all(
        [1, 2, 3].map((i) =>
          coordination.withLock("lock", ({ token }) => {
            order.push(i);
            return token;
          }),
        ),
      );
      return [order, tokens.slice(1).every((token, i) => token > tokens[i]!)];
    },
  },
  "a held lock is busy, or lets the caller time out": {
    promised: ["LockBusyError", "LockTimeoutError"],
    async run({ coordination, allowed }) {
      const other = await (await allowed("locks:write")).coordination();
      const take = (timeoutMs: number): Promise<string> =>
        coordination.withLock("lock", () => "ok", { timeoutMs }).catch((error: Error) => error.name);
      return other.withLock("lock", async () => [await take(0), await take(500)]);
    },
  },
  "a lock is free after its work has thrown": {
    promised: ["Error", "ok"],
    run: async ({ coordination }) => [
      await codeOf(coordination.withLock("lock", fail)),
      await codeOf(coordination.withLock("lock", () => {}, { timeoutMs: 0 })),
    ],
  },
};
