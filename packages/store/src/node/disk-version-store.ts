import type { DatabaseSync, StatementSync } from "node:sqlite";
import { fromLatin1, toLatin1 } from "../core/codec.ts";
import type { Bytes, KeyRange } from "../core/key-range.ts";
import type { KeyspaceSnapshot, KeyValue, RevisionChanges, Version, VersionStore } from "../core/keyspace.ts";
import { type LeaseId, leaseIdOf } from "../core/lease-id.ts";

// `versions` contains all versions that can be read, numbered in the order of the changes. `newest` contains the number of each
// key's latest version. Each revision is a row of `history`, with the numbers of its first and last version.

export const schema: string = `
  CREATE TABLE IF NOT EXISTS versions (
    number INTEGER PRIMARY KEY, previous INTEGER, key BLOB, value BLOB, created INTEGER, revision INTEGER, version INTEGER, lease INTEGER);
  CREATE TABLE IF NOT EXISTS newest (key BLOB PRIMARY KEY, number INTEGER, lease INTEGER) WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS leased ON newest (lease) WHERE lease > 0;
  CREATE INDEX IF NOT EXISTS leasedBelow ON newest (lease) WHERE lease < 0;
  CREATE TABLE IF NOT EXISTS history (revision INTEGER PRIMARY KEY, first INTEGER, last INTEGER, quiet INTEGER);`;

/** A lease id in a column. A bigint is stored as its decimal digits in a blob, because SQLite's integers are read as numbers. */
type StoredLeaseId = number | Uint8Array;

const storedLeaseId = (id: LeaseId): StoredLeaseId => (typeof id === "number" ? id : fromLatin1(String(id)));
const readLeaseId = (id: StoredLeaseId): LeaseId => (typeof id === "number" ? id : leaseIdOf(toLatin1(id)));

interface Row extends Omit<KeyValue, "key" | "value" | "lease"> {
  readonly lease: StoredLeaseId;
  readonly number: number;
  readonly previous: number | null;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

interface HistoryRow {
  readonly revision: number;
  readonly first: number;
  readonly last: number;
  readonly quiet: number;
}

interface StoredChanges extends RevisionChanges {
  readonly changes: readonly StoredVersion[];
}

/** The number of keys that are read at a time. Reading in pages ensures that no cursor stays open during writes. */
const rowsInPage = 128;
/** The number of latest revisions that are kept in memory, because every watch reads them. */
const latestMax = 32;

/** The versions of a keyspace in SQLite. */
export class DiskVersionStore implements VersionStore {
  readonly #database: DatabaseSync;
  readonly #openReader: () => DatabaseSync;
  readonly #statements: Map<string, StatementSync> = new Map();
  length: number;
  oldest: number | undefined;
  /** The number of the next version. */
  #number: number;
  #begun: number;
  #latest: RevisionChanges[] = [];

  /** `openReader` opens a second connection that sees only the current data, without later changes. */
  constructor(database: DatabaseSync, openReader: () => DatabaseSync) {
    this.#database = database;
    this.#openReader = openReader;
    const [{ length }] = this.#all("SELECT count(*) AS length FROM history") as [{ length: number }];
    const [{ last }] = this.#all("SELECT max(number) AS last FROM versions") as [{ last: number | null }];
    this.length = length;
    this.oldest = this.#first()?.revision;
    this.#number = (last ?? 0) + 1;
    this.#begun = this.#number;
  }

  #all(sql: string, ...values: (number | null | Uint8Array)[]): unknown[] {
    const statement = this.#statements.get(sql) ?? this.#database.prepare(sql);
    this.#statements.set(sql, statement);
    return statement.all(...values);
  }

