import test from "ava";
import { addressOf, began, codeOf, founders, greeting, Nodes, sleep } from "../../support/nodes.ts";

const joining = { founders: [], seeds: founders.map(addressOf) };

test("a node with an empty disk is ready only once the next node may be stopped [slow]", async (t) => {
  const nodes = await began("rolling");
  for (const id of founders) {
    nodes.world.crash(id);
    nodes.world.wipe(id);
    await nodes.start(id);
    t.true(await nodes.up(id));
    await nodes.ask(id, (cluster) => cluster.ready({ timeoutMs: 60_000 }));
  }
  t.is(await nodes.ask("a", greeting), "hello");
});

test("a failed voter is replaced although all other nodes have restarted since, and the wait for a spare is reported [slow]", async (t) => {
  const nodes = await began("unknown", [...founders, "d"], { replaceAfterMs: 5_000, steadyMs: 0 });
  for (const id of founders) nodes.world.crash(id);
  for (const id of ["b", "c"]) await nodes.start(id);
  await nodes.world.runFor(15_000);
  const { members, decisions } = nodes.world.node("b").status();
  t.like(
    members.find(({ id }) => id === "a"),
    { state: "failed", votes: true },
  );
  t.like(decisions, [
    { text: "No spare node can take the vote of a. Start it again, or add a node.", isProblem: true },
  ]);
  t.is(decisions.length, 1);
  await nodes.start("d", joining);
  await nodes.world.runFor(10_000);
  t.deepEqual(nodes.votersOf("b", "store"), ["b", "c", "d"]);
});

test("any node removes another one, which is told, and joins again with an empty disk [slow]", async (t) => {
  const nodes = await began("remove", [...founders, "d"]);
  await nodes.start("d", joining);
  await nodes.up("d");
  let isTold = false;
  nodes.world.node("a").on("removed", () => (isTold = true));
  t.is(await nodes.ask("d", (cluster) => codeOf(cluster.remove("x"))), "CLUSTER_MEMBER");
  await nodes.ask("d", (cluster) => cluster.remove("a"));
  await nodes.world.runFor(2_000);
  t.deepEqual(nodes.votersOf("d", "store"), ["b", "c", "d"]);
  t.true(isTold);
  t.is(await nodes.ask("a", (cluster) => codeOf(cluster.ready())), "COTERIE_STOPPED");
  nodes.world.crash("a");
  t.true(
    await nodes.world.until(() => nodes.world.node("b").membership.member("a").state === "left", 60_000),
  );
  const isGone = () => nodes.world.node("b").status().members.length === 3;
  t.true(await nodes.world.until(isGone, 60_000));
  t.is(await nodes.ask("b", (cluster) => codeOf(cluster.remove("a"))), "done", "a client repeats its call");
  nodes.world.wipe("a");
  await nodes.start("a");
  t.true(await nodes.up("a"));
  t.is(await nodes.ask("a", greeting), "hello");
});

test("a cluster shrinks to one node, which cannot leave", async (t) => {
  const nodes = await began("shrink");
  for (const id of ["c", "a"]) {
    await nodes.ask(id, (cluster) => cluster.leave());
    await nodes.ask(id, (cluster) => cluster.close());
    nodes.world.crash(id);
  }
  t.is(await nodes.ask("b", greeting), "hello");
  t.is(await nodes.ask("b", (cluster) => codeOf(cluster.leave())), "CLUSTER_MEMBER");
});

