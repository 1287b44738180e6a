import { all, list, scene } from "@coterie/consensus-suites/test/beginning";
import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { withHost } from "@coterie/host";
import { followLog, openFollowed } from "@coterie/log-engine";
import { Registers } from "@coterie/log-engine/contract";
import { divertWarnings } from "@coterie/options";
import { World } from "@coterie/simulation";
import { json, values } from "@coterie/state-machine";
import test from "ava";
import { warnOfMachine } from "../../../../foundation/log-engine/src/warn.ts";
import { createRaft, createRaftGroups, OptionError, recoverQuorum } from "../../src/index.ts";

const onHost = (work) =>
  new World({ seed: 1, nodes: 1, start: async (host) => ({ host }) }).call("n1", ({ host }) => work(host));
const open = (host, more) =>
  createRaft(host, { ...smallJournal, group: "g", voters: ["n1"], stateMachine: list(), ...more });
/** Behaves like a class: it has one state, and its first snapshot lists no fields. */
const instance = () =>
  Object.assign(list(), { fresh: undefined, snapshot: () => [values().encode({ items: [] })] });

test("first mistakes and async callbacks get an error that names them", (t) =>
  onHost(async (host) => {
    const propose = async (group, more) =>
      (await open(host, { group, stateMachine: list([], more) })).propose("x");
    for (const [message, use] of [
      [/await createHost/, () => open(Promise.resolve(host))],
      [/await createHost/, () => createRaftGroups(Promise.resolve(host))],
      [/only a definition/, () => open(host, { stateMachine: { initial: {}, apply() {} } })],
      [/isMember/, () => open(host, { isMember: async () => true })],
      [/versionOf/, () => propose("a", { versionOf: () => Promise.resolve(1) })],
      [/commands.encode/, () => propose("b", { commands: { encode: JSON.stringify } })],
    ])
      await t.throwsAsync(use, { instanceOf: OptionError, message });
    const lone = await open(host, { voters: ["n1", "far"] });
    await t.throwsAsync(lone.propose("x", { timeoutMs: 1 }), { message: /no address for far/ });
    await lone.close();
    await t.throwsAsync(lone.barrier(), { name: "StoppedError" });
  }));

test("isMember may return a truthy value, but no promise", async (t) => {
  const guarded = (isMember) => scene(createRaft, { voters: () => all, options: { isMember } });
  t.is(await guarded((id) => id).write("n1", "x"), 1);
  const { world } = guarded(() => Promise.resolve(false));
  await world.runFor(500);
  t.regex(world.failures[0].error.message, /isMember/);
});

test("an instance serves one member or follower at a time", (t) =>
  onHost(async (host) => {
    const stateMachine = Object.assign(instance(), { wrapped: false });
    const refusal = {
      name: "OptionError",
      message: /group g on n1 and the .* h on n1 have the same instance/,
    };
    const first = await open(host, { group: "g", stateMachine });
    await t.throwsAsync(open(host, { group: "h", stateMachine }), refusal);
    await t.throwsAsync(openFollowed(host, open, { group: "h", stateMachine }), refusal);
    t.throws(() => followLog(host, { group: "h", members: ["n1"], stateMachine }), refusal);
    await first.close();
    await (await open(host, { group: "h", stateMachine })).close();
  }));

test("a simulated host warns of a missing leader, and the run has the same events as without warnings", async (t) => {
  const run = async (changes) => {
    const start = (host) => open(withHost(host, changes), { voters: ["n1", "far"] });
    const world = new World({ seed: 1, nodes: 1, start });
    await world.run(11_000);
    return world;
  };
  // A host whose warnings set no timer at all.
  const clock = { now: () => 0, wake: () => () => {} };
  const warn = Object.assign(() => {}, { simulated: { clock }, bind: () => warn });
  const [warning, silent] = [await run({}), await run({ warn })];
  t.true(warning.warnings.some(({ text }) => text.includes("has had no leader for 10 s")));
  t.is(warning.digest, silent.digest);
});

test.serial("a simulated host lists a fault of the state machine, and also prints it", async (t) => {
  const printed = [];
  t.teardown(divertWarnings((text) => printed.push(text)));
  const warns = (host) => warnOfMachine(host, "A fault.");
  const world = new World({ seed: 1, nodes: 1, start: warns });
  await world.run(100);
  t.deepEqual([printed.join().includes("A fault."), world.warnings[0].text], [true, "A fault."]);
});

test("a migration at the start waits for members that were added later", async (t) => {
  const g = scene(createRaft);
  await g.grow();
  g.program.machine = () => list([], { version: 1, versionOf: () => 1 });
  await g.restart(["n3"]);
  await t.throwsAsync(
    g.world.call("n3", (member) => member.propose("x", { timeoutMs: 2_000 })),
    { name: "MembersBehindError" },
  );
  await g.restart(all);
  t.deepEqual(
    await g.world.call("n3", (member) => Promise.all(all.map((id) => member.propose(id)))),
    [1, 2, 3],
  );
});

