import { readFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { setTimeout } from "node:timers/promises";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { openSqliteOutbox } from "../src/index.ts";
import { begin, checkRows, contract, services, withPut } from "./support/contract.ts";

// The relays share the application's connection, on which they could see rows that are not committed.
const connection = new DatabaseSync(":memory:");
const database = {
  open: (options) => openSqliteOutbox(connection, options),
  run: (sql) => connection.exec(sql),
  async transaction(work, end = "COMMIT") {
    connection.exec("BEGIN");
    try {
      await work(connection);
    } finally {
      connection.exec(end);
    }
  },
};

contract("SQLite", database);

test.serial("SQLite: a database that returns arrays and bigints delivers its rows", (t) => {
  const unusual = new DatabaseSync(":memory:", { returnArrays: true, readBigInts: true });
  return checkRows(t, {
    open: (options) => openSqliteOutbox(unusual, options),
    run: (sql) => unusual.exec(sql),
    transaction: (work) => work(unusual),
  });
});

test.serial("SQLite: the relay's changes are not part of a transaction that rolls back", async (t) => {
  const { relay, write, arrived, errors } = await begin(t, database);
  await write([1]);
  const running = relay(
    {},
    withPut((put) => put().then(() => connection.exec("BEGIN"))),
  );
  await until(() => running.metrics().delivered === 1);
  connection.exec("ROLLBACK");
  t.deepEqual([await arrived(), errors, running.metrics().delivered], [[1], [], 1]);
});

test.serial("SQLite: a relay that cannot reach the queues leaves the rows to others", async (t) => {
  const { outbox, name, relay, write, arrived } = await begin(t, database);
  await write([1]);
  const timeout = Object.assign(new Error("no majority"), { name: "TimeoutError" });
  const cutOff = relay(
    { pollMs: 60_000, retryMs: 1 },
    withPut(() => Promise.reject(timeout)),
  );
  await until(() => cutOff.metrics().postponed === 1);
  outbox.put(connection, name, 2);
  await setTimeout(30);
  relay();
  t.deepEqual([await arrived(), cutOff.metrics().postponed], [[1, 2], 1]);
});

test.serial("SQLite: an idle relay looks less and less often, until a row is written", async (t) => {
  const { name, outbox } = await begin(t, database);
  const waits = [];
  let wakeUp = () => {};
  const clock = {
    now: () => 0,
    wake(at, wake) {
      waits.push(at);
      wakeUp = wake;
      return () => {};
    },
  };
  const idle = outbox.relay(
    { clock, failed: new AbortController().signal, measure: () => () => {} },
    services,
  );
  for (let count = 2; count <= 10; count++) {
    wakeUp();
    await until(() => waits.length === count);
  }
  outbox.put(connection, name, 1);
  await until(() => waits.length === 11);
  t.deepEqual(waits, [0, 4, 8, 16, 32, 64, 128, 256, 500, 500, 4]);
  await idle.close();
});

test.serial("SQLite: a table without the optional columns is delivered", async (t) => {
  const { relay } = await begin(t, database);
  connection.exec(readFileSync(new URL("stored/first.sql", import.meta.url), "utf8"));
  const outbox = await database.open();
  relay({}, services, outbox);
  await until(async () => (await outbox.counts()).waiting === 0);
  t.like(await services.queues.existing("mails").peek(), [{ body: { to: "ada", at: new Date(5) } }]);
  t.like(await services.tasks.search({ name: "greet", status: "waiting" }), { tasks: [{ input: "Ada" }] });
});

/** An outbox in a file, whose connection has a busy timeout that outlasts the test, and a second connection. */
function shared(t, journal) {
  const folder = temporaryFolder(t);
  const [own, other] = [0, 1].map(() => new DatabaseSync(join(folder, "shop.db")));
  own.exec(`PRAGMA journal_mode = ${journal}; PRAGMA synchronous = OFF; PRAGMA busy_timeout = 20000`);
  const open = (options) => openSqliteOutbox(own, options);
  return { own, other, open, run: (sql) => own.exec(sql), transaction: (work) => work(own) };
}

// The lock is released by this process, so a wait that blocked the event loop would end with an error.
for (const journal of ["WAL", "DELETE"])
  test.serial(
    `SQLite, ${journal}: all calls wait for the lock of another connection without blocking`,
    async (t) => {
      const file = shared(t, journal);
      const whileLocked = async (act) => {
        file.other.exec("BEGIN EXCLUSIVE");
        const result = act();
        await setTimeout(150);
        t.is(file.own.prepare("PRAGMA busy_timeout").get().timeout, 20_000);
        file.other.exec("COMMIT");
        return result;
      };
      const { outbox, relay, write, arrived, errors } = await whileLocked(() => begin(t, file));
      await write([1]);
      const [counts, ...others] = await whileLocked(() =>
        Promise.all([outbox.counts(), outbox.failed(), outbox.retry(1), outbox.discard(1)]),
      );
      t.deepEqual([counts.waiting, ...others], [1, [], false, false]);
      await whileLocked(() => relay());
      t.deepEqual([await arrived(), errors], [[1], []]);
    },
  );

test.serial("SQLite: a backlog is scanned in steps, and holds back no other queue", async (t) => {
  const file = shared(t, "WAL");
  const { relay, write, arrived } = await begin(t, { ...file, open: () => file.open() });
  const outbox = await file.open();
  file.run(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10001)
    INSERT INTO coterie_outbox (kind, queue, body) SELECT 'task', 'full', x'00' FROM n;
    UPDATE coterie_outbox SET error = 'full', held_until = ${Date.now() + 100_000} WHERE id = 1;
    UPDATE coterie_outbox SET error = 'bad', failed_at = 1 WHERE id IN (5000, 5001, 10001)`);
  let hasTurned = false;
  setImmediate(() => (hasTurned = true));
  t.like(await outbox.counts(), { waiting: 9_998, failed: 3 });
  t.true(hasTurned);
  const failed = async (options) => (await outbox.failed(options)).map(({ id }) => id);
  t.deepEqual(
    [await failed({ limit: 2 }), await failed({ after: 5_000 })],
    [
      [5_000, 5_001],
      [5_001, 10_001],
    ],
  );
  await write([1]);
  const running = relay();
  await until(async () => (await outbox.counts()).waiting === 9_998);
  t.like(running.metrics(), { delivered: 1, failed: 0 });
  file.run("DELETE FROM coterie_outbox");
  t.deepEqual(await arrived(), [1]);
});

test.serial(
  "SQLite: a claim skips the backlog of a held queue, also while many rows are blocked",
  async (t) => {
    const file = shared(t, "WAL");
    const { relay, write, arrived } = await begin(t, { ...file, open: () => file.open() });
    const outbox = await file.open();
    file.run(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 15002)
    INSERT INTO coterie_outbox (kind, queue, body) SELECT 'task', 'full', x'00' FROM n;
    UPDATE coterie_outbox SET error = 'full', held_until = ${Date.now() + 100_000} WHERE id = 1;
    UPDATE coterie_outbox SET queue = 'blocked', key = 'k', held_until = -10001 WHERE id > 10000;
    UPDATE coterie_outbox SET error = 'bad', failed_at = 1 WHERE id = 10001`);
    const prepare = file.own.prepare.bind(file.own);
    const plans = [];
    file.own.prepare = (sql) => {
      if (sql.includes("AS unheld")) plans.push(...prepare(`EXPLAIN QUERY PLAN ${sql}`).all());
      return prepare(sql);
    };
    await write([1]);
    relay();
    await until(async () => (await outbox.counts()).waiting === 15_001);
    t.regex(plans.map(({ detail }) => detail).join("\n"), /_held \(held_until=\? AND id>\?\)/);
    file.run("DELETE FROM coterie_outbox");
    t.deepEqual(await arrived(), [1]);
  },
);

