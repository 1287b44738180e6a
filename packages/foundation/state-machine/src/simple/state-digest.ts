import type { DigestPart, DigestRequest, StateDigest } from "../digest.ts";
import { type Fields, isPlain, noFields, unionOf } from "./fields.ts";
import { hashFormat, listedKeys, mix, type Sample, StateHash, textHash } from "./state-hash.ts";

// A release may add properties to a state without changing what old commands do. So the objects that have fields in `initial` are
// split into their properties, and each of those gets its own hash.

/** The fields of a state, by their origin. */
interface FieldOrigins {
  /** In this release's `initial`. */
  readonly own: Fields;
  /** Only in that of another release. */
  readonly foreign: Fields;
  /** Added by the last restore. */
  readonly added: Fields;
}

/** A state, and what its digest must know of the release. */
export interface HashedState extends FieldOrigins {
  readonly value: unknown;
  /** The state of `initial`. Only needed if fields were added. */
  readonly initial: unknown;
  readonly release: string;
  /** The field that holds the user's state, unless that is the whole state. */
  readonly userField: string | undefined;
}

interface Place extends FieldOrigins {
  readonly value: unknown;
  readonly initial: unknown;
  readonly path: number;
  readonly parent: number | undefined;
  readonly keys: readonly string[];
  readonly isField: boolean;
  readonly isAdded: boolean;
  readonly isForeign: boolean;
  readonly ancestors: readonly unknown[];
}

/** At most this many objects are split, and only those with few keys. */
const [splitsMax, keysMax] = [16, 64];
/** The work for a sample of a state that is not split, and of each part otherwise. */
const [stateWork, partWork] = [4_096, 1_024];

/** The default digest of `stateMachine()`. */
export function* digestOf(
  { release, userField, ...root }: HashedState,
  sample: Sample | undefined,
  like: DigestRequest["like"],
): Generator<void, StateDigest> {
  const places: Place[] = [
    {
      ...root,
      path: 0,
      parent: undefined,
      keys: [],
      isField: true,
      isAdded: false,
      isForeign: false,
      ancestors: [],
    },
  ];
  const parts: DigestPart[] = [];
  let [splits, unlisted] = [0, 0];
  for (const place of places) {
    const { value, path, parent, isField, ancestors, own, foreign } = place;
    const budget = sample ? (ancestors.length === 0 ? stateWork : partWork) : Number.POSITIVE_INFINITY;
    const isSplit = like
      ? like.parts.some((part) => part.path === path && part.hashes.length === 0)
      : own.size > 0 && splits < splitsMax;
    const keys = isSplit && isPlain(value) ? listedKeys(value, budget) : undefined;
    const hashes: number[] = [];
    const isWritten = place.isAdded && !(yield* isInitial(place, sample, budget));
    const origin = { name: nameOf(place.keys, userField), parent, isWritten, isForeign: place.isForeign };
    parts.push({ path, isField, hasFields: own.size + foreign.size > 0, hashes, origin });
    if (keys && (like || keys.filter((key) => foreign.get(key)?.size !== 0).length <= keysMax)) {
      splits++;
      for (const key of keys.sort()) places.push(below(place, key));
      continue;
    }
    for (const ignored of variantsOf(foreign, yield* unwrittenFields(place, sample, budget))) {
      const hash = new StateHash(sample, ancestors);
      hashes.push(yield* hash.of(value, ignored, budget));
      if (hashes.length === 1 && hash.unlisted > 0) unlisted += (mix(path, hash.unlisted) >>> 0) + 1;
    }
  }
  // Another release may decode the same command with other defaults, which select another sample.
  const selection = textHash([...(sample?.keys ?? [])].join());
  const scheme = `${hashFormat} ${sample ? "sample" : "all"} ${unlisted} ${selection}`;
  return { scheme, replayScheme: scheme, release, isWhole: !sample, skipsObjects: unlisted > 0, parts };
}

function nameOf(keys: readonly string[], userField: string | undefined): readonly string[] | string {
  if (userField === undefined || keys.length === 0) return keys;
  return keys[0] === userField ? keys.slice(1) : keys[0]!;
}

function below(
  { value, initial, path, keys, ancestors, own, foreign, added, isForeign }: Place,
  key: string,
): Place {
  return {
    value: (value as Record<string, unknown>)[key],
    initial: isPlain(initial) ? initial[key] : undefined,
    path: mix(path + 1, textHash(key)),
    parent: path,
    keys: [...keys, key],
    isField: own.has(key) || foreign.has(key),
    isAdded: added.get(key)?.size === 0,
    isForeign: isForeign || foreign.get(key)?.size === 0,
    ancestors: [...ancestors, value],
    own: own.get(key) ?? noFields,
    foreign: foreign.get(key) ?? noFields,
    added: added.get(key) ?? noFields,
  };
}

function* isInitial(place: Place, sample: Sample | undefined, budget: number): Generator<void, boolean> {
  const hashOf = (value: unknown): Generator<void, number> =>
    new StateHash(sample, []).of(value, place.foreign, budget);
  return (yield* hashOf(place.value)) === (yield* hashOf(place.initial));
}

/** The added fields below a place that still have their initial values. */
function* unwrittenFields(place: Place, sample: Sample | undefined, budget: number): Generator<void, Fields> {
  const unwritten = new Map<string, Fields>();
  if (!isPlain(place.value)) return unwritten;
  // A sample has no time for so many. The next hash of the whole state checks them.
  if (sample && place.added.size > keysMax) return place.added;
  for (const [i, key] of [...place.added.keys()].entries()) {
    if (i % keysMax === keysMax - 1) yield;
    const inner = below(place, key);
    const fields = inner.isAdded ? noFields : yield* unwrittenFields(inner, sample, budget);
    if (inner.isAdded ? yield* isInitial(inner, sample, budget) : fields.size > 0) unwritten.set(key, fields);
  }
  return unwritten;
}

/** The fields that each hash of a part leaves out. Whether a state has them depends on the releases that it has passed through. */
function variantsOf(foreign: Fields, unwritten: Fields): Fields[] {
  return [
    ...new Set(
      [foreign, noFields, unionOf(foreign, unwritten)].map((one) => (one.size > 0 ? one : noFields)),
    ),
  ];
}
