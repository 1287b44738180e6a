// A program that uses all services together. It runs on nodes and on clients, in virtual and in real time.
/// <reference lib="esnext.array" />
import { sleep, TimeoutError, type Wait } from "@coterie/host";
import type { Definitions, Objects } from "@coterie/objects";
import type { WorkflowRun, WorkflowStep } from "@coterie/objects/workflows";
import type { Store } from "@coterie/store";
import type { TaskContext, TasksHandle } from "@coterie/tasks";
import type * as Library from "../../src/index.ts";
import { batchOf, type Call, type Contents, registerOf, textOf } from "./calls.ts";

/** What a job or a step does outside the cluster. */
export interface Effect {
  /** The same for all attempts of work that must happen once. */
  readonly name: string;
  /** The idempotency key that the cluster has given to the work. */
  readonly key: string;
  readonly signal: AbortSignal;
}

export interface ApplicationOptions {
  /** The release that has opened the cluster. */
  readonly library: Pick<typeof Library, "connectTasks" | "defineObject" | "defineWorkflow">;
  /** Whether this process runs jobs and objects. */
  readonly isWorker: boolean;
  /** Whether a worker declares the schedule. Default: true. */
  readonly hasSchedule?: boolean;
  /** Whether a watch may have missed changes, because the history has outgrown its share. */
  readonly mayLackHistory?: (error: Error) => boolean;
  /** Whether jobs and steps have the default attempts and backoffs. Otherwise no fault uses their attempts up. */
  readonly hasDefaultAttempts?: boolean;
  /** How long ids and finished work are kept. Other periods of minutes or days shrink with it. */
  readonly periodMs?: number | undefined;
  /** Runs each attempt of a job or a step. */
  readonly track?: <Value>(effect: Effect, act: () => Promise<Value>) => Promise<Value>;
  /** Further types of objects. */
  readonly definitions?: Definitions;
  /** Called when a step begins, and when a job runs again although it has not failed. */
  readonly onWork?: (event: { type: "step"; run: string } | { type: "redelivered" }) => void;
}

export interface Application {
  readonly objects: Objects<Definitions>;
  perform(call: Call, wait: Wait): Promise<unknown>;
  /** Repeats a finished call that has its own id, with an input that does nothing. Returns whether the id was free. */
  startAgain(call: Call): Promise<boolean>;
  /** Reads what the calls up to this id have stored. */
  read(lastId: number): Promise<Contents>;
  /** The ids of the calls whose work has ended. */
  finished(): Promise<number[]>;
}

export const jobNames: readonly string[] = ["app-note", "app-parent", "app-double", "app-sum", "app-beat"];

/** Faults must not use up the attempts of a job. */
const patient = { attemptsMax: 1_000, lostAttemptsMax: 1_000, backoffMs: 100, backoffMsMax: 1_000 };
const patientStep = { attemptsMax: 1_001, backoffMs: 100, backoffMsMax: 1_000 };

const untracked: NonNullable<ApplicationOptions["track"]> = (_, act) => act();

/** Writes a key once. A repetition with another value leaves a key for the audit. */
async function writeOnce(store: Store, key: string, value: string): Promise<void> {
  const { results } = await store.txn({
    if: [[key, "version", "=", 0]],
    do: [{ put: key, value }],
    else: [{ get: key }],
  });
  const earlier = results[0]?.value ?? value;
  if (earlier !== value) await store.put(`app/wrong/${key}`, `was ${earlier}, and then ${value}`);
}

const finish = (store: Store, id: number, doubled: unknown, identity: string | number): Promise<void> =>
  writeOnce(store, `app/done/${id}`, `${doubled} ${identity}`);

function definitionsOf(
  {
    library: { defineObject, defineWorkflow },
    onWork,
    track = untracked,
    hasDefaultAttempts,
    periodMs,
  }: ApplicationOptions,
  store: Store,
) {
  const list = defineObject({
    initial: [] as number[],
    methods: { append: (object, id: number) => object.state.push(id), read: (object) => object.state },
  });
  async function order(run: WorkflowRun, id: number | null): Promise<void> {
    if (id === null) return;
    const step = (name: string, act: (context: WorkflowStep) => Promise<unknown>): Promise<unknown> =>
      run.step(
        name,
        async (context) => {
          onWork?.({ type: "step", run: run.id });
          await track({ name: `${name} ${id}`, key: context.idempotencyKey, signal: context.signal }, () =>
            act(context),
          );
        },
        hasDefaultAttempts ? {} : patientStep,
      );
    await step("append", ({ objects, idempotencyKey: key }) =>
      objects.call("list", `${batchOf(id)}`, "append", [id], { id: key }),
    );
    await run.sleep("pause", 300);
    const doubled = await run.task<number>("app-double", id);
    await step("finish", ({ idempotencyKey: key }) => finish(store, id, doubled, key));
  }
  return { list, order: defineWorkflow({ run: order, ...(periodMs && { keepMs: periodMs }) }) };
}

