// All nodes of one kind in a process of their own, so that CPU and garbage collection do not affect the other kinds.
// `fork("cluster.ts", [KIND, NODES, FOLDER])`, where FOLDER has the installed peers.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { startBittorrentDht } from "./bittorrent-dht.ts";
import { startCoterie } from "./coterie.ts";
import { startHyperdht } from "./hyperdht.ts";
import { libp2pParts, startKadDht } from "./kad-dht.ts";
import { fill, left, measure, type Round } from "./measure.ts";
import type { TableUnderTest } from "./table.ts";

export type Order =
  | { readonly do: "fill" | "left" | "stop" }
  | {
      readonly do: "measure";
      readonly op: "put" | "get";
      readonly width: number;
      readonly roundMs: number;
    };

export interface Answer {
  readonly error?: string;
  readonly round?: Round;
  readonly left?: number;
}

const [kind = "", count = "", folder = ""] = process.argv.slice(2);
const nodes = Number(count);

// biome-ignore lint/suspicious/noExplicitAny: peers are foreign packages, and their types are not installed here.
async function peer(name: string): Promise<any> {
  const { load } = await import(pathToFileURL(join(folder, "../load.js")).href);
  return load(name);
}

async function start(): Promise<TableUnderTest> {
  if (kind === "hyperdht") return startHyperdht((await peer(kind)).default, nodes);
  if (kind === "bittorrent-dht") return startBittorrentDht((await peer(kind)).Client, nodes);
  if (kind === "ours") return startCoterie(nodes);
  const names = Object.keys(libp2pParts);
  const parts = await Promise.all(names.map(async (name) => [name, await peer(name)] as const));
  return startKadDht(Object.fromEntries(parts), nodes);
}

async function obey(table: TableUnderTest, order: Order): Promise<Answer> {
  if (order.do === "measure") return { round: await measure(table, order.op, order.width, order.roundMs) };
  if (order.do === "left") return { left: await left(table, nodes) };
  await (order.do === "fill" ? fill(table) : table.stop());
  return {};
}

/** Exits with the parent process. */
process.on("disconnect", () => process.exit());

const answer = (work: Promise<Answer>): Promise<boolean> =>
  work.catch((error: Error) => ({ error: error.message })).then((said) => process.send!(said));

const table = start();
await answer(table.then(() => ({})));
process.on("message", async (order: Order) => void answer(obey(await table, order)));
