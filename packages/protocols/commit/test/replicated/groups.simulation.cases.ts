import { createRaft, serveGroup } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { KeyReusedError, RefusedError, stateMachine } from "@coterie/state-machine";
import { shardsOf } from "@coterie/state-machine/internal";
import test from "ava";
import { addStaged, commitAll, createCoordinator, keyValues, participantsOf } from "../../src/index.ts";

const voters = ["n1", "n2", "n3"];
const account = stateMachine({
  initial: { balance: 100 },
  check: (state, amount, prepared) =>
    prepared.reduce((left, other) => left + Math.min(0, other), state.balance + amount) < 0
      ? "no-funds"
      : undefined,
  apply: (state, amount) => (state.balance += amount),
  query: (state) => state.balance,
});

async function bank(seed = 1) {
  const world = new World({
    seed,
    nodes: voters,
    async start(host) {
      const open = (group) => serveGroup(host, { group, voters, stateMachine: account, log: createRaft });
      const [ada, bob, notes] = [await open("ada"), await open("bob"), keyValues({ name: "notes" })];
      const participants = [...participantsOf(ada, bob), notes];
      const coordinator = await createCoordinator(host, {
        participants,
        termination: "replicated",
        log: createRaft,
        voters,
      });
      const transfer = (amount, options) =>
        commitAll(coordinator, [ada.stage(-amount), bob.stage(amount)], options);
      return { ada, bob, notes, coordinator, transfer };
    },
  });
  const balances = (id = "n2") =>
    world.call(id, ({ ada, bob }) => Promise.all([ada.read(null), bob.read(null)]));
  await balances();
  return {
    world,
    balances,
    transfer: (id, amount, options?) => world.call(id, (node) => node.transfer(amount, options)),
  };
}

test("groups: a key has one outcome on all nodes, also if it is a refusal", async (t) => {
  const { world, balances, transfer } = await bank();
  await t.throwsAsync(transfer("n1", 150, { key: "a" }), { instanceOf: RefusedError });
  await world.call("n1", ({ ada }) => ada.propose(100));
  await t.throwsAsync(transfer("n2", 150, { key: "a" }), { instanceOf: RefusedError });
  const attempts = [];
  for (const id of voters) world.on(id, (node) => attempts.push(node.transfer(30, { key: "b" })));
  await world.runFor(5_000);
  t.is((await Promise.all(attempts)).length, 3);
  await t.throwsAsync(transfer("n3", 31, { key: "b" }), { instanceOf: KeyReusedError });
  t.deepEqual(await balances(), [170, 130]);
});

test("groups: the others finish a transfer whose node dies at any moment, and its repeat moves the money once", async (t) => {
  const endings = new Set();
  for (let afterMs = 0; afterMs < 24; afterMs += 2) {
    const { world, balances, transfer } = await bank();
    await transfer("n1", 0);
    world.on("n1", (node) => void node.transfer(100, { key: "a" }).catch(() => {}));
    await world.runFor(afterMs);
    world.crash("n1", "power");
    await world.runFor(8_000);
    endings.add(String(await balances()));
    await transfer("n3", 100, { key: "a" });
    t.deepEqual(await balances(), [0, 200]);
  }
  t.deepEqual([...endings].sort(), ["0,200", "100,100"]);
});

test("groups: staged commands commit with other participants, or not at all", async (t) => {
  const { world, balances } = await bank();
  const pay = (amount) =>
    world.call("n1", ({ coordinator, ada, notes }) =>
      coordinator.transaction(async (tx) => {
        await tx.on(notes).put("paid", amount);
        await addStaged(tx, [ada.stage(-amount)]);
      }),
    );
  t.is((await pay(60)).status, "committed");
  t.true((await pay(50)).error.cause instanceof RefusedError);
  const paid = await world.call("n1", ({ coordinator, notes }) =>
    coordinator.transaction((tx) => tx.on(notes).get("paid")),
  );
  t.deepEqual([paid.result, await balances()], [60, [40, 100]]);
});

test("groups: mistakes are refused before anything is sent", async (t) => {
  const { world } = await bank();
  const refuses = (act, message) => t.throwsAsync(world.call("n1", act), { name: "OptionError", message });
  await refuses(({ coordinator }) => commitAll(coordinator, [{ amount: 1 }]), /stage/);
  await refuses(({ ada }) => createCoordinator(world.host("n1"), { participants: [ada] }), /participantsOf/);
  await refuses(({ transfer }) => transfer(1, { key: "" }), /key must be/);
  await refuses(
    ({ ada }) => createCoordinator(world.host("n1"), { participants: participantsOf(ada) }),
    /"replicated"/,
  );
});

test("groups: a command or transfer waits for money that a failing transaction has reserved", async (t) => {
  const { world, balances } = await bank();
  const results = await world.call("n1", async ({ coordinator, ada, bob, transfer }) => {
    await transfer(0);
    const failing = commitAll(coordinator, [ada.stage(-100), bob.stage(-500)]).catch((error) => error.reason);
    const [shard] = shardsOf(ada);
    while ((await shard.preparedHere()).length === 0) await shard.pause(0.2);
    return Promise.all([failing, transfer(30, { key: "a" }), ada.propose(-20, { key: "b" }).then(() => {})]);
  });
  t.deepEqual([results[0], await balances()], ["no-funds", [50, 130]]);
});
