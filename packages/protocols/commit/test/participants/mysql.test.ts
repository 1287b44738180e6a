// These tests run one after another, because they share a server. The trials run them on MySQL too.
import { setTimeout as sleep } from "node:timers/promises";
import { needs } from "@coterie/test-support";
import test from "ava";
import { createPool } from "mysql2";
import type { Pool } from "mysql2/promise";
import { participantContract } from "../../src/contract.ts";
import { transactionId } from "../../src/core/transaction-id.ts";
import { type MysqlOptions, type MysqlPool, type MysqlSession, mysql } from "../../src/index.ts";
import { isConflict } from "../../src/node/task-runner.ts";
import { databasePrefixOf, namesOf, prefixOf, taggedPrefixOf } from "../../src/participants/mysql/xid.ts";
import { diskHost } from "../support/disk-host.ts";
import { isInstalled, MariadbServer } from "../support/mariadb-server.ts";
import { runExample } from "../support/run-example.ts";

const flavor = import.meta.url.endsWith("?MySQL") ? "MySQL" : "MariaDB";
let server: MariadbServer;
let pool: Pool;
let serial = 0;

const next = (node = "a"): string => transactionId({ node, log: "log", startedAt: 1_000, serial: serial++ });
const rows = async (sql: string) => (await pool.query({ sql, rowsAsArray: true }))[0] as unknown[][];
const moneyOf = async (row: number) => (await rows(`SELECT money FROM account WHERE id = ${row}`))[0]![0];
const add = (row: number) => `UPDATE account SET money = money + 1 WHERE id = ${row}`;

async function open(own: MysqlOptions["pool"] = pool, name = `west${serial++}`, node = "a") {
  const participant = mysql({ name, pool: own });
  const warnings: string[] = [];
  const found = await participant.recover({ ...diskHost(), id: node, warn: (text) => warnings.push(text) });
  const on = (id: string) => participant.session((operation) => participant.perform(id, operation));
  return { participant, on, warnings, found: found.map(({ transaction }) => transaction) };
}

/** A pool whose first connection with this statement becomes half-open: the server does not notice that it is closed. */
function breakingAt(statement: RegExp, arrives: boolean): MysqlPool {
  let hasBroken = false;
  const real = server.pool();
  return {
    async getConnection() {
      const connection = await real.getConnection();
      let isBroken = false;
      return {
        query(options, values) {
          if (!isBroken && (hasBroken || !statement.test(options.sql)))
            return connection.query(options, values);
          if (!isBroken && arrives) connection.query(options, values).catch(() => {});
          isBroken = hasBroken = true;
          return new Promise(() => {});
        },
        release: () => isBroken || connection.release(),
        destroy: () => isBroken || connection.destroy(),
      };
    },
  };
}

test("XA ids keep their format, because servers store them", (t) => {
  t.is(namesOf(prefixOf("shop", "stock"), "a:log:rs:1").xid, "'vd04it6sj25d:a:log:rs:1', '', 1668248677");
  t.is(databasePrefixOf("shop", "stock", "production"), "3mpgev2upuyt2:");
  t.is(taggedPrefixOf("shop", "stock", "production"), "3mpgev2upuyt2_lqib0a:");
});

const onServer = needs(flavor, isInstalled[flavor], test.serial);

test.before(async () => {
  if (!isInstalled[flavor]) return;
  server = await MariadbServer.create(flavor);
  pool = server.pool();
  await rows("CREATE TABLE account (id int PRIMARY KEY, money int)");
  await rows(`INSERT INTO account VALUES ${Array.from({ length: 100 }, (_, id) => `(${id}, 100)`)}`);
  await rows("CREATE TABLE x (id int AUTO_INCREMENT PRIMARY KEY, value text)");
});
test.after.always(() => server?.[Symbol.asyncDispose]());

onServer(`${flavor}: the example in the documentation commits`, async (t) => {
  await rows("CREATE TABLE stock (apples int) SELECT 10 AS apples");
  const STOCK_URL = `mysql://root@localhost/test?socketPath=${server.address.socketPath}`;
  t.is(await runExample("docs/participants.md", { STOCK_URL }), "committed");
  t.deepEqual(await rows("SELECT apples FROM stock"), [[9]]);
});

