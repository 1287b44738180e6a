import { type Ordering, orderingOf } from "../ordering.ts";
import { successor } from "../replica.ts";
import type { Id } from "./id.ts";

/**
 * The event counts of an interval: a number for the whole interval, or a base plus the additional counts of each half. Always
 * in normal form: one half's base is 0, and equal leaves are merged into their parent (the paper's norm).
 */
export type Event = number | Tree;

interface Tree {
  readonly base: number;
  readonly left: Event;
  readonly right: Event;
}

/** Creates a tree in normal form. */
export function tree(base: number, left: Event, right: Event): Event {
  if (typeof left === "number" && left === right) return base + left;
  const minimum = Math.min(baseOf(left), baseOf(right));
  return { base: base + minimum, left: lift(left, -minimum), right: lift(right, -minimum) };
}

/** Returns the minimum count in the interval. In normal form, this is the root's base. */
function baseOf(event: Event): number {
  return typeof event === "number" ? event : event.base;
}

/** Returns the maximum count in the interval. */
export function maxOf(event: Event): number {
  return typeof event === "number" ? event : event.base + Math.max(maxOf(event.left), maxOf(event.right));
}

function lift(event: Event, by: number): Event {
  if (by === 0) return event;
  return typeof event === "number" ? event + by : { ...event, base: event.base + by };
}

function halves(event: Event): Tree {
  return typeof event === "number" ? { base: event, left: 0, right: 0 } : event;
}

/** Compares pointwise over the interval (the paper's leq, in both directions). */
export function compareEvents(a: Event, b: Event): Ordering {
  return orderingOf(!atMost(b, a, 0), !atMost(a, b, 0));
}

/** Whether a + `lead` is at most b everywhere. */
function atMost(a: Event, b: Event, lead: number): boolean {
  if (a === b && lead <= 0) return true;
  if (baseOf(a) + lead > baseOf(b)) return false;
  if (typeof a === "number") return true;
  const { base, left, right } = halves(b);
  const ahead = lead + a.base - base;
  return atMost(a.left, left, ahead) && atMost(a.right, right, ahead);
}

/** Returns the pointwise maximum (the paper's join). */
export function joinEvents(a: Event, b: Event): Event {
  if (typeof a === "number" && typeof b === "number") return Math.max(a, b);
  const [low, high] = baseOf(a) <= baseOf(b) ? [halves(a), halves(b)] : [halves(b), halves(a)];
  const lead = high.base - low.base;
  return tree(
    low.base,
    joinEvents(low.left, lift(high.left, lead)),
    joinEvents(low.right, lift(high.right, lead)),
  );
}

/** Counts one event of `id`. This simplifies the tree or, if that is impossible, grows it slightly (the paper's event). */
export function count(id: Id, event: Event): Event {
  const filled = fill(id, event);
  return filled === event ? grow(id, event).event : filled;
}

/** Raises counts that `id` owns to simplify the tree. Returns the same object if that is not possible. */
function fill(id: Id, event: Event): Event {
  if (id === 0 || typeof event === "number") return event;
  if (id === 1) return maxOf(event);
  const { base, left, right } = event;
  let filledLeft = fill(id[0], left);
  let filledRight = fill(id[1], right);
  // If `id` owns a whole half, the counts in it may be raised to the other half's minimum. The tree then has one number less.
  if (id[0] === 1) filledLeft = Math.max(maxOf(left), baseOf(filledRight));
  else if (id[1] === 1) filledRight = Math.max(maxOf(right), baseOf(filledLeft));
  return filledLeft === left && filledRight === right ? event : tree(base, filledLeft, filledRight);
}

interface Grown {
  readonly event: Event;
  /** A new leaf costs more than any depth, so that leaves are added only when necessary. */
  readonly cost: number;
}

const leafCost = 2 ** 20;

/** Adds one event in a part that `id` owns, where the tree grows least. */
function grow(id: Id, event: Event): Grown {
  if (typeof event === "number") {
    if (id === 1) return { event: successor(event), cost: 0 };
    const grown = grow(id, halves(event));
    return { event: grown.event, cost: grown.cost + leafCost };
  }
  const [idLeft, idRight] = id as readonly [Id, Id];
  const { base, left, right } = event;
  const growLeft = idLeft === 0 ? undefined : grow(idLeft, left);
  const growRight = idRight === 0 ? undefined : grow(idRight, right);
  if (growRight === undefined || (growLeft !== undefined && growLeft.cost < growRight.cost))
    return { event: { base, left: growLeft!.event, right }, cost: growLeft!.cost + 1 };
  return { event: { base, left, right: growRight.event }, cost: growRight.cost + 1 };
}
