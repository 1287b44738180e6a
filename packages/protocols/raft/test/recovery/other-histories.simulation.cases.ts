// No state reaches a node from another history or from a witness, and a new history repeats no id.

import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { followLog, openFollowed } from "@coterie/log-engine";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { beginFrom, createRaft, DivergedError, recoverQuorum } from "../../src/index.ts";

const ids = ["a", "b", "c"];
const list = stateMachine({
  initial: { items: [] },
  apply: (state, item) => state.items.push(item),
  query: (state) => state.items.map((item) => item.trim()).join(""),
});
const options = { ...smallJournal, group: "g", stateMachine: list, snapshotEntries: 10, trailingEntries: 2 };

/** A world whose nodes `f` and `g` follow `members`. The other nodes run `start`, and serve followers. */
function worldOf(nodes, start, members = ids) {
  const warnings = [];
  const world = new World({
    seed: 1,
    nodes,
    start: async (host) => {
      host.warn = (text) => void warnings.push(text);
      if ("fg".includes(host.id)) return followLog(host, { group: "g", members, stateMachine: list });
      return (await openFollowed(host, createRaft, { ...options, ...(await start(host)) })).log;
    },
  });
  const write = async (id, item, times) => {
    for (let i = 0; i < times; i++) await world.call(id, (log) => log.propose(item));
  };
  const read = (id, consistency = "linearizable") => world.call(id, (log) => log.read(null, { consistency }));
  const warned = (pattern) => warnings.filter((text) => pattern.test(text)).length;
  return { world, write, read, warned };
}

test("a former witness refuses the snapshot without a state, and is added as a voter soon after its removal", async (t) => {
  let isFull = false;
  const { world, write, read, warned } = worldOf(ids, ({ id }) =>
    isFull && id === "c" ? { voters: [] } : { voters: ids, witness: "c" },
  );
  await write("a", "x", 30);
  world.crash("c");
  world.wipe("c");
  isFull = true;
  world.start("c");
  await world.runFor(40_000);
  t.is(warned(/c runs as a full member/), 1);
  const leader = world.node("a").status().leader;
  await world.call(leader, (log) => log.remove("c"));
  await world.call(leader, (log) => log.addVoter("c", "", { timeoutMs: 3_000 }));
  t.is(await read("c"), "x".repeat(30));
});

test("an emptied founder does not count the welcome of an emptied node that waits to join", async (t) => {
  const lists = { a: ids, b: ids, c: ids, d: [], e: [] };
  const { world, write, read } = worldOf(Object.keys(lists), ({ id }) => ({ voters: lists[id] }));
  await write("c", "o", 1);
  world.crash("c");
  await world.runFor(5_000);
  for (const [leaving, joining] of ["ad", "be"]) {
    await world.call("b", (log) => log.addVoter(joining));
    await world.call(joining, (log) => log.removeVoter(leaving));
  }
  await write("d", "x", 1);
  lists.b = [];
  world.partition(ids, ["d", "e"]);
  for (const id of "ab") world.crash(id);
  for (const id of "ab") world.wipe(id);
  for (const id of "ab") world.start(id);
  await world.runFor(10_000);
  t.true(world.node("a").inspect().isUnconfirmed);
  // This voter has missed both changes.
  world.start("c");
  await t.throwsAsync(read("c"), { name: "TimeoutError" });
});

