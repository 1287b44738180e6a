// What a member tells its callers, its listeners and its host.

import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { withHost } from "@coterie/host";
import { Registers } from "@coterie/log-engine/contract";
import { NodeHealth } from "@coterie/node-kit";
import { openConsensus, openConsensusGroups } from "@coterie/replication/internal";
import { ConsensusChecks } from "@coterie/replication/test/internals";
import { World } from "@coterie/simulation";
import { outcomeOf } from "@coterie/test-support";
import test from "ava";
import { RaftCore } from "../../src/core/raft-core.ts";
import * as errors from "../../src/errors.ts";
import { Message } from "../../src/gen/raft.ts";

const three = ["n1", "n2", "n3"];

/** A core that keeps its options, and to whose effects a test can add. */
class OpenCore extends RaftCore {
  get options() {
    return this.s.options;
  }

  add(effect) {
    this.s.ask(effect);
  }
}

/** Four nodes. `open` starts what runs on each. A node lists what its host was told, and the timers that are set. */
function worldOf(open) {
  const start = async (plain) => {
    const node = { warnings: [], measured: new Set(), timers: new Set(), cores: [], addresses: [] };
    const wake = (at, act) => {
      const timer = plain.clock.wake(at, () => node.timers.delete(timer) && act());
      node.timers.add(timer);
      return () => node.timers.delete(timer) && timer();
    };
    const clock = { now: () => plain.clock.now(), wall: () => plain.clock.wall(), wake };
    const warn = (text) => node.warnings.push(text);
    const measure = (name) => node.measured.add(name) && (() => node.measured.delete(name));
    plain.transport.suggest = (id, address) => {
      if (address === "invalid") throw new RangeError("This is no address.");
      node.addresses.push(`${id} ${address}`);
    };
    node.host = withHost(plain, {
      clock,
      warn,
      measure,
      health: new NodeHealth({ clock: plain.clock, warn }),
    });
    const createCore = (...parts) => node.cores[node.cores.push(new OpenCore(...parts)) - 1];
    node.member = await open(node.host, { name: "raft", errors, messages: Message, createCore });
    return node;
  };
  return new World({ seed: 1, nodes: 4, start });
}

/** n1 leads n2 and n3, and n4 is no member yet. */
async function led(options = {}) {
  const world = worldOf((host, protocol) => {
    const first = host.id === "n4" ? { voters: [] } : { voters: three, ...options };
    return openConsensus(host, protocol, {
      ...smallJournal,
      group: "g",
      stateMachine: new Registers(),
      ...first,
    });
  });
  const ask = (id, act) => world.call(id, (node) => act(node.member, node));
  await world.until(() => three.every((id) => world.node(id)?.member.inspect().isUnconfirmed === false), 900);
  await ask("n1", (member) => member.campaign() ?? member.barrier());
  await world.runFor(100);
  /** Begins a call, and returns its outcome so far. */
  const begin = (id, act) => ask(id, (member) => outcomeOf(act(member)));
  /** Lets the core of a member have these effects. */
  const cause = async (id, ...effects) => {
    await ask(id, (member, { cores }) => {
      for (const effect of effects) cores[0].add(effect);
      member.peerChanged("x", true);
    });
    await world.runFor(1);
  };
  return { world, ask, begin, cause };
}

const eventsOf = (member, name, events = []) => member.on(name, (event) => events.push(event)) && events;

test("a caller that changes the lists of a status does not change the group", async (t) => {
  const { ask } = await led();
  const status = await ask("n1", (member) => member.status());
  t.is(await ask("n1", (member) => member.status().voters), status.voters);
  status.voters.length = 1;
  status.learners.push("n4");
  await ask("n1", (member) => member.writeTimes().bounds.fill(0));
  const later = await ask("n1", (member) => member.status());
  t.deepEqual([later.voters, later.learners, later.commitQuorum], [three, [], 2]);
  t.is(await ask("n1", (member) => member.writeTimes().bounds[0]), 0.001);
});

test("a member that ends rejects each waiting call, tells whether it may take effect, and leaves nothing", async (t) => {
  for (const how of ["closed", "failed"]) {
    const { world, ask, begin, cause } = await led();
    const node = world.node("n1");
    const failures = eventsOf(node.member, "failed");
    world.partition(["n1"], ["n2", "n3"]);
    const calls = [
      await begin("n1", (member) => member.addLearner("n4", "", { force: true })),
      await begin("n1", (member) => member.verifyLeader()),
      await begin("n1", (member) => member.transferLeadership("n2", { timeoutMs: 60_000 })),
    ];
    if (how === "closed") await ask("n1", (member) => member[Symbol.asyncDispose]());
    else await cause("n1", { type: "disagreement", with: "n2", here: "a", there: "b", stops: true });
    await world.runFor(1);
    const ends = calls.map(({ is, error }) => `${is} ${error?.mayCommit}`);
    t.deepEqual(ends, ["StoppedError true", "StoppedError false", "StoppedError false"], how);
    t.is(failures.length, how === "closed" ? 0 : 1);
    if (how === "failed") continue;
    for (const call of ["transferLeadership", "leaveJoint", "barrier"])
      await t.throwsAsync(node.member[call](), { name: "StoppedError" }, call);
    await t.throwsAsync(node.member.remove("n2"), { name: "StoppedError" });
    node.host.health.impair("A closed leader does not try to hand over.");
    t.deepEqual([node.timers.size, node.measured.size], [0, 0]);
  }
});

