import { createHash } from "node:crypto";
import type { Wait } from "@coterie/ports";
import type { ChildOutcome, LifeState, MessageLife, PutOptions, Queues } from "@coterie/queue";
import { continuing, isReservedQueue, traceIdIn } from "@coterie/service-kit/internal";
import type { Access } from "@coterie/service-kit/internal/gateway";
import {
  type ApiAnswer,
  type ApiRequest,
  json,
  Problem,
  wholeNumber,
} from "@coterie/service-kit/internal/http-api";
import type { ClusterHandle } from "../../cluster.ts";
import { jobOfReceipt, outcomeInReceipt } from "../../legacy/http-receipts.ts";
import { addingService } from "../../tokens/token-scopes.ts";
import { requestIdHeader } from "../exchange.ts";
import { jobStatuses } from "./openapi.ts";
import { streamPart } from "./streams.ts";
import { afterChange, idempotencyKey, jsonBody, malformed, numberOf, plain, tagsIn } from "./values.ts";

interface Job {
  readonly name: string;
  readonly id: number;
  readonly customId?: string | undefined;
  readonly status: (typeof jobStatuses)[number];
  readonly attempts?: number | undefined;
  readonly output?: unknown;
  readonly error?: string | undefined;
  readonly tags?: readonly string[] | undefined;
  readonly progress?: unknown;
  readonly details?: object | undefined;
  readonly traceId?: string;
}

/** Leaves room for the suffixes in a queue's name. */
const nameLengthMax = 200;
const keyLengthMax = 255;
/** A queue forgets the id of a put soon after the job's end. So the idempotency key is also a tag, which begins like this. */
const keyPrefix = "http-id:";
/** Covers the time between the search for the tag and the put. */
const keyMs = 600_000;
const tagsMax = 9;

const statuses: Readonly<Record<LifeState, Job["status"]>> = {
  waiting: "waiting",
  delayed: "delayed",
  held: "running",
  done: "completed",
  failed: "failed",
  expired: "failed",
  cancelled: "cancelled",
};

const hasEnded = (job: Job | undefined): boolean =>
  !["waiting", "delayed", "running"].includes(job?.status ?? "");

/** Adds, reads and cancels jobs. */
export class HttpJobs {
  readonly #cluster: ClusterHandle;

  constructor(cluster: ClusterHandle) {
    this.#cluster = cluster;
  }

