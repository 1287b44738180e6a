// What the keeper asks of the groups that its node leads. The groups change only when a test changes them.
import test from "ava";
import { MemberKeeper } from "../../../src/node/members/member-keeper.ts";
import { FakeGroup, surroundings } from "../../support/fakes.ts";
import { began } from "../../support/nodes.ts";

const settings = { votersMax: 3, steadyMs: 3_000, replaceAfterMs: 6_000, forgetAfterMs: 20_000 };
const wait = { timeoutMs: 30_000 };

function keeping(up, groups, prepare = () => {}) {
  const scene = surroundings(up, groups);
  Object.assign(scene, { leaving: {}, lines: [], decisions: [], left: [], forgotten: [] });
  prepare(scene);
  scene.keeper = new MemberKeeper({
    ...{
      host: scene.host,
      membership: scene.membership,
      groups: scene.groups,
      shards: scene.shards,
      settings,
      version: "1.2",
      release: { name: "9.0.0", latest: 8 },
    },
    log: { write: (text, isProblem) => scene.lines.push(`${isProblem ? "! " : ""}${text}`) },
    leaving: () => scene.leaving,
    forget: (id) => new Promise((resolve, reject) => scene.forgotten.push({ id, resolve, reject })),
    decided: (decision) => scene.decisions.push(decision),
    left: (group) => scene.left.push(group),
  });
  return scene;
}

const changesOf = (group) => group.calls.splice(0).filter(([name]) => name !== "barrier");

/** Lets time pass until the group is asked for a change. Returns the seconds, and the call without its options. */
async function nextCall({ clock }, group, secondsMax = 25) {
  changesOf(group);
  for (let seconds = 1; seconds <= secondsMax; seconds++) {
    await clock.pass(1_000);
    const [call] = changesOf(group);
    if (call) return [seconds, ...call.slice(0, -1)];
  }
  return "none";
}

test("keeper: each kind of change becomes one call, with the current address, and is reported", async (t) => {
  const leaves = (id) => (scene) => (scene.leaving[id] = 7);
  const shrunk = { voters: ["a"], learners: ["b", "c", "e"], expect: 5 };
  for (const [up, learners, prepare, call, text] of [
    ["abcd", "", undefined, ["addLearner", "d", "at d"], "d gets a copy of the data, because d has joined"],
    ["abcd", "d", leaves("d"), ["remove", "d"], "d is no longer a member, because d leaves the cluster"],
    ["abcd", "d", leaves("b"), ["replace", "b", "d", "at d"], "d votes instead of b, because b leaves"],
    ["abc", "e", leaves("b"), ["changeMembers", shrunk], "the voters are a, because b leaves"],
  ]) {
    const cluster = new FakeGroup("abc", learners);
    const { clock, lines, decisions } = keeping(up, { cluster }, prepare);
    await clock.pass(0);
    const isForwardable = ["remove", "replace"].includes(call[0]);
    t.deepEqual(changesOf(cluster), [[...call, isForwardable ? { ...wait, leaderOnly: true } : wait]]);
    t.true(lines.length === 1 && lines[0].startsWith(`Group cluster: ${text}`), `${lines}`);
    t.like(decisions, [{ group: "cluster", error: undefined }]);
  }
});

test("keeper: only a leader whose members are committed changes them", async (t) => {
  for (const state of [
    { role: "follower" },
    { role: "candidate" },
    { membersIndex: 10 },
    { isJoint: true },
  ]) {
    const cluster = new FakeGroup("abc", "", state);
    const scene = keeping("abcd", { cluster });
    t.is(await nextCall(scene, cluster, 2), "none");
    Object.assign(cluster, { role: "leader", membersIndex: 9, isJoint: false });
    t.deepEqual(await nextCall(scene, cluster), [1, "addLearner", "d", "at d"]);
  }
});

