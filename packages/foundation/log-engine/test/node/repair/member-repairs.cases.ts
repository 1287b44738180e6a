// A whole member finds damage or a divergence, and repairs itself while callers use it.

import { textHash } from "@coterie/state-machine/internal";
import { outcomeOf } from "@coterie/test-support";
import test from "ava";
import { damage, Group, spoil } from "../../support/hand-group.ts";

/** Each function lets member `b` find damage in its state. */
const finders = {
  apply: (group) => group.write("x"),
  store: (group) => group.write("x"),
  query: ({ b }) => void b.node.read(null, { consistency: "stale" }),
  verify: ({ b }) => void b.host.health.verify(),
  snapshot: async ({ b }) => {
    using pause = b.node.pause();
    const { chunks } = await pause.copyAt(b.node.status().appliedIndex);
    await Array.fromAsync(chunks).catch(() => {});
  },
  itself: ({ b }) => b.machine.damaged(damage()),
};

for (const [method, find] of Object.entries(finders))
  for (const source of ["its log", "another member's snapshot"])
    test(`a state that finds damage in ${method} is rebuilt from ${source}`, async (t) => {
      const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: source === "its log" ? 99 : 3 });
      const { node, machine, host } = group.b;
      const marks = [group.mark()];
      await group.write("Uvw");
      machine.faults[method] = damage();
      machine.text = "(wrong)";
      await find(group);
      await group.clock.pass(0);
      const calls = [node.propose("y"), node.read(null, { consistency: "stale" }), node.read(null)];
      marks.push(group.mark());
      const [written, ...read] = await group.result(Promise.all(calls));
      t.regex(written, /^Uvwx?y$/);
      for (const text of read) t.regex(text, /^Uvw/);
      await group.write("z");
      t.regex(host.said.at(-1), new RegExp(`from ${source}`));
      t.notRegex(host.said.join(), /has stopped/);
      t.deepEqual([node.seen.applied, node.seen.restored.length], [marks, 1]);
      t.like(node.metrics(), { restored_total: 1, pending_proposals: 0 });
      await group.agree(`${written}z`);
    });

test("a sync that finds damage begins a repair, and any other error of a sync stops the host", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: 2 });
  group.b.machine.faults.sync = damage();
  await group.write("vwxyz");
  t.like(group.b.host.health.metrics(), { repairs: 1 });
  t.true(group.b.node.status().snapshotIndex >= 4);
  group.c.machine.faults.sync = new RangeError("bug");
  await group.write("xy");
  t.is(group.c.host.failed.reason.message, "bug");
  await group.close();
});

/** A group whose member `b` is being repaired, and reaches no other member. */
async function stuck(options) {
  const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: 2, ...options });
  await group.write("xy");
  group.cut.add("b");
  group.b.machine.damaged(damage());
  return group;
}

test("calls wait for a repair within their timeout, and end when the member stops", async (t) => {
  const group = await stuck();
  const { node, host } = group.b;
  const callsWith = (wait) => [node.propose("z", wait), node.read(null, wait)].map(outcomeOf);
  const [hasty, patient, invalid] = [{ timeoutMs: 100 }, {}, { timeoutMs: Number.NaN }].map(callsWith);
  await group.clock.pass(100);
  for (const { error } of hasty) t.regex(error.message, /still repairing its state. The file is damaged/);
  t.deepEqual([node.status().isRepairing, node.seen.handOvers, host.health.problems.length], [true, 1, 1]);
  await group.close();
  t.deepEqual(
    [...hasty, ...patient, ...invalid].map(({ is, error }) => `${is} ${error.mayCommit === true}`),
    ["TimeoutError", "StoppedError", "OptionError"].flatMap((name) => [`${name} false`, `${name} false`]),
  );
  t.deepEqual(host.health.problems, []);
});

test("the time that a call has waited for a repair counts for its timeout", async (t) => {
  const group = await stuck();
  const { node } = group.b;
  const calls = [node.propose("z", { timeoutMs: 400 }), node.read(null, { timeoutMs: 400 })].map(outcomeOf);
  node.core.receive = () => {};
  await group.clock.pass(100);
  group.cut.clear();
  await group.clock.pass(299);
  t.deepEqual([node.status().isRepairing, calls[0].is, calls[1].is], [undefined, "pending", "pending"]);
  await group.clock.pass(2);
  t.deepEqual([calls[0].is, calls[1].is], ["TimeoutError", "TimeoutError"]);
});

test("a member whose log is replaced during a repair continues from that snapshot", async (t) => {
  const group = await stuck();
  await group.write("zzzz");
  group.cut.clear();
  await group.write("w");
  await group.agree("xyzzzzw");
  t.is(group.b.machine.text, "xyzzzzw");
});

