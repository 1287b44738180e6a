import type { Perform } from "../participant.ts";

/** The result of a query, as in `pg`. */
export interface QueryResult<Row> {
  readonly rows: Row[];
  readonly rowCount: number | null;
}

/** @deprecated Use `QueryResult`. */
export type QueryAnswer<Row> = QueryResult<Row>;

/** Operations on a database in a transaction. */
export interface PostgresSession {
  query<Row = Record<string, unknown>>(text: string, values?: readonly unknown[]): Promise<QueryResult<Row>>;
}

export interface PostgresOperation {
  readonly text: string;
  readonly values?: readonly unknown[] | undefined;
}

/** Lets `asPgPool` send its own operations through a session. */
export const postgresPerforms: WeakMap<PostgresSession, Perform> = new WeakMap();

/** Creates a session. To reach a database on another node, pass `{ node, name, session: postgresSession }` to `tx.on`. */
export function postgresSession(perform: Perform): PostgresSession {
  const session: PostgresSession = {
    query: <Row>(text: string, values?: readonly unknown[]) =>
      perform({ text, values } satisfies PostgresOperation) as Promise<QueryResult<Row>>,
  };
  postgresPerforms.set(session, perform);
  return session;
}
