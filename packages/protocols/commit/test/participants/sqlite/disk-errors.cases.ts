import { join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { setTimeout } from "node:timers/promises";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { diskHost } from "../../support/disk-host.ts";
import { id, open, sharedFile, whileRead } from "./databases.ts";

/** Lets the next COMMIT end with `effect` and then report `errcode`, by default a failed sync. Later writes fail too, until `isBroken` is reset. */
function failSync(database: DatabaseSync, effect: string, errcode = 1034) {
  const disk = { isBroken: false, failures: 0, writes: 0 };
  const exec = database.exec.bind(database);
  const error = Object.assign(new Error("disk I/O error"), { errcode });
  database.exec = (sql) => {
    const isWrite = /user_version =/.test(sql);
    if (sql === "COMMIT" && disk.failures === 0) exec(effect);
    else if (!isWrite || !disk.isBroken) {
      disk.writes += Number(isWrite);
      return exec(sql);
    }
    Object.assign(disk, { isBroken: true, failures: disk.failures + 1 });
    throw error;
  };
  return disk;
}

for (const effect of ["COMMIT", "ROLLBACK"])
  test(`after a failed sync, a commit waits for the disk and reports its true outcome (${effect})`, async (t) => {
    const check = async (texts: string[], schema = "") => {
      const { database, participant, query } = await open(
        t,
        `CREATE TABLE x (id INTEGER PRIMARY KEY); ${schema}`,
      );
      for (const text of texts) await query(2, text);
      const disk = failSync(database, effect);
      let outcome: string | undefined;
      void participant.commitAlone!(id(2)).then(
        () => (outcome = "COMMIT"),
        ({ errcode }) => (outcome = errcode === 1034 ? "ROLLBACK" : "another error"),
      );
      // An older transaction must not take the lock in the meantime.
      const older = query(1, "INSERT INTO x VALUES (2)");
      await until(() => outcome !== undefined || disk.failures > 1);
      disk.isBroken = false;
      await until(() => outcome !== undefined);
      await older;
      t.deepEqual([outcome, disk.writes], [effect, 1], texts[0]);
    };
    await Promise.all([
      check(["INSERT INTO x VALUES (1)"]),
      check(["CREATE TABLE y (id INTEGER PRIMARY KEY)", "INSERT INTO y VALUES (1)"]),
      check(["PRAGMA user_version = 7"]),
      check(["PRAGMA application_id = 7"]),
      check(["INSERT INTO y VALUES (1)"], "CREATE TABLE y (n)"),
      check(
        ["INSERT INTO sqlite_sequence VALUES ('y', 7)"],
        "CREATE TABLE y (id INTEGER PRIMARY KEY AUTOINCREMENT)",
      ),
      // A session reports changes to these rows even after a rollback.
      check(
        ["UPDATE y SET k = 'Bob'"],
        "CREATE TABLE y (k TEXT PRIMARY KEY COLLATE NOCASE); INSERT INTO y VALUES ('bob')",
      ),
      check(
        ["REPLACE INTO y VALUES (1, 2)"],
        "CREATE TABLE y (k REAL PRIMARY KEY, v); INSERT INTO y VALUES (1, 1)",
      ),
      check(
        ["UPDATE y SET v = 2"],
        "CREATE TABLE y (k INTEGER PRIMARY KEY, v); INSERT INTO y VALUES (1, 1); ALTER TABLE y ADD COLUMN w REAL DEFAULT 5",
      ),
    ]);
  });

test("after a failed sync, a prepared transaction is confirmed only once a write has succeeded", async (t) => {
  const { database, participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await query(1, "INSERT INTO x VALUES (1)");
  await participant.prepare(id(1), []);
  const disk = failSync(database, "COMMIT");
  for (let i = 0; i < 2; i++) await t.throwsAsync(participant.commit(id(1)), { message: "disk I/O error" });
  disk.isBroken = false;
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT id FROM x"), [[1]]);
});

test("after a failed write in WAL mode, a commit reports its true outcome without waiting for the disk", async (t) => {
  for (const errcode of [13, 778])
    for (const effect of ["COMMIT", "ROLLBACK"]) {
      const schema = "PRAGMA journal_mode = WAL; CREATE TABLE x (id INTEGER PRIMARY KEY)";
      const { database, participant, query } = await open(t, schema, join(temporaryFolder(t), "shop.db"));
      await query(1, "INSERT INTO x VALUES (1)");
      await participant.commitAlone!(id(1));
      await query(2, "INSERT INTO x VALUES (2)");
      failSync(database, effect, errcode);
      const outcome = participant.commitAlone!(id(2)).then(
        () => "COMMIT",
        () => "ROLLBACK",
      );
      t.is(await outcome, effect);
    }
});

test("after a failed sync, closing the database ends the retries and leaves the outcome open", async (t) => {
  const { database, participant, query } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await query(1, "INSERT INTO x VALUES (1)");
  const disk = failSync(database, "COMMIT");
  const outcome = participant.commitAlone!(id(1));
  await until(() => disk.failures > 1);
  database.close();
  let calls = 0;
  const prepare = database.prepare.bind(database);
  database.prepare = (sql) => {
    calls++;
    return prepare(sql);
  };
  await until(() => calls > 0);
  const callsAtFirst = calls;
  t.is(await Promise.race([outcome, setTimeout(250, "open")]), "open");
  t.is(calls, callsAtFirst);
  database.open();
});

test("a commit without changes to the main database does not write to it", async (t) => {
  const { participant, query, rows } = await open(
    t,
    `CREATE TABLE x (id INTEGER PRIMARY KEY, v); INSERT INTO x VALUES (1, 1); CREATE TEMP TABLE y (v);
     ATTACH ':memory:' AS other; CREATE TABLE other.z (id INTEGER PRIMARY KEY)`,
  );
  for (const text of ["UPDATE x SET v = 1", "INSERT INTO y VALUES (1)", "INSERT INTO z VALUES (1)"])
    await query(1, text);
  await participant.commitAlone!(id(1));
  t.deepEqual(rows("SELECT id FROM coterie_commits"), []);
});

test("a commit fails if a full disk rolls the transaction back just before it", async (t) => {
  const { database, participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  const createSession = database.createSession.bind(database);
  // Building a changeset can write, as for a full-text index.
  const changeset = () => {
    database.exec("ROLLBACK");
    throw Object.assign(new Error("database or disk is full"), { errcode: 13 });
  };
  database.createSession = (options = {}) => Object.assign(createSession(options), { changeset });
  await query(1, "INSERT INTO x VALUES (1)");
  await t.throwsAsync(participant.commitAlone!(id(1)), { message: /full/ });
  t.deepEqual(rows("SELECT id FROM x UNION ALL SELECT id FROM coterie_commits"), []);
});

test("a transaction commits although its id cannot be stored", async (t) => {
  const { database, participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await query(1, "INSERT INTO x VALUES (1)");
  database.exec("DROP TABLE coterie_commits");
  await participant.commitAlone!(id(1));
  t.deepEqual(rows("SELECT id FROM x"), [[1]]);
});

test("a one-phase commit keeps its id when a participant of another node has the same name", async (t) => {
  const { start, rows } = sharedFile(t);
  for (const [serial, node] of ["a", "b"].entries()) {
    const { participant, query } = await start(node);
    await query(serial);
    await participant.commitAlone!(id(serial));
  }
  t.deepEqual(rows("SELECT id FROM coterie_commits"), [id(0), id(1)]);
});

test("a file that is locked at the start gets its tables with the first transaction", async (t) => {
  const { participant, query, rows, reader } = await whileRead(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  reader.exec("DROP TABLE coterie_commits; BEGIN IMMEDIATE");
  await participant.recover(diskHost());
  reader.exec("COMMIT");
  await query(1, "INSERT INTO x VALUES (1)");
  await participant.commitAlone!(id(1));
  t.deepEqual(rows("SELECT id FROM coterie_commits"), [[id(1)]]);
});

test("prepared transactions survive a power failure, and need a journal", async (t) => {
  const { database, participant, rows } = await open(t, "PRAGMA synchronous = NORMAL");
  t.deepEqual(rows("PRAGMA synchronous"), [[3]]);
  database.enableDefensive(false);
  database.exec("PRAGMA journal_mode = OFF");
  await t.throwsAsync(participant.recover(diskHost()), {
    code: "COTERIE_OPTION",
    message: /needs a rollback journal/,
  });
});

test("a database file with its journal in memory causes a warning", async (t) => {
  const warnings: string[] = [];
  const host = { ...diskHost(), warn: (text: string) => warnings.push(text) };
  await (await open(t, "")).participant.recover(host);
  await (await whileRead(t, "PRAGMA journal_mode = MEMORY")).participant.recover(host);
  t.regex(warnings.join("\n"), /^A crash can corrupt shop.*$/);
});
