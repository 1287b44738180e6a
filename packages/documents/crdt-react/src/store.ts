import { useEffect, useMemo, useRef, useSyncExternalStore } from "react";

/** A value that is computed when it is read, at most once for each change. Unchanged parts keep their identity. */
export class Store<T> {
  /** The value for server rendering and hydration. */
  readonly initial: T;
  readonly #compute: () => T;
  readonly #merge: (before: T, next: T) => T;
  readonly #listeners = new Set<() => void>();
  #value: T;
  #isStale = false;

  constructor(initial: T, compute: () => T, merge: (before: T, next: T) => T = reuse) {
    this.#merge = merge;
    this.initial = initial;
    this.#value = initial;
    this.#compute = compute;
  }

  get(): T {
    if (this.#isStale) this.#value = this.#merge(this.#value, this.#compute());
    this.#isStale = false;
    return this.#value;
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  };

  readonly invalidate = (): void => {
    this.#isStale = true;
    for (const listener of [...this.#listeners]) listener();
  };
}

/** Returns the selected part of a store. The component renders again only if the result has different content. */
export function useStore<T, R = T>(store: Store<T>, select?: (value: T) => R): R {
  const committed = useRef<R | undefined>(undefined);
  const [get, getInitial] = useMemo(() => {
    let last: { readonly value: T; readonly result: R } | undefined;
    const resultOf = (value: T): R => {
      if (select === undefined) return value as unknown as R;
      if (last === undefined || last.value !== value)
        last = { value, result: reuse(last ? last.result : committed.current, select(value)) };
      return last.result;
    };
    return [() => resultOf(store.get()), () => resultOf(store.initial)];
  }, [store, select]);
  const result = useSyncExternalStore(store.subscribe, get, getInitial);
  useEffect(() => {
    committed.current = result;
  }, [result]);
  return result;
}

/** Returns a value equal to `next` that uses the equal parts of `before`. Changes neither argument. */
export function reuse<T>(before: unknown, next: T): T {
  if (Object.is(before, next)) return next;
  if (before instanceof Uint8Array && next instanceof Uint8Array)
    return before.length === next.length && before.every((byte, at) => byte === next[at])
      ? (before as T)
      : next;
  if (Array.isArray(before) && Array.isArray(next)) {
    const items = reuseItems(before, next);
    const isSame = before.length === items.length && items.every((item, at) => Object.is(item, before[at]));
    return (isSame ? before : items) as T;
  }
  if (!isPlain(before) || !isPlain(next)) return next;
  const [oldKeys, keys] = [Object.keys(before), Object.keys(next)];
  const values = keys.map((key) => reuse(Object.hasOwn(before, key) ? before[key] : undefined, next[key]));
  const isSame =
    oldKeys.length === keys.length &&
    keys.every((key, at) => key === oldKeys[at] && Object.is(values[at], before[key]));
  if (isSame) return before as T;
  if (keys.every((key, at) => values[at] === next[key])) return next;
  return Object.fromEntries(keys.map((key, at) => [key, values[at]])) as T;
}

/** Items also keep their identity behind an insertion or removal. */
function reuseItems(before: readonly unknown[], next: readonly unknown[]): unknown[] {
  const shift = before.length - next.length;
  let known: Set<unknown> | undefined;
  return next.map((item, at) => {
    if (item === before[at] || typeof item !== "object") return item;
    known ??= new Set(before);
    if (known.has(item)) return item;
    const [here, moved] = [reuse(before[at], item), before[at + shift]];
    return shift !== 0 && here !== before[at] && reuse(moved, item) === moved ? moved : here;
  });
}

function isPlain(value: unknown): value is Record<string, unknown> {
  if (typeof value !== "object" || value === null) return false;
  // React elements are plain objects, but a copy of one is invalid.
  return Object.getPrototypeOf(value) === Object.prototype && !("$$typeof" in value);
}