onServer(`${flavor}: the whole contract`, async (t) => {
  for (const { name, run } of participantContract) {
    await rows("DELETE FROM x");
    await run<MysqlSession>({
      host: diskHost(),
      open: async () => mysql({ name: "store", pool }),
      write: (session, value) => session.query("REPLACE INTO x VALUES (1, ?)", [value]),
      read: async (session) => (await session.query<{ value: string }>("SELECT value FROM x")).rows[0]?.value,
    });
    t.deepEqual(await rows("XA RECOVER"), [], name);
  }
});

onServer("results have rows, rowCount and insertId, with any options of the pool", async (t) => {
  const options = { namedPlaceholders: true, nestTables: true, bigNumberStrings: true };
  const callbacks = createPool({ ...server.address, ...options });
  t.teardown(() => callbacks.end());
  const { participant, on } = await open(callbacks);
  const id = next();
  const inserted = await on(id).query("INSERT INTO x VALUES (7, :value)", { value: "it's" });
  t.deepEqual(inserted, { rows: [], rowCount: 1, insertId: 7 });
  const selected = await on(id).query("SELECT value FROM x WHERE id = 7");
  t.deepEqual(selected, { rows: [{ x: { value: "it's" } }], rowCount: 1 });
  await participant.abort(id);
});

onServer(
  "a half-open connection at any statement leaves no locks and no undecided transaction [slow]",
  async (t) => {
    const statements = [/^XA START/, /^UPDATE/, /^XA END/, /^XA PREPARE/, /^XA COMMIT/, /^DO RELEASE/];
    const cases = statements.flatMap((at) => [true, false].map((arrives) => ({ at, arrives })));
    await Promise.all(
      cases.map(async ({ at, arrives }, index) => {
        const row = 20 + index;
        const { participant, on } = await open(breakingAt(at, arrives));
        const id = next();
        const working = on(id).query(add(row));
        const hasWorked = await (/START|UPDATE/.test(at.source) ? sleep(500) : working);
        const vote = hasWorked && (await participant.prepare(id, []).catch(() => "no"));
        await (vote === "yes" ? participant.commit(id) : participant.abort(id));
        await rows(add(row));
        t.is(await moneyOf(row), /COMMIT|RELEASE/.test(at.source) ? 102 : 101, `${at}, ${arrives}`);
      }),
    );
    t.deepEqual(await rows("XA RECOVER"), []);
  },
);

onServer(
  "prepared transactions survive SIGKILL, with the longest names and without autocommit",
  async (t) => {
    const [node, name] = ["n".repeat(64), "p".repeat(64)];
    const before = await open(pool, name, node);
    const [changing, unchanged] = [next(node), next(node)];
    await before.on(changing).query(add(1));
    await before.on(unchanged).query(add(-1));
    for (const id of [changing, unchanged]) t.is(await before.participant.prepare(id, []), "yes");
    await server.kill();
    await server.start();
    await rows("SET GLOBAL autocommit = 0");
    t.deepEqual((await open(server.pool(), "another", node)).found, []);
    const after = await open(server.pool(), name, node);
    t.deepEqual(after.found, [changing]);
    for (const id of [changing, unchanged]) await after.participant.commit(id);
    await rows("SET GLOBAL autocommit = 1");
    t.is(await moneyOf(1), 101);
  },
);

onServer("a SELECT that writes through a function is prepared, and can be rolled back", async (t) => {
  await rows(`CREATE FUNCTION pay() RETURNS int DETERMINISTIC BEGIN ${add(2)}; RETURN 1; END`);
  const { participant, on } = await open();
  const id = next();
  await on(id).query("SELECT pay()");
  t.is(await participant.prepare(id, []), "yes");
  await participant.abort(id);
  t.is(await moneyOf(2), 100);
});

