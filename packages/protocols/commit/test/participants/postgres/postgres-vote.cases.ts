// The vote of a transaction that has reported rows is one query.
import { createHost } from "@coterie/host";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { createCoordinator, postgres } from "../../../src/index.ts";
import { diskHost } from "../../support/disk-host.ts";
import { id } from "../../support/virtual-time.ts";

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);
const add = "UPDATE ballot SET n = n + 1";

/** Creates a table with one row, and a pool that lists its queries in `sent`. `before` and `after` run around each query. */
async function open(t, { index = 0, size = 2, before = () => {}, after = () => {} } = {}) {
  t.timeout(300_000);
  const server = (await sharedServers())[index];
  const [admin, real, sent] = [server.pool(), server.pool(size), []];
  await admin.query("DROP TABLE IF EXISTS ballot CASCADE; CREATE TABLE ballot AS SELECT 0 AS n");
  real.on("connect", (client) => {
    const query = client.query.bind(client);
    client.query = async (text, values) => {
      sent.push(text);
      await before(text);
      const result = await query(text, values);
      after(text);
      return result;
    };
  });
  const create = () => postgres({ name: `vote${index}`, pool: real });
  const scalar = async (text) => Object.values((await admin.query(text)).rows[0])[0];
  const onVote = (body) =>
    admin.query(`CREATE OR REPLACE FUNCTION on_vote() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER checked AFTER UPDATE ON ballot DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION on_vote()`);
  return { server, admin, real, sent, create, scalar, onVote };
}

async function recovered({ create }) {
  const participant = create();
  await participant.recover({ ...diskHost(), warn() {} });
  return participant;
}

onPostgres("a transaction on two databases takes four round trips in series", async (t) => {
  // A round ends when both databases have sent a query, so a query that waited for the other database would never end.
  let [rounds, partner, isCounting] = [0];
  const before = (text) => {
    if (!isCounting || /pg_prepared_xacts|pg_is_in_recovery/.test(text)) return;
    if (partner === undefined) return new Promise((resolve) => (partner = resolve));
    partner();
    [rounds, partner] = [rounds + 1];
  };
  const databases = [await open(t, { size: 1, before }), await open(t, { index: 1, size: 1, before })];
  const participants = databases.map(({ create }) => create());
  await using host = await createHost({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    directory: temporaryFolder(t),
  });
  await using coordinator = await createCoordinator(host, { participants, timeoutMs: 60_000 });
  const run = () =>
    coordinator.transaction((tx) => Promise.all(participants.map((one) => tx.on(one).query(add))));
  // The first use of a connection also asks for its session.
  await run();
  isCounting = true;
  t.like(await run(), { status: "committed" });
  isCounting = false;
  t.is(rounds, 4);
});

onPostgres("a transaction that reports only rows of a notifying view is not refused", async (t) => {
  const database = await open(t);
  const { admin, sent } = database;
  await admin.query(`CREATE VIEW bell AS SELECT n FROM ballot;
    CREATE FUNCTION ring() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_notify('bell', NEW.n::text); RETURN NEW; END $$;
    CREATE TRIGGER ring INSTEAD OF INSERT ON bell FOR EACH ROW EXECUTE FUNCTION ring()`);
  const [listener, heard] = [await admin.connect(), []];
  t.teardown(() => listener.release(true));
  await listener.on("notification", ({ payload }) => heard.push(payload)).query("LISTEN bell");
  for (const [n, end] of ["abort", "commit"].entries()) {
    const participant = await recovered(database);
    await participant.perform(id(n), { text: `INSERT INTO bell VALUES (${n}); NOTIFY other` });
    t.is(await participant.prepare(id(n), []), "yes");
    t.true(sent.includes("ROLLBACK TO SAVEPOINT coterie_vote"));
    await participant[end](id(n));
    // The participant does not try again.
    sent.length = 0;
    await participant.perform(id(9), { text: add });
    await participant.prepare(id(9), []);
    t.regex(sent.at(-1), /^PREPARE TRANSACTION/);
    await participant.commit(id(9));
  }
  const participant = await recovered(database);
  await participant.perform(id(2), { text: "INSERT INTO bell VALUES (2)" });
  t.is(await participant.prepare(id(2), []), "read-only");
  await until(() => heard.length > 1);
  t.deepEqual(heard, ["1", "2"]);
});

