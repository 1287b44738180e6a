// What a transaction sees of earlier transactions, and of its own inner ones.
import { setTimeout as sleep } from "node:timers/promises";
import { createHost } from "@coterie/host";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { asPgPool, asPrismaAdapter, createCoordinator, postgres } from "../../../src/index.ts";
import { diskHost } from "../../support/disk-host.ts";
import { id } from "../../support/virtual-time.ts";

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);
const [read, add] = ["SELECT n FROM tally", "UPDATE tally SET n = n + 1"];

async function open(t, index = 0) {
  t.timeout(300_000);
  const server = (await sharedServers())[index];
  const [admin, pool, sent] = [server.pool(2), server.pool(4), []];
  t.teardown(() => admin.query("DROP TABLE tally"));
  await admin.query(
    "CREATE TABLE tally (n int UNIQUE DEFERRABLE INITIALLY DEFERRED); INSERT INTO tally VALUES (0)",
  );
  pool.on("connect", (client) => {
    const query = client.query.bind(client);
    client.query = (text, values) => sent.push(text) && query(text, values);
  });
  const create = () => postgres({ name: `tally${index}`, pool });
  const participant = create();
  await participant.recover({ ...diskHost(), warn() {} });
  const on = (serial, spans = true) =>
    participant.session((operation) => participant.perform(id(serial), operation, () => spans));
  const looks = () => sent.filter((text) => String(text).includes("AS gids")).length;
  return { admin, pool, create, participant, on, looks };
}

onPostgres("a plain read waits for an earlier prepared transaction, at each isolation level", async (t) => {
  const { participant, on, looks } = await open(t);
  for (const [n, level] of ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"].entries()) {
    await on(1).query(add);
    await participant.prepare(id(1), []);
    await on(2).query(`SET TRANSACTION ISOLATION LEVEL ${level}`);
    await on(2).query("SELECT set_config('app.tenant', $1, true)", ["ann"]);
    const before = looks();
    const waiting = on(2).query(
      "SELECT n, current_setting('app.tenant') AS tenant, upper(current_setting('transaction_isolation')) AS level FROM tally",
    );
    await until(() => looks() > before + 1);
    await participant.commit(id(1));
    t.deepEqual((await waiting).rows, [{ n: n + 1, tenant: "ann", level }]);
    await participant.abort(id(2));
  }
});

onPostgres("only reads across databases ask, and only Coterie's transactions delay them", async (t) => {
  const { admin, participant, on, looks } = await open(t);
  await admin.query("BEGIN; PREPARE TRANSACTION 'foreign'");
  await on(1, false).query(read);
  for (const text of [`${read} FOR UPDATE`, add]) await on(1, false).query(text);
  t.is(looks(), 0);
  await on(1).query(read);
  t.is(looks(), 1);
  await participant.prepare(id(1), []);
  const ended = t.throwsAsync(on(2).query(read), { message: /has ended/ });
  await until(() => looks() > 2);
  await participant.abort(id(2));
  await ended;
  await participant.abort(id(1));
  await admin.query("ROLLBACK PREPARED 'foreign'");
});

onPostgres("a transaction without changes keeps its locks until the decision", async (t) => {
  const { admin, participant, on } = await open(t);
  const isLocked = async () =>
    (
      await admin.query(
        "SELECT FROM pg_locks WHERE mode = 'ExclusiveLock' AND locktype IN ('advisory', 'relation')",
      )
    ).rowCount > 0;
  for (const text of ["SELECT pg_advisory_xact_lock(7)", "LOCK tally IN EXCLUSIVE MODE"]) {
    await on(1).query(text);
    t.deepEqual([await participant.prepare(id(1), []), await isLocked()], ["yes", true]);
    // The lock must outlast its connection.
    t.is((await admin.query("SELECT FROM pg_prepared_xacts")).rowCount, 1);
    await participant.commit(id(1));
    t.false(await isLocked());
  }
  await on(2).query(read);
  t.is(await participant.prepare(id(2), []), "read-only");
});

