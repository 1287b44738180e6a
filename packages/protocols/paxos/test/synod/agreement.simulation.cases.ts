import { type Suite, simulate, World } from "@coterie/simulation";
import { json } from "@coterie/state-machine";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite as paxos } from "../../simulation/paxos.suite.ts";
import { suite as contract } from "../../simulation/paxos-contract.suite.ts";
import { suite as deployments } from "../../simulation/paxos-deployments.suite.ts";
import { suite as elections } from "../../simulation/paxos-elections.suite.ts";
import { suite as groups } from "../../simulation/paxos-groups.suite.ts";
import { suite as members } from "../../simulation/paxos-members.suite.ts";
import { suite as quorums } from "../../simulation/paxos-quorums.suite.ts";
import { suite as synod } from "../../simulation/synod.suite.ts";
import { createSynod, OptionError, type Synod, TimeoutError, ValueTooLargeError } from "../../src/index.ts";
// In the same process, because the start of a process takes longer than most of these tests.
import "../log/folders.simulation.cases.ts";
import "./folders.simulation.cases.ts";
import "./returned-folder.simulation.cases.ts";
import "./interrupted.simulation.cases.ts";
import "../log/recovery.simulation.cases.ts";
import "./synod-node.simulation.cases.ts";

function worlds<Node, Call>(suite: Suite<Node, Call>, count: number) {
  test.serial(`${suite.name}, seeds 1 to ${depth(count)}`, async (t) => {
    for (let seed = 1; seed <= depth(count); seed++) {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    }
  });
}

worlds(paxos, 2);
worlds(elections, 1);
worlds(members, 1);
worlds(quorums, 1);
worlds(deployments, 5);
worlds(synod, 1);
// The suite for all replicated logs.
worlds(contract, 1);
// Groups that share hosts.
worlds(groups, 1);

/** Three nodes without faults. */
const calm = (options = {}) =>
  new World<Synod<unknown>>({
    seed: 1,
    nodes: 3,
    start: (host, acceptors) => createSynod<unknown>(host, { name: "color", acceptors, ...options }),
  });

/** Waits for a call, and lets time pass until it has ended. */
async function ended<Node, Answer>(world: World<Node>, call: Promise<Answer>) {
  let is: { answer?: Answer; error?: unknown } | undefined;
  call.then(
    (answer) => {
      is = { answer };
    },
    (error: unknown) => {
      is = { error };
    },
  );
  await world.until(() => is !== undefined, 30_000);
  return is!;
}

test("all proposers get the same value, and so do learners", async (t) => {
  const world = calm();
  await world.until(() => world.ids.every((id) => world.node(id)), 1_000);
  const calls = world.ids.map((id) => world.node(id)!.propose(id));
  const { answer } = await ended(world, Promise.all(calls));
  t.is(new Set(answer).size, 1);
  t.true(world.ids.includes(answer![0] as string));
  const asked = await ended(world, world.node("n2")!.learn());
  t.is(asked.answer, answer![0]);
  t.is(world.node("n2")!.chosen, answer![0]);
});

test("without a quorum a proposal times out, and the error tells that it may still be chosen", async (t) => {
  const world = calm();
  await world.until(() => world.ids.every((id) => world.node(id)), 1_000);
  const heal = world.partition(["n1"], ["n2", "n3"]);
  const alone = world.node("n1")!;
  const { error } = await ended(world, alone.propose("blue", { timeoutMs: 500 }));
  t.true(error instanceof TimeoutError && error.mayCommit);
  heal();
  const { answer } = await ended(world, alone.learn());
  t.is(answer, "blue");
});

test("nodes with different quorums ignore each other", async (t) => {
  const world = new World<Synod<string>>({
    seed: 1,
    nodes: 3,
    start: (host, ids) =>
      createSynod<string>(host, { name: "color", acceptors: host.id === "n1" ? ids.slice(0, 2) : ids }),
  });
  await world.until(() => world.ids.every((id) => world.node(id)), 1_000);
  const { error } = await ended(world, world.node("n1")!.propose("blue", { timeoutMs: 1_000 }));
  t.true(error instanceof TimeoutError);
  const other = await ended(world, world.node("n2")!.propose("red"));
  t.regex((other.error as Error).message, /waits for n1: open the agreement there, with the same acceptors/);
});

test("invalid options are rejected", async (t) => {
  const world = calm();
  await world.until(() => world.ids.every((id) => world.node(id)), 1_000);
  const host = { transport: { open: () => t.fail() } } as never;
  for (const options of [
    { name: "a b", acceptors: ["a"] },
    { name: "a", acceptors: [] },
    { name: "a", acceptors: ["a", "a"] },
    { name: "a", acceptors: ["a", "b", "c"], acceptQuorum: 4 },
    { name: "a", acceptors: ["a", "b", "c"], acceptQuorum: 1, prepareQuorum: 2 },
    { name: "a", acceptors: ["a"], retryMs: 0 },
  ])
    await t.throwsAsync(createSynod(host, options), { instanceOf: OptionError });
  await t.throwsAsync(world.node("n1")!.propose("x".repeat(600_000)), { instanceOf: ValueTooLargeError });
  const { answer } = await ended(world, world.node("n1")!.propose("blue"));
  t.is(answer, "blue");
});

test("a value is chosen unchanged or refused, and stored JSON is read", async (t) => {
  const world = calm();
  const value = { owners: new Map([["eu", "n1"]]), at: new Date(5) };
  const refused = world.call("n1", (synod) => synod.propose(new URL("https://example.com")));
  await t.throwsAsync(refused, { name: "NotKeptError" });
  await world.call("n1", (synod) => synod.propose(value));
  t.deepEqual(await world.call("n2", (synod) => synod.learn()), value);

  const options = { values: json() };
  const earlier = calm(options);
  await earlier.call("n1", (synod) => synod.propose({ at: 5 }));
  options.values = undefined;
  earlier.crash("n1");
  earlier.start("n1");
  t.deepEqual(await earlier.call("n1", (synod) => synod.learn()), { at: 5 });
});
