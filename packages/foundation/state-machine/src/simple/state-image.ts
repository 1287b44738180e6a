import { isPlain } from "./fields.ts";
import { listedKeysUpTo } from "./state-hash.ts";

// A query gets the real state, because a copy costs as much as the state, and a proxy breaks dates, sets and `structuredClone`. So
// a member notes the content of the state's objects before a query, and puts back what the query has changed.

/**
 * For each field of the state, the depth down to which an image covers it at any cost. The key `undefined` stands for all fields,
 * and the state itself has the depth 0.
 */
export type Guarded = ReadonlyMap<string | undefined, number>;

export interface ImageRequest {
  /** How many values the image may hold beyond the guarded ones. */
  readonly budget: number;
  readonly guarded: Guarded;
  /** The keys that are most likely to be changed in a collection that is too large for the image. */
  readonly keys: Iterable<string | number>;
}

export interface StateChange {
  /** As in `Guarded`. */
  readonly field: string | undefined;
  readonly depth: number;
  /** False if the image held only some items of the changed collection. */
  readonly isUndone: boolean;
}

type Plain = Record<string, unknown>;

/** How one kind of object is noted and put back. A content is a flat list, in which a key precedes its value. */
interface Kind<Value = never> {
  /** Undefined if the content has more than `max` values. */
  content(value: Value, max: number): unknown[] | undefined;
  /** The size and a few items of an object that is too large. */
  probes(value: Value, keys: readonly (string | number)[]): unknown[];
  refill(value: Value, content: readonly unknown[]): void;
}

const probesMax = 8;

function probesOfList(list: ArrayLike<unknown>, keys: readonly (string | number)[]): unknown[] {
  const probes: unknown[] = [list.length];
  for (const key of keys) if (typeof key === "number") probes.push(list[key]);
  for (let i = 0; i < probesMax; i++)
    probes.push(list[Math.floor((i * (list.length - 1)) / (probesMax - 1))]);
  return probes;
}

const array: Kind<unknown[]> = {
  content: (list, max) => (list.length <= max ? list.slice() : undefined),
  probes: probesOfList,
  refill(list, content) {
    list.length = 0;
    list.length = content.length;
    // This keeps holes.
    content.forEach((item, i) => {
      list[i] = item;
    });
  },
};

const bytes: Kind<Uint8Array> = {
  content: (list, max) => (list.length <= max ? Array.from(list) : undefined),
  probes: probesOfList,
  refill: (list, content) => list.set(content as number[]),
};

const object: Kind<Plain> = {
  content(plain, max) {
    const keys = listedKeysUpTo(plain, max / 2, keyCounts);
    if (keys === undefined) return undefined;
    const content: unknown[] = [];
    for (const key of keys) content.push(key, plain[key]);
    return content;
  },
  probes: (plain, keys) => keys.map((key) => (Object.hasOwn(plain, key) ? plain[key] : absent)),
  refill(plain, content) {
    for (const key of Object.keys(plain)) delete plain[key];
    for (let i = 0; i < content.length; i += 2) {
      const property = { value: content[i + 1], enumerable: true, configurable: true, writable: true };
      Object.defineProperty(plain, content[i] as string, property);
    }
  },
};

const map: Kind<Map<unknown, unknown>> = {
  content(items, max) {
    if (2 * items.size > max) return undefined;
    const content: unknown[] = [];
    for (const [key, item] of items) content.push(key, item);
    return content;
  },
  // To find the first entry can take long, because deleted entries may precede it.
  probes: (items, keys) => [items.size, ...keys.map((key) => items.get(key))],
  refill(items, content) {
    items.clear();
    for (let i = 0; i < content.length; i += 2) items.set(content[i], content[i + 1]);
  },
};

const set: Kind<Set<unknown>> = {
  content: (items, max) => (items.size <= max ? [...items] : undefined),
  probes: (items, keys) => [items.size, ...keys.map((key) => items.has(key))],
  refill(items, content) {
    items.clear();
    for (const item of content) items.add(item);
  },
};

const date: Kind<Date> = {
  content: (value) => [Number(value)],
  probes: () => [],
  refill: (value, [time]) => value.setTime(time as number),
};