onPostgres("a reader gives way if the transaction that it awaits needs its lock to vote", async (t) => {
  const databases = [await open(t), await open(t, 1)];
  const [west, east] = databases.map(({ create }) => create());
  await using host = await createHost({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    directory: temporaryFolder(t),
  });
  await using coordinator = await createCoordinator(host, { participants: [west, east], timeoutMs: 30_000 });
  const hasLock = Promise.withResolvers<void>();
  const reader = coordinator.transaction(
    async (tx) => {
      await tx.on(east).query("INSERT INTO tally VALUES (7)");
      hasLock.resolve();
      while ((await databases[0].admin.query("SELECT FROM pg_prepared_xacts")).rowCount === 0) await sleep(5);
      await tx.on(west).query(read);
    },
    { attemptsMax: 1 },
  );
  await hasLock.promise;
  const writer = coordinator.transaction(async (tx) => {
    await tx.on(west).query(add);
    await tx.on(east).query("INSERT INTO tally VALUES (7)");
  });
  t.like(await reader, { status: "aborted", reason: "conflict" });
  t.like(await writer, { status: "committed" });
});

// Calls the adapter as Prisma does. prisma.trial.ts has the real client.
onPostgres("only a $transaction's own statements see its local settings and roles", async (t) => {
  const { admin, participant, on } = await open(t);
  await admin.query("CREATE ROLE weak; CREATE ROLE other");
  const begin = async () => (await asPrismaAdapter(on(1)).connect()).startTransaction();
  const sql =
    "SELECT concat_ws(' ', session_user, current_user, current_setting('app.a'), current_setting('app.b', true), current_setting('timezone'))";
  const seenBy = async (inner) => (await inner.queryRaw({ sql })).rows[0][0].replace("  ", " ");
  await on(1).query("SET LOCAL app.a = 'outer'; SET LOCAL ROLE weak");
  const before = await seenBy(await begin());
  for (const change of [
    "SET LOCAL app.a = 'inner'; SET LOCAL TIME ZONE 'Asia/Tokyo'",
    "SELECT set_config('app.b', 'on', true)",
    "DO $$ BEGIN SET LOCAL app.b = 'on'; END $$",
    "SET LOCAL ROLE NONE; SET LOCAL log_min_messages = error",
    "SET LOCAL ROLE other; RESET ROLE",
    "SET LOCAL SESSION AUTHORIZATION other",
  ]) {
    const inner = await begin();
    await inner.executeRaw({ sql: change });
    const own = await seenBy(inner);
    t.not(own, before, change);
    t.deepEqual([await seenBy(await begin()), await seenBy(inner)], [before, own], change);
    await inner.commit();
    t.is((await on(1).query(sql)).rows[0].concat_ws.replace("  ", " "), before, change);
  }
  const computed = (await begin()).executeRaw({ sql: "SELECT set_config('app.' || 'b', 'on', true)" });
  await t.throwsAsync(computed, { message: /computed name/ });
  await participant.abort(id(1));
});

onPostgres("a text can set the isolation level before its plain read", async (t) => {
  const { participant, on } = await open(t);
  t.is((await on(1).query(`SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; ${read}`)).rowCount, 1);
  await participant.abort(id(1));
});

async function withSeats(t) {
  const opened = await open(t);
  await opened.admin.query(`CREATE TABLE seat (id int PRIMARY KEY, n int); INSERT INTO seat VALUES (1, 0), (2, 0);
    CREATE TABLE booking (seats bigint);
    CREATE FUNCTION seats() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM seat';
    CREATE TABLE ticket (id int PRIMARY KEY, n int DEFAULT seats()); INSERT INTO ticket VALUES (1);
    CREATE FUNCTION book() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.seats = seats(); RETURN NEW; END';
    CREATE TRIGGER book BEFORE INSERT ON booking FOR EACH ROW EXECUTE FUNCTION book()`);
  t.teardown(async () => {
    for (const serial of [1, 2]) await opened.participant.abort(id(serial));
    await opened.admin.query("DROP TABLE seat, booking, ticket; DROP FUNCTION seats, book");
  });
  return opened;
}

