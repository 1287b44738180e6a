import { InvalidArgumentError } from "./errors.ts";
import { type Comparable, type Ordering, orderingOf } from "./ordering.ts";
import { assertCounter, assertReplicaId, type ReplicaId, show, successor } from "./replica.ts";

/**
 * A position in Lamport's total order (1978, section "Ordering the Events Totally"): sorted by time, then by id. An event has a
 * smaller stamp than all events that it causes, but a smaller stamp does not imply causality.
 */
export interface LamportStamp extends Comparable<LamportStamp> {
  readonly time: number;
  readonly id: ReplicaId;
  /** Returns "before", "after", or "equal" for the same event, never "concurrent". */
  compare(other: LamportStamp): Ordering;
  /** Returns `{ time, id }`, which `lamportStamp` accepts. */
  toJSON(): { time: number; id: ReplicaId };
}

/** One process's Lamport clock. */
export interface LamportClock {
  readonly id: ReplicaId;
  /** The time of the last event; initially 0. */
  readonly time: number;
  /** Counts a local event or a sent message, and returns its stamp. */
  tick(): LamportStamp;
  /** Counts a received message with this time or stamp, and returns the stamp of its arrival. */
  receive(sent: number | { readonly time: number }): LamportStamp;
}

/** Creates the clock of process `id`, which continues after `time`. Persist the time to avoid equal stamps after a restart. */
export function createLamportClock(id: ReplicaId, time = 0): LamportClock {
  assertReplicaId(id);
  assertCounter(time, 0);
  return new Clock(id, time);
}

/** Creates a stamp, for example from its JSON. Throws `InvalidArgumentError` for anything else. */
export function lamportStamp(from: { readonly time: number; readonly id: ReplicaId }): LamportStamp {
  if (from === null || typeof from !== "object")
    throw new InvalidArgumentError(`A Lamport stamp is created from { time, id }, not ${show(from)}.`);
  assertCounter(from.time, 0);
  assertReplicaId(from.id);
  return new Stamp(from.time, from.id);
}

class Stamp implements LamportStamp {
  readonly time: number;
  readonly id: ReplicaId;

  constructor(time: number, id: ReplicaId) {
    this.time = time;
    this.id = id;
  }

  compare(other: LamportStamp): Ordering {
    if (typeof other?.time !== "number")
      throw new InvalidArgumentError("A Lamport stamp can only be compared to another Lamport stamp.");
    if (this.time !== other.time) return this.time < other.time ? "before" : "after";
    return orderingOf(this.id < other.id, this.id > other.id);
  }

  toJSON(): { time: number; id: ReplicaId } {
    return { time: this.time, id: this.id };
  }
}

class Clock implements LamportClock {
  readonly id: ReplicaId;
  #time: number;

  constructor(id: ReplicaId, time: number) {
    this.id = id;
    this.#time = time;
  }

  get time(): number {
    return this.#time;
  }

  tick(): LamportStamp {
    this.#time = successor(this.#time);
    return new Stamp(this.#time, this.id);
  }

  receive(sent: number | { readonly time: number }): LamportStamp {
    const time = typeof sent === "number" ? sent : sent?.time;
    assertCounter(time, 0);
    this.#time = successor(Math.max(this.#time, time));
    return new Stamp(this.#time, this.id);
  }
}
