// The adapters with the real libraries. Prisma needs a generated client, so it is in prisma.trial.ts.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineTask } from "@coterie/tasks";
import { needs, until } from "@coterie/test-support";
import { postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import Database from "better-sqlite3";
import { sql } from "drizzle-orm";
import { drizzle as drizzleOnSqlite } from "drizzle-orm/better-sqlite3";
import { drizzle } from "drizzle-orm/node-postgres";
import knex from "knex";
import { Kysely, PostgresDialect, SqliteDialect } from "kysely";
import { z } from "zod";
import { fromDrizzle, fromKnex, fromKysely, openPostgresOutbox, openSqliteOutbox } from "../src/index.ts";
import { database, pool, server } from "./postgres.cases.ts";
import { begin, services } from "./support/contract.ts";
import { checkLibrary } from "./support/libraries.ts";

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

const ofDrizzle = (root) => ({
  root,
  adapt: (tx) => fromDrizzle(tx, sql),
  transaction: (work) => root.transaction(work),
});
const ofKysely = (root) => ({
  root,
  adapt: fromKysely,
  transaction: (work) => root.transaction().execute(work),
});
const ofKnex = (root) => ({
  root,
  adapt: fromKnex,
  transaction: (work) => root.transaction(async (trx) => work(trx)),
});
const inPostgres = { open: (options) => openPostgresOutbox(pool, options) };
const inSqlite = (connection) => ({ open: (options) => openSqliteOutbox(connection, options) });

onPostgres("Drizzle on PostgreSQL", (t) => checkLibrary(t, { ...inPostgres, ...ofDrizzle(drizzle(pool)) }));

onPostgres("Kysely on PostgreSQL", (t) =>
  checkLibrary(t, { ...inPostgres, ...ofKysely(new Kysely({ dialect: new PostgresDialect({ pool }) })) }),
);

onPostgres("Knex on PostgreSQL", async (t) => {
  const root = knex({ client: "pg", connection: server.address });
  t.teardown(() => root.destroy());
  await checkLibrary(t, { ...inPostgres, ...ofKnex(root) });
});

test.serial("Drizzle on SQLite", (t) => {
  const connection = new Database(":memory:");
  return checkLibrary(t, {
    ...inSqlite(connection),
    ...ofDrizzle(drizzleOnSqlite(connection)),
    isSync: true,
  });
});

test.serial("Kysely on SQLite", (t) => {
  const connection = new Database(":memory:");
  const root = new Kysely({ dialect: new SqliteDialect({ database: connection }) });
  return checkLibrary(t, { ...inSqlite(connection), ...ofKysely(root) });
});

test.serial("Knex on SQLite, beside the outbox's own connection", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), "outbox-"));
  const filename = join(folder, "shop.db");
  const connection = new Database(filename);
  connection.pragma("journal_mode = WAL");
  const root = knex({ client: "better-sqlite3", connection: { filename }, useNullAsDefault: true });
  t.teardown(async () => {
    await root.destroy();
    connection.close();
    await rm(folder, { recursive: true });
  });
  await checkLibrary(t, { ...inSqlite(connection), ...ofKnex(root) });
});

test.serial("a task's definition checks the input, and supplies the defaults", async (t) => {
  const connection = new Database(":memory:");
  const { name, outbox, relay } = await begin(t, inSqlite(connection));
  const task = defineTask(name, { input: z.string().transform(Number), key: "acme", priority: 3 });
  t.throws(() => outbox.add(connection, task, 1), { code: "COTERIE_INVALID_INPUT" });
  t.throws(() => outbox.add(connection, task, "1", null), { name: "OptionError" });
  const slow = defineTask(name, { input: z.string().refine(async () => false) });
  t.throws(() => outbox.add(connection, slow, "1"), { message: /must be synchronous/ });
  outbox.add(connection, task, "7", { key: undefined, priority: 4 });
  t.deepEqual(connection.prepare(`SELECT key, priority FROM ${name}`).all(), [{ key: "acme", priority: 4 }]);
  const done = [];
  await using _ = await services.tasks.work(task, ({ input }) => void done.push(input));
  relay();
  await until(() => done.length > 0);
  t.deepEqual(done, [7]);
});

onPostgres("PostgreSQL: a write waits for an asynchronous schema", async (t) => {
  const { name, outbox } = await begin(t, database);
  const task = defineTask(name, { input: z.string().refine(async (text) => text === "good") });
  await database.transaction(async (client) => {
    await t.throwsAsync(outbox.add(client, task, "bad"), { code: "COTERIE_INVALID_INPUT" });
    await outbox.add(client, task, "good");
  });
  t.is((await outbox.counts()).waiting, 1);
});
