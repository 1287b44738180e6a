import { join } from "node:path";
import { constants, DatabaseSync } from "node:sqlite";
import { setTimeout } from "node:timers/promises";
import { temporaryFolder, until } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { transactionId } from "../../src/core/transaction-id.ts";
import { sqlite } from "../../src/index.ts";
import { diskHost } from "../support/disk-host.ts";
import { stateOf } from "../support/virtual-time.ts";

const id = (serial: number): string => transactionId({ node: "a", log: "log", startedAt: 1_000, serial });

async function open(t: ExecutionContext, schema: string, file = ":memory:") {
  const database = new DatabaseSync(file);
  t.teardown(() => database.close());
  database.exec(schema);
  const participant = sqlite({ name: "shop", database });
  await participant.recover(diskHost());
  const query = (serial: number, text: string, values?: unknown[]) =>
    participant.session((operation) => participant.perform(id(serial), operation)).query(text, values);
  const rows = (text: string) =>
    database
      .prepare(text)
      .all()
      .map((row) => Object.values(row));
  return { database, participant, query, rows };
}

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

test("changes that SQLite's sessions do not record are rejected", async (t) => {
  const { participant, query } = await open(
    t,
    `CREATE TABLE "a ""plain"" one" (x); CREATE TABLE named (name TEXT PRIMARY KEY); INSERT INTO "a ""plain"" one" VALUES (1);`,
  );
  const wrong = [
    `INSERT INTO "a ""plain"" one" VALUES (2)`,
    `DELETE FROM "a ""plain"" one"`,
    "INSERT INTO named VALUES (NULL)",
  ];
  for (const [serial, text] of wrong.entries()) {
    await t.throwsAsync(query(serial, text), { message: /without a primary key/ });
    await participant.abort(id(serial));
  }
  await query(9, "CREATE TABLE other (x INTEGER PRIMARY KEY)");
  await t.throwsAsync(participant.prepare(id(9), []), { message: /cannot create, alter or drop tables/ });
});

test("one transaction runs at a time, and an older one takes the lock from a younger one", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (key INTEGER PRIMARY KEY)");
  await query(2, "INSERT INTO x VALUES (2)");
  await query(1, "INSERT INTO x VALUES (1)");
  await t.throwsAsync(query(2, "SELECT 1"), { code: "COMMIT_CONFLICT" });
  await participant.prepare(id(1), []);
  const waiting = query(0, "SELECT key FROM x");
  await participant.commit(id(1));
  t.deepEqual(
    (await waiting).rows.map(({ key }) => key),
    [1],
  );
  t.deepEqual(rows("SELECT key FROM x"), [[1]]);
});

const families = `CREATE TABLE parent (id INTEGER PRIMARY KEY);
  CREATE TABLE child (id INTEGER PRIMARY KEY, parent REFERENCES parent DEFERRABLE INITIALLY DEFERRED)`;

/** A database file, and a program with an unfinished read. */
async function whileRead(t: ExecutionContext, schema: string) {
  const folder = temporaryFolder(t);
  const file = join(folder, "shop.db");
  const all = await open(t, schema, file);
  const reader = new DatabaseSync(file);
  t.teardown(() => reader.close());
  const read = () => {
    const rows = reader.prepare("SELECT * FROM x").iterate();
    rows.next();
    return () => void rows.return?.();
  };
  return { ...all, read, reader };
}

test("a failed COMMIT is rolled back, and the next transaction succeeds", async (t) => {
  const { participant, query, rows } = await open(t, families);
  await query(1, "INSERT INTO child VALUES (1, 9)");
  await t.throwsAsync(participant.commitAlone!(id(1)), { message: /FOREIGN KEY/ });
  await query(2, "INSERT INTO parent VALUES (2)");
  await participant.commitAlone!(id(2));
  t.deepEqual(rows("SELECT id FROM parent"), [[2]]);
  t.deepEqual(rows("SELECT * FROM child"), []);
});