onPostgres("searches, triggers and functions see the row that an earlier transaction adds", async (t) => {
  const { admin, participant, on, looks } = await withSeats(t);
  for (const texts of [
    ["SELECT id AS n FROM seat WHERE n = 7 FOR UPDATE"],
    ["SELECT id AS n FROM seat WHERE id = 3 FOR UPDATE"],
    ["UPDATE seat SET n = n - 4 WHERE id = 3 RETURNING n"],
    ["WITH gone AS (DELETE FROM seat RETURNING id) SELECT max(id) AS n FROM gone"],
    ["SELECT id AS n FROM seat WHERE id = 1 OR n = 7 ORDER BY id DESC FOR UPDATE"],
    ["SELECT id AS n FROM seat WHERE n = 0 AND id = 1 OR id = 3 ORDER BY id DESC FOR UPDATE"],
    ['SELECT id AS n FROM seat WHERE "id" = "id" ORDER BY id DESC FOR UPDATE'],
    ["INSERT INTO booking VALUES (0) RETURNING seats::int AS n"],
    ["UPDATE seat SET n = seats() WHERE id = 1 RETURNING n"],
    ["INSERT INTO ticket VALUES (2) RETURNING n"],
    ["UPDATE ticket SET n = DEFAULT WHERE id = 1 RETURNING n"],
    [
      "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
      "UPDATE seat SET n = 1 WHERE id = 1",
      "SELECT max(id) AS n FROM seat",
    ],
  ]) {
    await on(1).query("INSERT INTO seat VALUES (3, 7)");
    await participant.prepare(id(1), []);
    const before = looks();
    let hasEnded = false;
    const results = Promise.all(texts.map((text) => on(2).query(text))).finally(() => (hasEnded = true));
    await until(() => hasEnded || looks() > before + 1);
    await participant.commit(id(1));
    t.is((await results).at(-1).rows[0]?.n, 3, texts.join());
    await participant.abort(id(2));
    await admin.query("DELETE FROM seat WHERE id = 3");
  }
});

onPostgres("a transaction in doubt delays no statement for another row's key", async (t) => {
  const { participant, on, looks } = await withSeats(t);
  await on(1).query("UPDATE seat SET n = 1 WHERE id = 1");
  await participant.prepare(id(1), []);
  for (const [text, ...values] of [
    ["SELECT n FROM seat WHERE id = 2 FOR UPDATE"],
    ["SELECT s.n FROM public.seat AS s WHERE s.id = '2' LIMIT 1 FOR SHARE;"],
    ["UPDATE seat SET n = n + $1 WHERE id = $2::int AND (n >= 0 OR n IS NULL)", 1, 2],
    [
      'UPDATE "public"."seat" SET "n" = ("seat"."n" - 1) WHERE ("public"."seat"."id" = $1 AND 1=1) RETURNING "n"',
      2,
    ],
    ["INSERT INTO seat (id, n) VALUES (4, abs(-1)) ON CONFLICT (id) DO UPDATE SET n = 2"],
    ["DELETE FROM seat WHERE id = 4"],
    ["SELECT id FROM seat FOR UPDATE SKIP LOCKED"],
  ])
    t.is((await on(2).query(text, values)).rowCount, 1, text);
  t.is(looks(), 0);
});

