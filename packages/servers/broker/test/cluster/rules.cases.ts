import { createRaft } from "@coterie/raft";
import test from "ava";
import { rulesFloor } from "../../src/core/rules.ts";
import { clusterRoutes } from "../../src/management/routes/cluster.ts";
import { startBrokers } from "../support/clients.ts";
import { declare } from "../support/harness.ts";

const rulesOf = (world, id = "n1") => world.node(id).machine.state.rules;

/** Declares a queue at n1, and returns the name of the answer. */
async function declared(world, more) {
  let answer = "";
  world.on("n1", (server) =>
    server.request([["queue.declare", { ...declare, ...more }]]).then(([reply]) => (answer = reply.name)),
  );
  await world.until(() => answer !== "", 9_000);
  return answer;
}

test("a cluster with older rules gets the floor before any other entry, although a member is down", async (t) => {
  let written = 3;
  const log = async (host, options) => {
    const raft = await createRaft(host, options);
    const propose = raft.propose.bind(raft);
    raft.propose = (entry, wait) =>
      propose(entry.rules && written ? { ...entry, rules: written } : entry, wait);
    return raft;
  };
  const world = await startBrokers(3, { log }, 3);
  await declared(world, { queue: "transient", durable: false });
  for (const id of world.ids) world.crash(id);
  written = undefined;
  for (const id of ["n1", "n2"]) world.start(id);
  await world.until(() => world.node("n1") !== undefined, 1_000);
  t.is(await declared(world, { queue: "q" }), "queue.declare-ok");
  t.is(rulesOf(world), rulesFloor);
  t.true(world.node("n1").hasQueue("/", "transient"), "version 3 deletes it when its node restarts");
});

test("rules above the floor wait for a member that is down", async (t) => {
  const log = (host, options) => {
    Object.assign(options.stateMachine, { version: rulesFloor + 1 });
    return createRaft(host, { ...options, needsAllFounders: false });
  };
  const world = await startBrokers(3, { log }, 0);
  world.crash("n3");
  t.is(await declared(world, { queue: "q" }), "queue.declare-ok");
  await world.runFor(5_000);
  t.is(rulesOf(world), rulesFloor);
  world.start("n3");
  await world.runFor(2_000);
  t.is(rulesOf(world), rulesFloor + 1);
});

test("the broker's own feature flags are always enabled", (t) => {
  const call = (line, name) =>
    clusterRoutes.find(([one]) => one === line)[2]({ query: new URLSearchParams(), params: { name } });
  for (const name of ["keep_transient", "strict_delivery"]) {
    t.like(
      call("GET feature-flags").json.find((flag) => flag.name === name),
      { state: "enabled" },
    );
    t.like(call("PUT feature-flags/:name/enable", name), { status: 204 });
  }
});
