import { type Closable, closable, Fifo } from "@coterie/node-kit";
import { waitForRoom } from "@coterie/node-kit/internal";
import { idsOf, requireDependencies, Sending } from "@coterie/node-kit/rpc";
import { FastWriter, refuseAsyncCodec } from "@coterie/node-kit/wire";
import { type AllowUndefined, refuseUnknown } from "@coterie/options";
import type { Cancel, Clock, Codec, NodeId, Transport } from "@coterie/ports";
import { InvalidOptionError, QueueFullError, TaskFailedError, TransportClosedError } from "../errors.ts";
import { PipelineKind, PipelineMessage } from "../gen/pipeline.ts";
import { encodeAlone } from "../wire/encode-alone.ts";
import { optionNames } from "./option-names.ts";

export interface PusherOptions {
  /** The name of the channel for tasks. Workers must use the same name. Default: `pipeline`. */
  readonly channel?: string;
  /**
   * How workers are chosen. `least-loaded`: the worker with the smallest share of its credit in use. `fair`: each worker in
   * turn. Workers without free credit are skipped. Default: `least-loaded`.
   */
  readonly policy?: "least-loaded" | "fair";
  /**
   * How many times a task may be sent to a worker. With 1, a task is executed at most once, and fails if it or its worker is
   * lost. With a higher number, a lost task is sent again and may be executed more than once. An attempt that never left
   * this node does not count. Default: 1.
   */
  readonly attemptsMax?: number;
  /**
   * A worker that sends no report or result for this time is considered lost. Workers report three times within it. Default: 15,000 ms.
   */
  readonly leaseMs?: number;
  /** The maximum number of tasks that wait for a worker. Default: 10,000. */
  readonly queueMax?: number;
}

/** Distributes tasks to workers. */
export interface Pusher<Task> extends AsyncDisposable {
  /**
   * Encodes the task at once, and resolves once it has been executed. Rejects with `TaskFailedError`, `QueueFullError` or
   * `TransportClosedError`.
   */
  push(task: Task): Promise<void>;
  /** Gauges: waiting tasks, tasks at workers, workers. */
  metrics(): Readonly<Record<string, number>>;
}