async function startWorkers(
  { host }: Library.ClusterHandle,
  tasks: TasksHandle,
  store: Store,
  { onWork, track = untracked, hasSchedule = true }: ApplicationOptions,
): Promise<void> {
  const options = { concurrency: 8, onError() {} };
  const work = (
    name: string,
    subjectOf: (job: TaskContext<number>) => number,
    act: (job: TaskContext<number>) => Promise<unknown>,
  ): Promise<unknown> =>
    tasks.work<number, unknown>(
      name,
      (job) =>
        track({ name: `${name} ${subjectOf(job)}`, key: job.idempotencyKey, signal: job.signal }, () =>
          act(job),
        ),
      options,
    );
  await Promise.all([
    tasks.work<number | null, void>(
      "app-note",
      async ({ input, attempt, id, idempotencyKey, signal }) => {
        if (input === null) return;
        if (input % 5 === 0 && attempt === 1) throw new Error("The first attempt fails.");
        if (input % 5 !== 0 && attempt > 1) onWork?.({ type: "redelivered" });
        await track({ name: `app-note ${input}`, key: idempotencyKey, signal }, async () => {
          await sleep(host.clock, 200 * (input % 4), signal);
          await finish(store, input, 2 * input, id);
        });
      },
      options,
    ),
    // Several calls may double the same number.
    work(
      "app-double",
      ({ id }) => id,
      async ({ input, signal }) => {
        await sleep(host.clock, 150 * (input % 3), signal);
        return 2 * input;
      },
    ),
    work(
      "app-parent",
      ({ input }) => input,
      async ({ input, id, signal }) =>
        finish(store, input, await tasks.run("app-double", input, { signal }), id),
    ),
    work(
      "app-sum",
      ({ input }) => input,
      ({ input, id, children }) =>
        finish(
          store,
          input,
          children.reduce((sum, { output }) => sum + Number(output), 0),
          id,
        ),
    ),
    // A restored schedule adds its lost runs again, as new jobs.
    work(
      "app-beat",
      ({ id }) => id,
      ({ id, scheduledAt }) => writeOnce(store, `app/beat/${Number(scheduledAt)}`, `${id}`),
    ),
  ]);
  if (hasSchedule) declareSchedule(tasks);
}

export function declareSchedule(tasks: TasksHandle): void {
  tasks.every("app-beat", "*/10 * * * * *", null, { stored: true, catchUp: "latest", timeZone: "UTC" });
}

/** Watches one key for as long as the process runs. */
function watchNews(
  store: Store,
  first: number,
  { mayLackHistory }: ApplicationOptions,
): { revision: number; problem?: string; stop?: Error } {
  const seen: ReturnType<typeof watchNews> = { revision: 0 };
  const watch = async (from: number): Promise<void> => {
    for await (const { revision, previous } of store.watch("app/news", { from })) {
      if (seen.revision > 0 && previous?.revision !== seen.revision)
        seen.problem ??= `revision ${revision} follows ${previous?.revision}, but came after ${seen.revision}`;
      seen.revision = revision;
    }
  };
  const resume = async (): Promise<void> => {
    const { entries, revision } = await store.range("app/news", { timeoutMs: 600_000 });
    seen.revision = entries[0]?.revision ?? 0;
    await watch(revision + 1);
  };
  const failed = (error: Error): void => {
    if (error.name === "CompactedError" && mayLackHistory?.(error)) resume().catch(failed);
    else if (error.name === "StoppedError") seen.stop = error;
    else seen.problem ??= String(error);
  };
  watch(first).catch(failed);
  return seen;
}