onServer("a deadlock is a conflict, and both connections can be used again", async (t) => {
  const { participant, on } = await open(server.pool({ connectionLimit: 2 }));
  const ids = [next(), next()];
  await Promise.all(ids.map((id, index) => on(id).query(add(3 + index))));
  const crossed = await Promise.allSettled(ids.map((id, index) => on(id).query(add(4 - index))));
  t.deepEqual(
    crossed.flatMap((one) => (one.status === "rejected" ? [isConflict(one.reason)] : [])),
    [true],
  );
  for (const id of ids) await participant.abort(id);
  const id = next();
  await on(id).query(add(3));
  await participant.prepare(id, []);
  await participant.commit(id);
  t.deepEqual([await moneyOf(3), await moneyOf(4)], [101, 100]);
});

onServer("statements that would commit a part of the transaction are rejected", async (t) => {
  const { participant, on } = await open();
  const id = next();
  await on(id).query(add(5));
  for (const text of [
    "COMMIT",
    "XA END 'x'",
    "# so\nCOMMIT",
    "BEGIN",
    "TRUNCATE x",
    "CREATE TABLE y (a int)",
  ])
    await t.throwsAsync(on(id).query(text), undefined, text);
  await t.throwsAsync(participant.prepare(id, []));
  await participant.abort(id);
  t.is(await moneyOf(5), 100);
});

onServer(
  "a read-only server does not confirm the commit of a transaction that it does not know",
  async (t) => {
    const { participant } = await open();
    await rows("SET GLOBAL read_only = 1");
    await t.throwsAsync(participant.commit(next()), { message: /is read-only/ });
    await rows("SET GLOBAL read_only = 0");
  },
);

onServer(
  "an administrator's slow transaction ends on a server that was read-only when it began",
  async (t) => {
    const { participant, on } = await open();
    await rows("SET GLOBAL read_only = 1");
    t.teardown(() => rows("SET GLOBAL read_only = 0"));
    const id = next();
    await on(id).query(add(89));
    await participant.prepare(id, []);
    await sleep(300);
    await participant.commit(id);
    t.is(await moneyOf(89), 101);
  },
);

onServer(
  "the columns of a transaction's statements have constant names, by which mysql2 caches",
  async (t) => {
    const names = new Set();
    const { participant, on } = await open({
      async getConnection() {
        const connection = await pool.getConnection();
        return {
          async query(options, values) {
            const result = await connection.query(options, values);
            for (const { name } of result[1] ?? []) names.add(name);
            return result;
          },
          release: () => connection.release(),
          destroy: () => connection.destroy(),
        };
      },
    });
    const sizes = [];
    for (const id of [next(), next()]) {
      await on(id).query(add(88));
      await participant.prepare(id, []);
      await participant.commit(id);
      // A repeated commit looks for the transaction's session.
      await participant.commit(id);
      sizes.push(names.size);
    }
    t.true(names.has("@@read_only"));
    t.is(sizes[1], sizes[0]);
  },
);

onServer("a participant with the same names does not see the transactions of another database", async (t) => {
  await rows("CREATE DATABASE IF NOT EXISTS staging");
  const { participant, on } = await open(pool, "orders");
  const id = next();
  await on(id).query(add(90));
  await participant.prepare(id, []);
  t.deepEqual((await open(server.pool({ database: "staging" }), "orders")).found, []);
  t.deepEqual((await open(pool, "orders")).found, [id]);
  await participant.commit(id);
  t.is(await moneyOf(90), 101);
});

for (const [row, end, money] of [
  [91, "commit", 101],
  [92, "abort", 100],
] as const)
  onServer(
    `a transaction whose id names no database is found in its own database, and can ${end}`,
    async (t) => {
      await rows("CREATE DATABASE IF NOT EXISTS staging");
      const id = next();
      const { xid, lock } = namesOf(prefixOf("a", "earlier"), id);
      const session = await server.pool().getConnection();
      for (const sql of [
        `DO GET_LOCK(${lock}, 0)`,
        `XA START ${xid}`,
        add(row),
        `XA END ${xid}`,
        `XA PREPARE ${xid}`,
      ])
        await session.query(sql);
      t.deepEqual((await open(server.pool({ database: "staging" }), "earlier")).found, []);
      t.deepEqual((await open(pool, "earlier")).found, [id]);
      session.destroy();
      const { participant, found, warnings } = await open(pool, "earlier");
      t.deepEqual(found, [id]);
      t.regex(warnings.join(), /ids name no database/);
      await participant[end](id);
      t.deepEqual([await moneyOf(row), (await open(pool, "earlier")).found], [money, []]);
    },
  );

