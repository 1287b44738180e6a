import { DatabaseSync } from "node:sqlite";
import test from "ava";
import { sqlite } from "../../src/index.ts";

/** Returns the refusal or the warnings. Without `others`, it commits in one phase. */
async function complaintOf(schema: string, texts: string[], others?: object[]): Promise<string> {
  using database = new DatabaseSync(":memory:", { defensive: false });
  database.exec(schema);
  const participant = sqlite({ name: "shop", database });
  let warnings = "";
  await participant.recover({ warn: (text) => (warnings += `warned: ${text}`) });
  for (const text of texts) await participant.perform("id", { text });
  const ended = others
    ? participant.prepare("id", others).then(() => participant.commit("id"))
    : participant.commitAlone!("id");
  return await ended.then(() => warnings, String);
}

const others = [{ node: "a", name: "log" }];
const plain =
  "CREATE TABLE x (code TEXT PRIMARY KEY, n); INSERT INTO x VALUES (NULL, 0), ('a', 1), ('b', 2);";
const indexed = `${plain} CREATE VIRTUAL TABLE search USING fts5(n, content = 'x');`;
const audited = `${plain} CREATE TABLE audit (id INTEGER PRIMARY KEY AUTOINCREMENT, x); INSERT INTO audit VALUES (1, 1);
  CREATE TRIGGER added AFTER INSERT ON x BEGIN INSERT INTO audit (x) VALUES (new.rowid); END`;
const insert = "INSERT INTO x VALUES ('first', 3), ('second', 4), ('third', 5), ('fourth', 6)";

test("SQLite refuses what its changeset would lose, unless it is the only participant", async (t) => {
  for (const [schema, text, loss] of [
    [plain, "DELETE FROM x", "NULL"],
    [plain, "UPDATE x SET code = 'c' WHERE n = 0", "NULL"],
    [audited, insert, "rowids"],
    [indexed, "REPLACE INTO x VALUES ('a', 7)", "rowids"],
    [indexed, "UPDATE x SET code = 'c' WHERE n = 1", "rowids"],
    [audited, "UPDATE sqlite_sequence SET seq = 9", "sqlite_sequence"],
  ]) {
    t.regex(await complaintOf(schema, [text], others), new RegExp(`^OptionError.*${loss}`));
    t.regex(await complaintOf(schema, [text], []), new RegExp(`^warned.*${loss}`));
    t.is(await complaintOf(schema, [text]), "");
  }
});

test("SQLite commits if a trigger only compares rowids, or a string names sqlite_sequence", async (t) => {
  const withTrigger = (body) =>
    complaintOf(`${plain} CREATE TRIGGER t AFTER INSERT ON x BEGIN ${body}; END`, [insert], others);
  t.is(await withTrigger("UPDATE x SET n = 9 WHERE rowid = NEW.rowid"), "");
  t.is(await withTrigger("DELETE FROM x WHERE n = new.n AND new.rowid <> x.rowid"), "");
  t.regex(await withTrigger("UPDATE x SET n = NEW.rowid WHERE rowid = NEW.rowid"), /^OptionError/);
  t.regex(await withTrigger("UPDATE x SET n = rowid WHERE rowid = NEW.rowid"), /^OptionError/);
  t.is(await complaintOf(plain, ["INSERT INTO x VALUES ('c', 'DELETE FROM sqlite_sequence')"], others), "");
  t.regex(await complaintOf(audited, ["DELETE FROM 'sqlite_sequence'"], others), /^OptionError/);
});

test("SQLite commits if rowids stay or nothing refers to them, and warns of possible losses", async (t) => {
  t.is(await complaintOf(plain, [insert, "SAVEPOINT a", "DELETE FROM x", "ROLLBACK TO a"], others), "");
  t.is(await complaintOf(audited, ["INSERT INTO x VALUES ('c', 3)"], others), "");
  t.is(await complaintOf(plain, ["ALTER TABLE x RENAME TO y", "ALTER TABLE y DROP n", "DROP TABLE y"]), "");
  t.regex(await complaintOf(plain, [insert, "SELECT last_insert_rowid()"], others), /^warned.*rowids/);
  t.regex(
    await complaintOf("CREATE TEMP TABLE y (n)", ["INSERT INTO y VALUES (1)"], others),
    /^warned.*temporary/,
  );
});

test("SQLite commits after another connection has dropped a table and created it again", async (t) => {
  const file = "file:/recreated?vfs=memdb";
  using database = new DatabaseSync(file);
  using migrations = new DatabaseSync(file);
  const participant = sqlite({ name: "shop", database });
  await participant.recover();
  for (const migration of [plain, "DROP TABLE x", plain]) {
    migrations.exec(migration);
    // The connection reloads its schema while the table is missing.
    if (migration !== plain) database.exec("SELECT * FROM coterie_promises");
    await participant.perform("id", { text: migration === plain ? insert : "SELECT 1" });
    await participant.commitAlone!("id");
  }
  t.is(migrations.prepare("SELECT * FROM x").all().length, 7);
});
