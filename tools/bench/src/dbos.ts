import { equal } from "node:assert/strict";
import type { Bench } from "./bench.ts";
import { type Standbys, startPostgres } from "./postgres.ts";
import { Servers } from "./servers.ts";

export interface Dbos extends AsyncDisposable {
  readonly pids: readonly number[];
  /** Starts a workflow of three steps, waits until its result is stored, and checks it. */
  workflow(): Promise<void>;
}

/**
 * DBOS on PostgreSQL, with its default settings. The workflows run in the callers' process, which can hold only one DBOS at a
 * time. The suite needs the peer `@dbos-inc/dbos-sdk`. Resolves with undefined if something is not installed.
 */
export async function startDbos(bench: Bench, standbys: Standbys): Promise<Dbos | undefined> {
  const DBOS = (await bench.peer("@dbos-inc/dbos-sdk"))?.DBOS;
  if (!DBOS) return undefined;
  if (DBOS.isInitialized()) throw new Error("DBOS already runs in this process");
  await using stack = new AsyncDisposableStack();
  const servers = stack.use(await Servers.open());
  const systemDatabaseUrl = await startPostgres(bench, "DBOS", servers, standbys);
  if (systemDatabaseUrl === undefined) return undefined;
  DBOS.setConfig({ name: "bench", systemDatabaseUrl, logLevel: "error" });
  const threeSteps = DBOS.registerWorkflow(
    async (input: number) => {
      const first = await DBOS.runStep(async () => input + 1, { name: "first" });
      const second = await DBOS.runStep(async () => first + 1, { name: "second" });
      return DBOS.runStep(async () => second + 1, { name: "third" });
    },
    { name: "threeSteps" },
  );
  stack.defer(() => DBOS.shutdown({ deregister: true }));
  await DBOS.launch();
  let calls = 0;
  const started = stack.move();
  return {
    pids: servers.pids,
    async workflow() {
      const call = calls++;
      const run = await DBOS.startWorkflow(threeSteps, { workflowID: `run-${call}` })(call);
      equal(await run.getResult(), call + 3);
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
