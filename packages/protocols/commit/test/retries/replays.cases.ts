// Retries after conflicts. The test plays the coordinator and the participant.
import { deepEqual, equal, ok } from "node:assert/strict";
import { getEventListeners } from "node:events";
import { BusyError } from "@coterie/host";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { collectionSizes } from "@coterie/simulation";
import { idle } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { ConflictError } from "../../src/index.ts";
import { ReplayedWork } from "../../src/node/retries/replayed-work.ts";
import { Retries } from "../../src/node/retries/retries.ts";
import { RunningTransaction } from "../../src/node/running-transaction.ts";
import { id, VirtualTime } from "../support/virtual-time.ts";

const target = { name: "store", session: (perform) => perform };
const conflict = (name = "store") => ({
  status: "aborted",
  reason: "conflict",
  participant: { node: "a", name },
  error: new ConflictError(name),
});

test("a work function that is called once commits only in an attempt with exactly its operations and results", async (t) => {
  const situations = new Situations(
    "committed in a replay",
    "a replay differs",
    "a result of an earlier attempt comes late",
    "refused in a replay",
  );
  await forEachSeed(150, async ({ between, pick, isLikely }) => {
    const clock = new VirtualTime();
    const [attempts, seen] = [[], []];
    let [calls, hasEnded, version] = [0, false, 0];
    const attempt = async (work) => {
      const done = [];
      const number = attempts.push(done);
      if (isLikely(0.4)) version++;
      const running = new RunningTransaction(id(number), async (_, operation) => {
        const entry = [operation, operation % 2 ? version : 0];
        done.push(entry);
        await clock.sleep(pick([0, 1, 3, 6]));
        situations.reach("a result of an earlier attempt comes late", attempts.length > number);
        if (isLikely(0.15)) throw new ConflictError("store");
        if (isLikely(0.97)) return entry[1];
        situations.reach("refused in a replay", number > 1);
        throw new Error("refused");
      });
      const thrown = await work(running).then(
        () => running.settled(),
        (error) => error,
      );
      running.end();
      const error = running.failure?.error ?? thrown;
      if (error)
        return { ...conflict(), reason: error.name === "ConflictError" ? "conflict" : "refused", error };
      return isLikely(0.3) ? conflict() : { status: "committed" };
    };
    const work = async (tx) => {
      calls++;
      const all = [];
      try {
        for (let operation = 0, count = between(1, 4); operation < count; operation++) {
          all.push(
            tx
              .on(target)(operation)
              .then((result) => (seen[operation] = [operation, result])),
          );
          all.at(-1).catch(() => {});
          await pick([() => all.at(-1), () => clock.sleep(2), () => {}])();
        }
        await Promise.all(all);
      } finally {
        hasEnded = true;
      }
    };
    const { status } = await clock.until(new Retries(clock).run(work, { key: "" }, 10_000, attempt));
    if (status === "committed") deepEqual(attempts.at(-1), seen);
    await clock.pass(100);
    deepEqual([calls, hasEnded], [1, true]);
    situations.reach("committed in a replay", status === "committed" && attempts.length > 1);
    situations.reach("a replay differs", status !== "committed" && attempts.length > 1 && version > 0);
  });
  t.deepEqual(situations.missed, []);
});

test("a work function is replayed after it has thrown, but not with too many small operations, and learns of its end", async (t) => {
  const clock = new VirtualTime();
  const attemptsOf = async (work) => {
    let count = 0;
    const attempt = async (run) => {
      const running = new RunningTransaction(id(++count), async () => "x".repeat(100_000));
      await run(running).catch(() => {});
      running.end();
      return conflict();
    };
    await clock.until(new Retries(clock).run(work, { key: "" }, 10_000, attempt));
    return count;
  };
  const reads = (count) => (tx) => Promise.all(Array.from({ length: count }, () => tx.on(target)(0)));
  t.deepEqual(
    [await attemptsOf(reads(2)), await attemptsOf(reads(3)), await attemptsOf(() => ok(false))],
    [20, 1, 20],
  );
  const kept = [];
  await attemptsOf((tx) => kept.push(tx, tx.signal));
  await attemptsOf((tx) => kept.push(tx));
  t.deepEqual([kept[1].aborted, kept[2].signal.aborted], [true, true]);
  await t.throwsAsync(clock.until(kept[0].on(target)(0)), { name: "EndedError" });
});

