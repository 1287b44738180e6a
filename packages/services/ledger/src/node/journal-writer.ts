import type { Journal } from "@coterie/storage";
import { bundleBytes, readBundle, writeBundle } from "../core/entries/bundle.ts";
import { leafHash } from "../core/merkle/hashes.ts";
import { LedgerBusyError } from "../errors.ts";
import type { MerkleLog } from "./merkle/merkle-log.ts";
import type { Writer } from "./writer.ts";

export interface JournalLimits {
  /** Concurrent appends share a record of up to an eighth of this size. At 8 MiB, this is about 5,000 entries of 200 bytes. */
  readonly segmentBytes: number;
  readonly pendingBytesMax: number;
}

interface Append {
  readonly bundle: Uint8Array;
  readonly count: number;
  /** Whether the entries follow those of the previous append in the same call. */
  readonly isContinued: boolean;
  readonly resolve: (first: number) => void;
  readonly reject: (error: Error) => void;
}

const indexBytes = 8;

/**
 * Writes entries to the journal. All entries that arrive during a write share the next record and therefore one sync. A record
 * consists of the index of its first entry and a bundle, and is written completely or not at all.
 */
export class JournalWriter implements Writer {
  readonly #journal: Journal;
  readonly #merkleLog: MerkleLog;
  readonly #recordBytesMax: number;
  readonly #pendingBytesMax: number;
  onDurable: (bytes: number) => void = () => {};
  onFailure: (error: Error) => void = () => {};
  waitForRoom: () => Promise<void> = async () => {};
  #queue: Append[] = [];
  pendingBytes = 0;
  #running: Promise<void> | undefined;

  constructor(journal: Journal, merkleLog: MerkleLog, { segmentBytes, pendingBytesMax }: JournalLimits) {
    this.#journal = journal;
    this.#merkleLog = merkleLog;
    this.#recordBytesMax = segmentBytes / 8;
    this.#pendingBytesMax = pendingBytesMax;
  }

  /** Entries are added to the Merkle log once they are durable. */
  get durable(): number {
    return this.#merkleLog.size;
  }

  async append(entries: readonly Uint8Array[]): Promise<number> {
    const bytes = bundleBytes(entries);
    if (this.pendingBytes > 0 && this.pendingBytes + bytes > this.#pendingBytesMax)
      throw new LedgerBusyError(
        `${this.pendingBytes} bytes are waiting to be written, and ${bytes} more would exceed pendingBytesMax. Await earlier appends.`,
      );
    const parts = splitAt(entries, this.#recordBytesMax - indexBytes);
    const durable = parts.map((part, i) => this.#add(part, i > 0));
    this.#running ??= this.#run();
    const [first] = await Promise.all(durable);
    return first!;
  }

  prepareTrim(): () => Promise<void> {
    const { end } = this.#journal;
    return () => this.#journal.trim(end);
  }

  async settled(): Promise<void> {
    while (this.#running) await this.#running;
  }

  async close(): Promise<void> {
    await this.#journal[Symbol.asyncDispose]();
  }

  #add(entries: readonly Uint8Array[], isContinued: boolean): Promise<number> {
    // Copies the entries, because the caller may reuse its buffers.
    const bundle = writeBundle(entries);
    this.pendingBytes += bundle.length;
    return new Promise((resolve, reject) => {
      this.#queue.push({ bundle, count: entries.length, isContinued, resolve, reject });
    });
  }

  async #run(): Promise<void> {
    // Waits for all appends of this event loop turn.
    await Promise.resolve();
    while (this.#queue.length > 0) {
      const appends = this.#take();
      try {
        await this.waitForRoom();
        await this.#commit(appends);
      } catch (error) {
        // The later entries of a call must not be added without the earlier ones.
        while (this.#queue[0]?.isContinued) appends.push(this.#queue.shift()!);
        for (const { reject } of appends) reject(error as Error);
        if ((error as { code?: unknown }).code === "JOURNAL_FAILED") this.onFailure(error as Error);
      }
      for (const { bundle } of appends) this.pendingBytes -= bundle.length;
    }
    this.#running = undefined;
  }

  #take(): Append[] {
    let bytes = indexBytes;
    let count = 0;
    for (const { bundle } of this.#queue) {
      bytes += bundle.length;
      if (count > 0 && bytes > this.#recordBytesMax) break;
      count++;
    }
    return this.#queue.splice(0, count);
  }

  async #commit(appends: readonly Append[]): Promise<void> {
    let index = this.#merkleLog.size;
    const record = encodeRecord(
      index,
      appends.map(({ bundle }) => bundle),
    );
    const written = this.#journal.append([record]);
    // Hashes the entries while the disk is writing.
    const { entries } = readBundle(record.subarray(indexBytes));
    const leaves = entries.map(leafHash);
    await written;
    for (const [i, entry] of entries.entries()) this.#merkleLog.add(entry, leaves[i]!);
    this.onDurable(record.length);
    for (const { count, resolve } of appends) {
      resolve(index);
      index += count;
    }
  }
}

/** Splits entries into parts of at most `bytesMax` bytes. A larger entry gets a part of its own. */
function splitAt(entries: readonly Uint8Array[], bytesMax: number): Uint8Array[][] {
  const parts: Uint8Array[][] = [[]];
  let bytes = 0;
  for (const entry of entries) {
    const more = bundleBytes([entry]);
    if (bytes + more > bytesMax && bytes > 0) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)!.push(entry);
    bytes += more;
  }
  return parts;
}

function encodeRecord(first: number, bundles: readonly Uint8Array[]): Uint8Array {
  const index = new Uint8Array(indexBytes);
  new DataView(index.buffer).setBigUint64(0, BigInt(first));
  return Buffer.concat([index, ...bundles]);
}

/** Parses a journal record. The entries are views of the record. */
export function decodeRecord(record: Uint8Array): { first: number; entries: Uint8Array[] } {
  const first = Number(new DataView(record.buffer, record.byteOffset).getBigUint64(0));
  return { first, entries: readBundle(record.subarray(indexBytes)).entries };
}
