// How the costs of one node of `openCluster` grow with its data: each case runs at a tenth of its size, and at its full size.
// npm run bench -- scale [--only store,jobs,delayed,schedules] [--share 0.1]
// At the full size, it takes about an hour and 25 GB of disk space in the temporary folder.
import { type ChildProcess, execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Bench, freePorts } from "@coterie/bench";

export const peers = {};

const sizes = { store: 5_000_000, jobs: 10_000_000, delayed: 1_000_000, schedules: 100_000 } as const;
type Case = keyof typeof sizes;

/** What one order has cost a node. Times are CPU time, except for `wallMs`. */
interface Cost {
  readonly wallMs: number;
  readonly processorMs: number;
  /** The most time that the main thread has used between two turns of its event loop. */
  readonly stallMs: number;
  /** The highest since the process started. */
  readonly residentBytes: number;
}

/** A process that runs scale-node.mjs. */
class NodeProcess implements AsyncDisposable {
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  constructor(env: Readonly<Record<string, string>>) {
    // Without this process's `--conditions`, the node imports the built packages.
    this.#child = fork(join(import.meta.dirname, "scale-node.mjs"), {
      env: { ...process.env, ...env },
      execArgv: [],
    });
    this.#ended = once(this.#child, "exit");
  }

  async ask(order: string, ...args: readonly unknown[]): Promise<Cost> {
    this.#child.send([order, ...args]);
    const died = this.#ended.then(() => Promise.reject(new Error(`The node has ended during ${order}.`)));
    const [cost] = await Promise.race([once(this.#child, "message"), died]);
    return cost;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#ended;
  }
}

export async function run(bench: Bench): Promise<void> {
  const { values } = parseArgs({
    args: [...bench.args],
    options: {
      only: { type: "string", default: Object.keys(sizes).join() },
      share: { type: "string", default: "1" },
    },
  });
  const cases = values.only.split(",") as Case[];
  if (!cases.every((name) => Object.hasOwn(sizes, name)) || !(Number(values.share) > 0))
    throw new Error(`--only takes some of ${Object.keys(sizes).join()}, and --share a number above 0`);
  execFileSync(process.execPath, [join(import.meta.dirname, "../../../../tools/bundle/main.ts"), "--all"]);
  bench.note(
    "The targets are 400 MB (300 MB for schedules), 1.5 times the CPU time, 50 ms for a stall, and 2 s for a restart.",
  );
  for (const name of cases) {
    const size = Math.round(sizes[name] * Number(values.share));
    const [small, large] = [
      await measure(bench, name, Math.round(size / 10)),
      await measure(bench, name, size),
    ];
    bench.report({
      case: `${name}: CPU time per write, ten times the data`,
      unit: "times",
      better: "lower",
      ours: large / small,
    });
  }
}

/** Reports the costs of one case at one size. Returns the CPU time per write, in microseconds. */
async function measure(bench: Bench, name: Case, size: number): Promise<number> {
  const report = (what: string, unit: string, ours: number): void =>
    bench.report({ case: `${name}, ${size.toLocaleString("en")}: ${what}`, unit, better: "lower", ours });
  const root = await mkdtemp(join(tmpdir(), "coterie-scale-"));
  const address = `tcp://127.0.0.1:${(await freePorts(1))[0]}`;
  const first = { COTERIE_ID: "a", COTERIE_DATA: join(root, "a"), COTERIE_LISTEN: address };
  let residentBytes = 0;
  const step = async (node: NodeProcess, order: string, ...args: readonly unknown[]): Promise<Cost> => {
    const cost = await node.ask(order, name, ...args);
    residentBytes = Math.max(residentBytes, cost.residentBytes);
    if (!["open", "close"].includes(order)) report(`longest stall in ${order}`, "ms", cost.stallMs);
    return cost;
  };
  try {
    // The last tenth is long enough to include its share of snapshots and checkpoints.
    const tenth = Math.ceil(size / 10);
    let perWrite: number;
    {
      await using node = new NodeProcess(first);
      await step(node, "open");
      await step(node, "load", 0, size - tenth);
      perWrite = (1_000 * (await step(node, "last tenth", size - tenth, size)).processorMs) / tenth;
      report("CPU time per write", "µs", perWrite);
      report("resident memory after the load", "MB", residentBytes / 1e6);
      await step(node, "close");
    }
    // Schedules of `tasks.every` end with their process.
    if (name === "schedules") return perWrite;
    await using node = new NodeProcess(first);
    report("restart, until the first write", "s", (await step(node, "open")).wallMs / 1_000);
    await step(node, "listing", size);
    await step(node, "backup");
    {
      await using second = new NodeProcess({
        COTERIE_ID: "b",
        COTERIE_DATA: join(root, "b"),
        COTERIE_SEEDS: address,
      });
      const sent = step(node, "sending a copy");
      report("an empty node catches up", "s", (await step(second, "catch-up")).wallMs / 1_000);
      await second.ask("leave");
      await sent;
    }
    await step(node, "delete", size);
    report("resident memory, highest", "MB", residentBytes / 1e6);
    return perWrite;
  } finally {
    await rm(root, { recursive: true });
  }
}
