import test from "ava";
import { id, rebuild, sharedFile } from "./databases.ts";

const locked = { message: `database is locked by the prepared transaction ${id(1)}` };

async function prepared(t, schema: string | undefined, ...texts: string[]) {
  const file = sharedFile(t, schema);
  const { participant, query } = await file.start("a");
  for (const text of texts) await query(1, text);
  await participant.prepare(id(1), []);
  // The commit gets a new connection, as after a crash.
  const end = async (how = "commit") => (await file.start("a")).participant[how](id(1));
  return { ...file, participant, end };
}

test("until the decision, other connections cannot write a prepared transaction's tables", async (t) => {
  for (const how of ["commit", "abort"]) {
    const schema =
      "CREATE TABLE x (id INTEGER PRIMARY KEY, n); INSERT INTO x VALUES (1, 0); CREATE TABLE other (n)";
    const { admin, rows, end } = await prepared(t, schema, "UPDATE x SET n = 1");
    for (const text of ["UPDATE x SET n = 5", "DELETE FROM x", "INSERT OR IGNORE INTO x VALUES (2, 0)"])
      t.throws(() => admin.exec(text), locked, text);
    t.throws(() => admin.exec("ALTER TABLE x DROP n"), { message: /coterie guard/ });
    admin.exec("INSERT INTO other VALUES (1)");
    await end(how);
    admin.exec("UPDATE x SET n = n + 10");
    t.deepEqual(rows(), [how === "commit" ? 11 : 10]);
    t.deepEqual(rows("SELECT name FROM sqlite_schema WHERE type = 'trigger'"), []);
  }
});

test("a foreign key locks its other table only if the transaction changes the link", async (t) => {
  const schema = `CREATE TABLE Parent (id INTEGER PRIMARY KEY, n); INSERT INTO parent VALUES (1, 0), (2, 0);
    CREATE TABLE child (id INTEGER PRIMARY KEY, n, link REFERENCES PARENT); INSERT INTO child VALUES (1, 0, 1)`;
  const [adopt, remove] = ["INSERT INTO child VALUES (2, 0, 2)", "DELETE FROM parent WHERE id = 2"];
  for (const [text, direct] of [
    [adopt, remove],
    [remove, adopt],
    ["UPDATE child SET link = 2", remove],
  ]) {
    const { admin } = await prepared(t, schema, text);
    t.throws(() => admin.exec(direct), locked, text);
  }
  for (const [text, direct] of [
    ["UPDATE parent SET n = 1", adopt],
    ["UPDATE child SET n = 1", remove],
  ])
    (await prepared(t, schema, text)).admin.exec(direct);
});

test("a new parent row locks no child table, unless the transaction has written that too", async (t) => {
  const schema = `CREATE TABLE parent (id TEXT PRIMARY KEY); INSERT INTO parent VALUES ('a');
    CREATE TABLE child (id INTEGER PRIMARY KEY, link REFERENCES parent DEFERRABLE INITIALLY DEFERRED)`;
  const [insert, direct] = ["INSERT INTO parent VALUES ('b')", "INSERT INTO child VALUES (1, 'a')"];
  (await prepared(t, schema, insert)).admin.exec(direct);
  const { admin } = await prepared(t, schema, "INSERT INTO child VALUES (2, 'b')", insert);
  t.throws(() => admin.exec(direct), locked);
});

test("deleting a vote unlocks its tables", async (t) => {
  const { admin, start, rows } = await prepared(t, undefined, "UPDATE x SET n = 1");
  admin.exec("DELETE FROM coterie_promises; UPDATE x SET n = 5");
  const { participant, query } = await start("a");
  await participant.commit(id(1));
  await query(2);
  await participant.commitAlone!(id(2));
  t.deepEqual(rows("SELECT n FROM x UNION ALL SELECT name FROM sqlite_schema WHERE type = 'trigger'"), [6]);
});

