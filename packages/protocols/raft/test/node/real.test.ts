import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import test from "ava";
import {
  createRaft,
  MembersChangeError,
  NotLeaderError,
  StoppedError,
  TimeoutError,
} from "../../src/index.ts";
import { Counter, Group } from "../support/group.ts";
import { hostOnLoopback } from "../support/loopback.ts";
// In the same process, because it only waits.
import "../election/leaderless.cases.ts";

// Runs on ZeroMQ over loopback, files and the real clock. The simulation tests the protocol itself.

test("three members on real hosts replicate, read, lose their leader, continue, and restart with everything [slow]", async (t) => {
  await using group = await Group.start(3);
  for (let i = 1; i <= 20; i++) await group.get(group.voters[i % 3]!).propose({ add: 1 });
  for (const member of group.members.values()) t.is(await member.read(null), 20);

  const leader = group.get("a").status().leader!;
  await group.stopOne(leader);
  const other = group.voters.find((id) => id !== leader)!;
  t.is(await group.get(other).propose({ add: 1 }), 21);

  await group.startOne(leader);
  t.is(await group.get(leader).read(null), 21);

  for (const id of group.voters) await group.stopOne(id);
  for (const id of group.voters) await group.startOne(id);
  t.is(await group.get("b").read(null), 21);
});

test("a member reports how long its disk writes take", async (t) => {
  await using group = await Group.start(1);
  await group.get("a").propose({ add: 1 });
  const {
    disk_syncs_total: syncs,
    disk_sync_ms_total: ms,
    disk_sync_ms_max: longest,
  } = group.get("a").metrics();
  t.true(syncs! > 0 && ms! > 0 && longest! <= ms!);
  t.true(group.hosts.get("a")!.metrics!().raft_counter_disk_syncs_total! >= syncs!, "its host tells it, too");
});

test("without a majority, a call ends at its deadline with an error that tells whether it may still take effect [slow]", async (t) => {
  await using group = await Group.start(3);
  await group.get("a").propose({ add: 1 });
  await group.stopOne("b");
  await group.stopOne("c");
  const refused = await t.throwsAsync(group.get("a").propose({ add: 1 }, { timeoutMs: 200 }), {
    instanceOf: TimeoutError,
  });
  t.true(refused.mayCommit || refused.leader === null);
  await t.throwsAsync(group.get("a").read(null, { timeoutMs: 50 }), { instanceOf: TimeoutError });
  t.is(await group.get("a").read(null, { consistency: "stale" }), 1);
  const stop = new AbortController();
  const waiting = group.get("a").propose({ add: 1 }, { signal: stop.signal });
  stop.abort(new Error("changed my mind"));
  await t.throwsAsync(waiting, { message: "changed my mind" });
});

test.serial("the leadership is transferred without waiting for an election timeout [slow]", async (t) => {
  await using group = await Group.start(3);
  const session = await group.get("a").openSession();
  t.is(await session.propose({ add: 1 }), 1);
  const leader = group.get("a").status().leader!;
  const other = group.voters.find((id) => id !== leader)!;
  await t.throwsAsync(group.get(other).transferLeadership(undefined, { leaderOnly: true }), {
    instanceOf: NotLeaderError,
  });
  await t.throwsAsync(group.get(other).verifyLeader(), { instanceOf: NotLeaderError });
  await group.get(leader).verifyLeader();
  await group.get(other).barrier();
  t.is(await group.get(other).read(null, { consistency: "stale" }), 1);
  await group.get(leader).transferLeadership(other);
  t.is(group.get(leader).status().leader, other);
  t.is(await group.get(leader).propose({ add: 1 }), 2);

  // The commands of a session take effect once, even across a change of leaders.
  t.is(await session.retry(session.sequence, { add: 1 }), 1, "the same number: the same answer");
  t.is(await session.propose({ add: 5 }), 7);
  await session.close();
});

test("a member is replaced by a new node, which catches up first [slow]", async (t) => {
  await using group = await Group.start(3);
  for (let i = 0; i < 70; i++) await group.get("a").propose({ add: 1 });
  await group.startOne("d", []);
  const leader = group.get("a").status().leader!;
  const leaving = group.voters.find((id) => id !== leader)!;
  await group.get(leader).replace(leaving, "d", group.hosts.get("d")!.transport.address);
  await group.stopOne(leaving);
  t.false(group.get(leader).status().voters.includes(leaving));
  t.is(await group.get("d").read(null), 70);
  t.is(await group.get("d").propose({ add: 1 }), 71);
  const { membersIndex } = group.get(leader).status();
  await t.throwsAsync(group.get(leader).changeMembers({ voters: [leader], expect: membersIndex - 1 }), {
    instanceOf: MembersChangeError,
  });
  await group.stopOne("d");
  await group.startOne("d", []);
  t.is(await group.get("d").read(null), 71, "what it has become a member of is on its disk");
});

test("a member that has moved is found at its new address, also after other members are added and after a restart [slow]", async (t) => {
  await using group = await Group.start(1);
  await group.startOne("d", []);
  await group.get("a").addLearner("d", group.hosts.get("d")!.transport.address);
  const found = async (): Promise<void> => {
    const sum = await group.get("a").propose({ add: 1 });
    await group.get("d").barrier();
    t.is(await group.get("d").read(null, { consistency: "stale" }), sum);
  };
  await group.stopOne("d");
  // Hosts are configured with the new address; it is not in the log.
  group.move("d");
  await group.startOne("d", []);
  await found();
  await group.get("a").addLearner("e", "tcp://127.0.0.1:1");
  await found();
  await group.stopOne("a");
  await group.startOne("a");
  await found();
});

test("a closed member rejects new calls and those that were waiting", async (t) => {
  await using group = await Group.start(1);
  const member = group.get("a");
  await member.propose({ add: 1 });
  await group.stopOne("a");
  await t.throwsAsync(member.propose({ add: 1 }), { instanceOf: StoppedError });
  await t.throwsAsync(member.read(null), { instanceOf: StoppedError });
});

test("a group that has begun keeps its voters, whatever list a later start passes", async (t) => {
  await using group = await Group.start(1);
  await group.get("a").propose({ add: 1 });
  await group.stopOne("a");
  await group.startOne("a", ["a", "x", "y"]);
  t.is(await group.get("a").propose({ add: 2 }), 3);
});

test.serial(
  "addVoter on a follower brings back a voter with a new disk and a new address [slow]",
  async (t) => {
    await using group = await Group.start(3);
    await group.get("a").propose({ add: 1 });
    const [lost, caller] = group.voters.filter((id) => id !== group.get("a").status().leader);
    await group.stopOne(lost);
    // No node knows the new address, and the new node knows no address.
    await using host = await hostOnLoopback(lost, `${group.directory}/new`);
    await using member = await createRaft(host, {
      ...smallJournal,
      group: "counter",
      voters: [],
      stateMachine: new Counter(),
    });
    member.on("lost-disk", () => {});
    await group.get(caller).addVoter(lost, host.transport.address);
    await group.stopOne(member.status().leader);
    t.is(await member.propose({ add: 1 }), 2);
  },
);
