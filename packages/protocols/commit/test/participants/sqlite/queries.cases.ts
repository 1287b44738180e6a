import test from "ava";
import { id, open, sharedFile } from "./databases.ts";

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

test("a query gets exactly its values, or is refused", async (t) => {
  const { participant, query } = await open(t, "");
  const row = async (text, values) => Object.values((await query(1, `SELECT ${text}`, values)).rows[0]);
  t.deepEqual(await row("?, '?' /* ? */ -- ?", [1]), [1, "?"]);
  t.deepEqual(await row(":a, @b, :a AS again, ? AS last", [{ a: 1, "@b": 2 }, 3]), [1, 2, 1, 3]);
  t.deepEqual(await row("? AS a$b", [{}, null]), [null]);
  t.deepEqual(await row("typeof(?)", [new TextEncoder().encode("")]), ["blob"]);
  for (const [text, values, message] of [
    ["?, ?", [new Date(0), 7], /dates/],
    ["?, ?", [{}, 7], /objects/],
    [":a", [{ a: Number.NaN }], /NaN/],
    ["?", ["😀".slice(1)], /surrogate/],
    ["?, ?", [7], /2 placeholders, but 1 values/],
    ["?", [undefined], /undefined/],
    [":a", [{ a: undefined }], /undefined/],
    ["?2", [7], /2 placeholders/],
    [":a, $b", [{ a: 1 }], /no value for \$b/],
    ["?", "7", /an array/],
  ])
    await t.throwsAsync(row(text, values), { code: "COTERIE_OPTION", message }, text);
  await participant.abort(id(1));
});

test("named values reach SQLite on another node", async (t) => {
  const { participant } = await open(t, "");
  const wire = (value) => JSON.parse(JSON.stringify(value));
  const remote = participant.session((operation) => participant.perform(id(1), wire(operation)).then(wire));
  const values = [{ a: "x", b: Buffer.of(7), c: 2n ** 60n + 1n }, 4];
  const { rows } = await remote.query("SELECT :a || hex(:b) || (:c % 10) || ? AS joined", values);
  t.deepEqual(Object.values(rows[0]), ["x0774.0"]);
  for (const a of [new Date(0), new Date(Number.NaN)])
    await t.throwsAsync(remote.query("SELECT :a", [{ a }]), { message: /cannot store dates/ });
  await participant.abort(id(1));
});

test("rows reach another node with their bytes", async (t) => {
  const { participant } = await open(t, "");
  const wire = (value) => JSON.parse(JSON.stringify(value));
  const remote = participant.session((operation) => participant.perform(id(1), wire(operation)).then(wire));
  const { rows } = await remote.query("SELECT ? AS bytes, 1e999 AS far", [new Uint8Array([7])]);
  t.deepEqual({ ...rows[0] }, { bytes: new Uint8Array([7]), far: Number.POSITIVE_INFINITY });
});

test("a change of PRAGMA foreign_keys is refused, because SQLite would ignore it", async (t) => {
  const { query } = await open(t, "");
  for (const text of [
    "PRAGMA foreign_keys = OFF",
    "/* first */ pragma main.\"foreign_keys\"('no')",
    "PRAGMA foreign_keys=0;",
  ])
    await t.throwsAsync(query(1, text), { code: "COTERIE_OPTION", message: /connection of your own/ }, text);
  await query(1, "PRAGMA foreign_keys = ON");
  t.like((await query(1, "PRAGMA foreign_keys")).rows, [{ foreign_keys: 1 }]);
});

test("a field that the query does not use is left to the database's options", async (t) => {
  const { connect, start } = sharedFile(t);
  const operation = { text: "SELECT :a AS a", values: [{ a: 1, at: new Date(0), tags: [] }] };
  const strict = (await start("a")).participant;
  await t.throwsAsync(strict.perform(id(1), operation), { message: /Unknown named parameter/ });
  await strict.abort(id(1));
  const { participant } = await start("b", "shop", connect({ allowUnknownNamedParameters: true }));
  t.like(await participant.perform(id(2), operation), { rows: [{ a: 1 }] });
});

test("prepared transactions leave no statements for the garbage collector", async (t) => {
  const { database, participant, query, rows } = await open(
    t,
    "CREATE TABLE x (id INTEGER PRIMARY KEY AUTOINCREMENT); CREATE TABLE y (id TEXT PRIMARY KEY, n UNIQUE) WITHOUT ROWID",
  );
  const transact = async (serial: number): Promise<void> => {
    await query(serial, "INSERT INTO x VALUES (NULL)");
    await query(serial, "REPLACE INTO y VALUES ('a', ?)", [serial]);
    await t.throwsAsync(query(serial, "SELECT ?"), { code: "COTERIE_OPTION" });
    await participant.prepare(id(serial), []);
    await participant.commit(id(serial));
  };
  // The first transactions prepare the statements that are kept.
  for (const serial of [1, 2]) await transact(serial);
  const unfreed = new Set<{ readonly text: string }>();
  const prepare = database.prepare.bind(database);
  database.prepare = (text) => {
    const [statement, entry] = [prepare(text), { text }];
    unfreed.add(entry);
    return Object.assign(statement, { [Symbol.dispose]: () => unfreed.delete(entry) });
  };
  await transact(3);
  t.deepEqual([...unfreed], []);
  t.deepEqual(rows("SELECT count(*), n FROM x, y"), [[3, 3]]);
});
