// The calls of a node that have several steps, with fake groups, so that the cluster can change between the steps.
import { TimeoutError } from "@coterie/host";
import { PartStack } from "@coterie/host/internal";
import { Deadline } from "@coterie/node-kit";
import { confirmLeader, serveGroups, statusOfAll, transfer } from "@coterie/service-kit/internal/node";
import test from "ava";
import { thisRelease } from "../../src/core/release.ts";
import { inStep } from "../../src/node/aligned-clock.ts";
import { ClusterNode } from "../../src/node/cluster-node.ts";
import { QuotaKeeper } from "../../src/node/quota/quota-keeper.ts";
import { moveLeader } from "../../src/peers/move-leader.ts";
import { nodeServices } from "../../src/services/list.ts";
import { gatewaySettings } from "../../src/tokens/token-options.ts";
import { FakeGroup, never, outcomeOf, silent, surroundings } from "../support/fakes.ts";
import { began, greeting, sleep, together } from "../support/nodes.ts";

/** The node a, which follows b. The record has no service. Each command of the node is committed at once. */
function node(up = "abcd", voters = "abc", learners = "d") {
  const record = new FakeGroup(voters, learners, {
    role: "follower",
    leader: "b",
    requiredVersion: thisRelease.latest,
  });
  const scene = surroundings(up, { cluster: record });
  const state = { services: {}, leaving: {} };
  record.read = async () => structuredClone(state);
  scene.commit = async (name, command) => {
    if (name !== "propose") return;
    state.leaving[command.node] = command.epoch;
    scene.node.onRecord();
  };
  record.answer = scene.commit;
  const origin = {
    earlierServices: [],
    mayFound: () => true,
    hasJoinedAs: () => origin.earlierServices !== undefined,
    join: async (_, earlierServices) => void Object.assign(origin, { earlierServices }),
    foundersVersion: thisRelease.latest,
    update: async (changed) => void Object.assign(origin, changed),
  };
  Object.assign(scene, { record, state, origin, ended: [] });
  const stack = new PartStack();
  stack.defer(() => scene.ended.push("groups"));
  scene.node = new ClusterNode({
    ...scene,
    ...{ log: { lines: [], write() {} }, options: {}, version: "" },
    damagedLogs: { [Symbol.dispose]: () => scene.ended.push("repairs") },
    gatewaySettings: gatewaySettings(undefined),
    groups: new Map(),
    meter: { problems: [], show() {} },
    quotas: new QuotaKeeper(scene),
    voting: { voters: 3, steadyMs: 0, replaceAfterMs: 60_000 },
    stack,
    release: thisRelease,
    serviceList: nodeServices,
  });
  /** Lets b report this state of the record's group. */
  scene.reportAtB = (...values) => {
    scene.answers.b = () => statusOfAll(new Map([["cluster", new FakeGroup(...values)]]));
  };
  scene.proposed = () => record.calls.flatMap(([name, { epoch }]) => (name === "propose" ? [epoch] : []));
  return scene;
}

test("node: a removal ends only once a leader has committed members without the node", async (t) => {
  const { node: a, clock, reportAtB, proposed } = node();
  const removal = outcomeOf(a.remove("c"));
  for (const group of [
    ["abc", "d"],
    ["abd", "c"],
    ["abd", "", { membersIndex: 10 }],
    ["abd", "", { isJoint: true }],
    ["abd", "", { role: "follower" }],
  ]) {
    reportAtB(...group);
    await clock.pass(200);
    t.is(removal.is, "pending", JSON.stringify(group));
  }
  reportAtB("abd");
  await clock.pass(100);
  t.deepEqual([removal.is, proposed()], ["done", [7]]);
});

