import type { Bench } from "@coterie/bench";
import { Apart } from "./tables/apart.ts";
import { libp2pParts } from "./tables/kad-dht.ts";
import { median, type Round } from "./tables/measure.ts";

export const peers: Readonly<Record<string, string>> = {
  hyperdht: "6.34.0",
  "bittorrent-dht": "11.0.12",
  ...libp2pParts,
};

const rounds = 3;
const many = 1_024;

/** The npm packages of each competitor. */
const partsOf: Readonly<Record<string, readonly string[]>> = {
  hyperdht: ["hyperdht"],
  "bittorrent-dht": ["bittorrent-dht"],
  "@libp2p/kad-dht": Object.keys(libp2pParts),
};

/**
 * `npm run bench -- dht [NODES] [MILLISECONDS]`: the nodes of each kind, and the duration of a round. Each kind has its own
 * process.
 */
export async function run(bench: Bench): Promise<void> {
  const [nodes = 50, roundMs = 2_000] = bench.args.map(Number);
  bench.note(
    `${nodes} nodes of each kind in one process, values of 100 bytes. Ours are on three disks, the others' in memory.`,
  );
  const start = async (kind: string): Promise<Apart | undefined> => {
    const began = performance.now();
    const seconds = (): string => `${((performance.now() - began) / 1_000).toFixed(1)} s`;
    try {
      const cluster = await Apart.start(kind, nodes, bench.peersFolder);
      bench.note(`${kind}: ${nodes} nodes have found each other after ${seconds()}`);
      await cluster.ask({ do: "fill" });
      bench.note(`${kind}: 100 values are stored after ${seconds()}`);
      return cluster;
    } catch (error) {
      bench.note(`${kind} failed: ${(error as Error).message}`);
      return undefined;
    }
  };
  const startRival = async ([name, parts]: [string, readonly string[]]) => {
    const loaded = await Promise.all(parts.map((part) => bench.peer(part)));
    return [name, loaded.includes(undefined) ? undefined : await start(name)] as const;
  };
  const [ours, ...started] = await Promise.all([start("ours"), ...Object.entries(partsOf).map(startRival)]);
  const others = Object.fromEntries(started);
  if (ours === undefined) throw new Error("our own nodes did not start");
  const all = Object.entries({ ours, ...others });

  /** Calls per second, and the other measurements of the same rounds. */
  const contest = async (op: "put" | "get", width: number): Promise<void> => {
    const seen = new Map<Apart, Round[]>();
    const contender = (cluster: Apart) => async (): Promise<number> => {
      const { round } = await cluster.ask({ do: "measure", op, width, roundMs });
      seen.set(cluster, [...(seen.get(cluster) ?? []), round!]);
      return round!.perSecond;
    };
    const how = `${op}, ${width === 1 ? "one by one" : `${width.toLocaleString("en-US")} at a time`}`;
    // This many calls would take libp2p minutes.
    const rivals = Object.entries(others).filter(([name]) => width < many || name !== "@libp2p/kad-dht");
    await bench.compare({
      case: how,
      unit: `${op}s/s`,
      better: "higher",
      ours: contender(ours),
      peers: Object.fromEntries(rivals.map(([name, cluster]) => [name, cluster && contender(cluster)])),
      rounds,
    });
    const report = (what: string, unit: string, figure: (round: Round) => number): void => {
      const of = (cluster: Apart | undefined): number | undefined => {
        const measured = cluster && seen.get(cluster);
        return measured && median(measured.map(figure));
      };
      const theirs = Object.fromEntries(rivals.map(([name, cluster]) => [name, of(cluster)]));
      bench.report({ case: `${how}: ${what}`, unit, better: "lower", ours: of(ours)!, peers: theirs });
    };
    if (width === 1) report("median", "ms", ({ medianMs }) => medianMs);
    else {
      report("processor time", "ms", ({ cpuMs }) => cpuMs);
      report("requests", "", ({ requests }) => requests);
    }
  };

  /** Nothing is timed here, so all kinds replace their nodes in parallel. */
  const survive = async (): Promise<void> => {
    const left = await Promise.all(
      all.map(async ([name, cluster]) => {
        const answer = await cluster?.ask({ do: "left" }).catch((error: Error) => {
          bench.note(`${name} failed: ${error.message}`);
        });
        return [name, answer?.left] as const;
      }),
    );
    const { ours: own, ...theirs } = Object.fromEntries(left);
    const what = "values left when every node was replaced";
    bench.report({ case: what, unit: "%", better: "higher", ours: own ?? 0, peers: theirs });
  };

  try {
    for (const op of ["put", "get"] as const) for (const width of [1, 16, many]) await contest(op, width);
    await survive();
  } finally {
    await Promise.all(all.map(([, cluster]) => cluster?.stop()));
  }
}
