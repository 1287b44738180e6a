// A node that has no record of a transaction must not take that for its outcome.
import { createRaft, recoverQuorum } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { decisionMachine } from "../../src/core/replicated/decision-machine.ts";
import { startOf } from "../../src/core/transaction-id.ts";
import { createCoordinator, LostError } from "../../src/index.ts";
import { CoordinatorLog } from "../../src/node/coordinator-log.ts";

/** A database on a server of its own, which outlives its node. It hides its transactions while it has an `error` or `isWrong`. */
function database(name) {
  const prepared = new Set();
  const self = {
    name,
    recoversAgain: true,
    session: (perform) => perform,
    perform: async () => {},
    prepare: async (id) => prepared.add(id) && "yes",
    commit: async (id) => end(id, "committed"),
    abort: async (id) => end(id, "aborted"),
    recover: async () =>
      self.error || self.isWrong ? [] : [...prepared].map((transaction) => ({ transaction })),
  };
  function end(id, outcome) {
    if (self.error) throw self.error;
    if (!self.isWrong && prepared.delete(id)) self.outcome = outcome;
  }
  return self;
}

/** n1 coordinates. By default, west is on n2 and east on n3. */
async function bank(options = {}, sites = { west: "n2", east: "n3" }, beforeStart = undefined) {
  const [west, east] = [database("west"), database("east")];
  const [warnings, damages, changed] = [[], [], {}];
  const world = new World({
    seed: 1,
    nodes: 3,
    async start(host) {
      host.warn = (text) => warnings.push(text);
      await beforeStart?.(host);
      const participants = [west, east].filter(({ name }) => sites[name] === host.id);
      const coordinator = await createCoordinator(host, { participants, ...options, ...changed });
      coordinator.on("damage", (event) => damages.push(event));
      return coordinator;
    },
  });
  await world.runFor(100);
  const work = (tx) =>
    Promise.all([west, east].map(({ name, session }) => tx.on({ node: sites[name], name, session })(1)));
  const transfer = (limits) => world.call("n1", (node) => node.transaction(work, limits));
  const begin = () => {
    const seen = {};
    world.on(
      "n1",
      (node) =>
        void node.transaction(work).then(
          (outcome) => Object.assign(seen, outcome),
          () => {},
        ),
    );
    return seen;
  };
  async function restart(id, isWiped = false) {
    if (world.isUp(id)) world.crash(id);
    if (isWiped) world.wipe(id);
    world.start(id);
    await world.runFor(2_000);
  }
  /** Commits at west, while east is down. */
  async function commitHalf() {
    east.error = new Error("The server is down.");
    await transfer({ timeoutMs: 500 });
    for (const id of world.ids) world.crash(id);
    east.error = undefined;
  }
  /** Takes the way out that the warnings name. */
  async function commitByHand() {
    await world.call(sites.east, (node) => node.decide(node.inDoubt()[0], "commit"));
    return east.outcome;
  }
  return {
    world,
    west,
    east,
    warnings,
    damages,
    changed,
    transfer,
    begin,
    restart,
    commitHalf,
    commitByHand,
  };
}

test("a participant that cannot confirm a commit keeps the decision alive, and delays no caller", async (t) => {
  const { world, east, warnings, begin, restart } = await bank({ transactionsMax: 1 });
  east.error = new Error("This is a standby.");
  const outcome = begin();
  await world.runFor(500);
  t.is(outcome.status, undefined);
  await restart("n3");
  t.like(outcome, { status: "committed", unfinished: [{ node: "n3", name: "east" }] });
  t.is(world.node("n1").metrics().undelivered, 1);
  t.regex(warnings.join(), /east has not confirmed.*standby/);
  t.like(await world.call("n1", (node) => node.transaction(() => {})), { status: "committed" });
  east.error = undefined;
  await world.runFor(5_000);
  t.is(east.outcome, "committed");
  t.like(world.node("n1").metrics(), { undelivered: 0, open: 0, committed_total: 2 });
});

test("a LostError reports damage, unless the node only asks for a confirmation", async (t) => {
  const { world, east, warnings, damages, transfer, restart } = await bank();
  east.error = new Error("The server is down.");
  await transfer({ timeoutMs: 500 });
  east.error = new LostError("", "east");
  await restart("n3");
  t.deepEqual([damages, world.node("n1").metrics().undelivered], [[], 0]);
  t.regex(warnings.join(), /^east does not know/);
  t.like(await transfer(), { heuristic: [{ node: "n3", name: "east" }] });
  t.is(damages.length, 1);
});