test("node: a removal is proposed again after a timeout or a restart of the node, and tells that it goes on", async (t) => {
  const { node: a, clock, record, membership, commit, proposed } = node();
  record.answer = () => Promise.reject(new TimeoutError("No leader."));
  const early = outcomeOf(a.remove("c", { timeoutMs: 200 }));
  await clock.pass(200);
  t.like(early, { is: "TimeoutError", error: { mayCommit: true } });
  t.deepEqual(proposed(), [7, 7, 7]);
  record.answer = () => Promise.reject(new RangeError("Refused."));
  await t.throwsAsync(a.remove("c"), { message: "Refused." });
  [record.answer, record.calls] = [commit, []];
  const removal = outcomeOf(a.remove("c", { timeoutMs: 1_000 }));
  await clock.pass(500);
  membership.set("c", "alive", { epoch: "8" });
  await clock.pass(500);
  t.like(removal, { is: "TimeoutError", error: { mayCommit: true } });
  t.deepEqual(proposed(), [7, 8]);
  const last = outcomeOf(a.remove("c"));
  await Promise.all([a.close(), clock.pass(100)]);
  t.is(last.is, "StoppedError");
});

test("node: a removal begins only if a node that stays is up, and has a disk if it gets a vote", async (t) => {
  const noDisk = { disk: "none" };
  for (const [voters, learners, prepare, wanted] of [
    ["a", "b", () => {}, "begins"],
    ["a", "b", ({ state }) => (state.leaving.b = 7), "ClusterMemberError"],
    ["a", "b", ({ state }) => (state.leaving.b = 6), "begins"],
    ["a", "b", ({ membership }) => membership.set("b", "failed"), "TimeoutError"],
    ["a", "b", ({ membership }) => membership.set("b", "alive", noDisk), "ClusterMemberError"],
    ["b", "a", ({ membership }) => membership.set("b", "alive", noDisk), "begins"],
    ["a", "b", ({ membership }) => membership.set("ab", "alive", noDisk), "begins"],
    ["a", "bc", ({ membership }) => membership.set("b", "alive", noDisk), "TimeoutError"],
  ]) {
    const scene = node("ab", voters, learners);
    prepare(scene);
    scene.node.onRecord();
    await scene.clock.pass(0);
    const leaving = outcomeOf(scene.node.leave({ timeoutMs: 300 }));
    await scene.clock.pass(300);
    t.is(scene.proposed().length > 0 ? "begins" : leaving.is, wanted, String(prepare));
  }
});

test("node: a node has left once its groups say so, even if it never learns that its command was committed", async (t) => {
  const { node: a, clock, record, receivers, membership } = node();
  record.answer = () => Promise.reject(new TimeoutError("No leader."));
  let events = 0;
  a.on("removed", () => events++);
  const leaving = outcomeOf(a.leave());
  await clock.pass(500);
  t.deepEqual([leaving.is, membership.hasLeft], ["pending", false]);
  for (let i = 0; i < 2; i++) receivers.get("cluster/left")("b", "cluster");
  await clock.pass(100);
  t.deepEqual([leaving.is, membership.hasLeft, events], ["done", true, 1]);
  record.answer = async () => {};
  for (const call of [a.store(), a.ready()]) await t.throwsAsync(call, { message: /has left the cluster/ });
  membership.set("bcd", "failed");
  await t.notThrowsAsync(a.leave(), "a second call needs no other node");
  t.is(a.metrics().cluster_ready, 0);
  record.leader = null;
  await clock.pass(12_000);
  t.deepEqual(a.host.health.problems, [], "it needs no leader any more");
});

test("node: a node is ready after a barrier that began and ended while its vote counted", async (t) => {
  for (const [lacking, mended] of [
    [{ isUnconfirmed: true }, { isUnconfirmed: false }],
    [{ membersIndex: 10 }, { membersIndex: 9 }],
    [{ voters: [] }, { voters: [..."abc"] }],
    [{ isRestoring: true }, { isRestoring: false }],
  ])
    for (const [states, barriers] of [
      [[mended], 1],
      [[lacking, lacking, mended], 3],
      [[mended, lacking, mended], 3],
    ]) {
      const { node: a, clock, record } = node();
      Object.assign(record, states[0]);
      record.answer = async () => void Object.assign(record, states[record.calls.length]);
      const ready = outcomeOf(a.ready());
      await clock.pass(500);
      t.deepEqual([ready.is, record.calls.length], ["done", barriers], JSON.stringify(states));
    }
});

