// How much longer than an empty script a script takes that connects, adds a job and exits.
// npm run bench -- client-start
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Bench } from "@coterie/bench";
import { openCluster } from "@coterie/cluster";
import { root } from "../../../../tools/launch/projects.mjs";

export const peers = {};

/** Without this process's `--conditions`, a script imports the built package. */
async function timeOf(args: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<number> {
  const env = { ...process.env, NODE_OPTIONS: undefined, NODE_COMPILE_CACHE: undefined, ...variables };
  const start = performance.now();
  await promisify(execFile)(process.execPath, args, { env, timeout: 60_000 });
  return performance.now() - start;
}

export async function run(bench: Bench): Promise<void> {
  await timeOf([join(root, "tools/bundle/client.ts")]);
  const directory = await mkdtemp(join(tmpdir(), "coterie-client-start-"));
  try {
    await using node = await openCluster({ directory, log: () => {} });
    await node.tasks();
    await using server = createServer().on("upgrade", (...upgrade) => node.upgrade(...upgrade));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const COTERIE_URL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { token: COTERIE_TOKEN } = await node.tokens.create({ scopes: ["all"] });
    const addJob = (): Promise<number> =>
      timeOf([join(import.meta.dirname, "add-job.mjs")], { COTERIE_URL, COTERIE_TOKEN });
    await addJob();
    await bench.compare({
      case: "connect, add a job and exit, beyond an empty script",
      unit: "ms",
      better: "lower",
      rounds: 21,
      ours: async () => (await addJob()) - (await timeOf(["--input-type=module", "--eval", ""])),
      peers: {},
    });
  } finally {
    await rm(directory, { recursive: true });
  }
}
