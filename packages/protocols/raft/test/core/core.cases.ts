import { seededRandom } from "@coterie/host";
import { type JournalRecord, Recovery } from "@coterie/log-engine";
import { defaultLeaderOptions } from "@coterie/replication/internal";
import test from "ava";
import { RaftCore } from "../../src/core/raft-core.ts";
import { body, Cores, commands, type Envelope, isKind, recordsOf } from "../support/cores.ts";

test("one of three members is elected and commits its no-op", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const leader = cores.elect("a");
  t.is(leader.is.role, "leader");
  t.is(leader.is.term, 1);
  t.is(leader.is.commitIndex, 1);
  for (const id of ["b", "c"]) {
    t.is(cores.get(id).is.leader, "a");
    t.is(cores.get(id).is.commitIndex, 1);
  }
});

test("a single voter leads and commits alone", (t) => {
  const cores = new Cores(["a"]);
  cores.elect("a");
  cores.propose("a", "x");
  t.deepEqual(commands(cores.get("a")), ["x"]);
});

test("all members apply proposals from the leader and a follower in the same order", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("a", "1");
  cores.propose("b", "2");
  cores.propose("c", "3");
  cores.settle();
  for (const member of cores.members.values()) t.deepEqual(commands(member).sort(), ["1", "2", "3"]);
  t.deepEqual(commands(cores.get("b")), commands(cores.get("a")));
});

test("a forwarded proposal that arrives twice is appended once, and a lost one is sent again", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("b", "twice");
  const envelope = cores.network.find(isKind("proposeRequest"))!;
  cores.receive(envelope);
  cores.settle();
  cores.propose("b", "lost");
  t.is(cores.drop(isKind("proposeRequest")), 1);
  cores.settle();
  t.deepEqual(commands(cores.get("a")), ["twice"]);
  cores.timeout("b");
  cores.settle();
  t.deepEqual(commands(cores.get("a")), ["twice", "lost"]);
});

test("no vote is sent before it is durable", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.instantDisk = false;
  const request = { preVote: false, lastLogIndex: 0, lastLogTerm: 0, transfer: false };
  cores.receive({ from: "a", to: "b", message: { term: 1, body: { $case: "voteRequest", value: request } } });
  t.is(cores.network.length, 0);
  cores.write("b");
  t.true(body(cores.network[0]!.message, "voteResponse").granted);
});

test("no append is acknowledged before it is durable", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.instantDisk = false;
  cores.propose("a", "x");
  cores.settle(isKind("appendRequest"));
  t.is(cores.network.filter(isKind("appendResponse")).length, 0);
  t.is(cores.leader!.is.commitIndex, 1);
  cores.write("b");
  cores.settle(isKind("appendResponse"));
  t.is(cores.leader!.is.commitIndex, 1, "one durable copy of three is not a majority");
  cores.write("c");
  cores.settle(isKind("appendResponse"));
  t.is(
    cores.leader!.is.commitIndex,
    2,
    "a leader may commit what two followers hold before its own disk is done",
  );
  t.deepEqual(commands(cores.get("a")), [], "but it applies only what its own disk holds");
  cores.write("a");
  cores.drain("a");
  t.deepEqual(commands(cores.get("a")), ["x"]);
});

test("reads are confirmed by a round of heartbeats, at the leader and at a follower", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (const id of ["a", "b"]) {
    const ticket = cores.get(id).core.read(cores.now);
    cores.drain(id);
    t.false(cores.get(id).own.some((e) => e.type === "read-ready" && e.ticket === ticket));
    cores.settle();
    t.true(cores.get(id).own.some((e) => e.type === "read-ready" && e.ticket === ticket && e.index === 1));
  }
});

test("a deposed leader does not serve reads", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  const cut = (e: { from: string; to: string }) => e.from !== "a" && e.to !== "a";
  cores.now += 3_000;
  cores.timeout("b");
  cores.settle(cut);
  t.is(cores.get("b").is.role, "leader");
  cores.drop();
  const ticket = cores.get("a").core.read(cores.now);
  cores.drain("a");
  cores.settle();
  t.is(cores.get("a").is.role, "follower");
  t.false(cores.get("a").own.some((e) => e.type === "read-ready" && e.ticket === ticket));
  cores.timeout("b");
  cores.settle();
  t.true(
    cores.get("a").own.some((e) => e.type === "read-ready" && e.ticket === ticket),
    "the next leader confirms it",
  );
});

