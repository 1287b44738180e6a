import type { Health } from "@coterie/node-kit";
import type { Disk } from "@coterie/ports";
import {
  isDamage,
  openSnapshots,
  type Snapshot,
  SnapshotCorruptError,
  type SnapshotStore,
} from "@coterie/storage";
import { folderOf, isDocumentFolder, nameOf } from "../names.ts";
import { emptyFolder, readWhole } from "./files.ts";
import type { SavedIndex } from "./saved-index.ts";

const FOLDER = "crdt-sync/documents";

/** The metadata of a saved document, stored as JSON. */
export interface Summary {
  readonly bytes: number;
  /** The digest of the document's version. A snapshot without metadata has none. */
  readonly digest?: string;
}

/** The documents that were saved as a whole, each as a snapshot in its own folder. Every read checks the file. */
export class SavedDocuments {
  /** Called when a document is first found to be damaged. */
  onDamage: () => void = () => {};
  readonly #disk: Disk;
  readonly #index: SavedIndex;
  readonly #health: Health | undefined;
  readonly #names: Set<string>;
  /** Each folder is opened only once, because opening it would remove the draft of a save in progress. */
  readonly #folders = new Map<string, Promise<SnapshotStore>>();
  /** The summaries that have been read or written so far. */
  readonly #summaries = new Map<string, Promise<Summary>>();
  readonly #damaged = new Set<string>();

  private constructor(disk: Disk, index: SavedIndex, health: Health | undefined, names: Iterable<string>) {
    this.#disk = disk;
    this.#index = index;
    this.#health = health;
    this.#names = new Set([...names, ...index.names]);
  }

  static async open(disk: Disk, index: SavedIndex, health: Health | undefined): Promise<SavedDocuments> {
    const folders = await disk.list(FOLDER);
    return new SavedDocuments(disk, index, health, folders.filter(isDocumentFolder).map(nameOf));
  }

  get names(): ReadonlySet<string> {
    return this.#names;
  }

  /** The documents whose files are damaged, missing or outdated. */
  get damaged(): ReadonlySet<string> {
    return this.#damaged;
  }

  /** The digest of the version that was last saved, even if the file is damaged. */
  digestOf(name: string): string | undefined {
    return this.#index.get(name)?.digest;
  }

  /** Describes a saved document, usually without reading its body. Throws `SnapshotCorruptError`. */
  summary(name: string): Promise<Summary> {
    if (!this.#names.has(name)) return Promise.resolve({ bytes: 0 });
    let summary = this.#summaries.get(name);
    if (summary === undefined) {
      summary = this.#inspect(name, async (snapshots, latest) => {
        return summaryOf(latest) ?? { bytes: (await readWhole(snapshots, latest)).length };
      }).then((found) => found ?? { bytes: 0 });
      this.#summaries.set(name, summary);
      summary.catch(() => this.#summaries.get(name) === summary && this.#summaries.delete(name));
    }
    return summary;
  }

  /** Resolves with undefined if the document was never saved. Throws `SnapshotCorruptError`. */
  async read(name: string): Promise<Uint8Array | undefined> {
    const whole = await this.#inspect(name, readWhole);
    this.#markIntact(name);
    return whole;
  }

