// What callers and the protocol get from a whole member, until it stops.
import { bytes, encodeCommand } from "@coterie/state-machine";
import { memoryDisk } from "@coterie/storage";
import { outcomeOf } from "@coterie/test-support";
import test from "ava";
import { DivergedError } from "../../src/errors.ts";
import { EntryKind, protocolErrors, TimeoutError } from "../../src/index.ts";
import { damage, Group, Hosts, openMember, StoredText, Text } from "../support/hand-group.ts";

const endOf = ({ is, error }) => `${is} ${error?.mayCommit}`;

test("members whose proposals have the same ids get their own results", async (t) => {
  const group = await Group.of("abc");
  const calls = group.members.map(({ host, node }) => node.propose(host.id));
  t.like(group.b.node.metrics(), { pending_proposals: 1, pending_bytes: 4 });
  t.deepEqual(await group.result(Promise.all(calls)), ["a", "ab", "abc"]);
  await group.agree("abc");
});

test("the protocol gets its own effects and entries, and can give up a proposal", async (t) => {
  const group = await Group.of("ab");
  const { node } = group.a;
  const index = group.mark();
  await group.write("x");
  group.cut.add("b");
  const calls = ["y", "z"].map((letter) => outcomeOf(node.propose(letter)));
  node.core.extra.push({ type: "own" }, { type: "outcome-unknown", ids: [2 ** 32 + 3] });
  await group.clock.pass(10);
  t.deepEqual([calls[0].is, calls[1].is], ["pending", "OutcomeUnknownError"]);
  t.like(node.seen, { own: [{ type: "own" }], applied: [index] });
  t.like(node.status(), { leader: "a", commitIndex: 2, appliedIndex: 2, lastIndex: 4, snapshotIndex: 0 });
  await group.close();
});

test("a command that the protocol has repeated has an unknown outcome if its session has ended", async (t) => {
  const group = await Group.of("ab");
  const { node } = group.a;
  const calls = [1, 2].map((sequence) =>
    outcomeOf(node.propose("x", { once: { session: 99, sequence, answered: 0 } })),
  );
  node.core.extra.push({ type: "outcome-unknown", ids: [2 ** 32 + 2], areRepeated: true });
  await group.clock.pass(100);
  t.deepEqual([calls[0].is, calls[1].is], ["SessionExpiredError", "OutcomeUnknownError"]);
  await group.close();
});

test("a read waits until its index is applied, and a pause copies the state with its version", async (t) => {
  const group = await Group.of("ab");
  const { node } = group.b;
  const pause = node.pause();
  await group.write("Xy");
  const calls = [node.read(null), node.barrier()].map(outcomeOf);
  const copy = await group.result(pause.copyAt(1));
  await group.clock.pass(10);
  t.like(copy, { index: 1, version: 1 });
  t.regex(Buffer.concat(await Array.fromAsync(copy.chunks)).toString(), /X$/);
  pause[Symbol.dispose]();
  await group.clock.pass(10);
  t.deepEqual([calls[0].value, calls[1].is], ["Xy", "done"]);
  await group.close();
});

test("a command with the numbers of a session takes effect once, and none after the session has closed", async (t) => {
  const group = await Group.of("a");
  const { node } = group.a;
  const session = await node.openSession();
  const once = { session: session.id, sequence: 1, answered: 0 };
  t.deepEqual([await node.propose("x", { once }), await node.propose("x", { once })], ["x", "x"]);
  for (const bad of [{ session: 0 }, { sequence: 0 }, { answered: -1 }, { sequence: 1.5 }])
    await t.throwsAsync(node.propose("y", { once: { ...once, ...bad } }), { name: "OptionError" });
  t.is(node.metrics().sessions, 1);
  await session.close();
  await t.throwsAsync(node.propose("y", { once: { ...once, sequence: 2 } }), { name: "SessionExpiredError" });
  await group.agree("x");
});