test("a member without a leader leaves no timer and no metrics when it is closed", async (t) => {
  const { ask, world } = await led();
  const { timers, measured } = world.node("n4");
  t.deepEqual([timers.size > 0, [...measured].includes("raft_g")], [true, true]);
  await ask("n4", (member) => member[Symbol.asyncDispose]());
  t.deepEqual([timers.size, measured.size], [0, 0]);
});

test("a leader is verified only if it has led without a break while it asked the majority", async (t) => {
  const { world, ask, begin } = await led();
  await ask("n1", (member) => member.verifyLeader());
  await t.throwsAsync(
    ask("n2", (member) => member.verifyLeader({ timeoutMs: 0 })),
    { name: "NotLeaderError" },
  );
  for (const leadsAgain of [true, false]) {
    // The read of the leader is answered only after the leadership has moved.
    const read = Promise.withResolvers();
    const verified = await begin("n1", (member) => {
      member.barrier = () => delete member.barrier && read.promise;
      return member.verifyLeader();
    });
    await ask("n1", (member) => member.transferLeadership("n2"));
    if (leadsAgain) await ask("n2", (member) => member.transferLeadership("n1"));
    await ask("n1", () => read.resolve());
    await world.runFor(1);
    t.like(verified, { is: "NotLeaderError", error: { leader: leadsAgain ? "n1" : "n2" } });
  }
  world.partition(["n2"], ["n1", "n3"]);
  await t.throwsAsync(
    ask("n2", (member) => member.verifyLeader({ timeoutMs: 100 })),
    { name: "TimeoutError" },
  );
});

test("a transfer does not begin with an aborted signal, and ends at its own timeout or that of the group", async (t) => {
  const { world, ask, begin } = await led({ timeoutMs: 150 });
  const aborted = await begin("n1", (member) =>
    member.transferLeadership("n2", { signal: AbortSignal.abort() }),
  );
  await world.runFor(200);
  t.deepEqual([aborted.is, world.node("n1").member.status().role], ["AbortError", "leader"]);
  world.crash("n2");
  const calls = await ask("n1", (member) =>
    [{}, { timeoutMs: 50 }].map((wait) => outcomeOf(member.transferLeadership("n2", wait))),
  );
  for (const wanted of ["pending TimeoutError", "TimeoutError TimeoutError"]) {
    await world.runFor(100);
    t.is(calls.map(({ is }) => is).join(" "), wanted);
  }
});

test("a change that a deposed leader has not committed fails at once, and listeners hear each role", async (t) => {
  const { world, ask, begin } = await led();
  const roles = await ask("n1", (member) => eventsOf(member, "role"));
  const mend = world.partition(["n1"], ["n2", "n3"]);
  const change = await begin("n1", (member) => member.remove("n3", { force: true, timeoutMs: 60_000 }));
  await world.runFor(1_600);
  t.like(change, { error: { reason: "leadership-lost" } });
  t.deepEqual(roles[0], { role: "follower", term: 1, leader: null });
  await world.runFor(1_000);
  mend();
  await ask("n1", (member) => member.barrier());
  const { leader, term, voters } = world.node("n1").member.status();
  t.deepEqual([roles.at(-1), voters], [{ role: "follower", term, leader }, three]);
  t.like(world.node("n1").member.metrics(), { is_leader: 0, term, elections_total: 1 });
  t.like(world.node(leader).member.metrics(), { is_leader: 1, term });
});

