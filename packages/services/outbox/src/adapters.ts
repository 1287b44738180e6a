// The transactions of database libraries. The types are structural, so this package depends on none of the libraries.
import { OptionError } from "@coterie/options";

/** An open transaction of any database library. Pass it to `add` and `put` in place of the driver's client. */
export interface TransactionAdapter<Result = PromiseLike<unknown>> {
  /**
   * Runs one statement in the transaction. Its placeholders are `$1`, `$2` and so on in PostgreSQL, and `?` in SQLite. The
   * values are strings, numbers, buffers and null.
   */
  runStatement(sql: string, values: unknown[]): Result;
}

export function isAdapter(client: unknown): client is TransactionAdapter<unknown> {
  return typeof (client as TransactionAdapter | undefined)?.runStatement === "function";
}

/** Each placeholder occurs once, in the order of the values. The statements have no such characters elsewhere. */
const placeholder = /\$\d+|\?/g;

/** The libraries also run statements outside a transaction. Such a row would stay after a rollback. */
function demandTransaction(holds: boolean, adapter: string, example: string): void {
  if (!holds) throw new OptionError(`${adapter} needs the transaction, not the database: ${example}.`);
}

/** A transaction of Drizzle on PostgreSQL or on SQLite. */
export type DrizzleTransaction<Query> = { rollback(): never } & (
  | { execute(query: Query): unknown }
  | { run(query: Query): unknown }
);

/** Only `run` of a synchronous driver, such as `better-sqlite3`, returns no promise. */
type DrizzleResult<Transaction> = Transaction extends { run(query: never): infer Result }
  ? Result
  : PromiseLike<unknown>;

/** Adapts the `tx` of `db.transaction((tx) => …)`. `sql` is the export of `drizzle-orm`. Throws `OptionError`. */
export function fromDrizzle<Query, Transaction extends DrizzleTransaction<NoInfer<Query>>>(
  transaction: Transaction,
  sql: (strings: TemplateStringsArray, ...values: unknown[]) => Query,
): TransactionAdapter<DrizzleResult<Transaction>> {
  const example = "db.transaction((tx) => outbox.add(fromDrizzle(tx, sql), …))";
  demandTransaction(typeof transaction?.rollback === "function", "fromDrizzle", example);
  if (typeof sql !== "function")
    throw new OptionError(`fromDrizzle needs the function sql of drizzle-orm: ${example}.`);
  const methods: DrizzleTransaction<Query> = transaction;
  return {
    runStatement(text, values) {
      const strings = text.split(placeholder);
      const query = sql(Object.assign(strings, { raw: [...strings] }), ...values);
      return ("run" in methods ? methods.run(query) : methods.execute(query)) as DrizzleResult<Transaction>;
    },
  };
}

/** A `Transaction` or `ControlledTransaction` of Kysely. */
export interface KyselyTransaction {
  readonly isTransaction: true;
  executeQuery(query: never): Promise<unknown>;
}

/** Adapts the `trx` of `db.transaction().execute((trx) => …)`. Throws `OptionError`. */
export function fromKysely(transaction: KyselyTransaction): TransactionAdapter {
  demandTransaction(
    transaction?.isTransaction === true && typeof transaction.executeQuery === "function",
    "fromKysely",
    "db.transaction().execute((trx) => outbox.add(fromKysely(trx), …))",
  );
  return {
    runStatement(sql, parameters) {
      // The same as `CompiledQuery.raw(sql, parameters)`.
      const query = { kind: "RawNode", sqlFragments: [sql], parameters: [] };
      return transaction.executeQuery({ sql, parameters, query, queryId: { queryId: "outbox" } } as never);
    },
  };
}

/** A `Knex.Transaction`. */
export interface KnexTransaction {
  isCompleted(): boolean;
  raw(sql: string, values: never): PromiseLike<unknown>;
}

/** Adapts the `trx` of `knex.transaction((trx) => …)`. Throws `OptionError`. */
export function fromKnex(transaction: KnexTransaction): TransactionAdapter {
  demandTransaction(
    typeof transaction?.isCompleted === "function",
    "fromKnex",
    "knex.transaction((trx) => outbox.add(fromKnex(trx), …))",
  );
  return {
    runStatement: (sql, values) => transaction.raw(sql.replaceAll(placeholder, "?"), values as never),
  };
}

/** The client of an interactive transaction of Prisma. Only the client outside a transaction has `$connect`. */
export interface PrismaTransaction {
  $executeRawUnsafe(sql: string, ...values: unknown[]): PromiseLike<unknown>;
  readonly $connect?: undefined;
}

/** Adapts the `tx` of `prisma.$transaction(async (tx) => …)`. Throws `OptionError`. */
export function fromPrisma(transaction: PrismaTransaction): TransactionAdapter {
  demandTransaction(
    typeof transaction?.$executeRawUnsafe === "function" && transaction.$connect === undefined,
    "fromPrisma",
    "prisma.$transaction((tx) => outbox.add(fromPrisma(tx), …))",
  );
  return { runStatement: (sql, values) => transaction.$executeRawUnsafe(sql, ...values) };
}