  #first(): HistoryRow | undefined {
    return this.#all("SELECT * FROM history ORDER BY revision LIMIT 1")[0] as HistoryRow | undefined;
  }

  #versionOf(row: unknown): StoredVersion {
    return new StoredVersion(row as Row, (number) => {
      const [previous] = this.#all("SELECT * FROM versions WHERE number = ?", number);
      return previous === undefined ? null : this.#versionOf(previous);
    });
  }

  get(key: Bytes): Version | undefined {
    const [row] = this.#all(
      "SELECT versions.* FROM newest JOIN versions USING (number) WHERE newest.key = ?",
      fromLatin1(key),
    );
    return row === undefined ? undefined : this.#versionOf(row);
  }

  *from(key: Bytes): Iterable<Version> {
    for (let next = key; ; ) {
      const rows = this.#all(
        `SELECT versions.* FROM newest JOIN versions USING (number) WHERE newest.key >= ? ORDER BY newest.key LIMIT ${rowsInPage}`,
        fromLatin1(next),
      );
      for (const row of rows) yield this.#versionOf(row);
      if (rows.length < rowsInPage) return;
      next = `${toLatin1((rows.at(-1) as Row).key)}\0`;
    }
  }

  count({ from, to }: KeyRange, revision: number): number {
    const ends = to === null ? [fromLatin1(from)] : [fromLatin1(from), fromLatin1(to)];
    // Follows each key's versions back to the revision.
    const [{ count }] = this.#all(
      `WITH RECURSIVE found (previous, revision, version) AS (
        SELECT previous, revision, version FROM newest JOIN versions USING (number)
          WHERE newest.key >= ? ${to === null ? "" : "AND newest.key < ?"}
        UNION ALL SELECT versions.previous, versions.revision, versions.version
          FROM found JOIN versions ON versions.number = found.previous WHERE found.revision > ?)
      SELECT count(*) AS count FROM found WHERE revision <= ? AND version > 0`,
      ...ends,
      revision,
      revision,
    ) as [{ count: number }];
    return count;
  }

  push(change: KeyValue, previous: Version | null): Version {
    const before = previous === null ? null : (previous as StoredVersion).number;
    return this.#versionOf(this.#insert(change, before));
  }

  #insert(change: KeyValue, previous: number | null): Row {
    const { key, value, created, revision, version } = change;
    const lease = storedLeaseId(change.exactLease ?? change.lease);
    const number = this.#number++;
    const bytes = fromLatin1(key);
    const row = { number, previous, key: bytes, value: fromLatin1(value), created, revision, version, lease };
    this.#all("INSERT INTO versions VALUES (?, ?, ?, ?, ?, ?, ?, ?)", ...Object.values(row));
    this.#all("INSERT OR REPLACE INTO newest VALUES (?, ?, ?)", bytes, number, lease);
    return row;
  }

  replace(version: KeyValue): void {
    this.#all(
      "DELETE FROM versions WHERE number = (SELECT number FROM newest WHERE key = ?)",
      fromLatin1(version.key),
    );
    this.#insert(version, null);
    this.#begun = this.#number;
  }

  record(done: RevisionChanges): void {
    const { revision, isQuiet } = done;
    const row = [revision, this.#begun, this.#number - 1, isQuiet ? 1 : 0];
    this.#all("INSERT INTO history VALUES (?, ?, ?, ?)", ...row);
    this.#begun = this.#number;
    this.length++;
    this.oldest ??= revision;
    this.#latest.push(done);
    if (this.#latest.length > latestMax) this.#latest.shift();
  }

  forget(): RevisionChanges {
    const row = this.#first()!;
    const { revision, first, last } = row;
    const done = this.#doneOf(row);
    this.#all(
      "DELETE FROM versions WHERE number IN (SELECT previous FROM versions WHERE number BETWEEN ? AND ?)",
      first,
      last,
    );
    for (const { number, key, version } of done.changes) {
      if (version > 0) continue;
      const [newest] = this.#all(
        "DELETE FROM newest WHERE key = ? AND number = ? RETURNING number",
        fromLatin1(key),
        number,
      );
      if (newest !== undefined) this.#all("DELETE FROM versions WHERE number = ?", number);
    }
    this.#all("DELETE FROM history WHERE revision = ?", revision);
    this.length--;
    this.oldest = this.#first()?.revision;
    this.#latest = this.#latest.filter((one) => one.revision !== revision);
    return done;
  }

  #doneOf({ revision, first, last, quiet }: HistoryRow): StoredChanges {
    const rows = this.#all(
      "SELECT * FROM versions WHERE number BETWEEN ? AND ? ORDER BY number",
      first,
      last,
    );
    return { revision, changes: rows.map((row) => this.#versionOf(row)), isQuiet: quiet === 1 };
  }

  after(revision: number): RevisionChanges | undefined {
    const [first] = this.#latest;
    if (first && first.revision <= revision) return this.#latest.find((done) => done.revision > revision);
    const [row] = this.#all("SELECT * FROM history WHERE revision > ? ORDER BY revision LIMIT 1", revision);
    return row === undefined ? undefined : this.#doneOf(row as HistoryRow);
  }

  *latest(): Iterable<RevisionChanges> {
    for (let before = Number.MAX_SAFE_INTEGER; ; ) {
      const [row] = this.#all(
        "SELECT * FROM history WHERE revision < ? ORDER BY revision DESC LIMIT 1",
        before,
      );
      if (row === undefined) return;
      yield this.#doneOf(row as HistoryRow);
      before = (row as HistoryRow).revision;
    }
  }

  leased(): readonly { readonly key: Bytes; readonly lease: LeaseId }[] {
    const rows = this.#all(
      "SELECT key, lease FROM newest WHERE lease > 0 UNION ALL SELECT key, lease FROM newest WHERE lease < 0",
    ) as {
      key: Uint8Array;
      lease: StoredLeaseId;
    }[];
    return rows.map(({ key, lease }) => ({ key: toLatin1(key), lease: readLeaseId(lease) }));
  }

  snapshot(): Omit<KeyspaceSnapshot, "compacted"> {
    const reader = this.#openReader();
    const then = new DiskVersionStore(reader, () => reader);
    const first = then.#first()?.first ?? then.#number;
    const base = function* (): Iterable<KeyValue> {
      let isComplete = false;
      try {
        for (const row of reader
          .prepare("SELECT * FROM versions WHERE number < ? AND version > 0")
          .iterate(first))
          yield then.#versionOf(row);
        isComplete = true;
      } finally {
        // If the receiver of the snapshot has stopped, the history is not read.
        if (!isComplete) reader.close();
      }
    };
    const history = function* (): Iterable<RevisionChanges> {
      try {
        for (const row of reader.prepare("SELECT * FROM history ORDER BY revision").iterate())
          yield then.#doneOf(row as unknown as HistoryRow);
      } finally {
        reader.close();
      }
    };
    return { base: base(), history: history() };
  }
}

/** A version in SQLite. Its previous version is read only on demand. */
class StoredVersion implements Version {
  readonly number: number;
  readonly key: Bytes;
  readonly value: Bytes;
  readonly created: number;
  readonly revision: number;
  readonly version: number;
  readonly lease: number;
  declare readonly exactLease?: bigint;
  readonly #previous: number | null;
  readonly #read: (number: number) => Version | null;

  constructor(
    { number, previous, key, value, created, revision, version, lease }: Row,
    read: (number: number) => Version | null,
  ) {
    this.number = number;
    this.key = toLatin1(key);
    this.value = toLatin1(value);
    this.created = created;
    this.revision = revision;
    this.version = version;
    const id = readLeaseId(lease);
    this.lease = Number(id);
    if (typeof id === "bigint") this.exactLease = id;
    this.#previous = previous;
    this.#read = read;
  }

  get previous(): Version | null {
    return this.#previous === null ? null : this.#read(this.#previous);
  }
}
