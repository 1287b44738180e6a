import test from "ava";
import { families, id, open, sharedFile } from "./databases.ts";

test("the effects of triggers and foreign keys are committed once", async (t) => {
  const { participant, query, rows } = await open(
    t,
    `PRAGMA foreign_keys = ON;
     CREATE TABLE customer (id INTEGER PRIMARY KEY, orders INTEGER DEFAULT 0);
     CREATE TABLE purchase (id INTEGER PRIMARY KEY, customer REFERENCES customer ON DELETE CASCADE);
     CREATE TABLE audit (id INTEGER PRIMARY KEY AUTOINCREMENT, purchase INTEGER);
     CREATE TRIGGER counted AFTER INSERT ON purchase BEGIN
       UPDATE customer SET orders = orders + 1 WHERE id = NEW.customer;
       INSERT INTO audit (purchase) VALUES (NEW.id);
     END;
     INSERT INTO customer (id) VALUES (1), (2);
     INSERT INTO purchase VALUES (1, 2);`,
  );
  await query(1, "INSERT INTO purchase VALUES (7, ?), (8, ?)", [1, 1]);
  await query(1, "DELETE FROM customer WHERE id = 2");
  t.is(await participant.prepare(id(1), []), "yes");
  t.deepEqual(rows("SELECT id FROM purchase"), [[1]], "not visible before the commit");
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT * FROM customer"), [[1, 2]]);
  t.deepEqual(rows("SELECT * FROM purchase"), [
    [7, 1],
    [8, 1],
  ]);
  t.deepEqual(rows("SELECT purchase FROM audit"), [[1], [7], [8]]);
  t.deepEqual(rows("SELECT * FROM coterie_promises"), []);
});

test("a failed COMMIT is rolled back, and the next transaction succeeds", async (t) => {
  const { participant, query, rows } = await open(t, families);
  await query(1, "INSERT INTO child VALUES (1, 9)");
  await t.throwsAsync(participant.commitAlone!(id(1)), { message: /FOREIGN KEY/ });
  await query(2, "INSERT INTO parent VALUES (2)");
  await participant.commitAlone!(id(2));
  t.deepEqual(rows("SELECT id FROM parent"), [[2]]);
  t.deepEqual(rows("SELECT * FROM child"), []);
});

test("a transaction that violates a deferred foreign key is not prepared", async (t) => {
  const { participant, query, rows } = await open(t, families);
  await query(1, "INSERT INTO child VALUES (1, 9)");
  await t.throwsAsync(participant.prepare(id(1), []), { message: /FOREIGN KEY/, code: "ERR_SQLITE_ERROR" });
  await participant.abort(id(1));
  await query(2, "INSERT INTO child VALUES (1, 9)");
  await query(2, "INSERT INTO parent VALUES (9)");
  t.is(await participant.prepare(id(2), []), "yes");
  await participant.commit(id(2));
  t.deepEqual(rows("SELECT * FROM child"), [[1, 9]]);
});

test("triggers and foreign keys do not run again on commit", async (t) => {
  const { participant, query, rows } = await open(
    t,
    `CREATE TABLE customer (id INTEGER PRIMARY KEY);
     CREATE TABLE purchase (id INTEGER PRIMARY KEY, customer REFERENCES customer ON UPDATE CASCADE ON DELETE CASCADE);
     CREATE TABLE audit (id TEXT PRIMARY KEY DEFAULT (hex(randomblob(8))), purchase UNIQUE);
     CREATE TRIGGER "its ""name""" AFTER INSERT ON purchase BEGIN INSERT INTO audit (purchase) VALUES (NEW.id); END;
     INSERT INTO customer VALUES (1);
     INSERT INTO purchase VALUES (7, 1);`,
  );
  for (const serial of [1, 2]) {
    await query(serial, "INSERT INTO purchase VALUES (?, ?)", [7 + serial, serial]);
    await query(serial, "UPDATE customer SET id = id + 1");
    t.is(await participant.prepare(id(serial), []), "yes");
    await participant.commit(id(serial));
  }
  t.deepEqual(rows("SELECT * FROM purchase"), [
    [7, 3],
    [8, 3],
    [9, 3],
  ]);
  t.deepEqual(rows("SELECT purchase FROM audit ORDER BY purchase"), [[7], [8], [9]]);
  t.throws(
    () => rows("INSERT INTO purchase VALUES (10, 99)"),
    { message: /FOREIGN KEY/ },
    "foreign keys are checked again afterwards",
  );
});

