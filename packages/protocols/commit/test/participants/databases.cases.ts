// The participants for PostgreSQL and MySQL, with a fault at each statement. The servers are fakes in virtual time.
import { deepEqual, equal } from "node:assert/strict";
import { idle } from "@coterie/test-support";
import test from "ava";
import { mysql, postgres } from "../../src/index.ts";
import { isConflict } from "../../src/node/task-runner.ts";
import { isServerError } from "../../src/participants/postgres/server.ts";
import { checkStatements } from "../../src/participants/postgres/statements.ts";
import { checkQuery } from "../../src/participants/query.ts";
import { FakeMysql, FakePostgres, faults } from "../support/fake-servers.ts";
import { id } from "../support/virtual-time.ts";

const open = (server, name = "db") =>
  (server instanceof FakeMysql ? mysql : postgres)({ name, pool: server.pool });
const recover = (server, participant, warn = () => {}) =>
  participant.recover({ id: "a", clock: server.clock, warn });

/** Runs one transaction as a node does. Returns the number of changes that the caller is told of. */
async function run(server, participant, text, end) {
  const { clock } = server;
  const repeat = async (verb) => {
    while (await participant[verb](id(1)).catch((error) => error.code !== "COMMIT_LOST"))
      await clock.sleep(200);
    return Number(verb === "commit");
  };
  const worked = participant.perform(id(1), { text }).catch(() => false);
  if (!(await Promise.race([worked, clock.sleep(15_000)])) || end === "give up") return repeat("abort");
  if (end === "alone")
    return participant.commitAlone(id(1)).then(
      () => 1,
      () => repeat("abort"),
    );
  const vote = await participant.prepare(id(1), []).catch(() => "no");
  return vote === "read-only" ? 0 : repeat(vote === "yes" ? end : "abort");
}

/** Returns the statements of the transaction. */
async function trial(server, text, end, plan) {
  const { clock } = server;
  const participant = open(server);
  await clock.until(recover(server, participant));
  Object.assign(server, { statements: [], faults: new Map(plan) });
  const told = await clock.until(run(server, participant, text, end));
  const { statements } = server;
  const story = `${end}: ${statements.map((one, i) => `${one.slice(0, 24)} ${server.faults.get(i) ?? ""}`).join("; ")}`;
  const changes = text === "SELECT 1 + 1" ? 0 : told;
  deepEqual([server.commits, server.open], [changes, []], story);
  const isPatient = plan.every(([, fault]) => fault === "slow") && server.poolSize > 1;
  const isLong = (index) =>
    /^(UPDATE|SAVEPOINT|PREPARE|COMMIT$|XA PREPARE|XA COMMIT)/.test(statements[index]);
  if (
    isPatient &&
    plan.every(([index]) => isLong(index)) &&
    /commit|alone/.test(end) &&
    text !== "SELECT 1 + 1"
  )
    equal(told, 1, story);
  await clock.pass(60_000);
  deepEqual([server.commits, server.open, server.mistakes, server.inUse], [changes, [], [], 0], story);
  for (const { client } of server.idle) equal(client.listenerCount("error"), 0, story);
  return statements;
}

const pooled = (size) => Object.assign(new FakePostgres(size), { hasPooler: true });
const ends = ["commit", "abort", "give up"].map((end) => ["UPDATE", end]);
for (const [name, create, stories] of [
  [
    "PostgreSQL",
    (size) => new FakePostgres(size),
    [...ends, ["UPDATE", "alone"], ["SELECT 1 + 1", "commit"], ["SELECT 1 + 1", "alone"]],
  ],
  ["PostgreSQL behind a pooler", pooled, [ends[0], ["UPDATE", "alone"]]],
  [
    "PostgreSQL with one statement in each query",
    (size) => Object.assign(new FakePostgres(size), { returnsAllResults: false }),
    [ends[0]],
  ],
  ["MySQL", (size) => new FakeMysql(size), [...ends, ["SELECT pay()", "commit"], ["SELECT 1 + 1", "commit"]]],
])
  test(`${name}: after faults at any statements, the server has what the caller was told, and no lock or connection is left [slow]`, async (t) => {
    let pairs = 0;
    for (const [text, end] of stories)
      for (const index of (await trial(create(4), text, end, [])).keys())
        for (const fault of faults) {
          await trial(create(1), text, end, [[index, fault]]);
          const { length } = await trial(create(4), text, end, [[index, fault]]);
          // The second fault hits the repair of the first one. Its kind changes from case to case.
          if (text === "UPDATE" && !/slow|reset$/.test(fault))
            for (let second = index + 1; second < length; second++)
              await trial(create(4), text, end, [
                [index, fault],
                [second, ["lost", "reset after", "refused", "cancelled"][pairs++ % 4]],
              ]);
        }
    t.true(pairs > 30, `${pairs}`);
  });

