import { type Collections, pagesOf, type Sorted, type Steps } from "./collections.ts";
import { ExpiringIds } from "./ids/expiring-ids.ts";
import { type IdsGroup, RememberedIds } from "./ids/remembered-ids.ts";
import { hasKeyLimits, KeyLimits, keyRateWindowOf, keyTurnOrder } from "./keys/key-limits.ts";
import {
  byTurn,
  edgeOfKey,
  holdsKey,
  type Keyed,
  keyOrder,
  type Message,
  type Order,
  type Place,
  placeOf,
  sizeOf,
  turnOrder,
} from "./message.ts";
import { Rate } from "./rate-limits/rate.ts";
import { Suspects } from "./retries/suspects.ts";
import type { Consumer, Session } from "./session.ts";
import { type Override, type QueueSettings, unlimited } from "./settings/settings.ts";
import { type Tree, tree } from "./tree.ts";

type Memory = readonly [RememberedIds, forMs: number];

/** Totals since the queue was created. */
export interface Totals {
  put: number;
  acknowledged: number;
  refused: number;
  expired: number;
  died: number;
}

export function newPlaces(collections: Collections, queue: string): Record<Place, Sorted<Message>> {
  const index = (place: Place, order = turnOrder): Sorted<Message> =>
    collections.index(`${place} ${queue}`, order);
  return {
    ready: index("ready"),
    suspect: index("suspect"),
    delayed: index("delayed"),
    behind: index("behind", keyOrder),
    parent: index("parent"),
    held: index("held"),
  };
}

/** All messages age at the same speed, so their order does not change with time. */
function agedOrder(ageingMs: number, ageingSince: number): Order {
  const rank = ({ agesFrom, priority }: Message): number => (agesFrom || ageingSince) - priority * ageingMs;
  return {
    compare: (a, b) => rank(a) - rank(b) || byTurn(a, b),
    fieldsOf: (message) => [rank(message), ...turnOrder.fieldsOf(message)],
  };
}

/** A queue. There is one sorted tree of messages for each `Place`, and one of consumers. So a delivery takes O(log n). */
export class Queue {
  readonly name: string;
  readonly #collections: Collections;
  #settings!: QueueSettings;
  readonly places: Readonly<Record<Place, Sorted<Message>>>;
  /** In a queue with ageing or with limits for keys, the ready messages in the order of delivery. */
  #line: Sorted<Message> | undefined;
  readonly suspects: Suspects = new Suspects();
  readonly rate: Rate = new Rate();
  /** The number of the message with each `putId`. */
  readonly #putIds: Sorted<string, number>;
  /** The ids of all messages, oldest first. `State` updates them, because they do not change with a message's place. */
  readonly numbers: Sorted<number>;
  /** The same for the messages that have a key, sorted by key first. */
  readonly keyed: Sorted<Keyed>;
  /** Consumers that can get a message. The consumer that has waited longest comes first. */
  readonly takers: Tree<Consumer> = tree((a, b) => a.turn - b.turn);
  /** Keys with a message that is ready, delayed or held. Later messages with the same key wait for that message. */
  readonly keys: Sorted<string, number>;
  /** Those of them whose message has a `keyPriority`. So an ordinary put need not read the first message of its key. */
  readonly prioritizedKeys: Sorted<string, number>;
  readonly ids: RememberedIds;
  readonly #group: IdsGroup;
  /** Most queues never need them. */
  ownIds: ExpiringIds | undefined;
  readonly keyLimits: KeyLimits;
  /** Before version 5: the only session that tries the suspects; 0: none. */
  judge = 0;
  /** Whether deliveries are suspended. */
  isPaused = false;
  /** Since version 11: the options that were set by hand, if the queue has a definition. */
  overrides: Readonly<Record<string, Override>> = {};
  /** Since version 11: the log time at which the settings are compared with the running workers again; 0: they agree. */
  reviewAt = 0;
  consumers = 0;
  /** The number of consumers of each session that has any. The order may differ after restoring a snapshot. */
  readonly sessions: Map<Session, number> = new Map();
  bytes = 0;
  totals: Totals = { put: 0, acknowledged: 0, refused: 0, expired: 0, died: 0 };

