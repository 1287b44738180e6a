import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { start } from "./child.ts";
import type { Memory } from "./memory.ts";
import type { PagesOrder } from "./pages-process.ts";
import type { ServerOrder } from "./server-process.ts";

export interface Settings {
  readonly documents: number;
  /** The number of documents with a second page. */
  readonly watched: number;
  /** Keys per second in the documents without a second page. */
  readonly rate: number;
  readonly seconds: number;
}

/** Sizes are in KB for each document, and times in milliseconds. */
export type Result = Readonly<Record<"rss" | "heap" | "disk" | "median" | "p99" | "processor", number>>;

/** Keys per second in all watched documents together. */
export const watchedRate = 200;
const warmUpSeconds = 2;
/** Longer than the 2 s after which Hocuspocus stores a changed document. */
const settleMs = 3_000;

async function bytesIn(directory: string): Promise<number> {
  let bytes = 0;
  for (const name of await readdir(directory, { recursive: true })) {
    // The server may have removed the file in the meantime.
    const file = await stat(join(directory, name)).catch(() => undefined);
    bytes += (file?.blocks ?? 0) * 512;
  }
  return bytes;
}

/**
 * Measures one contender with new processes. The watched documents have their own process of pages, so that the garbage
 * collection of thousands of other pages does not count as delay.
 */
export async function round(contender: string, loader: string, settings: Settings): Promise<Result> {
  const { documents, watched, rate, seconds } = settings;
  await using stack = new AsyncDisposableStack();
  const directory = await mkdtemp(join(tmpdir(), "bench-documents-"));
  stack.defer(() => rm(directory, { recursive: true, force: true }));
  const server = stack.use(start<ServerOrder>("server-process.ts", [contender, loader]));
  const crowd = stack.use(start<PagesOrder>("pages-process.ts", [contender, loader]));
  const pairs = stack.use(start<PagesOrder>("pages-process.ts", [contender, loader]));
  const type = (seconds: number) =>
    Promise.all([
      pairs.ask<number[]>({ do: "type", keysPerSecond: watchedRate, seconds }),
      crowd.ask({ do: "type", keysPerSecond: rate, seconds }),
    ]);

  const port = await server.ask<number>({ do: "start", directory, documents });
  const empty = await server.ask<Memory>({ do: "memory" });
  await crowd.ask({ do: "open", port, from: watched, to: documents, isWatched: false });
  await pairs.ask({ do: "open", port, from: 0, to: watched, isWatched: true });
  await sleep(settleMs);
  // Writes and garbage that are left from opening the documents must not delay the edits.
  await server.ask({ do: "memory" });
  await type(warmUpSeconds);
  const processorBefore = await server.ask<number>({ do: "processor" });
  const [delays] = await type(seconds);
  const processor = (await server.ask<number>({ do: "processor" })) - processorBefore;
  await sleep(settleMs);
  const full = await server.ask<Memory>({ do: "memory" });

  const held = await server.ask<number>({ do: "characters", documents });
  const written =
    (await crowd.ask<number>({ do: "characters" })) + (await pairs.ask<number>({ do: "characters" }));
  if (held !== written) throw new Error(`the server has ${held} characters, but the pages have ${written}`);
  delays.sort((a, b) => a - b);
  return {
    rss: (full.rss - empty.rss) / documents / 1000,
    heap: (full.heap - empty.heap) / documents / 1000,
    disk: (await bytesIn(directory)) / documents / 1000,
    median: delays[Math.floor(delays.length * 0.5)]!,
    p99: delays[Math.floor(delays.length * 0.99)]!,
    processor: processor / seconds,
  };
}
