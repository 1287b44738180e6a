import test from "ava";
import { Recovery } from "../../src/core/recovery.ts";
import { GroupStateError } from "../../src/errors.ts";
import { EntryKind } from "../../src/gen/log.ts";

const members = { voters: [], outgoing: [], learners: [] };
const entry = (index, term = 2, kind = EntryKind.COMMAND) => ({
  record: {
    $case: "entry",
    value: { index, term, time: index, kind, id: index, origin: "a", data: new Uint8Array(3) },
  },
});
const at = (index, term = 2) => ({ index, term, time: index });
const record = ($case, value) => ({ record: { $case, value } });

function read(...records) {
  const recovery = new Recovery();
  for (const one of records) recovery.add(one);
  return recovery;
}

test("a log whose first entry on disk follows its base directly keeps all entries", (t) => {
  // Earlier segments were removed, and the record with the log's base was written later.
  const recovery = read(entry(6), entry(7), record("compacted", at(5)));
  const { log, replaced } = recovery.finish(at(5), members, 0);
  t.false(replaced);
  t.deepEqual([log.base, log.lastIndex], [at(5), 7]);
});

test("a journal without some of the log is refused", (t) => {
  const refused = (message, act) => t.throws(act, { instanceOf: GroupStateError, message });
  refused(/jumps from entry 1 to 3/, () => read(entry(1), entry(3)));
  refused(/begins at entry 6, but the log at 1/, () => read(entry(6)).finish(at(5), members, 0));
  refused(/latest snapshot ends at 4/, () =>
    read(entry(6), record("compacted", at(5))).finish(at(4), members, 0),
  );
});

test("a snapshot that the log does not contain replaces the log", (t) => {
  for (const [snapshot, replaced, lastIndex] of [
    [at(2), false, 3],
    [at(3), false, 3],
    [at(3, 3), true, 3],
    [at(4), true, 4],
  ]) {
    const found = read(entry(1), entry(2), entry(3)).finish(snapshot, members, 0);
    t.deepEqual(
      [found.replaced, found.log.lastIndex, found.snapshot, found.applied],
      [replaced, lastIndex, snapshot, snapshot],
    );
  }
});

test("only configurations that are still in the log and not in the snapshot are read from it", (t) => {
  const change = (index, term) => entry(index, term, EntryKind.CONFIGURATION);
  const indexes = (recovery, snapshot) =>
    recovery.finish(snapshot, members, 0).configurations.map((one) => [one.index, one.term]);
  const journal = [change(1), change(2), entry(3), change(4), change(4, 3), entry(5, 3)];
  t.deepEqual(indexes(read(...journal), at(1)), [
    [2, 2],
    [4, 3],
  ]);
  t.deepEqual(indexes(read(...journal), at(2)), [[4, 3]]);
  t.deepEqual(indexes(read(...journal, entry(4, 5)), at(1)), [[2, 2]], "the last one was replaced");
  t.deepEqual(indexes(read(...journal, record("installed", at(3, 6))), at(3, 6)), []);
});

test("a state machine on disk is as far as its mark says, with the members of the mark", (t) => {
  const marked = {
    ...at(2),
    configuration: { ...members, voters: [{ id: "a", address: "" }] },
    configurationIndex: 1,
  };
  const journal = [entry(1), entry(2), entry(3), record("mark", marked)];
  t.like(read(...journal).finish(at(0, 0), members, 0), {
    snapshot: at(2),
    applied: at(2),
    configuration: marked.configuration,
    configurationIndex: 1,
  });
  t.like(read(...journal).finish(at(3), members, 7), {
    snapshot: at(3),
    configuration: members,
    configurationIndex: 7,
  });
});

test("the latest state counts, and entries after the end of a compacted log begin another one", (t) => {
  const journal = [record("state", Uint8Array.of(1)), entry(1), record("state", Uint8Array.of(2))];
  t.deepEqual(read(...journal).finish(at(0, 0), members, 0).state, Uint8Array.of(2));
  t.is(read().finish(at(0, 0), members, 0).state, null);
  const { log } = read(entry(1), record("compacted", at(9)), entry(10)).finish(at(9), members, 0);
  t.deepEqual([log.base, log.lastIndex], [at(9), 10]);
  const again = read(record("compacted", at(9)), entry(3), entry(4), record("compacted", at(3)));
  t.is(again.finish(at(3), members, 0).log.lastIndex, 4);
});
