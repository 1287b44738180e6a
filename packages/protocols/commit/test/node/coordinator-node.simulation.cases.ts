import type { Host } from "@coterie/host";
import { World } from "@coterie/simulation";
import test from "ava";
import { type Member, startMember, storeAt } from "../../simulation/member.ts";
import {
  createCoordinator,
  keyValues,
  type Outcome,
  type Transaction,
  type TransactionOptions,
} from "../../src/index.ts";

async function cluster(seed: number): Promise<World<Member>> {
  const world = new World<Member>({ seed, nodes: 3, start: (host) => startMember(host) });
  await world.runFor(100);
  return world;
}

/** Begins a transaction on a node. Returns a function that runs the world until the transaction has ended. */
function begin<Result>(
  world: World<Member>,
  work: (tx: Transaction) => Result | Promise<Result>,
  options?: TransactionOptions,
  id = "n1",
): () => Promise<Outcome<Result>> {
  let outcome: Outcome<Result> | undefined;
  let failure: unknown;
  world.on(id, ({ coordinator }) => {
    coordinator.transaction(work, options).then(
      (ending) => (outcome = ending),
      (error: unknown) => (failure = error),
    );
  });
  return async () => {
    await world.until(() => outcome !== undefined || failure !== undefined, 60_000);
    if (outcome === undefined) throw failure;
    return outcome;
  };
}

const run: <Result>(...call: Parameters<typeof begin<Result>>) => Promise<Outcome<Result>> = (...call) =>
  begin(...call)();

const valueAt = (world: World<Member>, id: string) => world.node(id)?.store.peek("x");

test("operations that are not awaited finish before the vote, and the work's result is returned", async (t) => {
  const world = await cluster(1);
  const outcome = await run(world, (tx) => {
    tx.on(storeAt("n2")).put("x", 1);
    tx.on(storeAt("n3")).put("x", 2);
    return "done";
  });
  t.like(outcome, { status: "committed", result: "done", unfinished: [] });
  t.deepEqual([valueAt(world, "n2"), valueAt(world, "n3")], [1, 2]);
});

async function microtasks(count: number): Promise<void> {
  for (let passed = 0; passed < count; passed++) await undefined;
}

test("an operation that fails around the work's return either aborts the transaction or never runs", async (t) => {
  const world = await cluster(1);
  const statuses = new Set<string>();
  for (let delay = 0; delay < 16; delay++) {
    let code: unknown;
    const { status } = await run(world, async (tx) => {
      const store = tx.on(storeAt("n2"));
      await store.put("x", delay);
      microtasks(delay)
        .then(() => store.put("x", undefined))
        .catch((error) => (code = error.code));
    });
    t.is(status, code === "COMMIT_ENDED" ? "committed" : "aborted", `after ${delay} microtasks`);
    statuses.add(status);
  }
  t.is(statuses.size, 2);
});

test("a chain of operations that is not awaited finishes before the vote", async (t) => {
  const world = await cluster(1);
  await run(world, (tx) => {
    void tx
      .on(storeAt("n2"))
      .put("x", 1)
      .then(() => microtasks(50))
      .then(() => tx.on(storeAt("n3")).put("x", 2));
  });
  t.deepEqual([valueAt(world, "n2"), valueAt(world, "n3")], [1, 2]);
});

