// The same work in each library, for a real pool or for that of a transaction.
import { eq, sql } from "drizzle-orm";
import * as my from "drizzle-orm/mysql-core";
import { drizzle as drizzleMysql } from "drizzle-orm/mysql2";
import { drizzle } from "drizzle-orm/node-postgres";
import * as pg from "drizzle-orm/pg-core";
import knex from "knex";
import { Kysely, sql as kyselySql, MysqlDialect, PostgresDialect } from "kysely";
import type { Pool as MysqlPool } from "mysql2";
import type { Pool } from "pg";

export type Dialect = "pg" | "mysql2";

export interface Library {
  raw(text: string): Promise<unknown>;
  add(id: number, money: number): Promise<unknown>;
  /** Changes an account in the library's own transaction. */
  nested(): Promise<unknown>;
  /** Writes and reads each type of column, and returns all results. */
  sample(): Promise<unknown[]>;
  stream(): AsyncIterable<unknown>;
}

export const itemTables: Record<Dialect, string> = {
  pg: "CREATE TABLE item (id serial PRIMARY KEY, at timestamptz, wall timestamp, day date, doc jsonb, big bigint, bytes bytea, times timestamp[])",
  mysql2:
    "CREATE TABLE item (id int AUTO_INCREMENT PRIMARY KEY, at timestamp(3) NULL, wall datetime(3), day date, doc json, big bigint, bytes blob)",
};

const at = new Date("2024-03-09T22:30:00.123Z");
const doc = { list: [1, "two", null] };
const item = { at, wall: at, day: "2024-02-29", big: 2n ** 60n + 1n, bytes: Buffer.from([0, 255, 39]) };
const rowOf = (dialect: Dialect) => ({
  ...item,
  doc: JSON.stringify(doc),
  ...(dialect === "pg" && { times: [at] }),
});

const schemas = {
  pg: {
    account: pg.pgTable("account", { id: pg.integer(), money: pg.integer() }),
    items: pg.pgTable("item", {
      id: pg.serial().primaryKey(),
      at: pg.timestamp({ withTimezone: true }),
      wall: pg.timestamp(),
      day: pg.date(),
      doc: pg.jsonb(),
      big: pg.bigint({ mode: "bigint" }),
      bytes: pg.customType({ dataType: () => "bytea" })(),
      times: pg.timestamp().array(),
    }),
  },
  mysql2: {
    account: my.mysqlTable("account", { id: my.int(), money: my.int() }),
    items: my.mysqlTable("item", {
      id: my.int().autoincrement().primaryKey(),
      at: my.timestamp(),
      wall: my.datetime(),
      day: my.date({ mode: "string" }),
      doc: my.json(),
      big: my.bigint({ mode: "bigint" }),
      bytes: my.customType({ dataType: () => "blob" })(),
    }),
  },
};

export const libraries: Record<string, (dialect: Dialect, pool: Pool | MysqlPool) => Library> = {
  drizzle(dialect, pool) {
    const isPg = dialect === "pg";
    const schema = schemas[dialect];
    const { account, items } = schema;
    const db = isPg ? drizzle(pool, { schema }) : drizzleMysql(pool, { schema, mode: "planetscale" });
    return {
      raw: async (text) => db.execute(text),
      add: async (id, money) =>
        db
          .update(account)
          .set({ money: sql`money + ${money}` })
          .where(eq(account.id, id)),
      nested: () => db.transaction(async (own) => own.update(account).set({ money: 0 })),
      stream: () => db.select().from(account).iterator(),
      sample: async () => [
        await db
          .insert(items)
          .values([{ ...item, doc, times: [at] }, {}])
          [isPg ? "returning" : "$returningId"](),
        await db
          .select()
          .from(items)
          .leftJoin(account, sql`${account.id} = ${items.id} + 1`)
          .orderBy(items.id),
        await db.query.items.findMany(),
        await db
          .select()
          .from(items)
          .where(eq(items.id, sql.placeholder("id")))
          .prepare("one")
          .execute({ id: 1 }),
        await db.execute("SELECT id AS x, at AS x, doc FROM item").then((result) => result.rows ?? result[0]),
        await db.$count(items),
        await db.delete(items).then((result) => result.rowCount ?? result[0].affectedRows),
      ],
    };
  },
  kysely(dialect, pool) {
    const db = new Kysely({
      dialect: dialect === "pg" ? new PostgresDialect({ pool }) : new MysqlDialect({ pool }),
    });
    return {
      raw: (text) => kyselySql.raw(text).execute(db),
      add: (id, money) =>
        db
          .updateTable("account")
          .set("money", (eb) => eb("money", "+", money))
          .where("id", "=", id)
          .execute(),
      nested: () => db.transaction().execute((own) => own.updateTable("account").set("money", 0).execute()),
      stream: () => db.selectFrom("account").selectAll().stream(),
      sample: async () => [
        await db.insertInto("item").values(rowOf(dialect)).execute(),
        await db.insertInto("item").values({ big: 1 }).returningAll().execute(),
        await db
          .selectFrom("item")
          .innerJoin("account", (on) => on.onRef("account.id", ">", "item.id"))
          .selectAll()
          .execute(),
        await db.updateTable("item").set("big", 1).execute(),
        await db.deleteFrom("item").execute(),
        await db.selectFrom("item").selectAll().execute(),
      ],
    };
  },
  knex(dialect, connectionPool) {
    const isPg = dialect === "pg";
    const db = knex({ client: dialect, connectionPool, ...(isPg && { version: "17" }) });
    const join = () => db("item").join("account", "account.id", ">", "item.id");
    return {
      raw: async (text) => db.raw(text),
      add: async (id, money) => db("account").where({ id }).increment("money", money),
      nested: () => db.transaction(async (own) => own("account").update({ money: 0 })),
      stream: () => db("account").stream(),
      sample: async () => [
        await db("item").insert(rowOf(dialect), isPg ? "*" : undefined),
        await join(),
        await join().options(isPg ? { rowMode: "array" } : { nestTables: true }),
        await db("item").first(),
        await knex({ client: dialect })("item").connection(connectionPool).pluck("big"),
        await db("item").update({ big: 1 }),
        await db("item").delete(),
      ],
    };
  },
};
