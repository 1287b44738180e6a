import {
  BusyError,
  type Clock,
  type Deadline,
  endsWithin,
  type Host,
  type Wait,
  withoutContext,
} from "@coterie/host";
import { ownHandler } from "@coterie/host/internal";
import { type Consumer, QueueFullError, type Queues } from "@coterie/queue";
import { insist } from "@coterie/service-blocks/internal";
import type { DirectOutputs } from "./direct-outputs.ts";
import { awaitQueues, openQueue } from "./open-queue.ts";
import type { Content, Reply, ReplyRoute, ReplyTo, TakeOutput } from "./replies.ts";

/** Holds the replies for all clients, and has no consumers. Each node has a queue of its own. */
export const clientRepliesQueue = "coterie.replies";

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
  // Any process that may add a task can write its `replyTo`.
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
  readonly #direct: DirectOutputs | undefined;
  #consumer: Promise<Consumer> | undefined;
  #isListening = false;
  #isClosed = false;

  constructor(host: Host, queues: Queues, direct?: DirectOutputs) {
    this.address = { queue: prefix + host.id, epoch: host.epoch };
    this.#clock = host.clock;
    this.#queues = queues;
    this.#direct = direct;
  }

  async listen(onReply: (reply: Reply) => void, time: Deadline, take: TakeOutput): Promise<void> {
    if (this.#isListening) return;
    this.#direct?.listen(take);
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

  async offer(to: ReplyTo, output: Uint8Array): Promise<boolean> {
    const { queue } = to;
    // Any process that may add a task can write its `replyTo`.
    if (typeof queue !== "string" || !queue.startsWith(prefix) || queue === this.address.queue) return false;
    return this.#direct?.offer(queue.slice(prefix.length), to, output) ?? false;
  }

  send(to: ReplyTo, content: Content, _task: string, id?: number): Promise<void> {
    return putReply(this.#clock, this.#queues, to, content, id === undefined ? {} : { id: `output ${id}` });
  }

  async close(time: Deadline): Promise<void> {
    this.#isClosed = true;
    this.#direct?.[Symbol.dispose]();
    const closed = this.#consumer?.then((consumer) => consumer.close(time.left));
    if (closed !== undefined) await endsWithin(this.#clock, closed, time.left);
  }
}