test("keeper: a group has one change at a time, and each new failure is reported once", async (t) => {
  const [cluster, store, pending] = [new FakeGroup(), new FakeGroup(), []];
  store.answer = () => new Promise((resolve, reject) => pending.push({ resolve, reject }));
  const { clock, decisions, lines } = keeping("abcd", { cluster, store });
  const reported = [];
  for (const failure of ["slow", "slow", "far", undefined, "far"]) {
    await clock.pass(2_000);
    t.deepEqual([pending.length, changesOf(cluster).length > 1], [1, true]);
    decisions.length = 0;
    const { resolve, reject } = pending.pop();
    if (failure) reject(new Error(failure));
    else resolve();
    await clock.pass(0);
    reported.push(decisions.map(({ group, error }) => `${group} ${error?.message}`).join());
  }
  t.deepEqual(reported, ["store slow", "", "store far", "store undefined", "store far"]);
  t.regex(lines.at(-1), /^! Group store: .* not possible yet: .*far/);
});

test("keeper: after it is closed, it has no timer or channel, and reports no change that ends late", async (t) => {
  for (const end of ["resolve", "reject"]) {
    const [cluster, change] = [new FakeGroup(), Promise.withResolvers()];
    cluster.answer = () => change.promise;
    const { keeper, clock, lines, decisions, receivers } = keeping("abcd", { cluster });
    await clock.pass(1_500);
    keeper[Symbol.dispose]();
    change[end](new Error("Stopped."));
    await clock.pass(0);
    t.deepEqual([lines, decisions, clock.alarms.size, receivers.size], [[], [], 0, 0]);
  }
});

test("keeper: the times until a replacement, a vote and a removal begin again when a node comes or goes", async (t) => {
  const replacement = ["replace", "c", "d", "at d"];
  const growth = ["changeMembers", { voters: [..."acd"], learners: [], expect: 5 }];
  for (const [voters, learners, state, before, seconds, call] of [
    ["abc", "d", "failed", "alive", 7, replacement],
    ["abc", "d", "left", "suspect", 7, replacement],
    ["a", "cd", "alive", "failed", 4, growth],
    ["a", "cd", "suspect", "failed", 4, growth],
    ["abd", "c", "failed", "alive", 21, ["remove", "c"]],
  ]) {
    const cluster = new FakeGroup(voters, learners);
    const scene = keeping(voters + learners, { cluster }, ({ membership }) => membership.set("c", state));
    t.is(await nextCall(scene, cluster, seconds - 2), "none");
    scene.membership.set("c", before);
    t.is(await nextCall(scene, cluster, 1), "none");
    scene.membership.set("c", state);
    t.deepEqual(await nextCall(scene, cluster), [seconds, ...call]);
  }
});

test("keeper: members of any group count as failed if gossip does not know them, also while another node leads", async (t) => {
  for (const [voters, learners, wanted] of [
    ["abx", "c", [2, "replace", "x", "c", "at c"]],
    ["abc", "x", [16, "remove", "x"]],
  ]) {
    const follower = () => ({ role: "follower" });
    const store = new FakeGroup(voters, learners, follower());
    const scene = keeping("abc", { cluster: new FakeGroup("ab", "c", follower()), store });
    await scene.clock.pass(4_000);
    store.role = "leader";
    t.deepEqual(await nextCall(scene, store), wanted);
  }
});

test("keeper: a node that gossip has forgotten is not added, and is new when it returns", async (t) => {
  const cluster = new FakeGroup("a", "b", { role: "follower" });
  const scene = keeping("abc", { cluster });
  await scene.clock.pass(5_000);
  scene.membership.forget("c");
  cluster.role = "leader";
  t.is(await nextCall(scene, cluster, 2), "none");
  scene.membership.set("c");
  cluster.become("a", "bc");
  t.is((await nextCall(scene, cluster))[0], 4);
});

