// One relay and its table in virtual time. The test plays the queues, and delays or fails statements.
import { DatabaseSync } from "node:sqlite";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { openSqliteOutbox } from "../src/index.ts";
import { openOutbox } from "../src/outbox.ts";
import { Layout, Table } from "../src/table.ts";

const layout = new Layout("outbox", {
  now: "now()",
  idType: "INTEGER PRIMARY KEY",
  bytesType: "BLOB",
  random: "hex(randomblob(16))",
});
const errorNamed = (name) => Object.assign(new Error(name), { name });

/** `scene.put` and `scene.statement` run before each put and instead of each statement. `scene.puts` lists the bodies. */
async function open() {
  const [clock, sqlite, failure] = [new ManualClock(), new DatabaseSync(":memory:"), new AbortController()];
  sqlite.function("now", () => 1_600_000_000_000 + clock.time);
  sqlite.exec(layout.create);
  const run = async (sql, values = []) => scene.statement(sql, () => sqlite.prepare(sql).all(...values));
  const database = {
    query: ([sql, values]) => run(sql, values),
    write: (sql) => run(sql),
    text: (value) => `'${value}'`,
  };
  const queues = {
    open: async (name, { rememberMs }) =>
      Object.assign(scene.settings, rememberMs && { rememberMs }) && { name },
    log: { read: async () => ({ settings: { ...scene.settings } }) },
    existing: () => ({ put: async (body, options) => scene.puts.push(body) && scene.put(body, options) }),
  };
  const host = {
    clock,
    failed: failure.signal,
    warn: (text) => scene.warnings.push(text),
    measure: () => ++scene.measures && (() => scene.measures--),
  };
  const scene = {
    ...{
      clock,
      sqlite,
      failure,
      puts: [],
      warnings: [],
      errors: [],
      measures: 0,
      settings: { rememberMs: 1, bytesMax: 1_000 },
    },
    table: new Table(database, layout),
    statement: (_, real) => real(),
    put() {},
    sleep: (ms) => new Promise((resolve) => clock.wake(clock.time + ms, resolve)),
    write(bodies, options, queue = "mail") {
      for (const body of bodies) scene.outbox.put(sqlite, queue, body, options);
    },
    rows: (where = "true") =>
      sqlite
        .prepare(`SELECT id FROM outbox WHERE ${where} ORDER BY id`)
        .all()
        .map(({ id }) => id),
    relay: (options) =>
      scene.outbox.relay(
        host,
        { queues },
        { leaseMs: 1_000, onError: (error) => scene.errors.push(error.code ?? error.name), ...options },
      ),
  };
  scene.outbox = await openOutbox(database, layout, (_, write) => {
    const [sql, values] = write().statement;
    sqlite.prepare(sql).run(...values);
  });
  return scene;
}

test("a claim skips held rows, the later rows of their keys, and queues that are held after an error", async (t) => {
  const { table, write, clock } = await open();
  const claim = async (count = 9) => (await table.claim(count, 1_000)).map(({ id }) => id);
  write([1], { key: "a" });
  write([2]);
  const [first, second] = await table.claim(2, 1_000);
  write([3], { key: "a" });
  write([4], { key: "a" }, "other");
  write([5], { key: "b" });
  write([6]);
  t.deepEqual(await claim(), [4, 5, 6]);
  await table.write(table.postponed([second], new Error("full"), 5_000));
  write([7]);
  await clock.pass(1_000);
  t.deepEqual(await claim(), [4]);
  await clock.pass(4_000);
  const again = await table.claim(2, 1_000);
  t.like(again, [{ id: 1, attempts: 2, triedMs: 5_000, uid: first.uid }, { id: 2 }]);
  // The first relay has lost its rows, so its statements change nothing.
  const error = new Error("late");
  for (const sql of [
    table.released([first, second]),
    table.failed(first, error),
    table.postponed([first], error, 60_000),
  ])
    await table.write(sql);
  t.deepEqual([await claim(), (await table.counts()).failed], [[4], 0]);
  await table.write(table.released([again[0]]));
  await table.write(table.failed(again[1], error));
  t.deepEqual(await claim(), [1, 3, 5, 6, 7]);
});

test("an earlier row is not held back by a later one, and the longest hold is not taken for a wrong clock", async (t) => {
  const { table, write, sqlite, clock } = await open();
  write([1, 2], { key: "a" });
  sqlite.exec("UPDATE outbox SET held_until = now() + 120000 WHERE id = 2");
  clock.time -= 5_000;
  t.like(await table.claim(9, 1_000), { length: 1, 0: { id: 1, options: { delayMs: 0 } } });
});

