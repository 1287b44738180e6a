import { OptionError } from "@coterie/options";
import {
  abandoned,
  type Callback,
  Checkouts,
  type DriverOptions,
  failingStream,
  noStreams,
  refuse,
  sendDriverQuery,
} from "../driver-query.ts";
import { notSettings } from "../not-settings.ts";
import type { Perform } from "../participant.ts";
import type { MysqlCallbackPool } from "./mysql-pool.ts";
import { type MysqlSession, PerformingMysqlSession } from "./mysql-session.ts";

type TypeCast = (field: { readonly type: string; string(): unknown }, next: () => unknown) => unknown;

interface Config {
  readonly sql: string;
  readonly values?: readonly unknown[];
  readonly typeCast?: TypeCast | boolean;
}

/**
 * Returns an object that Drizzle, Kysely and Knex accept in place of a `Pool` of `mysql2`. All its queries run in the session's
 * transaction. For Drizzle, pass `mysql2`'s `Pool` as the type argument. Only `query`, `getConnection`, `end`
 * and `promise().query` exist. Throws `OptionError`.
 */
export function asMysqlPool<Pool extends object = MysqlCallbackPool>(session: MysqlSession): Pool {
  if (!(session instanceof PerformingMysqlSession))
    throw new OptionError(
      "asMysqlPool expects tx.on(participant), where the participant is a MySQL or MariaDB database.",
    );
  const { perform } = session;
  const query = (first: string | Config, ...rest: unknown[]): unknown => {
    const callback = rest.pop() as Callback;
    if (typeof callback !== "function") {
      const error = refuse(perform, noStreams);
      return { stream: () => failingStream(error) };
    }
    return void send(perform, first, rest[0] as unknown[]).then(
      (result) => callback(null, ...(result as unknown[])),
      callback,
    );
  };
  const checkouts = new Checkouts(perform);
  const connection = {
    query,
    release: () => checkouts.release(),
    destroy: () => void refuse(perform, abandoned),
  };
  return {
    ...notSettings(perform),
    query,
    getConnection: (callback: Callback) => callback(null, checkouts.take(connection)),
    end: (callback?: Callback) => callback?.(null),
    promise: () => ({
      query: (first: string | Config, values?: unknown[]) => send(perform, first, values),
      connection,
    }),
  } as unknown as Pool;
}

function send(perform: Perform, first: string | Config, given: unknown[] | undefined): Promise<unknown> {
  const { sql, values, ...options }: Config = typeof first === "string" ? { sql: first } : first;
  const query = { text: sql, values: given ?? values, options };
  const { typeCast } = options;
  if (typeof typeCast !== "function") return sendDriverQuery(perform, "mysql", query);
  // A visible function would prevent a replay. The replay still compares what the function returns.
  Object.defineProperty(options, "typeCast", { enumerable: false });
  return sendDriverQuery(perform, "mysql", query, () => ({
    ...query,
    options: { ...options, textTypes: textTypesOf(typeCast) },
  }));
}

const columnTypes =
  "TINY SHORT INT24 LONG LONGLONG FLOAT DOUBLE NEWDECIMAL BIT YEAR DATE TIME DATETIME TIMESTAMP STRING VAR_STRING TINY_BLOB BLOB MEDIUM_BLOB LONG_BLOB JSON GEOMETRY VECTOR";

/** A function cannot be sent to another node. Drizzle's only chooses the types to read as text, so their names are sent. */
function textTypesOf(typeCast: TypeCast): string[] {
  const fail = (): never => {
    throw new OptionError("This typeCast cannot be sent to another node. Set it on the participant's pool");
  };
  const [text, parsed] = [new Proxy({}, { get: fail }), new Proxy({}, { get: fail })];
  return columnTypes.split(" ").filter((type) => {
    const field = new Proxy(
      { type, string: () => text },
      { get: (known, key) => Reflect.get(known, key) ?? fail() },
    );
    const choice = typeCast(field, () => parsed);
    if (choice !== text && choice !== parsed) fail();
    return choice === text;
  });
}

/** Returns the options that the participant passes to `mysql2`. */
export function mysqlOptionsOf(options: DriverOptions = {}): DriverOptions {
  const { textTypes, typeCast, ...rest } = options;
  if (!Array.isArray(textTypes)) return typeCast === undefined ? rest : { ...rest, typeCast };
  const asText: TypeCast = (field, next) => (textTypes.includes(field.type) ? field.string() : next());
  return { ...rest, typeCast: asText };
}

/** Removes the classes of `mysql2`, so that the result can be compared in a replay and sent to another node. */
export function plainMysqlResult([result, fields]: readonly unknown[]): unknown[] {
  if (!Array.isArray(result)) return [{ ...(result as object) }, undefined];
  const columns = fields as (Record<string, unknown> | undefined)[] | undefined;
  if (columns?.[0]?.name !== undefined)
    return [
      result,
      columns.map((column) => Object.fromEntries(columnKeys.map((key) => [key, column?.[key]]))),
    ];
  // CALL and a text with several statements have a list of results.
  const parts = result.map((part, at) => plainMysqlResult([part, columns?.[at]]));
  return [parts.map(([part]) => part), columns && parts.map(([, part]) => part)];
}

const columnKeys: readonly string[] = [
  "name",
  "orgName",
  "table",
  "orgTable",
  "schema",
  "type",
  "columnType",
  "columnLength",
  "characterSet",
  "flags",
  "decimals",
];
