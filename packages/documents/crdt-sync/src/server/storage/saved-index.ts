import { type Host, journalExtent } from "@coterie/node-kit";
import { jsonCodec } from "@coterie/node-kit/wire";
import { type CompactingJournal, openCompactingJournal, type RoomHost } from "@coterie/storage";
import { emptyFolder } from "./files.ts";
import { JournalRoom } from "./journal-room.ts";

/** Identifies the snapshot that a server has last saved of a document. */
export interface IndexEntry {
  readonly name: string;
  /** The number of the snapshot. 0 if the document was removed. */
  readonly sequence: number;
  /** The digest of the document's version. A snapshot without metadata has none. */
  readonly digest?: string | undefined;
}

export type StoreHost = Pick<Host, "disk" | "health" | "fail" | "epoch" | "restoredAt"> & RoomHost;

const FOLDER = "crdt-sync/index";
const PART_ENTRIES = 1_000;

/**
 * Lists the saved documents. A checksum cannot show that a file is missing or is an older copy, but this list can. The list may
 * lag behind the files, so a damaged list starts empty and is filled again as the files are read.
 */
export class SavedIndex implements AsyncDisposable {
  readonly #journal: CompactingJournal<IndexEntry>;
  readonly #room: JournalRoom;
  readonly #entries = new Map<string, IndexEntry>();

  private constructor(
    journal: CompactingJournal<IndexEntry>,
    room: JournalRoom,
    found: readonly IndexEntry[],
  ) {
    this.#journal = journal;
    this.#room = room;
    for (const entry of found) this.#apply(entry);
    // The list would keep replaced entries in memory. The journal repairs itself from it until the first append.
    void journal.append([], { size: this.#entries.size, parts: () => this.#parts() });
    (found as IndexEntry[]).length = 0;
  }

  static async open(host: StoreHost, room: JournalRoom = new JournalRoom(host)): Promise<SavedIndex> {
    const { disk, health } = host;
    // The files of a copied folder may have been copied at different times.
    if (journalExtent(host) === "reset") await emptyFolder(disk, FOLDER);
    const { journal, found } = await openCompactingJournal(disk, {
      folder: FOLDER,
      identity: "crdt-sync/index",
      codec: jsonCodec<IndexEntry>(),
      recordBytesMax: 1 << 12,
      segmentBytes: 1 << 18,
      extent: journalExtent(host),
      room: room.room,
      onFailure: (error) => host.fail(error),
      healing: { health, atOpen: "discard" },
    });
    return new SavedIndex(journal, room, found);
  }

  get names(): Iterable<string> {
    return this.#entries.keys();
  }

  get(name: string): IndexEntry | undefined {
    return this.#entries.get(name);
  }

  /** Takes effect at once, and resolves once the entry is on disk. */
  set(entry: IndexEntry): Promise<void> {
    this.#apply(entry);
    const state = { size: this.#entries.size, parts: () => this.#parts() };
    return this.#room.unlessFull(this.#journal.append([entry], state));
  }

  [Symbol.asyncDispose](): PromiseLike<void> {
    return this.#journal[Symbol.asyncDispose]();
  }

  #apply(entry: IndexEntry): void {
    if (entry.sequence === 0) this.#entries.delete(entry.name);
    else this.#entries.set(entry.name, entry);
  }

  *#parts(): Iterable<readonly IndexEntry[]> {
    const part: IndexEntry[] = [];
    for (const entry of this.#entries.values()) if (part.push(entry) === PART_ENTRIES) yield part.splice(0);
    if (part.length > 0) yield part;
  }
}
