// The application that every process runs. No call of the load may fail: an error ends the process and the trial.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type ClusterHandle,
  type ClusterOptions,
  type ClusterStatus,
  connectTasks,
  defineObject,
  defineTask,
  defineWorkflow,
  openCluster,
  runsOf,
} from "@coterie/cluster";
import type { Text } from "@coterie/crdt";
import { serve } from "../../serve.ts";
import type { Release } from "../../trial.ts";
import { exitOnFailure, type HealthReport, healthOf, logger } from "../health.ts";
import { append, type Contents, type Entry, type Kind } from "./ledger.ts";

export type Duty = "produce" | "work" | "edit";

const wait = { timeoutMs: 60_000 };
const pauseMs = 2_500;
const loops: Promise<void>[] = [];
let isLoading = true;
let count = 0;
let cluster: ClusterHandle;
/** Does nothing in a restored cluster, which repeats work. */
let record: (kind: Kind, event: Entry["event"], id: string, idempotencyKey?: string) => void = () => {};

/** Fails until the end of the trial, so that both releases attempt it. */
const retried = defineTask<string, void>("retried", {
  attemptsMax: 1_000,
  backoffMs: 2_000,
  backoffMsMax: 2_000,
});

const list = defineObject({
  initial: { ids: [] as string[] },
  methods: { add: ({ state }, id: string) => state.ids.push(id), all: ({ state }) => state.ids },
});

const order = defineWorkflow({
  async run(run, isLong: boolean) {
    await run.step("first", () => record("step", "done", `${run.id} first`));
    if (isLong) await run.task(retried, run.id);
    const output = await run.task<string>("task", run.id);
    await run.sleep("pause", 500);
    await run.step("last", () => record("workflow", "done", output));
  },
});

async function submit(kind: Kind, call: (id: string) => Promise<unknown>): Promise<void> {
  const id = `${process.pid}-${++count}`;
  await call(id);
  record(kind, "acknowledged", id);
}

async function repeat(kind: Kind, call: (id: string) => Promise<unknown>): Promise<void> {
  for (; isLoading; await sleep(pauseMs)) await submit(kind, call);
}

export async function open(options: ClusterOptions, port?: number): Promise<void> {
  cluster = await openCluster({ ...options, logger });
  exitOnFailure(cluster.host);
  if (port) await serve(cluster, port);
  await cluster.ready(wait);
}

export async function load(duties: readonly Duty[], ledger: string, release: Release): Promise<void> {
  record = (kind, event, id, idempotencyKey) =>
    append(ledger, {
      release,
      pid: process.pid,
      kind,
      event,
      id,
      at: Date.now(),
      ...(idempotencyKey && { idempotencyKey }),
    });
  if (duties.includes("edit")) {
    const documents = await cluster.documents(wait);
    const handle = await documents.open("list");
    loops.push(repeat("document", (id) => handle.change((text) => (text as Text).insert(0, `${id}\n`))));
  }
  if (duties.every((duty) => duty === "edit")) return;

  const { store, coordination, queues, tasks } = await cluster.services(
    ["store", "coordination", "queues", "tasks"],
    wait,
  );
  const messages = await queues.open<string>("messages", wait);
  const objects = await cluster.objects({ list, order }, { runs: duties.includes("work"), ...wait });
  if (duties.includes("work")) {
    await connectTasks(objects, tasks);
    messages.notify(({ body }) => record("message", "done", body));
    await tasks.work<string, void>("job", (job) => record("job", "done", job.input, job.idempotencyKey));
    await tasks.work("tick", (job) => record("schedule", "done", String(job.scheduledAt!.getTime() / 1_000)));
    await tasks.work<string, string>("task", ({ input, idempotencyKey }) => {
      record("step", "done", `${input} task`, idempotencyKey);
      return input;
    });
    await tasks.work(
      retried,
      async ({ input, idempotencyKey }) => {
        const mayFinish = await store.get("finish", wait);
        record("retried", mayFinish ? "done" : "attempted", input, idempotencyKey);
        assert(mayFinish);
      },
      { onError() {} },
    );
  }
  if (duties.includes("produce")) {
    await tasks.every("tick", "* * * * * *", null, { id: "tick", stored: true, catchUp: "all" }).stored;
    await submit("retried", (id) => tasks.add(retried, id, wait));
    await submit("workflow", (id) => objects.get("order", id).start(true));
    loops.push(
      repeat("store", (id) => store.put(`ids/${id}`, id, wait)),
      repeat("lock", () =>
        coordination.withLock("lock", ({ token }) => record("lock", "done", String(token)), wait),
      ),
      repeat("message", (id) => messages.put(id, wait)),
      repeat("job", (id) => tasks.add("job", id, wait)),
      repeat("object", (id) => objects.get("list", "1").add(id)),
      repeat("workflow", (id) => objects.get("order", id).start(false)),
    );
  }
}

export async function stopLoad(): Promise<void> {
  isLoading = false;
  await Promise.all(loops);
}

export async function close(): Promise<void> {
  await stopLoad();
  await cluster.close(wait);
}

export const health = (): HealthReport => healthOf(cluster.host, cluster.metrics());
export const status = (): ClusterStatus => cluster.status();
export const finish = async (): Promise<number> => (await cluster.store()).put("finish", "", wait);
export const synchronize = async (): Promise<void> => (await cluster.documents()).synchronize(wait);
export const createToken = async (): Promise<string> =>
  (await cluster.tokens.create({ name: "app", scopes: ["all"] })).token;

async function pagesOf<Page extends { readonly next?: unknown }>(
  first: Page,
  more: (after: NonNullable<Page["next"]>) => Promise<Page>,
): Promise<Page[]> {
  return first.next ? [first, ...(await pagesOf(await more(first.next), more))] : [first];
}

export async function contents(): Promise<Contents> {
  const { store, tasks, documents } = await cluster.services(["store", "tasks", "documents"], wait);
  const objects = await cluster.objects({ list, order }, wait);
  const runs = runsOf(objects);
  const entries = await Array.fromAsync(store.entries({ prefix: "ids/" }));
  const jobs = await pagesOf(await tasks.search({ name: "job" }), (after) =>
    tasks.search({ name: "job", after }),
  );
  const orders = await pagesOf(await runs.search({ type: "order" }), (after) =>
    runs.search({ type: "order", after }),
  );
  assert.deepEqual(
    (await cluster.tokens.list()).map(({ name }) => name),
    ["app"],
  );
  assert.deepEqual(
    (await tasks.storedSchedules()).map(({ id }) => id),
    ["tick"],
  );
  return {
    // A key's version counts its writes.
    store: entries.flatMap(({ value, version }) => Array<string>(version).fill(value)),
    object: await objects.get("list", "1").all(),
    document: await documents.use("list", (text: Text) => text.toString().split("\n").slice(0, -1)),
    job: jobs.flatMap((page) => page.tasks.map(({ input }) => input as string)),
    workflow: orders.flatMap((page) => page.runs.map(({ id }) => id)),
  };
}