test("node: a problem that begins while the node catches up delays its readiness", async (t) => {
  const { node: a, clock, record, host } = node();
  let end = null;
  record.answer = async () => {
    end ??= host.health.impair("The disk hangs.");
  };
  const ready = outcomeOf(a.ready());
  await clock.pass(500);
  t.is(ready.is, "pending");
  end();
  await clock.pass(100);
  t.is(ready.is, "done");
});

test("node: a service begins only once the node has joined, and not after the node has failed", async (t) => {
  const { node: a, clock, record, host, origin } = node("abc", "", "");
  origin.earlierServices = undefined;
  record.answer = never;
  outcomeOf(a.store());
  await clock.pass(300);
  record.become("bcd", "a");
  origin.earlierServices = [];
  await clock.pass(100);
  t.like(record.calls, [["propose", { type: "found", service: "store", voters: [..."bcd"] }]]);
  host.fail(new Error("The disk is broken."));
  const { cause } = await t.throwsAsync(a.queues(), { name: "StoppedError" });
  t.is(cause, host.failed.reason);
});

test("node: a node joins however long that takes, warns each minute, and notes only then which services exist", async (t) => {
  const { node: a, clock, record, origin, state, warnings } = node();
  origin.earlierServices = undefined;
  record.answer = (_, { timeoutMs }) =>
    clock.sleep(timeoutMs).then(() => Promise.reject(new TimeoutError("")));
  const joining = outcomeOf(a.join());
  await clock.pass(70_000);
  const waiting = warnings.filter((text) => /still waiting.*Most voters are up/.test(text));
  t.deepEqual([joining.is, waiting.length, origin.earlierServices], ["pending", 2, undefined]);
  record.answer = async () => {};
  await clock.pass(10_000);
  t.deepEqual([joining.is, origin.earlierServices], ["done", []]);
  record.answer = silent;
  await t.throwsAsync(a.join(), { message: "No answer." });
  record.answer = async () => {};
  origin.earlierServices = undefined;
  state.services.graphs = ["a"];
  await t.throwsAsync(a.join(), { name: "NewerDataError" });
  t.is(origin.earlierServices, undefined);
});

test("node: the status and the metrics count each node by its state", async (t) => {
  const { node: a, clock, membership, state, host } = node("abdef", "abcxy", "dg");
  membership.set("b", "suspect", { version: "2" });
  membership.set("c", "failed", { problem: "Old." });
  membership.set("d", "alive", { problem: "Slow." });
  state.leaving.e = 7;
  host.health.impair("Own.");
  a.onRecord();
  await clock.pass(0);
  const line = ({ id, state, votes, version, isLeaving, problems = "" }) =>
    [id, state, votes && "votes", version, isLeaving && "leaves", problems].filter(Boolean).join(" ");
  t.deepEqual(a.status().members.map(line).sort(), [
    ...["a alive votes Own.", "b suspect votes 2", "c failed votes Old.", "d alive Slow.", "e alive leaves"],
    ...["f alive", "g failed", "x failed votes", "y failed votes"],
  ]);
  t.like(a.metrics(), {
    cluster_ready: 0,
    cluster_nodes_with_problems: 2,
    cluster_voters: 5,
    cluster_voters_up: 2,
    cluster_spares_up: 2,
    cluster_zones: 0,
    cluster_zones_critical: 0,
  });
});

test("node: two calls close a node once, also with an aborted signal, and leave no timer", async (t) => {
  const { node: a, clock, ended, receivers, record } = node();
  for (const timeoutMs of [Number.NaN, -1, "5"])
    await t.throwsAsync(a.close({ timeoutMs }), { code: "CLUSTER_OPTION" });
  t.is(a.metrics().cluster_ready, 0);
  await a.join();
  t.is(a.metrics().cluster_ready, 1);
  await Promise.all([a.close({ signal: AbortSignal.abort() }), a.close()]);
  t.deepEqual([ended, clock.alarms.size, receivers.size], [["repairs", "groups"], 0, 0]);
  t.is(a.metrics().cluster_ready, 0);
  record.calls.length = 0;
  for (const call of ["ready", "reports", "leave", "transferLeadership", "tasks", "documents"])
    await t.throwsAsync(a[call](), { name: "StoppedError" }, call);
  t.deepEqual(record.calls, []);
});

