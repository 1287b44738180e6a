import { deepEqual } from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { PostgresServer } from "@coterie/test-support/postgres-server";
import { MariadbServer } from "../test/support/mariadb-server.ts";

type Rows = (sql: string) => Promise<Record<string, unknown>[]>;

/** The three databases, read through connections that no node uses. */
export class Databases {
  readonly postgres: PostgresServer;
  readonly mariadb: MariadbServer;
  readonly #readers: readonly [Rows, Rows, Rows];

  private constructor(postgres: PostgresServer, mariadb: MariadbServer, file: DatabaseSync) {
    this.postgres = postgres;
    this.mariadb = mariadb;
    const [pg, my] = [postgres.pool(1), mariadb.pool({ connectionLimit: 1 })];
    this.#readers = [
      async (sql) => (await pg.query(sql)).rows,
      async (sql) => (await my.query(sql))[0] as Record<string, unknown>[],
      async (sql) => file.prepare(sql).all(),
    ];
  }

  static async create(sqliteFile: string, lanes: number, stack: AsyncDisposableStack): Promise<Databases> {
    const postgres = stack.use(await PostgresServer.create());
    const mariadb = stack.use(await MariadbServer.create());
    const file = stack.use(new DatabaseSync(sqliteFile, { timeout: 5_000 }));
    file.exec("PRAGMA journal_mode = WAL");
    const databases = new Databases(postgres, mariadb, file);
    await databases.#all("CREATE TABLE entry (id integer PRIMARY KEY)");
    await databases.#all("CREATE TABLE total (lane integer PRIMARY KEY, entries integer)");
    for (let lane = 0; lane < lanes; lane++) await databases.#all(`INSERT INTO total VALUES (${lane}, 0)`);
    return databases;
  }

  #all(sql: string): Promise<Record<string, unknown>[][]> {
    return Promise.all(this.#readers.map((rows) => rows(sql)));
  }

  /** Counts the prepared transactions that the databases store. */
  async prepared(): Promise<number> {
    const [pg, my, file] = this.#readers;
    const lists = [
      pg("SELECT gid FROM pg_prepared_xacts"),
      my("XA RECOVER"),
      file("SELECT id FROM coterie_promises"),
    ];
    return (await Promise.all(lists)).flat().length;
  }

  /** Returns all entries. Throws unless each database has the same entries, and has counted each of them once. */
  async entries(): Promise<Set<number>> {
    const lists = (await this.#all("SELECT id FROM entry")).map(
      (rows) => new Set(rows.map(({ id }) => Number(id))),
    );
    const halfDone = lists.flatMap((list) =>
      [...list].filter((id) => !lists.every((other) => other.has(id))),
    );
    deepEqual(
      halfDone,
      [],
      `Entries ${halfDone} are only in some databases: ${lists.map(({ size }) => size)} rows.`,
    );
    const totals = await this.#all("SELECT sum(entries) AS sum FROM total");
    deepEqual(
      totals.map(([row]) => Number(row!.sum)),
      lists.map(({ size }) => size),
      "The totals are wrong.",
    );
    return lists[0]!;
  }
}
