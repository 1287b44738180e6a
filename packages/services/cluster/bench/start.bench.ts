// What it costs to import the built packages, and how soon new processes of `openCluster` have written their first key.
// npm run bench -- start
import { type ChildProcess, execFileSync, fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Bench, freePorts } from "@coterie/bench";
import { packagePath, root } from "../../../../tools/launch/projects.mjs";

export const peers = {};

interface Times {
  /** The processor time of the import. */
  readonly importMs: number;
  /** The processor time from the start of the process to the end of the import. */
  readonly processMs: number;
  /** The time from the start of the process to the end of its first write. */
  readonly servesMs: number;
}

export async function run(bench: Bench): Promise<void> {
  execFileSync(process.execPath, [join(root, "tools/bundle/main.ts"), "--all"]);
  const row = (name: string, ours: () => Promise<number>) =>
    bench.compare({ case: name, unit: "ms", better: "lower", ours, peers: {} });
  for (const name of ["hashing", "crdt", "coordination", "store", "cluster"]) {
    const imported = async (): Promise<Times> => (await measure([start(name)]))[0]!;
    await row(`import of ${name}, processor time`, async () => (await imported()).importMs);
    await row(`import of ${name}, with Node's own start`, async () => (await imported()).processMs);
  }
  await row("one new node, until its first write", () => servesMs(["a"]));
  await row("three new nodes, until each has written", () => servesMs(["a", "b", "c"]));
}

/** Starts a process that imports a package. With the settings of a node, the process also serves. */
function start(name: string, settings?: NodeJS.ProcessEnv): ChildProcess {
  const bundle = pathToFileURL(packagePath(name, "dist/index.bundle.js")).href;
  // Without this process's `--conditions`, the bundle imports the other built packages.
  return fork(join(import.meta.dirname, "start-node.mjs"), settings ? [bundle, "serve"] : [bundle], {
    env: { ...process.env, NODE_COMPILE_CACHE: undefined, ...settings },
    execArgv: [],
  });
}

async function measure(nodes: readonly ChildProcess[]): Promise<Times[]> {
  const signal = AbortSignal.timeout(60_000);
  try {
    return await Promise.all(nodes.map(async (node) => (await once(node, "message", { signal }))[0]));
  } finally {
    await Promise.all(nodes.map((node) => node.kill("SIGKILL") && once(node, "exit")));
  }
}

async function servesMs(ids: readonly string[]): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), "coterie-start-"));
  const addresses = (await freePorts(ids.length)).map((port) => `tcp://127.0.0.1:${port}`);
  const shared = {
    COTERIE_SECRET: randomBytes(16).toString("hex"),
    COTERIE_SEEDS: addresses.join(),
    COTERIE_FOUNDERS: ids.join(),
  };
  const nodes = ids.map((id, i) =>
    start("cluster", {
      COTERIE_DATA: join(folder, id),
      ...(ids.length > 1 && { ...shared, COTERIE_ID: id, COTERIE_LISTEN: addresses[i] }),
    }),
  );
  try {
    return Math.max(...(await measure(nodes)).map((times) => times.servesMs));
  } finally {
    await rm(folder, { recursive: true });
  }
}
