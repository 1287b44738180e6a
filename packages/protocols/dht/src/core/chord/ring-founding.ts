import type { Contact, Pointers as RemotePointers } from "../../gen/dht.ts";
import { KnownRing } from "../known-ring.ts";
import type { Pointers } from "./pointers.ts";

/** A founder's first pointers, and the nodes before its predecessor. */
export interface Place {
  readonly pointers: Pointers;
  readonly behind: readonly Contact[];
}

/** The position of a founder on the ring of all founders. */
export function placeAmong(founders: readonly Contact[], self: Contact, successors: number): Place {
  const others = new KnownRing(founders).successors(self.id + 1, founders.length - 1);
  const [predecessor, ...behind] = others.toReversed();
  return {
    pointers: { self, predecessor: predecessor!, successors: others.slice(0, successors) },
    behind: behind.slice(0, successors - 1),
  };
}

/**
 * Starts a new ring, for the first time or after all nodes were down. The ring must contain all founders from the beginning, so
 * they start together. Each founder checks that no founder is on a ring yet, and then reports that it is ready. It starts once
 * all other founders are ready or have started.
 */
export class RingFounding {
  readonly #validMs: number;
  /** The time since which this founder has known that all others are up. */
  #readySince: number | undefined;

  /** Replies older than `validMs` do not count, because the others may have started without this node. */
  constructor(validMs: number) {
    this.#validMs = validMs;
  }

  isReady(now: number): boolean {
    return this.#readySince !== undefined && now - this.#readySince <= this.#validMs;
  }

  /** Handles the replies of the other founders; `undefined` is a missing reply. Returns whether this founder may start. */
  heard(remote: readonly (RemotePointers | undefined)[], since: number, now: number): boolean {
    const isSure = now - since <= this.#validMs && remote.every((one) => one !== undefined);
    const mayStart = isSure && this.isReady(now) && remote.every((one) => one!.member || one!.ready);
    this.#readySince = isSure && remote.every((one) => !one!.member) ? now : undefined;
    return mayStart;
  }
}
