import { murmur3 } from "@coterie/hashing";
import type { Entry, Span } from "../../gen/dht.ts";
import { type Identifier, identifierBits, identifierOf, straight, xor } from "../identifiers.ts";
import { bytesOf, compareStamps, isNewer, memoryOf, stampOf } from "./entry.ts";
import { addsExpiry, expiryOf, lacksExpiry } from "./expiry.ts";

/** An entry with its position on the circle. */
export interface StoredEntry {
  readonly entry: Entry;
  readonly id: Identifier;
  /** Insertion order. Entries added after a comparison began were not part of it. */
  readonly order: number;
  readonly sum: number;
}

const slots = 4_096;
const slotWidth = 2 ** identifierBits / slots;
const writersMax = 1_024;
/** Tombstones share this value, because an empty array takes about 200 bytes. */
const noBytes = new Uint8Array(0);

/**
 * A node's entries, by key and by position, with a checksum over any range of positions. If two nodes have the same versions in
 * a range, the checksums are equal.
 */
export class EntryStore {
  readonly #byKey = new Map<string, StoredEntry>();
  readonly #slots: (Set<StoredEntry> | undefined)[] = new Array(slots);
  readonly #sums = new Float64Array(slots);
  readonly #writers: Map<string, string> = new Map();
  /** The keys of values that expire, with the monotonic time of that expiry. It is `Infinity` unless the replica sets it. */
  readonly expiries: Map<string, number> = new Map();
  /** The order of the last entry that was added. */
  order = 0;
  bytes = 0;
  /** The part of `bytes` that tombstones take. */
  tombstoneBytes = 0;
  tombstones = 0;
  /** The sum of `memoryOf` for all tombstones. */
  tombstoneMemory = 0;
  /** Undefined after a tombstone with this date was removed. */
  #oldestTombstoneMs: number | undefined = Number.POSITIVE_INFINITY;

  get size(): number {
    return this.#byKey.size;
  }

  /** The date of the oldest tombstone, or `Infinity` if there is none. */
  get oldestTombstoneMs(): number {
    if (this.#oldestTombstoneMs !== undefined) return this.#oldestTombstoneMs;
    let oldestMs = Number.POSITIVE_INFINITY;
    for (const { entry } of this.values())
      if (entry.deleted) oldestMs = Math.min(oldestMs, stampOf(entry).wallMs);
    this.#oldestTombstoneMs = oldestMs;
    return oldestMs;
  }

  get(key: string): Entry | undefined {
    return this.#byKey.get(key)?.entry;
  }

  find(key: string): StoredEntry | undefined {
    return this.#byKey.get(key);
  }

  /** The insertion order of an entry, if exactly this version is stored. */
  orderOf(entry: Entry): number | undefined {
    const kept = this.#byKey.get(entry.key);
    return kept && compareStamps(stampOf(kept.entry), stampOf(entry)) === 0 ? kept.order : undefined;
  }

  /** Stores the entry if it is newer than the stored one, or has the expiry which that one lacks. */
  put(entry: Entry): boolean {
    const before = this.#byKey.get(entry.key);
    if (before && !isNewer(stampOf(entry), stampOf(before.entry)) && !addsExpiry(entry, before.entry))
      return false;
    if (before) this.#take(before);
    // The map keeps the first string with this key, so an equal one would take the memory again.
    if (before) entry.key = before.entry.key;
    for (const stamp of [entry.stamp, entry.since]) if (stamp) stamp.writer = this.#shared(stamp.writer);
    const id = before?.id ?? identifierOf(entry.key);
    const kept = { entry, id, order: ++this.order, sum: sumOf(entry) };
    this.#byKey.set(entry.key, kept);
    const slot = slotOf(id);
    this.#slots[slot] ??= new Set();
    this.#slots[slot].add(kept);
    this.#sums[slot] = xor(this.#sums[slot]!, kept.sum);
    this.bytes += bytesOf(entry);
    if (entry.deleted) {
      // A view would keep the buffer in memory that it was decoded from.
      entry.value = entry.value.length === 0 ? noBytes : new Uint8Array(entry.value);
      this.#countTombstone(entry, 1);
      if (stampOf(entry).wallMs < (this.#oldestTombstoneMs ?? 0))
        this.#oldestTombstoneMs = stampOf(entry).wallMs;
    }
    if (expiryOf(entry) !== undefined) this.expiries.set(entry.key, Number.POSITIVE_INFINITY);
    return true;
  }

  /** Each message brings its own copy of a writer id, which would take a twentieth of a small entry's memory. */
  #shared(writer: string): string {
    const known = this.#writers.get(writer);
    if (known !== undefined) return known;
    if (this.#writers.size >= writersMax) this.#writers.clear();
    this.#writers.set(writer, writer);
    return writer;
  }

  drop(key: string): void {
    const kept = this.#byKey.get(key);
    if (kept === undefined) return;
    this.#take(kept);
    this.#byKey.delete(key);
  }

  #take(kept: StoredEntry): void {
    const slot = slotOf(kept.id);
    this.#slots[slot]!.delete(kept);
    this.#sums[slot] = xor(this.#sums[slot]!, kept.sum);
    this.bytes -= bytesOf(kept.entry);
    if (kept.entry.deleted) this.#countTombstone(kept.entry, -1);
    if (stampOf(kept.entry).wallMs === this.#oldestTombstoneMs) this.#oldestTombstoneMs = undefined;
    this.expiries.delete(kept.entry.key);
  }

  #countTombstone(entry: Entry, sign: 1 | -1): void {
    this.tombstones += sign;
    this.tombstoneBytes += sign * bytesOf(entry);
    this.tombstoneMemory += sign * memoryOf(entry);
  }

  values(): Iterable<StoredEntry> {
    return this.#byKey.values();
  }

  /** The entries in (after, upTo]. */
  *within(after: Identifier, upTo: Identifier): Generator<StoredEntry> {
    for (const span of straight(after, upTo)) yield* this.in(span);
  }

  *in({ from, to }: Span): Generator<StoredEntry> {
    for (let slot = slotOf(from), last = slotOf(to - 1); slot <= last; slot++) {
      const entries = this.#slots[slot];
      if (entries === undefined) continue;
      for (const kept of entries) if (kept.id >= from && kept.id < to) yield kept;
    }
  }

  /** The number of entries in (after, upTo], and the checksum of their versions. */
  sum(after: Identifier, upTo: Identifier): { readonly count: number; readonly sum: number } {
    let [count, sum] = [0, 0];
    for (const { from, to } of straight(after, upTo))
      for (let slot = slotOf(from), last = slotOf(to - 1); slot <= last; slot++) {
        const entries = this.#slots[slot];
        if (entries === undefined) continue;
        if (from <= slot * slotWidth && to >= (slot + 1) * slotWidth) {
          count += entries.size;
          sum = xor(sum, this.#sums[slot]!);
          continue;
        }
        for (const kept of entries)
          if (kept.id >= from && kept.id < to) {
            count++;
            sum = xor(sum, kept.sum);
          }
      }
    return { count, sum };
  }
}

function slotOf(id: Identifier): number {
  return Math.floor(id / slotWidth);
}

const half = 2 ** 26;

function sumOf(entry: Entry): number {
  const { wallMs, logical, writer } = stampOf(entry);
  return checksumOf(`${entry.key}\0${wallMs}.${logical}.${writer}${lacksExpiry(entry) ? "\0" : ""}`);
}

/** A 52-bit hash. */
export function checksumOf(text: string): number {
  return (murmur3.string!(text, 1) % half) * half + (murmur3.string!(text, 2) % half);
}