  constructor(name: string, settings: QueueSettings, group: IdsGroup) {
    const { collections } = group;
    this.name = name;
    this.#group = group;
    this.#collections = collections;
    this.places = newPlaces(collections, name);
    this.#putIds = collections.names(`putIds ${name}`);
    this.numbers = collections.numbers(`numbers ${name}`);
    this.keyed = collections.keyed(`keyed ${name}`);
    this.keys = collections.names(`keys ${name}`);
    this.prioritizedKeys = collections.names(`prioritizedKeys ${name}`);
    this.ids = new RememberedIds(name, group);
    this.keyLimits = new KeyLimits(name, group);
    this.settings = settings;
  }

  get settings(): QueueSettings {
    return this.#settings;
  }

  set settings(settings: QueueSettings) {
    const { ageingMs = unlimited.ageingMs, ageingSince = 0 } = settings;
    const before: QueueSettings | undefined = this.#settings;
    this.#settings = settings;
    const isSame =
      settings.ageingMs === before?.ageingMs &&
      hasKeyLimits(settings) === (before !== undefined && hasKeyLimits(before));
    if (isSame) return;
    this.#line?.clear();
    const order = this.ages
      ? agedOrder(ageingMs, ageingSince)
      : hasKeyLimits(settings)
        ? keyTurnOrder
        : undefined;
    this.#line = order && this.#collections.index(`aged ${this.name}`, order);
  }

