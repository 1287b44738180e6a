import type { NodeId } from "@coterie/host";

export interface Announcer {
  readonly peer: NodeId;
  readonly hops: number;
}

interface Awaited {
  announcers: Announcer[];
  requestAt: number;
}

const announcersMax = 16;

/** Announced items that have not been received. Overdue items are requested from one announcer after another. */
export class MissingItems {
  readonly #timeoutMs: number;
  readonly #max: number;
  /** Ordered by deadline, because items that are requested again move to the end. */
  readonly #awaited: Map<string, Awaited> = new Map();

  constructor(timeoutMs: number, max: number) {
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
      this.#awaited.set(id, { announcers: [announcer], requestAt: now + this.#timeoutMs });
    } else if (awaited.announcers.length < announcersMax) awaited.announcers.push(announcer);
    return true;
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
      const peer = awaited.announcers.shift()?.peer;
      if (peer !== undefined) this.#awaited.set(id, { ...awaited, requestAt: now + this.#timeoutMs });
      yield { id, peer };
    }
  }
}