  async add(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name } = request;
    if (flagOf(request, "replace") || !access.allows(addingService, "write", name))
      access.demand("queues", "write", name);
    if (name.length > nameLengthMax || /^(coterie|replies)\./.test(name))
      throw malformed(
        `A job's name has at most ${nameLengthMax} characters, and begins with neither coterie. nor replies.`,
      );
    const waitMs = numberOf(request, "waitMs");
    const id = await this.#add(request);
    const added = await this.#read(id, waitMs, request).catch(
      afterChange(`Job ${id} was added, but its status is unknown.`, { id }),
    );
    // The queue remembers an idempotency key for longer than a short `keepMs`.
    if (added === undefined) throw notFound(name, id);
    return json(added, { location: `${encodeURIComponent(name)}/${id}` }, 201);
  }

  /** Returns the number of the job, or of the earlier job with the same idempotency key. */
  async #add(request: ApiRequest): Promise<number> {
    const { name, query, wait } = request;
    const [key, tags, keepMs] = [idempotencyKey(request), tagsOf(request), numberOf(request, "keepMs")];
    if (key !== undefined && (key === "" || key.length > keyLengthMax))
      throw malformed(`An idempotency key has 1 to ${keyLengthMax} characters.`);
    const options = {
      delayMs: Math.max(0, numberOf(request, "delayMs")),
      priority: numberOf(request, "priority"),
      key: query.key,
      keyOrder: query.keyOrder as PutOptions["keyOrder"],
    };
    const replacing = replacingOf(request);
    const input = await jsonBody(request);
    const sending = { ...wait, ...continuing(request.trace) };
    const [tasks, queues] = [await this.#cluster.tasks(wait), await this.#cluster.queues(wait)];
    const rememberMs = key === undefined ? 0 : await rememberMsOf(queues, request);
    const isKey = key !== undefined && rememberMs > 0;
    // An id that is free after its job's end does not make a forwarded request safe to repeat.
    const mark = isKey ? key : replacing ? undefined : request.header(requestIdHeader);
    if (mark !== undefined && !replacing) {
      const known = (await lifeOfKey(queues, name, mark, wait))?.id ?? jobOfReceipt(queues, name, mark);
      if (known !== undefined) return known;
    }
    const kept = {
      id: key && tagOf(key),
      tags: mark === undefined ? tags : [...tags, tagOf(mark)],
      keepMs,
      ...(isKey && { rememberMs }),
    };
    return tasks.add(name, input, { ...options, ...kept, ...replacing, ...sending, whenFull: "refuse" });
  }

  async get(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    access.demand("queues", "read", request.name);
    return json(await this.#demand(request, numberOf(request, "waitMs")));
  }

  async cancel(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name, wait } = request;
    access.demand("queues", "write", name);
    const waitMs = numberOf(request, "waitMs");
    const job = await this.#demand(request, 0);
    if (hasEnded(job)) return json(job);
    const tasks = await this.#cluster.tasks(wait);
    await tasks.cancel(job.id, { ...wait, running: true });
    return this.#cancelled(job.id, waitMs, request);
  }

  async #cancelled(id: number, waitMs: number, request: ApiRequest): Promise<ApiAnswer> {
    const { name } = request;
    const job = await this.#read(id, waitMs, request).catch(
      afterChange(`Job ${id} was told to stop, but its status is unknown.`),
    );
    // The queue may keep no ended jobs.
    return json(job ?? { name, id, status: "cancelled" });
  }

  async getByCustomId(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    access.demand("queues", "read", request.name);
    return this.get(access, withNumber(request, (await this.#withCustomId(request)).id));
  }

  async cancelByCustomId(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name, wait } = request;
    access.demand("queues", "write", name);
    const waitMs = numberOf(request, "waitMs");
    const found = await this.#withCustomId(request);
    const queue = (await this.#cluster.queues(wait)).existing(name);
    const [id = found.id] = await queue.cancelByCustomId(found.customId!, { ...wait, held: true });
    return this.#cancelled(id, waitMs, request);
  }

  /** The ids of HTTP jobs are separate from those of `tasks.add`. An unfinished job comes first, and then the later one. */
  async #withCustomId({ name, wait, moreNames }: ApiRequest): Promise<MessageLife> {
    const id = moreNames![0]!;
    const { history } = await this.#cluster.queues(wait);
    const found = await Promise.all([tagOf(id), id].map((one) => history.find(name, one, wait)));
    const lives = found.filter((life) => life !== null).sort((a, b) => b.id - a.id);
    if (lives.length === 0 || isReservedQueue(name)) throw notFound(name, JSON.stringify(id));
    return lives.find((life) => !hasEnded(jobOf(life, false))) ?? lives[0]!;
  }

  async stream(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name, wait } = request;
    access.demand("queues", "read", name);
    const id = idOf(request);
    const queues = await this.#cluster.queues(wait);
    if ((await lifeOf(queues, name, id, wait)) === undefined) throw notFound(name, id);
    return streamPart((options) => queues.history.read(id, options), this.#cluster.host.clock, request);
  }

  async search(access: Access, request: ApiRequest): Promise<ApiAnswer> {
    const { name, query, wait } = request;
    access.demand("queues", "read", name);
    const { status } = query;
    const state = (Object.keys(statuses) as LifeState[]).filter(
      (one) => (status ?? statuses[one]) === statuses[one],
    );
    if (state.length === 0) throw malformed(`status must be one of ${jobStatuses.join(", ")}.`);
    const filter = {
      queue: name,
      state,
      tags: tagsOf(request),
      since: timeOf(request, "since"),
      until: timeOf(request, "until"),
    };
    const page = { after: query.after, limit: numberOf(request, "limit") };
    const hasDetails = flagOf(request, "details");
    if (isReservedQueue(name)) return json({ jobs: [] });
    const { history } = await this.#cluster.queues(wait);
    const { messages, next } = await history.search({ ...filter, ...page, ...wait });
    return json({ jobs: messages.map((life) => jobOf(life, hasDetails)), next });
  }

  async #demand(request: ApiRequest, waitMs: number): Promise<Job> {
    const id = idOf(request);
    const job = await this.#read(id, waitMs, request);
    if (job === undefined) throw notFound(request.name, id);
    return job;
  }

  async #read(id: number, waitMs: number, request: ApiRequest): Promise<Job | undefined> {
    const { name, wait, disconnected, waitEnded = disconnected } = request;
    const hasDetails = flagOf(request, "details");
    const queues = await this.#cluster.queues(wait);
    const find = async (): Promise<Job | undefined> => {
      const life = await lifeOf(queues, name, id, wait);
      if (life !== undefined) return jobOf(life, hasDetails);
      const outcome = await outcomeInReceipt(queues, name, id);
      return outcome && jobOfOutcome(name, outcome);
    };
    const job = await find();
    if (waitMs === 0 || hasEnded(job)) return job;
    const ended = await queues.history
      .waitFor(id, { signal: waitEnded, timeoutMs: waitMs })
      .catch((error: Error) => {
        if (disconnected.aborted || !(waitEnded.aborted || error.name === "TimeoutError")) throw error;
      });
    return ended?.queue === name ? jobOf(ended, hasDetails) : find();
  }
}

