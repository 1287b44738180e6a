import { World } from "@coterie/simulation";
import test from "ava";
import { transactionId } from "../../src/core/transaction-id.ts";
import { createCoordinator, keyValues, keyValueSession as session, via } from "../../src/index.ts";
import { RemoteWork } from "../../src/node/remote-work.ts";
import { message, node } from "../support/core.ts";

const remote = { node: "n2", name: "carts", session };

async function shop(seed = 1) {
  const [performed, warnings] = [[], []];
  const world = new World({
    seed,
    nodes: 3,
    async start(host) {
      host.warn = (text) => warnings.push(text);
      const store = keyValues({ name: "carts" });
      const perform = store.perform.bind(store);
      store.perform = (id, operation) => performed.push(operation.value) && perform(id, operation);
      return { store, coordinator: await createCoordinator(host, { participants: [store] }) };
    },
  });
  await world.runFor(100);
  const run = (work) => world.call("n1", ({ coordinator }) => coordinator.transaction(work));
  return { world, run, performed, warnings };
}

test("remote operations start in the order of their calls, whichever message is lost", async (t) => {
  for (const target of [remote, via("n3", remote)])
    for (const lost of [1, 2, 4, 5]) {
      const { world, run, performed } = await shop();
      let sent = 0;
      world.onStep(({ node, type }) =>
        node === "n1" && type === "message" && ++sent === lost ? "fails" : 0,
      );
      const { status } = await run((tx) => void [1, 2, 3].map((value) => tx.on(target).put("ada", value)));
      t.deepEqual([status, performed, sent > lost], ["committed", [1, 2, 3], true]);
    }
});

test("a remote operation keeps the values of its call", async (t) => {
  const { world, run } = await shop();
  await run((tx) => {
    const cart = ["tea"];
    tx.on(remote).put("ada", cart);
    cart.push("milk");
  });
  t.deepEqual(world.node("n2").store.peek("ada"), ["tea"]);
});

test("a value that JSON would change is refused, and a Date is stored as its text", async (t) => {
  for (const target of [{ ...remote, node: "n1" }, remote, via("n3", remote)]) {
    const { world, run } = await shop();
    const outcome = await run((tx) => tx.on(target).put("ada", { cart: new Map([[1, 2]]) }));
    t.like(outcome, { status: "aborted", reason: "refused" });
    t.regex(outcome.error.message, /"ada".*would lose an instance of Map at cart/);
    t.like(await run((tx) => tx.on(target).put("ada", [new Date(0)])), { status: "committed" });
    t.deepEqual(world.node(target.node === "n1" ? "n1" : "n2").store.peek("ada"), [new Date(0).toJSON()]);
  }
});

test("an operation that cannot be sent reports its own error, and not the timeout of the next", async (t) => {
  for (let seed = 1; seed <= 6; seed++) {
    const { run, world } = await shop(seed);
    const outcome = await run((tx) => void [1n, 2].map((value) => tx.on(remote).put("ada", value)));
    t.is(outcome.reason, "refused");
    t.regex(outcome.error.message, /bigint/);
    t.is(world.node("n2").store.peek("ada"), undefined);
  }
});

test("a late copy of an operation does not run after a restart, but a new operation does", async (t) => {
  const { world, run, performed } = await shop();
  await run((tx) => tx.on(remote).put("ada", 1));
  const late = world.network.counts.sent + 1;
  let [isBack, hasArrived] = [false, false];
  world.network.onArrival((message) => {
    hasArrived ||= message === late && isBack;
    return message === late && !isBack ? 10 : 0;
  });
  await run((tx) => tx.on(remote).put("ada", 2));
  world.crash("n2");
  world.start("n2");
  await world.runFor(200);
  isBack = true;
  await world.runFor(200);
  await run((tx) => tx.on(remote).put("ada", 3));
  t.deepEqual([hasArrived, performed], [true, [1, 2, 3]]);
});

test("a transaction that spans a restart is refused, even if another has met the new incarnation", async (t) => {
  const { world, run } = await shop();
  const restarted = Promise.withResolvers();
  let outcome = null;
  world.on("n1", async ({ coordinator }) => {
    outcome = await coordinator.transaction(async (tx) => {
      await tx.on(remote).put("ada", 1);
      await restarted.promise;
      await tx.on(remote).put("ada", 2);
    });
  });
  await world.runFor(100);
  world.crash("n2");
  world.start("n2");
  await world.runFor(200);
  t.like(await run((tx) => tx.on(remote).put("bo", 1)), { status: "committed" });
  restarted.resolve();
  await world.runFor(200);
  t.like(outcome, { reason: "refused", error: { code: "COMMIT_UNAVAILABLE" } });
});

