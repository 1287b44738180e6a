// Members with new and restored folders, on cores without a host.
import test from "ava";
import { commands } from "../support/cores.ts";
import { RunningCores, voters } from "../support/running-cores.ts";

const abc = ["a", "b", "c"];
const group = (ids = abc) => new RunningCores(ids, { marksFolder: true }).start();
const restoring = (cores) => [...cores.members.keys()].filter((id) => cores.get(id).is.isRestoring);
const logs = (cores) => [...cores.members.values()].map((member) => commands(member).join());
const unsureReports = (cores) => cores.sent.filter(({ message }) => message.body.value.unsure).length;

test("members whose greetings cross repeat them once, and do not greet after a restart", (t) => {
  const cores = group().put("b", "1").run(2_000);
  t.is(cores.count("greeting"), 12);
  cores.restart("b");
  cores.run(2_000);
  t.is(cores.count("greeting"), 12);
  t.deepEqual(logs(cores), ["1", "1", "1"]);
});

test("new members wait three election timeouts for a missing voter, and greet it when it comes", (t) => {
  const cores = new RunningCores(abc, { marksFolder: true });
  cores.down.add("c");
  t.is(cores.run(2_950).leader, undefined);
  t.truthy(cores.run(3_000).leader);
  cores.down.clear();
  cores.run(500).put("c", "1");
  cores.down.add(cores.leader.id).add(cores.leader.id === "a" ? "b" : "a");
  cores.replaceDisk("c");
  cores.down.clear();
  t.deepEqual(cores.run(2_000).get("c").is.lostDiskSeenBy, ["a", "b"]);
});

test("a member with a new disk is in no quorum, and is reported once per voter that knows the old disk", (t) => {
  const cores = group().put("c", "1");
  cores.replaceDisk("c");
  t.deepEqual(cores.run(300).effects("c", "stranger"), []);
  cores.run(4_000).put("c", "2");
  t.like(cores.get("c").is, { lostDiskSeenBy: ["a", "b"] });
  t.deepEqual(
    cores.effects("c", "stranger").map(({ to }) => to),
    ["a", "b"],
  );
  t.deepEqual(commands(cores.get("a")), ["1", "2"], "its commands are numbered from the start again");
  t.is(cores.leader.core.lag("c"), Number.POSITIVE_INFINITY);
  cores.down.add("b");
  cores.put("a", "3").run(5_000);
  t.deepEqual(commands(cores.get("a")), ["1", "2"]);
});

test("one voter that knows the old disk keeps a member out, although a majority does not know it", (t) => {
  const cores = new RunningCores(abc, { marksFolder: true });
  cores.down.add("b");
  cores.run(6_000).put("a", "1");
  cores.replaceDisk("c");
  cores.down.clear();
  t.deepEqual(cores.run(5_000).get("c").is.lostDiskSeenBy, ["a"]);
});

test("a member with a new disk counts again once it was removed and added", (t) => {
  const cores = group();
  cores.replaceDisk("c");
  for (const ids of [["a", "b"], abc]) {
    cores.run(1_000).leader.core.changeMembers({ voters: voters(...ids), learners: [] }, cores.now);
  }
  t.deepEqual(cores.run(2_000).get("c").is.lostDiskSeenBy, []);
  cores.down.add("b");
  t.deepEqual(commands(cores.put("a", "1").get("a")), ["1"]);
});

test("a new disk does not count just because its greetings are lost, or the voters were down", (t) => {
  const cores = group().put("a", "1");
  cores.down = new Set(["a", "b"]);
  cores.replaceDisk("c");
  cores.run(4_000).down.clear();
  cores.filter = (envelope) => (envelope.from === "c" ? undefined : envelope);
  t.true(cores.run(8_000).get("c").is.isUnconfirmed);
  cores.filter = (envelope) => envelope;
  t.deepEqual(cores.run(1_000).get("c").is.lostDiskSeenBy, ["a", "b"]);
});

test("a late message from a lost disk does not make the new disk count", (t) => {
  const cores = group().put("a", "1");
  const late = cores.sent.findLast(({ from }) => from === "c");
  cores.replaceDisk("c");
  cores.run(300).down.add("b");
  cores.put("a", "2").receive(late);
  t.deepEqual(commands(cores.run(200).get("a")), ["1"]);
});

