import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { temporaryFolder } from "@coterie/test-support";
import type { ExecutionContext } from "ava";
import { transactionId } from "../../../src/core/transaction-id.ts";
import { sqlite } from "../../../src/index.ts";
import { diskHost } from "../../support/disk-host.ts";

export const id = (serial: number): string =>
  transactionId({ node: "a", log: "log", startedAt: 1_000, serial });

export async function open(t: ExecutionContext, schema: string, file = ":memory:") {
  const database = new DatabaseSync(file);
  t.teardown(() => database.close());
  database.exec(schema);
  const participant = sqlite({ name: "shop", database });
  await participant.recover(diskHost());
  const query = (serial: number, text: string, values?: unknown[]) =>
    participant.session((operation) => participant.perform(id(serial), operation)).query(text, values);
  const rows = (text: string) =>
    database
      .prepare(text)
      .all()
      .map((row) => Object.values(row));
  return { database, participant, query, rows };
}

export const families = `CREATE TABLE parent (id INTEGER PRIMARY KEY);
  CREATE TABLE child (id INTEGER PRIMARY KEY, parent REFERENCES parent DEFERRABLE INITIALLY DEFERRED)`;

/** A database file, and a program with an unfinished read. */
export async function whileRead(t: ExecutionContext, schema: string) {
  const folder = temporaryFolder(t);
  const file = join(folder, "shop.db");
  const all = await open(t, schema, file);
  const reader = new DatabaseSync(file);
  t.teardown(() => reader.close());
  const read = () => {
    const rows = reader.prepare("SELECT * FROM x").iterate();
    rows.next();
    return () => void rows.return?.();
  };
  return { ...all, read, reader };
}

/** Opens participants with connections of their own to one file, as processes do. Their clock skips each pause. */
export function sharedFile(
  t: ExecutionContext,
  schema = "CREATE TABLE x (id INTEGER PRIMARY KEY, n); INSERT INTO x VALUES (1, 0)",
) {
  const file = `file:/${crypto.randomUUID()}?vfs=memdb`;
  const connect = (options = {}) => {
    const database = new DatabaseSync(file, options);
    t.teardown(() => database.close());
    return database;
  };
  const admin = connect();
  admin.exec(schema);
  const warnings: string[] = [];
  const start = async (node: string, name = "shop", database = connect()) => {
    let now = 0;
    const wake = (at: number, act: () => void) => {
      const timer = setImmediate(() => {
        now = at + 100;
        act();
      });
      return () => clearImmediate(timer);
    };
    const clock = { now: () => now, wall: Date.now, wake };
    const participant = sqlite({ name, database });
    const found = await participant.recover({ id: node, clock, warn: (text) => warnings.push(text) });
    const query = (serial: number, text = "UPDATE x SET n = n + 1") =>
      participant.perform(id(serial), { text });
    return { database, participant, query, found: found.map(({ transaction }) => transaction) };
  };
  const rows = (text = "SELECT n FROM x") => admin.prepare(text).all().flatMap(Object.values);
  return { admin, connect, start, rows, warnings };
}

/** Calls `act` once, just before the connection executes this statement. */
export function before(database: DatabaseSync, statement: string, act: () => void): void {
  const exec = database.exec.bind(database);
  database.exec = (sql) => {
    if (sql === statement) {
      database.exec = exec;
      act();
    }
    exec(sql);
  };
}

/** SQLite's usual steps to change the table `x`. */
export const rebuild = (to: string) =>
  `CREATE TABLE y (${to}); INSERT INTO y (id, n) SELECT id, n FROM x; DROP TABLE x; ALTER TABLE y RENAME TO x`;

/** Stores the changes of `text` as releases up to 1.2.0 did. Only that release stored `lastVote`: the node, and the tables' columns. */
export function storeVersion1(database: DatabaseSync, text: string, { others = [], lastVote } = {}): void {
  database.exec("BEGIN");
  const session = database.createSession();
  database.exec(text);
  const changeset = session.changeset();
  session.close();
  database.exec(`ROLLBACK;
    CREATE TABLE IF NOT EXISTS coterie_promises (participant TEXT, id TEXT, changes BLOB, others TEXT, PRIMARY KEY (participant, id))`);
  database
    .prepare("INSERT INTO coterie_promises VALUES ('shop', ?, ?, ?)")
    .run(id(1), changeset, JSON.stringify(others));
  if (lastVote === undefined) return;
  database.exec(
    "CREATE TABLE coterie_last_vote (slot INTEGER PRIMARY KEY, participant TEXT, id TEXT, node TEXT, columns TEXT)",
  );
  const tables = Object.entries(lastVote.tables).map(([table, names]) => [
    table,
    { columns: names.map((name) => [name, "blob", 0]), sql: "" },
  ]);
  database
    .prepare("INSERT INTO coterie_last_vote VALUES (1, 'shop', ?, ?, ?)")
    .run(id(1), lastVote.node, JSON.stringify(tables));
}