test("invalid options of a call are refused, and an aborted call has no effect", async (t) => {
  const group = await Group.of("a");
  const { node } = group.a;
  const timeoutMs = Number.NaN;
  for (const call of [
    node.propose("x", { timeoutMs }),
    node.barrier({ timeoutMs }),
    node.read(null, { consistency: "stale", timeoutMs }),
    node.read(null, { consistency: "eventual" }),
    node.read(null, { maxStalenessMs: 5 }),
    node.read(null, { consistency: "stale", maxStalenessMs: -1 }),
    node.read(null, { consistency: "stale", maxStalenessMs: Number.NaN }),
  ].map((call) => call.catch((error) => error)))
    t.is((await call).name, "OptionError");
  await t.throwsAsync(node.propose("x", { signal: AbortSignal.abort(new RangeError()) }), {
    name: "RangeError",
  });
  await t.throwsAsync(node.propose(undefined), { name: "NoJsonError" });
  group.a.machine.faults.query = damage();
  await t.throwsAsync(node.read(null), { code: "TEST_CORRUPT" }, "only a state on disk is repaired");
  await group.agree("");
});

test("a command of a new version waits for each member with a state, within the caller's timeout", async (t) => {
  const group = await Group.of("abw", { witness: "w" });
  const { a, b, w } = group;
  for (const call of [() => w.node.propose("x"), () => w.node.read(null), async () => w.node.pause()])
    await t.throwsAsync(call, { name: "WitnessError" });
  await group.result(w.node.close());
  b.machine.version = 0;
  t.like(await group.outcome(a.node.propose("X", { timeoutMs: 150 })), { error: { members: ["b"] } });

  const late = outcomeOf(a.node.propose("X", { timeoutMs: 300 }));
  const pause = a.node.pause();
  await group.clock.pass(90);
  b.machine.version = 1;
  await group.clock.pass(211);
  t.is(endOf(late), "TimeoutError true");
  pause[Symbol.dispose]();
  await group.write("");
  t.is(b.node.status().requiredVersion, 1);
  await group.close();
});

test("a new leader's entry makes members ask for versions, so that a member may be down later", async (t) => {
  const group = await Group.of("abc");
  group.mark();
  await group.write("x");
  group.cut.add("c");
  t.is(await group.result(group.a.node.propose("X")), "xX");
  await group.close();
});

for (const role of ["learners", "outgoing"])
  test(`a command of a new version also waits for members among the ${role}`, async (t) => {
    const group = await Group.of("a");
    const { core } = group.a.node;
    const before = core.membersAt();
    core.membersAt = () => ({ configuration: { ...before.configuration, [role]: [{ id: "b" }] } });
    const { error } = await group.outcome(group.a.node.propose("X", { timeoutMs: 10 }));
    t.deepEqual(error.members, ["b"]);
  });

