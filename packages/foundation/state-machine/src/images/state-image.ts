import { differ, type Keys, type Kind, kindOf, object, probesMax } from "./kinds.ts";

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
  readonly keys: Keys;
}

export interface StateChange {
  /** As in `Guarded`. */
  readonly field: string | undefined;
  readonly depth: number;
  /** False if the image held only some items of the changed collection. */
  readonly isUndone: boolean;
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
  /** The whole content, or the items at the places of `probed`. */
  readonly content: readonly unknown[];
  readonly probed: { readonly size: number; readonly places: Keys } | undefined;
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

  constructor(state: object, { budget, guarded, keys }: ImageRequest) {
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
      const probed = whole
        ? undefined
        : { size: kind.size(value as never), places: kind.places(value as never, keys) };
      const content = whole ?? probed!.places.map((place) => kind.item(value as never, place));
      this.#noted.push({ value, field, depth, kind, content, probed });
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

  get hasChanged(): boolean {
    return this.#noted.some(hasChanged);
  }

  /** Puts back what has changed, as far as the image can. */
  undo(): StateChange[] {
    return this.#noted.filter(hasChanged).map(({ value, field, depth, kind, content, probed }) => {
      if (!probed) kind.refill(value as never, content);
      return { field, depth, isUndone: !probed };
    });
  }
}

function hasChanged({ value, kind, content, probed }: Noted): boolean {
  if (!probed) return !kind.has(value as never, content);
  for (let i = 0; i < content.length; i++)
    if (differ(kind.item(value as never, probed.places[i]!), content[i])) return true;
  return kind.size(value as never) !== probed.size;
}
