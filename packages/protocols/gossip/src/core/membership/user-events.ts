import { isNodeId, type NodeId, utf8Length } from "@coterie/host";
import type { UserEvent } from "../../gen/membership.ts";
import { BroadcastQueue } from "./broadcast-queue.ts";
import { isBelievable } from "./incarnation.ts";

/** Maximum size of an event's name and payload together. */
export const eventBytesMax = 512;
const queueMax = 4_096;
/** Maximum number of origins whose event numbers are kept. */
const originsMax = 20_000;
/** How many out-of-order events of one origin can still be told apart from duplicates. */
const windowSize = 256;
export const queryTimeoutMsMax = 600_000;

/** Event numbers received from one origin. */
interface Heard {
  greatest: number;
  /** Sequence numbers of recent events, to detect duplicates. Numbers far below `greatest` are dropped. */
  readonly numbers: Set<number>;
}

/** Application events, gossiped like membership changes. Each member delivers an event at most once. */
export class UserEvents {
  readonly queue: BroadcastQueue<UserEvent> = new BroadcastQueue(queueMax);
  readonly #heard = new Map<string, Heard>();
  readonly #own: NodeId;
  #number: number;
  readonly counts = { events_received_total: 0, events_repeated_total: 0, events_refused_total: 0 };

  /** `first` is the number of this node's first event. It must be far from the numbers of earlier processes. */
  constructor(own: NodeId, first: number) {
    this.#own = own;
    this.#number = first;
  }

  /** Creates and queues an event of this node. */
  publish(name: string, payload: Uint8Array, queryTimeoutMs: number): UserEvent {
    const event = { origin: this.#own, number: ++this.#number, name, payload, queryTimeoutMs };
    this.#isNew(event);
    this.#enqueue(event);
    return event;
  }

  /** Returns whether to deliver the event, that is, whether it is valid and new. Such an event is also gossiped. */
  receive(event: UserEvent): boolean {
    const { name, payload, queryTimeoutMs, origin, number } = event;
    const isEvent =
      name.length > 0 &&
      utf8Length(name) + payload.length <= eventBytesMax &&
      queryTimeoutMs <= queryTimeoutMsMax &&
      isNodeId(origin) &&
      isBelievable(number, this.#heard.get(keyOf(event))?.greatest ?? 0);
    if (!isEvent) {
      this.counts.events_refused_total++;
      return false;
    }
    if (origin === this.#own || !this.#isNew(event)) {
      this.counts.events_repeated_total++;
      return false;
    }
    this.counts.events_received_total++;
    this.#enqueue(event);
    return true;
  }

  /** Returns false for duplicates, and for numbers so far below the greatest one that they are no longer tracked. */
  #isNew(event: UserEvent): boolean {
    const { number } = event;
    let heard = this.#heard.get(keyOf(event));
    if (heard === undefined) {
      heard = { greatest: number, numbers: new Set() };
      this.#heard.set(keyOf(event), heard);
      const [oldest] = this.#heard.keys();
      if (this.#heard.size > originsMax && oldest !== undefined) this.#heard.delete(oldest);
    }
    if (heard.numbers.has(number) || number <= heard.greatest - windowSize) return false;
    heard.numbers.add(number);
    heard.greatest = Math.max(heard.greatest, number);
    if (heard.numbers.size > 2 * windowSize)
      for (const one of heard.numbers) if (one <= heard.greatest - windowSize) heard.numbers.delete(one);
    return true;
  }

  #enqueue(event: UserEvent): void {
    const bytes = event.origin.length + utf8Length(event.name) + event.payload.length + 30;
    this.queue.add(`${event.origin}/${event.number}`, event, bytes);
  }
}

/** Each range of numbers has its own window, because a node with an empty disk may begin below its earlier numbers. */
function keyOf({ origin, number }: UserEvent): string {
  return `${origin}/${Math.floor(number / 2 ** 16)}`;
}
