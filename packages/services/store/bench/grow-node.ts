// One process of `grow`: a node of the store, with clients that use keys all over it.
import { setTimeout as sleep } from "node:timers/promises";
import { createHost } from "@coterie/host";
import { createRaftGroups } from "@coterie/raft";
import { CompactedError } from "../src/index.ts";
import { openStore } from "../src/node/open.ts";
import type { Shards } from "../src/node/shards/shards.ts";
import { type GrowOrder, type GrowStart, grownKey, type Holds, value, type Waits } from "./load.ts";

const { id, directory, addresses, voters, groups, keys }: GrowStart = JSON.parse(process.argv[2]!);
const { [id]: listen, ...peers } = addresses;
const host = await createHost({ id, listen: listen!, directory, peers });
const raft = await createRaftGroups(host);
let members: readonly string[] = voters;
const store = await openStore(host, (_, { group, ...options }) => raft.open(group, options), {
  group: "store",
  voters,
  groups,
  replicas: voters.length,
  members: () => members.map((member) => ({ id: member })),
});
const { all } = store.base as Shards;

async function fill(): Promise<void> {
  const batch = 1_000;
  let next = 0;
  const work = async (): Promise<void> => {
    for (let from = next; from < keys; from = next) {
      next = from + batch;
      if (from % (50 * batch) === 0) await forget();
      const puts = Array.from({ length: batch }, (_, i) => ({ put: grownKey(from + i), value }));
      await store.txn({ do: puts }, { timeoutMs: 120_000 });
    }
  };
  await Promise.all([work(), work(), work()]);
}

/** The history is not read here, and would be most of what a new member receives. */
async function forget(): Promise<void> {
  await store.compact(store.revision, { timeoutMs: 120_000 }).catch((error: Error) => {
    // Another node has compacted more.
    if (!(error instanceof CompactedError)) throw error;
  });
}

/** How many keys this node has of each group; null: none, as others have them. */
function holds(): Holds {
  return all.map((group) => group.state?.keyspace.size ?? null);
}

/** How long each key was waited for at most, of those that were put or got. */
let waits = new Map<number, number>();
let failed = new Map<string, number>();
let isUsed = true;

async function client(pauseMs: number): Promise<void> {
  while (isUsed) {
    const n = Math.floor(Math.random() * keys);
    const began = performance.now();
    try {
      if (Math.random() < 0.5) await store.put(grownKey(n), value);
      else await store.get(grownKey(n));
    } catch (error) {
      const { code = "", message } = error as Error & { readonly code?: string };
      const name = `${code} ${message}`.slice(0, 160);
      failed.set(name, (failed.get(name) ?? 0) + 1);
    }
    waits.set(n, Math.max(waits.get(n) ?? 0, performance.now() - began));
    await sleep(pauseMs);
  }
}

/** The longest that one turn of the event loop has worked, in milliseconds of processor time, during which calls are not answered. */
let longestTurn = 0;
let worked = workedMs();

function workedMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

setInterval(() => {
  const now = workedMs();
  longestTurn = Math.max(longestTurn, now - worked);
  worked = now;
}, 1).unref();

function takeWaits(): Waits {
  const received = { waits: [...waits], failed: [...failed], longestTurn };
  longestTurn = 0;
  waits = new Map();
  failed = new Map();
  return received;
}

async function obey(order: GrowOrder): Promise<unknown> {
  switch (order.do) {
    case "fill":
      await fill();
      return "filled";
    case "forget":
      await forget();
      return "forgotten";
    case "use":
      for (let i = 0; i < order.clients; i++) void client(order.pauseMs);
      return "used";
    case "rest":
      isUsed = false;
      return "rests";
    case "members":
      members = order.members;
      return "known";
    case "waits":
      return takeWaits();
    case "holds":
      return holds();
  }
}

process.on("message", async (order: GrowOrder) => process.send!(await obey(order)));
process.on("disconnect", () => process.exit(0));
process.send!("ready");
