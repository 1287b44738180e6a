// What the participants read from a query's text, and how its values travel.
import test from "ava";
import { asPgPool, asPrismaAdapter, mysqlSession, postgres, postgresSession } from "../../src/index.ts";
import { awaitEarlierCommits } from "../../src/participants/earlier-commits.ts";
import { TableEngines } from "../../src/participants/mysql/table-engines.ts";
import { copyValues, resultFor } from "../../src/participants/portable-query.ts";
import { statementsOf } from "../../src/participants/postgres/setting-changes.ts";
import { checkStatements } from "../../src/participants/postgres/statements.ts";
import { checkQuery, isBlank } from "../../src/participants/query.ts";
import { accessOf } from "../../src/participants/statement-access.ts";
import { FakePostgres } from "../support/fake-servers.ts";

const localNames = (text: string, values?: unknown[]) =>
  statementsOf(text, values).flatMap(({ changes }) =>
    changes.flatMap((one) => (one.isLocal ? one.name : [])),
  );

test("a local setting is noticed in each spelling", (t) => {
  t.deepEqual(localNames("SELECT set_config($1, $2, $3)", ["App.Tenant", "x", "t"]), ["app.tenant"]);
  t.deepEqual(localNames("SELECT set_config('a.b', set_config('a.c', 'x', true), true)"), ["a.b", "a.c"]);
  for (const [name, text] of [
    ["app.tenant", '/* a /* b */ c */ set -- d\n local "App"."Tenant" to secret'],
    ["app.tenant", "SELECT ';'; SET LOCAL \"app.tenant\"='secret';"],
    ["app.tenant", "SELECT pg_catalog.\"set_config\" ('app.tenant'::text, concat('secret', ')'), TRUE)"],
    ["app.tenant", "SELECT set_config('a.b', 'c', false), SET_CONFIG($$app.tenant$$, E'secret\\'', 1 = 1)"],
    ["app.tenant", "WITH one AS (SELECT set_config('app.tenant', 'secret', true)) SELECT * FROM one"],
    ["app.tenant", "DO $$ BEGIN PERFORM set_config('app.tenant', 'x', true); END $$"],
    ["role", "DO $$ BEGIN EXECUTE format('SET LOCAL ROLE %I', 'a'); END $$"],
    ["session_authorization", "SET LOCAL SESSION AUTHORIZATION secret"],
    ["timezone", "SET LOCAL TIME ZONE 'secret'"],
    ["(key)", "SELECT set_config(key, value, true) FROM json_each_text('{}')"],
  ])
    t.deepEqual(localNames(text), [name], text);
  for (const text of [
    "SET TRANSACTION READ ONLY; UPDATE note\nSET local = 1",
    "SELECT '; SET LOCAL a.b = 1', $x$set_config('a.b', '1', true)$x$ -- ; SET LOCAL a.b = 1",
    "SELECT 1 /* /* */ ; SET LOCAL a.b = 1 */, my_set_config('a.b', '1', true)",
  ])
    t.deepEqual(localNames(text), [], text);
});