interface Job {
  /** The current attempt. */
  sending: Sending;
  readonly id: number;
  readonly body: Uint8Array;
  /** The earlier attempts that may have left this node. */
  attempts: number;
  /** Grows with each task that is sent. */
  sequence: number;
  /** When the task was sent, or when it was last known to be on its way. */
  handedOutAt: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

interface Worker {
  /** Changes when the worker restarts, which means that the worker has lost its tasks. */
  readonly incarnation: number;
  credit: number;
  /** Set from a refused task until the outbox has room, or the worker sends a result or a report. */
  isBlocked: boolean;
  /** How many tasks the outbox has refused in a row. */
  refusals: number;
  leaseEnds: number;
  /** The highest `sequence` that has arrived. Earlier tasks cannot be on their way any more. */
  arrived: number;
  /** When its last result or `BUSY` arrived. Until then, it may have been too busy to read later tasks. */
  resultAt: number;
  readonly jobs: Map<number, Job>;
}

const empty = PipelineMessage.decode(new Uint8Array(0));

/** A custom channel's `drained` may always seem to wait. After this many refusals, only the worker's messages cause a new try. */
const refusalsMax = 64;

const lateAdvice =
  ". If that worker still runs, lower its credit or raise leaseMs on both sides: credit times a task's computing time must stay below half of leaseMs";

/** Takes a task back from the outbox. The attempt counts only if the task may have left this node. */
function endAttempt(job: Job): void {
  if (!job.sending.withdraw()) job.attempts++;
  job.sending = new Sending();
}

/** What `createPusher` returns. */
export type PusherHandle<Task> = Pusher<Task> & Closable;

/** Opens the channel for tasks. A transport can open each channel name only once at a time. */
export function createPusher<Task>(
  dependencies: { readonly transport: Transport; readonly clock: Clock },
  codec: Codec<Task>,
  options: AllowUndefined<PusherOptions> = {},
): PusherHandle<Task> {
  const { transport, clock } = requireDependencies("createPusher", dependencies);
  refuseAsyncCodec(codec);
  refuseUnknown("createPusher", options, optionNames, InvalidOptionError);
  const { policy = "least-loaded", attemptsMax = 1, leaseMs = 15_000, queueMax = 10_000 } = options;
  for (const [name, value] of Object.entries({ attemptsMax, leaseMs, queueMax }))
    if (!(value > 0)) throw new InvalidOptionError(`${name} is ${value}: use a number above 0`);
  const channel = transport.open(options.channel ?? "pipeline", PipelineMessage, { lane: "bulk" });
  const incarnation = idsOf(dependencies).nextIncarnation();
  const writer = new FastWriter();
  const workers = new Map<NodeId, Worker>();
  const queue = new Fifo<Job>();
  /** The workers for whose outboxes this pusher waits. */
  const awaited = new Set<NodeId>();
  let lastId = 0;
  let sent = 0;
  let cancelCheck: Cancel = () => {};
  let closed = false;

  const pick = (): [NodeId, Worker] | undefined => {
    let best: [NodeId, Worker] | undefined;
    let bestLoad = 1;
    for (const [id, worker] of workers) {
      const load = worker.jobs.size / worker.credit;
      // If the worker has granted no credit, the load is 1 / 0 or 0 / 0, and the comparison is false.
      if (!(load < bestLoad) || worker.isBlocked) continue;
      best = [id, worker];
      bestLoad = load;
      if (policy === "fair") break;
    }
    return best;
  };

  const dispatch = (): void => {
    while (queue.length > 0) {
      const chosen = pick();
      if (chosen === undefined) return;
      const [id, worker] = chosen;
      const job = queue.shift()!;
      job.sequence = ++sent;
      job.handedOutAt = clock.now();
      worker.jobs.set(job.id, job);
      // The map lists the workers in the order of their turns. This worker has just had its turn, so it moves to the end.
      workers.delete(id);
      workers.set(id, worker);
      const task = { ...empty, kind: PipelineKind.TASK, incarnation, id: job.id, body: job.body };
      if (job.sending.send(channel, id, task)) {
        worker.refusals = 0;
        continue;
      }
      worker.jobs.delete(job.id);
      if (job.sending.excess) {
        job.reject(new TaskFailedError("ERR_TOO_LARGE", `it is ${job.sending.excess}`));
        continue;
      }
      worker.isBlocked = true;
      queue.unshift(job);
      if (++worker.refusals <= refusalsMax && !awaited.has(id)) void dispatchWhenRoom(id);
    }
  };

  const dispatchWhenRoom = async (id: NodeId): Promise<void> => {
    awaited.add(id);
    const wasFull = await waitForRoom(channel, id).catch(() => false);
    awaited.delete(id);
    const worker = workers.get(id);
    if (closed || !wasFull || worker === undefined) return;
    worker.isBlocked = false;
    dispatch();
  };

  /** Puts lost tasks at the front of the queue, or fails them if they were sent too often. */
  const retry = (jobs: Iterable<Job>, code: string, why: string): void => {
    const retried: Job[] = [];
    for (const job of jobs) {
      endAttempt(job);
      if (job.attempts < attemptsMax) retried.push(job);
      else job.reject(Object.assign(new TaskFailedError(code, why), { mayCommit: true }));
    }
    for (const job of retried.reverse()) queue.unshift(job);
  };

  const lose = (id: NodeId, worker: Worker, advice = ""): void => {
    workers.delete(id);
    retry(worker.jobs.values(), "ERR_WORKER_LOST", `its worker "${id}" was lost${advice}`);
  };

  /** If a task was sent at least one lease ago and is missing from the worker's report, the task or its result was lost. */
  const reconcile = (id: NodeId, worker: Worker, holding: readonly number[]): void => {
    const held = new Set(holding);
    for (const job of worker.jobs.values())
      if (held.has(job.id)) worker.arrived = Math.max(worker.arrived, job.sequence);
    const underwayAt = channel.isTransferring?.(id) ? clock.now() : worker.resultAt;
    for (const job of worker.jobs.values())
      if (job.sequence > worker.arrived) job.handedOutAt = Math.max(job.handedOutAt, underwayAt);
    const lost = [...worker.jobs.values()].filter(
      (job) => !held.has(job.id) && job.handedOutAt + leaseMs <= clock.now(),
    );
    for (const job of lost) worker.jobs.delete(job.id);
    retry(lost, "ERR_TASK_LOST", `it was lost on the way to "${id}", or its answer on the way back`);
  };

  const renew = (worker: Worker): void => {
    worker.resultAt = clock.now();
    worker.leaseEnds = worker.resultAt + leaseMs;
  };

  const check = (): void => {
    for (const [id, worker] of [...workers])
      if (worker.leaseEnds <= clock.now()) lose(id, worker, lateAdvice);
    dispatch();
    cancelCheck = clock.wake(clock.now() + leaseMs / 3, check);
  };

  channel.receive((from, message) => {
    if (message.kind === PipelineKind.READY) {
      const known = workers.get(from);
      if (known !== undefined && known.incarnation !== message.incarnation) lose(from, known);
      const worker = workers.get(from) ?? {
        incarnation: message.incarnation,
        credit: 0,
        isBlocked: false,
        refusals: 0,
        leaseEnds: 0,
        arrived: 0,
        resultAt: Number.NEGATIVE_INFINITY,
        jobs: new Map(),
      };
      worker.credit = message.credit;
      worker.isBlocked = false;
      worker.leaseEnds = clock.now() + leaseMs;
      reconcile(from, worker, message.holding);
      if (message.credit > 0) workers.set(from, worker);
      else if (worker.jobs.size === 0) workers.delete(from);
    } else if (message.kind === PipelineKind.BUSY) {
      const worker = workers.get(from);
      if (worker?.incarnation === message.incarnation) renew(worker);
    } else if (message.kind === PipelineKind.DONE && message.incarnation === incarnation) {
      const worker = workers.get(from);
      const job = worker?.jobs.get(message.id);
      if (worker === undefined || job === undefined) return;
      worker.jobs.delete(message.id);
      worker.isBlocked = false;
      renew(worker);
      worker.arrived = Math.max(worker.arrived, job.sequence);
      if (message.code === "") job.resolve();
      else job.reject(new TaskFailedError(message.code, message.message));
    }
    dispatch();
  });
  check();

  return closable<Pusher<Task>>({
    push(task) {
      if (closed) return Promise.reject(new TransportClosedError(transport.id));
      if (queue.length >= queueMax) return Promise.reject(new QueueFullError(queueMax));
      return new Promise((resolve, reject) => {
        const body = encodeAlone(codec, task, writer);
        lastId = (lastId + 1) >>> 0;
        queue.push({
          id: lastId,
          body,
          sending: new Sending(),
          attempts: 0,
          sequence: 0,
          handedOutAt: 0,
          resolve,
          reject,
        });
        dispatch();
      });
    },
    metrics() {
      let handedOut = 0;
      for (const { jobs } of workers.values()) handedOut += jobs.size;
      return { tasksWaiting: queue.length, tasksHandedOut: handedOut, workers: workers.size };
    },
    async [Symbol.asyncDispose]() {
      if (closed) return;
      closed = true;
      cancelCheck();
      const end = (job: Job): void => {
        endAttempt(job);
        job.reject(new TransportClosedError(transport.id, job.attempts > 0));
      };
      for (const job of queue) end(job);
      for (const { jobs } of workers.values()) for (const job of jobs.values()) end(job);
      channel[Symbol.dispose]();
    },
  });
}
