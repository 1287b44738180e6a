import { createRaft } from "@coterie/raft";
import { simulate, World } from "@coterie/simulation";
import test from "ava";
import { suite as paxos } from "../../simulation/commit-paxos.suite.ts";
import { suite as replicated } from "../../simulation/commit-replicated.suite.ts";
import { commitInvariants } from "../../simulation/invariants.ts";
import { type Member, type MemberOptions, startMember, storeAt } from "../../simulation/member.ts";

const nodes = ["n1", "n2", "n3", "n4"];

/** n1 coordinates a transaction that writes at n2 and n3. The deciding nodes include others. */
const forms: Readonly<Record<string, MemberOptions>> = {
  "Paxos Commit": { termination: "paxos", acceptors: ["n2", "n3", "n4"] },
  "Paxos Commit, the coordinator an acceptor": { termination: "paxos", acceptors: ["n1", "n2", "n4"] },
  "a replicated log": { termination: "replicated", log: createRaft, voters: ["n1", "n2", "n4"] },
};

/** Every step at which the coordinator can fail permanently. */
const points = [
  ["commit:sent-prepare", 1],
  ["commit:sent-prepare", 2],
  ["commit:hear-yes", 1],
  ["commit:hear-yes", 2],
  ["commit:send-decide", 1],
  ["commit:sent-decide", 1],
  ["commit:hear-attempted", 1],
  ["commit:hear-attempted", 2],
  ["commit:hear-outcome", 1],
  ["commit:send-decision", 1],
  ["commit:send-decision", 2],
] as const;

/** Each form tests every third step, beginning with another one; `EVERY_PLACE=1` tests all. */
const pointsOf = (form: number) =>
  points.filter((_, index) => process.env.EVERY_PLACE || (index + 2 * form) % 3 === 0);

for (const [form, [name, options]] of Object.entries(forms).entries())
  test(`${name}: participants do not wait for a coordinator that has failed permanently [slow]`, async (t) => {
    let crashes = 0;
    for (const [point, nth] of pointsOf(form)) {
      const wrong: string[] = [];
      const [{ check }] = commitInvariants() as [ReturnType<typeof commitInvariants>[number]];
      const world = new World<Member>({
        seed: 1,
        nodes,
        start: (host) => startMember(host, options),
        observe(member, id) {
          const found = check(member, id);
          if (found !== undefined) wrong.push(found);
        },
      });
      await world.runFor(2_000);
      world.crashAt("n1", point, nth);
      let status: string | undefined;
      world.on("n1", ({ coordinator }) => {
        void coordinator
          .transaction((tx) => {
            for (const id of ["n2", "n3"]) tx.on(storeAt(id)).put("x", 1);
          })
          .then((outcome) => (status = outcome.status));
      });
      const began = world.now;
      await world.until(() => !world.isUp("n1"), 5_000);
      // Some steps exist only in one of the forms.
      if (world.isUp("n1")) {
        t.is(status, "committed");
        continue;
      }
      crashes++;
      // Messages in flight arrive.
      await world.runFor(20);
      const isSettled = (): boolean =>
        ["n2", "n3"].every((id) => world.node(id)!.coordinator.metrics().in_doubt === 0);
      t.true(await world.until(isSettled, 20_000), `${point}, ${nth}: a participant still waits`);
      const seen = ["n2", "n3"].map((id) => world.node(id)!.store.peek("x"));
      t.log(
        `${point} ${nth}: ${seen[0] === 1 ? "committed" : "aborted"} after ${Math.round(world.now - began)} ms`,
      );
      t.is(seen[0], seen[1]);
      t.deepEqual(wrong, []);
      t.deepEqual(world.failures, []);
    }
    t.true(crashes >= 2);
  });

test("a transaction with an unresponsive participant is aborted before the caller's time limit [slow]", async (t) => {
  for (const options of Object.values(forms)) {
    const world = new World<Member>({ seed: 2, nodes, start: (host) => startMember(host, options) });
    await world.runFor(2_000);
    world.crashAt("n3", "commit:hear-prepare");
    let outcome: unknown;
    world.on("n1", ({ coordinator }) => {
      void coordinator
        .transaction(
          (tx) => {
            for (const id of ["n2", "n3"]) tx.on(storeAt(id)).put("x", 1);
          },
          { timeoutMs: 6_000 },
        )
        .then((ending) => (outcome = ending));
    });
    await world.until(() => outcome !== undefined, 10_000);
    t.like(outcome, { status: "aborted", reason: "timeout" });
    t.is(world.node("n2")!.store.peek("x"), undefined);
  }
});

for (const suite of [paxos, replicated])
  test(`simulated worlds with faults: ${suite.name}`, async (t) => {
    const report = await simulate({ ...suite, seed: 1, durationMs: 10_000, calls: 100 });
    t.true(report.ok, report.story);
  });

test("Paxos Commit: the other acceptors decide while the coordinator's disk hangs", async (t) => {
  const options: MemberOptions = { termination: "paxos", acceptors: ["n1", "n2", "n3"] };
  const start = (host) => startMember(host, { ...options, refuses: host.id === "n3" });
  const world = new World<Member>({ seed: 1, nodes: 3, start });
  await world.runFor(2_000);
  let hangs = 0;
  world.onStep(({ node, type }) => (node === "n1" && type === "sync" && ++hangs ? 600_000 : 0));
  const outcome = await world.call("n1", ({ coordinator }) =>
    coordinator.transaction((tx) => Promise.all(["n2", "n3"].map((id) => tx.on(storeAt(id)).put("x", 1)))),
  );
  t.true(hangs > 0);
  t.like(outcome, { status: "aborted", reason: "refused" });
  await world.runFor(100);
  t.deepEqual(world.node("n2")!.coordinator.inDoubt(), []);
});

test("Paxos Commit: an acceptor warns once of a list with other nodes, but not of another order", async (t) => {
  for (const [list, count] of [
    [["n3", "n1", "n2"], 0],
    [["n3", "n1", "n4"], 1],
  ] as const) {
    const warnings: string[] = [];
    const start = (host) =>
      startMember(Object.assign(host, { warn: (text) => warnings.push(text) }), {
        termination: "paxos",
        acceptors: host.id === "n3" ? list : ["n1", "n2", "n3"],
      });
    using world = new World<Member>({ seed: 1, nodes: 3, start });
    await world.runFor(100);
    const outcome = await world.call("n1", ({ coordinator }) =>
      coordinator.transaction((tx) => Promise.all(["n1", "n2"].map((id) => tx.on(storeAt(id)).put("x", 1)))),
    );
    t.is(outcome.status, "committed");
    t.is(warnings.length, count);
    for (const text of warnings) t.regex(text, /^Node n3 has the acceptors \[n3, n1, n4\], but node n\d has/);
  }
});