test("a commit that the wrong server has confirmed reaches the right one later", async (t) => {
  const { world, east, transfer, restart } = await bank();
  east.isWrong = true;
  t.like(await transfer(), { status: "committed", unfinished: [] });
  await world.runFor(2_000);
  await restart("n1");
  east.isWrong = false;
  await world.runFor(2_000);
  t.is(east.outcome, "committed");
});

const paxos = { termination: "paxos", acceptors: ["n1", "n2", "n3"] };

test("a replaced acceptor waits for the one that knows the commit", async (t) => {
  const { world, west, east, transfer, restart } = await bank(paxos, { west: "n1", east: "n2" });
  world.crash("n3");
  east.error = new Error("The server is down.");
  await transfer({ timeoutMs: 11_000 });
  t.is(west.outcome, "committed");
  for (const id of ["n1", "n2"]) world.crash(id);
  east.error = undefined;
  await restart("n3");
  await restart("n2", true);
  await restart("n2");
  t.is(world.node("n2").inDoubt().length, 1);
  await restart("n1");
  await world.runFor(10_000);
  t.is(east.outcome, "committed");
});

test("a replaced coordinator that is the only acceptor leaves its transaction in doubt, and warns", async (t) => {
  const { world, west, east, warnings, transfer, restart } = await bank(
    { ...paxos, acceptors: ["n1"] },
    { west: "n1", east: "n1" },
  );
  east.error = new Error("The server is down.");
  await transfer({ timeoutMs: 500 });
  east.error = undefined;
  await restart("n1", true);
  await world.runFor(12_000);
  t.deepEqual([west.outcome, east.outcome], ["committed", undefined]);
  t.regex(warnings.join(), /in doubt at east/);
});

test("a fresh cluster asks for no votes until a majority of the acceptors has answered", async (t) => {
  const { world, west, east, transfer, restart } = await bank(paxos, { west: "n1", east: "n1" });
  for (const id of ["n2", "n3"]) world.crash(id);
  const outcome = await transfer();
  t.like(outcome, { status: "aborted", reason: "timeout" });
  t.regex(outcome.error.message, /No majority of the acceptors \[n1, n2, n3\]/);
  await restart("n2", true);
  t.like(await transfer(), { status: "committed" });
  t.deepEqual([west.outcome, east.outcome], ["committed", "committed"]);
});

test("a fresh cluster commits although the coordinator's clock is an hour behind", async (t) => {
  const { world, transfer } = await bank(paxos);
  world.jump("n1", -3_600_000);
  for (const _ of [1, 2]) t.like(await transfer(), { status: "committed" });
});

test("one acceptor whose clock was wrong moves no transaction into the future", async (t) => {
  const { world, transfer, restart } = await bank(paxos);
  world.jump("n3", 3_600_000);
  await restart("n3", true);
  await transfer();
  const { status, transaction } = await transfer();
  t.is(status, "committed");
  t.true(startOf(transaction) <= world.host("n1").clock.wall());
});

const replicated = { termination: "replicated", log: createRaft, voters: ["n1", "n2", "n3"] };
for (const [name, options, ids, isAdopted] of [
  ["the coordinator", {}, ["n1"]],
  ["all members of a quorum", { termination: "quorum" }, ["n1", "n2", "n3"]],
  ["all acceptors", paxos, ["n1", "n2", "n3"]],
  ["the only acceptor", { ...paxos, acceptors: ["n2"] }, ["n2"]],
  ["the only voter", { ...replicated, voters: ["n1"] }, ["n1"]],
  ["all voters", replicated, ["n1", "n2", "n3"], true],
])
  test(`after a restore of ${name}, half of a commit waits for the operator, and new transactions commit`, async (t) => {
    const { world, west, east, warnings, transfer, commitHalf, commitByHand } = await bank(options);
    await world.runFor(2_000);
    const backups = ids.map((id) => [id, world.backUp(id)]);
    await commitHalf();
    for (const [id, backup] of backups) world.restore(id, backup);
    if (isAdopted) for (const id of ids) world.adopt(id);
    // The second start must still know of the restore.
    for (const ms of [2_000, 8_000]) {
      for (const id of world.ids) if (world.isUp(id)) world.crash(id);
      for (const id of world.ids) world.start(id);
      await world.runFor(ms);
    }
    t.deepEqual([west.outcome, east.outcome], ["committed", undefined]);
    t.regex(warnings.join(), /is in doubt.*because.*coordinator\.decide/);
    t.is(await commitByHand(), "committed");
    t.like(await transfer(), { status: "committed" });
  });