test.serial("SQLite: a wrapper that does not show whether a transaction is open is refused", async (t) => {
  const { own } = shared(t, "WAL");
  const wrapper = { exec: (sql) => own.exec(sql), prepare: (sql) => own.prepare(sql) };
  await t.throwsAsync(openSqliteOutbox(wrapper), { name: "OptionError" });
});

test.serial("SQLite: a relay reports a transaction that stays open", async (t) => {
  const file = shared(t, "WAL");
  const outbox = await openSqliteOutbox(file.own);
  const errors = [];
  let now = 0;
  const wake = (at, act) => {
    const turn = setImmediate(() => {
      now = at;
      act();
    });
    return () => clearImmediate(turn);
  };
  file.run("BEGIN");
  const host = {
    clock: { now: () => now, wake },
    failed: new AbortController().signal,
    measure: () => () => {},
  };
  const relay = outbox.relay(host, services, { onError: (error) => errors.push(error) });
  await until(() => errors.length > 0);
  await relay.close();
  t.regex(errors[0].message, /has been busy/);
  // The relay has not read in the transaction, so the transaction can still write after another connection.
  file.other.exec("CREATE TABLE orders (id)");
  t.notThrows(() => outbox.add(file.own, "mail", 1));
});

test.serial(
  "SQLite: a call that waits for a lock does not join a transaction that begins in the meantime",
  async (t) => {
    const file = shared(t, "WAL");
    const outbox = await file.open();
    void outbox.put(file.own, "mail", 1);
    file.run("UPDATE coterie_outbox SET failed_at = 1");
    file.other.exec("BEGIN IMMEDIATE");
    const discarded = outbox.discard(1);
    file.other.exec("COMMIT");
    file.run("BEGIN");
    await setTimeout(30);
    file.run("ROLLBACK");
    t.deepEqual([await discarded, await outbox.failed()], [true, []]);
  },
);