test("retry and discard change only a failed row, which then counts as new", async (t) => {
  const scene = await open();
  const { outbox, write, clock, rows, errors, puts } = scene;
  write([1, 2]);
  scene.put = () => Promise.reject(errorNamed("OptionError"));
  scene.relay({ rememberMs: 1_000, pollMs: 60_000 });
  await clock.pass(100_000);
  scene.put = () => {};
  t.deepEqual([await outbox.retry(2), await outbox.retry(2)], [true, false]);
  t.deepEqual(await outbox.counts(), { waiting: 1, failed: 1, oldestMs: 100_000 });
  await clock.pass(10);
  t.deepEqual([puts, rows(), errors], [[1, 2, 2], [1], ["OUTBOX_DELIVERY", "OUTBOX_DELIVERY"]]);
  for (const call of [outbox.retry, outbox.discard]) await t.throwsAsync(call("1"), { name: "OptionError" });
});

test("the rows behind a failed row are marked, and the relay then only reads", async (t) => {
  const scene = await open();
  scene.write([1, 2, 3], { key: "a" });
  scene.put = () => Promise.reject(errorNamed("OptionError"));
  scene.relay();
  await scene.clock.pass(100);
  const verbs = new Set();
  scene.statement = (sql, real) => verbs.add(sql.split(" ")[0]) && real();
  await scene.clock.pass(5_000);
  t.deepEqual([scene.puts, scene.rows("held_until = -1"), [...verbs]], [[1], [1, 2, 3], ["SELECT"]]);
});

test("a relay puts no row after its lease, which counts from before the claim", async (t) => {
  const scene = await open();
  const limits = [];
  scene.write([1, 2, 3, 4], { key: "a" });
  scene.statement = (sql, real) => (sql.includes("attempts + 1") ? scene.sleep(300).then(real) : real());
  scene.put = (_, { timeoutMs }) => limits.push(timeoutMs) && scene.sleep(350);
  scene.relay();
  await scene.clock.pass(1_100);
  t.deepEqual([limits, scene.rows(), scene.rows("held_until > 0")], [[700, 350], [3, 4], []]);
});

