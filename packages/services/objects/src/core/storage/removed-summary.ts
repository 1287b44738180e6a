// A deleted object's record leaves the store in the end. Before that, what must outlast the record is merged into one small
// summary for the type.
import { murmur3 } from "@coterie/hashing";
import { padded } from "../keys.ts";

export interface Removed {
  /** The highest `since` of the calls in all removed records. A call with a higher `since` cannot be one of them. */
  readonly since: number;
  /** The highest sequence number of the removed objects, by bucket. A new object continues after that of its bucket. */
  readonly sequences: Readonly<Record<number, number>>;
}

export const noneRemoved: Removed = { since: -1, sequences: {} };

/** The text begins with `since`, so that a transaction can compare it. */
export const encodeRemoved = (removed: Removed): string =>
  `${sinceText(removed.since)}${JSON.stringify(removed)}`;
export const decodeRemoved = (text: string): Removed => JSON.parse(text.slice(sinceText(0).length));
export const sinceText = (since: number): string => padded(since + 1);

const buckets = 1_024;
const bucketOf = (name: string): number => murmur3.string!(name, 0) % buckets;

/** What the record of one object leaves. */
export function removedOf(name: string, since: number, sequence: number): Removed {
  return { since, sequences: sequence === 0 ? {} : { [bucketOf(name)]: sequence } };
}

/** The broadcasts of a new object begin after this number. */
export const sequenceAfter = ({ sequences }: Removed, name: string): number => sequences[bucketOf(name)] ?? 0;

export function covers(all: Removed, part: Removed): boolean {
  return (
    all.since >= part.since &&
    Object.entries(part.sequences).every(([bucket, last]) => (all.sequences[Number(bucket)] ?? 0) >= last)
  );
}

export function merged(parts: readonly Removed[]): Removed {
  const sequences: Record<string, number> = {};
  let { since } = noneRemoved;
  for (const part of parts) {
    since = Math.max(since, part.since);
    for (const [bucket, last] of Object.entries(part.sequences))
      sequences[bucket] = Math.max(sequences[bucket] ?? 0, last);
  }
  return { since, sequences };
}