onPostgres("a statement that reports no row does not take effect twice", async (t) => {
  const { on } = await withSeats(t);
  const text = "UPDATE seat SET n = n + 1 WHERE id = 1";
  const count = async () => (await on(1).query("SELECT n FROM seat WHERE id = 1")).rows[0].n;
  await asPgPool(on(1)).query({ text: `${text} RETURNING n`, rows: 1 });
  t.is(await count(), 1);
  await t.notThrowsAsync(on(1).query("SELECT * INTO copy FROM seat WHERE id = 9 FOR UPDATE"));
  // The participant remembers the table without this trigger.
  await on(
    1,
  ).query(`CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${text}; RETURN NULL; END $$;
    CREATE TRIGGER keep BEFORE DELETE ON seat FOR EACH ROW EXECUTE FUNCTION keep()`);
  await on(1).query("DELETE FROM seat WHERE id = 2");
  t.is(await count(), 2);
});

onPostgres("a pool's own parsers hide no trigger", async (t) => {
  const { pool, on, looks } = await withSeats(t);
  pool.on("acquire", (client) => client.setTypeParser(16, String));
  await on(1).query("INSERT INTO booking VALUES (0)");
  t.is(looks(), 1);
});

onPostgres("a local setting of a function or trigger ends with its $transaction", async (t) => {
  const { admin, participant, on } = await open(t);
  await admin.query(`CREATE SCHEMA hidden; CREATE ROLE marked;
    CREATE FUNCTION hidden.bypass() RETURNS text RETURN set_config('app.a', 'on', true);
    CREATE FUNCTION hidden.keep() RETURNS text RETURN set_config('app.kept', 'on', false);
    CREATE FUNCTION hidden.put(name text) RETURNS text RETURN set_config(name, 'on', true);
    CREATE FUNCTION hidden.mark() RETURNS trigger LANGUAGE plpgsql AS $$
      BEGIN SET LOCAL app.b = 'on'; EXECUTE format('SET LOCAL ROLE %I', 'marked'); RETURN NULL; END $$;
    CREATE TRIGGER mark AFTER UPDATE ON tally EXECUTE FUNCTION hidden.mark();
    CREATE POLICY own ON tally USING (current_setting('app.d', true) = 'on')`);
  t.teardown(async () => {
    await participant.abort(id(1));
    await admin.query("DROP SCHEMA hidden CASCADE");
  });
  const begin = async () => (await asPrismaAdapter(on(1)).connect()).startTransaction();
  const settings = [..."abcd"].map((name) => `current_setting('app.' || '${name}', true)`);
  const sql = `SELECT concat(current_user, ${settings}) AS seen`;
  const outside = async () => (await on(1).query(sql)).rows[0].seen;
  const before = await outside();
  for (const change of [
    "SELECT hidden.bypass()",
    add,
    "SELECT hidden.put('app.c')",
    "SELECT hidden.put('app.' || 'd')",
  ]) {
    const inner = await begin();
    await inner.executeRaw({ sql: change });
    t.is(await outside(), before, change);
    t.not((await inner.queryRaw({ sql })).rows[0][0], before, change);
    await inner.commit();
    t.is(await outside(), before, change);
  }
  const inner = await begin();
  await inner.executeRaw({ sql: "SELECT hidden.keep()" });
  await inner.commit();
  t.like(await on(1).query("SHOW app.kept"), { rows: [{ "app.kept": "on" }] });
});

onPostgres("a commit after a restart does not wait for a pool that is full of its readers", async (t) => {
  const { create, participant, on, looks } = await open(t);
  await on(1).query(add);
  await participant.prepare(id(1), []);
  participant.disconnect(id(1));
  const restarted = create();
  await restarted.recover({ ...diskHost(), warn() {} });
  const readers = [2, 3, 4, 5].map((serial) => on(serial).query(read));
  await until(() => looks() > 12);
  await restarted.commit(id(1));
  for (const { rows } of await Promise.all(readers)) t.deepEqual(rows, [{ n: 1 }]);
  for (const serial of [2, 3, 4, 5]) await participant.abort(id(serial));
});

