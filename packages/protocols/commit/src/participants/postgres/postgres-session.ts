import type { Perform } from "../participant.ts";
import { sendQuery } from "../portable-query.ts";

/** The result of a query, as in `pg`. */
export interface QueryResult<Row> {
  readonly rows: Row[];
  readonly rowCount: number | null;
}

/** Operations on a database in a transaction. */
export interface PostgresSession {
  query<Row = Record<string, unknown>>(text: string, values?: readonly unknown[]): Promise<QueryResult<Row>>;
}

export interface PostgresOperation {
  readonly text: string;
  readonly values?: readonly unknown[] | undefined;
}

/** `asPgPool` sends its own operations through `perform`. */
export class PerformingPostgresSession implements PostgresSession {
  readonly perform: Perform;
  readonly query: PostgresSession["query"];

  constructor(perform: Perform) {
    this.perform = perform;
    this.query = (text, values) => sendQuery(perform, "postgres", text, values);
  }
}

/** Creates a session. To reach a database on another node, pass `{ node, name, session: postgresSession }` to `tx.on`. */
export function postgresSession(perform: Perform): PostgresSession {
  return new PerformingPostgresSession(perform);
}