test("a reading program delays a commit, but not later transactions", async (t) => {
  const { participant, query, rows, read } = await whileRead(
    t,
    "CREATE TABLE x (id INTEGER PRIMARY KEY); INSERT INTO x VALUES (1), (2)",
  );
  let stop = read();
  await query(1, "INSERT INTO x VALUES (3)");
  await t.throwsAsync(participant.commitAlone!(id(1)), { message: /locked/ });
  await query(2, "INSERT INTO x VALUES (4)");
  await t.throwsAsync(participant.prepare(id(2), []), { message: /locked/ });
  await participant.abort(id(2));
  stop();
  await query(3, "INSERT INTO x VALUES (5)");
  t.is(await participant.prepare(id(3), []), "yes");
  stop = read();
  await t.throwsAsync(participant.commit(id(3)), { message: /locked/ });
  stop();
  await participant.commit(id(3));
  await query(4, "INSERT INTO x VALUES (6)");
  await participant.commitAlone!(id(4));
  t.deepEqual(rows("SELECT id FROM x"), [[1], [2], [5], [6]]);
});

// The simulations of other tests can block the event loop for longer than the busy timeout.
test.serial(
  "each step waits for the lock of another connection without blocking the event loop",
  async (t) => {
    const { database, participant, query, rows, read, reader } = await whileRead(
      t,
      "CREATE TABLE x (id INTEGER PRIMARY KEY); INSERT INTO x VALUES (1), (2); PRAGMA busy_timeout = 10000",
    );
    const write = () => {
      reader.exec("BEGIN EXCLUSIVE");
      return () => reader.exec("COMMIT");
    };
    // This process releases the lock, so a step that blocked would fail.
    const during = async (lock: () => () => void, step: () => Promise<unknown>) => {
      const unlock = lock();
      await Promise.all([step(), setTimeout(10).then(unlock)]);
    };
    await during(write, () => participant.recover(diskHost()));
    await during(write, () =>
      Promise.all([query(1, "INSERT INTO x VALUES (3)"), query(1, "UPDATE x SET id = 4 WHERE id = 3")]),
    );
    await during(read, () => participant.prepare(id(1), []));
    await during(write, () => participant.commit(id(1)));
    await query(2, "INSERT INTO x VALUES (5)");
    await during(read, () => participant.commitAlone!(id(2)));
    await query(3, "INSERT INTO x VALUES (6)");
    await participant.prepare(id(3), []);
    await during(write, () => participant.abort(id(3)));
    await during(write, async () => {
      const aborted = t.throwsAsync(query(4, "INSERT INTO x VALUES (7)"), { name: "ConflictError" });
      await setTimeout(1);
      await Promise.all([participant.abort(id(4)), aborted]);
    });
    t.deepEqual(rows("SELECT id FROM x"), [[1], [2], [4], [5]]);
    t.deepEqual(rows("SELECT * FROM coterie_promises"), []);
    t.like(database.prepare("PRAGMA busy_timeout").get(), { timeout: 10_000 });
  },
);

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

