// Many open documents on one server, each with a page on its own WebSocket, compared with two servers for Yjs.
// npm run bench -- documents [--documents 10000] [--watched 100] [--rate 1000] [--seconds 20] [--rounds 3]
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Bench, median } from "@coterie/bench";
import { type Result, round, type Settings, watchedRate } from "./round.ts";

export const peers: Readonly<Record<string, string>> = {
  yjs: "13.6.33",
  "@hocuspocus/server": "4.8.0",
  "@hocuspocus/provider": "4.8.0",
  "y-websocket": "3.1.0",
  // Later releases need a prerelease of Yjs 14.
  "@y/websocket-server": "0.1.1",
};

const storage = {
  ours: "appends each update to a journal and syncs it, then confirms it to the page; also writes snapshots",
  hocuspocus: "writes the whole document to SQLite 2 to 10 s after a change, without a sync for each write",
  "y-websocket": "appends each update to LevelDB, without a sync and without a confirmation",
};

const rows: readonly { key: keyof Result; case: string; unit: string; target?: number }[] = [
  { key: "rss", case: "RSS for each document", unit: "KB", target: 2 },
  { key: "heap", case: "heap and buffers for each document", unit: "KB", target: 2 },
  { key: "median", case: "edit to the other page, median", unit: "ms", target: 1 },
  { key: "p99", case: "edit to the other page, 99th percentile", unit: "ms", target: 1 },
  { key: "processor", case: "server's processor time while pages type", unit: "ms/s" },
  { key: "disk", case: "disk for each document", unit: "KB" },
];

function settingsOf(args: readonly string[]): Settings & { readonly rounds: number } {
  const settings = { documents: 10_000, watched: 100, rate: 1_000, seconds: 20, rounds: 3 };
  const names = Object.keys(settings) as (keyof typeof settings)[];
  const options = Object.fromEntries(names.map((name) => [name, { type: "string" } as const]));
  const { values } = parseArgs({ args: [...args], options });
  for (const name of names) {
    settings[name] = Number(values[name] ?? settings[name]);
    if (!Number.isSafeInteger(settings[name]) || settings[name] < 1)
      throw new Error(`--${name} must be a positive integer`);
  }
  if (settings.watched >= settings.documents) throw new Error("--watched must be less than --documents");
  return settings;
}

export async function run(bench: Bench): Promise<void> {
  const settings = settingsOf(bench.args);
  const { documents, watched, rate, seconds, rounds } = settings;
  bench.note(
    `${documents} documents of 2 KB, ${watched} with a second page; for ${seconds} s, ${watchedRate} keys/s in those and ${rate} keys/s in others; medians of ${rounds} rounds`,
  );
  bench.note("Memory is measured after the typing and a garbage collection, minus the empty server.");
  for (const [name, stores] of Object.entries(storage)) bench.note(`${name}: ${stores}`);

  const loader = join(bench.peersFolder, "..", "load.js");
  const results = new Map<string, Result[]>();
  const contender = (name: string) => async (): Promise<number> => {
    const result = await round(name, loader, settings);
    results.set(name, [...(results.get(name) ?? []), result]);
    console.error(`${name}: ${rows.map(({ key }) => `${key} ${result[key].toFixed(2)}`).join(", ")}`);
    return result[rows[0]!.key];
  };
  // One round gives all figures. `compare` interleaves the rounds and reports the first row.
  const first = await bench.compare({
    ...rows[0]!,
    better: "lower",
    rounds,
    ours: contender("coterie"),
    peers: { hocuspocus: contender("hocuspocus"), "y-websocket": contender("y-websocket") },
  });
  for (const { key, ...row } of rows.slice(1)) {
    const figureOf = (name: string): number => median(results.get(name)!.map((result) => result[key]));
    const peers = Object.entries(first.peers).map(([name, figure]) => [
      name,
      figure === undefined ? undefined : figureOf(name),
    ]);
    bench.report({ ...row, better: "lower", ours: figureOf("coterie"), peers: Object.fromEntries(peers) });
  }
}
