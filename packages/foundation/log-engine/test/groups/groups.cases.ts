// Many groups on one host: how they begin, end, fail and learn of their peers.
import { getEventListeners } from "node:events";
import { jsonCodec } from "@coterie/host";
import { memoryDisk } from "@coterie/storage";
import { CrashDisk, chance } from "@coterie/storage/test/crash-disk";
import { outcomeOf } from "@coterie/test-support";
import test from "ava";
import { discardGroups } from "../../src/index.ts";
import { GroupDisk, openGroups } from "../../src/internal.ts";
import { Hosts, limits, openMember, protocol, StoredText, spoil, Text } from "../support/hand-group.ts";

/** Opens the groups of a host. `told` lists what its members and the host are told about peers. */
async function groupsOn(host) {
  const told = [];
  const groups = await openGroups(host, {
    ...{ protocol, messages: jsonCodec(), weigh: () => 1, heartbeatIntervalMs: 50, electionTimeoutMs: 200 },
    ...{ commandBytesMax: limits.commandBytesMax, journalSegmentBytes: 1, journalBytesMax: 1e6 },
    onUnknownGroup: (group, from) => told.push(`${from} asks for ${group}`),
    async start(
      own,
      group,
      { voters = [host.id], machine = new Text(), gate, own: hosts, ...options },
      open,
    ) {
      hosts?.push(own);
      const node = await openMember(own, { group, voters, stateMachine: machine, ...options }, open);
      await gate;
      return Object.assign(node, {
        machine,
        epoch: own.epoch,
        inspect: () => ({ id: host.id, leader: voters[0], isQuiet: group === "quiet" }),
        onPeers(listener) {
          node.setPeers = listener;
          listener(voters);
        },
        peerChanged: (id, isAlive) => told.push(`${group}: ${id} ${isAlive ? "found" : "lost"}`),
      });
    },
  });
  return Object.assign(groups, { told, host });
}

async function scene(disk = undefined) {
  const hosts = new Hosts();
  return { hosts, clock: hosts.clock, groups: await groupsOn(hosts.host("a", disk)) };
}
const close = (groups) => groups[Symbol.asyncDispose]();
const restart = (hosts, { host }, disk = host.disk) => groupsOn(hosts.host("a", disk, host.epoch + 1));
const textOf = async (groups, group, options = {}) => (await groups.open(group, options)).read(null);

test("each group learns when it loses and finds a peer, also one that was lost before the group opened", async (t) => {
  const { hosts, clock, groups: a } = await scene();
  const b = await groupsOn(hosts.host("b"));
  const first = await a.open("g", { voters: ["a", "b"] });
  await b.open("g", { voters: ["a", "b"] });
  await a.open("quiet", {});
  t.is(await hosts.result(first.propose("x")), "x");
  await clock.pass(300);
  t.deepEqual(a.status(), { open: 2, leading: 2, quiet: 1, peers: [{ id: "b", isAlive: true, groups: 1 }] });
  t.like(b.metrics(), { groups: 1, groups_leading: 0, peers: 1, peers_lost: 0 });
  hosts.cut.add("b");
  await clock.pass(300);
  await a.open("h", { voters: ["a", "b"] });
  t.deepEqual([a.told.splice(0), a.metrics().peers_lost], [["g: b lost", "h: b lost"], 1]);
  first.setPeers(["a"]);
  hosts.cut.clear();
  await clock.pass(110);
  t.deepEqual([a.told, b.told.at(-1)], [["h: b found"], "a asks for h"]);
  await a.close("h");
  t.deepEqual([a.status().peers, a.isOpen("h"), a.isOpen("g")], [[], false, true]);
  await Promise.all([a, b].map(close));
  await clock.pass(1);
  t.deepEqual([hosts.channels.size, clock.alarms.size], [0, 0]);
});

test("a group finds a peer again that has left it while it was lost", async (t) => {
  const { hosts, clock, groups: a } = await scene();
  const group = await a.open("g", { voters: ["a", "b"] });
  await clock.pass(3_000);
  group.setPeers(["a"]);
  const b = await groupsOn(hosts.host("b"));
  await b.open("g", { voters: ["a", "b"] });
  group.setPeers(["a", "b"]);
  await clock.pass(300);
  t.deepEqual(a.told, ["g: b lost", "g: b found"]);
  await Promise.all([close(a), close(b)]);
});