onServer("MySQL's answer to a user who may not list transactions names the privilege", async (t) => {
  const refusal = Object.assign(new Error("XAER_RMERR: Fatal error occurred"), {
    errno: 1401,
    sqlState: "XAE03",
  });
  const refusing: MysqlPool = {
    async getConnection() {
      const connection = await pool.getConnection();
      return {
        query: (options, values) =>
          options.sql === "XA RECOVER" ? Promise.reject(refusal) : connection.query(options, values),
        release: () => connection.release(),
        destroy: () => connection.destroy(),
      };
    },
  };
  await t.throwsAsync(open(refusing), { message: /GRANT XA_RECOVER_ADMIN/ });
});

onServer("a plain read waits for prepared transactions if its own has another participant", async (t) => {
  const { participant, on } = await open();
  const [writer, alone, reader, aborted] = [next(), next(), next(), next()];
  const read = (id: string, spans: boolean) =>
    participant.perform(id, { text: "SELECT money FROM account WHERE id = 80" }, () => spans);
  await on(writer).query(add(80));
  await participant.prepare(writer, []);
  t.like(await read(alone, false), { rows: [{ money: 100 }] });
  await participant.perform(reader, { text: add(81) }, () => true);
  const [waiting, ended] = [read(reader, true), t.throwsAsync(read(aborted, true))];
  await sleep(50);
  await participant.abort(aborted);
  await ended;
  await participant.commit(writer);
  t.like(await waiting, { rows: [{ money: 101 }] });
  for (const id of [alone, reader]) await participant.abort(id);
});

onServer("searches, triggers and functions see the row that an earlier transaction adds", async (t) => {
  await rows("CREATE TABLE seat (id int PRIMARY KEY)");
  await rows("CREATE TABLE booking (seats int)");
  const count = "DECLARE n int; SELECT count(*) INTO n FROM seat";
  await rows(`CREATE FUNCTION seats() RETURNS int READS SQL DATA BEGIN ${count}; RETURN n; END`);
  await rows(
    `CREATE TRIGGER book BEFORE INSERT ON booking FOR EACH ROW BEGIN ${count}; SET NEW.seats = n; END`,
  );
  const { participant, on } = await open();
  for (const texts of [
    ["SELECT count(*) AS n FROM seat FOR UPDATE"],
    ["INSERT INTO booking VALUES (0)", "SELECT seats AS n FROM booking FOR UPDATE"],
    ["UPDATE account SET money = seats() WHERE id = 74", "SELECT money AS n FROM account WHERE id = 74"],
    ["SELECT seats() AS n FROM account WHERE id = 74 FOR UPDATE"],
  ]) {
    const [writer, reader] = [next(), next()];
    await on(writer).query("INSERT INTO seat VALUES (1)");
    await participant.prepare(writer, []);
    const results = Promise.all(texts.map((text) => participant.perform(reader, { text }, () => true)));
    await sleep(200);
    await participant.commit(writer);
    const last = (await results).at(-1);
    await participant.abort(reader);
    await rows("DELETE FROM seat");
    t.deepEqual(last.rows, [{ n: 1 }], texts[0]);
  }
});

onServer("a transaction that only locks keeps its locks until the decision", async (t) => {
  const { participant, on } = await open();
  const lock = "SELECT money FROM account WHERE id = 82 FOR UPDATE";
  const id = next();
  await on(id).query(lock);
  t.is(await participant.prepare(id, []), "yes");
  await t.throwsAsync(rows(`${lock} NOWAIT`));
  await participant.commit(id);
  t.deepEqual(await rows(`${lock} NOWAIT`), [[100]]);
});

