import type { NodeId } from "@coterie/ports";
import type { Entry } from "../gen/log.ts";
import type { Log } from "./log.ts";
import type { FetchEffect } from "./ordering-core.ts";

/** The part of the core's state that the reader needs. */
interface Readable {
  readonly log: Log;
  ask(effect: FetchEffect): void;
}

/**
 * Reads the log in order, for a follower or for the state machine. Entries that are no longer in memory are read from disk: the
 * reader issues an effect, and the result arrives later.
 */
export class LogReader {
  /** The reader: a follower, or this node itself. */
  readonly #reader: NodeId;
  /** The index of the first entry that is being read from the disk. */
  #awaited: number | null = null;
  #fetched: Entry[] = [];

  constructor(reader: NodeId) {
    this.#reader = reader;
  }

  /**
   * Returns the entries from `from` to `to`: at least one, then as many as fit in `bytesMax`. Returns undefined while the
   * entries are being read from disk. Call it again after that.
   */
  read(s: Readable, from: number, to: number, bytesMax: number): Entry[] | undefined {
    const resident = s.log.slice(from, to, bytesMax);
    if (resident) return resident;
    const fetched = this.#fetched;
    this.#fetched = [];
    if (fetched[0]?.index === from) return fetched;
    if (this.#awaited === from) return undefined;
    this.#awaited = from;
    const last = Math.min(to, s.log.residentFrom - 1);
    s.ask({ type: "fetch", reader: this.#reader, from, to: last, bytesMax });
    return undefined;
  }

  /**
   * Called with the entries that `fetch` requested. Entries that were compacted or replaced in the meantime are dropped, and
   * read again if they are still needed.
   */
  take(s: Pick<Readable, "log">, { from }: FetchEffect, entries: Entry[]): void {
    if (this.#awaited !== from) return;
    this.#awaited = null;
    if (entries.some(({ index, term }, i) => index !== from + i || s.log.term(index) !== term)) return;
    const held = from > s.log.base.index && from <= s.log.lastIndex;
    s.log.demand(entries.length > 0 || !held, `entry ${from} is neither in memory nor in the journal`);
    this.#fetched = entries;
  }

  /** Called when the next read begins at a different entry. */
  reset(): void {
    this.#awaited = null;
    this.#fetched = [];
  }
}