onPostgres(
  "a transaction that reports only foreign rows is refused, unless it has one participant",
  async (t) => {
    const database = await open(t);
    const { host, user } = database.server.address;
    await database.admin.query(`CREATE EXTENSION IF NOT EXISTS postgres_fdw;
    CREATE SERVER loop FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '${host}', dbname 'postgres');
    CREATE USER MAPPING FOR CURRENT_USER SERVER loop OPTIONS (user '${user}');
    CREATE FOREIGN TABLE far_ballot (n int) SERVER loop OPTIONS (table_name 'ballot')`);
    const participant = await recovered(database);
    t.like(await participant.perform(id(1), { text: "UPDATE far_ballot SET n = 7" }), { rowCount: 1 });
    await t.throwsAsync(participant.prepare(id(1), []), { message: /foreign table far_ballot/ });
    await participant.abort(id(1));
    t.is(await database.scalar("SELECT n FROM ballot"), 0);
    await participant.perform(id(2), { text: "UPDATE far_ballot SET n = 7" });
    await participant.commitAlone(id(2));
    t.is(await database.scalar("SELECT n FROM ballot"), 7);
  },
);

onPostgres("a reader of a foreign or temporary table keeps its lock without being prepared", async (t) => {
  const database = await open(t, { size: 1 });
  const { host, user } = database.server.address;
  await database.admin.query(`CREATE EXTENSION IF NOT EXISTS postgres_fdw;
    CREATE SERVER mirror FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '${host}', dbname 'postgres');
    CREATE USER MAPPING FOR CURRENT_USER SERVER mirror OPTIONS (user '${user}');
    CREATE FOREIGN TABLE mirrored (n int) SERVER mirror OPTIONS (table_name 'ballot')`);
  const participant = await recovered(database);
  await participant.perform(id(0), { text: "CREATE TEMPORARY TABLE scratch (n int)" });
  await participant.commitAlone(id(0));
  t.teardown(() => participant.abort(id(1)));
  const isFree = () => database.scalar("SELECT pg_try_advisory_xact_lock(7)");
  for (const table of ["mirrored", "scratch"]) {
    await participant.perform(id(1), { text: `SELECT pg_advisory_xact_lock(7); SELECT n FROM ${table}` });
    t.deepEqual([await participant.prepare(id(1), []), await isFree()], ["yes", false]);
    await participant.commit(id(1));
    t.true(await isFree());
  }
});

onPostgres("if the return to the savepoint fails, only the first such vote fails", async (t) => {
  const before = (text) => text.startsWith("ROLLBACK TO") && Promise.reject(new Error("The proxy refuses."));
  const database = await open(t, { before });
  await database.admin.query(`CREATE VIEW mute AS SELECT n FROM ballot;
    CREATE OR REPLACE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
    CREATE TRIGGER skip INSTEAD OF INSERT ON mute FOR EACH ROW EXECUTE FUNCTION skip()`);
  const participant = await recovered(database);
  await participant.perform(id(1), { text: "INSERT INTO mute VALUES (1)" });
  await t.throwsAsync(participant.prepare(id(1), []), { code: "22012" });
  await participant.abort(id(1));
  await participant.perform(id(2), { text: "INSERT INTO mute VALUES (2)" });
  t.is(await participant.prepare(id(2), []), "read-only");
});

onPostgres("a division by zero in a deferred trigger is a vote against the commit", async (t) => {
  const database = await open(t);
  await database.onVote("PERFORM 1 / (NEW.n - 1)");
  const participant = await recovered(database);
  await participant.perform(id(1), { text: `SAVEPOINT coterie_vote; ${add}` });
  await t.throwsAsync(participant.prepare(id(1), []), { code: "22012" });
  await participant.abort(id(1));
  t.is(await database.scalar("SELECT n FROM ballot FOR UPDATE NOWAIT"), 0);
});

onPostgres(
  "after a vote in a failed transaction, the connection returns to its pool without one",
  async (t) => {
    const database = await open(t);
    const participant = await recovered(database);
    await participant.perform(id(1), { text: add });
    await t.throwsAsync(participant.perform(id(1), { text: "SELECT missing" }));
    await t.throwsAsync(participant.prepare(id(1), []), { code: "25P02" });
    await participant.abort(id(1));
    t.deepEqual([database.sent.at(-1), database.real.idleCount], ["ROLLBACK", 1]);
    t.is(await database.scalar("SELECT n FROM ballot FOR UPDATE NOWAIT"), 0);
  },
);

