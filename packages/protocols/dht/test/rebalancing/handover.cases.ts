// With one copy, a node that has left does not answer with the values that it has handed over.
import test from "ava";
import { Table } from "../support/cores.ts";

const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
const read = (table, id) => [...new Set(keys.map((key) => table.get(id, key, 500)))];

function filled(count) {
  const table = new Table(count, { copies: 1 });
  for (const key of keys) table.put("n1", key, "old");
  return table;
}

/** n1 leaves, and n2 deletes all keys and stops. Then n1 starts alone. */
function returned() {
  const table = filled(2);
  table.leave("n1");
  table.fail("n1");
  table.run(1_000);
  for (const key of keys) table.delete("n2", key);
  table.fail("n2");
  table.join("n1");
  table.run(5_000);
  return table;
}

test("a node that has left returns no deleted value", (t) => {
  const table = returned();
  t.deepEqual(read(table, "n1"), ["timeout"]);
  table.start("n1", table.disk("n1", true));
  table.run(1_000);
  t.deepEqual(read(table, "n1"), ["timeout"]);
  table.join("n2");
  table.run(5_000);
  t.deepEqual(read(table, "n1"), [undefined]);
});

test("a node that has left returns what was written since, also after another restart", (t) => {
  const table = returned();
  for (const key of keys) t.is(table.put("n1", key, "new"), "done");
  table.start("n1");
  table.run(1_000);
  t.deepEqual(read(table, "n1"), ["new"]);
});

test("a node that has left serves its values after acceptLoss()", (t) => {
  const table = returned();
  const held = keys.filter((key) => table.holders(key).includes("n1"));
  t.not(held.length, 0);
  table.core("n1").acceptLoss(table.now);
  for (const key of keys) t.is(table.get("n1", key), held.includes(key) ? "old" : undefined);
});

for (const count of [1, 2, 3])
  for (const how of ["in turn", "at once"])
    test(`${count} nodes with one copy leave ${how}, and restart together`, (t) => {
      const table = filled(count);
      const ids = table.members;
      for (let i = 0; i < 2; i++) {
        if (how === "at once") for (const id of ids) table.core(id).leave(table.now);
        for (const id of ids) {
          t.true(table.leave(id));
          if (how === "in turn") table.fail(id);
        }
        table.members = ids;
        for (const id of ids) table.start(id);
        table.run(2_000);
        for (const id of ids) t.deepEqual(read(table, id), ["old"]);
      }
    });

test("a rolling restart with leave() keeps all keys readable, and leaves no record", (t) => {
  const table = filled(3);
  for (const id of table.members) {
    t.true(table.leave(id));
    table.fail(id);
    table.run(1_000);
    table.join(id);
    t.deepEqual(read(table, id), ["old"]);
    table.run(1_000);
    t.is(table.core(id).replica.state.handedOverMs, undefined);
  }
});

test("a leave() that has not completed leaves the node's keys readable", (t) => {
  const table = filled(2);
  const own = keys.filter((key) => table.holders(key).includes("n1"));
  table.stop("n2");
  t.false(table.leave("n1"));
  table.members = ["n1"];
  table.start("n1");
  for (const key of own) t.is(table.get("n1", key), "old");
});