test("keeper: in a busy group, a learner has caught up if it has what was committed at the previous check", async (t) => {
  const cluster = new FakeGroup("a", "bc", { commitIndex: 500, role: "follower" });
  const store = new FakeGroup("a", "bc");
  store.matches.c = 0;
  const scene = keeping("abc", { store, cluster });
  await scene.clock.pass(5_000);
  for (const [behind, wanted] of [
    [1, "none"],
    [1, "none"],
    [0, [1, "changeMembers", { voters: [..."abc"], learners: [], expect: 5 }]],
  ]) {
    store.matches.c = store.commitIndex - behind;
    store.commitIndex += 10;
    t.deepEqual(await nextCall(scene, store, 1), wanted);
  }
});

test("keeper: a leader that knew no commit at its previous check gives no vote to an empty learner", async (t) => {
  const cluster = new FakeGroup("a", "bc", { commitIndex: 0, role: "follower" });
  cluster.matches.c = 0;
  const scene = keeping("abc", { cluster });
  await scene.clock.pass(5_000);
  Object.assign(cluster, { commitIndex: 9, role: "leader" });
  t.is(await nextCall(scene, cluster, 2), "none");
  cluster.matches.c = 9;
  t.like(await nextCall(scene, cluster), [1, "changeMembers"]);
});

test("keeper: a leader wakes its group for a node that has heard nothing of it", async (t) => {
  const [cluster, store] = [new FakeGroup(), new FakeGroup()];
  const scene = keeping("abc", { cluster, store });
  for (const [lost, wakes] of [
    ["", false],
    ["store2 restore", false],
    ["store", true],
  ]) {
    scene.membership.set("b", "alive", { lost });
    await scene.clock.pass(1_000);
    t.deepEqual([store.calls.splice(0), cluster.calls], [wakes ? [["barrier"]] : [], []], lost);
  }
});

test("keeper: a node is added once it has published its process, and votes only with a disk", async (t) => {
  const cluster = new FakeGroup("a", "b");
  const scene = keeping("ab", { cluster }, ({ membership }) =>
    membership.set("c", "alive", { epoch: undefined, disk: "none" }),
  );
  t.is(await nextCall(scene, cluster, 4), "none");
  scene.membership.set("c", "alive", { epoch: "8" });
  t.deepEqual(await nextCall(scene, cluster), [1, "addLearner", "c", "at c"]);
  cluster.become("a", "bc");
  t.is(await nextCall(scene, cluster, 4), "none");
  scene.membership.set("c", "alive", { epoch: undefined, disk: undefined });
  t.like(await nextCall(scene, cluster), [1, "changeMembers"], "a member that is starting is not removed");
});

test("keeper: the votes of a service follow those of the record", async (t) => {
  const [cluster, store] = [new FakeGroup("abe", "cd"), new FakeGroup("abc", "de")];
  const scene = keeping("abcde", { cluster, store });
  const wanted = { voters: [..."abe"], learners: ["c", "d"], expect: 5 };
  t.deepEqual([await nextCall(scene, store), cluster.calls], [[3, "changeMembers", wanted], []]);
});

test("keeper: only the process that was told to leave is leaving", (t) => {
  for (const [told, state, epoch, wanted] of [
    [undefined, "alive", "7", false],
    [undefined, undefined, undefined, false],
    [7, "alive", "7", true],
    [7, "failed", "7", true],
    [7, "alive", "8", false],
    [7, "failed", "8", false],
    [7, "alive", "6", false],
    [7, "alive", undefined, false],
    [7, undefined, undefined, true],
    [0, undefined, undefined, true],
    [0, "failed", undefined, true],
    [0, "alive", undefined, false],
    [0, "suspect", undefined, false],
    [0, "alive", "7", false],
  ]) {
    const { keeper, leaving, membership } = keeping("abc", { cluster: new FakeGroup() });
    // An id may be the name of a property that every object has.
    if (told !== undefined) leaving.toString = told;
    if (state) membership.set(["toString"], state, { epoch });
    t.is(keeper.isLeaving("toString"), wanted, `${[told, state, epoch]}`);
  }
});