test("a statement reads plainly unless it writes or locks all that it reads", (t) => {
  for (const dialect of ["postgres", "mysql"] as const) {
    for (const text of [
      "SELECT * FROM a",
      "(SELECT * FROM a) -- FOR UPDATE",
      "SELECT 'FOR UPDATE' FROM a",
      "SELECT * FROM a FOR KEY SHARE",
      "SELECT * FROM a, b FOR UPDATE OF a",
      "SELECT * FROM a WHERE id IN (SELECT id FROM b) FOR UPDATE",
      "SELECT * FROM a WHERE id IN (SELECT id FROM b FOR UPDATE)",
      "SELECT * FROM a UNION SELECT * FROM b FOR UPDATE",
      "SELECT * FROM a; SELECT * FROM b FOR UPDATE",
      "SELECT balance(7)",
      "SELECT shop.length(7)",
      "SELECT * FROM generate_series(1, (SELECT max(n) FROM a))",
      "SELECT * FROM balances(7) FOR UPDATE",
      "WITH a AS (SELECT * FROM a) UPDATE b SET n = 1 FROM a",
      "INSERT INTO a SELECT * FROM b",
      "UPDATE a SET n = (SELECT max(n) FROM b)",
      "UPDATE a SET n = b.n FROM b",
      "UPDATE a JOIN b USING (id) SET a.n = b.n",
      "DELETE FROM a USING b",
      "TABLE a",
      "SELECT * FROM (a)",
      "SELECT * FROM (((SELECT 1) AS one, a))",
      "CALL report()",
    ])
      t.true(accessOf(text, dialect).readsPlainly, text);
    for (const text of [
      "INSERT INTO a (n, note) VALUES (f(1), 'select from b')",
      "INSERT INTO a SELECT * FROM unnest($1)",
      "UPDATE a SET n = extract(epoch FROM now()) WHERE n IS DISTINCT FROM 1",
      "/* why */ DELETE FROM a WHERE id IN (SELECT id FROM a LIMIT 1 FOR UPDATE SKIP LOCKED)",
      "WITH one AS (SELECT id FROM a FOR UPDATE) UPDATE a SET n = 1 FROM one",
      "SELECT f(n), m FROM a JOIN b USING (id) ORDER BY n, m FOR NO KEY UPDATE",
      "SELECT * FROM a ORDER BY n, m FOR SHARE OF a",
      "SELECT * FROM a LOCK IN SHARE MODE",
      "SELECT * FROM ((SELECT n, m FROM a FOR UPDATE)) AS one",
      "SELECT pg_advisory_xact_lock(hashtext('a'))",
      "SELECT gen_random_uuid(), uuid(), pg_catalog.md5('a'), CAST(1 AS decimal(5, 2))",
      "INSERT INTO a SELECT n FROM generate_series(1, 3) AS series (n)",
      "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; LOCK TABLE a",
    ])
      t.false(accessOf(text, dialect).readsPlainly, text);
  }
  t.true(accessOf("SELECT 'a\\' FOR UPDATE' FROM `a` # FOR UPDATE", "mysql").readsPlainly);
});

test("a comment ends where its database ends it", (t) => {
  for (const comment of ["-- a\r\n", "-- a\u2028b\n"]) {
    t.throws(() => checkQuery({ text: `${comment}COMMIT` }), { name: "OptionError" });
    t.true(isBlank(comment));
    t.deepEqual(localNames(`${comment}SET a.b = 1; ${comment}SET LOCAL a.c = 1`), ["a.c"]);
  }
  for (const text of ["-- a\rCOMMIT", "/* a /* b */ c */ COMMIT", "SELECT 1; -- a\u2028b\nEND"])
    t.throws(() => checkStatements(text), { name: "OptionError" }, text);
  t.true(accessOf("SELECT * FROM a -- b\u2028FOR UPDATE", "postgres").readsPlainly);
  t.true(accessOf("SELECT * FROM a -- b\rFOR UPDATE", "mysql").readsPlainly);
});

const wire = (value) => JSON.parse(JSON.stringify(value));
const bytes = Buffer.from("c0ffee", "hex");
const user = () =>
  Object.defineProperty({ name: "ann", password: "x" }, "toJSON", {
    value() {
      return { name: this.name };
    },
  });

function sendWith(session, values) {
  const echo = session(async (sent) => {
    const operation = wire(sent);
    return wire(resultFor(operation, { rows: [checkQuery(operation).values] }));
  });
  return echo.query("?", values).then(({ rows }) => rows[0]);
}

test("values and rows reach another node unchanged, or are refused", async (t) => {
  for (const session of [postgresSession, mysqlSession]) {
    for (const values of [[bytes, 1n], [[new Date(0)]], [Number.NaN, -1 / 0, undefined]])
      t.deepEqual(await sendWith(session, values), values);
    for (const value of [new URL("a:b"), new Set([1])])
      await t.throwsAsync(sendWith(session, [value]), { message: /Convert it/ });
  }
});

