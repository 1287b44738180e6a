// npm run bench -- ledger [--rounds N] [--seconds S] [--folder DIR]
//
// Measures how many entries of 200 bytes can be added per second, each with a signed root over all of them. Both packages
// store the log in a folder. The ledger syncs before an append resolves, and `raw disk` shows the maximum rate of syncs.
// hypercore resolves earlier: according to strace it makes six syncs for 500 appends, and none of its calls waits for one, as
// its storage's `flush` also syncs rarely. So each case is measured twice, the second time with `sync: false`.
import { closeSync, fdatasyncSync, openSync, writeSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Bench } from "@coterie/bench";
import { createLedger, type Ledger } from "../src/index.ts";

export const peers: Readonly<Record<string, string>> = { hypercore: "11.39.5" };

interface Hypercore {
  ready(): Promise<void>;
  append(blocks: Uint8Array | readonly Uint8Array[]): Promise<unknown>;
  close(): Promise<void>;
}

interface Contestant {
  append(entries: readonly Uint8Array[]): Promise<unknown>;
  close(): Promise<void>;
}

const entry = new Uint8Array(200).fill(65);
const name = "example.com/bench";

function ours(ledger: Ledger): Contestant {
  return {
    async append(entries) {
      await ledger.appendAll(entries);
      return ledger.checkpoint();
    },
    close: async () => ledger[Symbol.asyncDispose](),
  };
}

async function openHypercore(bench: Bench, root: string): Promise<Contestant | undefined> {
  const module = await bench.peer<{ default: new (folder: string) => Hypercore }>("hypercore");
  if (!module) return undefined;
  const core = new module.default(join(root, "hypercore"));
  await core.ready();
  return { append: (entries) => core.append(entries), close: () => core.close() };
}

export async function run(bench: Bench): Promise<void> {
  const { values } = parseArgs({
    args: [...bench.args],
    options: {
      rounds: { type: "string", default: "7" },
      seconds: { type: "string", default: "0.5" },
      folder: { type: "string", default: tmpdir() },
    },
  });
  const [rounds, ms] = [Number(values.rounds), Number(values.seconds) * 1000];
  const root = await mkdtemp(join(values.folder, "coterie-bench-"));
  try {
    const synced = ours(await createLedger(join(root, "ledger"), { name }));
    const lazy = ours(await createLedger(join(root, "unsynced"), { name, sync: false }));
    const theirs = await openHypercore(bench, root);
    await bench.compare({
      case: "raw disk: write in place, fdatasync",
      unit: "syncs/s",
      better: "higher",
      ours: () => syncs(root, ms),
      rounds,
      peers: {},
    });
    const cases = [1, 500].flatMap((batch) => [
      { batch, what: "the ledger syncs each time", contestant: synced },
      { batch, what: "neither does", contestant: lazy },
    ]);
    for (const { batch, what, contestant } of cases) {
      const entries = Array.from({ length: batch }, () => entry);
      const measure =
        ({ append }: Contestant) =>
        async (): Promise<number> => {
          const start = performance.now();
          let added = 0;
          for (; performance.now() - start < ms; added += batch) await append(entries);
          return (added * 1000) / (performance.now() - start);
        };
      await bench.compare({
        case: `${batch} a time, ${what}`,
        unit: "entries/s",
        better: "higher",
        ours: measure(contestant),
        rounds,
        peers: { hypercore: theirs && measure(theirs) },
      });
    }
    await synced.close();
    await lazy.close();
    await theirs?.close();
    await restart(bench, root);
  } finally {
    await rm(root, { recursive: true });
  }
}

function syncs(root: string, ms: number): number {
  const file = openSync(join(root, "raw"), "w+");
  writeSync(file, new Uint8Array(2 ** 20));
  fdatasyncSync(file);
  const start = performance.now();
  let count = 0;
  for (; performance.now() - start < ms; count++) {
    writeSync(file, entry, 0, entry.length, (count * entry.length) % 2 ** 19);
    fdatasyncSync(file);
  }
  closeSync(file);
  return (count * 1000) / (performance.now() - start);
}

/** Measures the time to open a ledger with a million entries and issue one receipt. */
async function restart(bench: Bench, root: string): Promise<void> {
  const folder = join(root, "million");
  {
    await using ledger = await createLedger(folder, { name });
    const entries = Array.from({ length: 1_000 }, () => entry);
    while (ledger.size < 1_000_000) await ledger.appendAll(entries);
  }
  await bench.compare({
    case: "open a ledger of a million entries, prove one",
    unit: "ms",
    better: "lower",
    ours: async () => {
      const start = performance.now();
      await using ledger = await createLedger(folder, { name });
      await ledger.receipt(500_000);
      return performance.now() - start;
    },
    rounds: 5,
    peers: {},
  });
}
