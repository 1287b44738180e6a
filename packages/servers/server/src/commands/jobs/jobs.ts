import { randomUUID } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { askGateway, type GatewayOptions } from "../../client/gateway.ts";
import { note, say, sayResult } from "../../terminal.ts";

interface Job {
  readonly name: string;
  readonly id: number;
  readonly status: string;
  readonly output?: unknown;
  readonly error?: string;
  readonly progress?: unknown;
  readonly details?: { readonly input?: unknown; readonly attempts: readonly Attempt[] };
}

interface Attempt {
  readonly attempt: number;
  readonly worker: string;
  readonly outcome: string;
  readonly startedAt: number | null;
  readonly error?: string;
  readonly stack?: string;
}

interface WaitOptions extends GatewayOptions {
  readonly wait?: boolean;
  readonly timeout?: number;
}

interface AddOptions extends WaitOptions {
  readonly id?: string;
  readonly delay?: number;
  readonly keep?: number;
  readonly tags?: string;
}

interface GetOptions extends WaitOptions {
  readonly details?: boolean;
}

interface ListOptions extends GatewayOptions {
  readonly status?: string;
  readonly tags?: string;
  readonly limit?: number;
}

/** Below the idle limit of common load balancers. */
const pollMs = 25_000;

const hasEnded = ({ status }: Job): boolean => ["completed", "failed", "cancelled"].includes(status);
const waits = ({ wait, timeout }: WaitOptions): boolean => wait === true || timeout !== undefined;

const read = (name: string, id: number, waitMs: number, options: GetOptions): Promise<Job> =>
  askGateway(options, {
    method: "GET",
    path: ["jobs", name, id],
    query: { waitMs, details: options.details ? "true" : undefined },
  });

const summaryOf = ({ status, error }: Job): string => status + (error ? `: ${error}` : "");

export async function addJob(name: string, input: string | undefined, options: AddOptions): Promise<void> {
  // With a key, the request can be sent again after a failure.
  const query = {
    id: options.id ?? randomUUID(),
    delayMs: options.delay,
    keepMs: options.keep,
    tags: options.tags,
  };
  const body = input === "-" ? await buffer(process.stdin) : input;
  const job = await askGateway<Job>(options, { method: "POST", path: ["jobs", name], query, body });
  if (waits(options)) return awaitEnd(job, options);
  sayResult(options.json, job, String(job.id));
}

export async function getJob(name: string, id: number, options: GetOptions): Promise<void> {
  const job = await read(name, id, 0, options);
  if (waits(options)) return awaitEnd(job, options);
  const output = job.status === "completed" ? [JSON.stringify(job.output)] : [];
  sayResult(options.json, job, [summaryOf(job), ...output, ...detailsOf(job)].join("\n"));
}

function detailsOf({ details, progress }: Job): string[] {
  if (details === undefined) return [];
  const lines = [`input: ${JSON.stringify(details.input ?? null)}`];
  if (progress !== undefined) lines.push(`progress: ${JSON.stringify(progress)}`);
  for (const { attempt, worker, outcome, startedAt, error, stack = error } of details.attempts) {
    const time = startedAt === null ? "" : ` at ${new Date(startedAt).toISOString()}`;
    lines.push(`attempt ${attempt} on ${worker}${time}: ${outcome === "done" ? "completed" : outcome}`);
    if (stack !== undefined) lines.push(stack.replace(/^/gm, "  "));
  }
  return lines;
}

export async function listJobs(name: string, options: ListOptions): Promise<void> {
  const query = { status: options.status, tags: options.tags, limit: options.limit };
  type Page = { readonly jobs: readonly Job[]; readonly next?: string };
  const page = await askGateway<Page>(options, { method: "GET", path: ["jobs", name], query });
  if (options.json) return say(JSON.stringify(page));
  for (const job of page.jobs) say(`${job.id} ${summaryOf(job).split("\n")[0]}`);
  if (page.jobs.length === 0) note(`no job with the name ${name} matches`);
  if (page.next !== undefined) note("there are older jobs: raise --limit, or pass --status or --tags");
}

export async function cancelJob(name: string, id: number, options: GatewayOptions): Promise<void> {
  const request = { method: "DELETE", path: ["jobs", name, id], query: { waitMs: 3_000 } };
  const job = await askGateway<Job>(options, request);
  sayResult(options.json, job, summaryOf(job));
  if (job.status === "running") note(`job ${id} ends as cancelled once its handler has ended`);
  else if (job.status !== "cancelled") process.exitCode = 1;
}

async function awaitEnd(first: Job, options: WaitOptions): Promise<void> {
  const { name, id } = first;
  const until = performance.now() + (options.timeout ?? Number.POSITIVE_INFINITY);
  let job = first;
  for (let polls = 0; !hasEnded(job) && performance.now() < until; polls++) {
    if (polls === 1)
      note(`job ${id} is ${job.status}${job.status === "waiting" ? `: does a worker take ${name}?` : ""}`);
    const waitMs = Math.min(polls === 0 ? 3_000 : pollMs, Math.ceil(until - performance.now()));
    job = await read(name, id, Math.max(0, waitMs), options);
  }
  const isComplete = job.status === "completed" && job.error === undefined;
  if (options.json || isComplete) say(JSON.stringify(options.json ? job : job.output));
  if (isComplete) return;
  const outcome = hasEnded(job) ? `has ended as ${job.status}` : `is still ${job.status}`;
  note(`job ${id} ${outcome}${job.error ? `: ${job.error}` : ""}`);
  process.exitCode = 1;
}
