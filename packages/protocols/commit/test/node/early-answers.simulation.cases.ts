// What later transactions see after `answer: "decided"`.
import { createRaft } from "@coterie/raft";
import test from "ava";
import { ConflictError, via } from "../../src/index.ts";
import { at, unlockedDatabases } from "../support/unlocked-databases.ts";

const decided = { answer: "decided" };
const never = () => new Promise(() => {});
const slowly = ({ clock }) => new Promise((resolve) => clock.wake(clock.now() + 1_000, resolve));
const write = (target, value) => (tx) => tx.on(target)(value);
const read = (target) => (tx) => tx.on(target)();
const nodes = ["n1", "n2", "n3"];

for (const options of [
  { termination: "coordinator" },
  { termination: "quorum" },
  { termination: "paxos", acceptors: nodes },
  { termination: "replicated", voters: nodes, log: createRaft },
])
  test(`with ${options.termination}, a transaction sees an early answer's commit on every route`, async (t) => {
    using cluster = await unlockedDatabases(options);
    const { run, before, warnings } = cluster;
    before["n1/a commit"] = before["n2/a commit"] = slowly;
    const routes = [
      [at("n1"), at(undefined)],
      [at("n2"), at("n2")],
      [via("n3", at("n2")), at("n2")],
      [at("n2"), via("n3", via("n2", at(undefined)))],
    ];
    for (const [index, [first, second]] of routes.entries()) {
      const work = (tx) =>
        Promise.all([first, at("n2", "b"), at("n3", "b")].map((one) => tx.on(one)(index + 1)));
      t.not((await run(work, decided)).unfinished.length, 0);
      t.like(await run(read(second)), { status: "committed", result: index + 1 });
    }
    t.deepEqual(warnings, []);
  });

test("a transaction waits neither at other databases, nor for later answers, nor for default ones", async (t) => {
  using cluster = await unlockedDatabases();
  const { world, run, before, warnings } = cluster;
  before["n1/a commit"] = before["n2/a commit"] = before["n3/a commit"] = never;
  const soon = { timeoutMs: 500 };
  const outcome = await world.call("n1", ({ coordinator }) =>
    coordinator.transaction(async (tx) => {
      await coordinator.transaction(
        (inner) =>
          Promise.all([inner.on(at("n1"))(1), inner.on(at("n1", "b"))(1), inner.on(via("n2", at("n2")))(1)]),
        decided,
      );
      return tx.on(at("n1"))();
    }, soon),
  );
  t.like(outcome, { status: "committed", result: 0 });
  t.like(await run(read(at("n1", "b")), soon), { status: "committed", result: 1 });
  t.like(await run(read(via("n2", at("n2", "b"))), soon), { status: "committed" });
  t.like(await run(write(at("n3"), 1), soon), { unfinished: [{ node: "n3" }] });
  t.like(await run(read(at("n3")), soon), { status: "committed", result: 0 });
  t.deepEqual(warnings, []);
});

test("the wait ends with the earlier transaction's time, and the node warns once for each outage", async (t) => {
  using cluster = await unlockedDatabases();
  const { run, before, warnings } = cluster;
  for (const [commit, count] of [
    [never, 1],
    [never, 1],
    [undefined, 1],
    [never, 2],
  ]) {
    before["n2/a commit"] = commit;
    await run(write(at("n2"), 1), { ...decided, timeoutMs: 500 });
    t.like(await run(read(at("n2")), { timeoutMs: 800 }), { status: "committed" });
    t.is(warnings.length, count);
  }
  t.regex(warnings[0], /^n2\/a has not confirmed the commit .* may read the old state/);
});