test("an object reaches a remote PostgreSQL as the text that pg would send", async (t) => {
  const send = (values) => sendWith(postgresSession, values);
  t.deepEqual(await send([new Float32Array(2).subarray(1)]), [new Uint8Array(4)]);
  t.deepEqual(await send([{ by: user() }, { toPostgres: () => "1" }]), ['{"by":{"name":"ann"}}', "1"]);
  const flat = { a: 1, b: "\ud83d", c: bytes, d: undefined, e: Number.NaN, ["__proto__"]: null };
  t.is(JSON.stringify(await send([flat])), JSON.stringify([flat]));
  t.deepEqual(await send([{ toPostgres: (prepare) => prepare({ a: 1 }) }]), ['{"a":1}']);
  await t.throwsAsync(send([{ toPostgres: (prepare) => prepare(new Date(0)) }]), { message: /Convert it/ });
});

test("an object reaches a remote MySQL as its fields, unless it has a conversion", async (t) => {
  class Row {
    at = new Date(0);
  }
  class Id {
    toString() {
      return "7";
    }
  }
  t.deepEqual(await sendWith(mysqlSession, { bytes, row: new Row() }), { bytes, row: { at: new Date(0) } });
  for (const value of [{ toSqlString: () => "1" }, new Id()])
    for (const values of [[value], [{ value, bytes }]])
      await t.throwsAsync(sendWith(mysqlSession, values), { message: /Convert it/ });
});

test("the copy of a value keeps its hidden toJSON", (t) => {
  t.is(JSON.stringify(copyValues([user()])), '[{"name":"ann"}]');
});

test("a query keeps the values of its call", async (t) => {
  const sent = [];
  const session = postgresSession(async (operation) => void sent.push(operation.driverQuery ?? operation));
  const create = () => [[1], { a: new Date(0) }, Buffer.of(1)];
  for (const sender of [session, asPgPool(session)]) {
    const values = create();
    const done = sender.query("?", values);
    values[0][0]++;
    values[1].a.setTime(1);
    values.pop().fill(2);
    await done;
    t.deepEqual(sent.pop().values, create());
  }
});

test("the question that Prisma 8 asks last fails with the version to install", (t) => {
  const session = postgres({ name: "west", pool: new FakePostgres().pool }).session(async () => {});
  for (const given of [asPgPool(session), asPrismaAdapter(session)]) {
    t.false("escapeIdentifier" in given);
    t.false("totalCount" in given);
    t.throws(() => "escapeIdentifier" in given, { name: "OptionError", message: /npm install prisma@7/ });
  }
});

test("asPrismaAdapter refuses the options of Prisma's own adapter", (t) => {
  const session = postgresSession(async () => {});
  t.throws(() => asPrismaAdapter(session, { schema: "shop" }), { name: "OptionError", message: /@@schema/ });
  t.notThrows(() => [session].map(asPrismaAdapter));
});

test("a long wait of a plain read names the transaction, and ignores later ones", async (t) => {
  const [warnings, claim] = [[], {}];
  let looks = 0;
  const list = async () =>
    (++looks < 100 ? ["early"] : ["late"]).map((name) => ({ name, transaction: name }));
  await awaitEarlierCommits({ pause() {} }, { warn: (text) => warnings.push(text) }, claim, list);
  t.is(looks, 100);
  t.regex(warnings.join("\n"), /^.*transaction early.*FOR UPDATE.*$/);
});

test("MySQL's search reloads only the pool's database, whichever others were written", async (t) => {
  const asked = [];
  const ask = async (sql) => (asked.push(sql) && sql.includes("schemata") ? [["own"], ["tenant"]] : []);
  const engines = new TableEngines("shop", []);
  await engines.refresh(ask, "own");
  const first = asked.splice(0);
  await engines.check(ask, ask, {
    text: "INSERT INTO tenant.x VALUES (1)",
    names: [["tenant", "x"]],
    current: "own",
  });
  t.not(asked.splice(0).length, 0);
  await engines.refresh(ask, "own");
  t.deepEqual(asked, first);
});
