import { deepEqual } from "node:assert/strict";
import type { Bench } from "./bench.ts";
import { Calls } from "./calls.ts";
import { type Standbys, startPostgres } from "./postgres.ts";
import { Servers } from "./servers.ts";

export interface PgBoss extends AsyncDisposable {
  readonly pids: readonly number[];
  /** Runs a job, and waits until its result is stored. */
  job(): Promise<void>;
  /** Throws unless the result of the last job is stored. */
  verify(): Promise<void>;
}

interface Job {
  readonly id: string;
  readonly data: { readonly call: number };
}

interface Database {
  executeSql(
    sql: string,
    ...rest: unknown[]
  ): Promise<{ readonly rows: readonly { readonly ids?: string[] }[] }>;
}

const text = "x".repeat(100);

/**
 * pg-boss on PostgreSQL, with the worker in the callers' process. By default, a worker fetches one job every two
 * seconds, so this turns on notifications and batches. The suite needs the peer pg-boss. Resolves with undefined if something is
 * not installed.
 */
export async function startPgBoss(bench: Bench, standbys: Standbys): Promise<PgBoss | undefined> {
  const pgBoss = await bench.peer("pg-boss");
  if (!pgBoss) return undefined;
  await using stack = new AsyncDisposableStack();
  const servers = stack.use(await Servers.open());
  const connectionString = await startPostgres(bench, "pg-boss", servers, standbys);
  if (connectionString === undefined) return undefined;
  const boss = new pgBoss.PgBoss({ connectionString, useListenNotify: true });
  for (const event of ["error", "warning"])
    boss.on(event, ({ message }: Error) => bench.note(`pg-boss: ${message}`));
  stack.defer(() => boss.stop());
  await boss.start();
  await boss.createQueue("jobs", { notify: true });
  const calls = new Calls();
  const handled = new Map<string, Job>();
  let last: Job | undefined;
  onCompleted(boss.getDb(), (id) => {
    last = handled.get(id)!;
    handled.delete(id);
    calls.answer(last.data.call, last.data.call + 1);
  });
  const options = {
    batchSize: 64,
    burstWhenBatchFull: true,
    perJobResults: true,
    localConcurrency: 2,
  };
  await boss.work("jobs", options, async (jobs: readonly Job[]) => {
    for (const job of jobs) handled.set(job.id, job);
    return jobs.map(({ id, data }) => ({ id, status: "completed", output: { result: data.call + 1 } }));
  });
  const started = stack.move();
  return {
    pids: servers.pids,
    job: () => calls.addOne((call) => boss.send("jobs", { call, text })),
    async verify() {
      const { id, data } = last!;
      deepEqual((await boss.getJobById("jobs", id)).output, { result: data.call + 1 });
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

/**
 * pg-boss has no event for a stored result, and polling would slow it down. So this watches its own statement that completes
 * jobs, which returns their ids after the commit.
 */
function onCompleted(database: Database, listener: (id: string) => void): void {
  const execute = database.executeSql.bind(database);
  database.executeSql = async (sql, ...rest) => {
    const result = await execute(sql, ...rest);
    if (sql.includes("state = 'completed'")) for (const id of result.rows?.[0]?.ids ?? []) listener(id);
    return result;
  };
}
