import { OptionError } from "@coterie/options";
import { receivedQuery } from "./portable-query.ts";
import type { PostgresOperation } from "./postgres/postgres-session.ts";

const blank = /(?:\s|;|--[^\n]*(?:\n|$)|\/\*(?:[^*]|\*(?!\/))*\*\/)*/.source;
/** `ROLLBACK TO` a savepoint does not end the transaction. */
const end =
  /(?:(?:COMMIT|END|ABORT|ROLLBACK)\b(?!\s+(?:(?:WORK|TRANSACTION)\s+)?TO\b)|PREPARE\s+TRANSACTION\b)/.source;
const ending = new RegExp(`^${blank}${end}`, "i");
const nothing = new RegExp(`^${blank}$`);

/** Returns whether the text has no statement. */
export function isBlank(text: string): boolean {
  return nothing.test(text);
}

/** Validates an operation of a database session. Throws `OptionError` if it is not a query, or would end the transaction. */
export function checkQuery(operation: unknown): PostgresOperation {
  const { text, values } = receivedQuery(operation) as Partial<PostgresOperation>;
  if (typeof text !== "string")
    throw new OptionError(
      "A database session expects query(text, values), with the SQL text as a string. For Drizzle, Kysely or Knex, wrap the session in asPgPool or asMysqlPool, and for Prisma in asPrismaAdapter. These do not work with SQLite.",
    );
  if (ending.test(text))
    throw new OptionError(
      "A query must not end the transaction. Return from the work function to commit, or throw to abort.",
    );
  return { text, values };
}
