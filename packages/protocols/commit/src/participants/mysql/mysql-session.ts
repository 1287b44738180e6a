import type { Perform } from "../participant.ts";
import { sendQuery } from "../portable-query.ts";
import type { QueryResult } from "../postgres/postgres-session.ts";

/** `rowCount` is the number of rows, or `affectedRows` of `mysql2` for a statement that returns no rows. */
export interface MysqlResult<Row> extends QueryResult<Row> {
  /** The first `AUTO_INCREMENT` value that the statement has generated, or 0. Undefined if the statement returns rows. */
  readonly insertId?: number | string | undefined;
}

/** Operations on a MySQL or MariaDB database in a transaction. */
export interface MysqlSession {
  query<Row = Record<string, unknown>>(
    text: string,
    values?: readonly unknown[] | Readonly<Record<string, unknown>>,
  ): Promise<MysqlResult<Row>>;
}

/** `asMysqlPool` sends its own operations through `perform`. */
export class PerformingMysqlSession implements MysqlSession {
  readonly perform: Perform;
  readonly query: MysqlSession["query"];

  constructor(perform: Perform) {
    this.perform = perform;
    this.query = (text, values) => sendQuery(perform, "mysql", text, values);
  }
}

/** Creates a session. To reach a database on another node, pass `{ node, name, session: mysqlSession }` to `tx.on`. */
export function mysqlSession(perform: Perform): MysqlSession {
  return new PerformingMysqlSession(perform);
}
