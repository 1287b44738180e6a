import { DatabaseSync } from "node:sqlite";
import { setTimeout } from "node:timers/promises";
import { systemClock } from "@coterie/host";
import test from "ava";
import { sqlite } from "../../../src/index.ts";
import { diskHost } from "../../support/disk-host.ts";
import { stateOf } from "../../support/virtual-time.ts";
import { before, id, open, sharedFile, whileRead } from "./databases.ts";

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

test("a transaction that is aborted as it gets the lock releases the database", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (id INTEGER PRIMARY KEY)");
  await query(1, "INSERT INTO x VALUES (1)");
  const late = t.throwsAsync(query(2, "INSERT INTO x VALUES (2)"), { code: "COMMIT_CONFLICT" });
  await Promise.all([participant.commitAlone!(id(1)), participant.abort(id(2)), late]);
  await query(3, "INSERT INTO x VALUES (3)");
  await participant.commitAlone!(id(3));
  t.deepEqual(rows("SELECT id FROM x"), [[1], [3]]);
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

test("a write between a transaction's work and its vote is a conflict", async (t) => {
  for (const write of ["UPDATE x SET n = 5", "ALTER TABLE x RENAME TO y", "BEGIN IMMEDIATE"]) {
    const { admin, start, rows } = sharedFile(t);
    const { database, participant, query } = await start("a");
    await query(1);
    before(database, "BEGIN IMMEDIATE", () => admin.exec(write));
    await t.throwsAsync(participant.prepare(id(1), []), { code: "COMMIT_CONFLICT" }, write);
    t.deepEqual(rows("SELECT id FROM coterie_promises"), []);
  }
});

test("a vote belongs to the node that has stored it, and not to its coordinator", async (t) => {
  const { start } = sharedFile(t);
  const { participant, query } = await start("b");
  await query(1);
  await participant.prepare(id(1), []);
  t.deepEqual([(await start("a")).found, (await start("b")).found], [[], [id(1)]]);
});

test("a reader with other participants keeps the file until the decision", async (t) => {
  const { participant, query, rows } = await open(t, "CREATE TABLE x (key INTEGER PRIMARY KEY)");
  await query(1, "SELECT * FROM x");
  t.is(await participant.prepare(id(1), [{ node: "b", name: "other" }]), "yes");
  t.deepEqual(rows("SELECT id FROM coterie_promises"), [[id(1)]]);
  const writing = query(0, "INSERT INTO x VALUES (1)");
  await participant.commit(id(1));
  await writing;
  t.deepEqual(rows("SELECT id FROM coterie_promises"), []);
});

test("a read-only connection takes part without a vote", async (t) => {
  const { connect, start } = sharedFile(t);
  await start("a");
  const { participant, query } = await start("b", "shop", connect({ readOnly: true }));
  t.like(await query(1, "SELECT n FROM x"), { rowCount: 1 });
  t.is(await participant.prepare(id(1), [{ node: "b", name: "other" }]), "read-only");
});

test("a direct writer's timer runs between two prepared transactions", async (t) => {
  const { admin, connect, rows } = sharedFile(t);
  const participant = sqlite({ name: "shop", database: connect() });
  await participant.recover({ ...diskHost(), clock: systemClock() });
  const update = (serial: number) => participant.perform(id(serial), { text: "UPDATE x SET n = n + 1" });
  await update(1);
  await participant.prepare(id(1), []);
  const next = update(2).then(() => participant.prepare(id(2), []));
  const direct = setTimeout(1).then(() => admin.exec("UPDATE x SET n = 10 * n"));
  // The timer becomes due during the commit's sync.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3);
  await Promise.all([participant.commit(id(1)), direct, next]);
  await participant.commit(id(2));
  t.deepEqual(rows(), [11]);
});