onPostgres("an interval from another node can be passed back", async (t) => {
  const { participant } = await open(t);
  const wire = (value) => JSON.parse(JSON.stringify(value));
  const session = participant.session(async (operation) =>
    wire(await participant.perform(id(1), wire(operation))),
  );
  for (const remote of [session, asPgPool(session)])
    for (const text of ["1 day 02:00:00", "-1 years -2 mons +3 days -00:00:04.000567", "00:00:00"]) {
      const { span } = (await remote.query("SELECT $1::interval AS span", [text])).rows[0];
      t.deepEqual((await remote.query("SELECT $1::interval::text AS text", [span])).rows, [{ text }]);
    }
  await participant.abort(id(1));
});

onPostgres("a deferred trigger sees the settings of its write, or the transaction is refused", async (t) => {
  const { admin, participant, on } = await open(t);
  await admin.query(`CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
    BEGIN ASSERT current_setting('app.who') = 'ann'; RETURN NULL; END $$;
    CREATE CONSTRAINT TRIGGER audit AFTER UPDATE ON tally INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION audit()`);
  const set = "SET LOCAL app.who = 'ann'";
  const inside = async (...texts) => {
    const inner = await (await asPrismaAdapter(on(1)).connect()).startTransaction();
    for (const sql of texts) await inner.executeRaw({ sql });
    await inner.commit();
  };
  const refusal = { message: /deferred trigger audit/ };
  await inside(set, add);
  await t.throwsAsync(on(1).query(read), refusal);
  await participant.abort(id(1));
  await on(1).query(add);
  await t.throwsAsync(inside(set), refusal);
  await participant.abort(id(1));
  await on(1).query(set);
  await inside(add);
  await on(1).query(read);
  await participant.commitAlone(id(1));
});

onPostgres("a setting's computed value is not computed again for a plain read", async (t) => {
  const { participant, on } = await open(t);
  await on(1).query("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
  const { rows } = await on(1).query("SELECT set_config('app.id', gen_random_uuid()::text, true) AS id");
  const later = await on(1).query("SELECT current_setting('app.id') AS id FROM tally");
  await participant.abort(id(1));
  t.deepEqual(later.rows, rows);
});

onPostgres("after statements that take no snapshot, a plain read takes it after its wait", async (t) => {
  const { admin, participant, on, looks } = await open(t);
  await admin.query("CREATE TABLE gate ()");
  t.teardown(() => admin.query("DROP TABLE gate"));
  const holder = "SELECT virtualtransaction FROM pg_locks WHERE relation = 'gate'::regclass";
  const texts = ["SAVEPOINT s", "SHOW timezone", "SAVEPOINT s; ROLLBACK TO s; RELEASE s", "LOCK TABLE gate"];
  for (const [n, text] of texts.entries()) {
    await on(1).query(add);
    await participant.prepare(id(1), []);
    await on(2).query("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
    await on(2).query(text);
    const [before, locks] = [looks(), (await admin.query(holder)).rows];
    const waiting = on(2).query(read);
    await until(() => looks() > before + 1);
    await participant.commit(id(1));
    const [{ rows }, kept] = [await waiting, await admin.query(holder)];
    if (text === "SAVEPOINT s") await on(2).query("ROLLBACK TO s");
    await participant.abort(id(2));
    t.deepEqual([rows, kept.rows], [[{ n: n + 1 }], locks], text);
  }
});

onPostgres("BEGIN can set the isolation level", async (t) => {
  const { participant, on } = await open(t);
  t.teardown(() => participant.abort(id(1)));
  for (const begin of ["BEGIN", "START TRANSACTION"]) {
    await on(1).query(`${begin} ISOLATION LEVEL SERIALIZABLE`);
    const { rows } = await on(1).query("SELECT current_setting('transaction_isolation') AS level FROM tally");
    await participant.abort(id(1));
    t.deepEqual(rows, [{ level: "serializable" }]);
  }
});