test("the caller of a command that a snapshot has skipped learns that its outcome is unknown", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: 2 });
  await group.write("xy");
  group.b.machine.faults.apply = damage();
  t.is((await group.outcome(group.b.node.propose("z"))).is, "OutcomeUnknownError");
  await group.agree("xyz");
});

test("a repair ends a pause, and a read that has found its index waits for the new state", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true });
  const { node, machine } = group.b;
  const pause = node.pause();
  await group.write("xy");
  const read = node.read(null);
  await group.clock.pass(10);
  machine.damaged(damage());
  t.is(await group.result(read), "xy");
  t.is(await group.result(pause.copyAt(2)), null);
  await group.write("z");
  await group.agree("xyz");
});

test("entries that commit during a rebuild are applied after it, and a pause copies only the new state", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true, digestEntries: 1 });
  const { node, machine } = group.b;
  await group.write("x");
  const { clear } = machine;
  machine.clear = () => group.clock.sleep(100).then(() => clear.call(machine));
  machine.text = "(wrong)";
  machine.damaged(damage());
  group.sent.length = 0;
  const copy = outcomeOf(node.pause().copyAt(1));
  await group.write("y");
  t.is(copy.is, "pending");
  t.is(await group.result(node.read(null)), "xy");
  const digests = group.sent.filter(({ from, message }) => from === "b" && message.body?.$case === "machine");
  t.deepEqual(
    [...new Set(digests.map(({ message }) => message.body.value.digest.digest.parts[0].hashes[0]))],
    [textHash("xy")],
  );
  t.not(copy.is, "pending");
});

test("the copy that has repaired a state on disk is deleted, without a further entry", async (t) => {
  const group = await stuck();
  group.cut.clear();
  await group.result(group.b.node.read(null));
  await group.clock.pass(20);
  for (const { host } of group.members) t.deepEqual(await host.disk.list("raft/g/snapshots"), []);
});

test("only a trusted member that has applied the entry sends a snapshot, and only to a member", async (t) => {
  for (const [trustsMembers, from, requested, isSent] of [
    [true, "b", 2, true],
    [true, "b", 3, false],
    [true, "stranger", 2, false],
    [false, "b", 2, false],
  ]) {
    const group = await Group.of("ab", { protocol: { trustsMembers } });
    await group.write("xy");
    group.channels.get("a raft/g/snapshots").receiver(from, { requested });
    await group.clock.pass(10);
    t.is(
      group.sent.some(({ message }) => message.body?.$case === "chunk"),
      isSent,
    );
  }
});

test("a member that finds damage stops sending its state", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: 2 });
  await group.write("xy");
  group.cut.add("b");
  const request = () => group.channels.get("b raft/g/snapshots").receiver("c", { requested: 1 });
  const chunks = () => group.sent.splice(0).filter(({ message }) => message.body?.$case === "chunk").length;
  request();
  await group.clock.pass(10);
  t.true(chunks() > 0);
  group.b.machine.damaged(damage());
  await group.clock.pass(1_100);
  request();
  await group.clock.pass(10);
  t.is(chunks(), 0);
  await group.close();
});

test("a member that differs from the majority takes its state three times, and then refuses calls for the rest of the hour", async (t) => {
  const group = await Group.of("abc", { digestEntries: 2 });
  const { node, machine, host } = group.c;
  for (let times = 1; times <= 3; times++) {
    machine.text += "(wrong)";
    await group.write("xy");
    t.is(await group.result(node.read(null)), "xy".repeat(times));
    // Late reports are not compared with the state that was replaced.
    for (const { from, to, message } of group.sent.splice(0))
      if (to === "c" && message.body?.$case === "machine")
        group.channels.get("c raft/g/snapshots").receiver(from, message);
    t.deepEqual([node.seen.restored.length, node.status().isRepairing], [times, undefined]);
  }
  t.deepEqual(group.a.node.seen.diverged[0], { index: 1, members: ["c"] });
  machine.text += "(wrong)";
  await group.write("xy");
  await t.throwsAsync(node.read(null, { consistency: "stale" }), { name: "DivergedError" });
  t.deepEqual([node.failure, host.failed.aborted, group.a.node.seen.restored], [null, false, []]);
  group.clock.time += 3_600_000;
  await group.clock.pass(5_000);
  t.is(await group.result(node.read(null)), "xy".repeat(4));
  await group.close();
});

test("a member that trusts no other stops if it has diverged, or if its log cannot replace a damaged state", async (t) => {
  const options = {
    isOnDisk: true,
    digestEntries: 2,
    snapshotEntries: 2,
    protocol: { trustsMembers: false },
  };
  const group = await Group.of("abc", options);
  group.c.machine.text = "(wrong)";
  await group.write("xy");
  group.b.machine.damaged(damage());
  await group.clock.pass(10);
  t.deepEqual(
    [group.c.node.failure?.name, group.b.node.failure?.name],
    ["DivergedError", "StateCorruptError"],
  );
  await group.close();
});