test("an operation that is too late for a commit causes a warning, and one after an abort does not", async (t) => {
  for (const moment of ["voting", "committed", "aborted"]) {
    const { world, run, warnings } = await shop();
    await run(async (tx) => {
      world
        .node("n1")
        .coordinator.on("step", ({ state }) => state === moment && void tx.on(remote).put("bo", 2));
      await tx.on(remote).put("ada", 1);
      if (moment === "aborted") throw new Error("No.");
    });
    t.is(/forEach/.test(warnings.join()), moment !== "aborted");
  }
});

test("tx.on refuses another node's participant, and accepts a name with a session", async (t) => {
  const { world, run, performed, warnings } = await shop();
  const put = (target) => run((tx) => tx.on(target).put("ada", 1));
  t.like(await put(world.node("n2").store), { status: "aborted", error: { name: "OptionError" } });
  t.deepEqual(performed, []);
  t.like(await put({ name: "carts", session }), { status: "committed" });
  t.deepEqual(warnings, []);
});

test("a late copy of an operation does not run once its outcome is discarded, but an old transaction's own does", async (t) => {
  const core = node("b");
  const handlers = [];
  const parts = { host: { clock: { now: () => 0 } }, core, incarnation: 1 };
  new RemoteWork(
    parts,
    { serve: (_, handler) => handlers.push(handler) },
    { isPending: () => false },
    async () => ({ life: 1 }),
  );
  const idOf = (startedAt) => transactionId({ node: "a", log: "log", startedAt, serial: 1 });
  const send = (startedAt, endings) =>
    handlers[0]({
      transaction: idOf(startedAt),
      participant: "store",
      leaseMs: 1,
      life: 1,
      number: 1,
      endings,
    });
  const end = (startedAt) =>
    core.receive("a", message(idOf(startedAt), { $case: "decision", value: false }), 0);
  // The core remembers four outcomes.
  for (const startedAt of [10, 11, 12, 13, 14]) end(startedAt);
  t.deepEqual(await send(10, 0), { life: 1, endings: 5, isFenced: true });
  t.deepEqual(await send(9, 5), { life: 1 }, "the coordinator still works, and has sent it again");
  t.deepEqual(await send(15, 0), { life: 1 }, "a later transaction needs no further round trip");
});

/** The shared participant of n2 recovers when the test says. */
async function withSlowRecovery() {
  const [recovery, performed] = [Promise.withResolvers(), []];
  const world = new World({
    seed: 1,
    nodes: 2,
    async start(host) {
      const store = keyValues({ name: "carts" });
      const [perform, recover] = [store.perform.bind(store), store.recover.bind(store)];
      store.shared = true;
      store.recover = (...given) => recovery.promise.then(() => recover(...given));
      store.perform = (id, operation) => performed.push(operation.value) && perform(id, operation);
      return createCoordinator(host, { participants: host.id === "n2" ? [store] : [] });
    },
  });
  await world.runFor(100);
  const begin = (on, options) => {
    const call = {};
    const work = (tx) => void [1, 2, 3].map((value) => tx.on(remote).put("ada", value));
    world.on(on, (node) => node.transaction(work, options).then((outcome) => Object.assign(call, outcome)));
    return call;
  };
  return { world, recovery, performed, begin };
}

for (const [kind, on] of Object.entries({ local: "n2", remote: "n1" })) {
  test(`a node starts before its shared participant has recovered, and ${kind} operations wait in order`, async (t) => {
    const { world, recovery, performed, begin } = await withSlowRecovery();
    t.truthy(world.node("n2"));
    const [late, call] = [begin(on, { timeoutMs: 500 }), begin(on)];
    await world.runFor(2_000);
    t.deepEqual([late.status, call.status, performed], ["aborted", undefined, []]);
    world.on("n2", () => recovery.resolve());
    await world.runFor(2_000);
    t.deepEqual([call.status, performed], ["committed", [1, 2, 3]]);
  });

  test(`${kind} operations stop waiting if the first recovery of a shared participant fails`, async (t) => {
    const { world, recovery, performed, begin } = await withSlowRecovery();
    const call = begin(on);
    await world.runFor(500);
    world.on("n2", () => recovery.reject(new Error("down")));
    await world.runFor(500);
    t.deepEqual([call.status, call.reason, performed], ["aborted", "refused", []]);
  });
}
