// The program on each machine: a node or a client, with workers and a workflow.

import { createMembership } from "@coterie/gossip";
import { type Host, type NodeId, sleep } from "@coterie/host";
import type { Objects } from "@coterie/objects";
import {
  connectTasks,
  defineWorkflow,
  NonRetryableError,
  type WorkflowDefinition,
} from "@coterie/objects/workflows";
import { DeliveryCancelledError, type Queues } from "@coterie/queue";
import { simulatedDialer } from "@coterie/service-kit/internal/testing";
import { type Release, simulatedAddress } from "@coterie/simulation";
import {
  type ConcurrencyLimit,
  createConcurrencyLimit,
  type TaskContext,
  type TasksHandle,
} from "@coterie/tasks";
import { openClient } from "../../src/client/connect.ts";
import type { ClusterHandle } from "../../src/index.ts";
import type { ClusterNode } from "../../src/node/cluster-node.ts";
import { startCluster } from "../../src/node/start-cluster.ts";
import type { NodeStartOptions } from "../../src/node/start-options.ts";
import { linkTo, serveClients } from "../deployed/connections.ts";
import { clients } from "../deployed/settings.ts";
import {
  type Attempt,
  attemptsMax,
  attemptsOf,
  backlogNames,
  backoffMs,
  type History,
  type Input,
  leaseMs,
  liveNames,
  never,
  outputOf,
  postponeMs,
} from "./history.ts";
import type { ReleaseHistory } from "./release-history.ts";
import { ReleasedCode } from "./released-code.ts";

/** Each seed draws one value of each setting. A limit of 0 is not set. */
export const choices = {
  /** When the faults and stories begin. At 0, they meet the founding. */
  startMs: [0, 5_000, 5_000, 5_000, 5_000, 5_000, 5_000, 5_000],
  workers: ["nodes", "clients", "all"],
  state: ["memory", "memory", "file"],
  keyConcurrencyMax: [0, 1, 2],
  concurrencyMax: [0, 0, 3],
  sharedConcurrency: [0, 2, 3],
  jitter: [0, 0.9],
  clientsStore: [true, true, false],
} as const;

export type JobsSettings = { readonly [Name in keyof typeof choices]: (typeof choices)[Name][number] };

/** The input of a run. Its jobs run in parallel. */
export interface Order {
  readonly jobs: readonly { readonly name: string; readonly input: Input; readonly key?: string }[];
  readonly cleanup: "none" | "step" | "job";
}

export interface Application {
  readonly host: Host;
  readonly cluster: ClusterHandle;
  readonly code: ReleasedCode;
  readonly tasks: TasksHandle;
  readonly objects: Objects<{
    order: WorkflowDefinition<Order, string[]>;
    onboarding: ReleasedCode["onboarding"];
  }>;
  readonly limit: ConcurrencyLimit | undefined;
}

/** A process has its members as far as it has started. */
export interface Process {
  readonly host: Host;
  /** Only on a node. */
  queues?: Queues;
  /** Only on a client: the node that it has dialled last. */
  gateway?: NodeId;
  application?: Application;
  isClosing?: boolean;
}

export interface Environment {
  readonly settings: JobsSettings;
  readonly nodes: readonly NodeId[];
  readonly history: History;
  readonly releases: ReleaseHistory;
  /** Frees what a crashed process has left in the real process. */
  readonly cleanup: DisposableStack;
  /** Does nothing once the faults have ended. */
  crashRun(run: string, afterMs: number): void;
  now(): number;
  /** A name that changes with each restart. */
  processOf(host: Host): string;
}

export const isLeader = ({ host, queues }: Process): boolean => queues?.log.status().leader === host.id;

const ignore = (): void => {};

async function openNode({ host }: Process, { nodes, settings }: Environment): Promise<ClusterHandle> {
  let node: ClusterNode | undefined;
  serveClients(Object.assign(host, { warn: ignore }), () => node?.gateway);
  const membership = createMembership(host, {
    seeds: nodes.map(simulatedAddress),
    settings: { probeIntervalMs: 2_000 },
  });
  const options: NodeStartOptions = {
    founders: nodes,
    log: ignore,
    queues: { leaseMs },
    store: { inMemory: true },
    gateway: { tokens: [clients.admin] },
    snapshots: { snapshotEntries: 100, trailingEntries: 10 },
    stateFolder: settings.state === "file" ? "state" : undefined,
  };
  node = (await startCluster(host, membership, options)) as ClusterNode;
  return node;
}

function connect(process: Process, { nodes, cleanup }: Environment): Promise<ClusterHandle> {
  const { host } = process;
  const dialer = simulatedDialer(host);
  const dial = dialer.connect;
  dialer.connect = (node) => {
    process.gateway = node;
    return dial(node);
  };
  const parts = { host, dialer, random: host.random.fork("link") };
  const link = cleanup.use(linkTo(() => nodes, clients.admin.token, parts));
  return openClient(link, { queues: { leaseMs }, logger: { info: ignore, warn: ignore, error: ignore } });
}