test("the outcomes of a batch are recorded before the next claim, although the database fails or is busy", async (t) => {
  for (const fault of [() => Promise.reject(errorNamed("Down")), () => undefined])
    for (const pattern of [/^DELETE/, /failed_at = /, /error = '/, /held_until = 0 /]) {
      const scene = await open();
      let faults = 2;
      scene.write(["good", "bad"], { key: "a" });
      scene.write(["later", "untried"], { key: "b" });
      scene.put = (body) =>
        ({
          bad: () => Promise.reject(errorNamed("OptionError")),
          later: () => Promise.reject(new Error("full")),
        })[body]?.();
      scene.statement = (sql, real) => (pattern.test(sql) && faults-- > 0 ? fault() : real());
      scene.relay({ retryMs: 2_000, leaseMs: 100 });
      await scene.clock.pass(9_000);
      t.deepEqual(
        [
          faults < 0,
          scene.puts.filter((body) => body !== "later"),
          scene.rows(),
          scene.rows("failed_at > 0"),
        ],
        [true, ["good", "bad"], [2, 3, 4], [2]],
      );
    }
});

test("a row is given up only for an error that it would get again", async (t) => {
  for (const [name, length, isFinal] of [
    ["CommandTooLargeError", 1, true],
    ["QueueFullError", 681, true],
    ["QueueFullError", 680, false],
    ["TimeoutError", 681, false],
    ["NoQueueError", 1, false],
    [undefined, 1, false],
  ]) {
    const scene = await open();
    scene.write([new Uint8Array(Math.max(0, length - 3))]);
    scene.put = () => Promise.reject(name && errorNamed(name));
    scene.relay();
    await scene.clock.pass(10);
    t.deepEqual(
      [scene.rows("error IS NOT NULL"), scene.rows("failed_at > 0").length],
      [[1], Number(isFinal)],
      `${name} ${length}`,
    );
  }
  const { outbox, sqlite, relay, clock, rows } = await open();
  outbox.add(sqlite, "job", 1);
  relay();
  await clock.pass(10);
  t.deepEqual(rows("error LIKE '%pass { queues, tasks }%' AND failed_at IS NULL"), [1]);
});

test("a queue that was created again is told to remember ids, after an error or after ten seconds", async (t) => {
  const scene = await open();
  const { write, clock, settings } = scene;
  const remembered = [];
  scene.put = (body) =>
    remembered.push(settings.rememberMs) === 2 && Promise.reject(errorNamed(`NoQueueError ${body}`));
  scene.relay({ rememberMs: 500, retryMs: 10 });
  for (const ms of [100, 11_000, 100]) {
    write([1]);
    await clock.pass(ms);
    settings.rememberMs = 1;
  }
  t.deepEqual(remembered, [500, 1, 500, 500]);
});

test("a relay steps back only if no put of its batch has reached the queues", async (t) => {
  for (const [names, wanted] of [
    ...["TimeoutError", "OutcomeUnknownError", "BusyError", "StoppedError"].map((name) => [[name], false]),
    [["QueueFullError"], true],
    [["TimeoutError", ""], true],
  ]) {
    const scene = await open();
    scene.write(names);
    scene.write(["next"], {}, "other");
    scene.put = (name) => name.endsWith("Error") && Promise.reject(errorNamed(name));
    scene.relay({ batchMax: names.length });
    await scene.clock.pass(1_900);
    t.is(scene.puts.length > names.length, wanted, `${names}`);
    await scene.clock.pass(200);
    t.true(scene.puts.length > names.length);
  }
});

test("a row that is written during a look is delivered at once, and the pauses begin again", async (t) => {
  const scene = await open();
  scene.relay({ pollMs: 60_000 });
  await scene.clock.pass(5_000);
  const looked = Promise.withResolvers();
  scene.statement = (_, real) => {
    const rows = real();
    scene.statement = (_, real) => real();
    looked.resolve(scene.write([1]));
    return rows;
  };
  await scene.clock.pass([...scene.clock.alarms][0].at - scene.clock.time + 5);
  await looked.promise;
  t.deepEqual(scene.puts, [1]);
});

test("a relay that is closed, interrupted or on a failed host stops, and leaves no timer or metric", async (t) => {
  for (const how of ["closed", "interrupted", "failed"]) {
    const scene = await open();
    let deletes = 0;
    scene.write([1, 2], { key: "a" });
    scene.put = (_, { signal }) =>
      new Promise((resolve, reject) => {
        signal.addEventListener("abort", () => reject(signal.reason));
        if (how !== "interrupted") void scene.sleep(100).then(resolve);
      });
    scene.statement = (sql, real) => (sql.startsWith("DELETE") && deletes++ === 0 ? undefined : real());
    const relay = scene.relay();
    await scene.clock.pass(50);
    const closed = how === "failed" ? scene.failure.abort() : relay.close({ timeoutMs: 200 });
    await scene.clock.pass(300);
    await closed;
    const left = { closed: [2], interrupted: [1, 2], failed: [] }[how];
    t.deepEqual(
      [scene.rows(), scene.rows("error IS NOT NULL"), scene.errors, scene.measures, scene.clock.alarms.size],
      [left, [], [], 0, 0],
      how,
    );
  }
});

test("without onError a relay warns once a minute, and a database that is busy now and then is no error", async (t) => {
  const scene = await open();
  scene.statement = () => Promise.reject(errorNamed("Down"));
  const relay = scene.relay({ onError: undefined });
  await scene.clock.pass(59_000);
  t.deepEqual([scene.warnings.length, relay.metrics().databaseErrors < 60], [1, true]);
  await scene.clock.pass(3_000);
  t.is(scene.warnings.length, 2);
  await relay.close();

  scene.relay();
  for (const isBusy of [true, false, true]) {
    scene.statement = (sql, real) => (isBusy && sql.startsWith("UPDATE") ? undefined : real());
    scene.write([1]);
    await scene.clock.pass(9_000);
  }
  t.deepEqual(scene.errors, []);
  await scene.clock.pass(2_000);
  t.deepEqual(scene.errors, ["COTERIE_TIMEOUT"]);
});

test("SQLite: a relay's statement that fails is rolled back and reported, and the connection stays usable", async (t) => {
  const [sqlite, clock, errors] = [new DatabaseSync(":memory:"), new ManualClock(), []];
  await t.throwsAsync(openSqliteOutbox(sqlite, { table: "a.b" }), { name: "OptionError" });
  const outbox = await openSqliteOutbox(sqlite);
  void outbox.put(sqlite, "mail", 1);
  const host = { clock, failed: new AbortController().signal, measure: () => () => {} };
  for (const action of ["FAIL", "ROLLBACK"]) {
    sqlite.exec(
      `CREATE TRIGGER ${action}ing AFTER UPDATE ON coterie_outbox BEGIN SELECT RAISE(${action}, '${action}'); END`,
    );
    const relay = outbox.relay(
      host,
      { queues: { open() {} } },
      { onError: ({ message }) => errors.push(message) },
    );
    await clock.pass(10);
    await relay.close();
    sqlite.exec(`BEGIN; DROP TRIGGER ${action}ing; COMMIT`);
  }
  t.deepEqual(
    [errors, sqlite.prepare("SELECT attempts FROM coterie_outbox").get().attempts],
    [["FAIL", "ROLLBACK"], 0],
  );
  t.throws(() => outbox.relay({}, {}), { message: /must be a host/ });
});