test("a returning learner that holds its former members is not confirmed by another emptied node [slow]", async (t) => {
  const lists = { a: ["a"], b: [], c: [], d: [], e: [] };
  // Only a log without commands reaches an empty member entry by entry.
  const slowly = { snapshotEntries: 10_000, messageBytesMax: 1, inFlightMessagesMax: 1 };
  const { world } = worldOf(Object.keys(lists), ({ id }) => ({ voters: lists[id], ...slowly }));
  for (const id of "bc") await world.call("a", (log) => log.addVoter(id));
  world.crash("c");
  await world.runFor(3_000);
  for (const [leaving, joining] of ["bd", "ae"]) {
    await world.call("a", (log) => log.addVoter(joining));
    await world.call(joining, (log) => log.removeVoter(leaving));
  }
  lists.a = [];
  for (const id of "ab") world.crash(id);
  for (const id of "ab") world.wipe(id);
  for (const id of "ab") world.start(id);
  await world.call("d", (log) => log.barrier());
  world.on(world.node("d").status().leader, (log) => void log.addLearner("b").catch(() => {}));
  await world.until(() => world.node("b")?.inspect().members.voters.length === 3, 5_000);
  world.partition(["a", "b"], ["d", "e"]);
  await world.runFor(8_000);
  t.like(world.node("b").inspect(), { members: { voters: ids }, isUnconfirmed: true });
});

test("with majorities, emptied voters do not confirm each other in a joint configuration [slow]", async (t) => {
  let founders = [..."abxy"];
  const { world } = worldOf([..."abxytuvws"], ({ id }) => ({
    voters: founders.includes(id) ? founders : [],
  }));
  // After a command, the emptied voters would wait for a snapshot instead of getting the joint configuration.
  await world.call("a", (log) => log.barrier());
  await world.call(world.node("a").status().leader, (log) => log.transferLeadership("a"));
  // The added voters never meet the first folder of x.
  world.crash("x");
  await world.runFor(4_000);
  await world.call("a", (log) => log.changeMembers({ voters: world.ids }));
  await world.runFor(5_000);
  await world.call("a", (log) => log.changeMembers({ voters: [..."abxyu"], leave: "explicit" }));
  await world.call("a", (log) => log.transferLeadership("u"));
  await world.call("u", (log) => log.barrier());
  founders = [];
  for (const id of "aby") world.crash(id);
  for (const id of "xy") world.wipe(id);
  for (const id of "xy") world.start(id);
  await world.runFor(12_000);
  t.like(world.node("x").inspect(), { members: { isJoint: true }, isUnconfirmed: true });
});

test("a recovered group refuses the snapshot that the old leader was sending", async (t) => {
  let recovers = false;
  const { world, write, read, warned } = worldOf(ids, async (host) => {
    if (recovers) await recoverQuorum(host.disk, { group: "g", id: "c", acceptLoss: true });
    return { voters: ids, snapshotBytesPerSecond: 65_536 };
  });
  await write("c", "o", 1);
  world.crash("c");
  await world.runFor(5_000);
  await write("a", "x".padEnd(3_000), 100);
  world.start("c");
  await world.runFor(2_000);
  const heal = world.partition(["a", "b"], ["c"]);
  world.crash("c", "kill");
  recovers = true;
  world.start("c");
  await write("c", "n", 2);
  heal();
  await world.runFor(20_000);
  t.deepEqual([await read("c"), warned(/c exchanges no snapshots/)], ["onn", 1]);
});

test("a witness serves no follower its empty state", async (t) => {
  const members = ["c", "a"];
  const { world, write, read } = worldOf([...ids, "f"], () => ({ voters: ids, witness: "c" }), members);
  await write("a", "x", 3);
  world.crash("f");
  const heal = world.partition(["f"], ["a", "b"]);
  world.start("f");
  await t.throwsAsync(read("f", "stale"), { name: "TimeoutError" });
  heal();
  t.is(await read("f"), "xxx");
});

test("a follower drops the commands that a recovery has lost, and does not return to the old members", async (t) => {
  let recovers = false;
  const { world, write, read } = worldOf([...ids, "f"], async (host) => {
    if (recovers) await recoverQuorum(host.disk, { group: "g", id: "c", acceptLoss: true });
    return { voters: ids };
  });
  await write("c", "o", 1);
  world.crash("c");
  await world.runFor(5_000);
  await write("a", "x", 8);
  t.is(await read("f"), "oxxxxxxxx");
  const heal = world.partition(["a", "b"], ["c", "f"]);
  recovers = true;
  world.start("c");
  await write("c", "n", 1);
  t.is(await read("f"), "on");
  world.crash("c");
  heal();
  await world.runFor(10_000);
  t.is(await read("f", "stale"), "on");
});

