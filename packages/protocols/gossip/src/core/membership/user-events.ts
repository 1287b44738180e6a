import { deleteOldest } from "@coterie/node-kit";
import { isNodeId, type NodeId, utf8Length } from "@coterie/ports";
import type { UserEvent } from "../../gen/membership.ts";
import { BroadcastQueue } from "./broadcast-queue.ts";
import { isBelievable } from "./incarnation.ts";
import { SeenNumbers } from "./seen-numbers.ts";

/** Maximum size of an event's name and payload together. */
export const eventBytesMax = 512;
/** Maximum number of events that a member holds for gossip. */
const queueMax = 65_536;
/** The limits of a member's share of that queue. */
const shareMin = 256;
const shareMax = 4_096;
/** Maximum number of origins whose event numbers are kept. */
const originsMax = 20_000;
export const queryTimeoutMsMax = 600_000;

/** Application events, gossiped like membership changes. Each member delivers an event at most once. */
export class UserEvents {
  readonly queue: BroadcastQueue<UserEvent> = new BroadcastQueue(queueMax);
  /** Each event also goes once to the next member on the circle of id hashes, which reaches members that chance has skipped. */
  readonly forSuccessor: BroadcastQueue<UserEvent> = new BroadcastQueue(queueMax);
  readonly #heard = new Map<string, SeenNumbers>();
  readonly #own: NodeId;
  #number: number;
  readonly counts = { events_received_total: 0, events_repeated_total: 0, events_refused_total: 0 };

  /** `first` is the number of this node's first event. It must be far from the numbers of earlier processes. */
  constructor(own: NodeId, first: number) {
    this.#own = own;
    this.#number = first;
  }

  /**
   * Returns whether this node may publish an event in a cluster of this size. Every member relays every event, so the queue
   * must hold what all members accept at the same moment.
   */
  admit(members: number): boolean {
    if (this.queue.size < Math.min(shareMax, Math.max(shareMin, Math.floor(queueMax / members)))) return true;
    if (members > 1) return false;
    // No member waits for the events of a node that is alone.
    this.queue.dropMostSent();
    this.forSuccessor.dropMostSent();
    return true;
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

  #isNew(event: UserEvent): boolean {
    const key = keyOf(event);
    const heard = this.#heard.get(key) ?? new SeenNumbers();
    // The origin that has been silent longest is dropped first.
    this.#heard.delete(key);
    this.#heard.set(key, heard);
    if (this.#heard.size > originsMax) deleteOldest(this.#heard);
    return heard.add(event.number);
  }

  #enqueue(event: UserEvent): void {
    const bytes = eventBytes(event);
    const name = `${event.origin}/${event.number}`;
    this.queue.add(name, event, bytes);
    this.forSuccessor.add(name, event, bytes);
  }
}

/** An upper bound of an event's bytes in a packet. */
export function eventBytes({ origin, name, payload }: UserEvent): number {
  return origin.length + utf8Length(name) + payload.length + 30;
}

export function packetsOf(events: readonly UserEvent[], bytesMax: number): UserEvent[][] {
  const packets: UserEvent[][] = [];
  let room = 0;
  for (const event of events) {
    const bytes = eventBytes(event);
    if (bytes > room) {
      packets.push([]);
      room = bytesMax;
    }
    packets.at(-1)!.push(event);
    room -= bytes;
  }
  return packets;
}

/** Each range of numbers has its own set, because a node with an empty disk may begin below its earlier numbers. */
function keyOf({ origin, number }: UserEvent): string {
  return `${origin}/${Math.floor(number / 2 ** 16)}`;
}
