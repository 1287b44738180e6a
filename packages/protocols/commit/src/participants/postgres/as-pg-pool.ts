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
import { refusingPrisma8 } from "../prisma/refuse-prisma-8.ts";
import { makeIntervalsPlain } from "./intervals.ts";
import type { PostgresPool, PostgresResult } from "./postgres-pool.ts";
import { PerformingPostgresSession, type PostgresSession } from "./postgres-session.ts";

interface Parsers {
  getTypeParser(type: number, format: string): (text: unknown) => unknown;
}

interface Config {
  readonly text: string;
  readonly values?: readonly unknown[];
  readonly types?: Parsers;
}

interface PgResult extends PostgresResult {
  readonly fields: readonly { readonly name: string; readonly dataTypeID: number; readonly format: string }[];
}

/**
 * Returns an object that Drizzle, Kysely and Knex accept in place of a `Pool` of `pg`. All its queries run in the session's
 * transaction. For Drizzle, pass `pg`'s `Pool` as the type argument. Only `query`, `connect` and `end` exist.
 * Throws `OptionError`.
 */
export function asPgPool<Pool extends object = PostgresPool>(session: PostgresSession): Pool {
  if (!(session instanceof PerformingPostgresSession))
    throw new OptionError(
      "asPgPool expects tx.on(participant), where the participant is a PostgreSQL database.",
    );
  const { perform } = session;
  const query = (first: string | Config, ...rest: unknown[]): unknown => {
    const config = typeof first === "string" ? { text: first } : first;
    if ("pipe" in config) return failingStream(refuse(perform, noStreams));
    if ("submit" in config) throw refuse(perform, noStreams);
    const callback = typeof rest.at(-1) === "function" ? (rest.pop() as Callback) : undefined;
    const result = send(perform, rest[0] ? { ...config, values: rest[0] as unknown[] } : config);
    return callback === undefined ? result : void result.then((value) => callback(null, value), callback);
  };
  const checkouts = new Checkouts(perform);
  const release = (destroy?: unknown): void => {
    checkouts.release();
    if (destroy) refuse(perform, abandoned);
  };
  const client = { query, release };
  return refusingPrisma8(perform, {
    ...notSettings(perform),
    query,
    connect: async () => checkouts.take(client),
    end: async () => {},
  }) as unknown as Pool;
}

/** A query's own parsers cannot be sent to another node, so the participant returns text, and they run here. */
async function send(perform: Perform, { text, values, types, ...options }: Config): Promise<unknown> {
  const result = await sendDriverQuery(perform, "postgres", {
    text,
    values,
    options: { ...options, unparsed: Boolean(types) },
  });
  if (!types) return result;
  for (const { rows, fields } of [result].flat() as PgResult[]) {
    // In an object, the last column with a name replaces the earlier ones.
    const columns = new Map(fields.map((field, at) => [Array.isArray(rows[0]) ? at : field.name, field]));
    for (const [key, { dataTypeID, format }] of columns) {
      const parse = types.getTypeParser(dataTypeID, format);
      for (const row of rows) if (row[key] !== null) row[key] = parse(row[key]);
    }
  }
  return result;
}

const keepText: Parsers = { getTypeParser: () => (text) => text };

/** Returns the options that the participant passes to `pg`. */
export function pgOptionsOf({ unparsed, ...options }: DriverOptions = {}): DriverOptions {
  return unparsed ? { ...options, types: keepText } : options;
}

/** Removes the classes of `pg`, so that the results can be compared in a replay and sent to another node. */
export function plainPgResult(results: readonly PostgresResult[], isRemote: boolean): unknown {
  const plain = (results as PgResult[]).map(({ command, rowCount, rows, fields }) => {
    if (isRemote) makeIntervalsPlain(rows);
    return { command, rowCount, rows, fields: fields.map((field) => ({ ...field })) };
  });
  return plain.length === 1 ? plain[0] : plain;
}
