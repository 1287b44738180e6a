// Release 0.1.0 wrote the first format, which has no checksums. `versions` contains all versions, numbered in the order of the changes.
// Each revision is a row of `history`, with the numbers of its first and last version. `rest` contains the rows `counts`, `head` and `last`.
import type { Row, SqliteFile } from "@coterie/service-kit/internal/disk";
import type { ReplicaRecords } from "@coterie/state-machine";
import { compact, toLatin1 } from "../core/encoding/codec.ts";
import { begin, type Head, keyValue } from "../core/encoding/snapshot.ts";
import type { StoredKey } from "../core/encoding/stored-keys.ts";
import type { Counts } from "../core/keyspace/keyspace.ts";
import type { KeyValue } from "../core/keyspace/versions.ts";
import { leaseFields, leaseIdOf, leaseOf } from "../core/lease-id.ts";
import type { State } from "../core/state.ts";

const allCounts = compact<Counts & { readonly time: number }>();
const heads = compact<Head>();
const lastChanges = compact<readonly [compacted: number, changes: readonly StoredKey[]]>();
const rowsInPage = 128;

/**
 * Copies a file of the first format into an empty state, and returns the records. Yields between short steps. Throws
 * `StoreCorruptError` if the file contradicts itself.
 */
export function* readFirstFormat(file: SqliteFile, state: State): Generator<void, ReplicaRecords> {
  const { keyspace, leases } = state;
  const rest = decodeRest(file);
  if (rest === undefined) return new Map();
  const { time, counts, head, last } = rest;
  begin({ ...head, time, compacted: counts.compacted, digest: counts.digest }, state);
  for (const { id, ttl, deadline } of file.all("SELECT CAST(id AS TEXT) AS id, ttl, deadline FROM leases"))
    leases.add(leaseIdOf(id as string), ttl as number, deadline as number);
  const leased = new Set<string>();
  const versionOf = (row: Row): KeyValue => {
    const version = decoded(file, () => keyValueOf(row));
    if (version.lease !== 0) leased.add(version.key);
    return version;
  };
  const end =
    file.get("SELECT first FROM history ORDER BY revision LIMIT 1")?.first ?? Number.MAX_SAFE_INTEGER;
  for (const rows of pages(file, "versions", "number", end as number)) {
    for (const row of rows) if (row.version !== 0) keyspace.add(versionOf(row));
    yield;
  }
  for (const rows of pages(file, "history", "revision", Number.MAX_SAFE_INTEGER)) {
    for (const { revision, first, last, quiet } of rows) {
      const sql = "SELECT * FROM versions WHERE number BETWEEN ? AND ? ORDER BY number";
      const changes = file.all(sql, first as number, last as number).map(versionOf);
      keyspace.redo({ revision: revision as number, changes, isQuiet: quiet === 1 });
    }
    yield;
  }
  if (keyspace.size !== counts.size || keyspace.bytes !== counts.bytes)
    throw file.damaged(
      `it has ${keyspace.size} keys of ${keyspace.bytes} bytes instead of ${counts.size} keys of ${counts.bytes} bytes`,
    );
  keyspace.resume(counts);
  // An earlier release may have compacted further without updating this row.
  keyspace.atCompacted = last[0] === counts.compacted ? last[1].map(keyValue) : undefined;
  for (const key of leased) {
    const entry = keyspace.get(key);
    if (entry) leases.move(key, 0, leaseOf(entry));
  }
  const records = file.all("SELECT name, value FROM records");
  return new Map(records.map(({ name, value }) => [name as string, value as Uint8Array]));
}

function decodeRest(file: SqliteFile) {
  const rows = file.all("SELECT value FROM rest ORDER BY name").map(({ value }) => value as Uint8Array);
  if (rows.length === 0) return undefined;
  return decoded(file, () => {
    const { time, ...counts } = allCounts.decode(rows[0]!);
    return {
      time,
      counts,
      head: heads.decode(rows[1]!),
      last: rows[2] ? lastChanges.decode(rows[2]) : ([1, []] as const),
    };
  });
}

function decoded<Value>(file: SqliteFile, decode: () => Value): Value {
  try {
    return decode();
  } catch (error) {
    throw file.damaged("a row cannot be decoded", error);
  }
}

/** The rows of a table whose primary key is less than `end`, in order. */
function* pages(file: SqliteFile, table: string, column: string, end: number): Iterable<readonly Row[]> {
  const sql = `SELECT * FROM ${table} WHERE ${column} > ? AND ${column} < ? ORDER BY ${column} LIMIT ${rowsInPage}`;
  for (let after = 0; ;) {
    const rows = file.all(sql, after, end);
    if (rows.length === 0) return;
    yield rows;
    const last = rows.at(-1)![column] as number;
    if (!(last > after)) throw file.damaged(`the rows of the table ${table} are out of order`);
    after = last;
  }
}

/** A lease id that is not a safe integer is stored as its decimal digits in a blob. */
function keyValueOf({ key, value, created, revision, version, lease }: Row): KeyValue {
  return {
    key: toLatin1(key as Uint8Array),
    value: value === null ? "" : toLatin1(value as Uint8Array),
    created: created as number,
    revision: revision as number,
    version: version as number,
    ...leaseFields(typeof lease === "number" ? lease : leaseIdOf(toLatin1(lease as Uint8Array))),
  };
}
