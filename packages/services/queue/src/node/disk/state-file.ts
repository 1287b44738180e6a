import { NewerDataError } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import {
  type FileErrors,
  keyIndexSchema,
  type OpenState,
  Parts,
  partsSchema,
  SqliteFile,
} from "@coterie/service-kit/internal/disk";
import { type ReplicaChanges, type ReplicaRecords, values } from "@coterie/state-machine";
import type { RememberedIds } from "../../core/ids/remembered-ids.ts";
import { hasKeyLimits } from "../../core/keys/key-limits.ts";
import { headsOf, resume, type StoredRecord, take } from "../../core/snapshot.ts";
import { State } from "../../core/state.ts";
import { QueueCorruptError } from "../../errors.ts";
import { blobRowsSchema } from "./disk-blobs.ts";
import { type CacheSizes, type CollectionsRoot, DiskCollections } from "./disk-collections.ts";
import { messageRowsSchema } from "./message-rows.ts";

/** The version of the file's format. */
export const format = 1;

export const fileErrors: FileErrors = { Corrupt: QueueCorruptError, Option: OptionError };

/** What a snapshot would count while it is read. */
type Counts = readonly [bytes: number, ...ids: IdCounts, keyDeliveries?: IdCounts, ownIdBytes?: number];
type IdCounts = readonly [recentAt: 0 | 1, firstBytes: number, secondBytes: number];

const countsOf = ({ recentAt, generations: [first, second] }: RememberedIds): IdCounts => [
  recentAt,
  first.bytes,
  second.bytes,
];

function setCounts(state: State, ids: RememberedIds, counts: IdCounts): void {
  const [first, second] = ids.generations;
  [ids.recentAt, first.bytes, second.bytes] = counts;
  state.idBytes += first.bytes + second.bytes;
}

/** Everything that is also in memory. Every other row can be verified from here. The field names are part of the file format. */
interface Root {
  readonly format: number;
  /** The first records of a snapshot. */
  readonly heads: readonly StoredRecord[];
  /** For each queue, in the order of the heads. */
  readonly counts: readonly Counts[];
  readonly bytes: number;
  readonly suspects: number;
  readonly collections: CollectionsRoot;
}

const roots = values<Root>();
/** The first character of the parts that are the replica's records. */
const recordKind = "r";

/** The state of the queues in an open file. A transaction is always open, and `store` commits it. */
export class StateFile implements OpenState {
  readonly file: SqliteFile;
  readonly state: State;
  readonly collections: DiskCollections;
  readonly #parts: Parts;
  #records: Map<string, Uint8Array> = new Map();
  #rootBytes = 0;

  /** Creates the tables if `isNew` is set. Throws `QueueCorruptError`, and `NewerDataError` for a later format. */
  constructor(file: SqliteFile, isNew: boolean, sizes: CacheSizes) {
    this.file = file;
    if (isNew) file.exec(`${partsSchema} ${keyIndexSchema} ${messageRowsSchema}`);
    this.#parts = new Parts(file);
    const root = isNew ? undefined : roots.decode(this.#parts.open());
    if (root && root.format > format)
      throw new NewerDataError(
        `${file.path} has format ${root.format}, and this release reads formats up to ${format}`,
      );
    file.exec(blobRowsSchema);
    this.collections = new DiskCollections(file, root?.collections, sizes);
    this.state = new State(this.collections);
    if (root) this.#load(root);
    else this.store(new Map());
  }

  #load({ heads, counts, bytes, suspects }: Root): void {
    const { state } = this;
    for (const record of heads) take(state, record);
    Object.assign(state, { bytes, suspects });
    for (const [i, queue] of [...state.queues.values()].entries()) {
      const [bytes, recentAt, firstBytes, secondBytes, keyDeliveries, ownIdBytes] = counts[i]!;
      queue.bytes = bytes;
      setCounts(state, queue.ids, [recentAt, firstBytes, secondBytes]);
      if (keyDeliveries) setCounts(state, queue.keyLimits.deliveries, keyDeliveries);
      if (ownIdBytes) queue.openOwnIds().bytes = ownIdBytes;
    }
    resume(state);
    for (const { name, value } of [...this.#parts.scan()].flat())
      this.#records.set(Buffer.from(name.slice(1), "latin1").toString(), new Uint8Array(value));
  }

  /** Returns the records that were in the file when it was opened. Only the first call returns them. */
  takeRecords(): ReplicaRecords {
    const records = this.#records;
    this.#records = new Map();
    return records;
  }

  /** Each commit writes the whole root. So with many queues or sessions, more must change first. */
  get changedBytes(): number {
    return Math.max(0, this.collections.changedBytes - 4 * this.#rootBytes);
  }

  store(changes: ReplicaChanges): void {
    const { state } = this;
    for (const [name, value] of changes)
      this.#parts.set(recordKind + Buffer.from(name).toString("latin1"), value);
    const counts = Array.from(
      state.queues.values(),
      ({ bytes, ids, ownIds, settings, keyLimits }): Counts => {
        const counts = [bytes, ...countsOf(ids)] as const;
        if (ownIds?.bytes) return [...counts, countsOf(keyLimits.deliveries), ownIds.bytes];
        // A queue still remembers the deliveries of its keys after their limits were removed.
        const hasDeliveries = keyLimits.deliveries.generations.some((one) => one.bytes > 0);
        return hasKeyLimits(settings) || hasDeliveries ? [...counts, countsOf(keyLimits.deliveries)] : counts;
      },
    );
    const { bytes, suspects } = state;
    const collections = this.collections.flush();
    const root = roots.encode({ format, heads: headsOf(state), counts, bytes, suspects, collections });
    this.#rootBytes = root.length;
    this.#parts.seal(root);
    this.file.exec("COMMIT; BEGIN");
  }

  get hasDiscarded(): boolean {
    return this.collections.hasDiscarded;
  }

  deleteDiscarded(): boolean {
    this.collections.sweep();
    return this.hasDiscarded;
  }

  closeReaders(): void {
    for (const reader of SqliteFile.readersOf(this.file)) reader.close();
  }

  /** Reads the whole state from the disk, in steps. Yields the number of bytes of each step. */
  *verify(): Iterable<number> {
    this.file.demandInPlace();
    // Empties SQLite's cache, which would hide damage on the disk.
    this.file.exec("PRAGMA shrink_memory");
    for (const parts of this.#parts.scan())
      yield parts.reduce((bytes, { name, value }) => bytes + name.length + value.length, 0);
    yield* this.collections.verify();
  }
}
