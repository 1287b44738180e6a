import { DatabaseSync } from "node:sqlite";

const quoted = (name) => `"${name.replaceAll('"', '""')}"`;

/** One database with two connections: `own` runs the transactions, and `other` stands for the rest of a program. */
export class DatabaseFile {
  tickets = 0;

  constructor(schema, { folder, isPlain = false }) {
    const path = () =>
      folder ? `${folder}/${crypto.randomUUID()}.db` : `file:/${crypto.randomUUID()}?vfs=memdb`;
    Object.assign(this, { schema, isPlain, file: path(), archive: path() });
    this.other = this.#connect();
    this.other.exec(
      `${schema.stored.join(";")}; PRAGMA synchronous = OFF; ${folder ? "PRAGMA journal_mode = WAL" : ""}`,
    );
    if (schema.hasArchive)
      this.other.exec(
        `ATTACH '${this.archive}' AS archive; CREATE TABLE archive.keyed (id INTEGER PRIMARY KEY, note); CREATE TABLE archive.keyless (note)`,
      );
    this.reopen();
  }

  #connect() {
    const database = new DatabaseSync(this.file, this.schema.options);
    database.function("ticket", () => BigInt(++this.tickets));
    return database;
  }

  /** Loses what a killed process loses. */
  reopen() {
    this.own?.close();
    this.own = this.#connect();
    this.own.exec("SELECT * FROM sqlite_schema");
    if (this.schema.hasArchive) this.own.exec(`ATTACH '${this.archive}' AS archive`);
    for (const text of this.schema.temporary) this.own.exec(text);
    // SQL leaves the order of an UPDATE open. SQLite chooses another for a table with triggers, such as the participant's.
    for (const [i, { name, hasIntegerKey }] of this.isPlain ? this.schema.tables.entries() : [])
      if (!hasIntegerKey)
        this.own.exec(
          `CREATE TEMP TRIGGER "coterie idle ${i}" AFTER UPDATE ON main.${name} BEGIN SELECT 1; END`,
        );
  }

  /** Returns one line for each row, definition and version, without what the participant keeps for itself. */
  contents({ hasRowids = true, homes = ["main", "temp", "archive"], database = this.own } = {}) {
    const all = (text) => database.prepare(text).all();
    const lines = [];
    for (const { name: home } of all("PRAGMA database_list").filter(({ name }) => homes.includes(name))) {
      const isOwn = `name GLOB 'coterie${home === "main" ? "_" : " "}*' OR tbl_name GLOB 'coterie_*'`;
      for (const { sql } of all(`SELECT sql FROM ${home}.sqlite_schema WHERE NOT (${isOwn})`))
        lines.push(`${home}: ${sql}`);
      for (const version of ["user_version", "application_id"]) {
        const value = all(`PRAGMA ${home}.${version}`)[0][version];
        if (value !== 0) lines.push(`${home}.${version}: ${value}`);
      }
      // A full-text index may store the same content in different pages, so its own check compares them.
      const tables = all(`PRAGMA ${home}.table_list`).filter(
        ({ name, type }) =>
          ["table", "virtual"].includes(type) && !/^coterie|^sqlite_(temp_)?schema/.test(name),
      );
      for (const { name, wr } of tables) {
        const columns = all(`PRAGMA ${home}.table_xinfo(${quoted(name)})`).filter(
          ({ hidden }) => hidden !== 1,
        );
        const cells = columns
          .map((one) => quoted(one.name))
          .map((c) => `typeof(${c}) || ' ' || iif(typeof(${c}) = 'text', hex(${c}), quote(${c}))`);
        if (hasRowids && !wr && !name.startsWith("sqlite_")) cells.unshift("_rowid_");
        for (const { line } of all(
          `SELECT ${cells.join(" || ', ' || ")} AS line FROM ${home}.${quoted(name)} ${name.startsWith("sqlite_stat") ? "WHERE tbl NOT GLOB 'coterie_*'" : ""}`,
        ))
          lines.push(`${home}.${name}: ${line}`);
      }
    }
    return lines.sort();
  }

  /** Undoes a statement that fails, because SQLite keeps the first rows after some errors. */
  attempt(text, values) {
    const writes = /^(INSERT|UPDATE|DELETE)/.test(text);
    if (writes) this.own.exec("SAVEPOINT attempt");
    try {
      return { result: this.own.prepare(text).all(...values) };
    } catch (error) {
      if (writes) this.own.exec("ROLLBACK TO attempt");
      return { error };
    } finally {
      if (writes) this.own.exec("RELEASE attempt");
    }
  }

  brokenLinks() {
    return this.other.prepare("PRAGMA main.foreign_key_check", { readBigInts: true }).all().length;
  }

  damage() {
    // The check of a full-text index uses its cached structure. Only a query notices another connection's write.
    if (this.schema.hasSearch) this.own.exec("SELECT * FROM notes('apple')");
    return this.own
      .prepare("PRAGMA main.integrity_check")
      .all()
      .map((row) => row.integrity_check)
      .join();
  }

  [Symbol.dispose]() {
    this.own.close();
    this.other.close();
  }
}
