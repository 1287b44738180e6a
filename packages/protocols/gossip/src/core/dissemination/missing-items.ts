import type { NodeId } from "@coterie/host";
import { type Links, noLinks, watchProgress } from "../links.ts";

export interface Announcer {
  readonly peer: NodeId;
  readonly hops: number;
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
  /** Ordered by deadline, because items that are requested again move to the end. */
  readonly #awaited: Map<string, Awaited> = new Map();

  readonly #links: Links;
  /** How long after their announcement items have lately arrived by themselves. Large items on slow links lag far behind. */
  #lagMs = 0;

  constructor(timeoutMs: number, max: number, links: Links = noLinks) {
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

  /** Returns false if the announcement was ignored because the limit is reached. */
  announced(id: string, announcer: Announcer, now: number): boolean {
    const awaited = this.#awaited.get(id);
    if (awaited === undefined) {
      if (this.#awaited.size >= this.#max) return false;
      this.#awaited.set(id, { announcers: [announcer], announcedAt: now, requestAt: now + this.#timeoutMs });
    } else if (awaited.announcers.length < announcersMax) awaited.announcers.push(announcer);
    return true;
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
    this.#awaited.delete(id);
    return announcers;
  }

  /** Overdue items with the peer to request each from. If no announcer is left, `peer` is undefined and the item is dropped. */
  *overdue(now: number): Iterable<{ readonly id: string; readonly peer: NodeId | undefined }> {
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
      const peer = awaited.announcers.shift()?.peer;
      if (peer !== undefined) {
        const dueAt = now + 2 * (this.#links(peer)?.roundTripMs ?? 0);
        awaited.request = { peer, dueAt, hasProgressed: watchProgress(this.#links, peer, timeoutsMax) };
        this.#awaited.set(id, awaited);
      }
      yield { id, peer };
    }
  }
}