test("a host watches a peer that it never hears, although no group sends anything", async (t) => {
  const { clock, groups } = await scene();
  const node = await groups.open("g", {});
  await clock.pass(10);
  node.setPeers(["a", "b", "b"]);
  await clock.pass(260);
  t.deepEqual(groups.told, ["g: b lost"]);
});

test("a group is opened or destroyed by one call at a time, and a refused call changes nothing", async (t) => {
  const { clock, groups } = await scene();
  const gate = Promise.withResolvers();
  const opening = groups.open("g", { gate: gate.promise });
  await clock.pass(0);
  t.deepEqual([groups.isOpen("g"), groups.status().open], [false, 0]);
  t.throws(() => groups.pause("g"), { name: "OptionError" });
  const refused = [groups.open("g", {}), groups.destroy("g")].map(outcomeOf);
  gate.resolve();
  await (await opening).propose("x");
  refused.push(outcomeOf(groups.open("g", {})));
  await groups.close("g");
  t.deepEqual([groups.stored, await textOf(groups, "g")], [["g"], "x"]);
  await groups.close("g");
  const destroyed = groups.destroy("g");
  refused.push(...[groups.open("g", {}), groups.destroy("g")].map(outcomeOf));
  await destroyed;
  t.deepEqual([...new Set(refused.map(({ is }) => is))], ["OptionError"]);
  t.deepEqual([groups.stored, await textOf(groups, "g")], [[], ""]);
});

test("a group that is being opened when the groups close is closed as well", async (t) => {
  const { hosts, clock, groups } = await scene();
  const [gate, machine] = [Promise.withResolvers(), new StoredText(clock)];
  const opening = outcomeOf(groups.open("g", { machine, gate: gate.promise }));
  await clock.pass(0);
  const closing = close(groups);
  await clock.pass(0);
  gate.resolve();
  await hosts.result(closing);
  await clock.pass(0);
  t.deepEqual([opening.is, machine.state, clock.alarms.size], ["StoppedError", "closed", 0]);
  await t.throwsAsync(groups.open("h", {}), { name: "StoppedError" });
});

test("each opening of a group has a higher epoch, also after its destruction and after all groups were reopened", async (t) => {
  const { hosts, groups: first } = await scene();
  let [groups, epoch] = [first, 0];
  for (const step of "close close reopen destroy restart destroy reopen close restart close".split(" ")) {
    const node = await groups.open("g", {});
    t.true(node.epoch > epoch, `before ${step}`);
    epoch = node.epoch;
    if (step in groups) await groups[step]("g");
    else {
      await close(groups);
      groups = await (step === "reopen" ? groupsOn(groups.host) : restart(hosts, groups));
    }
  }
});

test("a failure stops one group or all of them, depending on its kind", async (t) => {
  const { DivergedError, StateMachineError } = protocol.errors;
  const ofMachine = new StateMachineError("g", "applied", {}, new Error());
  for (const [failures, isHostFailed, other] of [
    [[new DivergedError("g", 1, [])], false, "done"],
    [[ofMachine], true, "done"],
    [[new RangeError()], true, "StoppedError"],
    [[ofMachine, new RangeError()], true, "StoppedError"],
    [[], true, "StoppedError"],
  ]) {
    const { hosts, groups } = await scene();
    const own = [];
    const nodes = [];
    for (const group of "ghi") nodes.push(await groups.open(group, { own }));
    for (const [i, error] of failures.entries()) own[i].fail(error);
    if (failures.length === 0) groups.host.fail(new RangeError());
    t.is(groups.host.failed.aborted, isHostFailed);
    t.is(own[0].failed.aborted, failures[0] !== ofMachine || failures.length > 1);
    t.is((await hosts.outcome(nodes[2].propose("x"))).is, other);
    t.is((await hosts.outcome(groups.open("j", {}))).is, isHostFailed ? "StoppedError" : "done");
    await close(groups);
  }
});