for (const end of ["alone", "commit", "abort"])
  test(`PostgreSQL: an error after a statement's effect does not count as a rollback (${end})`, async (t) => {
    for (const index of (await trial(new FakePostgres(), "UPDATE", end, [])).keys())
      await t.notThrowsAsync(trial(new FakePostgres(), "UPDATE", end, [[index, "cancelled"]]));
  });

test("PostgreSQL: a refused commit or vote keeps its error and its connection", async (t) => {
  for (const end of ["commitAlone", "prepare"]) {
    const server = new FakePostgres(1);
    const participant = open(server);
    await recover(server, participant);
    await participant.perform(id(1), { text: "UPDATE" });
    server.faults.set(server.statements.length + Number(end === "commitAlone"), "refused");
    await t.throwsAsync(participant[end](id(1), []), { code: "53100" });
    if (end === "prepare") await participant.abort(id(1));
    t.deepEqual([server.idle.map(({ pid }) => pid), server.open, server.mistakes], [[1], [], []]);
  }
});

for (const [name, Server] of Object.entries({ PostgreSQL: FakePostgres, MySQL: FakeMysql })) {
  test(`${name}: a transaction that ends while it waits for a connection sends nothing, and returns the connection`, async (t) => {
    const server = new Server(1);
    const participant = open(server);
    await recover(server, participant);
    await participant.perform(id(1), { text: "UPDATE" });
    const waiting = t.throwsAsync(participant.perform(id(2), { text: "UPDATE" }));
    await server.clock.until(participant.abort(id(2)));
    await participant.prepare(id(1), []);
    await participant.commit(id(1));
    await server.clock.until(waiting);
    t.deepEqual([server.commits, server.open, server.inUse, server.mistakes], [1, [], 0, []]);
  });

  test(`${name}: a prepared transaction under another name gives one warning, unless its participant finishes it`, async (t) => {
    for (const isFinished of [false, true]) {
      const [server, warnings] = [new Server(), []];
      const [former, participant] = [open(server, "former"), open(server)];
      await recover(server, former);
      await former.perform(id(1), { text: "UPDATE" });
      await former.prepare(id(1), []);
      for (let i = 0; i < 6; i++, server.clock.time += 1_000) {
        await recover(server, participant, (warning) => warnings.push(warning));
        if (isFinished && i === 0) await former.commit(id(1));
      }
      t.is(warnings.filter((warning) => warning.includes("former name")).length, isFinished ? 0 : 1);
    }
  });

  test(`${name}: a search finds only the participant's own transactions, and none that end while it runs`, async (t) => {
    const server = new Server();
    const { clock } = server;
    const [participant, other] = [open(server), open(server, "db2")];
    for (const [one, serial] of [
      [participant, 1],
      [participant, 2],
      [other, 3],
    ]) {
      await recover(server, one);
      await one.perform(id(serial), { text: "UPDATE" });
      await one.prepare(id(serial), []);
    }
    const execute = server.execute.bind(server);
    server.execute = (...call) => {
      const result = execute(...call);
      return /^(XA RECOVER|SELECT gid)/.test(call[1]) ? clock.sleep(10).then(() => result) : result;
    };
    clock.time += 1_000;
    const found = recover(server, participant);
    await idle();
    await participant.commit(id(1));
    t.deepEqual(await clock.until(found), [{ transaction: id(2) }]);

    // After a long rest, a new transaction brings the next search forward.
    clock.time += 3_600_000;
    await clock.until(recover(server, participant));
    await participant.perform(id(4), { text: "UPDATE" });
    clock.time += 10_000;
    t.is((await clock.until(recover(server, participant))).length, 1);
  });
}

test("MySQL: a commit is not confirmed while a session that it cannot end still owns the transaction", async (t) => {
  for (const hide of [
    (server) => (server.kill = () => {}),
    ({ sessions }) => [...sessions].map(({ locks }) => locks.clear()),
  ]) {
    const server = new FakeMysql();
    const [before, after] = [open(server), open(server)];
    await recover(server, before);
    await before.perform(id(1), { text: "UPDATE" });
    await before.prepare(id(1), []);
    hide(server);
    await recover(server, after);
    await t.throwsAsync(server.clock.until(after.commit(id(1))), { message: /still has the session/ });
  }
});