test("changes that cannot be applied again are not prepared", async (t) => {
  const { participant, query, rows } = await open(
    t,
    "CREATE TABLE x (id INTEGER PRIMARY KEY); CREATE VIRTUAL TABLE words USING fts5(word)",
  );
  await query(1, "INSERT INTO words VALUES ('apple')");
  await t.throwsAsync(participant.prepare(id(1), []), { message: /cannot apply them again/ });
  await participant.abort(id(1));
  await query(2, "INSERT INTO words VALUES ('pear')");
  await participant.commitAlone!(id(2));
  await query(3, "INSERT INTO x VALUES (1)");
  t.is(await participant.prepare(id(3), []), "yes");
  await participant.commit(id(3));
  t.deepEqual(rows("SELECT word, id FROM words, x"), [["pear", 1]]);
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

test("a prepared transaction on disk can be committed even if it violates a foreign key", async (t) => {
  const { database, participant, query, rows } = await open(t, families);
  database.exec("BEGIN");
  const changes = database.createSession();
  database.exec("INSERT INTO child VALUES (1, 9)");
  const changeset = changes.changeset();
  changes.close();
  database.exec("ROLLBACK");
  database.prepare("INSERT INTO coterie_promises VALUES ('shop', ?, ?, '[]')").run(id(1), changeset);
  t.deepEqual(await participant.recover(diskHost()), [{ transaction: id(1), participants: [] }]);
  const next = query(2, "SELECT id FROM child");
  await participant.commit(id(1));
  t.is((await next).rowCount, 1);
  t.deepEqual(rows("SELECT * FROM child"), [[1, 9]]);
});

test("nothing is committed after a query that has ended SQLite's transaction", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await query(1, "INSERT INTO x VALUES (1)");
  await t.throwsAsync(query(1, "INSERT OR ROLLBACK INTO x VALUES (1)"), { message: /UNIQUE/ });
  await t.throwsAsync(query(1, "INSERT INTO x VALUES (2)"), { message: /was rolled back/ });
  await t.throwsAsync(participant.prepare(id(1), []), { message: /was rolled back/ });
  await participant.abort(id(1));
  for (const text of ["COMMIT", " ; -- so\n/* it */ end", "ROLLBACK TRANSACTION"])
    await t.throwsAsync(query(2, text), { code: "COTERIE_OPTION", message: /must not end/ }, text);
  for (const text of ["SAVEPOINT a", "INSERT INTO x VALUES (3)", "ROLLBACK TO a", "INSERT INTO x VALUES (4)"])
    await query(2, text);
  await participant.commitAlone!(id(2));
  t.deepEqual(rows("SELECT id FROM x"), [[4]]);
});

test("a transaction that is aborted as it gets the lock releases the database", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await query(1, "INSERT INTO x VALUES (1)");
  const late = t.throwsAsync(query(2, "INSERT INTO x VALUES (2)"), { code: "COMMIT_CONFLICT" });
  await Promise.all([participant.commitAlone!(id(1)), participant.abort(id(2)), late]);
  await query(3, "INSERT INTO x VALUES (3)");
  await participant.commitAlone!(id(3));
  t.deepEqual(rows("SELECT id FROM x"), [[1], [3]]);
});

test("a query with several statements is rejected, as SQLite would run only the first", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await t.throwsAsync(query(1, "INSERT INTO x VALUES (1); INSERT INTO x VALUES (2)"), {
    code: "COTERIE_OPTION",
    message: /one statement/,
  });
  await participant.abort(id(1));
  await query(2, "/* ü */ INSERT INTO x VALUES (3); -- the third\n ; /* and last */");
  await participant.commitAlone!(id(2));
  t.deepEqual(rows("SELECT id FROM x"), [[3]]);
});

