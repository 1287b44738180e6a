import { spawnSync } from "node:child_process";
import { symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Bench, listening, Servers } from "@coterie/bench";
import { freePort } from "@coterie/test-support";

interface Temporal extends AsyncDisposable {
  /** Each call runs one workflow. */
  readonly works: Readonly<Record<"activities" | "localActivities", () => Promise<void>>>;
}

/** Temporal bundles workflows from a file, which must be able to import its packages. */
const workflows = `
import { proxyActivities, proxyLocalActivities } from "@temporalio/workflow";
const options = { startToCloseTimeout: "1 minute" };
const threeSteps = ({ next }) => async (input) => next(await next(await next(input)));
export const activities = threeSteps(proxyActivities(options));
export const localActivities = threeSteps(proxyLocalActivities(options));
`;

/** Temporal's development server with a database file. Local activities skip the task queue, like the steps of a workflow here. */
export async function startTemporal(bench: Bench): Promise<Temporal | undefined> {
  const { stdout } = spawnSync("temporal", ["--version"], { encoding: "utf8" });
  const version = /Server ([\d.]+)/.exec(stdout ?? "")?.[1];
  if (version === undefined)
    return void bench.note("Temporal is not measured: install its command `temporal`");
  const [clients, workers] = [await bench.peer("@temporalio/client"), await bench.peer("@temporalio/worker")];
  if (!clients || !workers) return undefined;
  bench.note(
    `Temporal: the development server ${version} with a SQLite file, which is not its production setup`,
  );
  const servers = await Servers.open();
  const { directory } = servers;
  const port = await freePort();
  const flags = ["--headless", "--ip", "127.0.0.1", "--port", `${port}`, "--db-filename", "temporal.db"];
  servers.start("temporal", ["server", "start-dev", ...flags], { TEMPORAL_VERSION_CHECK_DISABLED: "1" });
  const workflowsPath = join(directory, "workflows.js");
  await writeFile(workflowsPath, workflows);
  await symlink(bench.peersFolder, join(directory, "node_modules"));
  await listening(port);

  workers.Runtime.install({ logger: new workers.DefaultLogger("ERROR"), shutdownSignals: [] });
  const address = `127.0.0.1:${port}`;
  const taskQueue = "bench";
  const connection = await clients.Connection.connect({ address });
  const client = new clients.Client({ connection });
  const native = await workers.NativeConnection.connect({ address });
  const activities = { next: async (n: number) => n + 1 };
  const worker = await workers.Worker.create({ connection: native, taskQueue, workflowsPath, activities });
  const running = worker.run();
  let runs = 0;
  const execute = (type: string) => async (): Promise<void> => {
    const result = await client.workflow.execute(type, { taskQueue, workflowId: `run-${runs++}`, args: [0] });
    if (result !== 3) throw new Error(`a run ended with ${result}`);
  };
  return {
    works: { activities: execute("activities"), localActivities: execute("localActivities") },
    async [Symbol.asyncDispose]() {
      worker.shutdown();
      await running;
      await Promise.all([native.close(), connection.close()]);
      await servers[Symbol.asyncDispose]();
    },
  };
}
