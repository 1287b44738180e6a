import type { Queue } from "../queue.ts";
import { hasLimits } from "../settings/settings.ts";
import { type Tree, tree } from "../tree.ts";

interface Opening {
  readonly at: number;
  readonly queue: Queue;
}

const byName = (a: Queue, b: Queue): number => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0);

/** The queues whose limits hold back a delivery, by the time at which they open. So no command has to visit all limited queues. */
export class LimitedQueues {
  readonly #hasDemand: (queue: Queue) => boolean;
  readonly #changed: Set<Queue> = new Set();
  readonly #openings: Tree<Opening> = tree((a, b) => a.at - b.at || byName(a.queue, b.queue));
  readonly #openingOf: Map<Queue, Opening> = new Map();
  /** The demand for suspects depends on other queues and on the time, so it is not indexed. */
  readonly #withSuspects: Set<Queue> = new Set();

  constructor(hasDemand: (queue: Queue) => boolean) {
    this.#hasDemand = hasDemand;
  }

  /** Must be called when a queue's messages, takers, settings or pause change. */
  onChange(queue: Queue): void {
    if (hasLimits(queue.settings)) this.#changed.add(queue);
  }

  /** Must be called before a queue is removed or gets other settings. */
  delete(queue: Queue): void {
    const opening = this.#openingOf.get(queue);
    if (opening) this.#openings.delete(opening);
    for (const all of [this.#openingOf, this.#withSuspects, this.#changed]) all.delete(queue);
  }

  #update(): void {
    for (const queue of this.#changed) {
      this.delete(queue);
      const opening = { at: queue.opensAt, queue };
      if (opening.at === Number.POSITIVE_INFINITY) continue;
      if (queue.places.suspect.size > 0) this.#withSuspects.add(queue);
      else if (this.#hasDemand(queue)) {
        this.#openings.set(opening, undefined);
        this.#openingOf.set(queue, opening);
      }
    }
  }

  /** The log time at which the next queue opens. */
  get nextOpening(): number {
    this.#update();
    let next = this.#openings.minKey()?.at ?? Number.POSITIVE_INFINITY;
    for (const queue of this.#withSuspects) if (this.#hasDemand(queue)) next = Math.min(next, queue.opensAt);
    return next;
  }

  /** The queues that can deliver again. Sorted by name, because their order may differ after restoring a snapshot. */
  openAt(time: number): Queue[] {
    if (this.nextOpening > time) return [];
    const opened = [...this.#withSuspects].filter((queue) => this.#hasDemand(queue) && queue.opensAt <= time);
    for (const { at, queue } of this.#openings.keys()) {
      if (at > time) break;
      opened.push(queue);
    }
    return opened.sort(byName);
  }
}