test("leaders: a transfer is asked of the current leader, until the wanted node or any other one leads", async (t) => {
  for (const [to, leaders, asked, outcome] of [
    ["c", ["c"], "", "c"],
    ["c", ["b", "b", "a", null, "c"], "bba", "c"],
    [undefined, [null, "b", null, "b", "a"], "bb", "a"],
    ["c", ["b"], "bbbbbb", "TimeoutError"],
    ["d", ["b"], "", "ClusterMemberError"],
  ]) {
    const { clock, groups } = surroundings();
    const [group, calls] = [groups.get("cluster"), []];
    const call = (id, _, request) => calls.push(request.to === to && id) && silent();
    group.leader = leaders[0];
    const moving = outcomeOf(moveLeader({ call }, groups, "cluster", to, new Deadline(clock, {}, 500)));
    await clock.pass(50);
    for (let step = 1; step < 6; step++) {
      group.leader = leaders[Math.min(step, leaders.length - 1)];
      await clock.pass(100);
    }
    t.deepEqual([calls.join(""), moving.value ?? moving.is], [asked, outcome]);
    if (outcome === "TimeoutError") t.true(moving.error.mayCommit && /No answer/.test(moving.error.message));
  }
  const { clock, groups } = surroundings("ab", { cluster: new FakeGroup("a", "b") });
  await t.throwsAsync(moveLeader({}, groups, "cluster", undefined, new Deadline(clock, {}, 500)), {
    message: /its only voters are a/,
  });
});

test("leaders: a node confirms the term that it had before it asked the majority, in all named groups or none", async (t) => {
  const [cluster, store] = [new FakeGroup(), new FakeGroup("abc", "", { term: 5 })];
  const { rpc, groups, served } = surroundings("abc", { cluster, store });
  serveGroups(rpc, groups);
  const { signal } = new AbortController();
  store.answer = async () => void store.term++;
  t.deepEqual(await served.get(confirmLeader)(["store", "cluster"], { signal }), [5, 1]);
  store.answer = silent;
  await t.throwsAsync(served.get(confirmLeader)(["cluster", "store"], { signal }));
  await t.throwsAsync(served.get(confirmLeader)(["queues"], { signal }));
  await t.throwsAsync(served.get(transfer)({ group: "store", to: "c" }, { signal }));
  t.deepEqual(store.calls.at(-1), ["transferLeadership", "c", { signal, leaderOnly: true }]);
});

test("in step: hosts that started at different times count from the same minute, and wake on time", async (t) => {
  for (const aheadMs of [0, 1_234.5, 7_259_999]) {
    const { host, clock } = surroundings();
    clock.wall = () => clock.time + aheadMs;
    const shifted = inStep(host).clock;
    t.deepEqual([(shifted.wall() - shifted.now()) % 60_000, shifted.wall()], [0, clock.wall()]);
    const [at, late] = [shifted.now() + 100, []];
    shifted.wake(at, () => late.push(shifted.now() - at));
    shifted.wake(at, () => late.push("cancelled"))();
    await clock.pass(200);
    t.true(late.length === 1 && late[0] >= 0 && late[0] < 1, `${late}`);
    clock.wake = (due) => t.true(due <= clock.now(), "a wake-up that is due needs no timer");
    shifted.wake(shifted.now(), () => {});
  }
});

test("node: the start waits for a store that reads its files for longer than a call would wait", async (t) => {
  const nodes = await began("slow files");
  nodes.world.crash("a");
  let hasRead = false;
  const prepare = ({ disk, clock }) => {
    const list = disk.list.bind(disk);
    disk.list = async (folder) => {
      if (folder.includes("store") && !hasRead) await sleep({ host: { clock } }, 40_000);
      hasRead ||= folder.includes("store");
      return list(folder);
    };
  };
  await nodes.start("a", { ...together, prepare });
  t.true((await nodes.up("a")) && hasRead);
  t.is(await nodes.ask("a", greeting), "hello");
  t.regex(nodes.warnings.join(), /a is still reading its data/);
});
