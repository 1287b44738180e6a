// One process of the bench: a member of the store, or a node without a vote, with as many clients as it is told.
import { type Figures, load } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { createRaft, createRaftGroups } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import { createStore, type OpenLog } from "../src/index.ts";
import { batchOf, keyOf, keysMax, nameOf, type Order, type Start, value, watchersMax } from "./load.ts";

const { id, directory, addresses, voters, groups }: Start = JSON.parse(process.argv[2]!);
const { [id]: listen, ...peers } = addresses;
const host = await createHost({ id, listen: listen!, directory, peers });
const votes = voters.includes(id);
const shared = groups > 1 && votes ? await createRaftGroups(host) : undefined;
const log: OpenLog = shared ? (_, { group, ...options }) => shared.open(group, options) : createRaft;
const store = await createStore(host, { log, voters, votes, groups });

const map = stateMachine({
  initial: new Map<string, string>(),
  apply: (state, [key, text]: readonly [string, string]) => void state.set(key, text),
});
const beneath =
  groups === 1 && votes ? await createRaft(host, { group: "beneath", voters, stateMachine: map }) : undefined;

async function fill(): Promise<void> {
  for (let i = 0; i < keysMax; i += 500) {
    const puts = Array.from({ length: 500 }, (_, j) => ({ put: nameOf(i + j), value }));
    await store.txn({ do: puts }, { timeoutMs: 60_000 });
  }
}

/** Bytes in each group. */
function sizes(): number[] {
  const metrics = store.metrics();
  return Array.from({ length: groups }, (_, i) => metrics[i === 0 ? "store_bytes" : `store_bytes_${i}`]!);
}

const acts = {
  beneath: (n: number) => beneath!.propose([keyOf(n), value]),
  put: (n: number) => store.put(keyOf(n), value),
  get: (n: number) => store.get(keyOf(n)),
  "range of 100": (n: number) => store.range({ prefix: keyOf(n).slice(0, -2) }),
  transaction: (n: number) =>
    store.txn({ if: [[keyOf(n), "version", ">", 0]], do: [{ put: keyOf(n), value }, { get: keyOf(n) }] }),
};

/** How many changes all watchers together are told of a second. */
async function watch(clients: number, durationMs: number): Promise<Figures> {
  let told = 0;
  const ended = new AbortController();
  const follow = async (): Promise<void> => {
    for await (const _ of store.watch({ prefix: "key/" }, { signal: ended.signal })) told++;
  };
  for (let i = 0; i < watchersMax; i++) follow().catch(() => {});
  const began = performance.now();
  const figures = await load(clients, durationMs, (n) =>
    store.txn({ do: batchOf(n).map((put) => ({ put, value })) }),
  );
  ended.abort();
  return { ...figures, perSecond: (told / (performance.now() - began)) * 1_000 };
}

async function obey(order: Order): Promise<unknown> {
  if (order.do === "leader") return store.status().leader;
  if (order.do !== "load") return order.do === "sizes" ? sizes() : fill().then(() => "filled");
  const { kind, clients, durationMs } = order;
  return kind === "watch" ? watch(clients, durationMs) : load(clients, durationMs, acts[kind]);
}

process.on("message", async (order: Order) => process.send!(await obey(order)));
process.on("disconnect", () => process.exit(0));
process.send!("ready");
