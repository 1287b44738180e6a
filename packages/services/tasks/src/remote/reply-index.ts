import { type Cancel, type Clock, withoutContext } from "@coterie/host";
import type { Queues } from "@coterie/queue";
import { Batcher } from "@coterie/service-blocks/internal";
import { messagesAfter, stale } from "../queue-tail.ts";
import type { Reply } from "../replies.ts";
import { clientRepliesQueue } from "../reply-queues.ts";
import { shared, Turns } from "../turns.ts";

/** Replies for one client, and the number of the last one's message. */
export interface RepliesPage {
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