test("temporary triggers, and triggers next to a full-text index, run once", async (t) => {
  const { participant, query, rows } = await open(
    t,
    `CREATE TABLE x (id INTEGER PRIMARY KEY);
     CREATE VIRTUAL TABLE words USING fts5(word);
     CREATE TABLE audit (id TEXT PRIMARY KEY DEFAULT (hex(randomblob(8))), note);
     CREATE TRIGGER stored AFTER INSERT ON x BEGIN INSERT INTO audit (note) VALUES ('stored'); END;
     CREATE TEMP TRIGGER passing AFTER INSERT ON x BEGIN INSERT INTO audit (note) VALUES ('temporary'); END`,
  );
  for (const serial of [1, 2]) {
    await query(serial, "INSERT INTO x VALUES (?)", [serial]);
    await participant.prepare(id(serial), []);
    await participant.commit(id(serial));
  }
  t.deepEqual(rows("SELECT count(*) FROM audit GROUP BY note"), [[2], [2]]);
});
/** Returns the refusal of a prepared transaction, which must commit in one phase. */
async function refusalOf(t, schema: string, ...texts: string[]): Promise<string | undefined> {
  const { participant, query } = await open(t, schema);
  for (const text of texts) await query(1, text);
  const refusal = await participant.prepare(id(1), []).then(() => undefined, String);
  await participant.abort(id(1));
  for (const text of texts) await query(2, text);
  await participant.commitAlone!(id(2));
  return refusal;
}

test("a transaction that changes more than the main database's rows commits only in one phase", async (t) => {
  const archive = `ATTACH ':memory:' AS "the archive"`;
  const outside = /attached databases, or temporary tables/;
  for (const [schema, text, message] of [
    ["", "CREATE TABLE x (n)", /create, alter or drop/],
    ["", "PRAGMA user_version = 2", /user_version/],
    ["", "PRAGMA application_id = 2", /application_id/],
    ["CREATE TABLE x (n); ANALYZE; INSERT INTO x VALUES (1)", "ANALYZE", /ANALYZE/],
    ["CREATE TABLE x (rowid, _rowid_, oid)", "INSERT INTO x VALUES (1, 2, 3)", /hide its rowid/],
    ["CREATE VIRTUAL TABLE x USING fts5(word)", "INSERT INTO x VALUES ('apple')", /virtual table x/],
    [
      `CREATE VIRTUAL TABLE words USING fts5(word); CREATE TABLE x (word);
       CREATE TRIGGER indexes AFTER INSERT ON x BEGIN INSERT INTO words VALUES (NEW.word); END`,
      "INSERT INTO x VALUES ('apple')",
      /defensive: false/,
    ],
    [
      "CREATE TABLE x (n UNIQUE); INSERT INTO x VALUES (1)",
      "REPLACE INTO x VALUES (1)",
      /ON CONFLICT DO UPDATE/,
    ],
    ["", "CREATE TEMP TABLE x (n)", outside],
    ["CREATE TEMP TABLE x (n)", "INSERT INTO x VALUES (1)", outside],
    ["CREATE VIRTUAL TABLE temp.x USING fts5(word)", "INSERT INTO x VALUES ('apple')", outside],
    [`${archive}; CREATE TABLE "the archive".x (n)`, "INSERT INTO x VALUES (1)", outside],
    [archive, `PRAGMA "the archive".user_version = 2`, outside],
  ])
    t.regex((await refusalOf(t, schema, text)) ?? "", message, text);
});

test("a prepared transaction may read temporary tables, and use one that it drops again", async (t) => {
  const schema = "CREATE TABLE x (n); CREATE TEMP TABLE kept AS SELECT 1";
  const texts = [
    "CREATE TEMP TABLE brief (n PRIMARY KEY)",
    "INSERT INTO brief SELECT * FROM kept",
    "INSERT INTO x SELECT * FROM brief",
    "DROP TABLE brief",
  ];
  t.is(await refusalOf(t, schema, ...texts), undefined);
});

test("a transaction whose changes cancel out stores no vote", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (n)");
  for (const text of ["INSERT INTO x VALUES (1)", "DELETE FROM x"]) await query(1, text);
  t.is(await participant.prepare(id(1), []), "read-only");
  t.deepEqual(rows("SELECT * FROM coterie_promises"), []);
});

test("a commit does not repeat a check that has passed", async (t) => {
  const { database, participant, query, rows } = await open(t, "");
  let now = 1;
  database.function("now", () => now);
  database.exec("CREATE TABLE x (until CHECK (until > now()))");
  await query(1, "INSERT INTO x VALUES (2)");
  await participant.prepare(id(1), []);
  now = 3;
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT * FROM x"), [[2]]);
  t.throws(() => rows("INSERT INTO x VALUES (2)"), { message: /CHECK/ });
});

test("a write to a database that was attached again is refused too", async (t) => {
  const attach = "ATTACH ':memory:' AS archive; CREATE TABLE archive.x (n)";
  const { database, participant, query } = await open(t, attach);
  for (const serial of [1, 2]) {
    await query(serial, "INSERT INTO x VALUES (1)");
    await t.throwsAsync(participant.prepare(id(serial), []), { message: /attached/ });
    await participant.abort(id(serial));
    database.exec(`DETACH archive; ${attach}`);
  }
});

