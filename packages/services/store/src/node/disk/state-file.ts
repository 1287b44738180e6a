import { NewerDataError } from "@coterie/node-kit";
import type { FileErrors, OpenState } from "@coterie/service-kit/internal/disk";
import { keyIndexSchema, Parts, partsSchema, SqliteFile } from "@coterie/service-kit/internal/disk";
import type { ReplicaChanges, ReplicaRecords } from "@coterie/state-machine";
import { compact, toLatin1 } from "../../core/encoding/codec.ts";
import { begin, type Head, headOf, keyValue, storedAtCompacted } from "../../core/encoding/snapshot.ts";
import type { StoredKey } from "../../core/encoding/stored-keys.ts";
import type { Bytes } from "../../core/key-range.ts";
import type { Counts } from "../../core/keyspace/keyspace.ts";
import type { KeyValue } from "../../core/keyspace/versions.ts";
import type { LeaseId } from "../../core/lease-id.ts";
import { type Lease, Leases } from "../../core/leases.ts";
import { State, type StateLimits } from "../../core/state.ts";
import { StoreCorruptError, StoreOptionError } from "../../errors.ts";
import { DiskVersionStore } from "./disk-version-store.ts";
import { revisionBlocksSchema } from "./revision-blocks.ts";
import { type VersionsRoot, versionRowsSchema } from "./version-rows.ts";

/** The version of the file's format. The first format, without checksums, has no number. A file of format 2 is also valid in format 3. */
export const format = 3;

/** Every other row can be verified from the root. The field names are part of the file format. */
interface Root {
  readonly format: number;
  readonly counts: Counts;
  readonly time: number;
  readonly versions: VersionsRoot;
}

export const fileErrors: FileErrors = { Corrupt: StoreCorruptError, Option: StoreOptionError };

const roots = compact<Root>();
const heads = compact<Head>();
/** A compacted revision and its changes. */
const lastChanges = compact<readonly [number, readonly StoredKey[]]>();
const leaseRows = compact<readonly [id: LeaseId, ttlMs: number, deadline: number]>();
const leasedKeys = compact<readonly [id: LeaseId, key: Bytes]>();

/** The first character of a part's name. Leases sort before their keys. */
const kinds = { head: "h", last: "c", lease: "l", leased: "m", record: "r" } as const;
const nothing = new Uint8Array();

/** Stores leases on disk, and also keeps them in memory, because there are few leases compared with keys. */
class DiskLeases extends Leases {
  /** Undefined while the stored leases are being loaded. */
  parts: Parts | undefined;

  #store(lease: Lease): Lease {
    const { exactId, ttlMs, deadline } = lease;
    this.parts?.set(`${kinds.lease}${exactId}`, leaseRows.encode([exactId, ttlMs, deadline]));
    return lease;
  }

  #storeKey(id: LeaseId, key: Bytes, value: Uint8Array | null): void {
    this.parts?.set(kinds.leased + toLatin1(leasedKeys.encode([id, key])), value);
  }

  override add(id: LeaseId, ttlMs: number, deadline: number): Lease {
    return this.#store(super.add(id, ttlMs, deadline));
  }

  override renew(lease: Lease, now: number): void {
    super.renew(lease, now);
    this.#store(lease);
  }

  override remove(lease: Lease): void {
    super.remove(lease);
    this.parts?.set(`${kinds.lease}${lease.exactId}`, null);
    for (const key of lease.keys) this.#storeKey(lease.exactId, key, null);
  }

  override move(key: Bytes, from: LeaseId, to: LeaseId): void {
    if (from === to) return;
    super.move(key, from, to);
    if (this.get(from)) this.#storeKey(from, key, null);
    if (this.get(to)) this.#storeKey(to, key, nothing);
  }
}

/** The state of a store in an open file. A transaction is always open, and `store` commits it. */
export class StateFile implements OpenState {
  readonly file: SqliteFile;
  readonly state: State;
  readonly versions: DiskVersionStore;
  readonly #parts: Parts;
  /** The parts of the head as they were last stored. Most commands do not change them, so the head is rarely written. */
  #head: readonly unknown[] = [];
  #atCompacted: readonly KeyValue[] | undefined;
  #records: Map<string, Uint8Array> = new Map();

