import { simulate, World } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/election.suite.ts";
import { createElection, type Election } from "../src/index.ts";

const algorithms = ["bully", "ring"] as const;

const world = (algorithm: "bully" | "ring", nodes = 5, network = {}) =>
  new World<Election>({
    seed: 1,
    nodes,
    start: (host, ids) => createElection(host, { nodes: ids, algorithm }),
    network,
  });

const leaders = (w: World<Election>) => w.ids.map((id) => w.node(id)?.leader());

for (const algorithm of algorithms) {
  test(`${algorithm}: all follow the highest id, and after its failure the next`, async (t) => {
    const w = world(algorithm);
    await w.runFor(5_000);
    t.deepEqual(leaders(w), ["n5", "n5", "n5", "n5", "n5"]);
    w.crash("n5");
    await w.runFor(5_000);
    t.deepEqual(leaders(w), ["n4", "n4", "n4", "n4", undefined]);
    w.start("n5");
    await w.runFor(5_000);
    // With the Bully algorithm the highest id takes over again.
    const leader = algorithm === "bully" ? "n5" : "n4";
    t.deepEqual(
      leaders(w),
      w.ids.map(() => leader),
    );
    t.deepEqual(w.failures, []);
  });

  test(`${algorithm}: a partition has a leader on each side, and one remains when it heals`, async (t) => {
    const w = world(algorithm);
    await w.runFor(5_000);
    const heal = w.partition(["n1", "n2", "n3"], ["n4", "n5"]);
    await w.runFor(5_000);
    t.deepEqual(leaders(w), ["n3", "n3", "n3", "n5", "n5"]);
    heal();
    await w.runFor(5_000);
    t.is(new Set(leaders(w)).size, 1);
  });

  test(`${algorithm}: a leader that was paused still considers itself the leader`, async (t) => {
    const w = world(algorithm, 3);
    await w.runFor(5_000);
    w.pause("n3");
    await w.runFor(5_000);
    t.deepEqual(leaders(w), ["n2", "n2", "n3"]);
  });

  test(`${algorithm}: a leader is elected although a third of all messages are lost`, async (t) => {
    const w = world(algorithm, 5, { loss: 0.3 });
    t.true(await w.until(() => new Set(leaders(w)).size === 1 && leaders(w)[0] !== null, 60_000));
  });
}

test("under the algorithms' assumptions there is one leader at a time", async (t) => {
  for (let seed = 1; seed <= 10; seed++) {
    const report = await simulate({ ...suite, seed, twice: seed === 1 });
    t.true(report.ok, report.story);
  }
});

test("elected resolves once there is a leader, or throws after its timeout", async (t) => {
  const w = world("ring", 2);
  const ends: unknown[] = [];
  await w.run(10);
  w.on("n1", (node) => {
    node.elected({ timeoutMs: 10 }).catch((error) => ends.push(error.code));
    node.elected().then((leader) => ends.push(leader));
  });
  await w.runFor(10_000);
  t.deepEqual(ends, ["ELECTION_NO_LEADER", "n2"]);
});

test("invalid options are rejected", async (t) => {
  const errors: unknown[] = [];
  const w = new World({
    seed: 1,
    nodes: 1,
    start: (host) => {
      for (const options of [{ nodes: ["x"] }, { nodes: ["n1"], silenceMs: 400 }])
        try {
          createElection(host, options);
        } catch (error) {
          errors.push((error as Error).message);
        }
    },
  });
  await w.runFor(10);
  t.regex(String(errors[0]), /does not include this node, n1/);
  t.regex(String(errors[1]), /silenceMs/);
});

for (const algorithm of algorithms)
  test(`${algorithm}: listeners hear of each leader, callers wait through a vacancy, and a close ends them`, async (t) => {
    let nodes = ["n1", "n2"];
    const w = new World<Election>({
      seed: 1,
      nodes: 3,
      start: (host) => createElection(host, { nodes: () => nodes, algorithm }),
    });
    w.crash("n3");
    await w.runFor(3_000);
    const [heard, ends, terms] = [[], [], [w.node("n1")!.term]];
    const wait = (node: Election) =>
      void node.elected().then(
        (id) => ends.push(id),
        ({ name }) => ends.push(name),
      );
    w.on("n1", (node) => {
      wait(node);
      node.on("leader", ({ leader, term }) => {
        heard.push(leader);
        if (leader !== null) return void terms.push(term);
        wait(node);
        wait(node);
      });
    });
    nodes = ["n1", "n2", "n3"];
    w.crash("n2");
    await w.runFor(4_000);
    t.deepEqual(
      [heard, ends.splice(0)],
      [
        [null, "n1"],
        ["n2", "n1", "n1"],
      ],
    );
    t.true(terms[1]! > terms[0]! && terms[1] === w.node("n1")!.term);
    t.like(w.node("n1")!.metrics(), { leads: 1, leaders_total: 2 });

    w.partition(["n1"], ["n2", "n3"]);
    w.start("n2");
    await w.until(() => w.node("n2") !== undefined, 1_000);
    for (const id of ["n1", "n2"])
      w.on(id, (node) => {
        if (id === "n2") wait(node);
        void node[Symbol.asyncDispose]().then(() => wait(node));
      });
    await w.runFor(10);
    t.deepEqual(ends, ["StoppedError", "StoppedError", "StoppedError"]);
  });

test("elected refuses an argument that it would ignore", async (t) => {
  const w = world("bully", 1);
  await w.runFor(5_000);
  t.is(await w.node("n1")!.elected({ timeoutMs: 1 }), "n1");
  for (const [wait, message] of [
    [1, /must be { timeoutMs, signal }/],
    [{ timeout: 1 }, /no option "timeout"/],
  ])
    await t.throwsAsync(w.node("n1")!.elected(wait), { name: "OptionError", message });
});
