import type { Host } from "@coterie/host";
import { type CounterCall, counters, type Suite } from "@coterie/simulation";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { type Coordinator, createCoordinator, type KeyValues, openKeyValues } from "../src/index.ts";
import { storeAt, storeName } from "./member.ts";

interface Node {
  readonly coordinator: Coordinator;
  readonly store: KeyValues;
}

/** Each counter has a copy on two of the first three nodes. */
const holdersOf = (key: string): string[] => [0, 1].map((i) => `n${1 + ((Number(key.slice(1)) + i) % 3)}`);

/** Reads both copies of a counter, which must be equal, and adds to them. */
async function transact({ coordinator }: Node, key: string, by = 0): Promise<number> {
  const outcome = await coordinator.transaction(async (tx) => {
    const copies: number[] = [];
    for (const id of holdersOf(key)) {
      const store = tx.on(storeAt(id));
      const count = (await store.get<number>(key)) ?? 0;
      if (by > 0) await store.put(key, count + by);
      copies.push(count);
    }
    return copies;
  });
  if (outcome.status !== "committed")
    throw new Error(`${outcome.status}, ${outcome.reason}${"error" in outcome ? `: ${outcome.error}` : ""}`);
  const [one, other] = outcome.result!;
  if (one !== other) throw new Error(`The copies of ${key} differ: ${one} and ${other}.`);
  return one!;
}

/** Two-phase commit with its default settings, without faults. Coordinators come and go, and all nodes restart. */
export const suite: Suite<Node, CounterCall> = calmSuite<Host, Node, CounterCall>({
  name: "commit-calm",
  permanent: 3,
  async open(host) {
    const store = await openKeyValues(host, { name: storeName });
    return { store, coordinator: await createCoordinator(host, { participants: [store] }) };
  },
  async close({ coordinator, store }) {
    await coordinator[Symbol.asyncDispose]();
    await store[Symbol.asyncDispose]();
  },
  workload: counters<Node>({
    keys: 12,
    add: transact,
    read: (node, key) => transact(node, key),
    hadNoEffect: (error) => (error as Error).message.startsWith("aborted"),
  }),
  exceptions: {
    conflict: "Another transaction used the same key at that time. By default, a function runs only once.",
    "participant-restarts": "A transaction was aborted while one of its participants restarted.",
  },
  causeOf({ message }, during, call, others) {
    if (
      message.startsWith("aborted, conflict") &&
      others.some(({ key, op }) => key === call.key && [op, call.op].includes("add"))
    )
      return "conflict";
    const restarts = during.some(
      ({ kind, nodes }) => kind === "restart" && holdersOf(call.key).includes(nodes[0]!),
    );
    return restarts && message.startsWith("aborted, refused") ? "participant-restarts" : undefined;
  },
});
