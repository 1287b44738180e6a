/** Describes a state, so that it can be compared with another member's, and with the outcome of a replay. */
export interface StateDigest {
  /** Members compare only digests of the same scheme. */
  readonly scheme: string;
  /** A replay is compared only if this is the same. It may be so across releases. */
  readonly replayScheme: string;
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
  /** Parts are equal if they have a hash in common. An object whose properties are parts has none. */
  readonly hashes: number[];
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
 * Whether two digests agree on the parts that both have. One release may compute properties that the other lacks, but if each
 * state has some that the other lacks, they are data.
 */
export function digestsAgree(one: StateDigest, other: StateDigest): boolean {
  const byPath = ({ parts }: StateDigest): Map<number, DigestPart> =>
    new Map(parts.map((part) => [part.path, part]));
  const [here, there] = [byPath(one), byPath(other)];
  const hasMore = ({ parts }: StateDigest, than: Map<number, DigestPart>): boolean =>
    parts.some(({ path, isField }) => !isField && !than.has(path));
  if (hasMore(one, there) && hasMore(other, here)) return false;
  return one.parts.every(({ path, hashes }) => {
    const theirs = there.get(path)?.hashes ?? hashes;
    return hashes.length + theirs.length === 0 || hashes.some((hash) => theirs.includes(hash));
  });
}