test("status, events and peers follow each step of a joint change that the caller leaves", async (t) => {
  const { world, ask } = await led({ commitQuorum: 3 });
  const peers = [];
  const events = await ask("n2", (member) => eventsOf(member, "members"));
  await ask("n1", (member) => member.addLearner("n4"));
  await ask("n2", (member) => member.barrier().then(() => member.onPeers((ids) => peers.push(`${ids}`))));
  const before = world.node("n2").member.status();
  t.like(before, { voters: three, learners: ["n4"], commitQuorum: 3, lostDiskSeenBy: undefined });
  const wanted = { voters: ["n1", "n2"], learners: ["n4"], commitQuorum: "majority", leave: "explicit" };
  await ask("n1", (member) => member.changeMembers({ ...wanted, expect: before.membersIndex }));
  await t.throwsAsync(
    ask("n2", (member) => member.leaveJoint()),
    { name: "NotLeaderError" },
  );
  await t.throwsAsync(
    ask("n1", (member) => member.leaveJoint({ signal: AbortSignal.abort() })),
    { any: true },
  );
  await world.runFor(500);
  t.true(world.node("n1").member.inspect().members.isJoint);
  for (let i = 0; i < 2; i++) await ask("n1", (member) => member.leaveJoint());
  t.deepEqual(
    events.map(({ voters, learners, isJoint }) => `${voters} ${learners} ${isJoint}`),
    ["n1,n2,n3 n4 false", "n1,n2 n4 true", "n1,n2 n4 false"],
  );
  t.deepEqual(peers, ["n1,n2,n3,n4", "n1,n2,n4", "n1,n2,n4"]);
  t.like(world.node("n2").member.status(), { commitQuorum: 2, membersIndex: before.membersIndex + 2 });
});

test("a commit quorum that the responding voters cannot reach is refused, and the group goes on", async (t) => {
  const { world, ask } = await led();
  const change = (commitQuorum) =>
    ask("n1", (member) => member.changeMembers({ voters: three, commitQuorum }));
  t.notRegex((await t.throwsAsync(change(4), { name: "MembersChangeError" })).message, /that answer/);
  world.crash("n3");
  await world.runFor(2_000);
  // With a quorum of one, an election needs all voters.
  for (const size of [3, 1]) await t.throwsAsync(change(size), { message: /Voters that answer: n1, n2/ });
  await change(2);
  t.true(await ask("n1", (member) => member.propose({ key: "k", value: 1 })));
});

test("a voter with most of the weight decides alone, until a change gives the weight to another one", async (t) => {
  const { world, ask } = await led({ weights: [{ n1: 3, n2: 1, n3: 1 }] });
  const write = (id) => ask(id, (member) => member.propose({ key: "k", value: 1 }, { timeoutMs: 4_000 }));
  const mend = world.partition(["n1"], ["n2", "n3"]);
  t.true(await write("n1"));
  const shift = (member) => member.changeMembers({ voters: three, weights: [{ n1: 1, n2: 1, n3: 3 }] });
  await t.throwsAsync(write("n2"), { name: "TimeoutError" });
  await t.throwsAsync(ask("n1", shift), { message: /n2, n3 answered before/ });
  mend();
  await ask("n1", shift);
  await ask("n1", (member) => member.addLearner("n4"));
  await ask("n3", (member) => member.barrier());
  for (const id of three) world.crash(id);
  world.start("n3");
  t.true(await write("n3"));
});

test("a member suggests the address of each other member, and an invalid one hides none of the others", async (t) => {
  const { world, ask, cause } = await led();
  const [unreachable, members] = await ask("n2", (member) =>
    ["unreachable", "members"].map((name) => eventsOf(member, name)),
  );
  const at = (...pairs) => pairs.map((pair) => pair.split("@")).map(([id, address]) => ({ id, address }));
  const configuration = {
    voters: at("n2@own", "u@invalid", "v@1", "e@"),
    outgoing: at("o@2"),
    learners: at("l@3"),
  };
  await cause("n2", { type: "configuration", configuration });
  t.deepEqual(world.node("n2").addresses, ["v 1", "o 2", "l 3"]);
  t.like(unreachable, [{ id: "u", address: "invalid", error: { name: "RangeError" } }]);
  t.is(members.length, 1);
});

test("the operator hears of each old node once, and of a lost disk", async (t) => {
  const { world, ask, cause } = await led();
  const lost = await ask("n2", (member) => eventsOf(member, "lost-disk"));
  const old = (peer) => ({ type: "notice", what: "before-recovery", peer });
  await cause("n2", old("x"), old("y"), old("x"), { type: "notice", what: "lost-disk", peer: "n3" });
  t.deepEqual(
    world.node("n2").warnings.map((text) => /refuses \w+/.exec(text)[0]),
    ["refuses x", "refuses y"],
  );
  t.like(lost, [{ member: "n3", error: { name: "LostDiskError" } }]);
});

