// Three copies of a program use the same PostgreSQL and MySQL databases, beside the only node `s` of a second deployment.
// Copy `b` is behind PgBouncer.
import { randomInt } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually, freePorts, needs, temporaryFolder, until } from "@coterie/test-support";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import { Copy } from "../support/copy.ts";
import { isInstalled, MariadbServer } from "../support/mariadb-server.ts";
import { pgbouncer, startPgbouncer } from "../support/pgbouncer.ts";
import { Route } from "../support/route.ts";
import { createAccounts } from "../support/transfers.ts";

const patienceMs = 60_000;
const [vote, commit] = [/PREPARE TRANSACTION '|XA PREPARE/, /COMMIT PREPARED|XA COMMIT/];
const anyOf = (...choices) => choices[randomInt(choices.length)];

/** Starts the servers and the copies. Each copy has its own route to each database. */
async function openShop(t, flavor) {
  const west = await PostgresServer.create();
  t.teardown(() => west[Symbol.asyncDispose]());
  const east = await MariadbServer.create(flavor);
  t.teardown(() => east[Symbol.asyncDispose]());
  const pooler = await startPgbouncer(west);
  t.teardown(pooler.stop);
  await until(() => pooler.pool.query("SELECT 1").catch(() => false));
  await pooler.pool.end();

  const admins = { west: west.pool(1), east: east.pool({ connectionLimit: 1 }) };
  for (const admin of Object.values(admins)) {
    await createAccounts(admin);
    await admin.query("CREATE TABLE ledger (id varchar(40) PRIMARY KEY)");
  }
  // This trigger runs within PREPARE TRANSACTION, so that faults also hit a vote that is under way.
  await admins.west.query(`CREATE FUNCTION linger() RETURNS trigger LANGUAGE plpgsql AS
      'BEGIN IF random() < 0.3 THEN PERFORM pg_sleep(0.005); END IF; RETURN NULL; END';
    CREATE CONSTRAINT TRIGGER linger AFTER INSERT ON ledger INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION linger()`);
  const pg = async (text) => (await admins.west.query(text)).rows;
  const my = async (text) => (await admins.east.query(text))[0];

  const [folder, ports] = [temporaryFolder(t), await freePorts(12)];
  const [a, b, c, s] = ports.splice(0, 4).map((port) => `tcp://127.0.0.1:${port}`);
  const [copies, routes] = [{}, {}];
  for (const id of "abcs") {
    routes[id] = {
      west: new Route(ports.pop(), { path: join(west.folder, `.s.PGSQL.${id === "b" ? 6432 : 5432}`) }),
      east: new Route(ports.pop(), { path: east.address.socketPath }),
    };
    for (const route of Object.values(routes[id])) {
      await route.open();
      t.teardown(() => route.refuse());
    }
    copies[id] = new Copy({
      id,
      directory: join(folder, id),
      pg: { ...west.address, host: "127.0.0.1", port: routes[id].west.port, application_name: id },
      my: { host: "127.0.0.1", port: routes[id].east.port, user: "root", database: "test" },
      ...(id === "s"
        ? { peers: { s }, deployment: "staging", firstRow: 100 }
        : { peers: { a, b, c }, deployment: "shop", firstRow: 0 }),
    });
    t.teardown(async () => {
      await copies[id].kill();
      if (!t.passed) t.log(`${id} has warned:`, copies[id].warnings.slice(-20).join("\n"));
    });
    copies[id].start();
  }
  const prepared = async () =>
    [...(await pg("SELECT gid AS data FROM pg_prepared_xacts")), ...(await my("XA RECOVER"))].map(
      ({ data }) => String(data),
    );
  const preparedBy = async (id) => (await prepared()).filter((name) => name.split(":").at(-4) === id);
  const counts = {};
  const count = (what, more = 1) => (counts[what] = (counts[what] ?? 0) + more);
  return { copies, routes, pg, my, prepared, preparedBy, counts, count };
}

/** Asks a server more slowly than `eventually` does. MySQL renews `innodb_trx` only after 100 ms without a reader. */
async function becomesEmpty(t, list, message) {
  let left = [];
  await eventually(async () => {
    left = await list();
    return left.length === 0 || sleep(150);
  }, patienceMs);
  t.deepEqual(left, [], message);
}

/** Behind a pooler, the participant renames a session during its transaction. */
const sessionsOf = (id) =>
  `FROM pg_stat_activity WHERE application_name ~ '^(${id === "b" ? "b|coterie .*" : id})$'`;

/** Stops a copy at a vote or a commit. The survivors must finish its branches, and none of the second deployment. */
async function stop(t, { copies, routes, preparedBy }, id, database, halt) {
  // The second deployment is frozen too, so its branches look just as abandoned.
  await routes.s[database].silenceAt(vote, true);
  copies.s.signal("SIGSTOP");
  await routes.s[database].open();
  await routes[id][database].silenceAt(anyOf(vote, vote, vote, commit), anyOf(true, false));
  await halt();
  await routes[id][database].open();
  await sleep(500);
  const [left, foreign] = [await preparedBy(id), await preparedBy("s")];
  await becomesEmpty(t, () => preparedBy(id), "The survivors finish the branches.");
  const still = await preparedBy("s");
  t.true(foreign.every((name) => still.includes(name)));
  copies.s.signal("SIGCONT");
  return left.length > 0 && foreign.length > 0;
}

/** Cuts a copy off from one database after the log has decided. It still reaches the other copies. */
async function cutOff(t, { routes, prepared }, id, database, isRefused) {
  const route = routes[id][database];
  const statement = await route.silenceAt(commit, false);
  if (isRefused) route.refuse();
  // MySQL's ids have two parts.
  const name = Array.from(statement.slice(5).matchAll(/'(.*?)'/g), ([, part]) => part).join("");
  const branch = async () => (await prepared()).filter((one) => one === name);
  const wasPrepared = (await branch()).length > 0;
  await becomesEmpty(t, branch, "The survivors finish the commit.");
  await route.open();
  return wasPrepared;
}

/** For two seconds, cancels the statements of those sessions of a copy that meet the condition. Returns its hits. */
async function cancel({ routes, pg }, id, condition) {
  const hits = [];
  routes[id].west.onAnswer = (statement, answer) => {
    if (answer.includes("C57014\0")) hits.push({ statement });
    // The server is ready, and the session is still in its failed transaction.
    if (answer.endsWith("Z\0\0\0\x05E") && hits.at(-1)?.statement === statement)
      hits.at(-1).isLeftOpen = true;
  };
  await pg(`DO $$ BEGIN WHILE clock_timestamp() < now() + interval '2 s' LOOP
    PERFORM pg_stat_clear_snapshot();
    PERFORM pg_cancel_backend(pid) ${sessionsOf(id)} AND (${condition});
    IF NOT FOUND THEN PERFORM pg_sleep(0.001); END IF;
  END LOOP; END $$`);
  routes[id].west.onAnswer = () => {};
  return hits;
}

/** Each fault returns whether it has reached the case that it aims at. */
const faults = {
  async kill(t, shop, id, database) {
    const isReached = await stop(t, shop, id, database, () => shop.copies[id].kill());
    shop.copies[id].start();
    return isReached;
  },
  async pause(t, shop, id, database) {
    const isReached = await stop(t, shop, id, database, () => shop.copies[id].signal("SIGSTOP"));
    shop.copies[id].signal("SIGCONT");
    return isReached;
  },
  refusal: (t, shop, id, database) => cutOff(t, shop, id, database, true),
  "black hole": (t, shop, id, database) => cutOff(t, shop, id, database, false),
  /** The participant gives up after five seconds. So the vote or its answer can arrive after the abort. */
  async "black hole at a vote"(_, { routes }, id, database) {
    await routes[id][database].silenceAt(vote, anyOf(true, false));
    await sleep(randomInt(5_000, 8_000));
    await routes[id][database].open();
    return true;
  },
  /** MySQL does not show whose a session is, so there it hits all copies. */
  async "terminated sessions"(_, { routes, pg, my }, id, database) {
    await routes[id][database].silenceAt(anyOf(vote, commit, /UPDATE/), anyOf(true, false));
    const sessions =
      database === "west"
        ? await pg(`SELECT pg_terminate_backend(pid) ${sessionsOf(id)}`)
        : await my(
            "SELECT id AS id FROM information_schema.processlist WHERE db = 'test' AND id <> CONNECTION_ID()",
          );
    if (database === "east")
      for (const session of sessions)
        await my(`KILL CONNECTION ${session.id}`).catch((error) => {
          if (error.code !== "ER_NO_SUCH_THREAD") throw error;
        });
    await routes[id][database].open();
    return sessions.length > 0;
  },
  async "cancelled statements"(_, shop, id) {
    const hits = await cancel(shop, id, "random() < 0.3");
    shop.count(`cancelled statements of ${id}`, hits.length);
    return hits.length > 0;
  },
  /** A cancel before PREPARE TRANSACTION leaves a failed transaction, and one within it leaves none. */
  async "cancelled votes"(_, shop, id) {
    const isNext = "state = 'idle in transaction' AND query LIKE 'UPDATE%'";
    const hits = await cancel(
      shop,
      id,
      `${isNext} OR state = 'active' AND query LIKE '%PREPARE TRANSACTION%'`,
    );
    const votes = hits.filter(({ statement }) => /;\s*PREPARE TRANSACTION '/.test(statement));
    const early = votes.filter(({ isLeftOpen }) => isLeftOpen).length;
    const before = shop.count(`votes of ${id} cancelled before PREPARE`, early);
    const within = shop.count(`votes of ${id} cancelled within PREPARE`, votes.length - early);
    return votes.length > 0 && before > 0 && within > 0;
  },
};

async function orderAll(t, { copies }, ids, order, word = "done") {
  const obeyed = await Promise.all([...ids].map((id) => copies[id].order(order, word)));
  t.deepEqual(
    [...ids].filter((_, i) => !obeyed[i]),
    [],
    `Each copy obeys "${order}".`,
  );
}

/** Lets the copies rest, and checks what they hold. This follows each fault, because a later kill would hide a leak. */
async function checkAtRest(t, shop) {
  const { pg, my, prepared } = shop;
  await orderAll(t, shop, "abcs", "rest");
  const open = async () => [
    ...(await prepared()),
    ...(await pg(`SELECT application_name, state, query FROM pg_stat_activity
      WHERE backend_type = 'client backend' AND state <> 'idle' AND pid <> pg_backend_pid()`)),
    ...(await my("SELECT trx_mysql_thread_id, trx_state, trx_query FROM information_schema.innodb_trx")),
  ];
  await becomesEmpty(t, open, "No transaction stays open or prepared.");
  await orderAll(t, shop, [..."abcs"], "count");
  for (const rows of ["id < 100", "id >= 100"]) {
    const sum = `SELECT sum(money) AS sum FROM transfer WHERE ${rows}`;
    t.is(Number((await pg(sum))[0].sum) + Number((await my(sum))[0].sum), 0);
  }
}

async function close(t, { copies }, id) {
  t.true(await copies[id].close(), `The pools of ${id} end.`);
}

/** Returns this many faults in a random order. Each comes at least once for each of these copies and databases. */
function planOf(length, ids, databases) {
  const all = Object.keys(faults).flatMap((kind) =>
    databases
      .filter((database) => database === "west" || !kind.startsWith("cancelled"))
      .flatMap((database) => [...ids].map((id) => [kind, id, database])),
  );
  const plan = [];
  for (let i = 0; i < length; i++) plan.splice(randomInt(i + 1), 0, all[i] ?? anyOf(...all));
  return plan;
}

const plans = { MySQL: planOf(50, "abc", ["west", "east"]), MariaDB: planOf(12, "ac", ["east"]) };

for (const [flavor, plan] of Object.entries(plans))
  needs(
    postgresPrograms ? (pgbouncer ? flavor : "PgBouncer") : "PostgreSQL",
    postgresPrograms && pgbouncer && isInstalled[flavor],
    test.serial,
  )(
    `${flavor}: three copies halve no transfer in ${plan.length} faults, and keep no connection`,
    async (t) => {
      t.timeout(600_000);
      const shop = await openShop(t, flavor);
      const { copies, pg, my, preparedBy, counts, count } = shop;
      const secondsOf = Object.fromEntries(Object.keys(faults).map((kind) => [kind, []]));
      for (const [kind, id, database] of plan)
        for (let tries = 1, isReached = false; !isReached; tries++) {
          const title = `${kind} of ${id} at ${database}`;
          t.true(tries <= 10, `The trial reaches its case: ${title}`);
          await orderAll(t, shop, "abcs", "work", "committed");
          await sleep(randomInt(300));
          const began = performance.now();
          try {
            isReached = await faults[kind](t, shop, id, database);
            secondsOf[kind].push(`${id}/${database} ${((performance.now() - began) / 1_000).toFixed(1)}`);
            await checkAtRest(t, shop);
          } finally {
            if (!t.passed) t.log("The last fault:", title);
          }
          count("faults");
        }

      // The copies close under load. The last one has lost the majority, so it closes with transactions in doubt.
      await orderAll(t, shop, "abcs", "work", "committed");
      await Promise.all([..."bc"].map((id) => close(t, shop, id)));
      await until(async () => (await preparedBy("a")).length > 0 || sleep(100), patienceMs);
      await close(t, shop, "a");
      t.notDeepEqual(await preparedBy("a"), []);
      for (const id of "abc") copies[id].start();
      await checkAtRest(t, shop);
      await Promise.all([..."abcs"].map((id) => close(t, shop, id)));

      const said = (word) => Object.values(copies).flatMap((copy) => copy.said(word));
      const [debits, credits] = [await pg("SELECT id FROM ledger"), await my("SELECT id FROM ledger")].map(
        (rows) => new Set(rows.map(({ id }) => id)),
      );
      t.deepEqual(
        {
          halved: [...debits.symmetricDifference(credits)],
          committedButMissing: said("committed").filter((id) => !debits.has(id)),
          abortedButStored: said("aborted").filter((id) => debits.has(id)),
          damage: said("damage"),
        },
        { halved: [], committedButMissing: [], abortedButStored: [], damage: [] },
      );
      t.true(copies.b.warnings.some((line) => line.includes("through a pooler")));
      for (const status of ["committed", "aborted", "in-doubt"]) count(status, said(status).length);
      t.log(counts);
      for (const [kind, seconds] of Object.entries(secondsOf))
        t.log(`${kind}, in seconds: ${seconds.sort().join(", ")}`);
    },
  );