test("any node moves the leaders, and learns how far the others are", async (t) => {
  const nodes = await began("leaders");
  const leaders = () => Object.values(nodes.world.node("a").status().groups).map(({ leader }) => leader);
  for (const to of ["b", "c"]) {
    await nodes.ask("a", (cluster) => cluster.transferLeadership({ to }));
    t.deepEqual(leaders(), [to, to]);
  }
  await nodes.ask("a", (cluster) => cluster.transferLeadership({ group: "store" }));
  t.is(leaders()[0], "c");
  t.not(leaders()[1], "c");
  for (const wrong of [{ to: "x" }, { group: "x" }])
    t.is(await nodes.ask("a", (cluster) => codeOf(cluster.transferLeadership(wrong))), "CLUSTER_MEMBER");
  await nodes.world.runFor(1_000);
  nodes.world.crash("b");
  const reports = await nodes.ask("a", (cluster) => cluster.reports());
  t.deepEqual([...reports].map(([id, { behind }]) => [id, behind]).sort(), [
    ["a", 0],
    ["c", 0],
  ]);
});

test("a worker on a follower gets a job without waiting for a heartbeat", async (t) => {
  const nodes = await began("latency");
  await nodes.ask("c", async (cluster) => (await cluster.tasks()).work("echo", ({ input }) => input));
  await nodes.ask("a", (cluster) => cluster.transferLeadership({ to: "b" }));
  const took = await nodes.ask("a", async (cluster) => {
    const tasks = await cluster.tasks();
    await tasks.run("echo", 0);
    await sleep(cluster, 3_000);
    const from = nodes.world.now;
    await tasks.run("echo", 1);
    return nodes.world.now - from;
  });
  t.true(took < 100, `${took} ms of virtual time`);
});

test("documents survive when the only node that had them is replaced", async (t) => {
  const nodes = new Nodes("documents", ["a", "b"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  await nodes.ask("a", async (cluster) =>
    (await cluster.documents()).use("notes", (text) => text.insert(0, "milk")),
  );
  await nodes.start("b", joining);
  await nodes.up("b");
  await nodes.ask("b", (cluster) => cluster.ready());
  await nodes.ask("a", (cluster) => cluster.leave());
  nodes.world.crash("a");
  t.is(await nodes.ask("b", async (cluster) => (await cluster.documents()).use("notes", String)), "milk");
});

test("metrics for Prometheus have one family for all groups", async (t) => {
  const text = (await began("metrics")).world.node("b").prometheus();
  t.regex(
    text,
    /^# TYPE coterie_raft_term gauge\ncoterie_raft_term\{group="cluster"\} \d+\ncoterie_raft_term\{group="store"\} \d+$/m,
  );
  t.regex(text, /^coterie_cluster_voters_up 3$/m);
  for (const line of text.trimEnd().split("\n"))
    t.regex(
      line,
      /^(# HELP \w+ .+|# TYPE \w+ (counter|gauge|histogram)|\w+(\{(group|peer)="\w+"(,le="[+\w.]+")?\})? [-+\w.]+)$/,
    );
});

test("an operator's first command of a newer version works while a member is down", async (t) => {
  const nodes = await began("first pause");
  await nodes.ask("a", (cluster) => cluster.tasks());
  await nodes.world.runFor(1_000);
  nodes.world.crash("c");
  await t.notThrowsAsync(nodes.ask("a", async (cluster) => (await cluster.tasks()).work("mail", () => {})));
  await t.notThrowsAsync(nodes.ask("b", async (cluster) => (await cluster.tasks()).pause("mail")));
});

test("a node that cannot write its origin stops, and works after a restart", async (t) => {
  const nodes = new Nodes("origin", ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  nodes.world.on("a", (cluster) => {
    const { disk } = cluster.host;
    const rename = disk.rename.bind(disk);
    disk.rename = (from, to) =>
      to === "cluster/origin" ? Promise.reject(new Error("No space.")) : rename(from, to);
    void codeOf(cluster.documents());
  });
  t.true(await nodes.world.until(() => !nodes.world.isUp("a"), 5_000));
  t.like(nodes.world.failures, [{ how: "failed", error: { name: "AtomicFileFailedError" } }]);
  await nodes.start("a");
  await nodes.up("a");
  t.is(await nodes.ask("a", (cluster) => codeOf(cluster.documents())), "done");
});