test("each group gets the settings of its host, and keeps its own options", async (t) => {
  const timing = { electionTimeoutMs: 700, heartbeatIntervalMs: 70, clockDriftMax: 0.3 };
  for (const [given, afterMs, announcesCommits] of [
    [{}, 140, false],
    [{ quiesceAfterMs: 5, announcesCommits: true }, 5, true],
  ]) {
    const world = worldOf((host, protocol) =>
      openConsensusGroups(host, protocol, { ...smallJournal, ...timing, ...given, commandBytesMax: 100 }),
    );
    const own = { leaseReads: false, messageBytesMax: 999, logCacheBytes: undefined, heartbeatIntervalMs: 1 };
    const open = ({ member }) => member.open("g", { voters: ["n1"], stateMachine: new Registers(), ...own });
    const member = await world.call("n1", open);
    t.like(world.node("n1").cores[0].options, {
      ...{ ...own, ...timing, logCacheBytes: 8_388_608 },
      quiescence: { afterMs, announcesCommits, group: "g" },
    });
    const large = world.call("n1", () => member.propose({ key: "k", value: 1, padding: "-".repeat(100) }));
    await t.throwsAsync(large, { code: "RAFT_COMMAND_TOO_LARGE" });
    member.on("failed", () => {});
    const cause = { type: "disagreement", with: "n2", here: "a", there: "b", stops: true };
    await world.call("n1", ({ cores }) => cores[0].add(cause) ?? member.campaign());
    await world.runFor(1);
    t.like(eventsOf(member, "failed"), [{ error: { name: "FirstMembersError" } }], "a late listener is told");
  }
});

test("large commands of many groups are not joined into one message, in either direction", async (t) => {
  let bytesMax = 0;
  const world = worldOf(async (host, protocol) => {
    const encode = (message, ...rest) => Message.encode(message, ...rest);
    const open = host.transport.open.bind(host.transport);
    host.transport.open = (...parts) => {
      const channel = open(...parts);
      const send = channel.send.bind(channel);
      channel.send = (to, batch) => {
        const sizes = batch.messages?.map(({ message }) =>
          message.body ? encode(message).finish().length : 0,
        );
        bytesMax = Math.max(bytesMax, sizes?.reduce((sum, size) => sum + size, 0) ?? 0);
        return send(to, batch);
      };
      return channel;
    };
    const groups = await openConsensusGroups(host, protocol, { journalSegmentBytes: 2 ** 21 });
    const options = () => ({ voters: ["n1", "n2"], priorities: { n1: 1 }, stateMachine: new Registers() });
    return host.id <= "n2" && Promise.all([..."abcdef"].map((name) => groups.open(name, options())));
  });
  const write = (padding) =>
    world.call("n2", ({ member }) =>
      Promise.all(member.map((one) => one.propose({ key: "k", value: 1, padding }))),
    );
  await write("");
  await world.runFor(1_000);
  await write("-".repeat(300_000));
  t.true(bytesMax > 300_000 && bytesMax < 1_300_000, `${bytesMax} bytes`);
});

test("first members that could not form a group are refused, and those at the limits are not", (t) => {
  const voters = ["a", "b"];
  for (const [first, refusal] of [
    [{ voters: ["a", "a"] }, /twice/],
    [{ voters: ["b"] }, /does not name this node/],
    [{ voters, witness: "c" }, /not one of the voters/],
    [{ voters: [], witness: "b" }],
    [{ voters: [], witness: "a" }],
    [{ voters: ["a"], witness: "a" }, /in addition to its witness/],
    [{ voters, priorities: { a: 0, b: 1_000_000 } }],
    ...[-1, 0.5, 1_000_001].map((a) => [{ voters, priorities: { a } }, /priority of a/]),
    [{ voters, commitQuorum: 2 }],
    [{ voters: [], commitQuorum: 2, weights: [{ b: 1 }] }],
    [{ voters, commitQuorum: 3 }, /more than the 2/],
    ...[0, 1.5].map((commitQuorum) => [{ voters, commitQuorum }, /at least 1/]),
    [{ voters, commitQuorum: 1, witness: "b" }, /commits by majorities/],
    [{ voters: ["b", "a"], weights: [{ b: 0 }, { a: 1_000_000 }] }],
    ...[-1, 0.5, 1_000_001].map((a) => [{ voters, weights: [{ b: 1 }, { a }] }, /Weights must be integers/]),
    [{ voters, weights: [{ a: 0, b: 0 }] }, /above 0/],
    ...[[], [{ a: 1 }], [{ a: 1, c: 1 }], [{ a: 1, b: 1 }, { a: 1 }]].map((weights) => [
      { voters, weights },
      /each voter once/,
    ]),
    ...[{ witness: "b" }, { commitQuorum: 1 }].map((more) => [
      { voters, weights: [{ a: 1, b: 1 }], ...more },
      /cannot be combined/,
    ]),
  ]) {
    const check = () => new ConsensusChecks(errors).firstMembers("a", first);
    if (refusal) t.throws(check, { instanceOf: errors.OptionError, message: refusal }, JSON.stringify(first));
    else t.notThrows(check, JSON.stringify(first));
  }
});
