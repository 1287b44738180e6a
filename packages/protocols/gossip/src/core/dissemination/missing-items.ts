import { oldestKey } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { type Links, noLinks, watchProgress } from "../links.ts";

export interface Announcer {
  readonly peer: NodeId;
  readonly hops: number;
  /** The tree on which the peer got the item. */
  readonly tree?: string;
}

interface Awaited {
  announcers: Announcer[];
  requestAt: number;
  readonly announcedAt: number;
  /** The latest request for the item. */
  request?: { readonly peer: NodeId; readonly dueAt: number; readonly hasProgressed: () => boolean };
}

const announcersMax = 16;
/** A wait grows to at most this many timeouts. */
const timeoutsMax = 64;

/** Announced items that have not been received. Overdue items are requested from one announcer after another. */
export class MissingItems {
  readonly #timeoutMs: number;
  readonly #max: number;
  /** Items that are requested again move to the end. So only an item that has waited for room can be due before those ahead. */
  readonly #awaited: Map<string, Awaited> = new Map();
  /** Items that were announced while `#awaited` was full, with their first announcers. */
  readonly #waiting: Map<string, { readonly announcer: Announcer; readonly at: number }> = new Map();
  readonly #waitingMax: number;
  readonly #links: Links;
  /** How long after their announcement items have lately arrived by themselves. Large items on slow links lag far behind. */
  #lagMs = 0;

  constructor(timeoutMs: number, max: number, links: Links = noLinks, waitingMax = 0) {
    this.#waitingMax = waitingMax;
    this.#links = links;
    this.#timeoutMs = timeoutMs;
    this.#max = max;
  }

  get size(): number {
    return this.#awaited.size;
  }

  get deadline(): number {
    for (const { requestAt } of this.#awaited.values()) return requestAt;
    return Number.POSITIVE_INFINITY;
  }

  /** Returns false if the announcement was ignored because both limits are reached. */
  announced(id: string, announcer: Announcer, now: number): boolean {
    const awaited = this.#awaited.get(id);
    if (awaited !== undefined) {
      if (awaited.announcers.length < announcersMax) awaited.announcers.push(announcer);
    } else if (this.#awaited.size < this.#max) this.#await(id, announcer, now);
    else if (!this.#waiting.has(id)) {
      if (this.#waiting.size >= this.#waitingMax) return false;
      this.#waiting.set(id, { announcer, at: now });
    }
    return true;
  }

  #await(id: string, announcer: Announcer, announcedAt: number): void {
    this.#awaited.set(id, { announcers: [announcer], announcedAt, requestAt: announcedAt + this.#timeoutMs });
  }

  /** Called when an awaited item has made room. */
  #awaitNext(): void {
    const id = oldestKey(this.#waiting);
    if (id === undefined) return;
    const { announcer, at } = this.#waiting.get(id)!;
    this.#waiting.delete(id);
    this.#await(id, announcer, at);
  }

  /** Learns how long to wait from an item that is arriving. Call it before `arrived`. */
  measure(id: string, from: NodeId, now: number): void {
    const awaited = this.#awaited.get(id);
    const lagMs = awaited === undefined || awaited.request?.peer === from ? 0 : now - awaited.announcedAt;
    this.#lagMs = Math.min((timeoutsMax / 2) * this.#timeoutMs, Math.max(0.9 * this.#lagMs, lagMs));
  }

  /** The item was received. Returns its announcers. */
  arrived(id: string): readonly Announcer[] {
    const announcers = this.#awaited.get(id)?.announcers ?? [];
    if (this.#awaited.delete(id)) this.#awaitNext();
    else this.#waiting.delete(id);
    return announcers;
  }

  /** Overdue items with the peer to request each from. If no announcer is left, `peer` is undefined and the item is dropped. */
  *overdue(now: number): Iterable<{
    readonly id: string;
    readonly peer: NodeId | undefined;
    readonly tree?: string | undefined;
  }> {
    for (const [id, awaited] of [...this.#awaited]) {
      if (awaited.requestAt > now) return;
      this.#awaited.delete(id);
      awaited.requestAt = now + this.#timeoutMs;
      const { request, announcedAt } = awaited;
      if (
        now < announcedAt + 2 * this.#lagMs ||
        (request && (now < request.dueAt || request.hasProgressed()))
      ) {
        this.#awaited.set(id, awaited);
        continue;
      }
      const { peer, tree } = awaited.announcers.shift() ?? {};
      if (peer === undefined) this.#awaitNext();
      else {
        const dueAt = now + 2 * (this.#links(peer)?.roundTripMs ?? 0);
        awaited.request = { peer, dueAt, hasProgressed: watchProgress(this.#links, peer, timeoutsMax) };
        this.#awaited.set(id, awaited);
      }
      yield { id, peer, tree };
    }
  }
}