onPostgres("a restarted participant ends a vote that is still running", async (t) => {
  const database = await open(t);
  await database.onVote("PERFORM pg_sleep(1000)");
  const participant = await recovered(database);
  await participant.perform(id(1), { text: add });
  const vote = t.throwsAsync(participant.prepare(id(1), []), { code: "57P01" });
  await until(() => database.scalar("SELECT bool_or(wait_event = 'PgSleep') FROM pg_stat_activity"));
  await recovered(database);
  await vote;
  await participant.abort(id(1));
  t.is(await database.scalar("SELECT n FROM ballot FOR UPDATE"), 0);
});

onPostgres("a cancelled vote aborts, and leaves its connection usable", async (t) => {
  const database = await open(t);
  await database.onVote("PERFORM pg_sleep(1000)");
  const participant = await recovered(database);
  await participant.perform(id(1), { text: add });
  const vote = t.throwsAsync(participant.prepare(id(1), []), { code: "57014" });
  await until(() =>
    database.scalar(
      "SELECT bool_or(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
    ),
  );
  await vote;
  await participant.abort(id(1));
  t.deepEqual([database.sent.at(-1), database.real.idleCount], ["ROLLBACK", 1]);
});

/** Reports a cancellation after the first such statement has succeeded, as a server does that logs slow statements. */
function cancelAfter(statement) {
  let left = 1;
  return (text) => {
    if (statement.test(text) && left-- > 0)
      throw Object.assign(new Error("canceling statement"), { severity: "ERROR", code: "57014" });
  };
}

onPostgres("a COMMIT that is cancelled too late commits", async (t) => {
  const database = await open(t, { after: cancelAfter(/^COMMIT/) });
  const participant = await recovered(database);
  await participant.perform(id(1), { text: add });
  await t.notThrowsAsync(participant.commitAlone(id(1)));
  t.is(database.real.idleCount, 1);
});

onPostgres("a COMMIT after a read-only DO takes no transaction id", async (t) => {
  let xid: unknown;
  const database = await open(t, {
    before: async (text) => {
      if (text === "COMMIT")
        xid = await database.scalar(`SELECT backend_xid FROM pg_stat_activity WHERE pid = ${rows[0].pid}`);
    },
  });
  const participant = await recovered(database);
  const { rows } = await participant.perform(id(1), {
    text: "DO $$BEGIN END$$; SELECT pg_backend_pid() AS pid",
  });
  await participant.commitAlone(id(1));
  t.is(xid, null);
});

onPostgres("a vote that is cancelled too late is rolled back", async (t) => {
  const database = await open(t, { after: cancelAfter(/^SAVEPOINT/) });
  const participant = await recovered(database);
  await participant.perform(id(1), { text: add });
  await t.throwsAsync(participant.prepare(id(1), []), { code: "57014" });
  await participant.abort(id(1));
  t.is(await database.scalar("SELECT n FROM ballot FOR UPDATE NOWAIT"), 0);
});

onPostgres("a deferred trigger's error is the reason of a failed commit, whatever its code is", async (t) => {
  for (const code of ["P0001", "23514", "40001", "40003", "57014", "57P01"]) {
    const database = await open(t);
    await database.onVote(`RAISE SQLSTATE '${code}'`);
    const participant = await recovered(database);
    await participant.perform(id(1), { text: add });
    await t.throwsAsync(participant.commitAlone(id(1)), { code });
    t.false(database.sent.join().includes("txid_status"), "the role may lack this privilege");
    t.is(await database.scalar("SELECT n FROM ballot FOR UPDATE"), 0);
  }
});

onPostgres("a cancelled change of role does not stay on the connection", async (t) => {
  const database = await open(t, { size: 1, after: cancelAfter(/set_config\('role'/) });
  await database.admin.query("CREATE ROLE clerk; CREATE ROLE voter; GRANT ALL ON ballot TO voter");
  const participant = await recovered(database);
  await participant.perform(id(0), { text: "SET ROLE clerk" });
  await participant.commitAlone(id(0));
  await participant.perform(id(1), { text: `SET LOCAL ROLE voter; ${add}` });
  await participant.prepare(id(1), []);
  await t.throwsAsync(participant.commit(id(1)), { code: "57014" });
  await participant.commit(id(1));
  t.like(await participant.perform(id(2), { text: "SELECT current_user" }), {
    rows: [{ current_user: "clerk" }],
  });
  await participant.abort(id(2));
});