test("a group begins from a complete copy of another one, with its version", async (t) => {
  const { hosts, groups } = await scene();
  const source = await groups.open("g", {});
  await source.propose("X");
  const copy = () => groups.pause("g").copyAt(1);
  for (const taken of ["open", "stored"]) {
    await t.throwsAsync(groups.beginFrom("g", {}), { name: "GroupStateError" }, taken);
    await groups.close("g");
  }
  await groups.open("g", {}).then((node) => node.barrier());
  const broken = (async function* () {
    yield Uint8Array.of(0);
    throw new RangeError();
  })();
  await groups.beginFrom("h", await copy());
  await t.throwsAsync(groups.beginFrom("h", { ...(await copy()), chunks: broken }), { name: "RangeError" });
  t.deepEqual(await groups.host.disk.list("raft-groups/raft/h/snapshots"), []);
  await groups.beginFrom("h", await copy());
  const node = await groups.open("h", {});
  t.like(node.status(), { appliedIndex: 1, requiredVersion: 1 });
  t.is(await node.propose("y"), "Xy");
  await close(groups);
  t.is(await textOf(await restart(hosts, groups), "h"), "Xy");
});

test("a copy that replaces a destroyed group survives a restart before the group is opened", async (t) => {
  for (const restartsFirst of [false, true]) {
    let { hosts, groups } = await scene();
    for (const group of ["g", "h"]) await (await groups.open(group, {})).propose(group);
    await groups.destroy("h");
    if (restartsFirst) {
      await close(groups);
      groups = await restart(hosts, groups);
      await textOf(groups, "g");
    }
    for (let i = 0; i < 2; i++) await groups.beginFrom("h", await groups.pause("g").copyAt(1));
    t.deepEqual(groups.stored, ["g"]);
    await close(groups);
    t.is(await textOf(await restart(hosts, groups), "h"), "g");
  }
});

test("a copy that replaces a destroyed group can be stored again after a restart, until the group is opened", async (t) => {
  let { hosts, groups } = await scene();
  for (const group of ["g", "h"]) await (await groups.open(group, {})).propose(group);
  await groups.destroy("h");
  const beginAndRestart = async () => {
    await groups.beginFrom("h", await groups.pause("g").copyAt(1));
    await close(groups);
    groups = await restart(hosts, groups);
    await textOf(groups, "g");
  };
  await beginAndRestart();
  await beginAndRestart();
  // The second opening also writes a record without contents.
  for (let i = 0; i < 2; i++) {
    t.is(await textOf(groups, "h"), "g");
    await groups.close("h");
  }
  await close(groups);
  t.true((await restart(hosts, groups)).stored.includes("h"));
});

/** Groups `g` and `h`, each with a snapshot, a required version and a later entry. */
async function filled(disk) {
  const made = await scene(disk);
  for (const group of "gh") {
    const node = await made.groups.open(group, { snapshotEntries: 2 });
    for (const letter of "Xyz") await node.propose(letter).then(() => made.clock.pass(0));
  }
  return made;
}

test("a group is destroyed completely or not at all, wherever the power fails or the disk reports an error", async (t) => {
  const seen = new Set();
  for (const fault of ["crashAt", "failAt"])
    for (let step = 0, isDone = false; !isDone; step++) {
      const disk = new CrashDisk(chance(step));
      const { hosts, groups } = await filled(disk);
      disk.faults = { [fault]: disk.operations + step };
      isDone = (await hosts.outcome(groups.destroy("g"))).is === "done";
      await close(groups).catch(() => {});
      const again = await restart(hosts, groups, disk.restart());
      const isGone = !again.stored.includes("g");
      const machine = Object.assign(new Text(), isGone && { version: 0 });
      t.deepEqual(
        [await textOf(again, "g", { machine }), await textOf(again, "h")],
        [isGone ? "" : "Xyz", "Xyz"],
      );
      t.true(isGone || !isDone);
      seen.add(`${isDone} ${isGone}`);
    }
  t.deepEqual([...seen].sort(), ["false false", "false true", "true true"]);
});

