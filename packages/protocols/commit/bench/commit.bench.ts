import type { Bench } from "@coterie/bench";
import { awayMs, blockedMs } from "./blocked.ts";
import { type Form, openCluster } from "./cluster.ts";
import { load } from "./load.ts";
import { compareSqlite } from "./sqlite.ts";
import { compareTwoServers } from "./two-servers.ts";

export const peers: Readonly<Record<string, string>> = {};

const forms: Readonly<Record<string, Form>> = {
  "two-phase": "coordinator",
  "three-phase": "quorum",
  "Paxos Commit": "paxos",
  "two-phase on Raft": "replicated",
};

/** Forced writes and messages according to the papers, for n participants with changes and 3 deciding nodes. */
const textbook: Readonly<Record<Form, (n: number) => { writes: number; messages: number }>> = {
  coordinator: (n) => ({ writes: 2 * n + 1, messages: 4 * n }),
  // One more round, in which the coordinator and each participant prepare.
  quorum: (n) => ({ writes: 3 * n + 2, messages: 6 * n }),
  // Votes go to the acceptors, which report to the coordinator.
  paxos: (n) => ({ writes: 2 * n + 3, messages: 3 * n + 3 * n + 3 }),
  // The decision is one entry of the log: a write on each of its members.
  replicated: (n) => ({ writes: 2 * n + 3, messages: 4 * n }),
  "skeen-synchronous": (n) => ({ writes: 3 * n + 2, messages: 6 * n }),
};

async function measure(bench: Bench, name: string, form: Form, participants: number): Promise<void> {
  await using cluster = await openCluster(form, participants);
  const { coordinator, stores, counts } = cluster;
  const transact = async (client: number, i: number): Promise<void> => {
    const outcome = await coordinator.transaction((tx) => {
      for (const store of stores) tx.on(store).put(`${client}`, i);
    });
    if (outcome.status !== "committed") throw new Error(`A transaction was ${outcome.status}.`);
  };
  await load(16, transact);
  for (const clients of [1, 16, 64]) {
    const before = { ...counts, committed: coordinator.metrics().committed_total! };
    const { perSecond, p50, p99 } = await load(clients, transact);
    const about = `${name}, ${participants} participants, ${clients} clients`;
    bench.report({ case: about, unit: "transactions/s", better: "higher", ours: perSecond });
    bench.report({ case: `${about}: median`, unit: "ms", better: "lower", ours: p50 });
    bench.report({ case: `${about}: 99th percentile`, unit: "ms", better: "lower", ours: p99 });
    if (clients > 1) continue;
    const count = coordinator.metrics().committed_total! - before.committed;
    const { writes, messages } = textbook[form](participants);
    const each = (total: number): number => Math.round((10 * total) / count) / 10;
    const unit = "for each transaction";
    const row = { unit, better: "lower" } as const;
    bench.report({
      ...row,
      case: `${name}, ${participants} participants: forced writes`,
      ours: each(counts.syncs - before.syncs),
      peers: { textbook: writes },
    });
    bench.report({
      ...row,
      case: `${name}, ${participants} participants: messages`,
      ours: each(counts.messages - before.messages),
      peers: { textbook: messages },
    });
  }
}

/**
 * Measures each protocol's cost, how long a failed coordinator blocks, SQLite, and two PostgreSQL servers. `--summary` measures
 * only the servers, and `sqlite` only SQLite.
 */
export async function run(bench: Bench): Promise<void> {
  if (bench.args.includes("--summary")) return compareTwoServers(bench, [1, 16], ["everywhere"]);
  if (bench.args.includes("sqlite")) return compareSqlite(bench);
  const short = bench.args.includes("short");
  for (const [name, form] of Object.entries(forms)) {
    const ours = await blockedMs(form);
    const about = `${name}: participants blocked by a coordinator that is away for ${awayMs / 1_000} s`;
    bench.report({ case: about, unit: "ms", better: "lower", ours });
  }
  for (const participants of short ? [2] : [2, 4, 8])
    for (const [name, form] of Object.entries(forms)) await measure(bench, name, form, participants);
  await compareSqlite(bench);
  await compareTwoServers(bench, [1, 16, 64], ["everywhere", "decided"]);
}
