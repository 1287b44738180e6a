// Only for peers of releases 0.1.0 and 0.2.0, whose callers expect a reply in a queue. See "Earlier releases" in INTERNALS.md.
import { createHash } from "node:crypto";
import { keepPolling, type Link } from "@coterie/client-protocol/internal";
import type { Cancel, Clock, Host, Wait } from "@coterie/host";
import { BusyError, nextOpening, sleep, Waiting, withoutContext } from "@coterie/host";
import { ownHandler } from "@coterie/host/internal";
import type { Deadline } from "@coterie/node-kit";
import { endsWithin, guarded } from "@coterie/node-kit";
import { type Consumer, QueueFullError, type Queues, reasonOf } from "@coterie/queue";
import type { QueuesNode } from "@coterie/queue/internal";
import { Batcher, ChangeWaiter, insist } from "@coterie/service-blocks/internal";
import { values } from "@coterie/state-machine";
import { errorOf, TaskCancelledError, TaskFailedError, TaskTimeoutError } from "../errors.ts";
import { ProgressReports } from "../progress.ts";
import { awaitQueues, openQueue } from "../queues/open-queue.ts";
import { messagesAfter, stale } from "../queues/queue-tail.ts";
import { isPassing } from "../transient-errors.ts";
import { shared, Turns } from "../turns.ts";

/** Where to send replies: a queue, and the number of the call. */
export interface ReplyTo {
  readonly queue: string;
  /** Counts the restarts of the calling node. For a client: its id. Workers of all releases copy this field into the reply. */
  readonly epoch: number | string;
  readonly call: number;
}

export interface Done {
  readonly task: string;
  readonly id: number;
  readonly attempts: number;
  readonly hasChildren?: boolean;
}

export type Content =
  | { readonly progress: unknown }
  | { readonly output: unknown }
  | { readonly cancelled: Done }
  /** Sent in place of an output that cannot be sent. */
  | { readonly unsent: Done & { readonly reason: string } };

export type Reply = Pick<ReplyTo, "epoch" | "call"> & Content;

/** No node has an empty id, so no caller reads this queue. */
const unusedQueue = "replies.";

/** For a caller that needs no reply. Its `call` only says whether it listens to progress. */
export const unusedReplyTo = (hasListener: boolean): ReplyTo => ({
  queue: unusedQueue,
  epoch: 0,
  call: Number(hasListener),
});
export const needsReply = (to: ReplyTo | undefined): to is ReplyTo => !!to && to.queue !== unusedQueue;
export const awaitsProgress = (to: ReplyTo | undefined): boolean =>
  to?.queue === unusedQueue && to.call === 1;

/** A client of an earlier release acknowledges at most 256 KiB. So its gateway turns a larger reply into the acknowledgement. */
export async function acknowledgeReply(
  queues: Queues,
  worker: string,
  id: number,
  output: unknown,
  wait: Wait,
): Promise<void> {
  const result = values<unknown>().encode(output);
  if (result.length <= 262_144) return;
  await queues.log.barrier(wait);
  const { messages, sessions } = (queues as QueuesNode).machine.state;
  const { session = 0, attempt = 0 } = messages.get(id) ?? {};
  if (sessions.get(session)?.client !== worker) return;
  const ending = { id, attempt, how: "acknowledged", result } as const;
  await queues.log.propose({ type: "settle", session, endings: [ending] }, wait);
}

/** How replies leave and reach this process. */
export interface ReplyRoute {
  readonly address: Omit<ReplyTo, "call">;
  /** Resolves once replies can arrive. Every call passes the same listener. */
  listen(onReply: (reply: Reply) => void, time: Deadline): Promise<void>;
  /** Tells the route whether any call waits for a reply. */
  setWaiting?(isWaiting: boolean): void;
  /** Only the first reply with the `id` of a job is sent, so a second attempt cannot contradict the first. */
  send(to: ReplyTo, content: Content, task: string, id?: number): Promise<void>;
  close(time: Deadline): Promise<void>;
}

const checkMs = 1_000;
/** After this many checks without a reply, a job that is not in its queue is considered lost. */
const checksMax = 10;
/** How long sending an output is retried, for instance while there is no majority. */
const sendMsMax = 60_000;
/** The maximum time for retries while the process is closing. */
const closingMsMax = 5_000;
const retryMs = 100;