  /** Checks the file of each document, and yields its size. Damage is reported, not thrown. */
  async *verify(): AsyncIterable<number> {
    let failure: unknown;
    for (const name of [...this.#names]) {
      const size = await this.#inspect(name, sizeOf).catch((error: unknown) => {
        if (!isDamage(error)) failure ??= error;
      });
      yield size ?? 0;
    }
    if (failure !== undefined) throw failure;
  }

  async save(name: string, bytes: Uint8Array, digest: string): Promise<void> {
    const summary: Summary = { bytes: bytes.length, digest };
    // The folder may have vanished since it was opened.
    if (this.#folders.has(name)) await this.#disk.createFolder(pathOf(name));
    const snapshots = await this.#open(name);
    await using writer = await snapshots.begin(Buffer.from(JSON.stringify(summary)));
    await writer.write(bytes);
    await writer.commit();
    this.#names.add(name);
    this.#summaries.set(name, Promise.resolve(summary));
    const indexed = this.#index.set({ name, sequence: snapshots.sequences[0]!, digest });
    this.#markIntact(name);
    await indexed;
  }

  async remove(name: string): Promise<void> {
    for (const known of [this.#names, this.#folders, this.#summaries, this.#damaged]) known.delete(name);
    if (this.#index.get(name) !== undefined) await this.#index.set({ name, sequence: 0 });
    await emptyFolder(this.#disk, pathOf(name));
  }

  #open(name: string): Promise<SnapshotStore> {
    let snapshots = this.#folders.get(name);
    if (snapshots === undefined) {
      snapshots = openSnapshots(this.#disk, { folder: pathOf(name), keep: 1 });
      this.#folders.set(name, snapshots);
      snapshots.catch(() => this.#folders.delete(name));
    }
    return snapshots;
  }

  /** Passes the snapshot of a document to `act`, if it is the snapshot that was last saved. */
  async #inspect<T>(
    name: string,
    act: (snapshots: SnapshotStore, latest: Snapshot) => Promise<T>,
  ): Promise<T | undefined> {
    if (!this.#names.has(name)) return undefined;
    const snapshots = await this.#open(name);
    const [sequence] = snapshots.sequences;
    const expected = this.#index.get(name);
    const corrupt = (what: string): Error => {
      const number = expected?.sequence ?? sequence!;
      const file = `${pathOf(name)}/${String(number).padStart(16, "0")}.snapshot`;
      return new SnapshotCorruptError(file, number, 0, what);
    };
    try {
      if ((sequence ?? 0) < (expected?.sequence ?? 0)) throw corrupt("the file is missing");
      const latest = await snapshots.latest();
      if (latest === undefined) return undefined;
      const digest = summaryOf(latest)?.digest;
      if (latest.sequence === expected?.sequence && digest !== expected.digest)
        throw corrupt("the file holds another version than the server has saved");
      // The folder had no index when the document was saved, or the process has ended before it updated the index.
      if (this.#names.has(name) && latest.sequence > (this.#index.get(name)?.sequence ?? 0))
        this.#index.set({ name, sequence: latest.sequence, digest }).catch(() => {});
      return await act(snapshots, latest);
    } catch (error) {
      // A save or a deletion may have replaced the file in the meantime.
      const isReplaced = snapshots.sequences[0] !== sequence || this.#index.get(name) !== expected;
      if (isReplaced || !this.#names.has(name)) return this.#inspect(name, act);
      const { code, message } = error as Error & { readonly code?: unknown };
      if (code !== "FILE_NOT_FOUND" && !isDamage(error)) throw error;
      const damage = code === "SNAPSHOT_CORRUPT" ? (error as Error) : corrupt(message);
      this.#markDamaged(name, damage);
      throw damage;
    }
  }

  #markDamaged(name: string, { message }: Error): void {
    if (this.#damaged.has(name)) return;
    this.#damaged.add(name);
    this.#health?.damaged(
      `The document ${name} is damaged: ${message}. The server restores it from memory, its journal or its peers. If none of them has a good copy, import the document from a backup.`,
    );
    this.onDamage();
  }

  #markIntact(name: string): void {
    if (this.#damaged.delete(name)) this.#health?.repaired(`The document ${name} was repaired.`);
  }
}

async function sizeOf(snapshots: SnapshotStore, snapshot: Snapshot): Promise<number> {
  let size = 0;
  for await (const piece of snapshots.read(snapshot)) size += piece.length;
  return size;
}

function summaryOf({ metadata }: Snapshot): Summary | undefined {
  return metadata.length === 0 ? undefined : (JSON.parse(Buffer.from(metadata).toString()) as Summary);
}

const pathOf = (name: string): string => `${FOLDER}/${folderOf(name)}`;