/** Throws if the cluster does not answer in time. The process should then start again. */
export async function openApplication(
  cluster: Library.ClusterHandle,
  options: ApplicationOptions,
): Promise<Application> {
  const { library, isWorker, hasDefaultAttempts, periodMs } = options;
  const jobOptions = {
    ...(!hasDefaultAttempts && patient),
    ...(periodMs && { rememberMs: periodMs, keepMs: periodMs / 2 }),
  };
  const { clock } = cluster.host;
  const { store, tasks, queues, coordination } = await cluster.services([
    "store",
    "tasks",
    "queues",
    "coordination",
  ]);
  const [objects, { revision }] = await Promise.all([
    cluster.objects(
      { ...options.definitions, ...definitionsOf(options, store) },
      {
        runs: isWorker,
        ...(!hasDefaultAttempts && { lostAttemptsMax: 1_000 }),
        ...(periodMs && { idleMs: periodMs / 20, moveMs: periodMs / 2 }),
      },
    ),
    store.range("app/news"),
    ...jobNames.map((name) => tasks.configure(name, jobOptions)),
  ]);
  if (isWorker)
    await Promise.all([library.connectTasks(objects, tasks), startWorkers(cluster, tasks, store, options)]);
  const news = watchNews(store, revision + 1, options);
  const readCounter = async (wait?: Wait): Promise<number> =>
    Number((await coordination.files.read("/app-counter", wait))?.content ?? 0);

  const calls: Record<Call["op"], (id: number, wait: Wait) => Promise<unknown>> = {
    get: async (id, wait) => JSON.parse((await store.get(registerOf(id), wait))?.value ?? "null"),
    put: (id, wait) => store.put(registerOf(id), `${id}`, wait),
    set: (id, wait) => store.put(`app/set/${id}`, "", wait),
    async pair(id, wait) {
      const puts = ["left", "right"].map((side) => ({ put: `app/${side}/${id}`, value: textOf(id) }));
      return (await store.txn({ do: puts }, wait)).revision;
    },
    async erase(id, wait) {
      // Both puts share a log entry.
      const put = (): Promise<number> => store.put(`app/erased/${id}`, textOf(id), wait);
      await Promise.all([put(), put()]);
      return store.delete(`app/erased/${id}`, wait);
    },
    async lease(id, wait) {
      await using lease = await store.lease({ ...wait, ttlMs: 3_000 });
      return await store.put(`app/leased/${id}`, "", { ...wait, lease });
    },
    async watch(id, wait) {
      const written = await store.put("app/news", `${id}`, wait);
      for (let ms = 10; news.revision < written && !news.problem; ms *= 2) {
        if (news.stop) throw news.stop;
        if (ms > wait.timeoutMs!) throw new TimeoutError(`The watch has not seen revision ${written}.`);
        await sleep(clock, ms);
      }
      return news.problem ?? null;
    },
    // The keys show whether a backup has both services at one moment.
    async message(id, wait) {
      const queue = await queues.open(`app-kept-${batchOf(id)}`, wait);
      await store.put(`app/before/${id}`, "", wait);
      const number = await queue.put({ id, value: textOf(id) }, wait);
      await store.put(`app/after/${id}`, "", wait);
      return number;
    },
    lock: (_, wait) =>
      coordination.withLock(
        "app-counter",
        async (holding) => {
          const count = (await readCounter(wait)) + 1;
          await coordination.files.write("/app-counter", `${count}`, { ...wait, holding });
          return { count, token: holding.token };
        },
        wait,
      ),
    append: (id, wait) => objects.call("list", `${batchOf(id)}`, "append", [id], wait),
    job: (id, wait) =>
      tasks.add("app-note", id, {
        ...wait,
        ...[{}, { key: `${id >> 6}` }, { id: `${id}`, delayMs: 700 }][id % 3],
      }),
    parent: (id, wait) => tasks.add("app-parent", id, wait),
    async flow(id, wait) {
      const children = [id + 1, -1].map((input) => ({ name: "app-double", input }));
      return (await tasks.addFlow({ name: "app-sum", input: id, children }, wait)).id;
    },
    run: (id, wait) => tasks.run("app-double", id, wait),
    workflow: (id, wait) => objects.call("order", `${id}`, "start", [id], wait),
    async edit(id, wait) {
      const documents = await cluster.documents(wait);
      await documents.use(
        "notes",
        (text) => void (text as { insert(at: number, text: string): unknown }).insert(0, `${id} `),
      );
      // Exports and imports run under faults too.
      for await (const notes of documents.export({ names: ["notes"], ...wait }))
        await documents.import(notes, wait);
      return cluster.host.id;
    },
  };

  return {
    objects: objects as unknown as Objects<Definitions>,
    perform: ({ op, id }, wait) => calls[op](id, wait),
    async startAgain({ op, id }) {
      if (op === "workflow") return Boolean(await objects.call("order", `${id}`, "start", [null]));
      const job = await tasks.add("app-note", null, { id: `${id}` });
      return (await store.get(`app/done/${id}`))?.value !== `${2 * id} ${job}`;
    },
    finished: () =>
      Array.fromAsync(store.entries({ prefix: "app/done/" }), ({ key }) => Number(key.split("/")[2])),
    async read(lastId) {
      const [messages, lists] = [[] as number[], [] as (readonly number[])[]];
      // Small pages, so that a read has several.
      const all = await Array.fromAsync(store.entries({ prefix: "app/" }, { limit: 50 }));
      for (let batch = 0; batch <= batchOf(lastId); batch++) {
        const queue = await queues.open<{ id: number; value: string }>(`app-kept-${batch}`);
        for (const { body } of await queue.peek({ limit: 1_000 }))
          messages.push(body.value === textOf(body.id) ? body.id : -1);
        lists.push(await objects.get("list", `${batch}`).read());
      }
      const entries = Object.fromEntries(
        all.map(({ key, value, version, revision }) => [key, { value, version, revision }]),
      );
      return { entries, messages, lists, counter: await readCounter() };
    },
  };
}
