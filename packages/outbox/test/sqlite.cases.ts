// @ts-nocheck
import { readFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { setTimeout } from "node:timers/promises";
import test from "ava";
import { openSqliteOutbox } from "../src/index.ts";
import { begin, checkRows, contract, services, until, withPut } from "./contract.ts";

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
  const idle = outbox.relay({ clock, failed: new AbortController().signal }, services);
  for (let count = 2; count <= 10; count++) {
    wakeUp();
    await until(() => waits.length === count);
  }
  outbox.put(connection, name, 1);
  await until(() => waits.length === 11);
  t.deepEqual(waits, [0, 4, 8, 16, 32, 64, 128, 256, 500, 500, 4]);
  await idle.close();
});

test.serial("SQLite: a table of the first release is delivered", async (t) => {
  const { relay } = await begin(t, database);
  connection.exec(readFileSync(new URL("stored/first.sql", import.meta.url), "utf8"));
  const outbox = await database.open();
  relay({}, services, outbox);
  await until(async () => (await outbox.counts()).waiting === 0);
  t.like(await services.queues.existing("mails").peek(), [{ body: { to: "ada", at: new Date(5) } }]);
  t.like(await services.tasks.list("greet", { state: "waiting" }), { tasks: [{ input: "Ada" }] });
});
