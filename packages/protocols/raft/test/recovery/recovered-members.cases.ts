// What a recovery makes of each kind of configuration, on journals that the test writes.
import { Configuration, EntryKind, JournalRecord } from "@coterie/log-engine";
import { inStoredGroup, SharedJournal } from "@coterie/log-engine/internal";
import { HardState, recoverGroups, recoverQuorum } from "@coterie/replication/internal";
import { isFromBeforeRecovery, withoutRecovery, withRecovery } from "@coterie/replication/test/internals";
import { memoryDisk, openJournal } from "@coterie/storage";
import test from "ava";
import * as errors from "../../src/errors.ts";

const protocol = { name: "raft", errors };
const named = (ids, more = () => {}) => [...ids].map((id) => ({ id, address: `at ${id}`, ...more(id) }));
const members = (voters, outgoing = "", learners = "", more = {}) => ({
  ...{ voters: named(voters), outgoing: named(outgoing), learners: named(learners) },
  ...{ firstMembers: "a, b, c", ...more },
});
const withWitness = (ids) => named(ids, (id) => id === "w" && { witness: true });
const birth = { mark: 5, grown: true };

/** A log that began with a, b and c, and whose only entry, of term 3, has this configuration. */
function recordsOf(group, configuration, term) {
  const data = configuration && Configuration.encode(configuration).finish();
  const entry = { index: 1, term: 3, kind: EntryKind.CONFIGURATION, time: 77, origin: "", id: 0, data };
  return [
    { $case: "bootstrap", value: { group, configuration: members("abc") } },
    { $case: "state", value: HardState.encode({ term, vote: "b", birth }).finish() },
    ...(data ? [{ $case: "entry", value: entry }] : []),
  ].map((record) => JournalRecord.encode({ record }).finish());
}

const where = (group) => ({
  folder: `raft/${group}/journal`,
  identity: `raft/${group}`,
  segmentBytes: 65_536,
  recordBytesMax: 4_096,
  replay() {},
});

async function ownJournal(configuration, term = 3) {
  const disk = memoryDisk();
  await using journal = await openJournal(disk, where("g"));
  await journal.append(recordsOf("g", configuration, term));
  return disk;
}

async function sharedJournal(configurations) {
  const disk = memoryDisk();
  const sizes = { segmentBytes: 65_536, recordBytesMax: 4_096, bytesMax: 2 ** 30 };
  await using shared = await SharedJournal.open(
    { disk, epoch: 1, reach() {}, fail() {} },
    { protocol, ...sizes },
  );
  for (const [group, configuration] of Object.entries(configurations)) {
    await using journal = await shared.opener(group, () => {})(disk, where(group));
    await journal.append(recordsOf(group, configuration, 3));
  }
  return disk;
}

test("a recovery keeps the addresses and the log's time, lists the survivor's mark, and drops the old quorums and the vote", async (t) => {
  const weighted = named("abc", () => ({ set: 0, weight: 1 }));
  for (const before of [
    members("abc", "", "", { commitQuorum: 3 }),
    members("", "", "", { voters: weighted }),
    members("bd", "abe", "", { explicitLeave: true }),
    members("cde", "", "ab"),
  ]) {
    const disk = await ownJournal(before);
    const wanted = { group: "g", id: "a", voters: ["x", "b", "a"], acceptLoss: true };
    const report = await recoverQuorum(protocol, disk, wanted);
    const { term } = report;
    const [voters, learners] = [before.voters, before.learners].map((some) => some.map(({ id }) => id));
    t.like(report, { before: { voters, learners }, last: { index: 1, term: 3 }, committed: 0 });
    const { recovered, members: after } = await inStoredGroup(disk, protocol, "g", openJournal, (all) => all);
    const expected = members("ab", "", "", { firstMembers: `a, b, c; recovered in term ${term}` });
    expected.voters.push({ id: "x", address: "", mark: -1 });
    expected.voters[0].mark = term;
    expected.voters[1].mark = -1;
    t.deepEqual(after, Configuration.decode(Configuration.encode(expected).finish()));
    t.like(recovered.log.last, { index: 2, term, time: 77 });
    t.like(HardState.decode(recovered.state), { term, vote: "", folder: { mark: term, isOriginal: true } });
  }
});

test("a founder that was opened without voters can be recovered", async (t) => {
  const disk = memoryDisk();
  const charter = { charter: { groupId: 7, configuration: members("abc") }, isPromised: true, isOpen: true };
  const records = [
    { $case: "bootstrap", value: { group: "g", configuration: members("") } },
    { $case: "state", value: HardState.encode({ term: 1, vote: "", charter }).finish() },
    {
      $case: "entry",
      value: { index: 1, term: 1, kind: EntryKind.NOOP, time: 1, origin: "", id: 0, data: new Uint8Array() },
    },
  ];
  {
    await using journal = await openJournal(disk, where("g"));
    await journal.append(records.map((record) => JournalRecord.encode({ record }).finish()));
  }
  t.deepEqual((await recoverQuorum(protocol, disk, { group: "g", id: "b" })).before.voters, ["a", "b", "c"]);
});

test("the term of a recovery is far beyond the stored term and the log's, and differs between survivors", async (t) => {
  const ids = ["a", "b", "ab", "ba", "node-10", "node-01"];
  const termOf = async (id, stored, termStep) => {
    const disk = await ownJournal(members(ids), stored);
    return (await recoverQuorum({ ...protocol, termStep }, disk, { group: "g", id })).term;
  };
  const terms = await Promise.all(ids.map((id) => termOf(id, 3)));
  t.true(Math.min(...terms) >= 3 + 2 ** 20);
  const gaps = terms.flatMap((one, at) => terms.slice(at + 1).map((other) => Math.abs(one - other)));
  t.true(Math.min(...gaps) > 1_000, "a survivor's next elections do not reach another's term");
  t.deepEqual(
    [await termOf("a", 1), await termOf("a", 2 ** 33), await termOf("a", 3, 1_000)],
    [terms[0], terms[0] - 3 + 2 ** 33, (terms[0] - 3) * 1_000 + 3],
  );
});

