import { Reader, Writer } from "@coterie/crdt";
import { type Health, journalExtent, oldestKey } from "@coterie/node-kit";
import type { Disk } from "@coterie/ports";
import { isDamage, type Journal, openHealingJournal, openSnapshots, peekJournal } from "@coterie/storage";
import { folderOf, nameOf } from "../names.ts";
import { Turns } from "../turns.ts";
import { Catalog } from "./catalog.ts";
import { emptyFolder, readWhole } from "./files.ts";
import { JournalLoss } from "./journal-loss.ts";
import { JournalRoom } from "./journal-room.ts";
import { SavedDocuments, type Summary } from "./saved-documents.ts";
import { SavedIndex, type StoreHost } from "./saved-index.ts";
import { Unsaved } from "./unsaved.ts";

const FOLDER = "crdt-sync";
const MOVES_AT_ONCE = 16;
const JOURNAL = { folder: `${FOLDER}/journal`, identity: "crdt-sync" } as const;

/** The last saved state of a document, and the updates since then. */
export interface SavedDocument {
  readonly whole: Uint8Array | undefined;
  readonly updates: readonly Uint8Array[];
}

interface StoreParts {
  readonly disk: Disk;
  readonly health: Health | undefined;
  readonly journal: Journal;
  readonly room: JournalRoom;
  readonly index: SavedIndex;
  readonly unsaved: Unsaved;
  readonly saved: SavedDocuments;
  readonly loss: JournalLoss;
}

/**
 * Documents on disk. Updates to all documents go into one journal, so that many updates share one disk sync. A document with
 * many updates is saved as a whole in its own folder, after which the journal can be truncated.
 */
export class DocumentStore implements AsyncDisposable {
  readonly catalog: Catalog;
  readonly saved: SavedDocuments;
  readonly loss: JournalLoss;
  readonly #disk: Disk;
  readonly #health: Health | undefined;
  readonly #index: SavedIndex;
  readonly #endScrub: (() => void) | undefined;
  /** The folders of discarded history whose damage has been reported. */
  readonly #damagedHistory = new Set<string>();
  readonly #journal: Journal;
  readonly #room: JournalRoom;
  readonly #unsaved: Unsaved;
  /** Limits the open files when thousands of clients arrive or leave at once. */
  readonly #reads = new Turns(32);
  readonly #saves = new Turns(8);
  /** The folders of discarded history, by the folder of their document. */
  #past: Promise<Map<string, number[]>> | undefined;
  /** Updates that are being written, with lower bounds for their positions, in ascending order. */
  readonly #writing = new Set<{ readonly from: number }>();
  /** For each document with such updates, a promise that resolves once all its writes so far have ended. */
  readonly #written = new Map<string, Promise<void>>();

  private constructor({ disk, health, journal, room, index, unsaved, saved, loss }: StoreParts) {
    this.catalog = new Catalog([...saved.names, ...unsaved.names]);
    this.saved = saved;
    this.loss = loss;
    this.#disk = disk;
    this.#health = health;
    this.#index = index;
    this.#journal = journal;
    this.#room = room;
    this.#unsaved = unsaved;
    this.#endScrub = health?.scrub(() => this.#verify());
    loss.report();
  }

  /** A damaged journal is refused with `JournalCorruptError`, unless the server has peers that can replace the lost changes. */
  static async open(host: StoreHost, hasPeers = false, segmentBytes?: number): Promise<DocumentStore> {
    const { disk, health } = host;
    const loss = await JournalLoss.open(disk, health);
    const unsaved = new Unsaved();
    const room = new JournalRoom(host);
    const journal = await openHealingJournal(disk, {
      ...JOURNAL,
      segmentBytes,
      replay(record, position) {
        const { name, update } = decodeRecord(record);
        unsaved.add(name, position, update);
      },
      extent: journalExtent(host),
      room: room.room,
      onFailure: (error) => host.fail(error),
      healing: {
        health,
        atOpen: hasPeers ? "salvage" : "refuse",
        onLoss: (error) => loss.begin(error),
        *records() {
          for (const name of unsaved.names)
            for (const update of unsaved.updates(name)) yield encodeRecord(name, update);
        },
      },
    });
    let index: SavedIndex | undefined;
    try {
      index = await SavedIndex.open(host, room);
      const saved = await SavedDocuments.open(disk, index, health);
      return new DocumentStore({ disk, health, journal, room, index, unsaved, saved, loss });
    } catch (error) {
      await Promise.allSettled([index?.[Symbol.asyncDispose](), journal[Symbol.asyncDispose]()]);
      throw error;
    }
  }

  get unsaved(): Pick<Unsaved, "names" | "oldest" | "has" | "bytes" | "updates"> {
    return this.#unsaved;
  }

  get journalEnd(): number {
    return this.#journal.end;
  }

  get journalBytes(): number {
    return this.#journal.end - this.#journal.start;
  }

  /** Throws `SnapshotCorruptError` if the saved document is damaged, missing or outdated. */
  async read(name: string): Promise<SavedDocument> {
    // The document may have been closed while the disk was still writing its last updates.
    await this.#whenWritten(name);
    // A save during this read may cover some of these updates. Applying an update twice is harmless.
    const updates = this.#unsaved.updates(name);
    if (!this.saved.names.has(name)) return { whole: undefined, updates };
    return { whole: await this.#reads.run(() => this.saved.read(name)), updates };
  }

  /** Reads the updates to a document that are still in the journal's files, including those that were saved since. */
  async journaled(name: string): Promise<readonly Uint8Array[]> {
    const updates: Uint8Array[] = [];
    const replay = (record: Uint8Array): void => {
      const found = decodeRecord(record);
      if (found.name === name) updates.push(new Uint8Array(found.update));
    };
    await peekJournal(this.#disk, { ...JOURNAL, replay }).catch((error: unknown) => {
      if (!isDamage(error)) throw error;
    });
    return updates;
  }

