import { type Fields, isPlain } from "./fields.ts";

// Members compare and store these hashes, so any change to them needs a new `hashFormat`.
export const hashFormat = 2;

/** Work is counted in values. A step takes about a millisecond. */
const stepWork = 4_096;
/** A sample takes about this many items from a larger collection. */
const picksMax = 32;
/** To skip this many entries of a map counts as one value, and so does to list this many keys of an object. */
const [skipsPerValue, keysPerValue] = [64, 4];
/** The keys of an object can only be listed at once, which would block the event loop for an object with more keys. */
const keysMax = 50_000;
const small = 64;
/** A sample ends at this depth. The path to a value is searched only so far. */
const pathMax = 200;
const all = Number.POSITIVE_INFINITY;

/** How many keys the larger objects had when they were last listed. */
const keyCounts: WeakMap<object, number> = new WeakMap();
const float = new DataView(new ArrayBuffer(8));

/** Selects a part of the state. */
export interface Sample {
  /** The position of the last command. Each position selects other items. */
  readonly index: number;
  /** The keys that have most likely changed. */
  readonly keys: ReadonlySet<string | number>;
}

export function sampleAfter(index: number, command: unknown): Sample {
  return { index, keys: keysIn(index, command) };
}

/** The first strings and numbers in a command or a query. */
export function keysIn(...found: unknown[]): Set<string | number> {
  const keys = new Set<string | number>();
  for (const value of found)
    if (typeof value === "string" || typeof value === "number") keys.add(value);
    else if (Array.isArray(value) || isPlain(value))
      found.push(...(Array.isArray(value) ? value : Object.values(value)).slice(0, picksMax - found.length));
  return keys;
}

/** Undefined if the object has too many keys for this budget, or had them when it was last listed. */
export function listedKeys(object: object, budget: number): string[] | undefined {
  return listedKeysUpTo(object, Math.min(keysMax, small + keysPerValue * budget), keyCounts);
}

/** `counts` remembers how many keys the larger objects had, because they can only be counted by listing them. */
export function listedKeysUpTo(
  object: object,
  limit: number,
  counts: WeakMap<object, number>,
): string[] | undefined {
  if ((counts.get(object) ?? 0) > limit) return undefined;
  const keys = Object.keys(object);
  if (keys.length > small || counts.has(object)) counts.set(object, keys.length);
  return keys.length <= limit ? keys : undefined;
}

/** Yields nothing for a pause, or the visit of an inner value, whose hash it then gets. */
type Visit = Generator<Visit | undefined, number, number>;

type Entry = readonly [unknown, unknown];

/** The entries of a collection that are hashed. `count` is about their number. */
interface Picked {
  readonly size: number;
  readonly count: number;
  readonly entries: Iterable<Entry>;
}

/**
 * Hashes a whole value in short steps, or a sample with bounded work. The hash depends neither on the order of an object's keys
 * nor on which objects are shared, because a restore can change both.
 */
export class StateHash {
  /**
   * A hash of the places of the objects whose keys were not listed, or 0. They depend on a member's past, and hashes are comparable
   * only if it is equal.
   */
  unlisted = 0;
  readonly #seed: number;
  readonly #keys: Sample["keys"];
  readonly #path: unknown[];
  /** Without these hashes, shared objects could take exponential time. Below `pathMax`, it has all objects, with 0 until they are done. */
  readonly #costly: Map<unknown, number> = new Map();
  #work = 0;
  #pauseAt = stepWork;

  /** `ancestors`: the objects that contain the value. A reference to them is not followed. */
  constructor(sample: Sample | undefined, ancestors: readonly unknown[]) {
    this.#seed = mix(1, sample?.index ?? 0) >>> 0;
    this.#keys = sample?.keys ?? new Set();
    this.#path = [...ancestors];
  }