for (const isOnDisk of [false, true]) {
  const where = isOnDisk ? "on disk" : "in memory";
  /** A group in which `c` is cut off and needs a snapshot. */
  const withLaggard = async (letters) => {
    const group = await Group.of("abc", { isOnDisk, snapshotEntries: 3 });
    await group.write(letters[0]);
    group.cut.add("c");
    await group.write(letters.slice(1));
    return group;
  };

  test(`a member with a state ${where} learns the required version from a snapshot, and keeps it`, async (t) => {
    const group = await Group.of("abc", { isOnDisk, snapshotEntries: 6 });
    const { c } = group;
    group.mark();
    await group.write("x");
    group.cut.add("c");
    await group.write("Yzzz");
    group.cut.clear();
    t.is(await group.result(c.node.read(null)), "xYzzz");
    await group.clock.pass(50);
    t.like(c.node.status(), { requiredVersion: 1, snapshotIndex: 6 });
    t.deepEqual([c.node.seen.restored, c.node.metrics().restored_total], [[{ index: 6 }], 1]);
    if (isOnDisk)
      for (const { host } of group.members) t.deepEqual(await host.disk.list("raft/g/snapshots"), []);
    await group.restart(c);
    t.is(c.node.status().requiredVersion, 1);
    await group.agree("xYzzz");
  });

  test(`a member with a state ${where} knows the required version after a restart`, async (t) => {
    const group = await Group.of("a", { isOnDisk });
    await group.write("X");
    await group.restart(group.a);
    await group.clock.pass(60);
    t.is(group.a.node.status().requiredVersion, 1);
  });

  test(`a member with a state ${where} refuses a rollback after a snapshot of a later version`, async (t) => {
    const group = await Group.of("abc", { isOnDisk, snapshotEntries: 4 });
    group.mark();
    await group.write("x");
    group.cut.add("c");
    await group.write("Yz");
    group.cut.clear();
    t.is(await group.result(group.c.node.read(null)), "xYz");
    await group.clock.pass(50);
    group.c.machine.version = 0;
    await t.throwsAsync(group.restart(group.c), { name: "NewerDataError" });
  });

  test(`a member with a state ${where} refuses a snapshot that its version cannot read`, async (t) => {
    const group = await withLaggard("Xyz");
    group.c.machine.version = 0;
    group.cut.clear();
    await group.clock.pass(1_100);
    t.deepEqual([group.c.host.failed.reason?.name, group.c.machine.text], ["NewerDataError", "X"]);
    await group.close();
  });

  test(`a member with a state ${where} stops if restoring throws, and shows nothing of that state`, async (t) => {
    const group = await withLaggard("xyz");
    const { node, machine } = group.c;
    machine.faults.restore = new RangeError("bug");
    group.cut.clear();
    t.is(endOf(await group.outcome(node.read(null))), "StoppedError false");
    t.like(node.failure, { name: "StateMachineError", index: 3 });
    await group.close();
  });

  test(`a state ${where} is not copied while a snapshot replaces it`, async (t) => {
    const group = await withLaggard("xyz");
    const { node, machine } = group.c;
    const { restore } = machine;
    let copy: unknown;
    machine.restore = (...args) => {
      copy = node.pause().copyAt(1);
      return restore.apply(machine, args);
    };
    group.cut.clear();
    t.deepEqual([await group.result(node.read(null)), await copy], ["xyz", null]);
  });

  test(`a disk that cannot read a snapshot for a state ${where} stops the host`, async (t) => {
    const group = await withLaggard("xyz");
    const { node, host } = group.c;
    const [{ install }, { open }, error] = [node.core, host.disk, new RangeError("no disk")];
    node.core.install = (...args) => {
      host.disk.open = (path) => (/snapshot/.test(path) ? Promise.reject(error) : open.call(host.disk, path));
      install.apply(node.core, args);
    };
    group.cut.clear();
    await group.outcome(node.read(null));
    t.is(host.failed.reason, error);
  });

  test(`a member with a state ${where} fetches another snapshot if the first one is damaged`, async (t) => {
    const group = await withLaggard("xyz");
    group.c.machine.faults.restore = damage();
    group.cut.clear();
    t.is(await group.result(group.c.node.read(null)), "xyz");
    t.like(group.c.host.health.metrics(), { damageFound: 1, repairs: 1 });
    await group.agree("xyz");
  });
}

const stops = {
  "its state machine throws": ({ machine, node }) => {
    machine.faults.apply = new RangeError("bug");
    const entry = { index: 1, term: 1, time: 0, kind: EntryKind.COMMAND, data: Buffer.from('\0"x"') };
    node.core.extra.push({ type: "apply", entries: [entry] });
    node.touch();
  },
  "its host fails": ({ host }) => host.fail(new RangeError("bug")),
  "it meets an error of its host": ({ node }) => node.fail(new RangeError("bug")),
  "it is closed": ({ node }) => void node.close(),
};
for (const [how, stop] of Object.entries(stops))
  test(`when ${how}, a member ends all calls, and is silent`, async (t) => {
    const group = await Group.of("ab", { isOnDisk: true });
    const { node, host } = group.b;
    group.cut.add("b");
    const pending = [node.propose("x"), node.openSession(), node.read(null), node.barrier()].map(outcomeOf);
    await group.clock.pass(1);
    stop(group.b);
    await group.clock.pass(1);
    const later = [node.propose("x"), node.read(null, { consistency: "stale" }), node.barrier()].map(
      outcomeOf,
    );
    group.sent.length = 0;
    group.cut.clear();
    await group.clock.pass(100);
    const ends = [true, true, false, false, false, false, false].map((may) => `StoppedError ${may}`);
    t.deepEqual([...pending, ...later].map(endOf), ends);
    if (how !== "it is closed") t.regex(later[0].error.message, /bug/);
    t.throws(() => node.pause(), { name: "StoppedError" });
    t.false(group.sent.some(({ from }) => from === "b"));
    t.deepEqual([node.seen.stopped.length, host.failed.aborted], [1, how.includes("host")]);
    t.is(node.seen.failed.length, how.includes("throws") ? 1 : 0);
    await group.result(node.close(async () => t.fail("a member that has stopped cannot say goodbye")));
    await group.close();
  });