test("PostgreSQL: an abort is not confirmed while the session that may still prepare is running", async (t) => {
  const server = new FakePostgres();
  const participant = open(server);
  await recover(server, participant);
  await participant.perform(id(1), { text: "UPDATE" });
  server.faults.set(server.statements.length, "reset");
  server.kill = () => {};
  await t.throwsAsync(participant.prepare(id(1), []));
  await t.throwsAsync(server.clock.until(participant.abort(id(1))), { message: /still has the session/ });
});

test("PostgreSQL: a transaction that may notify stays open until the decision, and a lost connection does not keep it", async (t) => {
  for (const texts of [
    ["NOTIFY a"],
    ["DO x"],
    ["CALL x"],
    ["SELECT PG_NOTIFY (1)"],
    ["NOTIFY a", "SELECT 1"],
    ["NOTIFY a; SELECT 1"],
  ]) {
    const server = new FakePostgres();
    const execute = server.execute.bind(server);
    server.execute = (session, text, values) => {
      if (texts.includes(text))
        return text.split("; ").map((one) => ({ command: one.split(" ")[0], rows: [] }));
      return text.includes("pg_proc") ? { rows: [] } : execute(session, text, values);
    };
    const participant = open(server);
    await recover(server, participant);
    for (const text of texts) await participant.perform(id(1), { text });
    t.is(await participant.prepare(id(1), []), "yes", `${texts}`);
    server.faults.set(server.statements.length, "lost");
    await server.clock.until(participant.commit(id(1)));
    t.deepEqual(
      [[...server.sessions].filter(({ work }) => work), server.inUse, server.mistakes],
      [[], 0, []],
    );
  }
});

test("MySQL: old versions are refused, risky settings warn, and a connection whose autocommit was changed is closed", async (t) => {
  const outcomeOf = async (settings, autocommit = 1) => {
    const [server, warnings] = [Object.assign(new FakeMysql(), { settings, autocommit }), []];
    const warned = recover(server, open(server), (text) => warnings.push(text));
    return warned.then(
      () => `${warnings.length} ${server.idle.length}`,
      ({ name }) => name,
    );
  };
  for (const version of ["5.7.6", "5.6.51-log", "10.5.1-MariaDB", "10.4.34-MariaDB"])
    t.is(await outcomeOf([version, 1, 0, 0]), "OptionError");
  for (const version of ["8.0.30", "8.4.0-log", "10.5.2-MariaDB"])
    t.is(await outcomeOf([version, 1, 1, 1]), "0 1");
  // These lose prepared transactions only with a binary log.
  for (const version of ["5.7.7", "5.7.44-log", "8.0.0", "8.0.29-21"])
    t.deepEqual(
      [await outcomeOf([version, 1, 1, 1]), await outcomeOf([version, 1, 0, 1])],
      ["OptionError", "0 1"],
    );
  t.deepEqual([await outcomeOf(["8.4.0", 1, 1, 0]), await outcomeOf(["8.4.0", 1, 0, 0], 0)], ["1 1", "0 0"]);
});

test("errors are told apart by their codes, also if another node has passed them on", (t) => {
  for (const code of [
    "COMMIT_CONFLICT",
    "40001",
    "40P01",
    "ER_LOCK_DEADLOCK",
    "ER_XA_RBDEADLOCK",
    "ER_CHECKREAD",
  ])
    t.true(isConflict({ code }) && isConflict({ code: "REMOTE", remoteCode: code }), code);
  t.false([undefined, { code: "23505" }].some(isConflict));
  const codes = ["23505", "57014", "57P01", "08006"];
  t.deepEqual(
    codes.filter((code) => isServerError({ severity: "ERROR", code })),
    ["23505", "57014"],
  );
  t.false(isServerError({ code: "ECONNRESET" }));
});

