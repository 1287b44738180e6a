// Cores that start on the hard states of 1.x.

import { voters } from "@coterie/consensus-suites/test/running-cores";
import { entry } from "@coterie/consensus-suites/test/single-messages";
import { Configuration, EntryKind } from "@coterie/log-engine";
import { HardState } from "@coterie/replication/internal";
import { earlierId } from "@coterie/replication/test/internals";
import test from "ava";
import { commands } from "../support/cores.ts";
import { RunningCores } from "../support/running-cores.ts";

const abc = ["a", "b", "c"];
const write = (index, term) => entry(index, term, { kind: EntryKind.COMMAND, data: Buffer.from(`${index}`) });

function store(cores, id, state, entries) {
  const records = [
    { $case: "state", value: HardState.encode({ term: entries.at(-1).term, vote: "", ...state }).finish() },
    ...entries.map((value) => ({ $case: "entry", value })),
  ];
  cores.get(id).journal.splice(0, Number.POSITIVE_INFINITY, ...records.map((record) => ({ record })));
  cores.restart(id);
}

function upgraded(births) {
  const cores = new RunningCores(abc, { marksFolder: true, firstMembers: "a, b, c" });
  for (const [i, id] of abc.entries()) {
    const birth = births[id] === null ? undefined : { mark: i + 1, grown: true, ...births[id] };
    store(cores, id, { birth, groupId: 9 }, [entry(1, 1), write(2, 1)]);
  }
  return cores;
}
const marks = (cores) => abc.map((id) => cores.leader.is.members.markOf(id));

const markOf = (cores, id) => cores.get(id).is.folder.mark;

test("a node that a single founder has added is of that founder's history, also before it has a leader", (t) => {
  const cores = upgraded({});
  const configuration = { voters: voters("a", "b"), outgoing: [], learners: [], firstMembers: "a" };
  const data = Configuration.encode(configuration).finish();
  store(cores, "b", {}, [entry(1, 1), entry(2, 1, { kind: EntryKind.CONFIGURATION, data })]);
  t.is(cores.get("b").is.historyId, earlierId);
});

test("confirmed folders keep their votes, and a voter that is down holds up no other", (t) => {
  const cores = upgraded({ b: null });
  cores.down.add("c");
  t.deepEqual(marks(cores.run(4_000)), [markOf(cores, "a"), markOf(cores, "b"), undefined]);
  cores.down.clear();
  t.is(marks(cores.run(2_000))[2], markOf(cores, "c"));
  t.deepEqual([commands(cores.get("c")), cores.get("c").is.historyId], [["2"], 9]);
});

test("an unconfirmed folder and a copy count only once the confirmed ones have listed them", (t) => {
  for (const birth of [{ grown: false }, { wentBack: true }, "copy"]) {
    const cores = upgraded({ b: birth === "copy" ? {} : birth });
    if (birth === "copy") cores.restore("b", cores.backup("b").slice(0, 3));
    cores.down.add("c");
    t.is(cores.run(8_000).leader, undefined);
    t.regex(cores.get("a").is.obstacle, /folder of b is new or a copy.*no answer from c/);
    cores.down.clear();
    t.deepEqual(
      marks(cores.run(5_000)),
      abc.map((id) => markOf(cores, id)),
    );
  }
});

test("a backup from before the upgrade has no vote, even if it is not recognized as a copy", (t) => {
  const cores = upgraded({});
  cores.run(4_000).down.add("c");
  cores.run(4_000).put(cores.leader.is.id, "acknowledged");
  cores.replaceDisk("b");
  store(cores, "b", { birth: { mark: 2, grown: true }, groupId: 9 }, [entry(1, 1), write(2, 1)]);
  cores.down.clear();
  cores.down.add("a");
  cores.run(8_000);
  t.deepEqual(
    ["b", "c"].map((id) => cores.get(id).is.leader),
    [null, null],
  );
});

test("a log that names no history does not pass for that of a later founding", (t) => {
  const cores = new RunningCores(abc, { marksFolder: true, firstMembers: "a, b, c" }).start();
  store(cores, "c", { birth: { mark: 3, grown: true } }, [write(1, 1)]);
  cores.restart("a");
  cores.run(5_000);
  t.deepEqual([commands(cores.get("c")), cores.get("c").is.log.lastIndex], [[], 1]);
  t.true(cores.effects("c", "disagreement").some(({ stops }) => stops));
});

test("a history that has continued from an old copy stays refused, and is stopped", (t) => {
  const members = (index, voting, learning) => {
    const value = {
      voters: voters(...voting),
      outgoing: [],
      learners: voters(...learning),
      firstMembers: "a",
    };
    return entry(index, 1, { kind: EntryKind.CONFIGURATION, data: Configuration.encode(value).finish() });
  };
  const copy = [entry(1, 1), members(2, "a", "bc")];
  const continuation = { membersIndex: 2, voters: ["a"], term: 2_000, restored: ["a"] };
  for (const wasStopped of [false, true]) {
    const cores = new RunningCores(["a"], { marksFolder: true, firstMembers: "a" });
    const birth = { mark: 1, grown: true };
    store(cores, "a", { birth, continuation, wasStopped }, [...copy, write(3, 2_000)]);
    for (const [i, id] of ["b", "c"].entries()) {
      cores.join(id);
      store(cores, id, { birth: { mark: 2 + i, grown: true }, groupId: 1 }, [
        ...copy,
        members(3, "abc", ""),
        write(4, 1),
      ]);
    }
    cores.run(5_000).put("b", "5");
    t.deepEqual([commands(cores.get("c")), cores.get("c").is.term < 2_000], [["4", "5"], true]);
    t.true(cores.effects("a", "disagreement").some(({ stops }) => stops));
    t.false(["b", "c"].some((id) => cores.effects(id, "disagreement").some(({ stops }) => stops)));
  }
});