test.serial("if no listener learns that a state machine has thrown, the host fails", async (t) => {
  const group = await Group.of("a");
  const [{ node, machine, host }, { error: print }, printed] = [group.a, console, []];
  console.error = (text) => printed.push(text);
  t.teardown(() => Object.assign(console, { error: print }));
  node.stopListening();
  machine.faults.apply = damage();
  t.is(endOf(await group.outcome(node.propose("x"))), "StoppedError true");
  t.deepEqual([host.failed.reason.name, printed.length], ["StateMachineError", 1]);
});

test("a host's logger hears of a failure that stops only one group", async (t) => {
  const group = await Group.of("a");
  const [{ node, host }, logged] = [group.a, []];
  Object.assign(host, { info() {}, warn: (_, { group, code }) => logged.push([code, group]) });
  node.stopListening();
  node.fail(new DivergedError("g", 1, []));
  t.deepEqual(logged, [["LOG_DIVERGED", "g"]]);
});

test("a member that closes says goodbye once, and waits for its state machine at any moment", async (t) => {
  for (let ms = 0; ms < 10; ms++) {
    const group = await Group.of("a", { isOnDisk: true, snapshotEntries: 1 });
    const { node } = group.a;
    const goodbyes = [];
    const leave = async () => goodbyes.push(group.channels.size);
    void node.propose("X").catch(() => {});
    await group.clock.pass(ms);
    await group.result(Promise.all([node.close(leave), node.close(leave)]));
    t.deepEqual(goodbyes, [2]);
    await group.close();
    await group.restart(group.a);
    await group.agree("X");
  }
});

test("a member that closes ends its pause, and waits until the required version is stored", async (t) => {
  const group = await Group.of("a");
  const { node, host } = group.a;
  host.disk.createFolder = () => group.clock.sleep(100);
  await node.propose("X");
  const copy = outcomeOf(node.pause().copyAt(5));
  await group.result(node.close());
  t.deepEqual([copy.value, (await host.disk.list("raft/g")).includes("needs-version-1")], [null, true]);
});

test("a member that opens on a failed host refuses calls", async (t) => {
  const { a } = await Group.of("a", { prepare: ({ a }) => a.host.fail(new Error("bug")) });
  await t.throwsAsync(a.node.propose("x"), { name: "StoppedError" });
});

test("a member ignores nodes that isMember refuses, and warns once", async (t) => {
  const group = await Group.of("abc", { isMember: (id) => id !== "c" });
  await group.write("x");
  const { a } = group;
  group.channels.get("a raft/g/snapshots").receiver("c", { requested: 1 });
  await group.clock.pass(10);
  t.deepEqual(
    [group.sent.some(({ message }) => message.body?.$case === "chunk"), a.host.said.length],
    [false, 1],
  );
  t.regex(a.host.said[0], /^c sends messages/);
});

for (const when of ["begins", "is read"])
  test(`a member warns if its snapshot throws when it ${when}, and keeps its log`, async (t) => {
    const group = await Group.of("a", { snapshotEntries: 2 });
    const { machine, node, host } = group.a;
    if (when === "begins") machine.snapshot = () => null.bug;
    else machine.faults.snapshot = new RangeError("bug");
    await group.write("xy");
    t.is(node.failure, null);
    t.regex(host.said.join(), /failed to make a snapshot.*bug/);
    t.deepEqual(await host.disk.list("raft/g/snapshots"), []);
    delete machine.snapshot;
    await group.restart(group.a);
    await group.agree("xy");
  });

test("the errors of a protocol have its codes, and remain errors of the log", (t) => {
  const own = protocolErrors("MY");
  const error = new own.TimeoutError("It", 1, null, true);
  t.like(error, { code: "MY_TIMEOUT", name: "TimeoutError", mayCommit: true });
  t.true(error instanceof TimeoutError);
  for (const [refusal, mayCommit] of [
    [new own.NotLeaderError("do it", "a"), false],
    [new own.StaleError(2, 1, "a"), false],
    [new own.OutcomeUnknownError(), true],
  ])
    t.is(refusal.mayCommit, mayCommit);
});

test("a node that has not joined yet keeps the order of calls with different versions", async (t) => {
  const group = await Group.of("ab");
  const { node } = group.b;
  node.core.membersAt = () => ({ configuration: { voters: [], outgoing: [], learners: [] } });
  for (const letter of "AbCd") {
    void node.propose(letter);
    await group.clock.pass(10);
  }
  delete node.core.membersAt;
  await group.clock.pass(200);
  await t.notThrowsAsync(group.agree("AbCd"));
});

