import test from "ava";
import { addressOf, began, founders, greeting, Nodes } from "./support/nodes.ts";
// In the same process, because the start of a process takes longer than these tests.
import "./gateway/closing-node.cases.ts";
import "./node/closing.cases.ts";
import "./services/described-service.cases.ts";
import "./node/shutdown-order.cases.ts";
import "./node/cluster-node.cases.ts";
import "./services/costs.cases.ts";
import "./services/disposal.cases.ts";
import "./services/write-order.cases.ts";
import "./recovery/damage.cases.ts";
import "./recovery/damaged-logs.cases.ts";
import "./deployed/deployed.cases.ts";
import "./deployed/windows.cases.ts";
import "./node/founding/first-start.cases.ts";
import "./node/founding/folders.cases.ts";
import "./node/founding/founding.cases.ts";
import "./node/members/in-memory.cases.ts";
import "./metrics/job-metrics.cases.ts";
import "./jobs/jobs-suite.cases.ts";
import "./node/members/leaving-work.cases.ts";
import "./node/members/member-keeper.cases.ts";
import "./node/versions/newer-data.cases.ts";
import "./node/members/next-change.cases.ts";
import "./node/members/operations.cases.ts";
import "./node/members/removed-clients.cases.ts";
import "./node/members/slow-followers.cases.ts";
import "./node/members/operations-with-faults.cases.ts";
import "./node/parts.cases.ts";
import "./node/quota/full.cases.ts";
import "./node/quota/quota.cases.ts";
import "./node/members/readiness.cases.ts";
import "./node/members/readiness-rules.cases.ts";
import "./node/record.cases.ts";
import "./gateway/diverged-node.cases.ts";
import "./gateway/stuck-node.cases.ts";
import "./tokens/token-renewal.cases.ts";
import "./tokens/token-scopes.cases.ts";
import "./tokens/tokens.cases.ts";
import "./node/versions/versions.cases.ts";
import "./node/members/zones.cases.ts";

test("one process with data becomes three, and then any of them may fail", async (t) => {
  const nodes = new Nodes("growth", ["a", "b", "c"]);
  await nodes.start("a", { founders: ["a"] });
  t.true(await nodes.up("a"));
  await nodes.ask("a", async (cluster) => {
    await (await cluster.store()).put("greeting", "hello");
  });
  for (const id of ["b", "c"]) await nodes.start(id, { founders: [], seeds: [addressOf("a")] });
  t.true(await nodes.up("b", "c"));
  const isDone = (group) => nodes.decisions.includes(`${group}: there are 3 nodes`);
  t.true(await nodes.world.until(() => isDone("cluster") && isDone("store"), 60_000), `${nodes.decisions}`);
  t.deepEqual(nodes.votersOf("a"), ["a", "b", "c"]);
  nodes.world.crash("a");
  const value = await nodes.ask(
    "b",
    async (cluster) => (await (await cluster.store()).get("greeting"))?.value,
  );
  t.is(value, "hello", JSON.stringify(nodes.decisions));
});

test("three processes that start at the same moment form one cluster", async (t) => {
  const nodes = await began("first start");
  for (const id of founders) t.is(await nodes.ask(id, greeting), "hello");
  t.deepEqual(nodes.votersOf("c"), founders);
});

test("a node that comes back with an empty disk gets its data and its vote back", async (t) => {
  const nodes = await began("empty disk");
  nodes.world.crash("a");
  nodes.world.wipe("a");
  await nodes.start("a");
  t.true(await nodes.up("a"));
  await nodes.ask("a", (cluster: ClusterHandle) => cluster.ready());
  nodes.world.crash("b");
  t.is(await nodes.ask("a", greeting), "hello");
});

test("a spare gets the vote of a node that stays away, so that one more may fail [slow]", async (t) => {
  const nodes = await began("replaced", [...founders, "d"]);
  await nodes.start("d", { founders: [], seeds: [addressOf("a")] });
  t.true(await nodes.up("d"));
  nodes.world.crash("a");
  const isDone = (group) =>
    nodes.decisions.some((one) => one.startsWith(`${group}: a has not answered for 6`));
  t.true(await nodes.world.until(() => isDone("cluster") && isDone("store"), 200_000), `${nodes.decisions}`);
  await nodes.world.runFor(1_000);
  t.deepEqual(nodes.votersOf("b", "store"), ["b", "c", "d"], `${nodes.decisions}`);
  nodes.world.crash("b");
  t.is(await nodes.ask("d", greeting), "hello");
});

test("a node that leaves passes on its vote first [slow]", async (t) => {
  const nodes = await began("leaving", [...founders, "d"]);
  await nodes.start("d", { founders: [], seeds: [addressOf("a")] });
  t.true(await nodes.up("d"));
  await nodes.ask("a", (cluster) => cluster.leave());
  await nodes.world.runFor(1_000);
  t.deepEqual(nodes.votersOf("b"), ["b", "c", "d"]);
  t.deepEqual(nodes.votersOf("b", "store"), ["b", "c", "d"]);
  nodes.world.crash("a");
  nodes.world.crash("b");
  t.is(await nodes.ask("d", greeting), "hello");
  await nodes.start("b");
  await nodes.start("a");
  t.true(await nodes.up("a", "b"), "a node that starts again joins again");
  t.is(await nodes.ask("a", greeting), "hello");
});