  async #whenWritten(name: string): Promise<void> {
    await this.#room.unlessFull(this.#written.get(name) ?? Promise.resolve());
  }

  /** Removes the files of a document. Its updates stay in the journal until the journal is truncated. */
  async remove(name: string): Promise<void> {
    await this.#whenWritten(name);
    const history = await this.historyLengths(name);
    (await this.#listPast()).delete(folderOf(name));
    for (const changes of history) await emptyFolder(this.#disk, historyPathOf(name, changes));
    await this.saved.remove(name);
    this.#unsaved.seal(name)(false);
    await this.#trimJournal();
  }

  /** Describes the last saved state of a document, usually without reading the document. */
  summary(name: string): Promise<Summary> {
    return this.saved.summary(name);
  }

  /** Returns the number of changes that a document had each time its history was discarded. */
  async historyLengths(name: string): Promise<readonly number[]> {
    return (await this.#listPast()).get(folderOf(name))?.toSorted((a, b) => a - b) ?? [];
  }

  /** Returns the discarded history in order, as updates for clients that were offline. */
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
    await this.#saves.run(async () => {
      const snapshots = await openSnapshots(this.#disk, { folder: historyPathOf(name, changes), keep: 1 });
      const writer = await snapshots.begin(new Uint8Array());
      await writer.write(bytes);
      await writer.commit();
    });
    past.set(folderOf(name), [...new Set(past.get(folderOf(name))).add(changes)]);
  }

  /** Appends an update to the journal. Resolves once it is durable. */
  async append(name: string, update: Uint8Array): Promise<void> {
    this.#room.demand();
    const inFlight = { from: this.#journal.end };
    this.#writing.add(inFlight);
    const written = this.#write(name, update).finally(() => this.#writing.delete(inFlight));
    const all: Promise<void> = Promise.allSettled([this.#written.get(name), written]).then(() => {
      if (this.#written.get(name) === all) this.#written.delete(name);
    });
    this.#written.set(name, all);
    await this.#room.unlessFull(written);
  }

  async #write(name: string, update: Uint8Array): Promise<void> {
    const position = await this.#journal.append([encodeRecord(name, update)]);
    this.#unsaved.add(name, position, update);
  }

  /** Appends the unsaved updates of a document again, so that they do not keep the records of other documents. */
  async move(name: string): Promise<void> {
    const forget = this.#unsaved.seal(name);
    const updates = this.#unsaved.updates(name);
    // A removal waits for the writes that have begun, and then forgets all updates.
    while (updates.length > 0 && this.#unsaved.has(name))
      await Promise.all(updates.splice(0, MOVES_AT_ONCE).map((update) => this.append(name, update)));
    forget(false);
    await this.#trimJournal();
  }

  /** Saves a whole document. `bytes` must include all updates appended before. `keepsPlace`: see `Unsaved.seal`. */
  async save(name: string, bytes: Uint8Array, digest: string, keepsPlace = false): Promise<void> {
    const forget = this.#unsaved.seal(name);
    await this.saveAndKeepUpdates(name, bytes, digest);
    forget(keepsPlace);
    await this.#trimJournal();
  }

  /** Saves a document that may lack some of the updates in the journal. */
  async saveAndKeepUpdates(name: string, bytes: Uint8Array, digest: string): Promise<void> {
    await this.#saves.run(() => this.saved.save(name, bytes, digest));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#endScrub?.();
    this.loss.close();
    this.#room[Symbol.dispose]();
    await Promise.all([this.#journal[Symbol.asyncDispose](), this.#index[Symbol.asyncDispose]()]);
  }

  async *#verify(): AsyncIterable<number> {
    yield* this.saved.verify();
    for (const [folder, lengths] of await this.#listPast())
      for (const changes of lengths) yield await this.#verifyHistory(nameOf(folder), changes);
  }

  /** Only a server without peers discards history, so there is no other copy. */
  async #verifyHistory(name: string, changes: number): Promise<number> {
    const folder = historyPathOf(name, changes);
    if (this.#damagedHistory.has(folder)) return 0;
    try {
      return (await this.#read(folder))?.length ?? 0;
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#damagedHistory.add(folder);
      this.#health?.damaged(
        `The discarded history of ${name} is damaged: ${(error as Error).message}. Pages that have been offline since then cannot join until you restore this file.`,
      );
      return 0;
    }
  }

  async #trimJournal(): Promise<void> {
    const needed = this.#unsaved.oldest?.position ?? this.#journal.end;
    await this.#journal.trim(Math.min(needed, oldestKey(this.#writing)?.from ?? needed));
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
    return latest && readWhole(snapshots, latest);
  }
}

function encodeRecord(name: string, update: Uint8Array): Uint8Array {
  const writer = new Writer(update.length + name.length + 8);
  writer.text(name);
  writer.raw(update);
  return writer.bytes();
}

function decodeRecord(record: Uint8Array): { readonly name: string; readonly update: Uint8Array } {
  const reader = new Reader(record);
  return { name: reader.text(), update: reader.raw(reader.left) };
}

const historyPathOf = (name: string, changes: number): string =>
  `${FOLDER}/past/${folderOf(name)}.${changes}`;