test("other acceptors do not decide an earlier transaction, and ignore a node with the old list", async (t) => {
  const { world, east, warnings, changed, transfer, restart, commitHalf, commitByHand } = await bank({
    ...paxos,
    acceptors: ["n1"],
  });
  await commitHalf();
  changed.acceptors = ["n2", "n3"];
  for (const id of ["n2", "n3", "n3"]) await restart(id);
  t.is(east.outcome, undefined);
  t.regex(warnings.join(), /node n3 has had other acceptors/);
  t.is(await commitByHand(), "committed");
  changed.acceptors = ["n1"];
  await restart("n1");
  t.regex((await transfer()).error.message, /has other acceptors than the coordinator/);
  changed.acceptors = ["n3", "n2"];
  await restart("n1");
  t.like(await transfer(), { status: "committed" });
  t.deepEqual(world.failures, []);
});

test("a fresh cluster commits with one acceptor down, even if another is much younger than the transaction", async (t) => {
  const { world, begin, restart } = await bank({ ...paxos, timeoutMs: 60_000 }, { west: "n1", east: "n1" });
  for (const id of ["n2", "n3"]) world.crash(id);
  const outcome = begin();
  await world.runFor(15_000);
  await restart("n2", true);
  t.is(outcome.status, "committed");
});

test("in three phases, a replaced participant gets the quorum's commit, and no presumed abort", async (t) => {
  const { world, west, east, begin, restart } = await bank({ termination: "quorum" });
  world.crashAt("n1", "commit:send-outcome");
  east.error = new Error("The server is down.");
  begin();
  await world.runFor(3_000);
  t.deepEqual([world.isUp("n1"), west.outcome], [false, "committed"]);
  await restart("n1");
  east.error = undefined;
  await restart("n3", true);
  t.is(east.outcome, "committed");
});

test("in two phases, a replaced participant still gets the presumed abort", async (t) => {
  const { world, east, begin, restart } = await bank();
  world.crashAt("n1", "commit:hear-yes", 2);
  begin();
  await world.runFor(500);
  await restart("n3", true);
  t.is(world.node("n3").inDoubt().length, 1);
  await restart("n1");
  t.is(east.outcome, "aborted");
});

test("with quorum, a replaced participant gets an abort that the running coordinator has decided", async (t) => {
  const { world, east, transfer, restart } = await bank(
    { termination: "quorum" },
    { west: "n1", east: "n2" },
  );
  world.crashAt("n2", "commit:send-yes");
  t.like(await transfer({ timeoutMs: 500 }), { status: "aborted" });
  t.is(east.outcome, undefined);
  await restart("n2", true);
  t.is(east.outcome, "aborted");
});

test("the metrics show that a shared participant makes three phases fall back to two", async (t) => {
  const { world, east, transfer } = await bank({ termination: "quorum" });
  await transfer();
  t.like(world.node("n1").metrics(), { three_phase_total: 1, two_phase_total: 0 });
  east.shared = true;
  await transfer();
  t.like(world.node("n1").metrics(), { three_phase_total: 1, two_phase_total: 1 });
});

test("after all voters are emptied, half of a commit waits for the operator, whose decision ends the requests", async (t) => {
  let proposals = 0;
  const log = (host, options) =>
    createRaft(host, options).then((member) => {
      const propose = (command) => {
        proposals++;
        return member.propose(command);
      };
      return new Proxy(member, {
        get: (_, key) => (key === "propose" ? propose : member[key]?.bind?.(member)),
      });
    });
  const { world, west, east, transfer, commitHalf, commitByHand } = await bank({ ...replicated, log });
  await world.runFor(2_000);
  await commitHalf();
  for (const id of world.ids) world.wipe(id);
  for (const id of world.ids) world.start(id);
  await world.runFor(8_000);
  t.deepEqual([west.outcome, east.outcome], ["committed", undefined]);
  t.is(await commitByHand(), "committed");
  await world.runFor(8_000);
  proposals = 0;
  await world.runFor(20_000);
  t.is(proposals, 0);
  t.like(await transfer(), { status: "committed" });
});

