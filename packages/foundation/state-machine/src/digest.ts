/** Describes a state, so that it can be compared with another member's, and with the outcome of a replay. */
export interface StateDigest {
  /** Members compare only digests of the same scheme. */
  readonly scheme: string;
  /** A replay is compared only if this is the same. */
  readonly replayScheme: string;
  /** Differs between releases of a program that differ in `version` or in the fields of `initial`. */
  readonly release?: string | undefined;
  /** False for a sample, which may miss a difference. */
  readonly isWhole: boolean;
  /** Whether an object had too many keys to list them. */
  readonly skipsObjects?: boolean | undefined;
  readonly parts: DigestPart[];
}

export interface DigestPart {
  /** A hash of the keys that lead to this part. */
  readonly path: number;
  /** Whether some release has it in `initial`. */
  readonly isField: boolean;
  /** Whether some release has properties of it in `initial`. */
  readonly hasFields?: boolean | undefined;
  /** Parts are equal if they have a hash in common. An object whose properties are parts has none. */
  readonly hashes: number[];
  /** Is neither sent nor stored. */
  readonly origin?: PartOrigin;
}

/** What only the member that has made a digest knows of a part. */
export interface PartOrigin {
  /** The keys that lead to the part in the user's state, or words for a part outside that state. */
  readonly name: readonly string[] | string;
  /** The `path` of the object that contains the part. */
  readonly parent: number | undefined;
  /** Whether the part is a field that the last restore has added, and that no longer has its initial value. */
  readonly isWritten: boolean;
  /** Whether the part is a field that only another release has. */
  readonly isForeign: boolean;
}

export interface DigestRequest {
  /** The index of the last command, if a sample is enough. */
  readonly sampleAt?: number | undefined;
  /** Asks for the same parts as this digest has. */
  readonly like?: StateDigest | undefined;
}

/** Computes a digest in short steps, between which the state must not change. */
export type DigestSteps = Iterator<void, StateDigest | undefined>;

/**
 * The parts of `own` that differ from `other`. `hasSameParts` is false if the digests are from different releases, and neither was
 * made `like` the other. Each may then have split other objects, and have other fields in those that it has not split.
 */
export function differingParts(
  own: StateDigest,
  other: StateDigest,
  hasSameParts: boolean = own.release === other.release,
): DigestPart[] {
  const byPath = ({ parts }: StateDigest): Map<number | undefined, DigestPart> =>
    new Map(parts.map((part) => [part.path, part]));
  const [here, there] = [byPath(own), byPath(other)];
  // One release may compute properties that the other lacks, but if each state has some that the other lacks, they are data.
  const lacksData = hasSameParts && other.parts.some(({ path, isField }) => !isField && !here.has(path));
  return own.parts.filter(({ path, isField, hasFields, hashes, origin }) => {
    // After a rollback, no answer depends on what the later release has written into its own fields.
    if (origin?.isForeign) return false;
    const theirs = there.get(path);
    if (theirs === undefined) {
      // Only new commands may write a new field, and a release without the field cannot have applied any.
      const isUsedEarly = origin?.isWritten === true && there.get(origin.parent)?.hashes.length === 0;
      return isUsedEarly || (lacksData && !isField);
    }
    if (!hasSameParts && (hasFields || theirs.hasFields)) return false;
    return hashes.length + theirs.hashes.length > 0 && !hashes.some((hash) => theirs.hashes.includes(hash));
  });
}

export function digestsAgree(own: StateDigest, other: StateDigest): boolean {
  return differingParts(own, other).length === 0;
}

const namedMax = 5;

/** Names the parts for a message. The text is empty if the state differs only as a whole. */
export function namesOf(parts: readonly DigestPart[]): string {
  const names = parts
    .map(({ origin: { name } = { name: "" } }) =>
      typeof name === "string" || name.length === 0 ? String(name) : `state.${name.join(".")}`,
    )
    .filter((name) => name !== "");
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : "";
  return names.slice(0, namedMax).join(", ") + more;
}
