// The libraries' transactions fit the adapters, their databases do not, and a definition types the input.
import type { DatabaseSync } from "node:sqlite";
import { defineTask } from "@coterie/cluster";
import { sql } from "drizzle-orm";
import type { BetterSQLite3Database } from "drizzle-orm/better-sqlite3";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import type { Knex } from "knex";
import type { Kysely } from "kysely";
import type { PoolClient } from "pg";
import { z } from "zod";
import {
  fromDrizzle,
  fromKnex,
  fromKysely,
  type OpenedPostgresOutbox,
  type OpenedSqliteOutbox,
  type Outbox,
  type PostgresClient,
  type SqliteOutbox,
} from "../src/index.ts";

declare const postgres: OpenedPostgresOutbox;
declare const sqlite: OpenedSqliteOutbox;
const email = defineTask("email", { input: z.object({ to: z.string() }) });
const input = { to: "ada" };
const isVoid = <Result>(result: Result) =>
  [result] as unknown as Result extends Promise<unknown> ? false : true;

export const earlier: [Outbox<PostgresClient, Promise<void>>, SqliteOutbox] = [postgres, sqlite];

export async function drizzle(db: NodePgDatabase, local: BetterSQLite3Database): Promise<void> {
  await db.transaction((tx) => postgres.add(fromDrizzle(tx, sql), email, input));
  local.transaction((tx) => isVoid(sqlite.add(fromDrizzle(tx, sql), email, input)) satisfies true);
  // @ts-expect-error: not a transaction
  fromDrizzle(db, sql);
  // @ts-expect-error: not a transaction
  fromDrizzle(local, sql);
  // @ts-expect-error: the adapter is missing
  await db.transaction((tx) => postgres.add(tx, email, input));
}

export async function kysely(db: Kysely<{ orders: { id: number } }>): Promise<void> {
  await db.transaction().execute((trx) => sqlite.add(fromKysely(trx), email, input));
  await postgres.put(fromKysely(await db.startTransaction().execute()), "orders", 1);
  // @ts-expect-error: not a transaction
  fromKysely(db);
}

export async function knex(db: Knex): Promise<void> {
  await db.transaction((trx) => sqlite.put(fromKnex(trx), "orders", 1) satisfies Promise<void>);
  // @ts-expect-error: not a transaction
  fromKnex(db);
}

export async function definitions(client: PoolClient, database: DatabaseSync): Promise<void> {
  await postgres.add(client, "email", { anything: 1 });
  isVoid(sqlite.add(database, email, input)) satisfies true;
  // @ts-expect-error: the input does not fit
  await postgres.add(client, email, { too: "ada" });
  // @ts-expect-error: the input does not fit
  void sqlite.add(database, defineTask<number>("count"), "1");
}
