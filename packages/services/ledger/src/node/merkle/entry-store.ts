import { readBundle, writeBundle } from "../../core/entries/bundle.ts";
import { tilePath, tileWidth } from "../../core/merkle/tiles.ts";
import { LedgerDamagedError } from "../../errors.ts";
import type { PublicFile, PublicFiles } from "../public-files.ts";
import { LruCache } from "./lru-cache.ts";

const bundlesCached = 16;

/** The entries of a ledger. The newest entries are in memory, and all others are in files that never change. */
export class EntryStore {
  readonly #files: PublicFiles;
  readonly #read: LruCache<readonly Uint8Array[]> = new LruCache(bundlesCached);
  /** The entries from index `#first` on. A bundle starts at this index. */
  #recent: Uint8Array[];
  #first: number;

  constructor(files: PublicFiles, first: number, recent: readonly Uint8Array[]) {
    this.#files = files;
    this.#first = first;
    this.#recent = [...recent];
  }

  /** Opens the store for a published tree with `size` entries. */
  static async open(files: PublicFiles, size: number): Promise<EntryStore> {
    const width = size % tileWidth;
    const entries = width === 0 ? [] : await readEntries(files, Math.floor(size / tileWidth), width);
    return new EntryStore(files, size - width, entries);
  }

  add(entry: Uint8Array): void {
    this.#recent.push(entry);
  }

  async get(index: number): Promise<Uint8Array> {
    if (index >= this.#first) return this.#recent[index - this.#first]!;
    const bundle = Math.floor(index / tileWidth);
    const entries = await this.#read.get(String(bundle), () => readEntries(this.#files, bundle, tileWidth));
    return entries[index % tileWidth]!;
  }

  /** Returns the files that must be written to publish the first `size` entries. */
  unwritten(size: number): { readonly full: readonly PublicFile[]; readonly partial: readonly PublicFile[] } {
    const full: PublicFile[] = [];
    const partial: PublicFile[] = [];
    const end = size - this.#first;
    for (let at = 0; at < end; at += tileWidth) {
      const entries = this.#recent.slice(at, Math.min(at + tileWidth, end));
      const path = tilePath("entries", (this.#first + at) / tileWidth, entries.length);
      (entries.length === tileWidth ? full : partial).push({ path, bytes: () => writeBundle(entries) });
    }
    return { full, partial };
  }

  /** Called when all entries before index `before` are in files. `before` must be the start of a bundle. */
  written(before: number): void {
    this.#recent = this.#recent.slice(before - this.#first);
    this.#first = before;
  }
}

async function readEntries(files: PublicFiles, bundle: number, width: number): Promise<Uint8Array[]> {
  const path = tilePath("entries", bundle, width);
  const bytes = await files.read(path);
  const { entries, rest } = readBundle(bytes ?? new Uint8Array());
  if (entries.length !== width || rest > 0)
    throw new LedgerDamagedError(
      `The file ${path} is missing or damaged. Run \`auditLedger\` to find the affected entries.`,
    );
  return entries;
}
