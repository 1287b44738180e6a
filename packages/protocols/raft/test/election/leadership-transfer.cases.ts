import { voters } from "@coterie/consensus-suites/test/running-cores";
import test from "ava";
import { commands } from "../support/cores.ts";
import { RunningCores } from "../support/running-cores.ts";

const abc = ["a", "b", "c"];
const failures = (cores) => cores.effects("a", "handover-failed").map(({ to, reason }) => `${to} ${reason}`);
const transfer = (cores, to, id = "a") => cores.get(id).core.transferLeadership(to, cores.now);
const without = (kind, id) => (e) =>
  e.message.body.$case === kind && [e.from, e.to].includes(id) ? undefined : e;

test("the successor is the full voter with the longest log, or of equals the last to respond", (t) => {
  for (const [behind, other] of [
    ["b", "c"],
    ["c", "b"],
  ]) {
    const shorter = new RunningCores(abc).start();
    shorter.filter = without("appendRequest", behind);
    shorter.put("a", "1").down.add(other);
    t.is(transfer(shorter.run(200)), other);
    const silent = new RunningCores(abc).start();
    silent.down.add(behind);
    t.is(transfer(silent.run(200)), other);
  }
  const cores = new RunningCores(["a", "w"], { witness: "w" }).start();
  cores.join("l");
  const { configuration } = cores.leader.is.members;
  cores.leader.core.changeMembers({ voters: configuration.voters, learners: voters("l") }, cores.now);
  cores.run(100);
  for (const to of [undefined, "a", "w", "l", "unknown"]) t.is(transfer(cores, to), null);
  t.is(transfer(cores, "a", "l"), null);
});

test("a transfer that fails says why, and the proposals that waited for it are appended", (t) => {
  const causes = {
    unreachable: [350, (cores) => cores.down.add("b")],
    timeout: [1_000, (cores) => (cores.filter = without("timeoutNow", "b"))],
    refused: [
      50,
      (cores) => {
        const body = { $case: "transferRefused", value: {} };
        const refuse = (from) => ({ from, to: "a", message: { term: 1, body } });
        cores.receive(refuse("c"));
        cores.filter = (e) => (e.message.body.$case === "timeoutNow" ? refuse("b") : e);
      },
    ],
  };
  for (const [reason, [ms, cause]] of Object.entries(causes)) {
    const cores = new RunningCores(abc).start();
    t.deepEqual([transfer(cores, "b"), transfer(cores, "b")], ["b", "b"]);
    cause(cores);
    cores.propose("a", "1");
    t.deepEqual([failures(cores.run(ms - 50)), commands(cores.get("a"))], [[], []]);
    t.deepEqual([failures(cores.run(50)), commands(cores.get("a"))], [[`b ${reason}`], ["1"]]);
    t.is(cores.leader.core.leaseIndex(cores.now), undefined, "the request to campaign may still arrive");
    if (reason === "timeout") t.is(cores.count("timeoutNow"), 10);
  }
});

test("a transfer ends if another successor is named, or the successor is removed", (t) => {
  const cores = new RunningCores(abc).start();
  cores.filter = without("timeoutNow", "a");
  transfer(cores, "b");
  transfer(cores, "c");
  cores.leader.core.changeMembers({ voters: voters("a", "b"), learners: voters("c") }, cores.now);
  t.deepEqual(failures(cores.run(50)), ["b superseded", "c no-voter"]);
});

test("a successor campaigns only with the whole log, and a leader that leads again has a lease again", (t) => {
  const cores = new RunningCores(abc).start();
  cores.filter = without("appendRequest", "b");
  transfer(cores.put("a", "1"), "b");
  t.deepEqual([cores.run(200).count("timeoutNow"), cores.leader.core.leaseIndex(cores.now)], [0, 2]);
  cores.filter = (e) => e;
  t.is(cores.run(300).leader.id, "b");
  transfer(cores, "a", "b");
  t.is(cores.run(300).get("a").core.leaseIndex(cores.now), 4);
});

test("a leader hands over to the highest priority that answers and has caught up, and waits after a failure", (t) => {
  const start = (change) => {
    const cores = new RunningCores(["a", "b", "c", "d"], { priorities: { a: 1, b: 3, c: 2, d: 1 } }).start();
    change(cores);
    return cores.put("a", "1").run(1_000);
  };
  t.is(start(() => {}).leader.id, "b");
  t.is(start((cores) => cores.down.add("b")).leader.id, "c");
  const behind = start((cores) => (cores.filter = without("appendRequest", "b")));
  t.deepEqual([behind.leader.id, failures(behind)], ["c", []]);
  const failing = start((cores) => (cores.filter = without("timeoutNow", "b")));
  t.deepEqual(failures(failing.run(9_000)), ["b timeout"]);
  t.is(failures(failing.run(2_500)).length, 2);
  t.is(new RunningCores(abc).start().run(2_000).count("timeoutNow"), 0, "equal priorities");
});