const withNumber = (request: ApiRequest, id: number): ApiRequest => ({ ...request, moreNames: [String(id)] });

const tagOf = (key: string): string =>
  keyPrefix + createHash("sha256").update(key).digest("base64url").slice(0, 27);

async function lifeOfKey(
  queues: Queues,
  name: string,
  key: string,
  wait: Wait,
): Promise<MessageLife | undefined> {
  return (await queues.history.search({ tags: [tagOf(key)], queue: name, limit: 1, ...wait })).messages[0];
}

/** `rememberMs: 0` frees the parameter `id`. The header always makes a request safe to repeat. */
async function rememberMsOf(queues: Queues, { name, header, wait }: ApiRequest): Promise<number> {
  const { rememberMs } = await (await queues.open(name, wait)).options(wait);
  return rememberMs === 0 && header("idempotency-key") === undefined ? 0 : Math.max(keyMs, rememberMs);
}

async function lifeOf(
  queues: Queues,
  name: string,
  id: number,
  wait: Wait,
): Promise<MessageLife | undefined> {
  const life = await queues.history.get(id, wait);
  return life?.queue === name && !isReservedQueue(name) ? life : undefined;
}

function jobOf(life: MessageLife, hasDetails: boolean): Job {
  const { queue: name, id, state, reason } = life;
  const tags = life.tags.filter((tag) => !tag.startsWith(keyPrefix));
  return {
    name,
    id,
    status: statuses[state],
    attempts: state === "done" || state === "cancelled" ? undefined : life.attempt,
    output: state === "done" ? (plain(life.result) ?? null) : undefined,
    error: state === "cancelled" ? undefined : reason,
    customId: life.customId?.startsWith(keyPrefix) ? undefined : life.customId,
    tags: tags.length > 0 ? tags : undefined,
    progress: plain(life.progress),
    details: hasDetails ? detailsOf(life) : undefined,
    ...traceIdIn((life.body as { readonly trace?: unknown } | null)?.trace),
  };
}

function detailsOf({ body, putAt, endedAt, attempts }: MessageLife): object {
  const ms = (date: Date | undefined): number | null => date?.getTime() ?? null;
  return {
    input: plain((body as { readonly input?: unknown } | null)?.input),
    addedAt: ms(putAt),
    endedAt: ms(endedAt),
    attempts: attempts.map(({ attempt, worker, outcome, reason, cause, ...times }) => {
      const [startedAt, endedAt] = [ms(times.startedAt), ms(times.endedAt)];
      return { attempt, worker, outcome, startedAt, endedAt, error: reason, stack: cause?.stack };
    }),
  };
}

function jobOfOutcome(name: string, { id, isDone, result, reason, cause }: ChildOutcome): Job {
  if (isDone) return { name, id, status: "completed", output: plain(result) ?? null, error: reason };
  return (reason === "deleted" || reason === "cancelled") && !cause
    ? { name, id, status: "cancelled" }
    : { name, id, status: "failed", error: reason };
}

const idOf = ({ moreNames }: ApiRequest): number =>
  wholeNumber("A job's id", moreNames![0]!, [1, Number.MAX_SAFE_INTEGER], "MALFORMED_REQUEST");

function tagsOf(request: ApiRequest): readonly string[] {
  const tags = tagsIn(request) ?? [];
  if (tags.length <= tagsMax && !tags.some((tag) => tag.startsWith(keyPrefix))) return tags;
  throw malformed(`A job has at most ${tagsMax} tags, and none of them begins with ${keyPrefix}.`);
}

function timeOf({ query }: ApiRequest, name: "since" | "until"): Date | undefined {
  const text = query[name];
  return text === undefined
    ? undefined
    : new Date(wholeNumber(name, text, [0, 8.64e15], "MALFORMED_REQUEST"));
}

function replacingOf(request: ApiRequest): PutOptions | undefined {
  const { query, header } = request;
  const delayMsMax = query.delayMsMax === undefined ? undefined : numberOf(request, "delayMsMax");
  if (!flagOf(request, "replace")) {
    if (delayMsMax !== undefined) throw malformed("delayMsMax limits a debounce, so it needs replace=true.");
    return undefined;
  }
  if (query.id === undefined || header("idempotency-key") !== undefined)
    throw malformed("replace needs the parameter id, and takes no Idempotency-Key.");
  return { replace: true, delayMsMax };
}

function flagOf({ query }: ApiRequest, name: "details" | "replace"): boolean {
  const value = query[name] ?? "false";
  if (value !== "true" && value !== "false") throw malformed(`${name} must be true or false.`);
  return value === "true";
}

const notFound = (name: string, id: number | string): Problem =>
  new Problem(
    404,
    "JOB_NOT_FOUND",
    `There is no job ${id} with the name ${name.slice(0, nameLengthMax)}. A job that has ended is kept only for its keepMs.`,
  );
