// What a transaction sees of earlier transactions, and of its own inner ones.
import { setTimeout as sleep } from "node:timers/promises";
import { createHost } from "@coterie/host";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { asPrismaAdapter, createCoordinator, postgres } from "../../../src/index.ts";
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

onPostgres("only plain reads across databases ask, and only Coterie's transactions delay them", async (t) => {
  const { admin, participant, on, looks } = await open(t);
  await admin.query("BEGIN; PREPARE TRANSACTION 'foreign'");
  await on(1, false).query(read);
  for (const text of [`${read} FOR UPDATE`, add]) await on(1).query(text);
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