  /** Creates the tables if `isNew` is set. Throws `StoreCorruptError`, and `NewerDataError` for a later format. */
  constructor(file: SqliteFile, isNew: boolean, limits: StateLimits, group?: number) {
    this.file = file;
    if (isNew) createTables(file);
    this.#parts = new Parts(file);
    const root = isNew ? undefined : roots.decode(this.#parts.open());
    if (root && root.format > format)
      throw new NewerDataError(
        `${file.path} has format ${root.format}, and this release reads formats up to ${format}`,
      );
    this.versions = new DiskVersionStore(file, root?.versions, root?.counts.compacted ?? 1);
    const leases = new DiskLeases();
    this.state = new State(limits, group, { versions: this.versions, leases });
    if (root) this.#load(root);
    leases.parts = this.#parts;
    if (isNew) this.store(new Map());
  }

  #load({ counts, time }: Root): void {
    const { state } = this;
    const parts = [...this.#parts.scan()].flat();
    const all = (kind: string): typeof parts => parts.filter(({ name }) => name[0] === kind);
    for (const { value } of all(kinds.head)) begin(heads.decode(value), state);
    state.time = time;
    state.keyspace.resume(counts);
    const [revision, changes] = all(kinds.last).map(({ value }) => lastChanges.decode(value))[0] ?? [1, []];
    state.keyspace.atCompacted = revision === counts.compacted ? changes.map(keyValue) : undefined;
    const leases = all(kinds.lease).map(({ value }) => leaseRows.decode(value));
    for (const lease of leases.sort(([a], [b]) => (a < b ? -1 : 1))) state.leases.add(...lease);
    for (const { name } of all(kinds.leased)) {
      const [id, key] = leasedKeys.decode(Buffer.from(name.slice(1), "latin1"));
      state.leases.move(key, 0, id);
    }
    for (const { name, value } of all(kinds.record))
      this.#records.set(Buffer.from(name.slice(1), "latin1").toString(), new Uint8Array(value));
  }

  /** Returns the records that were in the file when it was opened. Only the first call returns them. */
  takeRecords(): ReplicaRecords {
    const records = this.#records;
    this.#records = new Map();
    return records;
  }

  store(changes: ReplicaChanges): void {
    const { state } = this;
    const parts = this.#parts;
    for (const [name, value] of changes) parts.set(kinds.record + toLatin1(Buffer.from(name)), value);
    const head = [
      state.owned,
      state.migration,
      state.kept,
      state.isSharded,
      state.reach,
      state.quota,
      state.ages,
      state.keyspace.gaps,
      state.reserveStart,
      state.needsVersion2,
    ];
    if (head.some((part, i) => part !== this.#head[i])) parts.set(kinds.head, heads.encode(headOf(state)));
    this.#head = head;
    const { counts, atCompacted } = state.keyspace;
    const changed = atCompacted !== this.#atCompacted && storedAtCompacted(state);
    if (changed) parts.set(kinds.last, lastChanges.encode([counts.compacted, changed]));
    this.#atCompacted = atCompacted;
    parts.seal(
      roots.encode({ format, counts, time: state.time, versions: this.versions.flush(counts.compacted) }),
    );
    this.file.exec("COMMIT; BEGIN");
  }

  get changedBytes(): number {
    return this.versions.changedBytes;
  }

  sweep(): boolean {
    return this.versions.sweep();
  }

  closeReaders(): void {
    for (const reader of SqliteFile.readersOf(this.file)) reader.close();
  }

  /** Reads the whole state from the disk, in steps. Yields the number of bytes of each step. */
  *verify(isIdle: boolean = false): Iterable<number> {
    this.file.demandInPlace();
    // Empties SQLite's cache, which would hide damage on the disk.
    this.file.exec("PRAGMA shrink_memory");
    for (const parts of this.#parts.scan())
      yield parts.reduce((bytes, { name, value }) => bytes + name.length + value.length, 0);
    yield* this.versions.verify(isIdle);
  }
}

function createTables(file: SqliteFile): void {
  file.exec(
    `${partsSchema} ${keyIndexSchema} ${versionRowsSchema} ${revisionBlocksSchema} CREATE TABLE rest (name TEXT PRIMARY KEY, value BLOB)`,
  );
  // A reader of the first format would take the file for an empty store. These rows make it refuse the file.
  const refusal = compact<{ readonly format: number }>().encode({ format: 5 });
  for (const name of ["counts", "head"]) file.run("INSERT INTO rest VALUES (?, ?)", name, refusal);
}
