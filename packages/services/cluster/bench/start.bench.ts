// What it costs to import the built packages. The suite `deployed` measures the time until the first write.
// npm run bench -- start
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Bench } from "@coterie/bench";
import { packagePath, root } from "../../../../tools/launch/projects.mjs";

export const peers = {};

interface Times {
  /** The processor time of the import. */
  readonly importMs: number;
  /** The processor time from the start of the process to the end of the import. */
  readonly processMs: number;
}

export async function run(bench: Bench): Promise<void> {
  execFileSync(process.execPath, [join(root, "tools/bundle/main.ts"), "--all"]);
  const row = (name: string, ours: () => Promise<number>) =>
    bench.compare({ case: name, unit: "ms", better: "lower", ours, peers: {} });
  for (const name of ["hashing", "crdt", "coordination", "store", "cluster"]) {
    await row(`import of ${name}, processor time`, async () => (await measure(name)).importMs);
    await row(`import of ${name}, with Node's own start`, async () => (await measure(name)).processMs);
  }
}

async function measure(name: string): Promise<Times> {
  const bundle = pathToFileURL(packagePath(name, "dist/index.bundle.js")).href;
  // Without this process's `--conditions`, the bundle imports the other built packages.
  const child = fork(join(import.meta.dirname, "start-node.mjs"), [bundle], {
    env: { ...process.env, NODE_COMPILE_CACHE: undefined },
    execArgv: [],
  });
  try {
    return (await once(child, "message", { signal: AbortSignal.timeout(60_000) }))[0];
  } finally {
    if (child.kill("SIGKILL")) await once(child, "exit");
  }
}