for (const [wait, text] of Object.entries({ nothing: "xyz", session: "xyz", version: "XYZ", repair: "xyz" }))
  test(`a caller may reuse the bytes of a command that waits for: ${wait}`, async (t) => {
    const commands = { encode: bytes.encode, decode: (encoded) => String.fromCharCode(...encoded) };
    const prepare = ({ members }) => members.map(({ machine }) => Object.assign(machine, { commands }));
    const group = await Group.of("ab", { isOnDisk: true, sessions: { answersMax: 2 }, prepare });
    const { node, machine } = group.b;
    const log = wait === "session" ? await group.result(node.openSession()) : node;
    if (wait === "repair") machine.damaged(damage());
    const buffer = Buffer.alloc(1);
    const calls = [...text].map((letter) => log.propose(buffer.fill(letter)));
    buffer.fill("?");
    t.is((await group.result(Promise.all(calls))).at(-1), text);
  });

test("new session limits apply from the next session on, and never to the entries before it", async (t) => {
  for (const isOnDisk of [false, true]) {
    const group = await Group.of("ab", { isOnDisk, sessions: { sessionsMax: 1 } });
    const open = (member) => group.result(member.node.openSession());
    const ends = async (...sessions) => {
      const outcomes = [];
      for (const { id } of sessions) {
        const once = { session: id, sequence: 1, answered: 0 };
        outcomes.push((await group.outcome(group.a.node.propose("x", { once }))).is);
      }
      return outcomes.join();
    };
    const [first, second] = [await open(group.a), await open(group.a)];
    t.is(await ends(first, second), "SessionExpiredError,done");
    await group.restart(group.b, { sessions: { sessionsMax: 2 } });
    t.is(await ends(first, second, await open(group.b)), "SessionExpiredError,done,done");
    await group.agree("xx");
  }
});

test("entries without session limits are replayed with the limits that the folder has stored", async (t) => {
  const group = await Group.of("ab", { sessions: { sessionsMax: 1 } });
  const once = { kind: "once", session: 1, sequence: 1, answered: 0, command: Buffer.from('"x"') };
  const pause = group.b.node.pause();
  for (const command of [{ kind: "open" }, { kind: "open" }, once])
    group.a.node.core.propose(encodeCommand(command), group.clock.now());
  await group.write("y");
  for (let i = 0; i < 2; i++) {
    await group.restart(group.b, { sessions: { sessionsMax: 2 } });
    t.is(await group.result(group.b.node.read(null)), "y");
  }
  pause[Symbol.dispose]();
  await group.close();
});

test("after a change of the limits, a new member with a state on disk replays no entries without limits", async (t) => {
  const group = await Group.of("ab", { isOnDisk: true, sessions: { sessionsMax: 1 }, trailingEntries: 100 });
  const once = { kind: "once", session: 1, sequence: 1, answered: 0, command: Buffer.from('"x"') };
  for (const command of [{ kind: "open" }, { kind: "open" }, once])
    group.a.node.core.propose(encodeCommand(command), group.clock.now());
  await group.write("y");
  group.options.sessions = { sessionsMax: 2 };
  await group.result(group.b.node.close());
  await group.restart(group.a);
  // A new leader of Raft, Paxos or Zab keeps its whole log for a member that has not answered yet.
  group.a.node.core.compact = () => {};
  await group.clock.pass(60);
  Object.assign(group.b, { host: group.host("b", memoryDisk(), 2), machine: new StoredText(group.clock) });
  await group.open(group.b);
  await group.write("z");
  t.is(await group.result(group.b.node.read(null)), "yz");
  await group.agree("yz");
});

test("a group that begins again on the same host issues other session ids", async (t) => {
  const hosts = new Hosts();
  const [host, ids] = [hosts.host("a"), new Set()];
  for (let i = 0; i < 3; i++) {
    const options = { group: "g", voters: ["a"], stateMachine: new Text() };
    const node = await hosts.result(openMember({ ...host, disk: memoryDisk() }, options));
    ids.add((await hosts.result(node.openSession())).id);
    await hosts.result(node.close());
  }
  t.is(ids.size, 3);
});