test("transactions that keep conflicting at a participant take turns, and no turn blocks the others for long", async (t) => {
  const clock = new VirtualTime();
  const [retries, starts, abort, { signal }] = [
    new Retries(clock),
    {},
    new AbortController(),
    new AbortController(),
  ];
  /** Conflicts twice, and then does `third`. */
  const run = (name, third, { site, deadline = 10_000, ...limits } = {}) => {
    let count = 0;
    const attempt = async () => {
      if (++count <= 2) return conflict(site);
      starts[name] = clock.time;
      return third();
    };
    return retries
      .run(() => {}, { key: "k", signal, ...limits }, deadline, attempt)
      .then(({ status }) => status, String);
  };
  const takes = (ms) => () => clock.sleep(ms).then(() => ({ status: "committed" }));
  const all = [
    run("first", takes(10)),
    run("slow", takes(1_000)),
    run("busy", () => Promise.reject(new BusyError(""))),
    run("broken", () => Promise.reject("broken")),
    run("hurried", takes(0), { deadline: 100 }),
    run("aborted", takes(0), { signal: abort.signal }),
    run("last", takes(0)),
    run("elsewhere", takes(0), { site: "other" }),
    run("limited", takes(0), { attemptsMax: 2 }),
    run("late", takes(0), { deadline: 0 }),
  ];
  clock.wake(70, () => abort.abort());
  const ends = await clock.until(Promise.all(all));
  t.deepEqual(ends, [
    "committed",
    "committed",
    "aborted",
    "broken",
    ...Array(4).fill("committed"),
    "aborted",
    "aborted",
  ]);
  t.deepEqual(starts, {
    first: 0,
    slow: 10,
    busy: 210,
    broken: 210,
    hurried: 50,
    aborted: 70,
    last: 210,
    elsewhere: 0,
  });
  await clock.pass(0);
  t.deepEqual(
    [collectionSizes(retries, [clock]), clock.alarms.size, getEventListeners(signal, "abort")],
    [{}, 0, []],
  );

  void run("hanging", () => new Promise(() => {}));
  const stopped = run("stopped", takes(0));
  await clock.pass(1);
  retries.stop();
  equal(clock.alarms.size, 0);
  t.deepEqual([await stopped, starts.stopped], ["aborted", undefined]);
});

test("a result or an error that comes from an earlier attempt does not reach the work function", async (t) => {
  for (const end of ["resolve", "reject"]) {
    const answers = [];
    const attempt = (serial) =>
      new RunningTransaction(id(serial), () => answers[answers.push(Promise.withResolvers()) - 1].promise);
    const replayed = new ReplayedWork((tx) => Promise.all([0, 1].map(tx.on(target))));
    const first = replayed.run(attempt(1));
    answers[1].reject(new ConflictError("store"));
    await t.throwsAsync(first);
    const second = replayed.run(attempt(2));
    answers[0][end]("old");
    for (const index of [2, 3]) await idle().then(() => answers[index].resolve("new"));
    t.deepEqual(await second, ["new", "new"]);
  }
});

test("a replay visits the participants in the program's order", async (t) => {
  const visits = [];
  const operate = async ({ name }) => {
    if (visits.push(name) === 2) throw new ConflictError(name);
    return { rows: [] };
  };
  const work = new ReplayedWork(async (tx) => {
    for (const name of ["west", "east"]) await tx.on({ ...target, name })("update");
  });
  await t.throwsAsync(work.run(new RunningTransaction(id(1), operate)), { instanceOf: ConflictError });
  await work.run(new RunningTransaction(id(2), operate));
  t.deepEqual(visits, ["west", "east", "west", "east"]);
});
