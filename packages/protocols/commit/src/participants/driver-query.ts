// Carries the queries of libraries such as Drizzle to a participant, and the driver's complete results back.
import { OptionError } from "@coterie/options";
import { beforeVoteOf } from "./before-vote.ts";
import type { Perform } from "./participant.ts";
import { copyValues, pack, portableValues, unpack } from "./portable-query.ts";
import { restoreIntervals } from "./postgres/intervals.ts";
import type { PostgresOperation } from "./postgres/postgres-session.ts";
import type { Dialect } from "./sql-tokens.ts";

export type DriverOptions = Readonly<Record<string, unknown>>;
export type Callback = (error: unknown, ...results: unknown[]) => void;

/** Field names are part of the wire format. */
export interface DriverQuery extends PostgresOperation {
  /** The driver's options for this query. */
  readonly options?: DriverOptions | undefined;
  /** Identifies the library's own transaction that the query belongs to. */
  readonly inner?: number | undefined;
}

interface DriverOperation {
  /** A string if the query comes from another node. */
  readonly driverQuery: DriverQuery | string | { readonly refusal: string };
}

export const noStreams =
  "A transaction cannot stream rows. Await the query, and use LIMIT to read in batches.";
export const abandoned =
  "The library has abandoned a running query, so the transaction cannot commit. To limit its time, set timeoutMs on coordinator.transaction.";
const nested =
  "The library must not start its own transaction inside coordinator.transaction. Run the statements without calling its transaction method.";
const unreleased =
  "The work function has returned while a connection is still in use. Await every statement, and release every connection.";
const beginning = /^\s*(?:BEGIN\b(?!\s+NOT\s+ATOMIC\b)|START\s+TRANSACTION\b)/i;

/** Fails an operation, so that the transaction aborts even if the library or the user catches the returned error. */
export function refuse(perform: Perform, refusal: string): OptionError {
  perform({ driverQuery: { refusal } } satisfies DriverOperation).catch(() => {});
  return new OptionError(refusal);
}

/**
 * Counts the connections that a library has taken from a pool. A library needs several microtasks to pass a statement on, so
 * the transaction waits for those. A connection that is still in use afterwards aborts it, since more statements may follow.
 */
export class Checkouts {
  #count = 0;

  constructor(perform: Perform) {
    beforeVoteOf(perform)?.(() => {
      if (this.#count > 0) refuse(perform, unreleased);
    });
  }

  take<Connection>(connection: Connection): Connection {
    this.#count++;
    return connection;
  }

  release(): void {
    this.#count = Math.max(0, this.#count - 1);
  }
}

/** Knex ignores an error that is thrown while it opens a stream, and would wait for rows forever. */
export function failingStream(error: Error): unknown {
  const streams = globalThis.process?.getBuiltinModule?.("node:stream");
  if (streams === undefined) throw error;
  return new streams.Readable().destroy(error);
}

/** Sends a query to its participant. A participant on another node gets the result of `portable`. */
export async function sendDriverQuery(
  perform: Perform,
  dialect: Dialect,
  query: DriverQuery,
  portable: () => DriverQuery = () => query,
): Promise<unknown> {
  if (beginning.test(query.text)) throw refuse(perform, nested);
  const values = copyValues(query.values);
  // Not enumerable, because an operation with a visible function is not replayed after a conflict.
  const operation = Object.defineProperty({ driverQuery: { ...query, values } }, "toJSON", {
    value: (): DriverOperation => ({
      driverQuery: pack({ ...portable(), values: portableValues(values, dialect) }),
    }),
  });
  const result = await perform(operation);
  if (typeof result !== "string") return result;
  const unpacked = unpack(result);
  if (dialect === "postgres")
    for (const { rows } of [unpacked].flat() as { rows: [] }[]) restoreIntervals(rows);
  return unpacked;
}

export function isDriverOperation(operation: unknown): operation is DriverOperation {
  return Boolean((operation as DriverOperation | undefined)?.driverQuery);
}

/** The participant's side of `sendDriverQuery` and `refuse`. */
export async function serveDriverQuery(
  { driverQuery }: DriverOperation,
  run: (query: DriverQuery, isRemote: boolean) => Promise<unknown>,
): Promise<unknown> {
  if (typeof driverQuery === "string") return pack(await run(unpack(driverQuery) as DriverQuery, true));
  if ("refusal" in driverQuery) throw new OptionError(driverQuery.refusal);
  return run(driverQuery, false);
}
