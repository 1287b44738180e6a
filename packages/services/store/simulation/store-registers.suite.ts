import { type RegisterCall, registers, type Suite } from "@coterie/simulation";
import type { Entry } from "../src/index.ts";
import { storeInvariants } from "./invariants.ts";
import { type Member, startMember } from "./member.ts";

const numberIn = (entry: Entry | null): number | null => entry && Number(entry.value);

/** Each key alone is linearizable: put, read, compared and set at any member. */
export const suite: Suite<Member, RegisterCall> = {
  name: "store-registers",
  nodes: 3,
  node: startMember,
  workload: registers<Member>({
    get: async ({ store }, key, wait) => numberIn(await store.get(key, wait)),
    put: async ({ store }, key, value, wait) => {
      await store.put(key, String(value), wait);
    },
    cas: async ({ store }, key, from, value, wait) => {
      const held =
        from === null ? ([key, "version", "=", 0] as const) : ([key, "value", "=", `${from}`] as const);
      const { succeeded } = await store.txn({ if: [held], do: [{ put: key, value: String(value) }] }, wait);
      return succeeded;
    },
    hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
  }),
  invariants: storeInvariants,
};