test("an aborted transaction leaves no changes and no locks, whatever the reason", async (t) => {
  const world = await cluster(2);
  const error = new Error("enough");
  const write = (tx: Transaction) => tx.on(storeAt("n2")).put("x", 1);
  const thrown = await run(world, async (tx) => {
    await write(tx);
    throw error;
  });
  t.like(thrown, { status: "aborted", reason: "thrown", error });
  const refused = await run(world, async (tx) => {
    await write(tx);
    // The transaction must abort even if the error is caught.
    await tx
      .on(storeAt("n3"))
      .put("x", undefined)
      .catch(() => {});
  });
  t.like(refused, { status: "aborted", reason: "refused", participant: { node: "n3", name: "store" } });
  let told: unknown;
  const late = await run(
    world,
    async (tx) => {
      await write(tx);
      await new Promise<void>((resolve) => tx.signal.addEventListener("abort", () => resolve()));
      told = await write(tx).catch(({ code }) => code);
    },
    { timeoutMs: 500 },
  );
  t.like(late, { status: "aborted", reason: "timeout" });
  const controller = new AbortController();
  world.at(world.now + 100, () => world.on("n1", () => controller.abort(error)));
  const calledOff = await run(
    world,
    async (tx) => {
      await write(tx);
      await new Promise(() => {});
    },
    { signal: controller.signal },
  );
  t.like(calledOff, { status: "aborted", reason: "signal", error });
  t.is(told, "COMMIT_ENDED");
  t.like(await run(world, (tx) => tx.on(storeAt("n2")).get("x"), { timeoutMs: 1_000 }), {
    status: "committed",
  });
  t.is(valueAt(world, "n2"), undefined);
  t.deepEqual(world.failures, []);
});

test("a transaction with a key is committed only once, also after a crash", async (t) => {
  const world = await cluster(3);
  let calls = 0;
  const work = async (tx: Transaction) => {
    calls++;
    const store = tx.on(storeAt("n2"));
    await store.put("x", ((await store.get<number>("x")) ?? 0) + 1);
    return calls;
  };
  const options = { key: "order 1" };
  const [first, second] = [begin(world, work, options), begin(world, work, options)];
  t.deepEqual(await first(), await second());
  t.like(await run(world, work, options), { status: "committed", result: undefined });
  world.crash("n1");
  world.start("n1");
  await world.runFor(1_000);
  t.like(await run(world, work, options), { status: "committed", result: undefined });
  t.is(calls, 1);
  t.is(valueAt(world, "n2"), 1);
});

test("a key whose transaction was aborted can be used again", async (t) => {
  const world = await cluster(4);
  const options = { key: "order 1" };
  const failing = () => {
    throw new Error("not yet");
  };
  t.like(await run(world, failing, options), { status: "aborted" });
  t.like(await run(world, (tx) => tx.on(storeAt("n2")).put("x", 1), options), { status: "committed" });
  t.is(valueAt(world, "n2"), 1);
});

test("with enough attempts, all conflicting transactions are committed", async (t) => {
  const world = await cluster(5);
  const increment = async (tx: Transaction) => {
    for (const id of ["n2", "n3"]) {
      const store = tx.on(storeAt(id));
      await store.put("x", ((await store.get<number>("x")) ?? 0) + 1);
    }
  };
  const all = Array.from({ length: 10 }, (_, i) =>
    begin(world, increment, { attemptsMax: 100 }, `n${(i % 3) + 1}`),
  );
  for (const ended of all) t.like(await ended(), { status: "committed" });
  t.deepEqual([valueAt(world, "n2"), valueAt(world, "n3")], [10, 10]);
});

test("a participant that is down is reported, and commits when it is running again", async (t) => {
  const world = await cluster(6);
  world.crashAt("n3", "commit:hear-decision");
  const write = async (tx: Transaction) => {
    for (const id of ["n2", "n3"]) await tx.on(storeAt(id)).put("x", 1);
  };
  const outcome = await run(world, write, { timeoutMs: 2_000 });
  t.like(outcome, { status: "committed", unfinished: [{ node: "n3", name: "store" }] });
  world.start("n3");
  t.true(await world.until(() => valueAt(world, "n3") === 1, 10_000));
  await world.runFor(5_000);
  t.is(world.node("n1")?.coordinator.metrics().undelivered, 0);
});

