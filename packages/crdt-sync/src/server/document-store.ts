import { Reader, Writer } from "@coterie/crdt";
import type { Disk } from "@coterie/node-kit";
import { type Journal, openJournal, openSnapshots } from "@coterie/storage";
import { Catalog } from "./catalog.ts";
import { Turns } from "./turns.ts";
import { Unsaved } from "./unsaved.ts";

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
  readonly #unsaved: Unsaved;
  /** Limits the open files when thousands of pages arrive or leave at once. */
  readonly #reads = new Turns(32);
  readonly #saves = new Turns(8);
  /** The folders of discarded history, by the folder of their document. */
  #past: Promise<Map<string, number[]>> | undefined;
  /** Updates that are being written, with lower bounds for their positions. */
  readonly #writing = new Set<{
    readonly name: string;
    readonly from: number;
    readonly written: Promise<void>;
  }>();

  private constructor(disk: Disk, journal: Journal, unsaved: Unsaved, folders: readonly string[]) {
    this.catalog = new Catalog([...folders.filter(isDocumentFolder).map(nameOf), ...unsaved.names]);
    this.#folders = new Set(folders);
    this.#disk = disk;
    this.#journal = journal;
    this.#unsaved = unsaved;
  }

  static async open(disk: Disk): Promise<DocumentStore> {
    const folders = await disk.list(`${FOLDER}/documents`);
    const unsaved = new Unsaved();
    const journal = await openJournal(disk, {
      folder: `${FOLDER}/journal`,
      identity: "crdt-sync",
      replay(record, position) {
        const reader = new Reader(record);
        const name = reader.text();
        unsaved.add(name, position, reader.raw(reader.left));
      },
    });
    return new DocumentStore(disk, journal, unsaved, folders);
  }

  get unsaved(): Pick<Unsaved, "names" | "oldest" | "has" | "bytes"> {
    return this.#unsaved;
  }

  get journalBytes(): number {
    return this.#journal.end - this.#journal.start;
  }

  async read(name: string): Promise<SavedDocument> {
    // The document may have been closed while the disk was still writing its last updates.
    await this.#whenWritten(name);
    // A save during this read may cover some of these updates. Applying an update twice is harmless.
    const updates = this.#unsaved.updates(name);
    if (!this.#folders.has(folderOf(name))) return { whole: undefined, updates };
    // Opening a folder removes its drafts, so the summary must not be read later, while the document is being saved.
    return this.#reads.run(async () => {
      await this.summary(name);
      return { whole: await this.#read(pathOf(name)), updates };
    });
  }

  async #whenWritten(name: string): Promise<void> {
    const writes = [...this.#writing].filter((update) => update.name === name);
    await Promise.allSettled(writes.map(({ written }) => written));
  }

  /** Removes the files of a document. Its updates stay in the journal until the journal is truncated. */
  async remove(name: string): Promise<void> {
    await this.#whenWritten(name);
    const history = await this.historyLengths(name);
    const folders = history.map((changes) => historyPathOf(name, changes));
    (await this.#listPast()).delete(folderOf(name));
    if (this.#folders.has(folderOf(name))) folders.push(pathOf(name));
    for (const folder of folders) {
      const files = await this.#disk.list(folder);
      for (const file of files) await this.#disk.remove(`${folder}/${file}`);
      if (files.length > 0) await this.#disk.syncFolder(folder);
    }
    this.#folders.delete(folderOf(name));
    this.#summaries.delete(name);
    this.#unsaved.seal(name)(false);
    await this.#trimJournal();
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
    return (await this.#listPast()).get(folderOf(name))?.toSorted((a, b) => a - b) ?? [];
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
    const past = await this.#listPast();
    await this.#writeFile(historyPathOf(name, changes), bytes);
    past.set(folderOf(name), [...new Set(past.get(folderOf(name))).add(changes)]);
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
    this.#unsaved.add(name, position, update);
  }

  /** Saves a whole document. `bytes` must include all updates appended before. `keepsPlace`: see `Unsaved.seal`. */
  async save(name: string, bytes: Uint8Array, digest: string, keepsPlace = false): Promise<void> {
    const forget = this.#unsaved.seal(name);
    const summary: Summary = { bytes: bytes.length, digest };
    await this.#writeFile(pathOf(name), bytes, Buffer.from(JSON.stringify(summary)));
    this.#folders.add(folderOf(name));
    this.#summaries.set(name, Promise.resolve(summary));
    forget(keepsPlace);
    await this.#trimJournal();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#journal[Symbol.asyncDispose]();
  }

  async #trimJournal(): Promise<void> {
    let needed = this.#unsaved.oldest?.position ?? this.#journal.end;
    for (const { from } of this.#writing) needed = Math.min(needed, from);
    await this.#journal.trim(needed);
  }

  #listPast(): Promise<Map<string, number[]>> {
    this.#past ??= this.#disk.list(`${FOLDER}/past`).then(
      (folders) => {
        const past = new Map<string, number[]>();
        for (const [folder = "", changes] of folders.map((one) => one.split(".")))
          past.set(folder, [...(past.get(folder) ?? []), Number(changes)]);
        return past;
      },
      (error: unknown) => {
        this.#past = undefined;
        throw error;
      },
    );
    return this.#past;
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
    await this.#saves.run(async () => {
      const snapshots = await openSnapshots(this.#disk, { folder, keep: 1 });
      const writer = await snapshots.begin(metadata);
      await writer.write(bytes);
      await writer.commit();
    });
  }
}

/** Encodes any name as a folder name, also for file systems that ignore case. */
const folderOf = (name: string): string => Buffer.from(name).toString("hex");
const nameOf = (folder: string): string => Buffer.from(folder, "hex").toString();
const isDocumentFolder = (folder: string): boolean => /^([0-9a-f]{2})+$/.test(folder);
const pathOf = (name: string): string => `${FOLDER}/documents/${folderOf(name)}`;
const historyPathOf = (name: string, changes: number): string =>
  `${FOLDER}/past/${folderOf(name)}.${changes}`;