onServer("with SERIALIZABLE, a plain read keeps its locks until the decision", async (t) => {
  const serializable = server.pool();
  serializable.pool.on("connection", (one) =>
    one.query("SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE"),
  );
  const read = "SELECT money FROM account WHERE id = 78";
  const [{ participant, on }, usual, id] = [await open(serializable), await open(), next()];
  await on(id).query(read);
  t.is(await participant.prepare(id, []), "yes");
  await t.throwsAsync(rows(`${read} FOR UPDATE NOWAIT`));
  await participant.commit(id);
  t.deepEqual(await rows(`${read} FOR UPDATE NOWAIT`), [[100]]);
  await usual.on(id).query(read);
  t.is(await usual.participant.prepare(id, []), "read-only");
});

onServer("writes are refused while a table cannot roll back, until it is converted or listed", async (t) => {
  const running = await open();
  await rows("CREATE DATABASE archive");
  for (const table of ["old", "archive.old"]) await rows(`CREATE TABLE ${table} (id int) ENGINE = MyISAM`);
  const attempt = async ({ participant }, text: string): Promise<string> => {
    const id = next();
    const done = participant.perform(id, { text });
    return done.then(() => "ran", String).finally(() => participant.abort(id));
  };
  t.regex(await attempt(running, "INSERT INTO old VALUES (1)"), /these tables: old\./);
  const restarted = await open();
  t.regex(restarted.warnings.join(), /these tables: old\./);
  t.regex(await attempt(restarted, add(83)), /tablesWithoutRollback/);
  t.is(await attempt(restarted, "SELECT count(*) FROM old"), "ran");
  const participant = mysql({ name: "listed", pool, tablesWithoutRollback: ["old"] });
  await participant.recover({ ...diskHost(), warn: t.fail });
  t.is(await attempt({ participant }, add(83)), "ran");
  t.regex(await attempt({ participant }, "INSERT INTO archive.old VALUES (1)"), /archive\.old/);
  await rows("ALTER TABLE old ENGINE = InnoDB");
  t.is(await attempt(running, "INSERT INTO old VALUES (1)"), "ran");
  t.regex(await attempt(running, "INSERT INTO `archive`.`old` VALUES (1)"), /archive\.old/);
  t.deepEqual(await rows("SELECT * FROM old UNION SELECT * FROM archive.old"), []);
});

onServer("a table that cannot roll back is found on each way to it, and stops no read", async (t) => {
  await rows("CREATE DATABASE attic");
  await rows("CREATE TABLE attic.box (n int) ENGINE = MyISAM");
  await rows("INSERT INTO attic.box VALUES (0)");
  await rows(
    "CREATE FUNCTION attic.fill() RETURNS int DETERMINISTIC BEGIN UPDATE box SET n = 1; RETURN 1; END",
  );
  t.teardown(() => rows("DROP DATABASE attic"));
  const attempt = ({ participant, on }, text: string, values?: unknown[]): Promise<string> => {
    const id = next();
    return on(id)
      .query(text, values)
      .then(() => "ran", String)
      .finally(() => participant.abort(id));
  };
  const outside = await open();
  t.is(await attempt(outside, add(83)), "ran");
  t.regex(await attempt(outside, "UPDATE account, attic.box SET n = 1"), /attic\.box/);
  t.regex(await attempt(outside, "UPDATE ?? SET n = 1", ["attic.box"]), /attic\.box/);
  t.regex(await attempt(outside, "SELECT attic.fill()"), /attic\.box/);
  await rows("CREATE TRIGGER spill AFTER INSERT ON x FOR EACH ROW UPDATE attic.box SET n = 1");
  t.regex(await attempt(await open(), "INSERT INTO x VALUES (70, '')"), /attic\.box/);
  await rows("DROP TRIGGER spill");
  const ansi = server.pool({ database: "attic" });
  ansi.pool.on("connection", (connection) => connection.query("SET sql_mode = 'ANSI'"));
  const inside = await open(ansi);
  for (const text of ["UPDATE box SET n = 1", "SELECT fill()"])
    t.regex(await attempt(inside, text), /tables: box/);
  t.is(await attempt(inside, "SELECT IFNULL(n, 0) FROM box FOR UPDATE"), "ran");
  t.deepEqual(await rows("SELECT n FROM attic.box"), [[0]]);
});