const columns = "id TEXT PRIMARY KEY, n INTEGER UNIQUE, fax TEXT";
const list = `CREATE TABLE x (${columns}); INSERT INTO x (rowid, id, n) VALUES (5, 'a', 1), (7, 'b', 2)`;
const swap = ["UPDATE x SET n = -n", "UPDATE x SET n = 3 + n"];

test("a migration that keeps the changed columns and rows does no harm", async (t) => {
  for (const migration of [
    "ALTER TABLE x DROP fax",
    "ALTER TABLE x ADD email TEXT",
    rebuild("fax, N BIGINT UNIQUE ON CONFLICT IGNORE, ID TEXT PRIMARY KEY COLLATE NOCASE"),
  ]) {
    const { admin, rows, end } = await prepared(t, list, ...swap);
    admin.exec(migration);
    await end();
    t.deepEqual(rows("SELECT n FROM x ORDER BY id"), [2, 1], migration);
  }
});

test("a commit does not stumble over the participant's triggers for a rebuilt table", async (t) => {
  const { admin, participant, rows } = await prepared(t, list, ...swap);
  admin.exec(rebuild(columns).replace("fax TEXT)", "fax TEXT) WITHOUT ROWID"));
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT n FROM x ORDER BY id"), [2, 1]);
});

test("a commit keeps the values that a rebuild has put into a new column", async (t) => {
  const { admin, rows, end } = await prepared(t, list, ...swap);
  admin.exec(`${rebuild(`${columns}, currency`)}; UPDATE x SET currency = 'EUR'`);
  await end();
  t.deepEqual(rows("SELECT n || currency FROM x ORDER BY id"), ["2EUR", "1EUR"]);
});

test("a commit finds rows without a key after VACUUM has renumbered them", async (t) => {
  const schema = "CREATE TABLE x (n); INSERT INTO x (rowid, n) VALUES (2, 1), (3, 1), (4, 2), (9, 3)";
  const { admin, rows, end } = await prepared(
    t,
    schema,
    "DELETE FROM x WHERE rowid = 3",
    "INSERT INTO x (rowid, n) VALUES (1, 4)",
  );
  admin.exec("VACUUM");
  await end();
  t.deepEqual(rows("SELECT n FROM x ORDER BY n"), [1, 2, 3, 4]);
});

test("a commit waits until a migration that breaks it is undone", async (t) => {
  const restored = `${rebuild(columns)}; UPDATE x SET n = unicode(id) - 96`;
  for (const [migration, message, undo = restored] of [
    ["ALTER TABLE x RENAME TO old", /table x was dropped or renamed/, "ALTER TABLE old RENAME TO x"],
    ["ALTER TABLE x RENAME n TO m", /no such column/, "ALTER TABLE x RENAME m TO n"],
    [rebuild("id TEXT PRIMARY KEY, n CHECK (id = 'b' OR n = 1)"), /CHECK/],
    [
      `${rebuild(columns)}; UPDATE x SET n = 100 * n`,
      /table x no longer has exactly one row with "id" = 'a', "n" = 1/,
    ],
  ]) {
    const { admin, rows, end, warnings } = await prepared(t, list, ...swap);
    admin.exec(migration);
    await t.throwsAsync(end(), { message }, migration);
    t.regex(warnings.join(), /Undo the migration/);
    admin.exec(undo);
    await end();
    t.deepEqual(rows("SELECT n FROM x ORDER BY id"), [2, 1], migration);
  }
});