test("a restarted member has everything that it acknowledged", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (let i = 0; i < 10; i++) cores.propose("a", `${i}`);
  cores.settle();
  for (const id of ["a", "b", "c"]) cores.restart(id);
  cores.drop();
  cores.elect("b");
  t.deepEqual(
    commands(cores.get("b")),
    Array.from({ length: 10 }, (_, i) => `${i}`),
  );
  t.deepEqual(commands(cores.get("c")), commands(cores.get("b")));
});

test("a proposal of a failed leader is passed to the next one and takes effect once", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("c", "x");
  cores.deliver(isKind("proposeRequest"));
  cores.drop();
  cores.now += 3_000;
  cores.timeout("b");
  cores.settle();
  t.is(cores.leader!.id, "b");
  for (let i = 0; i < 5; i++) {
    cores.timeout("c");
    cores.timeout("b");
    cores.settle();
  }
  for (const member of cores.members.values()) t.deepEqual(commands(member), ["x"]);
});

test("a follower that lost messages is repaired by the next heartbeat", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("a", "x");
  cores.drop(({ to }) => to === "c");
  cores.settle();
  t.deepEqual(commands(cores.get("c")), []);
  for (let i = 0; i < 2; i++) {
    cores.now += 100;
    cores.timeout("a");
    cores.settle();
  }
  t.deepEqual(commands(cores.get("c")), ["x"]);
});

test("pre-votes of an isolated node do not disturb the others", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (let i = 0; i < 3; i++) {
    cores.now += 90;
    cores.get("a").core.advance(cores.now);
    cores.drain("a");
    cores.settle(({ to, from }) => to !== "c" && from !== "c");
  }
  cores.drop();
  const before = cores.now;
  cores.timeout("c");
  t.is(cores.get("c").is.role, "pre-candidate");
  cores.now = before;
  cores.settle();
  t.is(cores.get("a").is.role, "leader");
  t.is(cores.get("a").is.term, 1);
});

test("a leadership transfer completes within an election timeout without losing proposals", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  t.is(cores.get("a").core.transferLeadership("b", cores.now), "b");
  cores.propose("a", "x");
  cores.settle();
  t.is(cores.leader!.id, "b");
  for (let i = 0; i < 3; i++) {
    cores.timeout("b");
    cores.settle();
  }
  for (const member of cores.members.values()) t.deepEqual(commands(member), ["x"]);
});

test("if the successor does not answer, the leader continues after an election timeout", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.get("a").core.transferLeadership("b", cores.now);
  cores.propose("a", "x");
  cores.drop(isKind("timeoutNow"));
  cores.settle();
  t.deepEqual(commands(cores.get("c")), []);
  for (let i = 0; i < 12; i++) {
    cores.timeout("a");
    cores.drop(isKind("timeoutNow"));
    cores.settle();
  }
  t.is(cores.leader!.id, "a");
  t.deepEqual(commands(cores.get("c")), ["x"]);
});

test("a leader serves lease reads only if a quorum has responded recently", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const { core } = cores.elect("a");
  const from = cores.now;
  t.is(core.leaseIndex(from + 899), 1);
  t.is(core.leaseIndex(from + 900), undefined, "an election timeout, less the drift that clocks may have");
  t.is(cores.get("b").core.leaseIndex(from), undefined);
  cores.now = from + 800;
  core.advance(cores.now);
  cores.drain("a");
  cores.drop();
  t.is(core.leaseIndex(from + 899), 1);
  t.is(core.leaseIndex(from + 900), undefined, "heartbeats without answers do not extend the lease");
});

test("a leader that has asked a successor to campaign has no lease for the rest of the term", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const { core } = cores.elect("a");
  core.transferLeadership("b", cores.now);
  cores.drain("a");
  cores.drop(isKind("timeoutNow"));
  for (let i = 0; i < 12; i++) {
    cores.timeout("a");
    cores.drop(isKind("timeoutNow"));
    cores.settle();
  }
  t.is(cores.leader!.id, "a");
  t.is(core.leaseIndex(cores.now), undefined);
});