test("after a recovery, a member with lost commands stops, and joins once it is wiped", async (t) => {
  const g = scene(createRaft, { voters: () => all });
  await g.write("n1", "one");
  g.world.crash("n1");
  await g.write("n2", "lost");
  g.world.crash("n3");
  g.program.voters = () => [];
  g.program.before = ({ id, disk }) =>
    id === "n1" && recoverQuorum(disk, { group: "g", id, acceptLoss: true });
  g.world.start("n1");
  const add = () => g.world.call("n1", (member) => member.addVoter("n2", "", { timeoutMs: 4_000 }));
  await t.throwsAsync(add);
  t.is(g.stops.n2.name, "DivergedError");
  await g.write("n1", "two");
  await g.wipe("n2");
  await add();
  t.is(await g.read("n2"), "one,two");
});

test("a wiped witness gets its vote back, and one that is ahead of all backups does not block their adoption", async (t) => {
  const g = scene(createRaft, { voters: () => all, options: { witness: "n3" } });
  const copies = {};
  for (const id of all) {
    await g.write("n1", id);
    await g.world.runFor(200);
    copies[id] = g.world.backUp(id);
  }
  await g.wipe("n3");
  const { error } = await g.world.call(
    "n3",
    (member) => new Promise((resolve) => member.on("lost-disk", resolve)),
  );
  t.regex(error.message, /gets its vote back/);
  t.true(await g.world.until(() => !g.world.node("n3").status().lostDiskSeenBy, 10_000));
  await g.restart(all, (id) => g.world.restore(id, copies[id]));
  t.true(await g.world.until(() => /adoptFolder/.test(g.warnings.join()), 60_000));
  await g.restart(all, (id) => g.world.adopt(id));
  await g.write("n1", "after");
  t.deepEqual(
    g.world.failures.filter(({ node }) => node !== "n3"),
    [],
  );
});

test("a state that a class has begun gains later fields, also on members that join", async (t) => {
  const g = scene(createRaft, { machine: instance });
  const later = () => list([], { initial: { items: [], fees: 7 }, query: (state) => state.fees });
  for (const machine of [() => list(), later]) {
    await g.write("n1", "x");
    await g.world.runFor(500);
    g.program.machine = machine;
    await g.restart(all);
  }
  await g.grow();
  t.deepEqual(await g.readAll(), [7, 7, 7]);
});

test("a class with JSON snapshots can return after a release with stateMachine()", async (t) => {
  const asClass = () => ({
    commands: values(),
    results: values(),
    state: { items: [] },
    apply(item) {
      return this.state.items.push(item);
    },
    snapshot() {
      return [json().encode(this.state)];
    },
    async restore(chunks) {
      this.state = json().decode(Buffer.concat(await Array.fromAsync(chunks)));
    },
  });
  const g = scene(createRaft, { machine: asClass });
  for (const machine of [() => list(), asClass]) {
    await g.write("n1", "x");
    await g.world.runFor(500);
    g.program.machine = machine;
    await g.restart(["n1"]);
  }
  t.true(g.world.node("n1").status().snapshotIndex > 0);
  t.is(await g.write("n1", "x"), 3);
});

test("the snapshot after a class's JSON lists the fields, and keeps what JSON would change", async (t) => {
  const shared = {};
  for (const item of ["} ", new Date(0), 1n, -0, undefined, [shared, shared]]) {
    const [first, next] = [list(), list([], { initial: { items: [], fees: 7 }, query: (state) => state })];
    await first.restore([json().encode({ items: [] })]);
    first.apply(item, { index: 1, time: 0 });
    await next.restore(first.snapshot());
    t.deepEqual(values().encode(next.query(null)), values().encode({ items: [item], fees: 7 }));
  }
});

test("a transfer to a lagging member gives up before it has caught up [slow]", async (t) => {
  const world = new World({
    seed: 1,
    nodes: 3,
    network: { bytesPerMs: 200 },
    start: (host, voters) => open(host, { voters, commandBytesMax: 200_000 }),
  });
  await world.call("n1", (member) => member.barrier());
  const { leader } = world.node("n1").status();
  const late = all.find((id) => id !== leader);
  world.crash(late);
  for (let i = 0; i < 10; i++) await world.call(leader, (member) => member.propose("x".repeat(100_000)));
  world.start(late);
  await world.runFor(1_500);
  const transfer = () => world.call(leader, (member) => member.transferLeadership(late));
  await t.throwsAsync(transfer, { name: "TransferFailedError" });
  await world.runFor(10_000);
  await transfer();
});

test("an unknown event or option is refused, unless a service may have passed it on", (t) =>
  onHost(async (host) => {
    await t.throwsAsync(open(host, { electionTimeout: 1 }), {
      code: "RAFT_OPTION",
      message: /electionTimeoutMs/,
    });
    const member = await open(host);
    const wait = { timeout: 1, timeoutMs: 5_000 };
    const calls = [
      member.propose("x", wait),
      member.read(null, wait),
      member.barrier(wait),
      member.addLearner("n2", "", wait),
      member.leaveJoint(wait),
    ];
    await Promise.all(
      calls.map((call) => t.throwsAsync(call, { code: "RAFT_OPTION", message: /Did you mean timeoutMs/ })),
    );
    t.is(await member.read(null), "");
    t.throws(() => member.on("leader", () => {}), { message: /no event "leader"/ });
    await (await open(host, { group: "service", stateMachine: new Registers() })).barrier({ lease: 1 });
  }));