/** Only the numbers distinguish these calls from those of a replaced node, or of an earlier `createTasks` on this host. */
function randomStart(host: Host): number {
  const random = nextOpening(host, "tasks/calls").random.fork("tasks/calls");
  return random.between(0, 2 ** 20 - 1) * 2 ** 32 + random.uint32();
}

/** A process that may read one job must not be able to guess the numbers of the caller's other calls, and answer them. */
function unguessable(counter: number): number {
  return createHash("sha256").update(String(counter)).digest().readUIntBE(0, 6);
}

const lostReason =
  "it was dropped before it was done, its output was lost, or an earlier call with the same id has got the output.";

/** Sends progress and outputs back to the callers. */
export class Replies {
  readonly #host: Host;
  readonly #queues: Queues;
  readonly #route: ReplyRoute;
  /** The calls that wait, by their numbers, each with its progress listener. */
  readonly #calls: Map<number, ((progress: unknown) => void) | undefined> = new Map();
  readonly #outputs: Waiting<unknown>;
  #lastCall: number | undefined;
  /** Sending an output is not retried after this time. */
  #giveUpAt = Number.POSITIVE_INFINITY;
  #closed: (() => Error) | undefined;

  constructor(host: Host, queues: Queues, route: ReplyRoute) {
    this.#host = host;
    this.#queues = queues;
    this.#route = route;
    this.#outputs = new Waiting(host.clock);
  }