test("a restored log does not commit what it has aborted", async (t) => {
  const { world, west, east, begin, restart, transfer } = await bank({
    ...replicated,
    voters: ["n2"],
    timeoutMs: 60_000,
  });
  await world.runFor(2_000);
  await transfer();
  west.outcome = east.outcome = undefined;
  const backup = world.backUp("n2");
  let mend: (() => void) | undefined;
  world.node("n1").on("step", ({ state }) => {
    if (state === "deciding") mend ??= world.partition(["n1", "n3"], ["n2"]);
  });
  const outcome = begin();
  await world.runFor(5_000);
  t.deepEqual([west.outcome, east.outcome], ["aborted", undefined]);
  world.crash("n2");
  world.restore("n2", backup);
  mend();
  await restart("n2");
  await world.runFor(8_000);
  t.deepEqual([outcome.status, east.outcome], ["in-doubt", undefined]);
  await world.call("n3", (node) => node.decide(node.inDoubt()[0], "abort"));
  t.like(await transfer(), { status: "committed" });
});

test("no participant prepares before the first start of the only voter", async (t) => {
  const { world, begin, restart } = await bank({ ...replicated, voters: ["n2"] }, { west: "n1", east: "n1" });
  world.crash("n2");
  const outcome = begin();
  await world.runFor(500);
  t.deepEqual(world.node("n1").inDoubt(), []);
  await restart("n2", true);
  await world.runFor(2_000);
  t.is(outcome.status, "committed");
});

test("an acceptor counts once its first clock is set back", async (t) => {
  const { world, transfer, restart } = await bank(paxos, { west: "n1", east: "n1" });
  world.jump("n3", 7_200_000);
  await restart("n3", true);
  world.jump("n3", -7_200_000);
  await transfer();
  world.crash("n2");
  t.like(await transfer(), { status: "committed" });
});

test("a new log on a node with an old folder does not decide an earlier transaction", async (t) => {
  const { world, west, east, changed, transfer, commitHalf, commitByHand } = await bank({
    ...replicated,
    voters: ["n1"],
  });
  await world.runFor(2_000);
  await commitHalf();
  world.wipe("n1");
  changed.voters = ["n2", "n3"];
  for (const id of world.ids) world.start(id);
  await world.runFor(8_000);
  t.deepEqual([west.outcome, east.outcome], ["committed", undefined]);
  t.is(await commitByHand(), "committed");
  t.like(await transfer(), { status: "committed" });
});

test("a node that had no acceptors does not decide an earlier transaction once it is one", async (t) => {
  const options = { ...paxos, acceptors: ["n1"] };
  const { world, west, east, changed, restart, commitHalf } = await bank({}, { west: "n1", east: "n3" });
  Object.assign(changed, options);
  for (const id of ["n1", "n3"]) await restart(id);
  await commitHalf();
  changed.acceptors = ["n2"];
  await restart("n2");
  await restart("n3", true);
  await world.runFor(8_000);
  t.deepEqual([west.outcome, east.outcome], ["committed", undefined]);
});

test("a recovered log knows of its gap, also if its first start has stored no command", async (t) => {
  let recovers = false;
  const { world, west, east, changed, transfer, restart, commitHalf, commitByHand } = await bank(
    replicated,
    { west: "n1", east: "n3" },
    async (host) => {
      if (!recovers) return;
      recovers = false;
      const group = "commit-decisions";
      await recoverQuorum(host.disk, { group, id: host.id, acceptLoss: true });
      await using member = await createRaft(host, { group, voters: [], stateMachine: decisionMachine() });
      await member.barrier();
    },
  );
  await world.runFor(2_000);
  await transfer();
  await world.runFor(2_000);
  west.outcome = east.outcome = undefined;
  world.crash("n2");
  await commitHalf();
  [recovers, changed.voters] = [true, ["n2"]];
  for (const id of ["n2", "n3"]) await restart(id);
  await world.runFor(8_000);
  t.deepEqual([west.outcome, east.outcome], ["committed", undefined]);
  t.is(await commitByHand(), "committed");
});

test("an upgraded voter does not take a later log for that of 1.x", async (t) => {
  const remove = async (disk, path) => {
    for (const name of await disk.list(path).catch(() => [])) await remove(disk, `${path}/${name}`);
    await disk.remove(path).catch(() => {});
  };
  const { world, west, east, commitHalf } = await bank(
    { ...replicated, voters: ["n1", "n2"] },
    undefined,
    async (host) => {
      if (host.epoch > 1) return remove(host.disk, "raft");
      await using log = await CoordinatorLog.open(host, 1);
      await log.append([
        { kind: { $case: "identity", value: { ...log.identity, upgradedAt: 1, isUpgradedVoter: true } } },
      ]);
    },
  );
  await world.runFor(2_000);
  await commitHalf();
  for (const id of world.ids) world.start(id);
  await world.runFor(8_000);
  t.deepEqual([west.outcome, east.outcome], ["committed", undefined]);
  t.deepEqual(world.failures, []);
});
