import { randomUUID } from "node:crypto";
import { text } from "node:stream/consumers";
import { askGateway, type GatewayOptions } from "../client/gateway.ts";
import { note, say, sayResult } from "../command-line/terminal.ts";

interface Job {
  readonly name: string;
  readonly id: number;
  readonly state: string;
  readonly output?: unknown;
  readonly error?: string;
}

interface WaitOptions extends GatewayOptions {
  readonly wait?: boolean;
  readonly timeout?: number;
}

interface AddOptions extends WaitOptions {
  readonly id?: string;
  readonly delay?: number;
  readonly keep?: number;
}

/** Below the idle limit of common load balancers. */
const pollMs = 25_000;

const hasEnded = ({ state }: Job): boolean => ["done", "failed", "cancelled"].includes(state);
const waits = ({ wait, timeout }: WaitOptions): boolean => wait === true || timeout !== undefined;

const read = (name: string, id: number, waitMs: number, options: GatewayOptions): Promise<Job> =>
  askGateway(options, { method: "GET", path: ["jobs", name, id], query: { waitMs } });

export async function addJob(name: string, input: string | undefined, options: AddOptions): Promise<void> {
  // With a key, the request can be sent again after a failure.
  const query = { id: options.id ?? randomUUID(), delayMs: options.delay, keepMs: options.keep };
  const body = input === "-" ? await text(process.stdin) : input;
  const job = await askGateway<Job>(options, { method: "POST", path: ["jobs", name], query, body });
  if (waits(options)) return awaitEnd(job, options);
  sayResult(options.json, job, String(job.id));
}

export async function getJob(name: string, id: number, options: WaitOptions): Promise<void> {
  const job = await read(name, id, 0, options);
  if (waits(options)) return awaitEnd(job, options);
  const output = job.state === "done" ? [JSON.stringify(job.output)] : [];
  sayResult(options.json, job, [job.error ? `${job.state}: ${job.error}` : job.state, ...output].join("\n"));
}

async function awaitEnd(first: Job, options: WaitOptions): Promise<void> {
  const { name, id } = first;
  const until = performance.now() + (options.timeout ?? Number.POSITIVE_INFINITY);
  let job = first;
  for (let polls = 0; !hasEnded(job) && performance.now() < until; polls++) {
    if (polls === 1)
      note(`job ${id} is ${job.state}${job.state === "waiting" ? `: does a worker take ${name}?` : ""}`);
    const waitMs = Math.min(polls === 0 ? 3_000 : pollMs, Math.ceil(until - performance.now()));
    job = await read(name, id, Math.max(0, waitMs), options);
  }
  const isComplete = job.state === "done" && job.error === undefined;
  if (options.json || isComplete) say(JSON.stringify(options.json ? job : job.output));
  if (isComplete) return;
  const state = hasEnded(job) ? `has ended as ${job.state}` : `is still ${job.state}`;
  note(`job ${id} ${state}${job.error ? `: ${job.error}` : ""}`);
  process.exitCode = 1;
}