test("a timeout, a signal and closing end the wait, and the operation never runs", async (t) => {
  using cluster = await unlockedDatabases();
  const { world, run, before, performed } = cluster;
  before["n2/a commit"] = never;
  await run(write(at("n2"), 1), { ...decided, timeoutMs: 60_000 });
  const codes = [];
  const work = (tx) =>
    tx
      .on(at("n2"))()
      .catch(({ code }) => codes.push(code));
  const { reason, error } = await run(work, { timeoutMs: 100 });
  t.deepEqual([reason, error.name], ["timeout", "TimeoutError"]);
  t.regex(error.message, /^The transaction was not decided .* It waited for n2\/a /);
  const controller = new AbortController();
  world.at(world.now + 100, () => world.on("n1", () => controller.abort()));
  t.like(await run(work, { signal: controller.signal }), { reason: "signal" });
  world.at(world.now + 100, () => world.on("n1", ({ coordinator }) => void coordinator.close()));
  t.like(await run(work), { reason: "stopped" });
  await world.runFor(10);
  t.deepEqual([codes, performed], [Array(3).fill("COMMIT_ENDED"), ["n2/a 1"]]);
});

test("a local commit that keeps failing refuses the waiters until it succeeds, but one failure does not", async (t) => {
  using cluster = await unlockedDatabases();
  const { world, run, before, performed, warnings } = cluster;
  const down = new Error("The server is down.");
  const both = (value) => (tx) => Promise.all([tx.on(at("n1"))(value), tx.on(at("n1", "b"))(value)]);
  let failures = 1;
  before["n1/a commit"] = () => failures-- > 0 && Promise.reject(down);
  await run(both(1), decided);
  t.like(await run(read(at("n1"))), { status: "committed", result: 1 });
  t.true(failures < 0);

  failures = Number.POSITIVE_INFINITY;
  await run(both(2), { ...decided, timeoutMs: 60_000 });
  performed.length = 0;
  const refused = { reason: "refused", participant: { node: "n1", name: "a" }, error: down };
  const readTwice = (tx) => read(at("n1"))(tx).catch(() => read(at("n1"))(tx));
  t.like(await run(readTwice), refused);
  t.like(await run(readTwice, { timeoutMs: 10 }), refused);
  t.deepEqual(performed, []);
  t.like(await run(read(at("n1", "b"))), { status: "committed", result: 2 });

  failures = 0;
  await world.runFor(5_000);
  before["n1/a commit"] = slowly;
  await run(both(3), decided);
  t.like(await run(read(at("n1"))), { status: "committed", result: 3 });
  t.deepEqual(warnings, []);
});

test("a retry waits at a database that the first attempt has not reached", async (t) => {
  using cluster = await unlockedDatabases();
  const { run, before } = cluster;
  before["n2/a commit"] = slowly;
  await run(write(at("n2"), 1), decided);
  before["n3/a prepare"] = () => Promise.reject(new ConflictError("a"));
  let attempts = 0;
  const work = (tx) => tx.on(at(++attempts === 1 ? "n3" : "n2"))();
  t.like(await run(work, { attemptsMax: 2 }), { status: "committed", result: 1 });
});

test("delayed operations keep their order, and the values that they had at their call", async (t) => {
  using cluster = await unlockedDatabases();
  const { world, run } = cluster;
  for (const node of ["n1", "n2"]) {
    const { store } = world.node(node);
    const [target, commit] = [{ node, name: "store", session: store.session }, store.commit.bind(store)];
    store.commit = (id) => slowly(world.node(node).host).then(() => commit(id));
    await run((tx) => Promise.all([tx.on(target).put("other", 0), tx.on(at("n3"))(1)]), decided);
    t.is(store.peek("other"), undefined);
    await run((tx) => {
      const value = { n: 0 };
      for (; value.n < 3; value.n++) tx.on(target).put("x", value);
    });
    t.deepEqual(store.peek("x"), { n: 2 });
  }
});

test("at a store of its own node, a transaction waits only for the locks of an early answer", async (t) => {
  using cluster = await unlockedDatabases();
  const { world, run } = cluster;
  const { store, host } = world.node("n1");
  const commit = store.commit.bind(store);
  store.commit = (id) => slowly(host).then(() => commit(id));
  await run((tx) => Promise.all([tx.on(store).put("x", 1), tx.on(at("n3"))(1)]), decided);
  t.like(await run((tx) => tx.on(store).get("other")), { status: "committed" });
  t.is(store.peek("x"), undefined);
  t.like(await run((tx) => tx.on(store).get("x")), { status: "committed", result: 1 });
});