test("a leader that never answers greetings does not confirm a new disk", (t) => {
  const cores = group();
  cores.filter = (envelope) => {
    delete envelope.message.body.value.commitTerm;
    return envelope.message.body.$case === "greeting" ? undefined : envelope;
  };
  cores.replaceDisk("c");
  t.is(cores.run(4_500).leader.core.lag("c"), Number.POSITIVE_INFINITY);
});

test("a restored member counts again only after the others have committed an entry without it", (t) => {
  const cores = group().put("a", "1");
  const backup = cores.backup("c");
  cores.put("c", "2");
  cores.down.add("b");
  cores.restore("c", backup);
  cores.put("a", "3").run(300);
  t.deepEqual([restoring(cores), commands(cores.get("a"))], [["c"], ["1", "2"]]);
  cores.down.clear();
  t.deepEqual(restoring(cores.run(1_000)), []);
  cores.restart("c");
  t.deepEqual(restoring(cores), [], "the confirmation is stored");
  cores.down.add("b");
  cores.run(200).put("c", "4");
  t.deepEqual(logs(cores), ["1,2,3,4", "1,2,3", "1,2,3,4"]);
  cores.restore("c", backup);
  t.deepEqual(restoring(cores.run(500)), ["c"], "the same backup needs a new confirmation");
});

test("a restored member elects no leader that lacks what it had acknowledged, and names the silent member once", (t) => {
  const cores = group();
  const backup = cores.backup("c");
  cores.down = new Set(["b"]);
  cores.put("a", "acknowledged");
  cores.down = new Set(["a"]);
  cores.restore("c", backup);
  t.deepEqual(cores.run(4_500).effects("c", "stranger"), []);
  cores.run(3_000);
  t.not(cores.get("b").is.role, "leader");
  t.deepEqual(cores.effects("c", "stranger"), [
    { type: "stranger", reason: "unconfirmed", to: "c", waits: { silent: ["a"], unsure: [] } },
  ]);
  cores.down.clear();
  t.deepEqual(logs(cores.run(4_000)), Array(3).fill("acknowledged"));
  t.deepEqual(restoring(cores), []);
});

test("of two members, either can be restored, and nothing is lost", (t) => {
  for (const id of ["a", "b"]) {
    const cores = group(["a", "b"]);
    const backup = cores.backup(id);
    cores.put("a", "1", "2");
    const { term } = cores.leader.is;
    cores.restore(id, backup);
    cores.run(5_000).put(id, "3");
    t.deepEqual([restoring(cores), logs(cores)], [[], ["1,2,3", "1,2,3"]]);
    t.true(cores.leader.is.term > term, "it leaves the term in which it may have voted");
    t.is(unsureReports(cores), 0);
  }
});

test("two restored members of three wait, because they may have been the only ones with an entry", (t) => {
  const cores = group();
  const backups = { a: cores.backup("a"), b: cores.backup("b") };
  for (const id of ["a", "b"]) cores.restore(id, backups[id]);
  cores.run(7_000);
  t.deepEqual([cores.leader, restoring(cores)], [undefined, ["a", "b"]]);
  t.deepEqual(cores.effects("a", "stranger")[0].waits, { silent: [], unsure: ["b"] });
});

test("if all members are restored, the furthest log wins, whichever member has it", (t) => {
  for (const order of [abc, ["c", "a", "b"], ["b", "c", "a"]]) {
    const cores = group();
    const backups = order.map((id, i) => cores.put("a", `${i}`).backup(id));
    cores.put("a", "lost");
    for (const [i, id] of order.entries()) cores.restore(id, backups[i]);
    cores.down.add(order[2]);
    t.deepEqual(restoring(cores.run(2_000)), abc);
    cores.down.clear();
    cores.run(5_000);
    t.deepEqual([restoring(cores), logs(cores), cores.leader.id], [[], Array(3).fill("0,1,2"), order[2]]);
    // The leader has heard from all voters, so its later reports are reliable.
    cores.restore(order[0], cores.backup(order[0]));
    cores.sent = [];
    cores.down.add(order[1]);
    t.is(unsureReports(cores.run(300)), 0);
  }
});

