// Checks whether the memory use of a node keeps growing during a chaos run. The measured node is frozen and disconnected like
// the others, but never killed.
//
//   npm run nx -- memory @coterie/demo [--seconds 600] [--groups 3]
//
// The lowest value of each minute counts, because memory that has not been garbage-collected yet is not a leak. Logs, histories
// and caches are full after the first third, so the last third is compared with the second.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { table } from "@coterie/server/internal";
import { Command } from "commander";
import type { Member } from "../src/lab/supervisor/member.ts";
import { chaos } from "./run.ts";

interface Sample {
  readonly second: number;
  /** Megabytes of the heap and of external buffers, and the resident set size. */
  readonly used: number;
  readonly resident: number;
}

const everyMs = 1_000;
const growthMax = 1.1;

const options = new Command("memory")
  .option("--seconds <count>", "how long", Number, 600)
  .option("--nodes <count>", "how many nodes", Number, 3)
  .option("--clients <count>", "how many clients", Number, 10)
  .option("--groups <count>", "the number of groups that share the keys", Number, 1)
  .option("--seed <number>", "the seed of the faults and calls", Number, 1)
  .parse()
  .opts<{ seconds: number; nodes: number; clients: number; groups: number; seed: number }>();

async function sampleOf(url: string, began: number): Promise<Sample> {
  const text = await (await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(everyMs) })).text();
  const megabytes = (name: string): number =>
    Number(new RegExp(`^${name} (\\S+)$`, "m").exec(text)![1]) / 2 ** 20;
  return {
    second: (performance.now() - began) / 1_000,
    used: megabytes("nodejs_heap_size_used_bytes") + megabytes("nodejs_external_memory_bytes"),
    resident: megabytes("process_resident_memory_bytes"),
  };
}

const samples: Sample[] = [];

function watch({ url }: Member): AsyncDisposable {
  const over = new AbortController();
  const began = performance.now();
  const watching = (async () => {
    while (!over.signal.aborted) {
      // A frozen node does not respond.
      await sampleOf(url, began).then(
        (sample) => samples.push(sample),
        () => {},
      );
      await sleep(everyMs, undefined, { signal: over.signal }).catch(() => {});
    }
  })();
  return {
    async [Symbol.asyncDispose]() {
      over.abort();
      await watching;
    },
  };
}

const least = (from: number, to: number): Sample | undefined =>
  samples
    .filter(({ second }) => second >= from && second < to)
    .reduce<Sample | undefined>((a, b) => (a === undefined || b.used < a.used ? b : a), undefined);

const directory = await mkdtemp(join(tmpdir(), "coterie-memory-"));
const { verdict, failures, counts } = await chaos({ ...options, directory, say: () => {}, watch });
await rm(directory, { recursive: true, force: true });

const { seconds } = options;
const step = Math.min(60, seconds / 6);
const rows: (string | number)[][] = [];
for (let from = 0; from < seconds; from += step) {
  const found = least(from, from + step);
  if (found) rows.push([`${Math.round(from)} s`, found.used.toFixed(1), found.resident.toFixed(0)]);
}
console.log(table(["from", "MB in use, at least", "MB resident then"], rows));
const growth = least((seconds * 2) / 3, seconds)!.used / least(seconds / 3, (seconds * 2) / 3)!.used;
console.log(
  `${counts.ok} calls, ${verdict}; memory use of the last third is ${growth.toFixed(2)} times that of the second`,
);
for (const failure of failures) console.log(`a node failed: ${failure}`);
process.exitCode = growth <= growthMax && verdict === "linearizable" && failures.length === 0 ? 0 : 1;
