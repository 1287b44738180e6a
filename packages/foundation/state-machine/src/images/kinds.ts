import { isPlain } from "../simple/fields.ts";
import { listedKeysUpTo } from "../simple/state-hash.ts";

type Plain = Record<string, unknown>;

export type Keys = readonly (string | number)[];

/**
 * How one kind of object is noted, compared and put back. A content is a flat list, in which a key precedes its value. Each query
 * pays for the comparisons, so they allocate nothing.
 */
export interface Kind<Value = never> {
  /** Undefined if the content has more than `max` values. */
  content(value: Value, max: number): unknown[] | undefined;
  has(value: Value, content: readonly unknown[]): boolean;
  refill(value: Value, content: readonly unknown[]): void;
  /** For an object that is too large: the places of a few items. */
  places(value: Value, keys: Keys): Keys;
  size(value: Value): number;
  item(value: Value, place: string | number): unknown;
}

export const probesMax = 6;

function listHas(list: ArrayLike<unknown>, content: readonly unknown[]): boolean {
  if (list.length !== content.length) return false;
  for (let i = 0; i < content.length; i++) if (differ(list[i], content[i])) return false;
  return true;
}

function placesInList({ length }: ArrayLike<unknown>, keys: Keys): Keys {
  const places = keys.filter((key) => typeof key === "number");
  for (let i = 0; i < probesMax; i++) places.push(Math.floor((i * (length - 1)) / (probesMax - 1)));
  return places;
}

export const differ = (one: unknown, other: unknown): boolean => one !== other && !Object.is(one, other);
const namedKeys = (_: unknown, keys: Keys): Keys => keys;

const array: Kind<unknown[]> = {
  content: (list, max) => (list.length <= max ? list.slice() : undefined),
  has: listHas,
  refill(list, content) {
    list.length = 0;
    list.length = content.length;
    // This keeps holes.
    content.forEach((item, i) => {
      list[i] = item;
    });
  },
  places: placesInList,
  size: (list) => list.length,
  item: (list, place) => list[place as number],
};

const bytes: Kind<Uint8Array> = {
  content: (list, max) => (list.length <= max ? Array.from(list) : undefined),
  has: listHas,
  refill: (list, content) => list.set(content as number[]),
  places: placesInList,
  size: (list) => list.length,
  item: (list, place) => list[place as number],
};

export const object: Kind<Plain> = {
  content(plain, max) {
    const keys = listedKeysUpTo(plain, max / 2, keyCounts);
    if (keys === undefined) return undefined;
    const content: unknown[] = [];
    for (const key of keys) content.push(key, plain[key]);
    return content;
  },
  has(plain, content) {
    let at = 0;
    for (const key in plain) {
      if (key === content[at] && !differ(plain[key], content[at + 1])) at += 2;
      else if (Object.hasOwn(plain, key)) return false;
    }
    return at === content.length;
  },
  refill(plain, content) {
    for (const key of Object.keys(plain)) delete plain[key];
    for (let i = 0; i < content.length; i += 2) {
      const property = { value: content[i + 1], enumerable: true, configurable: true, writable: true };
      Object.defineProperty(plain, content[i] as string, property);
    }
  },
  places: namedKeys,
  size: () => 0,
  item: (plain, key) => (Object.hasOwn(plain, key) ? plain[key] : undefined),
};

const map: Kind<Map<unknown, unknown>> = {
  content(items, max) {
    if (2 * items.size > max) return undefined;
    const content: unknown[] = [];
    for (const [key, item] of items) content.push(key, item);
    return content;
  },
  has(items, content) {
    let at = 0;
    for (const [key, item] of items)
      if (differ(key, content[at++]) || differ(item, content[at++])) return false;
    return at === content.length;
  },
  refill(items, content) {
    items.clear();
    for (let i = 0; i < content.length; i += 2) items.set(content[i], content[i + 1]);
  },
  places: namedKeys,
  size: (items) => items.size,
  item: (items, key) => items.get(key),
};

const set: Kind<Set<unknown>> = {
  content: (items, max) => (items.size <= max ? [...items] : undefined),
  has(items, content) {
    let at = 0;
    for (const item of items) if (differ(item, content[at++])) return false;
    return at === content.length;
  },
  refill(items, content) {
    items.clear();
    for (const item of content) items.add(item);
  },
  places: namedKeys,
  size: (items) => items.size,
  item: (items, key) => items.has(key),
};

const date: Kind<Date> = {
  content: (value) => [Number(value)],
  has: (value, [time]) => !differ(Number(value), time),
  refill: (value, [time]) => value.setTime(time as number),
  places: () => [],
  size: () => 0,
  item: () => undefined,
};

const keyCounts: WeakMap<object, number> = new WeakMap();
/** Tags also hold for values of another realm. */
const byTag: Readonly<Record<string, Kind>> = {
  "[object Map]": map,
  "[object Set]": set,
  "[object Date]": date,
  "[object Uint8Array]": bytes,
};

export function kindOf(value: object): Kind | undefined {
  if (Array.isArray(value)) return array;
  return isPlain(value) ? object : byTag[Object.prototype.toString.call(value)];
}