  /** Adds a job with `put`, and waits for its reply. */
  async ask(
    task: string,
    put: (replyTo: ReplyTo) => Promise<number>,
    onProgress: ((progress: unknown) => void) | undefined,
    time: Deadline,
  ): Promise<unknown> {
    await this.#route.listen(this.#onReply, time);
    if (this.#closed) throw this.#closed();
    this.#lastCall ??= randomStart(this.#host);
    const call = unguessable(++this.#lastCall);
    // The output may arrive before the put is confirmed, which has its own time limit.
    const output = this.#outputs.wait(call, {}, Infinity, { timedOut: () => new Error("No reply.") });
    output.catch(() => {});
    this.#calls.set(call, onProgress);
    this.#route.setWaiting?.(true);
    const over = new ChangeWaiter(this.#host.clock);
    try {
      const id = await put({ ...this.#route.address, call });
      void this.#watch(task, id, call, over);
      if (await endsWithin(this.#host.clock, output, time.left)) return await output;
      time.left.signal?.throwIfAborted();
      throw new TaskTimeoutError(task, id, time.timeoutMs, true);
    } finally {
      over.onChange();
      this.#calls.delete(call);
      this.#outputs.answer(call, undefined);
      this.#route.setWaiting?.(this.#calls.size > 0);
    }
  }

  readonly #onReply = (reply: Reply): void => {
    // The reply is for an earlier process on this node.
    if (reply.epoch !== this.#route.address.epoch) return;
    if ("output" in reply) this.#outputs.answer(reply.call, reply.output);
    else if ("cancelled" in reply) {
      const { task, id, attempts, hasChildren } = reply.cancelled;
      this.#outputs.refuse(reply.call, new TaskCancelledError(task, id, attempts, hasChildren));
    } else if ("unsent" in reply) {
      const { task, id, reason, attempts } = reply.unsent;
      this.#outputs.refuse(reply.call, new TaskFailedError(task, id, reason, attempts, "done"));
    } else guarded("onProgress", () => this.#calls.get(reply.call)?.(reply.progress));
  };

  /** A job that fails sends no reply, so this process looks for it until `over` reports the end of the call. */
  async #watch(task: string, id: number, call: number, over: ChangeWaiter): Promise<void> {
    const { clock } = this.#host;
    for (let missing = 0; missing <= checksMax; ) {
      await over.next([], clock.now() + checkMs, 0);
      if (over.count > 0) return;
      const found = await this.#queues.find(id, { consistency: "stale" }).catch(() => undefined);
      // A reply is sent before its job leaves the queue, so it has had a second to arrive.
      if (found === null && ++missing > 1 && (await this.#answerFromHistory(id, call))) return;
      if (!found?.death) continue;
      const { reason, attempts } = found.death;
      const dead = await this.#queues.inspect(id, { consistency: "stale" }).catch(() => undefined);
      const error = new TaskFailedError(task, id, reason, attempts, "failed", dead?.cause);
      return this.#outputs.refuse(call, error);
    }
    this.#outputs.refuse(call, new TaskFailedError(task, id, lostReason, 0, "unknown"));
  }

  /** No reply comes for a job that has expired or was replaced, or whose reply was lost. */
  async #answerFromHistory(id: number, call: number): Promise<boolean> {
    const life = await this.#queues.history?.get(id, { consistency: "stale" }).catch(() => null);
    // `cancel` sends its own reply, and a job that was deleted from its queue counts as lost.
    if (life?.endedAt === undefined || life.state === "cancelled") return false;
    const error = errorOf(life);
    if (error) this.#outputs.refuse(call, error);
    // A worker of an earlier release stores no output.
    else if (life.result === undefined) return false;
    else this.#outputs.answer(call, life.result);
    return true;
  }

  /** Sends the output, or why it cannot be sent. Never throws, because that would repeat finished work. */
  async sendOutput(to: ReplyTo, output: unknown, done: Done): Promise<void> {
    const { clock } = this.#host;
    const until = clock.now() + sendMsMax;
    const send = (content: Content): Promise<void> => this.#route.send(to, content, done.task, done.id);
    for (;;)
      try {
        return await send({ output });
      } catch (error) {
        if (!isPassing(error) || clock.now() >= Math.min(until, this.#giveUpAt))
          return send({ unsent: { ...done, reason: reasonOf(error) } }).catch(() => {});
        await sleep(clock, retryMs);
      }
  }

  /** If this reply is lost, the caller notices later that its job is missing. */
  sendCancelled(to: ReplyTo, cancelled: Done): Promise<void> {
    return this.#route.send(to, { cancelled }, cancelled.task, cancelled.id);
  }

  reportsTo(to: ReplyTo, task: string): ProgressReports {
    const send = (progress: unknown): Promise<void> => this.#route.send(to, { progress }, task);
    return new ProgressReports(this.#host.clock, send);
  }

  /** Limits how long a closing process tries to send outputs. */
  limitRetries(): void {
    this.#giveUpAt = Math.min(this.#giveUpAt, this.#host.clock.now() + closingMsMax);
  }

  stop(error: () => Error): void {
    this.#closed = error;
    this.#outputs.refuseAll(error);
  }
}

/** Holds the replies for all clients, and has no consumers. Each node has a queue of its own. */
const clientRepliesQueue = "coterie.replies";

/** The name of a node's queue is this prefix and the node's id. */
const prefix = "replies.";

/** Replies are deleted after this time. */
const ttlMs = 3_600_000;
/** A client that was killed never returns. */
const clientTtlMs = 300_000;
/** Progress for a caller that has stopped must not use up the room of all queues. */
const progressTtlMs = 10_000;
/** If the clients' queue is full, older replies than this make room. */
const abandonedMs = 10_000;
const queueOptions = { ttlMs, deadLetters: null };

/** Puts a reply into its caller's queue. With an `id`, the reply is sent only once. */
export async function putReply(
  clock: Clock,
  queues: Queues,
  { queue: name, epoch, call }: ReplyTo,
  content: Content,
  options: Wait & { readonly id?: string | undefined },
): Promise<void> {
  const isForClient = name === clientRepliesQueue;
  // Any process that may add a job can write its `replyTo`.
  if (!isForClient && !name.startsWith(prefix)) throw new Error(`${name} is not a queue for replies.`);
  const { id, ...wait } = options;
  const queue = await queues.open<Reply>(name, { ...queueOptions, ...wait });
  const life = "progress" in content ? { ttlMs: progressTtlMs } : isForClient && { ttlMs: clientTtlMs };
  const put = (longer: object): Promise<unknown> =>
    queue.put({ epoch, call, ...content }, { ...options, ...life, ...longer, whenFull: "refuse" });
  try {
    await ("progress" in content ? put({}) : insist(put));
  } catch (error) {
    if (!(isForClient && error instanceof QueueFullError) || "progress" in content) throw error;
    const { messages } = await queue.list({ ...wait, limit: 1_000 });
    const abandoned = messages.filter(({ putAt }) => clock.wall() - Number(putAt) > abandonedMs);
    await queue.delete(
      abandoned.map((message) => message.id),
      wait,
    );
    throw new BusyError(error.message);
  }
}

/** The replies of a node, which consumes a queue of its own. */
export class ReplyQueue implements ReplyRoute {
  readonly address: Omit<ReplyTo, "call">;
  readonly #clock: Clock;
  readonly #queues: Queues;
  #consumer: Promise<Consumer> | undefined;
  #isListening = false;
  #isClosed = false;

  constructor(host: Host, queues: Queues) {
    this.address = { queue: prefix + host.id, epoch: host.epoch };
    this.#clock = host.clock;
    this.#queues = queues;
  }

  async listen(onReply: (reply: Reply) => void, time: Deadline): Promise<void> {
    if (this.#isListening) return;
    // All callers share the consumer, so each caller first waits for its queue with the caller's own limit.
    if (this.#consumer === undefined) await openQueue(time, this.#queues, this.address.queue, queueOptions);
    if (this.#isClosed) return;
    this.#consumer ??= this.#consume(onReply);
    await awaitQueues(time, this.#consumer);
    this.#isListening = true;
  }

  async #consume(onReply: (reply: Reply) => void): Promise<Consumer> {
    try {
      const queue = await this.#queues.open<Reply>(this.address.queue, queueOptions);
      return queue.notify(
        ownHandler(({ body }) => withoutContext(() => onReply(body))),
        { prefetch: 100 },
      );
    } catch (error) {
      // The next call tries again.
      this.#consumer = undefined;
      throw error;
    }
  }

  send(to: ReplyTo, content: Content, _task: string, id?: number): Promise<void> {
    return putReply(this.#clock, this.#queues, to, content, id === undefined ? {} : { id: `output ${id}` });
  }

  async close(time: Deadline): Promise<void> {
    this.#isClosed = true;
    const closed = this.#consumer?.then((consumer) => consumer.close(time.left));
    if (closed !== undefined) await endsWithin(this.#clock, closed, time.left);
  }
}

/** The replies of a client. It has no queue of its own, and polls its gateway while calls wait. */
export class RemoteReplies implements ReplyRoute {
  readonly #link: Link;
  #onReply: (reply: Reply) => void = () => {};
  #polling: AbortController | undefined;
  /** The next poll deletes the replies up to this message. Without one, they expire. */
  #last = 0;

  constructor(link: Link) {
    this.#link = link;
  }

  get address(): Omit<ReplyTo, "call"> {
    return { queue: clientRepliesQueue, epoch: this.#link.id };
  }

  /** The link has its id, because the caller has opened the job's queue. */
  async listen(onReply: (reply: Reply) => void): Promise<void> {
    this.#onReply = onReply;
  }

  setWaiting(isWaiting: boolean): void {
    if (isWaiting === (this.#polling !== undefined)) return;
    this.#polling?.abort();
    const polling = isWaiting ? new AbortController() : undefined;
    this.#polling = polling;
    if (polling === undefined) return;
    const release = this.#link.hold();
    void keepPolling(this.#link, {
      signal: polling.signal,
      retryMs: 500,
      poll: (options) => this.#link.call<RepliesPage>("tasks.replies", this.#last, options),
      take: ({ last, replies }) => {
        this.#last = last;
        for (const reply of replies) this.#onReply(reply);
      },
    }).finally(release);
  }

  async send(to: ReplyTo, content: Content, task: string, id?: number): Promise<void> {
    const options = { isChange: true, isPatient: true, isBackground: "progress" in content };
    await this.#link.call("tasks.reply", { to, content, task, id }, options);
  }

  async close(): Promise<void> {
    this.setWaiting(false);
  }
}

/** Replies for one client, and the number of the last one's message. */
interface RepliesPage {
  readonly replies: readonly Reply[];
  readonly last: number;
}

const page = { countMax: 1_000, bytesMax: 1_048_576 };
const sweepMs = 30_000;

/** A gateway's index of the queue that holds the replies for all clients. It reads the queue only while a client waits. */
export class ReplyIndex {
  readonly #clock: Clock;
  readonly #queues: Queues;
  readonly #turns: Turns;
  /** The numbers of each client's messages, in order. */
  readonly #numbers: Map<string, Set<number>> = new Map();
  readonly #waiting: Map<string, Set<() => void>> = new Map();
  readonly #update: () => Promise<void> = shared(() => this.#read());
  readonly #deletions: Batcher<number> = new Batcher({
    take: (ids) => ids.splice(0, page.countMax),
    // A reply that is not deleted expires.
    send: async (ids) =>
      void (await this.#queues
        .existing(clientRepliesQueue)
        .delete(ids)
        .catch(() => {})),
  });
  #unwatch: Cancel | undefined;
  #lastId = 0;
  #sweepsAt = 0;

  constructor(clock: Clock, queues: Queues) {
    this.#clock = clock;
    this.#queues = queues;
    this.#turns = new Turns(clock, 500);
  }

  /** Deletes the replies that the client has received. */
  acknowledge(client: string, last: number): void {
    for (const id of this.#numbers.get(client) ?? []) {
      if (id > last) return;
      this.#forget(client, id);
      this.#deletions.add(id);
    }
  }

  /** Waits for the client's replies after the message `after`. Returns none if the signal is aborted. */
  async next(client: string, after: number, signal: AbortSignal): Promise<RepliesPage> {
    let changed = Promise.withResolvers<void>();
    const wake = (): void => changed.resolve();
    const waiting = this.#waiting.get(client) ?? new Set();
    this.#waiting.set(client, waiting.add(wake));
    this.#unwatch ??= this.#queues.onChange(() => void withoutContext(this.#update).catch(() => {}));
    signal.addEventListener("abort", wake);
    try {
      await this.#update();
      this.acknowledge(client, after);
      for (; ; changed = Promise.withResolvers()) {
        const found = await this.#pageOf(client, after);
        if (found.replies.length > 0 || signal.aborted) return found;
        await changed.promise;
      }
    } finally {
      signal.removeEventListener("abort", wake);
      if (waiting.delete(wake) && waiting.size === 0) this.#waiting.delete(client);
      if (this.#waiting.size === 0) {
        this.#unwatch?.();
        this.#unwatch = undefined;
      }
    }
  }

  async #pageOf(client: string, after: number): Promise<RepliesPage> {
    const replies: Reply[] = [];
    let [last, bytes] = [after, 0];
    for (const id of this.#numbers.get(client) ?? []) {
      if (replies.length === page.countMax || bytes > page.bytesMax) break;
      const message = id > after ? await this.#queues.inspect(id, stale) : undefined;
      if (message === null) this.#forget(client, id);
      if (!message) continue;
      replies.push(message.body as Reply);
      [last, bytes] = [id, bytes + message.bytes];
    }
    return { replies, last };
  }

  async #read(): Promise<void> {
    const queue = this.#queues.existing<Partial<Reply> | null>(clientRepliesQueue);
    const clients = new Set<string>();
    for await (const { id, body } of messagesAfter(queue, this.#lastId, this.#turns)) {
      const client = body?.epoch;
      this.#lastId = id;
      if (typeof client !== "string") continue;
      this.#numbers.set(client, (this.#numbers.get(client) ?? new Set<number>()).add(id));
      clients.add(client);
    }
    for (const client of clients) for (const wake of this.#waiting.get(client) ?? []) wake();
    if (this.#clock.now() >= this.#sweepsAt) void this.#sweep().catch(() => {});
  }

  /** Forgets the replies that have expired, or that other gateways have deleted. */
  async #sweep(): Promise<void> {
    this.#sweepsAt = this.#clock.now() + sweepMs;
    for (const [client, ids] of [...this.#numbers])
      for (const id of [...ids]) {
        await this.#turns.take();
        if ((await this.#queues.find(id, stale)) === null) this.#forget(client, id);
      }
  }

  #forget(client: string, id: number): void {
    const ids = this.#numbers.get(client);
    if (ids?.delete(id) && ids.size === 0) this.#numbers.delete(client);
  }
}
