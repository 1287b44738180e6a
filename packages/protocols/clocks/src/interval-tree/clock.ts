import {
  AnonymousClockError,
  CounterOverflowError,
  IdentityConflictError,
  InvalidArgumentError,
  TooLargeError,
} from "../errors.ts";
import type { Comparable, Ordering } from "../ordering.ts";
import { assertCounter, show } from "../replica.ts";
import { compareEvents, count, type Event, joinEvents, maxOf, tree } from "./event.ts";
import { depthOfId, type Id, pair, split, sum } from "./id.ts";

/** Maximum number of times that an identity can be split. Joining unused clocks reduces the depth. */
export const depthMax = 512;

/** An identity as JSON: 0, 1 or two halves. */
export type IdJSON = 0 | 1 | readonly [IdJSON, IdJSON];
/** Event counts as JSON: a number, or the base and both halves. */
export type EventJSON = number | readonly [number, EventJSON, EventJSON];

/**
 * An interval tree clock (Almeida, Baquero, Fonte, "Interval Tree Clocks: A Logical Clock for Dynamic Systems",
 * 2008): tracks causality in a group that participants join and leave, without a member list and without global ids. The first
 * participant uses the seed; all others are forked from existing clocks. Immutable.
 *
 * After `fork`, `join` and `event`, discard the old clocks. If two participants use the same identity, comparisons are wrong.
 */
export interface IntervalTreeClock extends Comparable<IntervalTreeClock> {
  /** Whether the clock has no identity, and therefore cannot count events (created by `peek`). */
  readonly isAnonymous: boolean;
  /** Splits the identity into two clocks with the same events: one for this participant, one for a new one. */
  fork(): [IntervalTreeClock, IntervalTreeClock];
  /** Combines two clocks, to receive a message or retire a participant. Throws `IdentityConflictError` if ids overlap. */
  join(other: IntervalTreeClock): IntervalTreeClock;
  /** Counts one event. Throws `AnonymousClockError` if the clock has no identity. */
  event(): IntervalTreeClock;
  /** Returns the clock without its identity, to send in a message. */
  peek(): IntervalTreeClock;
  /** Compares the known events. Ignores identities. */
  compare(other: IntervalTreeClock): Ordering;
  /** Returns the paper's notation, such as `((1, 0), (1, 2, 0))`. */
  toString(): string;
  /** Returns `{ id, event }` as nested arrays, which `intervalTreeClock` accepts. */
  toJSON(): { id: IdJSON; event: EventJSON };
}

/** Creates the seed, or a clock from its JSON. Throws `InvalidArgumentError` for anything else. */
export function intervalTreeClock(from?: {
  readonly id: IdJSON;
  readonly event: EventJSON;
}): IntervalTreeClock {
  if (from === undefined) return new Stamp(1, 0);
  if (from === null || typeof from !== "object")
    throw new InvalidArgumentError(`An interval tree clock requires { id, event }, not ${show(from)}.`);
  return new Stamp(idFrom(from.id, 0), assertCounts(eventFrom(from.event, 0)));
}

function idFrom(json: IdJSON, depth: number): Id {
  if (json === 0 || json === 1) return json;
  if (!Array.isArray(json) || json.length !== 2 || depth >= depthMax)
    throw new InvalidArgumentError(
      `An identity must be 0, 1 or a pair, at most ${depthMax} levels deep, not ${show(json)}.`,
    );
  return pair(idFrom(json[0], depth + 1), idFrom(json[1], depth + 1));
}

function eventFrom(json: EventJSON, depth: number): Event {
  if (!Array.isArray(json)) {
    assertCounter(json as number, 0);
    return json as number;
  }
  if (json.length !== 3 || depth >= depthMax)
    throw new InvalidArgumentError(
      `Event counts must be a number or [base, left, right], at most ${depthMax} levels deep.`,
    );
  assertCounter(json[0], 0);
  return tree(json[0], eventFrom(json[1], depth + 1), eventFrom(json[2], depth + 1));
}

/** Throws if the sum along any path exceeds the safe integers. */
export function assertCounts(event: Event): Event {
  if (maxOf(event) <= Number.MAX_SAFE_INTEGER) return event;
  throw new CounterOverflowError("The clock has counted more than 2^53 - 1 events.");
}

/** Exported for the codec only. */
export class Stamp implements IntervalTreeClock {
  readonly id: Id;
  readonly events: Event;

  constructor(id: Id, events: Event) {
    this.id = id;
    this.events = events;
  }

  get isAnonymous(): boolean {
    return this.id === 0;
  }

  fork(): [IntervalTreeClock, IntervalTreeClock] {
    if (depthOfId(this.id) >= depthMax)
      throw new TooLargeError(`The identity has been split ${depthMax} times. Join unused clocks.`);
    const [left, right] = split(this.id);
    return [new Stamp(left, this.events), new Stamp(right, this.events)];
  }

  join(other: IntervalTreeClock): IntervalTreeClock {
    const { id, events } = stampOf(other);
    const joined = sum(this.id, id);
    if (joined === undefined)
      throw new IdentityConflictError(
        "The identities of the two clocks overlap: a clock was copied instead of forked, or used again after a fork. " +
          "Send peek() in messages, not the clock itself.",
      );
    return new Stamp(joined, joinEvents(this.events, events));
  }

  event(): IntervalTreeClock {
    if (this.id === 0)
      throw new AnonymousClockError("An anonymous clock cannot count events. Fork a clock with an identity.");
    return new Stamp(this.id, assertCounts(count(this.id, this.events)));
  }

  peek(): IntervalTreeClock {
    return this.id === 0 ? this : new Stamp(0, this.events);
  }

  compare(other: IntervalTreeClock): Ordering {
    return compareEvents(this.events, stampOf(other).events);
  }

  toString(): string {
    return `(${idText(this.id)}, ${eventText(this.events)})`;
  }

  toJSON(): { id: IdJSON; event: EventJSON } {
    return { id: this.id, event: eventJSON(this.events) };
  }
}

/** Returns the argument as a `Stamp`; throws if it is not an interval tree clock. */
export function stampOf(clock: IntervalTreeClock): Stamp {
  const stamp = clock as Stamp;
  if (stamp?.id === undefined || stamp.events === undefined)
    throw new InvalidArgumentError("The argument must be a clock created with intervalTreeClock().");
  return stamp;
}

function idText(id: Id): string {
  return typeof id === "number" ? String(id) : `(${idText(id[0])}, ${idText(id[1])})`;
}

function eventText(event: Event): string {
  if (typeof event === "number") return String(event);
  return `(${event.base}, ${eventText(event.left)}, ${eventText(event.right)})`;
}

function eventJSON(event: Event): EventJSON {
  if (typeof event === "number") return event;
  return [event.base, eventJSON(event.left), eventJSON(event.right)];
}