  /** Leaves out the leaves of `ignored`. */
  *of(value: unknown, ignored: Fields | undefined, budget: number): Generator<void, number> {
    // A chain of references would exceed the call stack.
    const visits = [this.#visit(value, ignored, budget, 0)];
    let hash = 0;
    while (visits.length > 0) {
      const next = visits.at(-1)!.next(hash);
      if (next.done) {
        hash = next.value;
        visits.pop();
      } else if (next.value) visits.push(next.value);
      else yield;
    }
    return hash;
  }

  *#visit(value: unknown, ignored: Fields | undefined, budget: number, place: number): Visit {
    const short = shortHash(value);
    if (short !== undefined) return short;
    if (typeof value === "string" || ArrayBuffer.isView(value))
      return yield* this.#sequence(value as string | Uint8Array, budget);
    const tag = Object.prototype.toString.call(value);
    if (tag === "[object Date]") return mix(2, shortHash(Number(value))!);
    const isDeep = this.#path.length >= pathMax;
    if (budget < 1 || (isDeep && budget !== all) || this.#path.includes(value)) return 0;
    const known = this.#costly.get(value);
    if (known !== undefined) return known;
    const began = this.#work;
    const isObject = isPlain(value);
    const { size, count, entries } = isObject
      ? this.#fields(value, budget, ignored, place)
      : this.#items(value, tag, budget);
    const share = (budget - 1) / count;
    let hash = mix(textHash(tag), size);
    if (isDeep) this.#costly.set(value, 0);
    else this.#path.push(value);
    for (const [key, item] of entries) {
      if (this.#isStepOver()) yield;
      const ofKey = shortHash(key) ?? (yield this.#visit(key, undefined, share / 2, place));
      const one = mix(
        ofKey,
        shortHash(item) ?? (yield this.#visit(item, ignored?.get(key as string), share, mix(place, ofKey))),
      );
      hash = isObject ? (hash + one) | 0 : mix(hash, one);
    }
    if (!isDeep) this.#path.pop();
    if (isDeep || (budget === all && this.#work - began > small)) this.#costly.set(value, hash);
    // The way back up a chain takes time too.
    if (isDeep && this.#isStepOver()) yield;
    return hash;
  }

  #isStepOver(): boolean {
    if (++this.#work < this.#pauseAt) return false;
    this.#pauseAt += stepWork;
    return true;
  }

  *#sequence(value: string | Uint8Array, budget: number): Visit {
    let hash = mix(3, value.length);
    const stride = Math.max(1, Math.ceil(value.length / (small * Math.max(1, budget))));
    for (let at = this.#seed % stride, count = 1; at < value.length; at += stride, count++) {
      hash = mix(hash, typeof value === "string" ? value.charCodeAt(at) : Number(value[at]));
      if (count % small === 0 && this.#isStepOver()) yield;
    }
    return hash;
  }

  #fields(
    object: Record<string, unknown>,
    budget: number,
    ignored: Fields | undefined,
    place: number,
  ): Picked {
    const listed = listedKeys(object, budget);
    const isListed = listed !== undefined;
    const counts = (key: string): boolean => ignored?.get(key)?.size !== 0;
    let keys = isListed ? listed.filter(counts) : [];
    const size = keys.length;
    if (!isListed) this.unlisted += (place >>> 0) + 1;
    if (!isListed || (budget !== all && size > picksMax)) {
      const stride = Math.ceil(size / picksMax);
      keys = [
        ...keys.filter((key) => mix(this.#seed, shortHash(key) ?? key.length) % stride === 0),
        ...Array.from(this.#keys, String).filter((key) => Object.hasOwn(object, key) && counts(key)),
      ];
    }
    return { size, count: keys.length, entries: keys.map((key) => [key, object[key]]) };
  }

  /** A sample has the newest items, a run of items at a changing place, and those that the command names. */
  #items(value: unknown, tag: string, budget: number): Picked {
    const isArray = Array.isArray(value);
    // The next snapshot reports a value that cannot be stored.
    if (!isArray && tag !== "[object Map]" && tag !== "[object Set]")
      return { size: 0, count: 0, entries: [] };
    const items = value as Map<unknown, unknown>;
    const size = isArray ? value.length : items.size;
    const run = Math.ceil(Math.min(picksMax, budget) / 2);
    if (budget === all || size <= 2 * run) return { size, count: size, entries: items.entries() };
    const end = isArray ? size : Math.min(size, Math.floor(skipsPerValue * budget));
    const from = this.#seed % (end - run);
    const keys: unknown[] = [...this.#keys].filter((key) =>
      isArray ? typeof key === "number" : items.has(key),
    );
    if (isArray) for (let i = 0; i < run; i++) keys.push(from + i, end - run + i);
    else {
      let at = 0;
      for (const key of items.keys()) {
        if (at >= end - run || (at >= from && at < from + run)) keys.push(key);
        if (++at === end) break;
      }
    }
    const entries = keys.map((key): Entry => [key, isArray ? value[key as number] : items.get?.(key)]);
    return { size, count: keys.length, entries };
  }
}

/** Undefined for an object or a long string. */
function shortHash(value: unknown): number | undefined {
  if (typeof value === "string") return value.length > small ? undefined : textHash(value);
  if (typeof value === "object" && value !== null) return undefined;
  // NaN has many encodings.
  if (typeof value !== "number" || Number.isNaN(value))
    return typeof value === "function" ? 0 : mix(4, textHash(String(value)));
  float.setFloat64(0, value);
  return mix(mix(5, float.getInt32(0)), float.getInt32(4));
}

export function textHash(text: string): number {
  let hash = 6;
  for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
  return hash;
}

export function mix(hash: number, value: number): number {
  const product = Math.imul((Math.imul(hash, 31) + 1) ^ value, 0x9e3779b1);
  return product ^ (product >>> 15);
}