/** Returns "ran" or the error of a transaction with these statements, which is then rolled back. */
async function tryOut({ participant, on }, ...texts: (string | [string, unknown[]])[]): Promise<string> {
  const id = next();
  try {
    for (const text of texts) await on(id).query(...(typeof text === "string" ? [text] : text));
    return "ran";
  } catch (error) {
    return String(error);
  } finally {
    await participant.abort(id);
  }
}

onServer("a table or a value with the name of another database does not reach it", async (t) => {
  await rows("CREATE DATABASE account");
  t.teardown(() => rows("DROP DATABASE account"));
  await rows("CREATE TABLE account.log (n int) ENGINE = MyISAM");
  await rows("CREATE VIEW rich AS SELECT account.id FROM account");
  const own = await open();
  t.is(await tryOut(own, "UPDATE account SET money = 1 WHERE `account`.`id` = 77"), "ran");
  t.is(await tryOut(own, ["INSERT INTO ?? VALUES (?, ?)", ["x", 77, "account.log"]]), "ran");
  t.regex(await tryOut(own, ["UPDATE x, ??.?? SET n = ?", ["account", "log", 1]]), /account\.log/);
  t.regex(await tryOut(own, ["UPDATE ?? SET n = 1", [["x", "account.log"]]]), /account\.log/);
  await rows("CREATE TABLE account.fresh (n int)");
  t.regex(await tryOut(own, "INSERT INTO account.fresh VALUES (1)"), /account\.log/);
});

onServer("USE and EXECUTE do not hide a table that cannot roll back", async (t) => {
  await rows("CREATE DATABASE tenant");
  t.teardown(() => rows("DROP DATABASE tenant"));
  await rows("CREATE TABLE tenant.log (n int) ENGINE = MyISAM");
  const write = "INSERT INTO log VALUES (1)";
  await rows(`CREATE FUNCTION tenant.note() RETURNS int DETERMINISTIC BEGIN ${write}; RETURN 1; END`);
  const own = await open(server.pool({ connectionLimit: 1, multipleStatements: true }));
  const prepare = "PREPARE one FROM 'INSERT INTO tenant.log VALUES (1)'";
  t.regex(await tryOut(own, prepare, "EXECUTE one"), /refuses writes/);
  t.regex(await tryOut(own, `USE tenant; ${write}`), /tenant\.log/);
  t.regex(await tryOut(own, "USE tenant; SELECT note()"), /tenant\.log/);
  t.is(await tryOut(own, "USE tenant", "SELECT n FROM log FOR UPDATE"), "ran");
  // The connection keeps its database in the pool.
  for (const text of [write, "SELECT note()"]) t.regex(await tryOut(own, text), /tenant\.log/);
  t.is(await tryOut(own, "USE test", add(76)), "ran");
  t.regex(await tryOut(own, ["USE ??", ["tenant"]], write), /tenant\.log/);
  t.deepEqual(await rows("SELECT n FROM tenant.log"), []);
  await rows("ALTER TABLE tenant.log ENGINE = InnoDB");
  t.is(await tryOut(own, write), "ran");
});

onServer("a plain read waits for the database that USE or EXECUTE reaches", async (t) => {
  await rows("CREATE DATABASE IF NOT EXISTS staging");
  await rows("DROP DATABASE IF EXISTS archive");
  for (const [n, [first, text]] of [
    ["USE test", "SELECT money FROM account WHERE id = 75"],
    ["PREPARE one FROM 'SELECT money FROM test.account WHERE id = 75'", "EXECUTE one"],
  ].entries()) {
    const [writer, reader] = [await open(), await open(server.pool({ database: "staging" }))];
    const [written, id] = [next(), next()];
    await reader.on(id).query(first);
    await writer.on(written).query(add(75));
    await writer.participant.prepare(written, []);
    const waiting = reader.participant.perform(id, { text }, () => true);
    await sleep(200);
    await writer.participant.commit(written);
    const result = await waiting;
    await reader.participant.abort(id);
    t.like(result, { rows: [{ money: 101 + n }] });
  }
});

