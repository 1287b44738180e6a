import type { Clock, Wait } from "@coterie/ports";
import type { Counts, Queue, Queues } from "@coterie/queue";
import { ignoreMissing, messagesAfter, stale } from "../../queues/queue-tail.ts";
import { shared, Turns } from "../../turns.ts";

/** A record, and the number of its message. */
export interface Entry<Body> {
  readonly id: number;
  readonly body: Body;
  /** When this process has first read the record, on its monotonic clock. */
  readonly readAt: number;
}

export interface RecordQueueOptions<Body> {
  readonly name: string;
  /** Undefined for a message that is not a known record. */
  readonly keyOf: (body: Body) => string | undefined;
  /** Returns what the copy keeps of a known record. Default: the record. */
  readonly compact?: (body: Body) => Body;
  /** Called when a record has appeared or disappeared. */
  readonly onChange?: (body: Body) => void;
}

const deleteMax = 1_000;

/** A copy of the records in a queue that has no consumers. An update reads only the new records. */
export class RecordQueue<Body> {
  readonly #clock: Clock;
  readonly #queues: Queues;
  readonly #options: RecordQueueOptions<Body>;
  readonly #turns: Turns;
  /** The key of each message. */
  readonly #keys: Map<number, string | undefined> = new Map();
  readonly #entries: Map<string, Entry<Body>[]> = new Map();
  /** Messages that are followed by another message with their key. */
  readonly #replaced: Set<number> = new Set();
  #lastId = 0;
  /** Brings the copy up to date with this node's copy of the queues. */
  readonly update: () => Promise<void> = shared(() => this.#update());
  /** Brings the copy up to date with all writes that were confirmed before the call. */
  readonly catchUp: () => Promise<void> = shared(async () => {
    await this.#queues.log.barrier();
    await this.update();
  });

  constructor(clock: Clock, queues: Queues, options: RecordQueueOptions<Body>) {
    this.#clock = clock;
    this.#queues = queues;
    this.#options = options;
    this.#turns = new Turns(clock, 500);
  }

  /** The records with this key, oldest first. */
  entriesOf(key: string): readonly Entry<Body>[] {
    return this.#entries.get(key) ?? [];
  }

  /** The records of each key. */
  get all(): Iterable<readonly Entry<Body>[]> {
    return this.#entries.values();
  }

  /** The records that are not the latest of their keys. */
  get replaced(): ReadonlySet<number> {
    return this.#replaced;
  }

  /** Creates the queue, if necessary. */
  open(wait: Wait = {}): Promise<Queue<Body>> {
    return this.#queues.open<Body>(this.#options.name, { deadLetters: null, ...wait });
  }

  async delete(ids: readonly number[], wait: Wait = {}): Promise<void> {
    for (let i = 0; i < ids.length; i += deleteMax) {
      const some = ids.slice(i, i + deleteMax);
      await this.#queues.existing(this.#options.name).delete(some, wait);
      for (const id of some) this.#forget(id);
    }
  }

  async #update(): Promise<void> {
    const queue = this.#queues.existing<Body>(this.#options.name);
    const countsOf = async (): Promise<Partial<Counts>> =>
      (await queue.counts(stale).catch(ignoreMissing)) ?? {};
    let counts = await countsOf();
    // The count fits the copy only if no record was put while the copy was read.
    for (let put: number | undefined = -1; put !== counts.put; counts = await countsOf()) {
      put = counts.put;
      for await (const { id, body } of messagesAfter(queue, this.#lastId, this.#turns)) this.#add(id, body);
    }
    const count = (counts.ready ?? 0) + (counts.waiting ?? 0) + (counts.held ?? 0);
    // Only the count shows that messages were deleted. Most often, they are the replaced ones.
    for (const ids of [this.#replaced, this.#keys])
      for (const id of ids.keys()) {
        if (this.#keys.size <= count) return;
        await this.#turns.take();
        if ((await this.#queues.find(id, stale))?.queue !== queue.name) this.#forget(id);
      }
  }

  #add(id: number, read: Body): void {
    const key = typeof read === "object" && read !== null ? this.#options.keyOf(read) : undefined;
    this.#lastId = id;
    this.#keys.set(id, key);
    if (key === undefined) return;
    const body = this.#options.compact?.(read) ?? read;
    const entry = { id, body, readAt: this.#clock.now() };
    const entries = this.#entries.get(key);
    if (entries) this.#replaced.add(entries.at(-1)!.id);
    // `push` would give each new array room for 17 entries.
    if (entries) entries.push(entry);
    else this.#entries.set(key, [entry]);
    this.#options.onChange?.(body);
  }

  #forget(id: number): void {
    const key = this.#keys.get(id);
    this.#keys.delete(id);
    this.#replaced.delete(id);
    if (key === undefined) return;
    const entries = this.#entries.get(key)!;
    const [entry] = entries.splice(
      entries.findIndex((one) => one.id === id),
      1,
    );
    if (entries.length === 0) this.#entries.delete(key);
    else this.#replaced.delete(entries.at(-1)!.id);
    this.#options.onChange?.(entry!.body);
  }
}
