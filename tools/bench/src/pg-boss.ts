import { deepEqual } from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Bench } from "./bench.ts";
import { Calls } from "./calls.ts";
import { postgresVersion, startPostgres } from "./postgres.ts";
import { Servers } from "./servers.ts";

export interface PgBoss extends AsyncDisposable {
  readonly pids: readonly number[];
  /** Runs a job, and checks its result. pg-boss cannot wait for a result, so this resolves before the result is stored. */
  job(): Promise<void>;
  /** Throws unless the result of the last job gets stored. */
  verify(): Promise<void>;
}

interface Job {
  readonly id: string;
  readonly data: { readonly call: number };
}

const text = "x".repeat(100);

/**
 * pg-boss on one PostgreSQL server, with the worker in the callers' process. By default, a worker fetches one job every two
 * seconds, so this turns on notifications and batches. The suite needs the peer pg-boss. Resolves with undefined if something is
 * not installed.
 */
export async function startPgBoss(bench: Bench): Promise<PgBoss | undefined> {
  const version = postgresVersion();
  if (version === undefined)
    return void bench.note("pg-boss is not measured: install Debian's package postgresql");
  const pgBoss = await bench.peer("pg-boss");
  if (!pgBoss) return undefined;
  bench.note(`pg-boss: one PostgreSQL ${version} with its default settings`);
  await using stack = new AsyncDisposableStack();
  const servers = stack.use(await Servers.open());
  const connectionString = await startPostgres(servers);
  const boss = new pgBoss.PgBoss({ connectionString, useListenNotify: true });
  for (const event of ["error", "warning"])
    boss.on(event, ({ message }: Error) => bench.note(`pg-boss: ${message}`));
  stack.defer(() => boss.stop());
  await boss.start();
  await boss.createQueue("jobs", { notify: true });
  const calls = new Calls();
  let last: Job | undefined;
  const options = {
    batchSize: 64,
    burstWhenBatchFull: true,
    perJobResults: true,
    localConcurrency: 2,
  };
  await boss.work("jobs", options, async (jobs: readonly Job[]) => {
    last = jobs.at(-1);
    for (const { data } of jobs) calls.answer(data.call, data.call + 1);
    return jobs.map(({ id, data }) => ({ id, status: "completed", output: { result: data.call + 1 } }));
  });
  const started = stack.move();
  return {
    pids: servers.pids,
    job: () => calls.addOne((call) => boss.send("jobs", { call, text })),
    async verify() {
      const { id, data } = last!;
      const output = async (): Promise<unknown> => (await boss.getJobById("jobs", id)).output;
      for (let tries = 0; tries < 500 && (await output()) === null; tries++) await sleep(10);
      deepEqual(await output(), { result: data.call + 1 });
    },
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}
