import type { NodeId } from "@coterie/host";
import { simulate, World } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/commit-quorum.suite.ts";
import { commitInvariants } from "../../simulation/invariants.ts";
import { type Member, type MemberOptions, startMember, storeAt } from "../../simulation/member.ts";

type Termination = NonNullable<MemberOptions["termination"]>;

/** n1 coordinates a transaction that writes at n2 and n3. `wrong` collects violations of atomic commitment. */
async function begun(termination: Termination, prepare: (world: World<Member>) => void) {
  const wrong: string[] = [];
  const [{ check }] = commitInvariants() as [ReturnType<typeof commitInvariants>[number]];
  const world = new World<Member>({
    seed: 1,
    nodes: 3,
    start: (host) => startMember(host, { termination }),
    observe(member, id) {
      const found = check(member, id);
      if (found !== undefined) wrong.push(found);
    },
  });
  await world.runFor(100);
  prepare(world);
  world.on("n1", ({ coordinator }) => {
    void coordinator.transaction((tx) => {
      for (const id of ["n2", "n3"]) tx.on(storeAt(id)).put("x", 1);
    });
  });
  const stateOf = (id: NodeId): string => {
    const member = world.node(id);
    if (member === undefined) return "down";
    if (member.coordinator.inDoubt().length > 0) return "in doubt";
    return member.store.peek("x") === 1 ? "committed" : "nothing";
  };
  return { world, wrong, states: () => ["n2", "n3"].map(stateOf) };
}

test("with a quorum, participants do not wait for a coordinator that has failed permanently [slow]", async (t) => {
  // The point at which the coordinator crashes, and the outcome at the others.
  const points = [
    ["commit:sent-prepare", 2, "nothing"],
    ["commit:hear-yes", 2, "nothing"],
    ["commit:send-attempt", 1, "nothing"],
    ["commit:sent-attempt", 3, "committed"],
    ["commit:before-persist", 2, "committed"],
    ["commit:after-persist", 2, "committed"],
  ] as const;
  for (const [point, nth, ending] of points) {
    const { world, wrong, states } = await begun("quorum", (it) => it.crashAt("n1", point, nth));
    await world.runFor(10_000);
    t.false(world.isUp("n1"), point);
    t.deepEqual(states(), [ending, ending], point);
    t.deepEqual(wrong, [], point);
    t.deepEqual(world.failures, []);
  }
});

/** The coordinator crashes when only n2 is prepared to commit, and n2 and n3 are partitioned for a while. */
function split(world: World<Member>): void {
  world.points.trap("n1", "commit:send-attempt", 1, () => world.cut([["n1", "n3"]]));
  world.points.trap("n2", "commit:sent-attempted", 1, () => {
    world.crash("n1");
    const heal = world.partition(["n2"], ["n3"]);
    world.at(world.now + 15_000, heal);
  });
}

test("a partition that breaks textbook three-phase commit does not break the form with a quorum", async (t) => {
  const textbook = await begun("skeen-synchronous", split);
  await textbook.world.runFor(10_000);
  t.log(`skeen-synchronous: ${textbook.states().join(" / ")}`);
  t.deepEqual(textbook.states(), ["committed", "nothing"]);
  t.regex(textbook.wrong[0] ?? "", /^AC1/);

  const quorum = await begun("quorum", split);
  await quorum.world.runFor(10_000);
  t.log(`quorum: ${quorum.states().join(" / ")}, and the same outcome once they are connected again`);
  t.deepEqual(quorum.states(), ["in doubt", "in doubt"]);
  await quorum.world.runFor(20_000);
  t.is(new Set(quorum.states()).size, 1);
  t.false(quorum.states().includes("in doubt"));
  t.deepEqual(quorum.wrong, []);
});

test("simulated worlds with faults, decided by a majority", async (t) => {
  const report = await simulate({ ...suite, seed: 1, durationMs: 10_000, calls: 100 });
  t.true(report.ok, report.story);
});

test("participants that compete to lead the decision finish on slow links without jitter [slow]", async (t) => {
  const participants = ["n2", "n3", "n4"];
  for (const minMs of [70, 150, 400]) {
    const world = new World<Member>({
      seed: 1,
      nodes: 4,
      network: { delay: { minMs, meanMs: 0.1 } },
      start: (host) => startMember(host, { termination: "quorum", resendIntervalMs: 200 }),
    });
    await world.runFor(100);
    world.on("n1", ({ coordinator }) => {
      void coordinator.transaction((tx) =>
        Promise.all(participants.map((id) => tx.on(storeAt(id)).put("x", 1))),
      );
    });
    const inDoubt = () =>
      participants.filter((id) => world.node(id)!.coordinator.inDoubt().length > 0).length;
    t.true(await world.until(() => inDoubt() === 3, 5_000));
    world.crash("n1");
    t.true(await world.until(() => inDoubt() === 0, 60_000), `${minMs} ms`);
  }
});

for (const [termination, restarts, roundTripsMax] of [
  ["skeen-synchronous", false, 25],
  ["skeen-synchronous", true, 12],
  ["quorum", false, 12],
  ["paxos", false, 12],
] as const)
  test(`${termination}: competing leaders finish on very slow links if the coordinator ${restarts ? "restarts" : "stays down"}`, async (t) => {
    const participants = ["n2", "n3", "n4", "n5"];
    const roundTripMs = 4_000;
    const world = new World<Member>({
      seed: 1,
      nodes: 5,
      network: { delay: { minMs: roundTripMs / 2, meanMs: 0.1 } },
      start: (host, acceptors) =>
        startMember(host, {
          termination,
          resendIntervalMs: 200,
          ...(termination === "paxos" && { acceptors }),
        }),
    });
    await world.runFor(100);
    world.on("n1", ({ coordinator }) => {
      void coordinator.transaction(
        (tx) => Promise.all(participants.map((id) => tx.on(storeAt(id)).put("x", 1))),
        { timeoutMs: 100_000 },
      );
    });
    const inDoubt = () =>
      participants.filter((id) => world.node(id)!.coordinator.inDoubt().length > 0).length;
    t.true(await world.until(() => inDoubt() === 4, 60_000));
    world.crash("n1");
    if (restarts) world.start("n1");
    t.true(await world.until(() => inDoubt() === 0, roundTripsMax * roundTripMs));
    t.is(new Set(participants.map((id) => world.node(id)!.store.peek("x"))).size, 1);
  });
