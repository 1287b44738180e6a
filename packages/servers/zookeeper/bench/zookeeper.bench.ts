// Compares three servers with three of ZooKeeper, through the same client: on loopback, each in its own process, with durable
// writes.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { Bench, Figures } from "@coterie/bench";
import { Clients } from "./clients.ts";
import { hasZooKeeper, Servers } from "./servers.ts";

export const peers: Readonly<Record<string, string>> = { "node-zookeeper-client": "1.1.3" };

const durationMs = 1_500;
const clientsMax = 64;

type Contender = "ours" | "zookeeper";

/** Results of the clients, and the servers' processor time per call. */
interface Seen extends Figures {
  readonly processorMs: number;
}

const otherFigures = { p50Ms: "p50", p99Ms: "p99", processorMs: "servers' processor time a call" } as const;

const middle = (figures: readonly number[]): number =>
  figures.toSorted((a, b) => a - b)[figures.length >> 1]!;

/** `--quick`: one round. `--summary`: only creates by 1 and by 64 clients. */
export async function run(bench: Bench): Promise<void> {
  const isSummary = bench.args.includes("--summary");
  const rounds = bench.args.includes("--quick") ? 1 : isSummary ? 5 : 3;
  const zookeeper = await bench.peer("node-zookeeper-client");
  if (zookeeper === undefined) return;
  const isThere = hasZooKeeper();
  if (!isThere) bench.note("ZooKeeper is skipped: install Debian's package zookeeper");
  const root = join(import.meta.dirname, "..");
  execFileSync(process.execPath, [join(root, "bundle.ts")]);

  const startMs: Record<Contender, number[]> = { ours: [], zookeeper: [] };
  const start = async (contender: Contender): Promise<Servers> => {
    const servers = await Servers.start(contender === "ours" ? "coterie" : "zookeeper");
    startMs[contender].push(servers.startMs);
    return servers;
  };
  for (let round = 1; round < rounds && !isSummary; round++)
    for (const contender of ["ours", "zookeeper"] as const)
      if (contender === "ours" || isThere) await (await start(contender))[Symbol.asyncDispose]();
  await using ours = await start("ours");
  await using theirs = isThere ? await start("zookeeper") : undefined;
  if (!isSummary)
    bench.report({
      case: "until all three servers open sessions",
      unit: "ms",
      better: "lower",
      ours: middle(startMs.ours),
      peers: { zookeeper: isThere ? middle(startMs.zookeeper) : undefined },
      target: 10,
    });
  using clients = await Clients.connect(zookeeper, ours.addresses, clientsMax);
  using others = theirs && (await Clients.connect(zookeeper, theirs.addresses, clientsMax));
  // Both kinds of servers are slow right after their start.
  for (const one of [clients, others]) await one?.load("create", clientsMax, 2 * durationMs);

  for (const method of isSummary ? (["create"] as const) : (["create", "getData"] as const))
    for (const count of isSummary ? [1, clientsMax] : [1, 16, clientsMax]) {
      const seen: Record<Contender, Seen[]> = { ours: [], zookeeper: [] };
      const measure = (contender: Contender, by: Clients, servers: Servers) => async (): Promise<number> => {
        const before = await servers.processorMs();
        const figures = await by.load(method, count, durationMs);
        const calls = (figures.perSecond * durationMs) / 1_000;
        seen[contender].push({ ...figures, processorMs: ((await servers.processorMs()) - before) / calls });
        return figures.perSecond;
      };
      const name = `${method}, ${count} client${count > 1 ? "s" : ""}`;
      const target = count === clientsMax ? { target: method === "create" ? 3 : 2 } : {};
      await bench.compare({
        case: name,
        unit: "calls/s",
        better: "higher",
        rounds,
        ours: measure("ours", clients, ours),
        peers: { zookeeper: others && theirs && measure("zookeeper", others, theirs) },
        ...target,
      });
      for (const [figure, what] of Object.entries(otherFigures) as [keyof typeof otherFigures, string][]) {
        bench.report({
          case: `${name}, ${what}`,
          unit: "ms",
          better: "lower",
          ours: middle(seen.ours.map((one) => one[figure])),
          peers: { zookeeper: isThere ? middle(seen.zookeeper.map((one) => one[figure])) : undefined },
        });
      }
    }
  bench.report({
    case: "memory of the three servers after that",
    unit: "MB",
    better: "lower",
    ours: (await ours.bytes()) / 1e6,
    peers: { zookeeper: theirs && (await theirs.bytes()) / 1e6 },
    target: 3,
  });
}
