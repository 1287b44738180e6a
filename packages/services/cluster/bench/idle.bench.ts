// What three idle processes of `openCluster` cost, and how soon they write again after a leader was killed.
// npm run bench -- idle [--warm-up SECONDS] [--seconds SECONDS]
import { type ChildProcess, execFileSync, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Bench } from "@coterie/bench";
import { freePorts } from "@coterie/test-support";

export const peers = {};

const ids = ["a", "b", "c"];

/** The resource use of a process since its start, in all its threads. */
interface Usage {
  readonly atMs: number;
  readonly processorMs: number;
  /** How often a thread has gone to sleep. */
  readonly wakeUps: number;
  /** The frames with messages of protocols. The transport's own heartbeats are not included. */
  readonly frames: number;
  readonly syncs: number;
  readonly residentBytes: number;
}

export async function run(bench: Bench): Promise<void> {
  const { values } = parseArgs({
    args: [...bench.args],
    options: { "warm-up": { type: "string", default: "30" }, seconds: { type: "string", default: "60" } },
  });
  execFileSync(process.execPath, [join(import.meta.dirname, "../../../../tools/bundle/main.ts"), "--all"]);
  const root = await mkdtemp(join(tmpdir(), "coterie-idle-"));
  const nodes = await start(root);
  const report = (name: string, unit: string, figures: readonly number[]): void =>
    bench.report({ case: name, unit, better: "lower", ours: Math.max(...figures) });
  try {
    await Promise.all(nodes.map(reply));
    await sleep(1_000 * Number(values["warm-up"]));
    const before = await Promise.all(nodes.map((node) => ask<Usage>(node, "usage")));
    await sleep(1_000 * Number(values.seconds));
    const after = await Promise.all(nodes.map((node) => ask<Usage>(node, "usage")));
    const perSecond = (name: keyof Usage): number[] =>
      after.map((end, i) => (1_000 * (end[name] - before[i]![name])) / (end.atMs - before[i]!.atMs));
    const percent = perSecond("processorMs").map((ms) => ms / 10);
    const resident = after.map(({ residentBytes }) => residentBytes / 1e6);
    bench.note("Each row shows the highest of the three processes. The targets are 1 % and 120 MB.");
    report("processor time", "% of a core", percent);
    report("resident memory", "MB", resident);
    report("wake-ups of all threads", "per second", perSecond("wakeUps"));
    report("frames sent", "per second", perSecond("frames"));
    report("disk syncs", "per second", perSecond("syncs"));
    report("disk space", "MB", await Promise.all(ids.map((id) => megabytesIn(join(root, id)))));
    report("first write after kill -9 of the leader", "ms", [await failoverMs(nodes)]);
  } finally {
    await Promise.all(nodes.map(kill));
    await rm(root, { recursive: true });
  }
}

async function start(root: string): Promise<ChildProcess[]> {
  const addresses = (await freePorts(ids.length)).map((port) => `tcp://127.0.0.1:${port}`);
  const shared = {
    ...process.env,
    COTERIE_SECRET: randomBytes(16).toString("hex"),
    COTERIE_SEEDS: addresses.join(),
    COTERIE_FOUNDERS: ids.join(),
  };
  return ids.map((id, i) => {
    const env = { ...shared, COTERIE_ID: id, COTERIE_DATA: join(root, id), COTERIE_LISTEN: addresses[i] };
    // Without this process's `--conditions`, the node imports the built packages.
    return fork(join(import.meta.dirname, "idle-node.mjs"), { env, execArgv: [] });
  });
}

async function reply<Answer>(node: ChildProcess): Promise<Answer> {
  const [answer] = await once(node, "message", { signal: AbortSignal.timeout(180_000) });
  return answer;
}

function ask<Answer>(node: ChildProcess, order: "usage" | "leader" | "write"): Promise<Answer> {
  node.send(order);
  return reply(node);
}

async function kill(node: ChildProcess): Promise<void> {
  if (node.kill("SIGKILL")) await once(node, "exit");
}

async function failoverMs(nodes: readonly ChildProcess[]): Promise<number> {
  const leader = ids.indexOf(await ask(nodes[0]!, "leader"));
  const begun = performance.now();
  await kill(nodes[leader]!);
  await ask(nodes[(leader + 1) % nodes.length]!, "write");
  return performance.now() - begun;
}

/** The allocated space of all files in a folder. */
async function megabytesIn(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  const files = await Promise.all(names.map((name) => stat(join(folder, name))));
  return files.reduce((sum, { blocks }) => sum + blocks * 512, 0) / 1e6;
}
