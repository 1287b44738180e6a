import test from "ava";
import { before, id, rebuild, sharedFile, storeVersion1 } from "./databases.ts";

test("a vote of version 1 is committed, with all kinds of changes", async (t) => {
  for (const encoding of ["UTF-8", "UTF-16le", "UTF-16be"]) {
    const { admin, start, rows } = sharedFile(
      t,
      `PRAGMA encoding = '${encoding}';
       CREATE TABLE "größe" (a, b, twice AS (a || a), c UNIQUE, PRIMARY KEY (b, a));
       INSERT INTO "größe" VALUES (1.5, 'ü', 1), (2, '', 2), (3, x'00', 3);
       CREATE TABLE x (id INTEGER PRIMARY KEY AUTOINCREMENT, n REFERENCES x DEFERRABLE INITIALLY DEFERRED)`,
    );
    storeVersion1(
      admin,
      `DELETE FROM "größe" WHERE c = 3; UPDATE "größe" SET c = -c; UPDATE "größe" SET c = 3 + c;
       INSERT INTO "größe" VALUES (9007199254740993, '${"é".repeat(200)}', NULL); INSERT INTO x VALUES (7, 99)`,
    );
    const { participant, found } = await start("a");
    t.deepEqual(found, [id(1)]);
    await participant.commit(id(1));
    t.deepEqual(rows(`SELECT a || length(b) || quote(c) FROM "größe" ORDER BY a`), [
      "1.512",
      "201",
      "9007199254740993200NULL",
    ]);
    t.deepEqual(rows("SELECT n, seq FROM x, sqlite_sequence"), [99, 7]);
  }
});

test("a vote of 1.2.0 belongs to its node, and finds its columns by name", async (t) => {
  const { admin, start, rows } = sharedFile(t);
  storeVersion1(admin, "UPDATE x SET n = 1", { lastVote: { node: "b", tables: { x: ["id", "n"] } } });
  admin.exec(rebuild("fax, n, id INTEGER PRIMARY KEY"));
  const [a, b] = [await start("a"), await start("b")];
  t.deepEqual([a.found, b.found], [[], [id(1)]]);
  await b.participant.commit(id(1));
  t.deepEqual(rows(), [1]);
});

test("a vote of version 1 overwrites no row, and waits for its table", async (t) => {
  for (const [change, message] of [
    ["UPDATE x SET n = 5", /"id" = 1, "n" = 0/],
    [rebuild("id, n, PRIMARY KEY (id, n)"), /another primary key/],
  ]) {
    const { admin, start, rows } = sharedFile(t);
    storeVersion1(admin, "UPDATE x SET n = 1");
    admin.exec(change);
    const { participant } = await start("a");
    await t.throwsAsync(participant.commit(id(1)), { message });
    admin.exec(`${rebuild("id INTEGER PRIMARY KEY, n")}; UPDATE x SET n = 0`);
    await participant.commit(id(1));
    t.deepEqual(rows(), [1]);
  }
});

test("a vote of 1.1.0 locks the file only until some process has finished it, and is applied once", async (t) => {
  const { admin, start, rows } = sharedFile(t);
  storeVersion1(admin, "UPDATE x SET n = 1", { others: ["c/shop"] });
  const [a, b, c] = [await start("a"), await start("b"), await start("c")];
  t.deepEqual([a.found, b.found, c.found], [[id(1)], [id(1)], []]);
  await t.throwsAsync(b.query(2), { code: "COMMIT_CONFLICT", message: new RegExp(id(1)) });
  await b.participant.abort(id(2));
  const starting = start("d");
  await new Promise(setImmediate);
  before(a.database, "BEGIN IMMEDIATE", () => admin.exec("DELETE FROM coterie_promises; UPDATE x SET n = 5"));
  await a.participant.commit(id(1));
  t.deepEqual((await starting).found, []);
  await b.query(3);
  await b.participant.commitAlone!(id(3));
  t.deepEqual(rows(), [6]);
});

test("a vote of version 1 is committed although its session has told equal keys apart", async (t) => {
  for (const [key, text, expected] of [
    ["REAL", "INSERT INTO x VALUES (2, 1); DELETE FROM x WHERE k = 2; INSERT INTO x VALUES (3, 1)", [3, "a"]],
    ["REAL", "INSERT INTO x VALUES (2, 1); UPDATE x SET n = n + 1", [2, "a"]],
    ["TEXT COLLATE NOCASE", "INSERT INTO x VALUES ('b', 1); UPDATE x SET k = upper(k)", ["A", "B"]],
  ]) {
    const { admin, start, rows } = sharedFile(
      t,
      `CREATE TABLE x (k ${key} PRIMARY KEY, n); INSERT INTO x VALUES ('a', 0)`,
    );
    storeVersion1(admin, text);
    await (await start("a")).participant.commit(id(1));
    t.deepEqual(rows("SELECT k FROM x ORDER BY k"), expected);
  }
});

test("a vote of version 1 keeps all rows whose binary keys are invalid as text", async (t) => {
  const { admin, start, rows } = sharedFile(t, "CREATE TABLE x (id BLOB PRIMARY KEY, n)");
  storeVersion1(admin, "INSERT INTO x VALUES (x'0190', 1), (x'0191', 2), (x'0192', 3)");
  await (await start("a")).participant.commit(id(1));
  t.deepEqual(rows("SELECT n FROM x ORDER BY id"), [1, 2, 3]);
});
