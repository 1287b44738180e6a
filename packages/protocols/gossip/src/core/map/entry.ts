import { murmur3 } from "@coterie/hashing";
import type { Entry, Version } from "../../gen/replica.ts";

/** The value of every tombstone. An empty array of its own would double a tombstone's memory. */
export const noValue: Uint8Array = /* @__PURE__ */ new Uint8Array(0);

/** A hybrid logical timestamp. */
export interface Time {
  readonly wallMs: number;
  readonly logical: number;
}

/** The fields that determine which of two entries wins. Their combination is unique for every write. */
export type Stamped = Pick<Entry, "wallMs" | "logical" | "writer" | "opening">;

export function compareTimes(a: Time, b: Time): number {
  return a.wallMs - b.wallMs || a.logical - b.logical;
}

/**
 * The conflict rule: the later write wins; ties go to the greater writer id. Above 0: `a` wins. A restored folder can repeat a
 * writer id, so the opening decides last.
 */
export function compareEntries(a: Stamped, b: Stamped): number {
  return compareTimes(a, b) || (a.writer === b.writer ? a.opening - b.opening : a.writer < b.writer ? -1 : 1);
}

export function versionOf({ key, wallMs, logical, writer, deleted, opening, count }: Version): Version {
  return { key, wallMs, logical, writer, deleted, opening, count };
}

/** The key, timestamp and writer of a write. */
export function writeId({ key, wallMs, logical, writer }: Version): string {
  return `${key}\n${wallMs}.${logical}.${writer}`;
}

/** The text of the last opening. Converting a large number is slow, and rumors come in series. */
let last = { opening: 0, text: "0." };

/** A short id of a write, because peers return it for each rumor that they knew. */
export function rumorId({ opening, count }: Version): string {
  if (opening !== last.opening) last = { opening, text: `${opening.toString(36)}.` };
  return last.text + count;
}

/** The two halves of an entry's digest. It covers only the write's id, because the value of a write never changes. */
export function digestOf(entry: Entry): { readonly high: number; readonly low: number } {
  const id = writeId(entry);
  const high = murmur3.string!(id, 0x5f3a_9c41) | 0;
  return { high, low: murmur3.string!(id, 0x1b87_3593) ^ entry.opening };
}

/** Selects the leaf of a key in the digest tree. */
export function keyHash(key: string): number {
  return murmur3.string!(key, 0);
}

/** Upper bound of an entry's bytes in a message. */
export function entryBytes({ key, writer, value, stores }: Entry): number {
  return key.length * 3 + writer.length + value.length + (stores?.length ?? 0) + 48;
}
