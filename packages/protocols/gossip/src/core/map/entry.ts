import { murmur3 } from "@coterie/hashing";
import type { Entry } from "../../gen/replica.ts";

/** A hybrid logical timestamp. */
export interface Time {
  readonly wallMs: number;
  readonly logical: number;
}

/** The fields that determine which of two entries wins. Their combination is unique for every write. */
export type Stamped = Pick<Entry, "wallMs" | "logical" | "writer">;

export function compareTimes(a: Time, b: Time): number {
  return a.wallMs - b.wallMs || a.logical - b.logical;
}

/** The conflict rule: the later write wins; ties go to the greater writer id. Above 0: `a` wins. */
export function compareEntries(a: Stamped, b: Stamped): number {
  return compareTimes(a, b) || (a.writer === b.writer ? 0 : a.writer < b.writer ? -1 : 1);
}

/** A unique id of one write. */
export function writeId({ key, wallMs, logical, writer }: Stamped & Pick<Entry, "key">): string {
  return `${key}\n${wallMs}.${logical}.${writer}`;
}

/** The two halves of an entry's digest. It covers only the write's id, because the value of a write never changes. */
export function digestOf(entry: Entry): { readonly high: number; readonly low: number } {
  const id = writeId(entry);
  return { high: murmur3.string!(id, 0x5f3a_9c41) | 0, low: murmur3.string!(id, 0x1b87_3593) | 0 };
}

/** Selects the leaf of a key in the digest tree. */
export function keyHash(key: string): number {
  return murmur3.string!(key, 0);
}

/** Upper bound of an entry's bytes in a message. */
export function entryBytes({ key, writer, value }: Entry): number {
  return key.length * 3 + writer.length + value.length + 32;
}
