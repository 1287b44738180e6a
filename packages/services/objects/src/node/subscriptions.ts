import { BusyError, StoppedError, TimeoutError, withoutContext } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { type Entry, historyId, type Keys } from "@coterie/store";
import { isClient } from "../core/addresses.ts";
import { decodeBroadcast } from "../core/audience.ts";
import { dataPrefix, type KeyRange, numberOf, type ObjectKeys, recordKeyOf } from "../core/keys.ts";
import { isCurrentKey, type PositionOptions, restoredRevisionMin } from "../core/positions.ts";
import { decodeRecord, hasState, noRecord } from "../core/storage/record.ts";
import type { Broadcast, SubscribeOptions, Subscription } from "../definition.ts";
import { BroadcastsLostError, ObjectOptionError } from "../errors.ts";
import type { Parts } from "./parts.ts";

/** A subscriber that is further behind reads from the store instead. */
const bufferMax = 32;
const retryMs = 200;

/**
 * Passes new broadcasts to the subscriptions of this process. On a node, one watch serves all of them. A client watches each
 * object, so that it hears nothing of the others. A watch runs only while it has subscriptions.
 */
export class Subscriptions {
  readonly #parts: Parts;
  readonly #byObject: Map<string, Set<Subscriber>> = new Map();
  /** By the key of the object's record, or by the empty text for all objects. */
  readonly #watches: Map<string, { readonly ending: AbortController; users: number }> = new Map();
  size = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  subscribe(keys: ObjectKeys, options: SubscribeOptions): Subscription {
    if (this.#parts.stopped.aborted) throw new StoppedError("The objects of this node were closed.");
    options.signal?.throwIfAborted();
    const unwatch = this.#startWatch(isClient(this.#parts.wiring.address) ? keys.record : "");
    const subscribers = this.#byObject.get(keys.record) ?? new Set();
    const subscriber: Subscriber = new Subscriber(this.#parts, keys, options, () => {
      subscribers.delete(subscriber);
      if (subscribers.size === 0) this.#byObject.delete(keys.record);
      this.size--;
      unwatch();
    });
    this.#byObject.set(keys.record, subscribers.add(subscriber));
    this.size++;
    return subscriber;
  }

  #startWatch(record: string): Cancel {
    const watch = this.#watches.get(record) ?? { ending: new AbortController(), users: 0 };
    const release = this.#parts.wiring.hold();
    this.#watches.set(record, watch);
    if (watch.users++ === 0) void withoutContext(() => this.#watch(record, watch.ending.signal));
    return () => {
      release();
      if (--watch.users > 0) return;
      this.#watches.delete(record);
      watch.ending.abort();
    };
  }

