import type { DigestPart, DigestRequest, StateDigest } from "../digest.ts";
import { type Fields, isPlain, noFields, unionOf } from "./fields.ts";
import { hashFormat, listedKeys, mix, type Sample, StateHash, textHash } from "./state-hash.ts";

// A release may add properties to a state without changing what old commands do. So the objects that have fields in `initial` are
// split into their properties, and each of those gets its own hash.

/** The fields of a state, by their origin. */
export interface FieldOrigins {
  /** In this release's `initial`. */
  readonly own: Fields;
  /** Only in that of another release. */
  readonly foreign: Fields;
  /** Added by the last restore. */
  readonly added: Fields;
}

interface Place extends FieldOrigins {
  readonly value: unknown;
  readonly path: number;
  readonly isField: boolean;
  readonly ancestors: readonly unknown[];
}

/** At most this many objects are split, and only those with few keys. */
const [splitsMax, keysMax] = [16, 64];
/** The work for a sample of a state that is not split, and of each part otherwise. */
const [stateWork, partWork] = [4_096, 1_024];

/** The default digest of `stateMachine()`. `release` names the version and the fields of `initial`. */
export function* digestOf(
  state: object,
  origins: FieldOrigins,
  release: string,
  sample: Sample | undefined,
  like: DigestRequest["like"],
): Generator<void, StateDigest> {
  const places: Place[] = [{ ...origins, value: state, path: 0, isField: true, ancestors: [] }];
  const parts: DigestPart[] = [];
  let [splits, unlisted] = [0, 0];
  for (const place of places) {
    const { value, path, isField, ancestors } = place;
    const budget = sample ? (ancestors.length === 0 ? stateWork : partWork) : Number.POSITIVE_INFINITY;
    const isSplit = like
      ? like.parts.some((part) => part.path === path && part.hashes.length === 0)
      : place.own.size > 0 && splits < splitsMax;
    const keys = isSplit && isPlain(value) ? listedKeys(value, budget) : undefined;
    const hashes: number[] = [];
    parts.push({ path, isField, hashes });
    if (keys && (like || keys.filter((key) => place.foreign.get(key)?.size !== 0).length <= keysMax)) {
      splits++;
      for (const key of keys.sort()) places.push(below(place, key));
      continue;
    }
    for (const ignored of variantsOf(place)) {
      const hash = new StateHash(sample, ancestors);
      hashes.push(yield* hash.of(value, ignored, budget));
      if (hashes.length === 1 && hash.unlisted > 0) unlisted += (mix(path, hash.unlisted) >>> 0) + 1;
    }
  }
  const kind = `${hashFormat} ${sample ? "sample" : "all"} ${unlisted}`;
  // Another release may decode the same command with other defaults, which select another sample.
  const selection = textHash([...(sample?.keys ?? [])].join());
  return {
    scheme: `${kind} ${release}`,
    replayScheme: `${kind} ${selection}`,
    isWhole: !sample,
    skipsObjects: unlisted > 0,
    parts,
  };
}

function below({ value, path, ancestors, own, foreign, added }: Place, key: string): Place {
  return {
    value: (value as Record<string, unknown>)[key],
    path: mix(path + 1, textHash(key)),
    isField: own.has(key) || foreign.has(key),
    ancestors: [...ancestors, value],
    own: own.get(key) ?? noFields,
    foreign: foreign.get(key) ?? noFields,
    added: added.get(key) ?? noFields,
  };
}

/** The fields that each hash of a part leaves out. Whether a state has them depends on the releases that it has passed through. */
function variantsOf({ foreign, added }: FieldOrigins): Fields[] {
  return [
    ...new Set([foreign, noFields, unionOf(foreign, added)].map((one) => (one.size > 0 ? one : noFields))),
  ];
}