test("in a group from before 2.0 whose states have never agreed, each member warns once and keeps its state", async (t) => {
  const group = await Group.of("ab", { digestEntries: 1, prepare: ({ a }) => delete a.host.health });
  group.b.machine.text = "(other)";
  await group.write("xyz");
  for (const { host, node } of group.members) {
    t.regex(host.said.join("\n"), /^.*have diverged.*Both keep running.*$/);
    t.deepEqual([node.seen.restored, node.status().isDiverged], [[], undefined]);
  }
});

test("once the states of such a group have agreed after harmless queries, a difference makes calls fail", async (t) => {
  for (const query of ["none", "harmless", "changing"]) {
    const group = await Group.of("ab", { digestEntries: 1 });
    await group.write("w");
    if (query === "changing")
      for (const { machine } of group.members) machine.query = () => (machine.text += "!");
    if (query !== "none") for (const { node } of group.members) await group.result(node.read(null));
    await group.write("x");
    group.b.machine.text = "(other)";
    await group.write("y");
    t.is(group.a.node.status().isDiverged ?? false, query === "harmless");
    await group.close();
  }
});

test("the check of a state ends when the state is replaced or closed, and reports other errors than damage", async (t) => {
  const group = await Group.of("a", { isOnDisk: true });
  const { machine, host, node } = group.a;
  await group.write("x");
  machine.faults.verify = new RangeError("bug");
  await group.result(host.health.verify());
  t.regex(host.said.join(), /^Stored data could not be verified: bug$/);
  for (const interrupt of [() => machine.damaged(damage()), () => void node.close()]) {
    let steps = 0;
    machine.enter = (method) => method === "verify" && ++steps === 1 && queueMicrotask(interrupt);
    await group.result(host.health.verify());
    await group.clock.pass(10);
    t.is(steps, 1);
  }
});

test("damage that a slow check finds in a state that was replaced meanwhile begins no second repair", async (t) => {
  const verify = async function* () {
    yield await this.clock.sleep(100).then(() => 1);
    throw damage();
  };
  const group = await Group.of("a", { isOnDisk: true });
  const { machine, host } = group.a;
  machine.verify = verify;
  const verified = host.health.verify();
  await group.clock.pass(10);
  machine.damaged(damage());
  await group.result(verified);
  t.like(host.health.metrics(), { damageFound: 1, repairs: 1 });
});

test("the repair of a journal waits neither for later entries nor for those that were truncated", async (t) => {
  for (const isTruncated of [false, true]) {
    // Segments that are so small that entries in two of them can share a place.
    const group = await Group.of("ab", { commandBytesMax: 100, trailingEntries: 100 });
    const { host, node } = group.a;
    await group.write(["needle"]);
    group.cut.add("b");
    await spoil(host.disk, "raft/g/journal", "needle");
    // This core never truncates its log, so the member sees a log that the test shortens.
    const log = { base: { index: 0 }, lastIndex: 2, bytesBetween: () => 0, reachBack: (index) => index };
    if (isTruncated) Object.defineProperty(node.core, "inspection", { value: { log } });
    await group.result(host.health.verify());
    if (isTruncated) log.lastIndex = 1;
    else void node.propose("x").catch(() => {});
    await group.clock.pass(200);
    t.is(host.failed.reason, undefined);
    t.deepEqual([host.health.metrics().repairs, await spoil(host.disk, "raft/g/journal", "oeedle")], [1, 0]);
    group.cut.clear();
    if (!isTruncated) await group.write("y").then(() => group.agree("needlexy"));
  }
});

for (const isOnDisk of [false, true])
  test(`a damaged journal is replaced with the state ${isOnDisk ? "on disk" : "in memory"}`, async (t) => {
    const group = await Group.of("ab", { isOnDisk, trailingEntries: 100 });
    let text = "";
    for (const word of ["needle", "thread"]) {
      await group.write([word, "x"]);
      text += `${word}x`;
      for (const { host } of group.members) {
        t.is(await spoil(host.disk, "raft/g/journal", word), 1);
        await group.result(host.health.verify());
      }
      await group.write("yz");
      await group.clock.pass(200);
      text += "yz";
    }
    t.like(group.b.host.health.metrics(), { damageFound: 2, repairs: 2 });
    await group.agree(text);
  });

