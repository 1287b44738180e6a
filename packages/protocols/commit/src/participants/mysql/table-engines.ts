import { OptionError } from "@coterie/host";
import { type Ask, errorNumberOf } from "./mysql-pool.ts";

const target =
  /^(?:\s|\/\*[\s\S]*?\*\/|(?:#|--\s).*\n)*(?:INSERT|REPLACE|UPDATE|DELETE)(?:\s+(?:LOW_PRIORITY|HIGH_PRIORITY|DELAYED|QUICK|IGNORE|INTO|FROM)\b)*\s*(?:(`[^`]+`|[\w$]+)\s*\.\s*)?(`[^`]+`|[\w$]+)/i;
const safeMax = 65_536;
/** The name is an alias, or the database or table is missing or hidden from this user. */
const notShown: readonly unknown[] = [1044, 1049, 1109, 1142, 1146];

/**
 * Knows the tables whose engine cannot roll back, such as MyISAM. A trigger, a view or a function can write any table, so one such
 * table in the pool's database stops all writes. Tables of other databases are named `database.table`.
 */
export class TableEngines {
  readonly #participant: string;
  readonly #accepted: ReadonlySet<string>;
  #database = "";
  #unsafeEngines: readonly unknown[] = [];
  #safe: Set<string> = new Set();
  /** Only tables of the pool's database. */
  #unsafe: Set<string> = new Set();

  constructor(participant: string, accepted: readonly string[]) {
    this.#participant = participant;
    this.#accepted = new Set(accepted);
  }

  /** Lists the tables of the pool's database, outside a transaction. Returns the text of the refusal, if there is one. */
  async refresh(ask: Ask, database: string): Promise<string | undefined> {
    this.#database = database;
    this.#unsafeEngines = (await ask("SELECT engine FROM information_schema.engines WHERE xa = 'NO'")).flat();
    const tables = await ask(
      "SELECT table_name, engine FROM information_schema.tables WHERE table_schema = DATABASE()",
    );
    [this.#safe, this.#unsafe] = [new Set(), new Set()];
    for (const [name, engine] of tables)
      (this.#unsafeEngines.includes(engine) && !this.#accepted.has(name!) ? this.#unsafe : this.#safe).add(
        name!,
      );
    return this.#unsafe.size > 0 ? this.#refusal([...this.#unsafe]) : undefined;
  }

  /** Throws `OptionError` if the changes of a statement that may write could outlast an abort. Asks only about unknown tables. */
  async check(ask: Ask, sql: string): Promise<void> {
    // The operator may have converted the tables since the last refusal.
    for (const table of this.#unsafe) {
      if (await this.#isUnsafe(ask, [table])) throw new OptionError(this.#refusal([table, ...this.#unsafe]));
      this.#unsafe.delete(table);
    }
    const [, database, table] = (target.exec(sql) ?? []).map((name) => name?.replaceAll("`", ""));
    if (table === undefined) return;
    const path = database === undefined || database === this.#database ? [table] : [database, table];
    const name = path.join(".");
    if (this.#safe.has(name) || this.#accepted.has(name)) return;
    if (await this.#isUnsafe(ask, path)) throw new OptionError(this.#refusal([name]));
    if (this.#safe.size >= safeMax) this.#safe.clear();
    this.#safe.add(name);
  }

  /** In MySQL, a query of `information_schema` would take the transaction's snapshot before its locks. */
  async #isUnsafe(ask: Ask, path: readonly string[]): Promise<boolean> {
    const quoted = path.map((name) => `\`${name.replaceAll("`", "``")}\``).join(".");
    try {
      const definition = (await ask(`SHOW CREATE TABLE ${quoted}`))[0]?.[1] ?? "";
      return this.#unsafeEngines.includes(
        /^CREATE TABLE [\s\S]*?\n\) [^\n]*?ENGINE=(\w+)/.exec(definition)?.[1],
      );
    } catch (error) {
      if (notShown.includes(errorNumberOf(error))) return false;
      throw error;
    }
  }

  #refusal(tables: readonly string[]): string {
    return `${this.#participant} refuses writes, because it cannot roll back changes to these tables: ${[...new Set(tables)].slice(0, 10).join(", ")}. Convert them with ALTER TABLE … ENGINE = InnoDB. If no transaction writes them, or their changes may outlast an abort, list them in the option tablesWithoutRollback.`;
  }
}