test("a restarted member ignores candidates for as long as its former leader may hold a lease", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.restart("b");
  const request = { preVote: true, lastLogIndex: 9, lastLogTerm: 1, transfer: false };
  const ask = () => {
    cores.drop();
    cores.receive({
      from: "c",
      to: "b",
      message: { term: 2, body: { $case: "voteRequest", value: request } },
    });
    return cores.network.length;
  };
  t.is(ask(), 0);
  cores.now += 1_000;
  t.is(ask(), 1);
});

test("many forwarded proposals leave room on the link and arrive in order", (t) => {
  const cores = new Cores(["a", "b", "c"], { inFlightBytesMax: 4_000, messageBytesMax: 500 });
  cores.elect("a");
  const texts = Array.from({ length: 100 }, (_, i) => `${i}`.padStart(200, "."));
  for (const text of texts) cores.get("b").core.propose(new TextEncoder().encode(text), cores.now);
  cores.drain("b");
  const bytes = cores.network
    .filter(isKind("proposeRequest"))
    .flatMap(({ message }) => body(message, "proposeRequest").proposals)
    .reduce((sum, { data }) => sum + data.length, 0);
  t.true(bytes <= 2_500, `${bytes} bytes were sent at once`);
  cores.settle();
  t.deepEqual(commands(cores.get("a")), texts);
  t.deepEqual(commands(cores.get("b")), texts);
});

test("a log that a snapshot replaced during a restart is also replaced in the journal, so a second restart works", (t) => {
  const snapshot = { index: 20, term: 3, time: 0 };
  const voters = ["a", "b", "c"].map((id) => ({ id, address: "" }));
  const configuration = { voters, outgoing: [], learners: [] };
  const entry = (index: number, term: number) => ({
    record: {
      $case: "entry" as const,
      value: { index, term, kind: 0 as const, time: 0, origin: "", id: 0, data: new Uint8Array() },
    },
  });
  const journal: JournalRecord[] = Array.from({ length: 25 }, (_, i) => entry(i + 1, 1));
  const recover = () => {
    const recovery = new Recovery();
    for (const record of journal) recovery.add(record);
    return recovery.finish(snapshot, configuration, 0);
  };
  const options = { ...defaultLeaderOptions, id: "b", epoch: 1 };
  const core = new RaftCore(options, seededRandom("b"), recover(), 0);
  const append = {
    prevLogIndex: 20,
    prevLogTerm: 3,
    entries: [entry(21, 3).record.value],
    leaderCommit: 21,
    round: 1,
  };
  core.receive("a", { term: 3, body: { $case: "appendRequest", value: append } }, 1);
  for (const effect of core.drain())
    if (effect.type === "persist") journal.push(...effect.records.flatMap(recordsOf));
  t.is(recover().log.lastIndex, 21);
  t.is(recover().log.term(21), 3);
});

test("a follower of a live leader also ignores candidates of its own term", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  const vote = (preVote: boolean) => ({
    term: 2,
    body: {
      $case: "voteRequest" as const,
      value: { preVote, lastLogIndex: 9, lastLogTerm: 1, transfer: false },
    },
  });
  const refusal = { $case: "voteResponse" as const, value: { preVote: true, granted: false } };
  cores.receive({ from: "c", to: "b", message: { term: 2, body: refusal } });
  t.is(cores.get("b").is.term, 2);
  cores.drop();
  cores.receive({ from: "c", to: "b", message: vote(false) });
  t.deepEqual(cores.network, []);
  cores.now += 1_000;
  cores.receive({ from: "c", to: "b", message: vote(false) });
  t.is(cores.network.length, 1);
});

test("members that are listed twice are rejected", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const { core } = cores.elect("a");
  const member = (id: string) => ({ id, address: "" });
  t.is(
    core.changeMembers({ voters: [member("a"), member("a")], learners: [] }, cores.now),
    "no-such-configuration",
  );
  t.is(
    core.changeMembers({ voters: [member("a")], learners: [member("a")] }, cores.now),
    "no-such-configuration",
  );
});

test("a leader that was removing itself may still win an election, because it may be the only one that can", (t) => {
  const cores = new Cores(["a", "b"]);
  const { core } = cores.elect("a");
  core.changeMembers({ voters: [{ id: "b", address: "" }], learners: [] }, cores.now);
  cores.drain("a");
  cores.drop();
  cores.restart("a");
  for (let i = 0; i < 20 && cores.leader?.is.members.voters.length !== 1; i++) {
    cores.timeout(i % 2 === 0 ? "a" : "b");
    cores.settle();
  }
  t.is(cores.leader?.id, "b");
  t.deepEqual(cores.leader?.is.members.voters, ["b"]);
});

