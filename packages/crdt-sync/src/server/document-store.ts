import { Reader, Writer } from "@coterie/crdt";
import type { Disk } from "@coterie/node-kit";
import { type Journal, openJournal, openSnapshots } from "@coterie/storage";
import { Catalog } from "./catalog.ts";

const FOLDER = "crdt-sync";

/** The last saved state of a document, and the updates since then. */
export interface SavedDocument {
  readonly whole: Uint8Array | undefined;
  readonly updates: readonly Uint8Array[];
}

/** The metadata of a saved document, stored as JSON. */
export interface Summary {
  readonly bytes: number;
  /** The digest of the document's version. Earlier releases stored no metadata. */
  readonly digest?: string;
}

interface JournalEntry {
  /** Position in the journal. */
  readonly position: number;
  readonly update: Uint8Array;
}

/**
 * Documents on disk. Updates to all documents go into one journal, so that many updates share one disk sync. A document with
 * many updates is saved as a whole in its own folder, after which the journal can be truncated.
 */
export class DocumentStore implements AsyncDisposable {
  readonly catalog: Catalog;
  readonly #disk: Disk;
  /** The folders of the documents that were saved as a whole. */
  readonly #folders: Set<string>;
  /** The summaries that have been read or written so far, by document name. */
  readonly #summaries = new Map<string, Promise<Summary>>();
  readonly #journal: Journal;
  /** Updates since the last save, by document name. */
  readonly #unsaved: Map<string, JournalEntry[]>;
  /** Updates that are being written, with lower bounds for their positions. */
  readonly #writing = new Set<{
    readonly name: string;
    readonly from: number;
    readonly written: Promise<void>;
  }>();

  private constructor(
    disk: Disk,
    journal: Journal,
    unsaved: Map<string, JournalEntry[]>,
    folders: readonly string[],
  ) {
    this.catalog = new Catalog([...folders.filter(isDocumentFolder).map(nameOf), ...unsaved.keys()]);
    this.#folders = new Set(folders);
    this.#disk = disk;
    this.#journal = journal;
    this.#unsaved = unsaved;
  }

  static async open(disk: Disk): Promise<DocumentStore> {
    const folders = await disk.list(`${FOLDER}/documents`);
    const unsaved = new Map<string, JournalEntry[]>();
    const journal = await openJournal(disk, {
      folder: `${FOLDER}/journal`,
      identity: "crdt-sync",
      replay(record, position) {
        const reader = new Reader(record);
        const name = reader.text();
        addEntry(unsaved, name, { position, update: reader.raw(reader.left).slice() });
      },
    });
    return new DocumentStore(disk, journal, unsaved, folders);
  }

  /** Names of documents with unsaved updates, in the order of their oldest updates. */
  get unsaved(): readonly string[] {
    return [...this.#unsaved].sort(([, a], [, b]) => a[0]!.position - b[0]!.position).map(([name]) => name);
  }

  get journalBytes(): number {
    return this.#journal.end - this.#journal.start;
  }

  unsavedBytes(name: string): number {
    return (this.#unsaved.get(name) ?? []).reduce((sum, { update }) => sum + update.length, 0);
  }

  async read(name: string): Promise<SavedDocument> {
    // The document may have been closed while the disk was still writing its last updates.
    const writes = [...this.#writing].filter((update) => update.name === name);
    await Promise.allSettled(writes.map(({ written }) => written));
    // A save during this read may cover some of these updates. Applying an update twice is harmless.
    const updates = (this.#unsaved.get(name) ?? []).map(({ update }) => update);
    if (!this.#folders.has(folderOf(name))) return { whole: undefined, updates };
    // Opening a folder removes its drafts, so the summary must not be read later, while the document is being saved.
    await this.summary(name);
    return { whole: await this.#read(pathOf(name)), updates };
  }

  /** Describes the last saved state of a document, usually without reading the document. */
  summary(name: string): Promise<Summary> {
    if (!this.#folders.has(folderOf(name))) return Promise.resolve({ bytes: 0 });
    let summary = this.#summaries.get(name);
    if (summary === undefined) {
      summary = this.#readSummary(pathOf(name));
      this.#summaries.set(name, summary);
      summary.catch(() => this.#summaries.delete(name));
    }
    return summary;
  }

  async #readSummary(folder: string): Promise<Summary> {
    const latest = await (await openSnapshots(this.#disk, { folder, keep: 1 })).latest();
    if (latest?.metadata.length) return JSON.parse(Buffer.from(latest.metadata).toString()) as Summary;
    return { bytes: (await this.#read(folder))?.length ?? 0 };
  }

  /** Returns the number of changes that a document had each time its history was discarded. */
  async historyLengths(name: string): Promise<readonly number[]> {
    const names = (await this.#listPast()).map((folder) => folder.split("."));
    return names
      .filter(([folder]) => folder === folderOf(name))
      .map(([, changes]) => Number(changes))
      .sort((a, b) => a - b);
  }

  /** Returns the discarded history in order, as updates for pages that were offline. */
  async history(name: string): Promise<readonly Uint8Array[]> {
    const found: Uint8Array[] = [];
    for (const changes of await this.historyLengths(name)) {
      const bytes = await this.#read(historyPathOf(name, changes));
      if (bytes !== undefined) found.push(bytes);
    }
    return found;
  }

  async saveHistory(name: string, changes: number, bytes: Uint8Array): Promise<void> {
    await this.#listPast();
    await this.#writeFile(historyPathOf(name, changes), bytes);
  }

  /** Appends an update to the journal. Resolves once it is durable. */
  async append(name: string, update: Uint8Array): Promise<void> {
    const inFlight = { name, from: this.#journal.end, written: this.#write(name, update) };
    this.#writing.add(inFlight);
    try {
      await inFlight.written;
    } finally {
      this.#writing.delete(inFlight);
    }
  }

  async #write(name: string, update: Uint8Array): Promise<void> {
    const writer = new Writer(update.length + name.length + 8);
    writer.text(name);
    writer.raw(update);
    const position = await this.#journal.append([writer.bytes()]);
    addEntry(this.#unsaved, name, { position, update });
  }

  /** Saves a whole document. `bytes` must include all updates appended before. */
  async save(name: string, bytes: Uint8Array, digest: string): Promise<void> {
    const covered = this.#unsaved.get(name)?.length ?? 0;
    const summary: Summary = { bytes: bytes.length, digest };
    await this.#writeFile(pathOf(name), bytes, Buffer.from(JSON.stringify(summary)));
    this.#folders.add(folderOf(name));
    this.#summaries.set(name, Promise.resolve(summary));
    await this.#trimJournal(name, covered);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#journal[Symbol.asyncDispose]();
  }

  async #trimJournal(name: string, covered: number): Promise<void> {
    const unsaved = this.#unsaved.get(name);
    unsaved?.splice(0, covered);
    if (unsaved?.length === 0) this.#unsaved.delete(name);
    let needed = this.#journal.end;
    for (const entries of this.#unsaved.values()) needed = Math.min(needed, entries[0]!.position);
    for (const { from } of this.#writing) needed = Math.min(needed, from);
    await this.#journal.trim(needed);
  }

  async #listPast(): Promise<readonly string[]> {
    await this.#disk.createFolder(`${FOLDER}/past`);
    return this.#disk.list(`${FOLDER}/past`);
  }

  async #read(folder: string): Promise<Uint8Array | undefined> {
    const snapshots = await openSnapshots(this.#disk, { folder, keep: 1 });
    const latest = await snapshots.latest();
    if (latest === undefined) return undefined;
    const pieces: Uint8Array[] = [];
    for await (const piece of snapshots.read(latest)) pieces.push(piece.slice());
    return Buffer.concat(pieces);
  }

  async #writeFile(
    folder: string,
    bytes: Uint8Array,
    metadata: Uint8Array = new Uint8Array(),
  ): Promise<void> {
    const snapshots = await openSnapshots(this.#disk, { folder, keep: 1 });
    const writer = await snapshots.begin(metadata);
    await writer.write(bytes);
    await writer.commit();
  }
}

function addEntry(unsaved: Map<string, JournalEntry[]>, name: string, record: JournalEntry): void {
  const known = unsaved.get(name);
  if (known === undefined) unsaved.set(name, [record]);
  else known.push(record);
}

/** Encodes any name as a folder name, also for file systems that ignore case. */
const folderOf = (name: string): string => Buffer.from(name).toString("hex");
const nameOf = (folder: string): string => Buffer.from(folder, "hex").toString();
const isDocumentFolder = (folder: string): boolean => /^([0-9a-f]{2})+$/.test(folder);
const pathOf = (name: string): string => `${FOLDER}/documents/${folderOf(name)}`;
const historyPathOf = (name: string, changes: number): string =>
  `${FOLDER}/past/${folderOf(name)}.${changes}`;
