// How the costs of one node of `openCluster` grow with its data: each case runs at a tenth of its size, and at its full size.
// The case `shards` compares nine nodes that each hold a third of the store with nine that each hold all of it.
// The case `mixed` shows whether the memory levels off under calls to all services. Flags for V8 go in NODE_OPTIONS.
// npm run bench -- scale [--only store,jobs,delayed,schedules,shards,mixed] [--share 0.1]
// At the full size, it takes about an hour and 25 GB of disk space in the temporary folder.
import { type ChildProcess, execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import type { Bench } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";

export const peers = {};

const sizes = {
  store: 5_000_000,
  jobs: 10_000_000,
  delayed: 1_000_000,
  schedules: 100_000,
  shards: 300_000,
  mixed: 300_000,
} as const;
type Case = keyof typeof sizes;

/** What one order has cost a node. Times are CPU time, except for `wallMs`. */
interface Cost {
  readonly wallMs: number;
  readonly processorMs: number;
  /** The most time that the main thread has used between two turns of its event loop. */
  readonly stallMs: number;
  /** The highest since the process started. */
  readonly residentBytes: number;
  /** The CPU time since the process started. */
  readonly totalMs: number;
  /** The keys that the node holds. */
  readonly keys: number;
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
    if (name === "shards" || name === "mixed") {
      await (name === "shards" ? compareShards : measureMixed)(bench, size);
      continue;
    }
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

async function measureMixed(bench: Bench, size: number): Promise<void> {
  const report = (what: string, unit: string, ours: number): void =>
    bench.report({ case: `mixed calls: ${what}`, unit, better: "lower", ours });
  await using stack = new AsyncDisposableStack();
  const root = stack.adopt(await mkdtemp(join(tmpdir(), "coterie-scale-")), (path) =>
    rm(path, { recursive: true }),
  );
  const node = stack.use(new NodeProcess({ COTERIE_DATA: root }));
  report("resident memory before the first", "MB", (await node.ask("open all")).residentBytes / 1e6);
  const third = Math.ceil(size / 3);
  for (const end of [third, 2 * third, 3 * third]) {
    const { residentBytes, processorMs } = await node.ask("mix", end - third, end);
    report(`highest resident memory in ${end.toLocaleString("en")}`, "MB", residentBytes / 1e6);
    if (end === 3 * third) report("CPU time per call", "µs", (1_000 * processorMs) / third);
  }
}

async function compareShards(bench: Bench, size: number): Promise<void> {
  for (const [layout, variables] of [
    ["no shards", {}],
    ["9 shards, 3 replicas", { COTERIE_SHARDS: "9" }],
  ] as const) {
    const report = (what: string, unit: string, ours: number): void =>
      bench.report({ case: `9 nodes, ${layout}: ${what}`, unit, better: "lower", ours });
    await using stack = new AsyncDisposableStack();
    const root = stack.adopt(await mkdtemp(join(tmpdir(), "coterie-scale-")), (path) =>
      rm(path, { recursive: true }),
    );
    const addresses = (await freePorts(9)).map((port) => `tcp://127.0.0.1:${port}`);
    const shared = {
      ...variables,
      COTERIE_SEEDS: addresses.slice(0, 3).join(),
      COTERIE_FOUNDERS: "n0,n1,n2",
    };
    const nodes = addresses.map((address, i) =>
      stack.use(
        new NodeProcess({
          ...shared,
          COTERIE_ID: `n${i}`,
          COTERIE_DATA: join(root, `n${i}`),
          COTERIE_LISTEN: address,
        }),
      ),
    );
    const onAll = (order: string, argsOf: (i: number) => readonly unknown[] = () => []): Promise<Cost[]> =>
      Promise.all(nodes.map((node, i) => node.ask(order, "store", ...argsOf(i))));
    // Every node has callers, as if the application ran on all of them.
    const part = Math.ceil(size / 9);
    const load = (): Promise<Cost[]> => onAll("load", (i) => [i * part, (i + 1) * part]);
    await onAll("open");
    await onAll("settle");
    await load();
    const before = await onAll("settle");
    // The same keys again, so that none have to migrate.
    await load();
    const after = await onAll("usage");
    const shares = after.map(({ keys }) => (100 * keys) / (9 * part));
    const times = after.map(({ totalMs }, i) => (1_000 * (totalMs - before[i]!.totalMs)) / (9 * part));
    const mean = (all: readonly number[]): number => all.reduce((sum, one) => sum + one) / all.length;
    report("keys on a node, mean", "%", mean(shares));
    report("keys on a node, most", "%", Math.max(...shares));
    report("CPU time of a node per write, mean", "µs", mean(times));
    report("CPU time of a node per write, most", "µs", Math.max(...times));
  }
}