const absent: unique symbol = Symbol("absent");
const keyCounts: WeakMap<object, number> = new WeakMap();
/** Tags also hold for values of another realm. */
const byTag: Readonly<Record<string, Kind>> = {
  "[object Map]": map,
  "[object Set]": set,
  "[object Date]": date,
  "[object Uint8Array]": bytes,
};

function kindOf(value: object): Kind | undefined {
  if (Array.isArray(value)) return array;
  return isPlain(value) ? object : byTag[Object.prototype.toString.call(value)];
}

interface Place {
  readonly value: object;
  readonly field: string | undefined;
  readonly depth: number;
  /** Whether it is the state or one of its fields. Most mistakes change those, so each image has at least their probes. */
  readonly isTop: boolean;
}

interface Noted extends Omit<Place, "isTop"> {
  readonly kind: Kind;
  readonly isWhole: boolean;
  readonly content: readonly unknown[];
}

/** A state with more fields counts as one collection. */
const fieldsMax = 64;

/** The content of a state's objects at one moment, from the top down as far as the budget reaches. */
export class StateImage {
  /** Whether the image shows every change, and can undo it. */
  readonly isComplete: boolean = true;
  /** The number of values in the image. */
  readonly size: number = 0;
  readonly #noted: Noted[] = [];
  readonly #keys: readonly (string | number)[];

  constructor(state: object, { budget, guarded, keys }: ImageRequest) {
    this.#keys = [...keys];
    const ofAll = guarded.get(undefined) ?? (guarded.size > 0 ? 0 : -1);
    const isGuarded = (field: string | undefined, depth: number): boolean =>
      depth <= ofAll || (guarded.size > 0 && depth <= (guarded.get(field) ?? -1));
    const places: Place[] = [{ value: state, field: undefined, depth: 0, isTop: true }];
    const seen = new Set<object>();
    let left = budget;
    for (const { value, field, depth, isTop } of places) {
      const kind = seen.has(value) ? undefined : kindOf(value);
      if (kind === undefined) continue;
      const isFree = isGuarded(field, depth);
      if (!isFree && !isTop && left <= 0) {
        this.isComplete = false;
        continue;
      }
      const least = depth === 0 && kind === object ? 2 * fieldsMax : probesMax;
      const max = isFree ? Number.POSITIVE_INFINITY : Math.max(left, least);
      const whole = kind.content(value as never, max);
      const content = whole ?? kind.probes(value as never, this.#keys);
      this.#noted.push({ value, field, depth, kind, isWhole: whole !== undefined, content });
      if (whole) seen.add(value);
      else this.isComplete = false;
      this.size += content.length + 1;
      const hasFields =
        depth === 0 && kind === object && whole !== undefined && whole.length <= 2 * fieldsMax;
      if (!isFree && !hasFields) left -= content.length + 1;
      for (let i = 0; i < content.length; i++) {
        const item = content[i];
        if (typeof item !== "object" || item === null) continue;
        const inner = hasFields ? (content[i - 1] as string) : field;
        if (hasFields || left > 0 || isGuarded(inner, depth + 1))
          places.push({ value: item, field: inner, depth: depth + 1, isTop: hasFields });
        else this.isComplete = false;
      }
    }
  }

  /** Puts back what has changed, as far as the image can. `before` is called once before that. */
  undo(before: () => void): StateChange[] {
    const changes: StateChange[] = [];
    for (const { value, field, depth, kind, isWhole, content } of this.#noted) {
      const now = isWhole
        ? kind.content(value as never, Number.POSITIVE_INFINITY)!
        : kind.probes(value as never, this.#keys);
      if (areSame(now, content)) continue;
      if (changes.length === 0) before();
      if (isWhole) kind.refill(value as never, content);
      changes.push({ field, depth, isUndone: isWhole });
    }
    return changes;
  }
}

function areSame(one: readonly unknown[], other: readonly unknown[]): boolean {
  if (one.length !== other.length) return false;
  for (let i = 0; i < one.length; i++) if (!Object.is(one[i], other[i])) return false;
  return true;
}