test("the participant works with the options that change how rows are returned", async (t) => {
  const { connect, start, rows } = sharedFile(t);
  const { participant, query } = await start("a", "shop", connect({ readBigInts: true, returnArrays: true }));
  t.deepEqual(await query(1), { rows: [], rowCount: 1 });
  await participant.prepare(id(1), []);
  await participant.commit(id(1));
  t.deepEqual(rows(), [1]);
});

test("REPLACE removes each row whose binary key is invalid as text", async (t) => {
  const { participant, query, rows } = await open(
    t,
    "CREATE TABLE x (id BLOB PRIMARY KEY, name UNIQUE); INSERT INTO x VALUES (x'0190', 'a'), (x'0191', 'b')",
  );
  await query(1, "REPLACE INTO x VALUES (x'05', 'a'), (x'06', 'b')");
  await query(1, "UPDATE x SET name = name || '!'");
  await participant.prepare(id(1), []);
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT name FROM x ORDER BY id"), [["a!"], ["b!"]]);
});

test("REPLACE of a row whose key is invalid UTF-16 is refused", async (t) => {
  for (const kind of ["", "WITHOUT ROWID"]) {
    const { participant, query } = await open(
      t,
      `PRAGMA encoding = 'UTF-16le'; CREATE TABLE x (id TEXT PRIMARY KEY, name UNIQUE) ${kind};
       INSERT INTO x VALUES (CAST(x'ff0061dc' AS TEXT), 'a'), ('valid', 'b')`,
    );
    await query(1, "REPLACE INTO x VALUES ('new', 'a')");
    await query(1, "UPDATE x SET name = 'c' WHERE id = 'new'");
    await t.throwsAsync(participant.prepare(id(1), []), { message: /REPLACE has removed/ });
    await participant.abort(id(1));
    await query(2, "REPLACE INTO x VALUES ('new', 'b')");
    t.is(await participant.prepare(id(2), []), "yes");
  }
});

test("a vote counts a table's rows only if REPLACE can reach that table", async (t) => {
  const schema = `CREATE TABLE x (n UNIQUE); INSERT INTO x VALUES (1); CREATE TABLE y (n);
    CREATE TABLE z (n UNIQUE ON CONFLICT REPLACE); INSERT INTO z VALUES (1);
    CREATE TRIGGER copies AFTER INSERT ON y BEGIN REPLACE INTO X VALUES (1); END`;
  const { database, participant, query } = await open(t, schema);
  const prepare = database.prepare.bind(database);
  database.prepare = (text) => {
    t.notRegex(text, /count\(\*\) FROM main."x"/);
    return prepare(text);
  };
  for (const text of ["UPDATE x SET n = 2", "REPLACE INTO z VALUES (2)"]) await query(1, text);
  t.is(await participant.prepare(id(1), []), "yes");
  for (const texts of [
    ["INSERT INTO y VALUES (1)"],
    ["INSERT INTO z VALUES (1)"],
    ["PRAGMA defer_foreign_keys = ON", "INSERT INTO y VALUES (1)"],
  ])
    t.regex((await refusalOf(t, schema, ...texts)) ?? "", /REPLACE has removed/, texts.join());
});

test("a temporary trigger that could hide written rows is refused", async (t) => {
  const trigger = (kind: string, time: string) =>
    `CREATE ${kind} TRIGGER "skips on insert" ${time} INSERT ON x BEGIN SELECT RAISE(IGNORE); END`;
  const [tables, write] = ["CREATE TABLE x (n); CREATE TABLE y (n);", "INSERT INTO x VALUES (1)"];
  const hides = trigger("TEMP", "AFTER");
  t.regex((await refusalOf(t, tables + hides, write)) ?? "", /RAISE\(IGNORE\)/);
  t.regex(
    (await refusalOf(t, tables, hides, write, 'DROP TRIGGER "skips on insert"')) ?? "",
    /RAISE\(IGNORE\)/,
  );
  t.is(await refusalOf(t, tables + hides, "INSERT INTO y SELECT * FROM x"), undefined);
  for (const harmless of [
    trigger("", "AFTER"),
    trigger("TEMP", "BEFORE").replace("BEGIN", "BEGIN SELECT 1 AS after;"),
  ])
    t.is(await refusalOf(t, tables + harmless, write), undefined, harmless);
});

test("a commit keeps the sign of a zero", async (t) => {
  for (const table of ["n)", "n blob)", "n any) STRICT"]) {
    const schema = `CREATE TABLE x (id INTEGER PRIMARY KEY, ${table}; INSERT INTO x VALUES (1, 0.0)`;
    const { participant, query, rows } = await open(t, schema);
    await query(1, "UPDATE x SET n = -0.0");
    await participant.prepare(id(1), []);
    await participant.commit(id(1));
    t.deepEqual(rows("SELECT n FROM x"), [[-0]], table);
  }
});
