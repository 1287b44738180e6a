// A job that is done leaves no record. So each job is the only child of a flow whose parent, the receipt, never runs. The queues
// store the job's outcome in the receipt with the same command that ends the job, and delete the receipt when it expires.
import { errorText, type Wait } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import type { Access } from "@coterie/service-kit/gateway";
import { type ApiAnswer, type ApiRequest, json, Problem, wholeNumber } from "@coterie/service-kit/http-api";
import type { TaskReadOptions, TaskState } from "@coterie/tasks";
import type { Cluster } from "../cluster.ts";
import { idempotencyKey, jsonBody, malformed, numberOf, plain, waitForEnd } from "./http-values.ts";

interface Job {
  readonly name: string;
  readonly id: number;
  readonly state: TaskState | "done" | "cancelled";
  readonly attempts?: number;
  readonly output?: unknown;
  readonly error?: string | undefined;
}

const receiptsOf = (name: string): string => `${name}.http-results`;
/** Leaves room for the suffixes in a queue's name. */
const nameLengthMax = 200;
/** Beyond this size, a name's oldest results are deleted early, so that they cannot fill the queues. */
const resultsBytesMax: number = 32 * 1024 * 1024;
/** At least the size of a receipt without an outcome. */
const receiptBytes = 350;
const trimEveryMs = 100;

const hasEnded = (job: Job | undefined): boolean =>
  !["waiting", "delayed", "running"].includes(job?.state ?? "");

/** Adds jobs, and reads their results. */
export class HttpJobs {
  readonly #cluster: Cluster;
  /** The names whose results were trimmed a moment ago. */
  readonly #trimming: Set<string> = new Set();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  async add(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name, query, wait } = request;
    access.demand("queues", "write", name);
    if (name.length > nameLengthMax || /^(coterie|replies)\./.test(name))
      throw malformed(
        `A job's name has at most ${nameLengthMax} characters, and begins with neither coterie. nor replies.`,
      );
    const [delayMs, priority, waitMs] = [
      numberOf(request, "delayMs"),
      numberOf(request, "priority"),
      numberOf(request, "waitMs"),
    ];
    const ttlMs = delayMs + numberOf(request, "keepMs");
    const job = { name, input: await jsonBody(request), delayMs, priority, key: query.key };
    // The receipt expires before it is due, so it never looks like work that waits for a worker.
    const receipt = {
      name: receiptsOf(name),
      id: idempotencyKey(request),
      ttlMs,
      delayMs: 2 * ttlMs,
      children: [job],
    };
    const tasks = await this.#cluster.tasks(wait);
    const { id } = (await tasks.addFlow(receipt, { ...wait, whenFull: "refuse" })).children[0]!;
    this.#trimSoon(name);
    const added = await this.#read(name, id, waitMs, request).catch((error: unknown) => {
      const message = `Job ${id} was added, but its state is unknown. ${errorText(error)}`;
      throw new Problem(503, "STORE_UNAVAILABLE", message, { mayHaveHappened: true, id });
    });
    // The queue remembers an idempotency key for longer than a short `keepMs`.
    if (added === undefined) throw notFound(name, id);
    return json(added, { location: `${encodeURIComponent(name)}/${id}` }, 201);
  }

  async get(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name, moreNames } = request;
    access.demand("queues", "read", name);
    const id = wholeNumber("A job's id", moreNames![0]!, [1, Number.MAX_SAFE_INTEGER], "MALFORMED_REQUEST");
    const job = await this.#read(name, id, numberOf(request, "waitMs"), request);
    if (job === undefined) throw notFound(name, id);
    return json(job);
  }

  async #read(
    name: string,
    id: number,
    waitMs: number,
    { wait, disconnected }: ApiRequest,
  ): Promise<Job | undefined> {
    const job = await this.#find(name, id, wait);
    if (waitMs === 0 || hasEnded(job)) return job;
    const isOver = async (): Promise<boolean> =>
      hasEnded(await this.#find(name, id, { ...wait, consistency: "stale" }));
    await waitForEnd(this.#cluster.host.clock, waitMs, disconnected, isOver);
    return this.#find(name, id, wait);
  }

  async #find(name: string, id: number, read: TaskReadOptions): Promise<Job | undefined> {
    const wait: Wait = { signal: read.signal, timeoutMs: read.timeoutMs };
    const task = await (await this.#cluster.tasks(wait)).inspect(id, read);
    if (task)
      return task.name === name
        ? { name, id, state: task.state, attempts: task.attempts, error: task.error }
        : undefined;
    // The messages of a flow have consecutive numbers.
    const queues = await this.#cluster.queues(wait);
    const receipt = id > 1 ? await queues.inspect(id - 1, { consistency: "stale" }) : null;
    const outcome = receipt?.queue === receiptsOf(name) ? receipt.outcomes?.[0] : undefined;
    if (outcome?.id !== id) return undefined;
    const { isDone, result, reason } = outcome;
    if (isDone) return { name, id, state: "done", output: plain(result) ?? null, error: reason };
    return reason === "deleted" && !outcome.cause
      ? { name, id, state: "cancelled" }
      : { name, id, state: "failed", error: reason };
  }

  #trimSoon(name: string): void {
    if (this.#trimming.has(name)) return;
    this.#trimming.add(name);
    const { clock } = this.#cluster.host;
    // After an error, the next job tries again.
    void this.#cluster
      .queues()
      .then((queues) => trim(queues, name))
      .catch(() => {})
      .then(() => clock.wake(clock.now() + trimEveryMs, () => this.#trimming.delete(name)));
  }
}

async function trim(queues: Queues, name: string): Promise<void> {
  const receipts = queues.existing(receiptsOf(name));
  for (;;) {
    const { bytes, waiting, delayed: ended } = await receipts.counts({ consistency: "stale" });
    if (ended === 0 || bytes - (waiting - ended) * receiptBytes <= resultsBytesMax) return;
    const limit = Math.min(1_000, Math.ceil(ended / 20));
    const { messages } = await receipts.list({ state: "delayed", limit, consistency: "stale" });
    await receipts.delete(messages.map(({ id }) => id));
  }
}

const notFound = (name: string, id: number): Problem =>
  new Problem(
    404,
    "JOB_NOT_FOUND",
    `There is no job ${id} with the name ${name.slice(0, nameLengthMax)}. The result of a job is kept only if it was added over HTTP, and only for keepMs.`,
  );
