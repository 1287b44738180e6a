import { areTooManyIds, type Quota } from "../capacity/quota.ts";
import type { Collections, Sorted } from "../collections.ts";

/** The size with which a remembered id counts. */
export const idBytes = (id: string): number => id.length + 64;

/** The parts of the state that the ids of a queue use. */
export interface IdsGroup extends Quota {
  readonly collections: Collections;
  readonly time: number;
  readonly isVersion10: boolean;
  /** The sum over all queues. */
  idBytes: number;
}

export interface Generation {
  /** The number of the message with each id. */
  readonly ids: Sorted<string, number>;
  /** The shapes of flows, by the numbers of their roots. */
  readonly shapes: Sorted<number, string>;
  bytes: number;
}

/**
 * The ids of recent puts, in two generations. When the younger generation is old enough, the older generation is discarded as a
 * whole. So no put has to remove single ids.
 */
export class RememberedIds {
  /** The two take turns as the younger generation. */
  readonly generations: readonly [Generation, Generation];
  recentAt: 0 | 1 = 0;
  /** The log time at which the younger generation began. */
  since = 0;
  readonly #group: IdsGroup;

  /** `kind` distinguishes several instances of one queue. */
  constructor(queue: string, group: IdsGroup, kind = "") {
    const generation = (at: number): Generation => ({
      ids: group.collections.names(`${kind}ids${at} ${queue}`),
      shapes: group.collections.shapes(`${kind}shapes${at} ${queue}`),
      bytes: 0,
    });
    this.generations = [generation(0), generation(1)];
    this.#group = group;
  }

  get recent(): Generation {
    return this.generations[this.recentAt];
  }

  get older(): Generation {
    return this.generations[this.recentAt === 0 ? 1 : 0];
  }

  /** The number of the message that was put with this id; undefined if the id is unknown. */
  get(id: string): number | undefined {
    return this.recent.ids.get(id) ?? this.older.ids.get(id);
  }

  /** Like `get`, but skips a generation that only waits to be discarded. */
  getWithin(id: string, forMs: number): number | undefined {
    const ageMs = this.#group.time - this.since;
    if (ageMs < forMs) return this.get(id);
    return ageMs < 2 * forMs ? this.recent.ids.get(id) : undefined;
  }

  shapeOf(root: number): string | undefined {
    return this.recent.shapes.get(root) ?? this.older.shapes.get(root);
  }

  add(id: string, message: number, time: number, forMs: number, shape = ""): void {
    const { ids, bytes } = this.recent;
    if (time - this.since >= forMs || areTooManyIds(this.#group, ids.size, bytes)) this.rotate(time, forMs);
    this.set(this.recent, id, message, shape);
  }

  set(generation: Generation, id: string, message: number, shape = ""): void {
    const bytes = generation.ids.set(id, message) ? idBytes(id) : 0;
    generation.bytes += bytes;
    this.#group.idBytes += bytes;
    if (shape !== "") generation.shapes.set(message, shape);
  }

  /** Whether there are ids, and all of them are older than `forMs`. */
  areOutdated(time: number, forMs: number): boolean {
    return this.recent.ids.size > 0 && time - this.since >= 2 * forMs;
  }

  /** The younger generation may have taken ids for all of `formerMs`. Its latest ones must still last for `forMs`. */
  shorten(formerMs: number, forMs: number): void {
    if (forMs >= formerMs) return;
    // A full group takes no put that would rotate the generations.
    if (this.#group.time - this.since >= forMs) this.discard(this.older);
    const latestAt = Math.min(this.#group.time, this.since + formerMs);
    this.since = Math.max(this.since, latestAt - forMs);
  }

  /** Begins a new generation. */
  rotate(time: number, forMs: number): void {
    // After a long pause, the younger generation is outdated as well.
    if (this.areOutdated(time, forMs)) this.discard(this.recent);
    this.discard(this.older);
    this.recentAt = this.recentAt === 0 ? 1 : 0;
    this.since = time;
  }

  discard(generation: Generation): void {
    generation.ids.clear();
    generation.shapes.clear();
    this.#group.idBytes -= generation.bytes;
    generation.bytes = 0;
  }
}