/** A followed group in which `recover` starts a member as the only survivor. */
function recoverable(followers = ["f"]) {
  let survivor: string | undefined;
  const scene = worldOf([...ids, ...followers], async (host) => {
    if (host.id === survivor) await recoverQuorum(host.disk, { group: "g", id: host.id, acceptLoss: true });
    return { voters: ids };
  });
  const recover = async (id) => {
    survivor = id;
    scene.world.start(id);
    await scene.world.runFor(5_000);
    survivor = undefined;
  };
  return { ...scene, recover };
}

test("a follower knows the history of its first copy", async (t) => {
  const { world, write, read, recover } = recoverable(["f", "g"]);
  await write("c", "o", 1);
  for (const id of ["c", "f"]) world.crash(id);
  await world.runFor(5_000);
  await write("a", "x", 3);
  await world.runFor(200);
  world.start("f");
  t.is(await read("f", "stale"), "oxxx");
  for (const id of ["a", "b"]) world.crash(id);
  await recover("c");
  // The second follower makes c keep its commands.
  await read("g");
  await write("c", "n", 8);
  t.is(await read("f"), "onnnnnnnn");
});

for (const [first, second] of ["bc", "cb"])
  test(`a follower stays with the survivor ${first} while it responds, and then follows the survivor ${second}`, async (t) => {
    const { world, write, read, warned, recover } = recoverable();
    await write("f", "o", 1);
    await world.runFor(1_000);
    for (const id of ids) world.crash(id);
    await recover(first);
    await write("f", "x", 1);
    await recover(second);
    await write(second, "n", 1);
    t.is(await read("f"), "ox");
    world.crash(first);
    await world.runFor(10_000);
    t.deepEqual([await read("f"), warned(/f drops its state/)], ["on", 1]);
  });

test("a follower sends no command to the members from before a recovery, and warns of them", async (t) => {
  const { world, write, read, warned, recover } = recoverable();
  await write("f", "o", 1);
  await world.runFor(1_000);
  for (const id of ids) world.crash(id);
  await recover("c");
  await write("f", "n", 1);
  world.crash("c");
  for (const id of ["a", "b"]) world.start(id);
  await world.runFor(10_000);
  await t.throwsAsync(write("f", "x", 1), { name: "TimeoutError" });
  t.deepEqual([await read("a"), warned(/f does not follow a/)], ["o", 1]);
});

test("a follower takes a new copy of a group that was begun again, and warns once", async (t) => {
  const { world, write, read, warned } = worldOf(["a", "f"], () => ({ voters: ["a"] }), ["a"]);
  await write("f", "o", 2);
  await read("f");
  world.crash("a");
  world.wipe("a");
  world.start("a");
  await write("a", "n", 1);
  t.is(await read("f"), "n");
  await write("a", "n", 2);
  t.deepEqual([await read("f"), warned(/f drops its state/)], ["nnn", 1]);
});

test("a process that begins a destroyed group from a copy repeats neither its ids nor the group's id", async (t) => {
  const world = new World({ seed: 1, nodes: ["a"], start: async (host) => ({ host }) });
  await world.call("a", async ({ host }) => {
    const used = new Set();
    for (let i = 0; i < 3; i++) {
      const log = await createRaft(host, { ...options, voters: ["a"] });
      await log.propose("x");
      const { log: entries } = log.inspect();
      used.add(entries.entry(entries.lastIndex).id);
      const chunks = await Array.fromAsync(log.exportSnapshot(), (chunk) => new Uint8Array(chunk));
      await log.destroy();
      await beginFrom(host, "g", Buffer.concat(chunks));
    }
    t.is(used.size, 3);
  });
});

test("a diverged member advises keeping its folder", (t) => {
  t.regex(new DivergedError("g", 1, ["a"]).message, /Keep its folder/);
});