test("an operator can decide an in-doubt transaction, and is told if the coordinator decided differently", async (t) => {
  const world = await cluster(7);
  // The decision is durable, but no participant knows it.
  world.crashAt("n1", "commit:after-persist");
  world.on("n1", ({ coordinator }) => {
    void coordinator.transaction((tx) => {
      for (const id of ["n2", "n3"]) tx.on(storeAt(id)).put("x", 1);
    });
  });
  await world.runFor(3_000);
  const damages: unknown[] = [];
  world.on("n2", ({ coordinator }) => {
    const [doubt] = coordinator.inDoubt();
    t.like(doubt, { participant: "store", coordinator: "n1" });
    coordinator.on("damage", (damage) => damages.push(damage));
    void coordinator.decide(doubt!, "abort");
  });
  await world.runFor(1_000);
  t.is(world.node("n2")?.coordinator.inDoubt()[0]?.forcedTo, "abort");
  world.start("n1");
  await world.runFor(20_000);
  t.like(damages, [{ participant: "store", decision: "commit" }]);
  t.deepEqual([valueAt(world, "n2"), valueAt(world, "n3")], [undefined, 1]);
  t.deepEqual(world.node("n2")?.coordinator.inDoubt(), []);
});

test("invalid options are rejected, and a missing participant is named", async (t) => {
  const world = await cluster(8);
  const nothing = () => {};
  await t.throwsAsync(run(world, nothing, { timeoutMs: -1 }), { code: "COTERIE_OPTION" });
  await t.throwsAsync(run(world, undefined as never), { code: "COTERIE_OPTION" });
  const missing = { ...storeAt("n2"), name: "nowhere" };
  const outcome = await run(world, (tx) => tx.on(missing).get("x"));
  t.like(outcome, { status: "aborted", reason: "refused", participant: { node: "n2", name: "nowhere" } });
  const twice = new World({
    seed: 1,
    nodes: 1,
    start: (host) =>
      createCoordinator(host, { participants: [keyValues({ name: "a" }), keyValues({ name: "a" })] }),
  });
  await twice.runFor(100);
  t.is(twice.failures[0]?.how, "did not start");
});

test('with answer: "decided" the caller does not wait for participants, and later transactions see the new state', async (t) => {
  const world = await cluster(9);
  // n3 crashes when it receives the decision.
  world.crashAt("n3", "commit:hear-decision");
  const write = async (tx: Transaction) => {
    for (const id of ["n2", "n3"]) await tx.on(storeAt(id)).put("x", 1);
  };
  const began = world.now;
  t.like(await run(world, write, { answer: "decided", timeoutMs: 5_000 }), { status: "committed" });
  t.true(world.now - began < 1_000, "the caller did not wait for n3");
  await world.until(() => !world.isUp("n3"), 1_000);
  world.start("n3");
  await world.runFor(50);
  t.like(await run(world, (tx) => tx.on(storeAt("n3")).get("x")), { status: "committed", result: 1 });
  await world.runFor(3_000);
  t.is(world.node("n1")?.coordinator.metrics().committed_total, 2);
});

test("a second coordinator on the same host is rejected, and the first continues", async (t) => {
  const refused: unknown[] = [];
  const start = async (host: Host): Promise<Member> => {
    const member = await startMember(host);
    await createCoordinator(host).catch((error) => refused.push(error.code));
    return member;
  };
  const world = new World<Member>({ seed: 1, nodes: 1, start });
  await world.runFor(100);
  t.deepEqual(refused, ["ERR_CHANNEL_IN_USE"]);
  t.is((await run(world, () => 1)).status, "committed");
});

test("at the time limit, an ended lease counts as a timeout, but a participant's refusal does not", async (t) => {
  using world = new World({ seed: 1, nodes: 1, start: async (host) => host });
  const reasonOf = (isRefused: boolean) =>
    world.call("n1", async (host) => {
      const store = keyValues({ name: "store" });
      await using coordinator = await createCoordinator(host, { participants: [store] });
      // The node stalls beyond the time limit, and then fires this timer first.
      const limit = new Promise<void>((resolve) => host.clock.wake(host.clock.now() + 90, resolve));
      world.at(world.now + 50, () => world.pause("n1"));
      world.at(world.now + 150, () => world.resume("n1"));
      store.perform = () => limit.then(() => Promise.reject(new Error("The key exists.")));
      const work = async (tx: Transaction) => {
        if (!isRefused) await limit;
        await tx.on(store).get("x");
      };
      return (await coordinator.transaction(work, { timeoutMs: 100 })).reason;
    });
  t.is(await reasonOf(true), "refused");
  t.is(await reasonOf(false), "timeout");
});
