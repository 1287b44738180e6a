import { Heap } from "@coterie/node-kit";
import type { Event } from "../machine.ts";

function before(a: Event, b: Event): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}

/**
 * A binary heap of events, ordered by time and sequence. Cancelled events stay until they are due, or until they are the
 * majority. Heartbeats and election timers are cancelled far more often than they fire.
 */
export class EventQueue {
  readonly #heap: Heap<Event> = new Heap(before);
  #calledOff = 0;

  push(event: Event): void {
    this.#heap.push(event);
  }

  callOff(event: Event): void {
    if (event.act === undefined) return;
    event.act = undefined;
    this.#calledOff++;
    if (this.#calledOff > 64 && this.#calledOff * 2 > this.#heap.size) this.#compact();
  }

  peek(): Event | undefined {
    while (this.#heap.size > 0 && this.#heap.first!.act === undefined) {
      this.#calledOff--;
      this.#heap.removeAt(0);
    }
    return this.#heap.first;
  }

  /** Removes and returns the first event, unless it is due after `untilMs`. */
  pop(untilMs: number = Number.POSITIVE_INFINITY): Event | undefined {
    const first = this.peek();
    if (first === undefined || first.at > untilMs) return undefined;
    this.#heap.removeAt(0);
    return first;
  }

  #compact(): void {
    this.#heap.keep((event) => event.act !== undefined);
    this.#calledOff = 0;
  }
}