test("a learner that has never answered has not caught up", (t) => {
  const cores = new Cores(["a"]);
  const { core } = cores.elect("a");
  core.changeMembers({ voters: [{ id: "a", address: "" }], learners: [{ id: "b", address: "" }] }, cores.now);
  cores.drain("a");
  t.is(core.lag("b"), Number.POSITIVE_INFINITY);
  cores.drop();
  cores.join("b");
  cores.timeout("a");
  cores.settle();
  t.is(core.lag("b"), 0);
});

test("a follower that is far behind receives entries that are only on the leader's disk", (t) => {
  const cores = new Cores(["a", "b", "c"], { logCacheBytes: 500, messageBytesMax: 400 });
  const leader = cores.elect("a");
  for (let i = 0; i < 100; i++) cores.propose("a", `${i}`);
  const notC = (e: Envelope) => e.from !== "c" && e.to !== "c";
  cores.settle(notC);
  cores.drop();
  t.true(leader.is.log.residentBytes < 1_000);
  t.is(leader.is.log.base.index, 0, "nothing is compacted");
  leader.fetched = 0;
  cores.now += 100;
  cores.timeout("a");
  cores.settle();
  t.true(leader.fetched > 80, "few of them were in memory");
  t.deepEqual(
    commands(cores.get("c")),
    Array.from({ length: 100 }, (_, i) => `${i}`),
  );
  t.true(leader.is.log.residentFrom > 90, "what was read for a follower does not stay");
});

test("a leader keeps applied entries in memory for its followers, and few if it has none", (t) => {
  const [alone, withFollower] = [["a"], ["a", "b"]].map((ids) => {
    const cores = new Cores(ids);
    const leader = cores.elect("a");
    for (let i = 0; i < 30; i++) cores.propose("a", "x".repeat(100_000));
    cores.settle();
    t.is(commands(leader).length, 30);
    t.is(leader.fetched, 0);
    return leader.is.log.residentBytes;
  });
  t.true(alone! <= 2 ** 20, `${alone}`);
  t.true(withFollower! > 3_000_000, `${withFollower}`);
});

test("the cache counts the objects of applied entries, but no member reads a burst back to apply it", (t) => {
  const cores = new Cores(["a", "b"], { logCacheBytes: 60_000 });
  cores.elect("a");
  for (let i = 0; i < 1_000; i++) cores.propose("a", "x");
  cores.settle();
  for (const member of [cores.get("a"), cores.get("b")]) {
    const { lastIndex, residentFrom } = member.is.log;
    t.is(commands(member).length, 1_000);
    t.is(member.fetched, 0);
    t.true(lastIndex - residentFrom < 200, `${lastIndex - residentFrom} entries are in memory`);
  }
});

test("entries that were read from the disk are not sent if the log has changed there", (t) => {
  const cores = new Cores(["a", "b", "c"], { logCacheBytes: 300 });
  const leader = cores.elect("a");
  for (let i = 0; i < 50; i++) cores.propose("a", `${i}`);
  cores.settle();
  const stale = { type: "fetch", reader: "b", from: 3, to: 5, bytesMax: 1_000 } as const;
  leader.core.fetched(stale, [leader.entry(3)], cores.now);
  cores.drain("a");
  t.is(cores.network.length, 0, "no member asked");
});

test("committed entries are applied in slices, one after the other", (t) => {
  const cores = new Cores(["a"], { messageBytesMax: 500 });
  cores.instantDisk = false;
  const alone = cores.get("a");
  cores.timeout("a");
  cores.write("a");
  cores.drain("a");
  cores.write("a");
  cores.drain("a");
  for (let i = 0; i < 40; i++) alone.core.propose(new TextEncoder().encode(`${i}`), cores.now);
  cores.drain("a");
  alone.own.length = 0;
  cores.write("a");
  cores.drain("a");
  const slices = alone.own.filter((effect) => effect.type === "apply").map(({ entries }) => entries.length);
  t.true(slices.length >= 4, `${slices}`);
  t.true(slices.every((length) => length <= 10));
  t.is(commands(alone).length, 40);
});