  /** What the queue remembers in generations, each with the time for which it does. */
  get memories(): Readonly<Record<"ids" | "deliveries", Memory>> {
    return {
      ids: [this.ids, this.#settings.rememberMs],
      deliveries: [this.keyLimits.deliveries, keyRateWindowOf(this.#settings)],
    };
  }

  /** Must be called after a change of the settings, before any message changes. */
  *sortLine(): Steps {
    if (this.#line === undefined || this.#line.size > 0) return;
    for (const page of pagesOf(this.places.ready))
      for (const message of page) {
        this.#line.set(message, undefined);
        this.#collections.makeRoom();
        yield;
      }
  }

  get ages(): boolean {
    return Number.isFinite(this.#settings.ageingMs);
  }

  /** The ready message that is delivered next. */
  get next(): Message | undefined {
    const first = (this.#line ?? this.places.ready).minKey();
    if (first?.key !== "" || this.#line === undefined || this.ages) return first;
    // The messages without a key get one turn together.
    const [keyed] = this.#line.keys({ ...first, key: "first", keyTurn: 0, id: 0 });
    return keyed?.priority === first.priority && keyed.keyTurn < this.keyLimits.keylessTurn ? keyed : first;
  }

  /** Whether another message with this key must wait. */
  isBusy(key: string): boolean {
    return this.keys.has(key) || !this.keyLimits.hasRoom(key, this.#settings);
  }

  /** The log time from which the limits allow a delivery. Infinite while consumers hold `concurrencyMax` messages. */
  get opensAt(): number {
    const { concurrencyMax = unlimited.concurrencyMax } = this.#settings;
    if (this.places.held.size >= concurrencyMax) return Number.POSITIVE_INFINITY;
    return this.rate.opensAt(this.#settings);
  }

  /** Must be called when a consumer is added or removed. */
  countConsumer(session: Session, change: 1 | -1): void {
    this.consumers += change;
    const count = (this.sessions.get(session) ?? 0) + change;
    if (count > 0) this.sessions.set(session, count);
    else this.sessions.delete(session);
  }

  /** The number of the message that was put with this id; undefined if the id is unknown. */
  numberOf(id: string | undefined): number | undefined {
    if (id === undefined) return undefined;
    if (!this.#group.isVersion10) return this.holderOf(id) ?? this.ids.get(id);
    const holder = this.holderOf(id);
    if (holder !== undefined) return holder;
    // After a replacement, both may know the id.
    const usual = this.ids.getWithin(id, this.#settings.rememberMs) ?? 0;
    return Math.max(usual, this.ownIds?.get(id) ?? 0) || undefined;
  }

  /** The number of the queued message that holds this id. */
  holderOf(id: string): number | undefined {
    return this.#putIds.get(id);
  }

  /** Remembers the id of a put beyond the end of its message. `wantedMs` is the put's own `rememberMs`. */
  remember(id: string, number: number, wantedMs: number | undefined, shape: string | undefined): void {
    const { time, isVersion10 } = this.#group;
    const { rememberMs } = this.#settings;
    if (isVersion10 && (wantedMs ?? rememberMs) === 0) return;
    if (isVersion10 && wantedMs !== undefined) this.openOwnIds().add(id, number, wantedMs, shape);
    else this.ids.add(id, number, time, rememberMs, shape);
  }

  openOwnIds(): ExpiringIds {
    this.ownIds ??= new ExpiringIds(this.name, this.#group);
    return this.ownIds;
  }

  /** Must be called when a message comes to this queue, or gets another key. */
  list(message: Message): void {
    const { key } = message.onward ?? message;
    this.numbers.set(message.id, undefined);
    if (key !== "") this.keyed.set({ key, id: message.id }, undefined);
  }

  /** Must be called when a message goes to another queue, or is deleted. */
  unlist(message: Message): void {
    const { key } = message.onward ?? message;
    this.numbers.delete(message.id);
    if (key !== "") this.keyed.delete({ key, id: message.id });
  }

  enter(message: Message): void {
    const place = placeOf(message);
    this.places[place].set(message, undefined);
    if (place === "ready") this.#line?.set(message, undefined);
    if (place === "suspect") this.suspects.add(message);
    if (place === "held") this.keyLimits.countHeld(message, 1);
    if (message.putId !== "") this.#putIds.set(message.putId, message.id);
    this.bytes += sizeOf(message);
    if (holdsKey(message)) this.keys.set(message.key, message.id);
    if (message.keyPriority !== 0 && holdsKey(message)) this.prioritizedKeys.set(message.key, message.id);
  }

  leave(message: Message): void {
    const place = placeOf(message);
    this.places[place].delete(message);
    if (place === "ready") this.#line?.delete(message);
    if (place === "suspect") this.suspects.delete(message);
    if (place === "held") this.keyLimits.countHeld(message, -1);
    if (message.putId !== "") this.#putIds.delete(message.putId);
    this.bytes -= sizeOf(message);
    if (holdsKey(message)) this.keys.delete(message.key);
    if (message.keyPriority !== 0 && holdsKey(message)) this.prioritizedKeys.delete(message.key);
  }

  /** The next waiting message with this key. */
  nextOf(key: string): Message | undefined {
    const [next] = this.places.behind.keys(edgeOfKey(key, "start"));
    return next?.key === key ? next : undefined;
  }

  /** Messages that no consumer holds, at most `count`, in the order of delivery. */
  waiting(count: number): Message[] {
    return [...this.eachWaiting(count)];
  }

  /** Like `waiting`, but the bodies need not fit into memory together. */
  *waitingIds(count: number, isWanted: (message: Message) => boolean = () => true): Steps<number[]> {
    const ids: number[] = [];
    for (const message of this.eachWaiting(Number.POSITIVE_INFINITY)) {
      if (isWanted(message) && ids.push(message.id) === count) break;
      yield;
    }
    return ids;
  }

  /** Like `waiting`, but reads each message only when it is needed. */
  *eachWaiting(count: number): Iterable<Message> {
    let left = count;
    for (const place of ["suspect", "ready", "delayed", "behind", "parent"] as const)
      for (const message of this.places[place].keys()) {
        if (left-- === 0) return;
        yield message;
      }
  }

  /** Must be called when the queue is removed. */
  clear(): void {
    for (const [ids] of Object.values(this.memories))
      for (const generation of ids.generations) ids.discard(generation);
    this.ownIds?.clear();
    // Version 0 of `purge` and `move` can leave entries behind.
    for (const left of [...Object.values(this.places), this.#line, this.#putIds, this.keys]) left?.clear();
    for (const left of [this.numbers, this.keyed, this.prioritizedKeys]) left.clear();
  }
}