export async function startProcess(
  process: Process,
  release: Release,
  environment: Environment,
): Promise<void> {
  const { host } = process;
  const { keyConcurrencyMax, concurrencyMax, sharedConcurrency, jitter } = environment.settings;
  const isNode = environment.nodes.includes(host.id);
  const isWorker = environment.history.workers.includes(host.id);
  const cluster = await (isNode ? openNode : connect)(process, environment);
  if (isNode) process.queues = await cluster.queues();
  const code = new ReleasedCode(release, host.id, environment.releases, environment.now);
  const [tasks, objects] = await Promise.all([
    cluster.tasks(),
    cluster.objects(
      { order: defineOrder(host, environment), onboarding: code.onboarding },
      { runs: isWorker, leaseMs },
    ),
  ]);
  const options = {
    ...{ attemptsMax, backoffMs, backoffMsMax: backoffMs, jitter },
    ...(keyConcurrencyMax > 0 && { keyConcurrencyMax }),
    ...(concurrencyMax > 0 && { concurrencyMax }),
  };
  await Promise.all([
    ...liveNames.map((name) => tasks.configure(name, options)),
    ...backlogNames.map((name) => tasks.configure(name, { keyConcurrencyMax: keyConcurrencyMax || 1 })),
    isWorker && connectTasks(objects, tasks),
    isWorker && code.work(tasks, host.clock, environment.settings.clientsStore ? {} : { stored: false }),
  ]);
  const limit = isWorker && sharedConcurrency > 0 ? createConcurrencyLimit(sharedConcurrency) : undefined;
  const application = { host, cluster, code, tasks, objects, limit };
  setLimit(application, environment, sharedConcurrency);
  if (isWorker) await work(application, environment, liveNames);
  process.application = application;
}

export function setLimit({ host, limit }: Application, environment: Environment, concurrency: number): void {
  if (limit === undefined) return;
  environment.history.limits.push({
    process: environment.processOf(host),
    at: environment.now(),
    concurrency,
  });
  limit.concurrency = concurrency;
}

export async function work(
  { host, tasks, limit }: Application,
  environment: Environment,
  names: readonly string[],
): Promise<void> {
  const options = { onError: ignore, ...(limit ? { concurrencyLimit: limit } : { concurrency: 3 }) };
  await Promise.all(
    names.map((name) =>
      tasks.work<Input, string>(name, (job) => handle(host, environment, name, job), options),
    ),
  );
}

async function handle(
  host: Host,
  environment: Environment,
  name: string,
  job: TaskContext<Input>,
): Promise<string> {
  const { history, now } = environment;
  const { id, key, idempotencyKey, input, signal } = job;
  const attempt: Attempt = {
    ...{ name, id, attempt: job.attempt, key, idempotencyKey, input, process: environment.processOf(host) },
    ...{ machine: host.id, startedAt: now(), heldUntil: now(), endedAt: never },
  };
  const earlier = attemptsOf(history, job).filter(({ ending }) => ending && ending !== "aborted");
  history.attempts.push(attempt);
  /** After a pause of the process, the timer that aborts the signal may still be due. */
  const sleepsOnTime = async (ms: number): Promise<boolean> => {
    const dueAt = now() + ms;
    await sleep(host.clock, ms);
    return now() < dueAt + 1;
  };
  while (!signal.aborted && attempt.heldUntil < attempt.startedAt + input.takesMs)
    if ((await sleepsOnTime(Math.min(input.takesMs + 1, 100))) && !signal.aborted) attempt.heldUntil = now();
  const goesOn =
    !signal.aborted ||
    (input.isStubborn && signal.reason instanceof DeliveryCancelledError && (await sleepsOnTime(200)));
  attempt.ending = goesOn ? (input.endings[earlier.length] ?? "effect") : "aborted";
  attempt.endedAt = now();
  if (input.isCleanup && goesOn)
    history.cleanups.push({ run: input.run!, at: attempt.startedAt, machine: host.id, idempotencyKey });
  if (attempt.ending === "effect") return outputOf(attempt);
  if (attempt.ending === "postpone") job.postpone(postponeMs);
  throw new (attempt.ending === "fatal" ? NonRetryableError : Error)(outputOf(attempt));
}

function defineOrder(host: Host, { history, now }: Environment): WorkflowDefinition<Order, string[]> {
  return defineWorkflow({
    async run(run, { jobs, cleanup }: Order) {
      history.runners.set(run.id, [...(history.runners.get(run.id) ?? []), host.id]);
      try {
        return await Promise.all(
          jobs.map(({ name, input, key }) =>
            run.task<string>(name, input, { key, ...(input.timeoutMs && { timeoutMs: input.timeoutMs }) }),
          ),
        );
      } catch (error) {
        const refund = { label: `${run.id} refund`, takesMs: 10, endings: [], run: run.id, isCleanup: true };
        if (cleanup === "job") await run.task(liveNames[1]!, refund, { cleanup: true });
        if (cleanup === "step")
          await run.step(
            "refund",
            ({ idempotencyKey }) =>
              void history.cleanups.push({ run: run.id, at: now(), machine: host.id, idempotencyKey }),
            {
              cleanup: true,
            },
          );
        throw error;
      }
    },
  });
}