  async #watch(watched: string, signal: AbortSignal): Promise<void> {
    const { host, store, options } = this.#parts;
    // An object's broadcasts directly follow its record.
    const keys: Keys = watched
      ? { from: watched, to: `${watched}c` }
      : { prefix: dataPrefix(options.prefix) };
    for (let isFirst = true; !signal.aborted; isFirst = false) {
      try {
        const changes = store.watch(keys, { signal });
        if (!isFirst)
          for (const subscriber of watched ? (this.#byObject.get(watched) ?? []) : this.#all())
            subscriber.onGap();
        for await (const { key, entry, previous } of changes) {
          const record = recordKeyOf(key);
          for (const subscriber of this.#byObject.get(record) ?? [])
            if (entry !== null && key[record.length] === "b")
              subscriber.offer(numberOf(key), entry.value, entry.revision);
            else if (entry === null && key === record && !hasState(previous!.value))
              subscriber.onRemoved(previous!);
        }
      } catch (error) {
        if (error instanceof StoppedError) return this.close(error);
        await new ChangeWaiter(host.clock).next([signal], host.clock.now() + retryMs);
      }
    }
  }

  #all(): Subscriber[] {
    return [...this.#byObject.values()].flatMap((subscribers) => [...subscribers]);
  }

  close(reason: Error): void {
    for (const subscriber of this.#all()) subscriber.end({ reason });
  }
}

class Subscriber implements Subscription {
  readonly ready: Promise<number>;
  readonly #parts: Parts;
  readonly #keys: ObjectKeys;
  readonly #changes: ChangeWaiter;
  readonly #ended: AbortController = new AbortController();
  readonly #release: () => void;
  readonly #buffer: (readonly [sequence: number, message: string])[] = [];
  /** The sequence number of the last broadcast in the buffer, or before it. */
  #position: number | undefined;
  /** Whether the store may have broadcasts after `#position` that the watch will not offer. */
  #isBehind = true;
  #isReading = false;
  /** The revision of the latest reading, which has covered all earlier offers. */
  #revision = 0;
  #failure: { readonly reason: unknown } | undefined;
  #last: Promise<unknown>;
  /** The caller's position, until it is known to belong to the current history. */
  #unchecked: { readonly after: number; readonly history: string | undefined } | undefined;

  constructor(parts: Parts, keys: ObjectKeys, options: PositionOptions, onEnd: () => void) {
    const { after, history, signal } = options;
    // The cursors of a run's stream have their own marks.
    const isCurrent =
      options[isCurrentKey] || (history === undefined && parts.types.get(keys.type)?.workflow);
    if (after !== undefined && !isCurrent) this.#unchecked = { after, history };
    this.#parts = parts;
    this.#keys = keys;
    this.#changes = new ChangeWaiter(parts.host.clock);
    this.#position = after;
    const onAbort = (): void => this.end({ reason: signal!.reason });
    signal?.addEventListener("abort", onAbort, { once: true });
    this.#release = () => {
      signal?.removeEventListener("abort", onAbort);
      onEnd();
    };
    this.ready = this.#read().then(() => {
      if (this.#ended.signal.aborted)
        throw this.#failure?.reason ?? new StoppedError("The subscription has ended.");
      return after ?? this.#position!;
    });
    this.#last = this.ready.catch(() => {});
  }

  offer(sequence: number, message: string, revision: number): void {
    if (revision <= this.#revision) return;
    if (this.#isReading || sequence - 1 !== this.#position || this.#buffer.length >= bufferMax)
      return this.onGap();
    this.#position = sequence;
    this.#buffer.push([sequence, message]);
    this.#changes.onChange();
  }

  /** The record of a deleted object has left the store. A subscriber that has all broadcasts waits for a new object's first. */
  onRemoved({ value, revision }: Entry): void {
    const { base, b } = decodeRecord(value);
    if (this.#position === undefined || revision < this.#revision) return;
    if ((this.#position || base) < b[2]) this.end({ reason: new BroadcastsLostError(this.#position) });
    else this.#position = 0;
  }

  onGap(): void {
    this.#isBehind = true;
    this.#changes.onChange();
  }

  /** Fills the buffer from the store, and waits while the store has no majority. Ends the subscription after any other error. */
  async #read(): Promise<void> {
    const { host } = this.#parts;
    const { signal } = this.#ended;
    this.#isReading = true;
    while (!signal.aborted) {
      this.#isBehind = false;
      try {
        const from = this.#position;
        const range = this.#keys.entries(
          "b",
          (from ?? 0) + 1,
          from === undefined ? 1 : Number.MAX_SAFE_INTEGER - 1,
        );
        const [entry, entries] = await this.#recordWith(range, signal);
        if (this.#unchecked) await this.#checkHistory(entry, signal);
        const { base, b } = entry ? decodeRecord(entry.value) : noRecord;
        const [, first, last] = b;
        // Position 0 is before the object's first broadcast, whatever number that has.
        const after = from === undefined ? last : from || base;
        const lacksNext = after < last && numberOf(entries[0]?.key ?? "") !== after + 1;
        if (after > last || after + 1 < first || lacksNext) throw new BroadcastsLostError(from!);
        const unread = from === undefined ? [] : entries;
        for (const { key, value } of unread) this.#buffer.push([numberOf(key), value]);
        this.#position = last === base ? 0 : after + unread.length;
        this.#isBehind ||= after + unread.length < last;
        this.#revision = entry?.revision ?? 0;
        break;
      } catch (reason) {
        if (reason instanceof TimeoutError || reason instanceof BusyError)
          await new ChangeWaiter(host.clock).next([signal], host.clock.now() + retryMs);
        else this.end({ reason });
      }
    }
    this.#isReading = false;
  }

  /** Throws `BroadcastsLostError`, `ObjectOptionError` and the store's errors. */
  async #checkHistory(record: Entry | null, signal: AbortSignal): Promise<void> {
    const { host, store, options } = this.#parts;
    const { after, history } = this.#unchecked!;
    if (history !== undefined) {
      if (history !== (await historyId({ host, store, prefix: options.prefix }, { signal })))
        throw new BroadcastsLostError(after);
    } else if (after > 0 && record !== null && record.revision > restoredRevisionMin)
      throw new ObjectOptionError(
        `This cluster was restored or recovered, so the number ${after} may name a lost broadcast of ${this.#keys.type}/${this.#keys.name}. Pass the history that you have saved with it. Without one, read the object again, and pass history: await historyId(objects).`,
      );
    this.#unchecked = undefined;
  }

  /** Reads the record, and the first of its broadcasts in a range. With shards, some may have been deleted in between. */
  async #recordWith(range: KeyRange, signal: AbortSignal): Promise<[Entry | null, Entry[]]> {
    const { store, isSharded } = this.#parts;
    const { record } = this.#keys;
    if (!isSharded) {
      const { results } = await store.txn({ do: [{ get: record }, { range, limit: bufferMax }] }, { signal });
      return results as [Entry | null, Entry[]];
    }
    // A transaction would migrate the whole range to one shard, and the range may be too large for that.
    const entry = await store.get(record, { signal });
    const { entries } = await store.range(range, { limit: bufferMax, signal });
    return [entry, entries.filter(({ revision }) => revision <= (entry?.revision ?? 0))];
  }

  next(): Promise<IteratorResult<Broadcast, undefined>> {
    const next = this.#last.then(() => this.#next());
    this.#last = next.catch(() => {});
    return next;
  }

  async #next(): Promise<IteratorResult<Broadcast, undefined>> {
    while (!this.#ended.signal.aborted) {
      const first = this.#buffer.shift();
      if (first) return { done: false, value: decodeBroadcast(...first) };
      await (this.#isBehind ? this.#read() : this.#changes.next());
    }
    if (this.#failure) throw this.#failure.reason;
    return { done: true, value: undefined };
  }

  end(failure?: { readonly reason: unknown }): void {
    if (this.#ended.signal.aborted) return;
    this.#failure = failure;
    this.#ended.abort();
    this.#release();
    this.#changes.onChange();
  }

  async return(): Promise<IteratorResult<Broadcast, undefined>> {
    this.end();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.end();
  }
}