test("the repair of a journal waits for entries that are not committed, and a stop ends it without a loss", async (t) => {
  for (const isStopped of [false, true]) {
    const group = await Group.of("ab");
    const { host, node } = group.a;
    await group.write(["needle"]);
    group.cut.add("b");
    void node.propose("pending").catch(() => {});
    await group.clock.pass(1);
    await spoil(host.disk, "raft/g/journal", "needle");
    await group.result(host.health.verify());
    await group.clock.pass(300);
    t.deepEqual([host.health.metrics().repairs, node.status().snapshotIndex], [0, 1]);
    if (isStopped) {
      await group.close();
      t.is(await spoil(host.disk, "raft/g/journal", "pending"), 1);
    } else {
      group.cut.clear();
      await group.clock.pass(300);
      await group.agree("needlepending");
    }
    t.deepEqual([host.health.metrics().repairs, host.failed.aborted], [isStopped ? 0 : 1, false]);
  }
});

test("a follower gets a snapshot instead of damaged entries, if the leader can repair its journal", async (t) => {
  for (const lack of ["nothing", "health", "compactFully"]) {
    const group = await Group.of("abc", { prepare: ({ a }) => delete a.host[lack] });
    const { host, node } = group.a;
    if (lack === "compactFully") node.core.compactFully = undefined;
    group.cut.add("c");
    const words = ["needle", "x".repeat(17_000), "y".repeat(17_000)];
    await group.write(words);
    await spoil(host.disk, "raft/g/journal", "needle");
    group.cut.clear();
    await group.clock.pass(400);
    t.is(host.failed.reason?.name, lack === "nothing" ? undefined : "JournalCorruptError");
    if (lack === "nothing") await group.agree(words.join(""));
  }
});

test("a member that cannot read the entries that it must apply stops its host", async (t) => {
  const group = await Group.of("a");
  const { host, node } = group.a;
  const pause = node.pause();
  for (const word of ["first", "needle", "x".repeat(17_000), "y".repeat(17_000)]) {
    void node.propose(word).catch(() => {});
    await group.clock.pass(1);
  }
  await spoil(host.disk, "raft/g/journal", "needle");
  pause[Symbol.dispose]();
  await group.clock.pass(10);
  t.is(host.failed.reason?.name, "JournalCorruptError");
});

test("a damaged snapshot is written again each time, without a new entry", async (t) => {
  const group = await Group.of("a", { snapshotEntries: 2 });
  const { host } = group.a;
  await group.write(["needle", "x"]);
  for (const repairs of [1, 2]) {
    t.true((await spoil(host.disk, "raft/g/snapshots", "needle")) > 0);
    await group.result(Promise.all([host.health.verify(), host.health.verify()]));
    await group.clock.pass(100);
    t.like(host.health.metrics(), { damageFound: repairs, repairs });
  }
  await group.agree("needlex");
});

test("a leader whose snapshot is damaged sends a new one", async (t) => {
  const group = await Group.of("abc", { snapshotEntries: 2 });
  group.cut.add("c");
  await group.write(["needle", "x"]);
  await spoil(group.a.host.disk, "raft/g/snapshots", "needle");
  // The first transfer has read the file before it was damaged.
  await group.result(group.clock.sleep(12_000));
  group.cut.clear();
  t.is(await group.result(group.c.node.read(null)), "needlex");
  t.like(group.a.host.health.metrics(), { damageFound: 1, repairs: 1 });
  await group.agree("needlex");
});

test("a rebuild that finds damage again asks for a later snapshot, and one that throws stops the member", async (t) => {
  for (const [method, error, failure] of [
    ["restore", damage(), undefined],
    ["apply", damage(), undefined],
    ["restore", new RangeError("bug"), "StateMachineError"],
    ["apply", new RangeError("bug"), "StateMachineError"],
  ]) {
    const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: method === "apply" ? 99 : 2 });
    const { machine, node } = group.b;
    await group.write("xy");
    machine.faults[method] = error;
    machine.damaged(damage());
    await group.write("z");
    await group.outcome(node.read(null));
    t.deepEqual([node.failure?.name, machine.faults], [failure, {}]);
    await (failure ? group.close() : group.agree("xyz"));
  }
});

test("a member whose log is damaged as well takes another member's state", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true });
  const { machine, node, host } = group.b;
  await group.write(["needle"]);
  await spoil(host.disk, "raft/g/journal", "needle");
  machine.damaged(damage());
  t.is(await group.result(node.read(null)), "needle");
  t.regex(host.said.join(), /attempt to repair group g has failed.*from another member's snapshot/);
});

test("a sender that finds damage while it copies its state repairs itself, and the receiver asks the next", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: 2 });
  await group.write("xy");
  group.a.machine.faults.snapshot = damage();
  group.b.machine.damaged(damage());
  await group.agree("xy");
  t.deepEqual(group.a.machine.faults, {});
});