test("a leader without room is asked again with one request, not with all of them", (t) => {
  const cores = new Cores(["a", "b", "c"], { uncommittedBytesMax: 60, messageBytesMax: 200 });
  cores.elect("a");
  const wanted = Array.from({ length: 40 }, (_, i) => `${i}`);
  for (const text of wanted) cores.get("b").core.propose(new TextEncoder().encode(text), cores.now);
  cores.drain("b");
  const proposals = isKind("proposeRequest", "proposeResponse");
  cores.settle(proposals);
  const turns: number[] = [];
  for (let i = 0; i < 10; i++) {
    cores.now += 50;
    cores.get("b").core.advance(cores.now);
    cores.drain("b");
    turns.push(cores.network.filter(isKind("proposeRequest")).length);
    cores.settle(proposals);
  }
  t.true(Math.max(...turns) <= 1, `${turns}`);
  t.true(turns.includes(1));
  for (let i = 0; i < 200 && commands(cores.get("b")).length < wanted.length; i++) {
    cores.settle();
    cores.now += 100;
    cores.timeout("a");
    cores.drain("b");
  }
  t.deepEqual(commands(cores.get("b")), wanted);
});

test("proposals whose callers gave up while there was no leader are dropped, and the others keep their order", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const ids = Array.from({ length: 1_000 }, (_, i) =>
    cores.get("a").core.propose(new TextEncoder().encode(`${i}`), cores.now),
  );
  for (const [i, id] of ids.entries()) if (i % 10 > 0) t.false(cores.get("a").core.forgetProposal(id));
  cores.elect("a");
  t.deepEqual(
    commands(cores.get("a")),
    ids.map((_, i) => `${i}`).filter((_, i) => i % 10 === 0),
  );
});

test("entries that a responsive follower lacks are not compacted, up to a limit", (t) => {
  for (const { catchUpBytesMax, scalesCatchUp = false, base } of [
    { catchUpBytesMax: 1_000_000, base: 1 },
    { catchUpBytesMax: 500, base: 31 },
    { catchUpBytesMax: 500, scalesCatchUp: true, base: 21 },
  ]) {
    const cores = new Cores(["a", "b", "c"], { catchUpBytesMax, scalesCatchUp });
    const leader = cores.elect("a");
    for (let i = 0; i < 40; i++) cores.propose("a", "xx");
    cores.settle((e) => e.from !== "c" && e.to !== "c");
    leader.core.compact(41, 1_000);
    t.is(leader.is.log.base.index, base);
    cores.now += 10_000;
    leader.core.advance(cores.now);
    leader.core.compact(35);
    t.is(leader.is.log.base.index, 35, "who does not answer is not waited for");
  }
});

test("the entries after a snapshot are kept while the snapshot is being sent", (t) => {
  const cores = new Cores(["a", "b", "c"], { catchUpBytesMax: 1_000_000 });
  const leader = cores.elect("a");
  const notC = (e: Envelope) => e.from !== "c" && e.to !== "c";
  cores.now += 10_000;
  for (let i = 0; i < 20; i++) cores.propose("a", "xx");
  cores.settle(notC);
  leader.core.compact(15);
  cores.drop();
  t.is(leader.is.log.base.index, 15);
  cores.timeout("a");
  cores.settle();
  t.true(leader.own.some((effect) => effect.type === "transfer" && effect.to === "c"));
  for (let i = 0; i < 20; i++) cores.propose("a", "xx");
  cores.settle();
  leader.core.compact(40);
  t.is(leader.is.log.base.index, 15);
  leader.core.transferred("c", 21, cores.now);
  leader.core.compact(40);
  t.is(leader.is.log.base.index, 21);
});

test("a heartbeat that only carries a new commit index is not answered", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.timeout("a");
  cores.settle();
  cores.propose("a", "x");
  cores.settle(isKind("appendRequest", "appendResponse"));
  t.is(cores.network.filter(isKind("heartbeat")).length, 2);
  cores.settle(isKind("heartbeat"));
  t.deepEqual(commands(cores.get("b")), ["x"]);
  t.is(cores.network.filter(isKind("heartbeatResponse")).length, 0);
  cores.timeout("a");
  cores.settle(isKind("heartbeat"));
  t.is(cores.network.filter(isKind("heartbeatResponse")).length, 2, "the next round is answered");
});
