import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, buildGoPeer } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";
import { Cluster } from "./cluster.ts";

type Measure = (cluster: Cluster) => Promise<number>;

const size = 10;
/** Both implementations sync once in this time. */
const syncMs = 30_000;

/**
 * Compares membership with hashicorp/memberlist. The clusters run at the same time, with their defaults for a LAN and a secret.
 * A third cluster has `crashGraceMs: 0`. With the argument `kills`, only killed members are measured.
 * Bytes are counted after encryption, without the headers of UDP, TCP and IP.
 */
export async function memberlist(bench: Bench): Promise<void> {
  const isShort = bench.args.includes("short");
  const program = await buildGoPeer(bench, import.meta.dirname, ["golang-github-hashicorp-memberlist-dev"]);
  const ports = await freePorts(3 * size);
  const node = [process.execPath, ...process.execArgv, join(import.meta.dirname, "member.ts")];
  await using ours = new Cluster(node, ports.slice(0, size));
  await using peer = program === undefined ? undefined : new Cluster([program], ports.slice(2 * size));
  await using quick = new Cluster([...node, "0"], ports.slice(size, 2 * size));
  await peer?.start();
  await ours.start();
  await quick.start();

  async function series(
    cluster: Cluster | undefined,
    rounds: number,
    pauseMs: number,
    measure: Measure,
  ): Promise<number[]> {
    const figures: number[] = [];
    while (cluster !== undefined && figures.length < (isShort ? 1 : rounds)) {
      // Earlier gossip ends, and the round begins at a random point of the protocol period.
      await sleep(pauseMs + Math.random() * 1_000);
      figures.push(await measure(cluster));
    }
    return figures;
  }

  function report(what: string, unit: string, own: number[], memberlist: number[]): void {
    bench.reportRounds({
      case: `${size} members: ${what}`,
      unit,
      better: "lower",
      ours: own,
      peers: { memberlist },
      others: {},
    });
  }

  async function compare(
    what: string,
    unit: string,
    rounds: number,
    pauseMs: number,
    measure: Measure,
  ): Promise<number[]> {
    const [own, memberlist] = await Promise.all([
      series(ours, rounds, pauseMs, measure),
      series(peer, rounds, pauseMs, measure),
    ]);
    report(what, unit, own, memberlist);
    return memberlist;
  }

  const onlyKills = bench.args.includes("kills");
  if (!onlyKills) {
    await compare("until all know new metadata", "ms", 21, 1_500, (cluster) => cluster.spread());
    await compare("an idle member sends", "bytes/s", 1, 10_000, (cluster) => cluster.traffic(syncMs));
  }
  const kill: Measure = (cluster) => cluster.detect("SIGKILL");
  const [peerKills, quickKills] = await Promise.all([
    compare("until all report a killed member", "ms", 7, 5_000, kill),
    series(quick, 20, 1_500, kill),
  ]);
  report("until all report a killed member, crashGraceMs 0", "ms", quickKills, peerKills);
  bench.note(`With crashGraceMs 0, the kills took ${quickKills.join(", ")} ms.`);
  if (!onlyKills)
    await compare("until all report a frozen member", "ms", 7, 5_000, (cluster) => cluster.detect("SIGSTOP"));
  bench.report({
    case: `${size} members: running members reported as failed`,
    unit: "reports",
    better: "lower",
    ours: ours.falseFailures + quick.falseFailures,
    peers: { memberlist: peer?.falseFailures },
  });
}