test("a recovery needs a log, and gives no vote to a witness that is being removed", async (t) => {
  const wanted = { group: "g", id: "a", acceptLoss: true };
  await t.throwsAsync(recoverQuorum(protocol, await ownJournal(undefined), wanted), {
    message: /has no data/,
  });
  const disk = await ownJournal(members("abc", "", "", { outgoing: withWitness("abw") }));
  await t.throwsAsync(recoverQuorum(protocol, disk, { ...wanted, voters: ["a", "w"] }), {
    message: /a witness/,
  });
});

test("a group is recovered if its survivors cannot elect or cannot commit, with those that were full voters", async (t) => {
  const heavy = (heaviest) => named("abc", (id) => ({ set: 0, weight: id === heaviest ? 5 : 1 }));
  const cases = {
    majority: [members("abc"), "whole"],
    half: [members("abcd"), "ab"],
    learner: [members("acd", "", "b"), "a"],
    "own-learner": [members("bcd", "", "a"), "ab"],
    "not-needed": [members("bwc", "", "a"), "whole"],
    witness: [members("", "", "", { voters: withWitness("acdew") }), "a"],
    "old-half": [members("abc", "acd"), "ab"],
    "new-half": [members("acd", "abc"), "ab"],
    "large-quorum": [members("abc", "", "", { commitQuorum: 3 }), "ab"],
    "small-quorum": [members("abc", "", "", { commitQuorum: 1 }), "ab"],
    light: [members("", "", "", { voters: heavy("c") }), "ab"],
    removed: [members("cde"), "refused"],
    empty: [members("", "", "", { voters: heavy("a") }), "whole"],
  };
  const entries = Object.entries(cases);
  const disk = await sharedJournal(Object.fromEntries(entries.map(([name, [one]]) => [name, one])));
  const recover = async (more) => {
    const { lost, whole, refused } = await recoverGroups(protocol, disk, {
      id: "a",
      survivors: [..."abw"],
      ...more,
    });
    const outcome = (name) =>
      lost.get(name)?.voters.join("") ?? (whole.includes(name) ? "whole" : refused.has(name) && "refused");
    return entries.map(([name]) => `${name} ${outcome(name)}`);
  };
  const wanted = (isDone) =>
    entries.map(([name, [, is]]) => `${name} ${isDone(name) && is !== "refused" ? "whole" : is}`);
  t.deepEqual(
    await recover(),
    wanted(() => false),
  );
  await recover({ groups: ["half"], acceptLoss: true });
  t.deepEqual(
    await recover({ acceptLoss: true }),
    wanted((name) => name === "half"),
  );
  t.deepEqual(
    await recover(),
    wanted(() => true),
  );
});

test("a recovery of groups fails if the disk does, and names no group as refused for that", async (t) => {
  for (const failing of ["sync", "list"]) {
    const disk = await sharedJournal({ g: members("abc") });
    const [open, list] = [disk.open.bind(disk), disk.list.bind(disk)];
    const fail = () => Promise.reject(new Error("The disk is broken."));
    let isWritten = false;
    disk.list = (folder) => (failing === "list" && folder.endsWith("snapshots") ? fail() : list(folder));
    disk.open = async (...parts) => {
      const file = await open(...parts);
      const [write, sync] = [file.write.bind(file), file.sync.bind(file)];
      file.write = (at, chunks) => {
        isWritten ||= Buffer.concat(chunks).includes("recovered in term");
        return write(at, chunks);
      };
      file.sync = () => (isWritten && failing === "sync" ? fail() : sync());
      return file;
    };
    await t.throwsAsync(recoverGroups(protocol, disk, { id: "a", acceptLoss: true }), {
      message: /is broken/,
    });
  }
});

test("after a recovery, a message is ignored if its sender's log lacks the last recovery", (t) => {
  const [first, once] = ["a, b, c", withRecovery("a, b, c", 900)];
  const twice = withRecovery(once, 2_000);
  t.deepEqual([withoutRecovery(twice), withoutRecovery(withRecovery(undefined, 5))], [first, undefined]);
  for (const [here, from, $case, there, term, wanted] of [
    [first, "x", "heartbeat", undefined, 1, "heard"],
    [twice, "b", "voteRequest", twice, 2_001, "heard"],
    [once, "b", "voteRequest", twice, 2_001, "heard"],
    [twice, "b", "voteRequest", once, 9_000, "ignored"],
    [twice, "x", "voteRequest", first, 9_000, "reported"],
    [twice, "x", "heartbeat", undefined, 1_999, "reported"],
    [twice, "x", "heartbeat", undefined, 2_000, "heard"],
    [twice, "x", "proposeRequest", undefined, 0, "heard"],
    [twice, "b", "appendResponse", undefined, 5, "heard"],
  ]) {
    const effects = [];
    const s = {
      members: { all: ["a", "b"], configuration: { firstMembers: here } },
      ask: (one) => effects.push(one),
    };
    const isIgnored = isFromBeforeRecovery(s, from, {
      term,
      body: { $case, value: { firstMembers: there } },
    });
    t.is(
      ["heard", "ignored", "reported"][Number(isIgnored) + effects.length],
      wanted,
      `${[from, $case, there, term]}`,
    );
  }
});
