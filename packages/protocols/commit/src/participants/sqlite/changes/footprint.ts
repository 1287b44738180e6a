// Learns from EXPLAIN what a query may read or write. An authorizer could report that too, but would replace the user's.
import { getOrCreate } from "../../../core/maps.ts";
import { type Connection, quoted } from "../connection.ts";
import { tokensOf } from "../tokens.ts";

/** Includes what the query's views, triggers and foreign keys use. */
export interface Footprint {
  /** The tables of the main database, including virtual ones. */
  readonly tables: readonly string[];
  /** The SQL that may run: that of the query, and of its triggers. */
  readonly texts: readonly string[];
}

/** Any other statement may take effect when it is explained, or change what the names in the other queries mean. */
const explainable = /^(select|values|with|insert|replace|update|delete|savepoint|release|rollback)$/i;

/** These read no rows, and do not change which tables other queries use. */
const harmless =
  /^pragma (main \. )?(defer_foreign_keys|user_version|database_list|foreign_key_list|(table|index)_(x?info|list))\b/i;

/**
 * Leaves out the steps that look for rows which end a violation of a foreign key. They run only while the transaction has such a
 * violation, and the query that has caused it has used their tables.
 */
function withoutRepairs<Step extends readonly unknown[]>(steps: readonly Step[]): Step[] {
  let end = 0;
  return steps.filter(([address, opcode, , target]) => {
    if ((address as number) < end) return false;
    // The addresses begin again in each trigger.
    end = opcode === "FkIfZero" ? (target as number) : 0;
    return true;
  });
}

/** Must be called in the queries' transaction, with its session: without one, a DELETE may open no table. */
export function footprintsOf(connection: Connection, texts: readonly string[]): Footprint[] {
  const objects = connection.rows(
    "SELECT rootpage, tbl_name FROM main.sqlite_schema WHERE type IN ('table', 'index')",
  );
  const owners = new Map(objects as [number, string][]);
  const explain = (text: string) => connection.rowsOnce(`EXPLAIN ${text}`, false);
  // EXPLAIN names a virtual table only by its address. A function such as `json_each` is not in the schema.
  const virtuals = new Map<string, string[]>();
  const virtualAt = (address: string): string[] =>
    connection
      .rows("SELECT name FROM pragma_table_list WHERE schema = 'main' AND type = 'virtual'")
      .flat()
      .filter((name) => explain(`SELECT 1 FROM main.${quoted(name)}`).some((step) => step[5] === address));
  // The schema stores a temporary trigger without the word TEMP.
  const triggers = connection.rows(
    `SELECT '-- TRIGGER ' || name, sql FROM main.sqlite_schema WHERE type = 'trigger'
     UNION ALL SELECT '-- TRIGGER ' || name, 'CREATE TEMP' || substr(sql, 7) FROM temp.sqlite_schema
     WHERE type = 'trigger' AND name NOT GLOB 'coterie watch *'`,
  );
  const footprintOf = (text: string): Footprint => {
    const steps = explain(text);
    const tables = withoutRepairs(steps).flatMap(([, opcode, , page, home, detail]) => {
      if (opcode === "VOpen" || opcode === "VUpdate")
        return getOrCreate(virtuals, detail, () => virtualAt(detail));
      return (/^(OpenRead|OpenWrite|ReopenIdx)$/.test(opcode) && home === 0 && owners.get(page)) || [];
    });
    const details = new Set(steps.map((step) => step[5]));
    return { tables, texts: [text, ...triggers.flatMap(([mark, sql]) => (details.has(mark) ? sql : []))] };
  };
  try {
    const others = texts.filter((text) => !explainable.test(tokensOf(text)[0] ?? ""));
    if (others.every((text) => harmless.test(tokensOf(text).join(" "))))
      return texts.filter((text) => !others.includes(text)).map(footprintOf);
  } catch {
    // Assuming that the queries use everything is always safe.
  }
  return [{ tables: objects.map(([, name]) => name), texts: [...texts, ...triggers.map(([, sql]) => sql)] }];
}
