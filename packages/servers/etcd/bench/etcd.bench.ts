// Compares three servers with three of etcd, through npm etcd3: on loopback, each in its own process, with durable writes.
// The links are not encrypted. The suite `deployed` measures writes, with encrypted links.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { Bench } from "@coterie/bench";
import { hasEtcd, Servers } from "./servers.ts";

export const peers: Readonly<Record<string, string>> = { etcd3: "1.1.2" };

const durationMs = 2_000;
const clientsMax = 64;

export async function run(bench: Bench): Promise<void> {
  const rounds = bench.args.includes("--quick") ? 1 : 3;
  const etcd3 = await bench.peer("etcd3");
  if (etcd3 === undefined) return;
  const client = etcd3.default ?? etcd3;
  const isThere = hasEtcd();
  if (!isThere) bench.note("etcd is skipped: install Debian's package etcd-server");
  const root = join(import.meta.dirname, "..");
  execFileSync(process.execPath, [join(root, "../../../tools/bundle/main.ts"), "--all"]);

  const startMs = (kind: "coterie" | "etcd") => async (): Promise<number> => {
    await using servers = await Servers.start(kind, client);
    return servers.startMs;
  };
  await bench.compare({
    case: "until all three servers answer",
    unit: "ms",
    better: "lower",
    rounds,
    ours: startMs("coterie"),
    peers: { etcd: isThere ? startMs("etcd") : undefined },
  });

  await using ours = await Servers.start("coterie", client);
  await using theirs = isThere ? await Servers.start("etcd", client) : undefined;
  // Both kinds of servers are slow right after their start.
  for (const one of [ours, theirs]) await one?.load("write", clientsMax, 2 * durationMs);

  for (const count of [1, clientsMax]) {
    const measure = (servers: Servers) => async (): Promise<number> =>
      (await servers.load("read", count, durationMs)).perSecond;
    await bench.compare({
      case: `reads, ${count} client${count > 1 ? "s" : ""}`,
      unit: "calls/s",
      better: "higher",
      rounds,
      ours: measure(ours),
      peers: { etcd: theirs && measure(theirs) },
      ...(count === clientsMax && { target: 2 }),
    });
  }
  bench.report({
    case: "memory of the three servers after that",
    unit: "MB",
    better: "lower",
    ours: (await ours.bytes()) / 1e6,
    peers: { etcd: theirs && (await theirs.bytes()) / 1e6 },
  });
}
