// What idle clients cost the nodes.
// npm run bench -- clients [--rounds N] [--round-seconds S] [--clients N] [--seconds S] [--watches] [--source]
import { type ChildProcess, execFileSync, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Bench } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";

const token = crypto.randomUUID();

export const peers: Readonly<Record<string, string>> = {};

const ids = ["a", "b", "c"];
/** The target for the rate of puts with idle clients, relative to the rate without them. */
const besideIdle = 0.84;

interface Settings {
  readonly rounds: number;
  readonly roundMs: number;
  readonly clients: number;
  readonly idleMs: number;
  /** Whether each idle client watches a key. */
  readonly watches: boolean;
}

export async function run(bench: Bench): Promise<void> {
  const text = (value: string) => ({ type: "string", default: value }) as const;
  const flag = { type: "boolean", default: false } as const;
  const numbers = {
    rounds: text("5"),
    "round-seconds": text("3"),
    clients: text("2000"),
    seconds: text("60"),
  };
  const { values } = parseArgs({
    args: [...bench.args],
    options: { ...numbers, watches: flag, source: flag },
  });
  const settings: Settings = {
    rounds: Number(values.rounds),
    roundMs: 1_000 * Number(values["round-seconds"]),
    clients: Number(values.clients),
    idleMs: 1_000 * Number(values.seconds),
    watches: values.watches,
  };
  // Without `--source`, the processes import the built packages.
  if (!values.source)
    execFileSync(process.execPath, [join(import.meta.dirname, "../../../../tools/bundle/main.ts"), "--all"]);
  await using processes = new Processes(await mkdtemp(join(tmpdir(), "coterie-clients-")), values.source);
  const cluster = await startCluster(processes, "first", settings);
  await measureIdle(bench, processes, cluster, settings);
}

interface Cluster {
  readonly nodes: readonly ChildProcess[];
  readonly urls: readonly string[];
  /** Puts per second. */
  put(callers: number): Promise<number>;
}

/** A follower forwards each write to the leader. So each server gets one client for a third of the time. */
async function meanOfServers(
  roundMs: number,
  measure: (server: number, ms: number) => Promise<number>,
): Promise<number> {
  let sum = 0;
  for (const server of ids.keys()) sum += await measure(server, roundMs / ids.length);
  return sum / ids.length;
}

/** Resolves once the processes are warm. */
async function startCluster(processes: Processes, name: string, { roundMs }: Settings): Promise<Cluster> {
  const ports = await freePorts(2 * ids.length);
  const addresses = ids.map((_, i) => `tcp://127.0.0.1:${ports[ids.length + i]}`);
  const shared = {
    COTERIE_SECRET: randomBytes(16).toString("hex"),
    COTERIE_SEEDS: addresses.join(),
    COTERIE_FOUNDERS: ids.join(),
  };
  const startNode = async (id: string, i: number): Promise<ChildProcess> => {
    const own = {
      COTERIE_ID: id,
      COTERIE_DATA: join(processes.folder, name, id),
      COTERIE_LISTEN: addresses[i]!,
    };
    const node = await processes.start({ ...shared, ...own });
    await ask(node, "serve", ports[i]);
    return node;
  };
  const [writer, ...nodes] = await Promise.all([processes.start(), ...ids.map(startNode)]);
  const urls = ids.map((_, i) => `http://127.0.0.1:${ports[i]}`);
  const put = (callers: number): Promise<number> =>
    meanOfServers(roundMs, (server, ms) => ask(writer, "put", urls[server], callers, ms));
  for (const callers of [64, 64, 1]) await put(callers);
  return { nodes, urls, put };
}

/** A second cluster gets the idle clients, so that both clusters are measured at the same time. */
async function measureIdle(
  bench: Bench,
  processes: Processes,
  bare: Cluster,
  settings: Settings,
): Promise<void> {
  const { clients, idleMs, rounds, watches } = settings;
  const crowded = await startCluster(processes, "second", settings);
  const before = await memoryOf(crowded);
  const idlers = await Promise.all([processes.start(), processes.start()]);
  await Promise.all(idlers.map((one) => ask(one, "idle", crowded.urls, clients / idlers.length, watches)));
  await sleep(idleMs / 4);
  const [without, withClients] = await Promise.all([percentOf(bare, idleMs), percentOf(crowded, idleMs)]);
  const after = await memoryOf(crowded);
  bench.note(`Each row adds up the three nodes. The targets for ${clients} idle clients are 5 % and 100 MB.`);
  const report = (name: string, unit: string, ours: number): void =>
    bench.report({ case: name, unit, better: "lower", ours });
  report("processor time without idle clients", "% of a core", without);
  report(`processor time that ${clients} idle clients add`, "% of a core", withClients - without);
  report("resident memory that they add", "MB", after.resident - before.resident);
  report("heap and buffers that they add", "MB", after.used - before.used);
  await bench.compare({
    case: `put, 1 caller, beside ${clients} idle clients`,
    unit: "calls/s",
    better: "higher",
    rounds,
    ours: () => crowded.put(1),
    peers: { "without them": () => bare.put(1) },
    target: besideIdle,
  });
}

async function memoryOf({ nodes }: Cluster): Promise<{ readonly resident: number; readonly used: number }> {
  const all = await Promise.all(nodes.map((node) => ask<{ resident: number; used: number }>(node, "memory")));
  return all.reduce((a, b) => ({ resident: a.resident + b.resident, used: a.used + b.used }));
}

async function percentOf({ nodes }: Cluster, durationMs: number): Promise<number> {
  const percents = nodes.map(async (node) => {
    const usage = (): Promise<{ atMs: number; processorMs: number }> => ask(node, "usage");
    const start = await usage();
    const end = await sleep(durationMs).then(usage);
    return (100 * (end.processorMs - start.processorMs)) / (end.atMs - start.atMs);
  });
  return (await Promise.all(percents)).reduce((a, b) => a + b);
}

async function reply<Answer>(child: ChildProcess): Promise<Answer> {
  return (await once(child, "message", { signal: AbortSignal.timeout(300_000) }))[0];
}

function ask<Answer>(child: ChildProcess, ...order: readonly unknown[]): Promise<Answer> {
  child.send(order);
  return reply(child);
}

/** The suite's processes and their folder. */
class Processes implements AsyncDisposable {
  readonly folder: string;
  readonly #execArgv: string[];
  readonly #all: ChildProcess[] = [];

  constructor(folder: string, usesSource: boolean) {
    this.folder = folder;
    this.#execArgv = ["--expose-gc", ...(usesSource ? ["--conditions=@coterie/source"] : [])];
  }

  async start(variables: Readonly<Record<string, string>> = {}): Promise<ChildProcess> {
    const options = {
      env: { ...process.env, COTERIE_TOKENS: token, COTERIE_TOKEN: token, ...variables },
      execArgv: this.#execArgv,
    };
    const child = fork(join(import.meta.dirname, "clients-process.mjs"), options);
    this.#all.push(child);
    await reply(child);
    return child;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#all.map((child) => child.kill("SIGKILL") && once(child, "exit")));
    await rm(this.folder, { recursive: true });
  }
}
