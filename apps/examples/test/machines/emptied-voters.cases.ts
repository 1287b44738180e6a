import { createMembership } from "@coterie/gossip";
import { createRaft, createRaftGroups, recoverQuorum } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import { until } from "@coterie/test-support";
import test from "ava";
import { addressesFor, machines } from "./machines.ts";

const timing = { electionTimeoutMs: 250, heartbeatIntervalMs: 50 };
/** Ten election timeouts. */
const beyondPatience = { timeoutMs: 2_500 };
const patient = { timeoutMs: 60_000 };
const counting = () =>
  stateMachine({
    initial: { total: 0 },
    apply: (state, add) => (state.total += add),
    query: ({ total }) => total,
  });

/** A group with the total 100, whose nodes have all stopped. Raft gets the addresses from `peers`, or else from gossip. */
async function stoppedGroup(t, ids, { usesSeeds = false, sharesJournal = false } = {}) {
  const addresses = await addressesFor([...ids]);
  const program = async (host, use) => {
    use(createMembership(host, { seeds: Object.values(addresses), seedsAtOnce: 5, preset: "local" }));
    const options = { voters: [...ids], stateMachine: counting() };
    if (sharesJournal) return { counter: await use(await createRaftGroups(host, timing)).open("g", options) };
    return { counter: use(await createRaft(host, { group: "g", ...timing, ...options })) };
  };
  const g = machines(t, addresses, program, usesSeeds ? {} : { peers: addresses });
  /** The hosts meet in this order before any group opens, so that no step races with a timeout. */
  g.startInOrder = async (order) => {
    for (const [at, id] of [...order].entries()) {
      await g.boot(id);
      for (const earlier of order.slice(0, at)) if (!usesSeeds || id !== "c") await g.meet(id, earlier);
    }
    await g.open(order);
  };
  g.add = (id, amount, wait) => g.nodes[id].counter.propose(amount, wait);
  await g.startInOrder(ids);
  await g.add("a", 0, patient);
  await g.stop("b");
  g.backUp("b");
  await g.start("b");
  await g.add("c", 100, patient);
  for (const id of ids) await g.nodes[id].counter.barrier(patient);
  await g.stop(ids);
  return g;
}

for (const b of ["emptied", "old"])
  for (const order of ["abc", "acb", "bac", "bca", "cab", "cba"])
    test(`with a emptied and b ${b}, no empty group begins in the order ${order}${b === "emptied" && order === "abc" ? "" : " [slow]"}`, async (t) => {
      const g = await stoppedGroup(t, "abc");
      await g.wipe("a");
      await (b === "old" ? g.restore("b") : g.wipe("b"));
      await g.startInOrder(order);
      await t.throwsAsync(g.add("a", 1, beyondPatience));
      t.false(Object.values(g.nodes).some(({ host }) => host.failed.aborted));
    });

for (const [how, options] of Object.entries({
  peers: {},
  seeds: { usesSeeds: true },
  groups: { sharesJournal: true },
}))
  test(`emptied founders with ${how} wait for the third, also after a restart, until that is emptied too [slow]`, async (t) => {
    const g = await stoppedGroup(t, "abc", options);
    await g.wipe("ab");
    await g.startInOrder("abc");
    await t.throwsAsync(g.add("a", 1, beyondPatience));
    await g.stop("abc");
    await g.start("ab");
    await t.throwsAsync(g.add("a", 1, beyondPatience), { message: /\bc\b/ });
    await g.wipe("c").then(() => g.start("c"));
    t.is(await g.add("a", 1, patient), 1);
  });

test("an emptied minority that has met first gets its votes back by itself [slow]", async (t) => {
  const g = await stoppedGroup(t, "abcde");
  await g.wipe("de");
  await g.startInOrder("deabc");
  for (const id of "de") {
    await g.add(id, 1, patient);
    await until(() => g.nodes[id].counter.status().lostDiskSeenBy === undefined);
  }
  await g.stop("ab");
  t.is(await g.add("d", 1, patient), 103);
});

test("copies of all folders wait until they are adopted [slow]", async (t) => {
  const g = await stoppedGroup(t, "abc");
  for (const id of "ac") g.backUp(id);
  for (const id of "abc") g.restore(id);
  await g.start("abc");
  await t.throwsAsync(g.add("b", 1, beyondPatience), { message: /adoptFolder/ });
  await g.stop("abc");
  await g.adopt("abc");
  await g.start("abc");
  t.is(await g.add("b", 1, patient), 101);
});

test("founders that have settled through a group of their own still wait [slow]", async (t) => {
  const g = await stoppedGroup(t, "abc", { usesSeeds: true });
  await g.wipe("ab");
  await g.boot("ab");
  await g.meet("a", "b");
  await g.meet("b", "a");
  const [own] = await Promise.all(
    [g.nodes.a, g.nodes.b].map(async ({ host, parts }) => {
      parts.unshift(
        await createRaft(host, { group: "own", voters: ["a", "b"], ...timing, stateMachine: counting() }),
      );
      return parts[0];
    }),
  );
  await own.propose(1, patient);
  await g.start("c");
  await g.open("ab");
  await t.throwsAsync(g.add("a", 1, beyondPatience));
  t.regex(g.said.join("\n"), /both have decided things on their own/);
});

test("an emptied majority returns by the steps in its warning [slow]", async (t) => {
  const g = await stoppedGroup(t, "abc");
  await g.wipe("ab");
  await g.startInOrder("abc");
  await until(() => /recoverQuorum/.test(g.said.join()));
  await g.stop("abc");
  await g.boot("c");
  await recoverQuorum(g.nodes.c.host.disk, { group: "g", id: "c", acceptLoss: true });
  await g.open("c");
  for (const id of "ab") {
    await g.boot(id);
    await g.open(id);
    await g.nodes.c.counter.addVoter(id, undefined, patient);
  }
  t.is(await g.add("a", 1, patient), 101);
});
