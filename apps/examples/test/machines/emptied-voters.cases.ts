import { createMembership } from "@coterie/gossip";
import { createRaft, createRaftGroups, recoverQuorum } from "@coterie/raft";
import { stateMachine } from "@coterie/state-machine";
import { until } from "@coterie/test-support";
import test from "ava";
import { addressesFor, machines } from "./machines.ts";

const timing = { electionTimeoutMs: 250, heartbeatIntervalMs: 50 };
/** Longer than founders wait for a voter that is down, with the election that follows. */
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
  const program = async (host, use, voters = [...ids]) => {
    use(createMembership(host, { seeds: Object.values(addresses), seedsAtOnce: 5, preset: "local" }));
    const options = { voters, stateMachine: counting() };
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
  for (const order of ["abc", "acb", "bac", "bca", "cab", "cba"]) {
    const isRefused = b === "emptied" && order.endsWith("c");
    test(`with a emptied and b ${b}, no empty group begins in the order ${order}${isRefused && order === "abc" ? "" : " [slow]"}`, async (t) => {
      const g = await stoppedGroup(t, "abc");
      await g.wipe("a");
      await (b === "old" ? g.restore("b") : g.wipe("b"));
      await g.startInOrder(order);
      t.true([101, "failed"].includes(await g.add("a", 1, beyondPatience).catch(() => "failed")));
      t.is(
        g.said.filter((line) => /^a: Node a begins no group, because the voter c has refused it/.test(line))
          .length,
        Number(isRefused),
      );
      t.false(Object.values(g.nodes).some(({ host }) => host.failed.aborted));
    });
  }

for (const [how, options] of Object.entries({
  peers: {},
  seeds: { usesSeeds: true },
  groups: { sharesJournal: true },
}))
  for (const end of ["has stopped and they restart", "is emptied"])
    test(`refused founders with ${how} also wait after a restart, and go on once the voter ${end} [slow]`, async (t) => {
      const g = await stoppedGroup(t, "abc", options);
      await g.wipe("ab");
      await g.startInOrder("abc");
      await t.throwsAsync(g.add("a", 1, beyondPatience));
      await g.stop("ab");
      await g.start("ab");
      await t.throwsAsync(g.add("a", 1, beyondPatience));
      await g.stop("c");
      // Longer than it takes to find that a voter has stopped.
      await t.throwsAsync(g.add("a", 0, { timeoutMs: 8_000 }));
      if (end === "is emptied") await g.wipe("c").then(() => g.start("c"));
      else await g.stop("ab").then(() => g.start("ab"));
      t.is(await g.add("a", 1, patient), 1);
    });

test("an emptied minority that has met first returns by the steps in its refusal [slow]", async (t) => {
  const g = await stoppedGroup(t, "abcde");
  await g.wipe("de");
  await g.startInOrder("deabc");
  t.is(await g.add("a", 1, patient), 101);
  await until(() => /if d, e have lost their folders .* one at a time/.test(g.said.join("\n")));
  await g.stop("de");
  await g.wipe("de");
  for (const id of "de") {
    await g.boot(id);
    await until(() => g.nodes[id].channel.send("a", "hello") && g.nodes[id].host.founderMarks().length > 1);
    await g.open(id, []);
    await g.nodes.a.counter.addVoter(id, undefined, patient);
  }
  await g.stop("ab");
  t.is(await g.add("d", 1, patient), 102);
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
  await until(() => /recoverQuorum on the survivor/.test(g.said.join()));
  await g.stop("abc");
  await g.wipe("ab");
  await g.boot("c");
  await recoverQuorum(g.nodes.c.host.disk, { group: "g", id: "c", acceptLoss: true });
  await g.open("c");
  for (const id of "ab") {
    await g.boot(id);
    await g.open(id, []);
    await g.nodes.c.counter.addVoter(id, undefined, patient);
  }
  t.is(await g.add("a", 1, patient), 101);
});
