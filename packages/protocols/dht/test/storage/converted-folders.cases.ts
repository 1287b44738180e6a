// Folders of format 8, which have dropped tombstones without a horizon.
import test from "ava";
import { mergeUndeleted } from "../../src/core/storage/merged-values.ts";
import { Table } from "../support/cores.ts";
import { entryOf } from "../support/replicas.ts";

const merge = mergeUndeleted((later, earlier) => Uint8Array.from(new Set([...later, ...earlier])).sort());
const value = (key, wallMs, text) => entryOf(key, wallMs, { value: new TextEncoder().encode(text) });
/** The wall clock when the nodes start again. Tombstones are kept for 100,000 ms. */
const nowMs = 1_005_000;

/** Three stopped nodes. `folders` has each one's entries and last contact. */
function upgraded(folders, options = {}) {
  const table = new Table(3, { whenAwayTooLong: "stop", ...options });
  for (const [i, [entries, seenWallMs = nowMs]] of folders.entries()) {
    const id = `n${i + 1}`;
    const state = { ...table.core(id).replica.state, horizons: undefined, seenWallMs };
    const records = entries.map((entry) => ({ kind: { $case: "entry", value: entry } }));
    table.start(id, [{ kind: { $case: "state", value: state } }, ...records]);
    table.stop(id);
  }
  return table;
}

for (const lateMs of [0, 3_000, 30_000])
  for (const whenAwayTooLong of ["stop", "discard"])
    test(`a folder that has missed deletions restores no key, with ${whenAwayTooLong}, ${lateMs} ms after the others`, (t) => {
      const current = [value("kept", 1, "k"), value("again", 900_000, "e")];
      const old = [value("kept", 1, "k"), value("deleted", 1, "d"), value("again", 1, "m")];
      const table = upgraded([[current], [current], [old, 500_000]], { merge, whenAwayTooLong });
      for (const id of ["n1", "n2"]) table.start(id);
      table.run(lateMs);
      table.start("n3");
      const read = () => ["kept", "deleted", "again"].map((key) => table.get("n1", key));
      t.deepEqual(read(), ["k", undefined, "e"]);
      table.run(10_000);
      t.deepEqual([read(), table.stopped], [["k", undefined, "e"], whenAwayTooLong === "stop" ? ["n3"] : []]);
    });

test("nodes that were full, or had a wrong clock, stop no other node, and get their horizons", (t) => {
  const table = upgraded([[[value("a", 1, "a")]], [[value("b", 1, "b")]], [[], 9_000_000]]);
  for (const id of table.members) table.start(id);
  table.run(10_000);
  t.deepEqual([table.stopped, table.holders("a"), table.holders("b")], [[], table.members, table.members]);
  for (const { state, horizons } of table.members.map((id) => table.core(id).replica))
    t.true(state.conversion === undefined && horizons.at(7) >= nowMs - 100_000 && horizons.latestMs < nowMs);
});

test("a node that has only missed an update of a merged value starts later, and does not stop", (t) => {
  const current = [value("k", nowMs - 1, "ab")];
  const table = upgraded([[current], [current], [[value("k", 1, "a")]]], { merge });
  for (const id of ["n1", "n2"]) table.start(id);
  table.run(70_000);
  table.start("n3");
  table.run(5_000);
  t.deepEqual([table.stopped, table.get("n3", "k")], [[], "ab"]);
});

test("a table that was stopped as a whole for longer than tombstones are kept opens with all its values", (t) => {
  const table = upgraded([1, 2, 3].map((i) => [[value(`k${i}`, 1, "v")], 500_000 + i]));
  for (const id of table.members) table.start(id);
  t.deepEqual(
    [table.get("n1", "k1"), table.run(5_000), table.holders("k3")],
    ["v", undefined, table.members],
  );
});