test("groups that cannot complete a deletion at their start leave nothing open", async (t) => {
  const disk = new CrashDisk(chance(1));
  const { hosts, clock, groups } = await filled(disk);
  disk.faults = { failing: "removal of raft-groups/raft" };
  await t.throwsAsync(groups.destroy("g"));
  await close(groups);
  const host = hosts.host("a", disk, 2);
  let sources = 0;
  host.measure = () => {
    sources++;
    return () => sources--;
  };
  disk.faults = { failing: "list of raft-groups/raft/g" };
  await t.throwsAsync(groupsOn(host), { name: "DiskError" });
  await clock.pass(0);
  t.deepEqual([hosts.channels.size, sources, getEventListeners(host.failed, "abort").length], [0, 0, 0]);
});

test("discarding the groups removes their journal and their snapshots", async (t) => {
  const { hosts, groups } = await filled();
  await close(groups);
  await discardGroups(groups.host.disk, protocol);
  const again = await restart(hosts, groups);
  t.deepEqual([again.stored, await textOf(again, "g"), await textOf(again, "h")], [[], "", ""]);
});

test("a damaged shared journal is repaired, unless a group that is closed needs the damaged record", async (t) => {
  for (const owner of ["open", "closed"]) {
    const { hosts, clock, groups } = await scene();
    const { host } = groups;
    for (const group of ["open", "other", "closed"])
      await (await groups.open(group, {})).propose(group === owner ? "needle" : group);
    await groups.close("closed");
    await spoil(host.disk, "raft-groups/journal", "needle");
    await hosts.result(host.health.verify());
    await clock.pass(300);
    t.is(host.failed.reason?.name, owner === "open" ? undefined : "JournalCorruptError");
    t.is(host.health.metrics().repairs, owner === "open" ? 1 : 0);
    await close(groups);
    if (owner === "closed") continue;
    const again = await restart(hosts, groups);
    for (const group of again.stored) t.is(await textOf(again, group), group === owner ? "needle" : group);
    t.is(again.stored.length, 3);
  }
});

test("groups that close during the repair of their journal do not fail the host", async (t) => {
  const { hosts, clock, groups } = await scene();
  const { host } = groups;
  const machine = Object.assign(new StoredText(clock), { close: () => clock.sleep(10) });
  void (await groups.open("g", { voters: ["a", "b"], machine })).propose("needle").catch(() => {});
  await clock.pass(20);
  await spoil(host.disk, "raft-groups/journal", "needle");
  await hosts.result(host.health.verify());
  await clock.pass(60);
  await hosts.result(close(groups));
  t.deepEqual(
    [host.failed.reason, host.health.metrics().damageFound, host.health.metrics().repairs],
    [undefined, 1, 0],
  );
});

test("a group does not start empty if its data is in another kind of journal", async (t) => {
  const { hosts, groups } = await filled();
  await groups.destroy("h");
  await close(groups);
  const { host } = groups;
  const alone = (group, name = "raft") =>
    openMember(host, { group, voters: ["a"], stateMachine: new Text(), protocol: { name } });
  await t.throwsAsync(alone("g"), { message: /shared journal of createRaftGroups/ });
  await t.throwsAsync(alone("g", "zab"), { message: /shared journal of createRaftGroups/ });
  await (await alone("h", "zab")).close();
  await t.throwsAsync(alone("h"), { message: /was written by zab/ });
  const again = await restart(hosts, groups);
  await t.throwsAsync(again.open("h", {}), { message: /was written by zab/ });
});

test("a group's folder is created with its first file, and synced only from then on", async (t) => {
  const real = memoryDisk();
  const synced = [];
  real.syncFolder = async (folder) => synced.push(folder);
  const disk = new GroupDisk(real, "root");
  await disk.createFolder("g");
  await disk.syncFolder("g");
  t.deepEqual([await real.list(""), synced], [[], []]);
  await disk.open("g/file", { create: true });
  await disk.syncFolder("g");
  await disk.createFolder("g");
  await disk.syncFolder("g");
  t.deepEqual(synced, ["root/g", "root/g"]);
});
