// Answers that arrive late, and changes that arrive while a node waits for an answer.
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { transactionId } from "../../src/core/transaction-id.ts";
import { fingerprint } from "../../src/node/retries/fingerprint.ts";
import { RunningTransaction } from "../../src/node/running-transaction.ts";
import { TaskRunner } from "../../src/node/task-runner.ts";
import { DatabaseServer } from "../../src/participants/database-server.ts";
import { RecoverySchedule } from "../../src/participants/recovery-schedule.ts";

const id = (serial) => transactionId({ node: "a", log: "log", startedAt: 1_000, serial });

test("a search for prepared transactions omits foreign ones, and those that end while it runs", async (t) => {
  const clock = new ManualClock();
  const schedule = new RecoverySchedule(clock);
  const list = async () => [id(1), id(2), "foreign"];
  const found = schedule.search(list);
  schedule.ended(id(1));
  t.deepEqual(await found, [{ transaction: id(2) }]);
  clock.time = 1_000;
  t.is((await schedule.search(list)).length, 2);
});

test("searches get rarer, but follow soon after a failure, a doubt or a new transaction", async (t) => {
  const clock = new ManualClock();
  const schedule = new RecoverySchedule(clock);
  const firsts = [];
  /** Returns the seconds until the next search, during which `act` runs. */
  const next = async (act = () => {}) => {
    const [since, before] = [clock.time, firsts.length];
    const list = async (isFirst) => {
      firsts.push(isFirst);
      act();
      return [];
    };
    for (; ; clock.time += 1_000) {
      await schedule.search(list).catch(() => {});
      if (firsts.length > before) return (clock.time - since) / 1_000;
    }
  };
  const fail = () => {
    throw new Error("down");
  };
  t.deepEqual([await next(fail), await next(), await next()], [0, 0, 1]);
  t.deepEqual(firsts, [true, true, false]);
  for (const [act, seconds] of [
    [() => {}, 100],
    [fail, 1],
    [() => schedule.searchSoon(), 1],
    [() => schedule.began(), 10],
  ]) {
    schedule.searchSoon();
    clock.time += 400_000;
    await next(act);
    t.is(await next(), seconds);
  }
});

test("an answer that comes after its time limit is handed over for clean-up", async (t) => {
  for (const [afterMs, wanted] of [
    [99, ["resolved"]],
    [100, ["TimeoutError", "late"]],
  ]) {
    const [clock, answer, events] = [new ManualClock(), Promise.withResolvers(), []];
    new DatabaseServer("db", clock)
      .within(answer.promise, 100, () => events.push("late"))
      .then(
        () => events.push("resolved"),
        ({ name }) => events.push(name),
      );
    await clock.pass(afterMs);
    answer.resolve();
    await idle();
    t.deepEqual([events, clock.alarms.size], [wanted, 0]);
  }
});

test("a query is awaited while its server is busy, and counts if it ends during the last check", async (t) => {
  for (const ends of [true, false]) {
    const [clock, answer] = [new ManualClock(), Promise.withResolvers()];
    let checks = 0;
    const isBusy = async () => {
      if (++checks === 3 && ends) answer.resolve("rows");
      return checks < 3;
    };
    const result = new DatabaseServer("db", clock)
      .whileBusy(answer.promise, isBusy)
      .catch(({ name }) => name);
    await clock.pass(20_000);
    t.deepEqual([await result, checks], [ends ? "rows" : "TimeoutError", 3]);
  }
});

test("a transaction waits for operations that other operations start, and keeps the first failure", async (t) => {
  const answers = [];
  const running = new RunningTransaction(id(1), () => new Promise((...ends) => answers.push(ends)));
  void running.perform("a").then(() => void ["b", "c"].map((target) => running.perform(target)));
  let isSettled = false;
  void running.settled().then(() => (isSettled = true));
  for (const end of [() => answers[0][0](), () => answers[2][1]("first"), () => answers[1][1]("second")]) {
    t.false(isSettled);
    end();
    await idle();
  }
  t.deepEqual([isSettled, running.failure], [true, { target: "c", error: "first" }]);
  running.end();
  t.true(running.signal.aborted);
  await t.throwsAsync(running.perform("d"), { name: "EndedError" });
});

test("a task is not started twice at a time, runs again after a failure, and reports nothing after a stop", async (t) => {
  const [answers, events] = [[], []];
  const participant = { commit: () => new Promise((...ends) => answers.push(ends)) };
  const runner = new TaskRunner({
    host: { reach() {}, clock: new ManualClock() },
    participants: new Map(["a", "b"].map((name) => [name, participant])),
    core: { failed() {}, followed: (name, transaction) => events.push(`followed ${name} ${transaction}`) },
    touch() {},
    trouble: (name, transaction) => events.push(`trouble ${name} ${transaction}`),
  });
  const runAll = () => {
    for (const [name, transaction] of ["a1", "a2", "b1"])
      void runner.run(name, { type: "commit", transaction });
  };
  runAll();
  runAll();
  t.is(answers.length, 3);
  answers[0][1](new Error("down"));
  answers[1][0]();
  await idle();
  runAll();
  t.is(answers.length, 5);
  runner.stop();
  answers[3][0]();
  answers[4][1](new Error("down"));
  await idle();
  t.deepEqual(events, ["trouble a 1", "followed a 2"]);
});

test("values have the same fingerprint only if they are equal, and none if they cannot be compared", (t) => {
  const values = () => [
    ...[undefined, null, "null", 1, "1", 1n, true, "", "a", "ab", new Date(1), new Date(2)],
    ...[Uint8Array.of(1, 23), Uint8Array.of(12, 3), [], {}, [1, 23], [[1], 23], [[1, 23]], ["a", "b"]],
    ...[{ a: 1 }, { b: 1 }, { a: 2 }, { a: {}, b: 1 }, { a: { b: 1 } }, { a: undefined }],
  ];
  const prints = () => values().map((value) => fingerprint(value, 1_000));
  t.deepEqual(prints(), prints());
  t.is(new Set([undefined, ...prints()]).size, values().length + 1);
  const loop = [];
  loop.push(loop);
  for (const value of [() => {}, Symbol(), new Map(), loop, "x".repeat(1_000), new Uint8Array(1_000)])
    for (const outer of [value, [1, value], { a: 1, value }]) t.is(fingerprint(outer, 1_000), undefined);
});