test("a statement that would end the transaction is found behind any quotes and comments", (t) => {
  const check = (text) => checkQuery({ text }) && checkStatements(text);
  const harmless = [
    ...[
      "'; END'",
      "'a''; END'",
      "E'\\'; END'",
      '"; END"',
      "$$; END$$",
      "$a$ $$; END $a$",
      "/* ; END */",
      "-- ; END\n",
      "a$b$",
      "$1",
      "'\\'",
    ].map((part) => `SELECT ${part}`),
    "CREATE FUNCTION f() BEGIN ATOMIC SELECT 1; END",
    ...["ROLLBACK TO a", "rollback work to a", "ROLLBACK TRANSACTION TO a", "PREPARE plan AS SELECT 1"],
  ];
  for (const text of harmless) {
    t.notThrows(() => check(`${text};`), text);
    for (const end of ["commit", "END", "ABORT", "ROLLBACK WORK", "/* a */ PREPARE\nTRANSACTION 'a'"])
      t.throws(() => check(`${text}; ${end}; ${text}`), { name: "OptionError" }, text);
  }
});

test("PostgreSQL: a query that has failed prevents a commit, and a lost prepared transaction is damage", async (t) => {
  const server = new FakePostgres();
  const participant = open(server);
  const execute = server.execute.bind(server);
  await recover(server, participant);
  for (const [serial, end] of ["prepare", "commitAlone"].entries()) {
    await participant.perform(id(serial), { text: "UPDATE" });
    // A query that was not awaited fails just before the last statement.
    server.execute = (session, text, values) => {
      if (/^(PREPARE|COMMIT)/.test(text)) session.work.hasFailed = true;
      return execute(session, text, values);
    };
    await t.throwsAsync(participant[end](id(serial), []), { message: /rolled back/ });
    await server.clock.until(participant.abort(id(serial)));
  }
  server.execute = (session, text, values) => {
    if (text.includes("txid_status"))
      throw Object.assign(new Error("The id is in the future."), { code: "22023" });
    return execute(session, text, values);
  };
  await participant.perform(id(2), { text: "UPDATE" });
  await participant.prepare(id(2), []);
  server.prepared.clear();
  await t.throwsAsync(participant.commit(id(2)), { code: "COMMIT_LOST" });
  t.deepEqual([server.commits, server.inUse, server.mistakes], [0, 0, []]);
});

test("PostgreSQL: a server without log positions is not asked for them, and weak replication causes a warning", async (t) => {
  for (const level of ["off", "local", "on"]) {
    const [server, warnings] = [new FakePostgres(), []];
    const execute = server.execute.bind(server);
    server.execute = (session, text, values) => {
      if (text.includes("_lsn")) throw server.refuse(session, text);
      return text.includes("standby_names")
        ? { rows: [{ standbys: "a", level }] }
        : execute(session, text, values);
    };
    const participant = open(server);
    await recover(server, participant, (text) => warnings.push(text));
    t.deepEqual(
      [await server.clock.until(run(server, participant, "UPDATE", "commit")), warnings.length],
      [1, Number(level !== "on")],
    );
  }
});

test("an id with a quote never becomes part of a statement", async (t) => {
  for (const server of [new FakePostgres(), new FakeMysql()]) {
    const participant = open(server);
    await recover(server, participant);
    await t.throwsAsync(participant.commit("a:it's:1:1"), { name: "OptionError" });
  }
});

for (const Fake of [FakePostgres, FakeMysql])
  for (const verb of ["commit", "abort"])
    test(`${Fake.name}: the ${verb} of a transaction without a connection overtakes those that wait for the pool`, async (t) => {
      const server = new Fake(2);
      const { clock } = server;
      const participant = open(server);
      await clock.until(recover(server, participant));
      await clock.until(participant.perform(id(1), { text: "UPDATE" }));
      await clock.until(participant.prepare(id(1), []));
      for (const session of server.sessions) if (session.isOut) session.isBroken = "reset";
      // These keep their connections, as if they waited for the locks of the first.
      const others = [2, 3, 4, 5].map((serial) => participant.perform(id(serial), { text: "SELECT 1 + 1" }));
      await idle();
      await clock.until(participant[verb](id(1)));
      t.deepEqual([server.commits, server.open], [Number(verb === "commit"), []]);
      await clock.until(Promise.all(others.map((done, i) => done.then(() => participant.abort(id(i + 2))))));
      await idle();
      t.deepEqual([server.mistakes, server.inUse], [[], 0]);
    });

test("PostgreSQL: only a pooler gives a warning about its connections", async (t) => {
  for (const hasPooler of [false, true]) {
    const [server, warnings] = [Object.assign(new FakePostgres(), { hasPooler }), []];
    await recover(server, open(server), (warning) => warnings.push(warning));
    t.is(/pooler/.test(warnings), hasPooler);
  }
});