test("a restored member waits for a voter that was added after its backup", (t) => {
  const cores = group(["a", "b"]);
  const backup = cores.backup("b");
  cores.join("c");
  cores.leader.core.changeMembers({ voters: voters(...abc), learners: [] }, cores.now);
  cores.run(1_000);
  cores.down.add("c");
  cores.restart("a");
  cores.restore("b", backup);
  t.is(cores.run(6_000).leader, undefined);
  t.deepEqual(cores.effects("b", "stranger")[0].waits.silent, ["c"]);
});

test("the only member is confirmed at once, and so is a folder without data", (t) => {
  const alone = group(["a"]).put("a", "1");
  alone.restore("a", alone.backup("a"));
  t.deepEqual(logs(alone.run(2_500).put("a", "2")), ["1,2"]);
  const empty = new RunningCores(abc, { marksFolder: true });
  empty.restore("c", []);
  t.deepEqual(restoring(empty), []);
});

test("answers without a report do not confirm a restored member", (t) => {
  const cores = group();
  cores.filter = ({ message, ...envelope }) => {
    const { $case, value } = message.body;
    const body = { $case, value: $case === "greeting" ? { mark: value.mark } : value };
    return { ...envelope, message: { ...message, body } };
  };
  cores.restore("c", cores.backup("c"));
  t.deepEqual(restoring(cores.run(2_200)), ["c"]);
});

test("a late acknowledgement from before the restore commits nothing", (t) => {
  const cores = group();
  const backup = cores.backup("c");
  const late = [];
  cores.down.add("b");
  cores.filter = (envelope) => (envelope.from === "c" ? void late.push(envelope) : envelope);
  cores.put("a", "1");
  cores.restore("c", backup);
  cores.filter = (envelope) => (envelope.to === "c" ? undefined : envelope);
  cores.run(100);
  for (const envelope of late) cores.receive(envelope);
  t.true(late.length > 0);
  t.deepEqual(commands(cores.get("a")), []);
  cores.filter = (envelope) => envelope;
  cores.down.clear();
  t.deepEqual([logs(cores.run(1_000)), restoring(cores)], [["1", "1", "1"], []]);
});

test("a member keeps the marks of the remaining voters when another one is removed", (t) => {
  const cores = group(["a", "b", "c", "d"]);
  cores.leader.core.changeMembers({ voters: voters(...abc), learners: [] }, cores.now);
  cores.run(200).restart("b");
  cores.replaceDisk("c");
  t.deepEqual(cores.run(1_500).get("c").is.lostDiskSeenBy.slice(0, 2), ["a", "b"]);
});

test("a silent voter is greeted every other heartbeat, and answers for an earlier folder count for nothing", (t) => {
  const answers = group().sent.filter(
    ({ to, message }) => to === "c" && message.body.$case === "greetingAnswer",
  );
  const cores = new RunningCores(abc, { marksFolder: true });
  cores.down = new Set(["a", "b"]);
  cores.replaceDisk("c");
  cores.drop();
  for (const answer of answers) cores.receive(answer);
  t.deepEqual([cores.run(4_000).count("greeting"), cores.count("voteRequest")], [40, 0]);
});

test("a restored member stays out until it has the leader's new entry itself", (t) => {
  const cores = group();
  cores.restore("c", cores.backup("c"));
  cores.filter = (e) => (e.to === "c" && e.message.body.$case === "appendRequest" ? undefined : e);
  t.deepEqual([restoring(cores.run(1_000)), cores.leader.is.commitIndex], [["c"], 2]);
  cores.filter = (e) => e;
  t.deepEqual(restoring(cores.run(500)), []);
});

test("a member that compared restored logs still reports itself as unsure after a restart, and no other does", (t) => {
  for (const isCompared of [true, false]) {
    const cores = group();
    if (isCompared) for (const id of abc) cores.restore(id, cores.backup(id));
    cores.filter = (e) => (e.from === "c" && !e.message.newborn ? undefined : e);
    cores.run(300).restart("b");
    cores.restore("a", cores.backup("a"));
    cores.down.add("c");
    cores.sent = [];
    t.is(unsureReports(cores.run(100)) > 0, isCompared);
  }
});