test("keeper: a leaving node hears of each group that has removed it, and a later process ignores that", async (t) => {
  const groups = {
    cluster: new FakeGroup("abc", "d"),
    store: new FakeGroup(),
    queues: new FakeGroup("abd", "c"),
    coordination: new FakeGroup("abc", "", { membersIndex: 10 }),
  };
  const { clock, sent, left, receivers } = keeping("abcdef", groups, (scene) => {
    scene.leaving = { d: 7, e: 6, f: 7 };
    scene.membership.set("f", "failed");
  });
  const process = clock.wall();
  await clock.pass(1_000);
  t.deepEqual(sent, ["d: store 7", "d: store 7"]);
  for (const text of [`own ${process}`, `earlier ${process - 1}`, `later ${process + 1}`, "unnumbered"])
    receivers.get("cluster/left")("b", text);
  t.deepEqual(left, ["own", "unnumbered"]);
});

test("keeper: a node publishes its process and the groups that it lacks when they change, next to its other metadata", async (t) => {
  const [cluster, store] = [new FakeGroup(), new FakeGroup()];
  const { clock, membership } = keeping("abc", { cluster, store }, (scene) =>
    scene.membership.set("a", "alive", { disk: "none", lost: "" }),
  );
  const fixed = { disk: "none", epoch: String(clock.wall()), version: "1.2", coterie: "8 9.0.0" };
  for (const [updates, [change, lost]] of [
    [() => {}, ""],
    [() => store.become(""), "store"],
    [() => cluster.become(""), "cluster store"],
    [() => store.become("abc"), "cluster"],
    [() => cluster.become("abc"), ""],
  ].entries()) {
    cluster.role = store.role = "follower";
    change();
    await clock.pass(2_000);
    t.deepEqual([membership.self.metadata, membership.updates], [{ ...fixed, lost }, updates + 1]);
  }
});

test("keeper: each failure of a voter that no spare can replace is reported once", async (t) => {
  const groups = { cluster: new FakeGroup("abcde", "f"), store: new FakeGroup("abcde", "f") };
  const { clock, membership, lines } = keeping("abcde", groups);
  for (const [ids, state, ms, names] of [
    ["b", "failed", 6_000, ""],
    ["c", "failed", 1_000, "b"],
    ["", "failed", 6_000, "b, c"],
    ["bc", "alive", 1_000, ""],
    ["bc", "failed", 9_000, "b, c"],
  ]) {
    membership.set(ids, state);
    for (const group of Object.values(groups)) group.become("abcde", ms === 9_000 ? "" : "f");
    await clock.pass(ms);
    const wanted = `! No spare node can take the vote of ${names}. Start it again, or add a node.`;
    t.deepEqual(lines.splice(0), names ? [wanted] : []);
  }
});

test("keeper: the record forgets a leaving node that has restarted or is long gone, one at a time", async (t) => {
  const groups = { cluster: new FakeGroup("abc", "d"), store: new FakeGroup("abc", "d") };
  const { clock, membership, leaving, forgotten } = keeping("abcde", groups, (scene) => {
    // Gossip knows an earlier process of b, and has forgotten x.
    scene.leaving = { b: 8, d: 6, e: 7, x: 7 };
    scene.membership.set("y", "failed");
  });
  const asked = async (ms) => {
    await clock.pass(ms);
    return forgotten.map(({ id }) => id);
  };
  t.deepEqual(await asked(2_000), ["d"]);
  forgotten.pop().reject(new Error("No leader."));
  t.deepEqual(await asked(1_000), ["d"]);
  delete leaving.d;
  forgotten.pop().resolve();
  t.deepEqual([await asked(16_000), await asked(1_000)], [[], ["x"]]);
  delete leaving.x;
  forgotten.pop().resolve();
  membership.set("e", "failed");
  t.deepEqual([await asked(20_000), await asked(1_000)], [[], ["e"]]);
});

test("keeper: a problem that begins after the node has left throws in no timer", async (t) => {
  const nodes = await began("problem after leaving");
  await nodes.ask("a", (cluster) => cluster.leave());
  nodes.healths.get("a").impair("The disk hangs.");
  await nodes.world.runFor(3_000);
  t.deepEqual(nodes.world.failures, []);
});