onServer("a read's wait changes nothing that the session knows of its last statement", async (t) => {
  const { participant } = await open();
  const id = next();
  const query = (text: string) => participant.perform(id, { text }, () => true);
  await query(add(85));
  t.like(await query("INSERT INTO x SELECT 85, '' FROM DUAL WHERE ROW_COUNT() = 1"), { rowCount: 1 });
  await query("SELECT SQL_CALC_FOUND_ROWS id FROM account LIMIT 1");
  t.like(await query("SELECT FOUND_ROWS() AS n FROM DUAL"), { rows: [{ n: 100 }] });
  await query("INSERT IGNORE INTO x VALUES (85, '')");
  t.like(await query("SELECT @@warning_count AS n FROM DUAL"), { rows: [{ n: 1 }] });
  await participant.abort(id);
});

onServer(
  "a plain read waits for another database's transaction only if it names that database",
  async (t) => {
    await rows("CREATE DATABASE IF NOT EXISTS staging");
    const [writer, reader] = [await open(), await open(server.pool({ database: "staging" }))];
    const [written, id] = [next(), next()];
    const read = (text: string) => reader.participant.perform(id, { text }, () => true);
    await writer.on(written).query(add(86));
    await writer.participant.prepare(written, []);
    await read("SELECT 1 FROM DUAL");
    const waiting = read("SELECT money FROM test.account WHERE id = 86");
    await sleep(50);
    await writer.participant.commit(written);
    t.like(await waiting, { rows: [{ money: 101 }] });
    await reader.participant.abort(id);
  },
);

onServer("a plain read waits for the database behind a view", async (t) => {
  await rows("CREATE DATABASE IF NOT EXISTS report");
  await rows("CREATE OR REPLACE VIEW report.balance AS SELECT id, money FROM test.account");
  const [writer, reader] = [await open(), await open(server.pool({ database: "report" }))];
  const [written, id] = [next(), next()];
  await writer.on(written).query(add(79));
  await writer.participant.prepare(written, []);
  const waiting = reader.participant.perform(
    id,
    { text: "SELECT money FROM balance WHERE id = 79" },
    () => true,
  );
  await sleep(50);
  await writer.participant.commit(written);
  t.like(await waiting, { rows: [{ money: 101 }] });
  await reader.participant.abort(id);
});

onServer("a stored id without the database's tag is found and committed", async (t) => {
  const id = next();
  const { xid } = namesOf(databasePrefixOf("a", "untagged", "test"), id);
  const session = await server.pool().getConnection();
  for (const sql of [`XA START ${xid}`, add(87), `XA END ${xid}`, `XA PREPARE ${xid}`])
    await session.query(sql);
  session.destroy();
  const { participant, found } = await open(pool, "untagged");
  t.deepEqual(found, [id]);
  await participant.commit(id);
  t.is(await moneyOf(87), 101);
});

onServer("the check of an unknown table does not take the transaction's snapshot", async (t) => {
  const { participant, on } = await open();
  await rows("CREATE TABLE recent (id int)");
  const id = next();
  await on(id).query("INSERT INTO recent VALUES (1)");
  await on(id).query("UPDATE recent AS one SET id = 2");
  await on(id).query("DELETE one FROM recent AS one");
  await rows(add(84));
  t.like(await on(id).query("SELECT money FROM account WHERE id = 84"), { rows: [{ money: 101 }] });
  await participant.abort(id);
});

onServer("settings that break atomicity are reported", async (t) => {
  t.deepEqual((await open()).warnings, []);
  await rows("SET GLOBAL innodb_flush_log_at_trx_commit = 2");
  t.regex((await open()).warnings.join(), /power failure/);
  await rows("SET GLOBAL innodb_flush_log_at_trx_commit = 0");
  await t.throwsAsync(open(), { code: "COTERIE_OPTION", message: /innodb_flush_log_at_trx_commit = 1/ });
});
