import { OptionError } from "@coterie/options";
import { textOf, tokensOf } from "../sql-tokens.ts";
import { type Ask, errorNumberOf } from "./mysql-pool.ts";
import { type Named, namedDatabases, type QualifiedName } from "./named-databases.ts";

const target =
  /^(?:\s|\/\*[\s\S]*?\*\/|(?:#|--(?=\s))[^\n]*\n)*(?:INSERT|REPLACE|UPDATE|DELETE)(?:\s+(?:LOW_PRIORITY|HIGH_PRIORITY|DELAYED|QUICK|IGNORE|INTO|FROM)\b)*\s*(?:(`[^`]+`|[\w$]+)\s*\.\s*)?(`[^`]+`|[\w$]+)/i;
const safeMax = 65_536;
/** The name is an alias, or the database or table is missing or hidden from this user. */
const notShown: readonly unknown[] = [1044, 1049, 1109, 1142, 1146];

const systemDatabases: readonly string[] = ["information_schema", "mysql", "performance_schema", "sys"];

type Table = readonly [database: string, name: string];

export interface Statement extends Named {
  readonly text: string;
  /** The session's database. USE changes it, also for later transactions on the connection. */
  readonly current: string;
}

/** The databases that a statement can reach through one database, and their tables that cannot roll back. */
interface Reach {
  readonly reached: ReadonlySet<string>;
  readonly unsafe: Set<Table>;
}

interface Catalog {
  /** The names and engines of the tables and views. */
  readonly tables: Awaited<ReturnType<Ask>>;
  /** In lower case, as are `objects`. */
  readonly routines: ReadonlySet<string>;
  readonly objects: ReadonlySet<string>;
  /** The routines, the views and the tables with triggers. A statement that uses them may read any table. */
  readonly indirect: ReadonlySet<string>;
}

/** A server without its system tables has no list of routines. */
const shown = (ask: Ask, sql: string): ReturnType<Ask> =>
  ask(sql).catch((error: unknown) => (notShown.includes(errorNumberOf(error)) ? [] : Promise.reject(error)));

/** Means the same in every `sql_mode`. */
const literal = (text: string): string =>
  `_utf8mb4 X'${Array.from(new TextEncoder().encode(text), (byte) => byte.toString(16).padStart(2, "0")).join("")}'`;

const from = (kind: string, column: string, database: string): string =>
  `FROM information_schema.${kind} WHERE ${column}_schema = ${literal(database)}`;

async function readCatalog(ask: Ask, database: string): Promise<Catalog> {
  const namesIn = (rows: Catalog["tables"]): string[] => rows.map(([name]) => name!.toLowerCase());
  const tables = await ask(`SELECT table_name, engine ${from("tables", "table", database)}`);
  const routines = namesIn(await shown(ask, `SELECT routine_name ${from("routines", "routine", database)}`));
  const triggered = await shown(
    ask,
    `SELECT event_object_table ${from("triggers", "event_object", database)}`,
  );
  const views = tables.filter(([, engine]) => engine === null);
  return {
    tables,
    routines: new Set(routines),
    objects: new Set([...routines, ...namesIn(tables)]),
    indirect: new Set([...routines, ...namesIn(triggered), ...namesIn(views)]),
  };
}

/**
 * Knows the tables whose engine cannot roll back, such as MyISAM. A trigger, a view or a function can write any table, so one such
 * table stops all writes that reach its database. A statement reaches the pool's and the session's database, those that it names,
 * and those that their triggers, views and routines name.
 */
export class TableEngines {
  readonly #participant: string;
  readonly #accepted: ReadonlySet<string>;
  #database = "";
  #databases: readonly string[] = [];
  #unsafeEngines: readonly unknown[] = [];
  #safe: Set<string> = new Set();
  /** For the pool's database, and those that a statement has named since the last refresh. */
  #catalogs: Map<string, Catalog> = new Map();
  #reaches: Map<string, Reach> = new Map();

  constructor(participant: string, accepted: readonly string[]) {
    this.#participant = participant;
    this.#accepted = new Set(accepted);
  }

  /** Lists the tables, outside a transaction. Returns the text of the refusal of all writes, if there is one. */
  async refresh(ask: Ask, database: string): Promise<string | undefined> {
    const list = async (sql: string): Promise<string[]> =>
      (await shown(ask, `SELECT ${sql}`)).flat() as string[];
    this.#database = database;
    this.#unsafeEngines = await list("engine FROM information_schema.engines WHERE xa = 'NO'");
    this.#databases = (await list("schema_name FROM information_schema.schemata")).filter(
      (one) => !systemDatabases.includes(one),
    );
    this.#catalogs = new Map([[database, await readCatalog(ask, database)]]);
    this.#safe = new Set();
    const own = await this.#load(ask, database);
    this.#reaches = new Map([[database, own]]);
    const unsafe = [...own.unsafe].map((table) => this.#nameOf(table));
    return unsafe.length > 0 ? this.#refusal(unsafe) : undefined;
  }

  async #load(ask: Ask, first: string): Promise<Reach> {
    const [reached, unsafe] = [new Set([first]), new Set<Table>()];
    for (const database of reached) {
      for (const [table, engine] of (await this.#catalogOf(ask, database)).tables) {
        const name = this.#nameOf([database, table!]);
        if (this.#unsafeEngines.includes(engine) && !this.#accepted.has(name)) unsafe.add([database, table!]);
        else this.#safe.add(name);
      }
      for (const definitions of [
        `action_statement ${from("triggers", "event_object", database)}`,
        `view_definition ${from("views", "table", database)}`,
        `routine_definition ${from("routines", "routine", database)}`,
      ])
        for (const [text] of await shown(ask, `SELECT ${definitions}`))
          for (const other of await this.#among(ask, namedDatabases(text ?? "").names)) reached.add(other);
    }
    const reach = { reached, unsafe };
    this.#reaches.set(first, reach);
    return reach;
  }

  async #catalogOf(ask: Ask, database: string): Promise<Catalog> {
    const catalog = this.#catalogs.get(database) ?? (await readCatalog(ask, database));
    this.#catalogs.set(database, catalog);
    return catalog;
  }

  async #reachesOf(outside: Ask, { current, names, executes }: Statement): Promise<Reach[]> {
    const others = executes ? this.#databases : await this.#among(outside, names);
    const reaches: Reach[] = [];
    for (const database of new Set([
      this.#database,
      ...(systemDatabases.includes(current) ? [] : [current]),
      ...others,
    ]))
      reaches.push(this.#reaches.get(database) ?? (await this.#load(outside, database)));
    return reaches;
  }

  /** Returns the databases that a statement can read, also through views and routines. */
  async reached(outside: Ask, statement: Statement): Promise<string[]> {
    const reaches = await this.#reachesOf(outside, statement);
    // A database or table may be newer than the last refresh.
    return [
      ...new Set([
        ...statement.names.map(([first]) => first),
        ...reaches.flatMap(({ reached }) => [...reached]),
      ]),
    ];
  }

  /** A table can have the name of a database, so `a.b` counts only if the database `a` has an object `b`. */
  async #among(ask: Ask, named: readonly QualifiedName[]): Promise<string[]> {
    if (named.length === 0) return [];
    const [byFirst, found] = [Map.groupBy(named, ([first]) => first), [] as string[]];
    for (const database of this.#databases) {
      const names = byFirst.get(database.toLowerCase());
      if (names === undefined) continue;
      const { objects } = await this.#catalogOf(ask, database);
      if (names.some(([, object]) => object === undefined || objects.has(object))) found.push(database);
    }
    return found;
  }

  #nameOf([database, name]: Table): string {
    return database === this.#database ? name : `${database}.${name}`;
  }

  /** Triggers and functions read without locks, even within a statement that writes or locks. */
  async readsIndirectly(outside: Ask, statement: Statement): Promise<boolean> {
    let tokens: string[] | undefined;
    for (const { reached } of await this.#reachesOf(outside, statement))
      for (const database of reached) {
        const { indirect } = await this.#catalogOf(outside, database);
        if (indirect.size === 0) continue;
        tokens ??= tokensOf(statement.text, "mysql").map((token) => textOf(token).toLowerCase());
        if (tokens.some((token) => indirect.has(token))) return true;
      }
    return false;
  }

  /** The server's own functions write no table. */
  async callsStoredFunction(outside: Ask, { text, current, switches }: Statement): Promise<boolean> {
    const { routines } = await this.#catalogOf(outside, current);
    return tokensOf(text, "mysql").some(
      (token, at, all) =>
        all[at + 1] === "(" && (switches || all[at - 1] === "." || routines.has(textOf(token).toLowerCase())),
    );
  }

  /**
   * Throws `OptionError` if the changes of a statement that may write could outlast an abort. Asks only about unknown tables.
   * `outside` uses another connection: in MySQL, a query of `information_schema` would take the snapshot before the locks.
   */
  async check(ask: Ask, outside: Ask, statement: Statement): Promise<void> {
    const [, database = statement.current, table] = (target.exec(statement.text) ?? []).map((name) =>
      name?.replaceAll("`", ""),
    );
    // The target's qualifier is a database, even if the table is newer than the last refresh.
    const names: readonly QualifiedName[] =
      database === statement.current ? statement.names : [...statement.names, [database.toLowerCase()]];
    for (const { unsafe } of await this.#reachesOf(outside, { ...statement, names })) {
      // The operator may have converted the tables since the last refusal.
      for (const table of unsafe) {
        if (await this.#isUnsafe(ask, outside, table))
          throw new OptionError(this.#refusal([table, ...unsafe].map((one) => this.#nameOf(one))));
        unsafe.delete(table);
      }
    }
    if (table === undefined || database === "") return;
    const name = this.#nameOf([database, table]);
    if (this.#safe.has(name) || this.#accepted.has(name)) return;
    if (await this.#isUnsafe(ask, outside, [database, table])) throw new OptionError(this.#refusal([name]));
    if (this.#safe.size >= safeMax) this.#safe.clear();
    this.#safe.add(name);
  }

  async #isUnsafe(ask: Ask, outside: Ask, table: Table): Promise<boolean> {
    const quoted = table.map((name) => `\`${name.replaceAll("`", "``")}\``).join(".");
    try {
      const definition = (await ask(`SHOW CREATE TABLE ${quoted}`))[0]?.[1] ?? "";
      if (!definition.startsWith("CREATE TABLE ")) return false;
      const [database, name] = table.map(literal);
      // Some values of `sql_mode`, such as ANSI, hide the engine.
      const engine =
        /\n\) [^\n]*?ENGINE=(\w+)/.exec(definition)?.[1] ??
        (
          await outside(
            `SELECT engine FROM information_schema.tables WHERE table_schema = ${database} AND table_name = ${name}`,
          )
        )[0]?.[0];
      return this.#unsafeEngines.includes(engine);
    } catch (error) {
      if (notShown.includes(errorNumberOf(error))) return false;
      throw error;
    }
  }

  #refusal(tables: readonly string[]): string {
    return `${this.#participant} refuses writes, because it cannot roll back changes to these tables: ${[...new Set(tables)].slice(0, 10).join(", ")}. Convert them with ALTER TABLE … ENGINE = InnoDB. If no transaction writes them, or their changes may outlast an abort, list them in the option tablesWithoutRollback.`;
  }
}