test("rowCount refers to the query itself", async (t) => {
  const { query } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY); INSERT INTO x VALUES (1), (2)");
  const counts: unknown[] = [];
  for (const text of [
    "UPDATE x SET id = id + 10",
    "SELECT * FROM x WHERE id = 1",
    "SELECT * FROM x",
    "DELETE FROM x WHERE id = 1",
    "DELETE FROM x RETURNING id",
  ])
    counts.push((await query(1, text)).rowCount);
  t.deepEqual(counts, [2, 0, 2, 0, 2]);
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

test("changes of an attached database are rejected, as they would be lost", async (t) => {
  const { participant, query, rows } = await open(
    t,
    `ATTACH ':memory:' AS "the archive"; CREATE TABLE "the archive".x (id INTEGER PRIMARY KEY)`,
  );
  await query(1, "INSERT INTO x VALUES (1)");
  await t.throwsAsync(participant.prepare(id(1), []), { message: /cannot change attached databases/ });
  await participant.abort(id(1));
  await query(2, "INSERT INTO x VALUES (2)");
  await participant.commitAlone!(id(2));
  t.deepEqual(rows("SELECT id FROM x"), [[2]]);
});

test("prepared changes overwrite those of the program", async (t) => {
  const { participant, query, rows } = await open(
    t,
    "CREATE TABLE x (id INTEGER PRIMARY KEY, n); INSERT INTO x VALUES (1, 0), (2, 0), (3, 0)",
  );
  await query(1, "UPDATE x SET n = 1 WHERE id < 3");
  await query(1, "INSERT INTO x VALUES (4, 1)");
  await participant.prepare(id(1), []);
  rows("UPDATE x SET n = 5");
  rows("DELETE FROM x WHERE id = 2");
  rows("INSERT INTO x VALUES (4, 5)");
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT * FROM x"), [
    [1, 1],
    [3, 5],
    [4, 1],
  ]);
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

test("a new user_version is rejected, as it would be lost", async (t) => {
  const { participant, query } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await query(1, "PRAGMA user_version = 2");
  await t.throwsAsync(participant.prepare(id(1), []), { message: /user_version/ });
});

test("a database file with its journal in memory causes a warning", async (t) => {
  const warnings: string[] = [];
  const host = { ...diskHost(), warn: (text: string) => warnings.push(text) };
  await (await open(t, "")).participant.recover(host);
  await (await whileRead(t, "PRAGMA journal_mode = MEMORY")).participant.recover(host);
  t.regex(warnings.join("\n"), /^A crash can corrupt shop.*$/);
});

test("after a restart, a participant has its own prepared transaction, with its lock and the other participants", async (t) => {
  const { database, participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  const others = [{ node: "b", name: "stock" }];
  await query(2, "INSERT INTO x VALUES (2)");
  await participant.prepare(id(2), others);
  const [after, neighbour] = ["shop", "other"].map((name) => sqlite({ name, database }));
  t.deepEqual(
    [await after!.recover(diskHost()), await neighbour!.recover(diskHost())],
    [[{ transaction: id(2), participants: others }], []],
  );
  await neighbour!.commit(id(2));
  const older = after!.perform(id(1), { text: "SELECT id FROM x" });
  t.deepEqual([await stateOf(older), rows("SELECT id FROM x")], ["waits", []]);
  await after!.commit(id(2));
  t.like(await older, { rowCount: 1 });
});

test("rows without a whole primary key are rejected, also in tables that were added before or during a transaction", async (t) => {
  const { database, participant, query } = await open(t, "CREATE TABLE pair (a, b, PRIMARY KEY (a, b))");
  await query(1, "INSERT INTO pair VALUES (1, 1)");
  await participant.prepare(id(1), []);
  database.exec("CREATE TABLE during (x); INSERT INTO during VALUES (1)");
  await participant.commit(id(1));
  const wrong = [
    "UPDATE during SET x = 2",
    "INSERT INTO pair VALUES (2, NULL)",
    "UPDATE pair SET a = NULL",
    "INSERT INTO later VALUES (1)",
  ];
  for (const [i, text] of wrong.entries()) {
    if (text.includes("later")) database.exec("CREATE TABLE later (x)");
    await t.throwsAsync(query(2 + i, text), { message: /without a primary key/ }, text);
    await participant.abort(id(2 + i));
  }
});

test("a transaction that loses its lock while it waits for another connection is not prepared or committed", async (t) => {
  const { database, participant, query, rows, read, reader } = await whileRead(
    t,
    "CREATE TABLE x (id INTEGER PRIMARY KEY); INSERT INTO x VALUES (1), (2); PRAGMA busy_timeout = 10000",
  );
  await query(9, "INSERT INTO x VALUES (9)");
  const stop = read();
  const committing = t.throwsAsync(participant.commitAlone!(id(9)), { name: "ConflictError" });
  await query(8, "INSERT INTO x VALUES (8)");
  stop();
  await committing;
  // The other connection writes as soon as the recorded transaction is rolled back.
  const { exec } = DatabaseSync.prototype;
  database.exec = (sql) => {
    exec.call(database, sql);
    if (sql !== "ROLLBACK") return;
    database.exec = exec;
    reader.exec("BEGIN IMMEDIATE");
  };
  const preparing = t.throwsAsync(participant.prepare(id(8), []));
  const oldest = query(7, "INSERT INTO x VALUES (7)");
  reader.exec("COMMIT");
  await Promise.all([preparing, oldest.then(() => participant.commitAlone!(id(7)))]);
  t.deepEqual([rows("SELECT id FROM x"), rows("SELECT id FROM coterie_promises")], [[[1], [2], [7]], []]);
});

test("a transaction whose begin has failed begins with its next query", async (t) => {
  const { participant, query, rows, reader } = await whileRead(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  reader.exec("BEGIN IMMEDIATE");
  await t.throwsAsync(query(1, "SELECT 1"), { message: /locked/ });
  reader.exec("COMMIT");
  await query(1, "INSERT INTO x VALUES (1)");
  await participant.commitAlone!(id(1));
  t.deepEqual(rows("SELECT id FROM x"), [[1]]);
});

test("a commit whose row breaks a constraint changes nothing, and succeeds once the program has made room", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY, n UNIQUE)");
  await query(1, "INSERT INTO x VALUES (1, 1), (2, 2)");
  await participant.prepare(id(1), []);
  rows("INSERT INTO x VALUES (3, 2)");
  await t.throwsAsync(participant.commit(id(1)), { message: /breaks a constraint/ });
  t.deepEqual(rows("DELETE FROM x RETURNING id"), [[3]]);
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT id FROM x ORDER BY id"), [[1], [2]]);
});

test("a trigger runs once if a virtual table's name is only part of a word in it", async (t) => {
  const { participant, query, rows } = await open(
    t,
    `CREATE TABLE x (id INTEGER PRIMARY KEY);
     CREATE VIRTUAL TABLE search USING fts5(word);
     CREATE TABLE search_log (id PRIMARY KEY);
     CREATE TRIGGER research AFTER INSERT ON x BEGIN INSERT INTO search_log VALUES (random()); END`,
  );
  await query(1, "INSERT INTO x VALUES (1)");
  await participant.prepare(id(1), []);
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT count(*) FROM search_log"), [[1]]);
});

test("changes that a table's ON CONFLICT clause would lose on commit are not prepared", async (t) => {
  for (const action of ["IGNORE", "REPLACE"]) {
    const { participant, query, rows } = await open(
      t,
      `CREATE TABLE x (id INTEGER PRIMARY KEY, place UNIQUE ON CONFLICT ${action});
       CREATE TABLE audit (id PRIMARY KEY);
       CREATE TRIGGER noted AFTER INSERT ON x BEGIN INSERT INTO audit VALUES (random()); END;
       INSERT INTO x VALUES (1, 1), (2, 2), (3, 3)`,
    );
    for (const row of [3, 2, 1]) await query(1, "UPDATE x SET place = place + 1 WHERE id = ?", [row]);
    await t.throwsAsync(participant.prepare(id(1), []), { message: /ON CONFLICT/ });
    await participant.abort(id(1));
    await query(2, "INSERT INTO x VALUES (260, 3), (4, 4), (516, 5)");
    const expected = rows("SELECT * FROM x");
    await participant.prepare(id(2), []);
    await participant.commit(id(2));
    t.deepEqual(rows("SELECT * FROM x"), expected);
  }
});

test("an ON CONFLICT clause does not affect the changes of other tables", async (t) => {
  const { participant, query, rows } = await open(
    t,
    `CREATE TABLE tag (id INTEGER PRIMARY KEY, word UNIQUE ON CONFLICT IGNORE);
     CREATE TABLE x (at REAL PRIMARY KEY, level)`,
  );
  await query(1, "INSERT INTO x VALUES (2, 5)");
  await query(1, "UPDATE x SET level = 6");
  await query(1, "INSERT INTO tag VALUES (1, 'new')");
  await participant.prepare(id(1), []);
  await participant.commit(id(1));
  t.deepEqual(rows("SELECT * FROM x"), [[2, 6]]);
});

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

/** Opens participants with connections of their own to one file, as processes do. Their clock skips each pause. */
function sharedFile(
  t: ExecutionContext,
  schema = "CREATE TABLE x (id INTEGER PRIMARY KEY, n); INSERT INTO x VALUES (1, 0)",
) {
  const file = `file:/${crypto.randomUUID()}?vfs=memdb`;
  const connect = (options = {}) => {
    const database = new DatabaseSync(file, options);
    t.teardown(() => database.close());
    return database;
  };
  const admin = connect();
  admin.exec(schema);
  const warnings: string[] = [];
  const start = async (node: string, name = "shop", database = connect()) => {
    let now = 0;
    const wake = (at: number, act: () => void) => {
      const timer = setImmediate(() => {
        now = at + 100;
        act();
      });
      return () => clearImmediate(timer);
    };
    const clock = { now: () => now, wall: Date.now, wake };
    const participant = sqlite({ name, database });
    const found = await participant.recover({ id: node, clock, warn: (text) => warnings.push(text) });
    const query = (serial: number, text = "UPDATE x SET n = n + 1") =>
      participant.perform(id(serial), { text });
    return { database, participant, query, found: found.map(({ transaction }) => transaction) };
  };
  const rows = (text = "SELECT n FROM x") => admin.prepare(text).all().flatMap(Object.values);
  return { admin, connect, start, rows, warnings };
}

test("a prepared transaction locks the file for other processes, whose error names it", async (t) => {
  for (const name of ["shop", "other"]) {
    const { start, rows } = sharedFile(t);
    const a = await start("a");
    await a.query(1);
    await a.participant.prepare(id(1), []);
    const b = await start("b", name);
    t.deepEqual(b.found, []);
    const message = new RegExp(`${id(1)}.*start node a .* participant shop`);
    await t.throwsAsync(b.query(2, "SELECT n FROM x"), { code: "COMMIT_CONFLICT", message });
    await b.participant.abort(id(2));
    const c = await start("c", name);
    const waiting = c.query(3);
    await new Promise(setImmediate);
    await a.participant.commit(id(1));
    await waiting;
    await c.participant.commitAlone!(id(3));
    t.deepEqual(rows(), [2]);
  }
});

/** Calls `act` once, just before the connection executes this statement for the given time. */
function before(database: DatabaseSync, statement: string, act: () => void, time = 1): void {
  const exec = database.exec.bind(database);
  database.exec = (sql) => {
    if (sql === statement && --time === 0) act();
    exec(sql);
  };
}

test("a write between a transaction's work and its vote is a conflict", async (t) => {
  for (const time of [1, 2])
    for (const write of ["UPDATE x SET n = 5", "ALTER TABLE x RENAME TO y", "BEGIN IMMEDIATE"]) {
      const { admin, start, rows } = sharedFile(t);
      const { database, participant, query } = await start("a");
      await query(1);
      before(database, "BEGIN IMMEDIATE", () => admin.exec(write), time);
      await t.throwsAsync(participant.prepare(id(1), []), { code: "COMMIT_CONFLICT" }, write);
      t.deepEqual(rows("SELECT id FROM coterie_promises"), []);
    }
});

test("a vote of 1.1.0 locks the file only until some process has finished it, and is applied once", async (t) => {
  const { admin, start, rows } = sharedFile(t);
  const a = await start("a");
  await a.query(1);
  await a.participant.prepare(id(1), [{ node: "c", name: "shop" }]);
  admin.exec("DELETE FROM coterie_last_vote");
  const [b, c] = [await start("b"), await start("c")];
  t.deepEqual([b.found, c.found], [[id(1)], []]);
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

test("a vote belongs to the node that has stored it, and not to its coordinator", async (t) => {
  const { start } = sharedFile(t);
  const { participant, query } = await start("b");
  await query(1);
  await participant.prepare(id(1), []);
  t.deepEqual([(await start("a")).found, (await start("b")).found], [[], [id(1)]]);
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

test("a commit is rejected until its tables fit again, and other migrations do no harm", async (t) => {
  const columns = "id INTEGER PRIMARY KEY, n INTEGER, fax TEXT";
  const rebuild = (to: string) =>
    `CREATE TABLE y (${to}); INSERT INTO y (id, n) SELECT id, n FROM x; DROP TABLE x; ALTER TABLE y RENAME TO x`;
  const migrations = {
    "ALTER TABLE x DROP fax": "always",
    "ALTER TABLE x RENAME TO old": "always",
    [rebuild("id INTEGER, n INTEGER, fax TEXT, PRIMARY KEY (id, n)")]: "always",
    [rebuild("id INTEGER, n INTEGER, fax TEXT, shop, PRIMARY KEY (id, shop)")]: "always",
    [rebuild("id INTEGER PRIMARY KEY, n INTEGER CHECK (n < 1), fax TEXT")]: "always",
    [rebuild("id INTEGER PRIMARY KEY, fax TEXT, n INTEGER")]: "with columns",
    [rebuild("id INTEGER PRIMARY KEY, n TEXT, fax TEXT")]: "with columns",
    "ALTER TABLE x DROP fax; ALTER TABLE x ADD email TEXT": "with columns",
    [rebuild("id INTEGER PRIMARY KEY, n INTEGER UNIQUE ON CONFLICT IGNORE, fax TEXT")]: "with columns",
    [`${rebuild("id INTEGER PRIMARY KEY, n INT, fax TEXT")}; UPDATE x SET n = 100`]: "with columns",
    [`${rebuild(`${columns}, currency`)}; UPDATE x SET n = 100`]: "with columns",
    [rebuild("id INTEGER PRIMARY KEY, N BIGINT, fax VARCHAR(9)")]: "never",
    "ALTER TABLE x ADD email TEXT; DROP TABLE untouched": "never",
  };
  for (const [migration, harms] of Object.entries(migrations))
    for (const hasColumns of harms === "with columns" ? [true] : [true, false]) {
      const { admin, start, rows } = sharedFile(
        t,
        `CREATE TABLE x (${columns}); INSERT INTO x VALUES (1, 0, NULL); CREATE TABLE untouched (id PRIMARY KEY);
         CREATE TABLE "größe" (a, b, c, twice AS (2 * a), PRIMARY KEY (b, a))`,
      );
      const first = await start("a");
      await first.query(1, `INSERT INTO "größe" VALUES (1.5, '${"T".repeat(200)}', x'5400'), (2, '', NULL)`);
      await first.query(1);
      await first.participant.prepare(id(1), []);
      admin.exec(hasColumns ? migration : `${migration}; DROP TABLE coterie_last_vote`);
      const { participant } = hasColumns && harms === "always" ? first : await start("a");
      if (harms !== "never") {
        await t.throwsAsync(participant.commit(id(1)), { message: /(table|or) x\b/ }, migration);
        t.deepEqual(rows(`SELECT id FROM coterie_promises UNION ALL SELECT a FROM "größe"`), [id(1)]);
        admin.exec(migration.endsWith("old") ? "ALTER TABLE old RENAME TO x" : rebuild(columns));
        admin.exec("UPDATE x SET n = 0");
      }
      await participant.commit(id(1));
      t.deepEqual(rows(`SELECT n FROM x UNION ALL SELECT count(*) FROM "größe"`), [1, 2], migration);
    }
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

test("a participant that may not create further tables still prepares, with a warning", async (t) => {
  const { connect, start, rows, warnings } = sharedFile(t);
  const database = connect();
  database.setAuthorizer((_, table) =>
    table === "coterie_last_vote" ? constants.SQLITE_DENY : constants.SQLITE_OK,
  );
  const { participant, query } = await start("a", "shop", database);
  await query(1);
  await participant.prepare(id(1), []);
  await participant.commit(id(1));
  t.deepEqual(rows(), [1]);
  t.regex(warnings.join(), /authorizer/);
});
