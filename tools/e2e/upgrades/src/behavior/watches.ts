// Watches that start before the store's history.
import { type Behaviors, codeOf } from "./behavior.ts";

export const watches: Behaviors = {
  "a watch of an unchanged key outlasts compaction": {
    promised: ["ok", "STORE_COMPACTED"],
    async run({ store }) {
      const from = (await store.put("settings", "a")) + 1;
      await store.compact(await store.put("visits", "1"));
      await store.put("settings", "b");
      return Promise.all(["settings", "visits"].map((key) => codeOf(store.watch(key, { from }).next())));
    },
  },
};