test("a table that another connection has dropped or replaced blocks no migration", async (t) => {
  for (const migration of [
    "DROP TABLE gone",
    "ALTER TABLE gone RENAME TO moved; CREATE VIEW gone AS SELECT * FROM moved",
  ]) {
    const { admin, start, rows } = sharedFile(
      t,
      "CREATE TABLE x (m); CREATE TABLE gone (id TEXT PRIMARY KEY)",
    );
    const { database, participant, query } = await start("a");
    await query(1, "INSERT INTO x VALUES (1)");
    await participant.commitAlone!(id(1));
    admin.exec(migration);
    await query(2, "ALTER TABLE x RENAME m TO n");
    await participant.commitAlone!(id(2));
    t.deepEqual(rows(), [1]);
    t.like(database.prepare("PRAGMA writable_schema").get(), { writable_schema: 0 });
    t.throws(
      () => database.exec("PRAGMA writable_schema = ON; DELETE FROM sqlite_schema"),
      { message: /may not be modified/ },
      "it is still defensive",
    );
  }
});

test("until the decision, other connections cannot write the tables that a transaction has read", async (t) => {
  const schema = `CREATE TABLE Shows (id INTEGER PRIMARY KEY, open); CREATE INDEX opened ON shows (open);
    CREATE VIEW listed AS SELECT * FROM shows; CREATE TABLE seats (n); CREATE TABLE holds (n); CREATE TABLE other (n);
    CREATE TRIGGER checks BEFORE INSERT ON holds BEGIN SELECT count(*) FROM shows; END`;
  const write = "INSERT INTO shows VALUES (1, 1)";
  for (const text of [
    "INSERT INTO seats SELECT id FROM shows WHERE open",
    "/* only the index */ SELECT 1 FROM listed, json_each('[]') WHERE open = 1",
    "INSERT INTO holds VALUES (1)",
    "UPDATE shows SET open = 0",
    "DELETE FROM shows",
    "SELECT * FROM shows, coterie_promises, sqlite_schema",
  ]) {
    const pragmas = ["PRAGMA defer_foreign_keys = ON", "PRAGMA table_info(other)"];
    const { admin, end } = await prepared(t, schema, ...pragmas, text, "INSERT INTO seats VALUES (1)");
    t.throws(() => admin.exec(write), locked, text);
    admin.exec("INSERT INTO other VALUES (1)");
    await end();
    admin.exec(write);
  }
  const copy = [
    "CREATE TEMP TABLE c AS SELECT id FROM shows",
    "DROP TABLE c",
    "INSERT INTO seats VALUES (1)",
  ];
  const { admin } = await prepared(t, schema, ...copy);
  t.throws(() => admin.exec(write), locked);
});

test("a full-text index locks the tables and views that lead to it", async (t) => {
  const schema = `CREATE TABLE x (n); CREATE TABLE other (n); CREATE TABLE pages (word);
    CREATE VIRTUAL TABLE words USING fts5(word); CREATE VIRTUAL TABLE search USING fts5(word, content = pages);
    CREATE TABLE authors (word); CREATE VIEW signed AS SELECT rowid AS rowid, word FROM authors;
    CREATE VIRTUAL TABLE people USING fts5(word, content = signed);
    CREATE TRIGGER stamps AFTER INSERT ON other BEGIN UPDATE other SET n = 2; END;
    CREATE VIEW entry AS SELECT word FROM words;
    CREATE TRIGGER indexes INSTEAD OF INSERT ON entry BEGIN INSERT INTO words VALUES (NEW.word); END`;
  for (const [text, direct] of [
    ["INSERT INTO entry VALUES ('apple')", "INSERT INTO entry VALUES ('pear')"],
    ["INSERT INTO x SELECT count(*) FROM words('pear')", "INSERT INTO entry VALUES ('pear')"],
    ["INSERT INTO x SELECT count(word) FROM people", "INSERT INTO authors VALUES ('ann')"],
    ["INSERT INTO x SELECT count(word) FROM search", "INSERT INTO pages VALUES ('pear')"],
  ]) {
    const { admin, connect, start } = sharedFile(t, schema);
    const { participant, query } = await start("a", "shop", connect({ defensive: false }));
    await query(1, text);
    await participant.prepare(id(1), []);
    t.throws(() => admin.exec(direct), locked, text);
    admin.exec("INSERT INTO other VALUES (1)");
    await participant.commit(id(1));
    admin.exec(direct);
  }
});
