import { murmur3 } from "@coterie/hashing";
import { equalBytes } from "@coterie/ports";
import type { Entry, Stamp } from "../../gen/dht.ts";

/** Below 0 if `one` was written before `other`. A total order: no two writes have the same timestamp. */
export function compareStamps(one: Stamp, other: Stamp): number {
  return (
    one.wallMs - other.wallMs ||
    one.logical - other.logical ||
    (one.writer === other.writer ? 0 : one.writer < other.writer ? -1 : 1)
  );
}

/** Whether the first timestamp is later than the second, or there is no second. */
export function isNewer(one: Stamp, other: Stamp | undefined): boolean {
  return other === undefined || compareStamps(one, other) > 0;
}

export function laterOf(one: Stamp | undefined, other: Stamp | undefined): Stamp | undefined {
  return other && isNewer(other, one) ? other : one;
}

export function stampOf(entry: Entry): Stamp {
  return entry.stamp!;
}

/** An entry without key and timestamp. */
export type Content = Pick<Entry, "value" | "deleted"> &
  Partial<Pick<Entry, "after" | "confirmed" | "since" | "expiresAtMs">> & {
    /** The timestamp of the version that the writer has read. The write gets a later one. */
    readonly follows?: Stamp | undefined;
  };

/** Merges two versions. Returns undefined if the merge fails. */
export type Merge = (later: Entry, earlier: Entry) => Content | undefined;

/**
 * The entry that results from two versions of a key: the later one, or both merged. A merged value that differs from both is a
 * new version, later than both. Returns undefined if the versions cannot be merged.
 */
export function combine(before: Entry, entry: Entry, merge: Merge | undefined): Entry | undefined {
  const order = compareStamps(stampOf(entry), stampOf(before));
  const last = order > 0 ? entry : before;
  if (merge === undefined || order === 0) return last;
  const merged = merge(last, order > 0 ? before : entry);
  if (merged === undefined) return undefined;
  const { value, deleted, after, confirmed, since } = merged;
  if (hasHistory(last, merged)) {
    // The merged value may equal one of the two although its bytes differ, because parts may be in another order.
    const itself = equalBytes(value, last.value) ? merged : merge(last, last);
    if (itself && equalBytes(value, itself.value)) return last;
  }
  return {
    ...last,
    value,
    deleted,
    after,
    confirmed,
    since,
    stamp: mergedStamp(stampOf(last), digestOf(merged)),
  };
}

/** With `merge`, the timestamp of the key's last deletion that an entry knows of. */
export function deletionOf({ deleted, after, stamp }: Entry): Stamp | undefined {
  return after ?? (deleted ? stamp : undefined);
}

/** Whether both agree in everything besides their values that decides how they are merged. */
function hasHistory(entry: Entry, { deleted, after, confirmed, since }: Content): boolean {
  return (
    entry.deleted === deleted &&
    (after === undefined || isSameStamp(after, deletionOf(entry))) &&
    isSameStamp(confirmed, entry.confirmed) &&
    isSameStamp(since, entry.since)
  );
}

export function isSameStamp(one: Stamp | undefined, other: Stamp | undefined): boolean {
  return one && other ? compareStamps(one, other) === 0 : one === other;
}

/**
 * The timestamp of a merged version directly follows that of its latest write, because "!" sorts before all characters of writer
 * ids. So no number of merges lifts it above a deletion that follows this write. With the digest, nodes that get the same
 * timestamp have the same content.
 */
function mergedStamp({ wallMs, logical, writer }: Stamp, digest: string): Stamp {
  const [, first = writer, count = "0"] = /^(.*)!(\w{8})\./.exec(writer) ?? [];
  const merges = (Number.parseInt(count, 36) + 1).toString(36).padStart(8, "0");
  // `join` creates one string, which takes less memory than its parts.
  return { wallMs, logical, writer: [first, "!", merges, ".", digest].join("") };
}

function digestOf({ value, after, confirmed, since }: Content): string {
  const history = [after, confirmed, since].map((one) => one && `${one.wallMs}.${one.logical}.${one.writer}`);
  const base = murmur3.string!(history.join(), 0);
  return [1, 2, 3, 4].map((seed) => murmur3.bytes(value, (base ^ seed) >>> 0).toString(36)).join(".");
}

export function bytesOf({ key, value }: Entry): number {
  return key.length + value.length + 64;
}

/** An upper estimate of the memory that a stored tombstone takes, as measured on Node 24. A character can take two bytes. */
export function memoryOf({ key, value, stamp, after, confirmed }: Entry): number {
  const valueBytes = value.length > 0 ? value.length + 250 : 0;
  return 450 + 2 * key.length + stamp!.writer.length + valueBytes + (after ? 150 : 0) + (confirmed ? 150 : 0);
}

/** Splits entries into batches of limited size, with at least one entry each. */
export function* batches(entries: Iterable<Entry>, bytesMax: number): Generator<Entry[]> {
  let batch: Entry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    const more = bytesOf(entry);
    if (batch.length > 0 && bytes + more > bytesMax) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(entry);
    bytes += more;
  }
  if (batch.length > 0) yield batch;
}
