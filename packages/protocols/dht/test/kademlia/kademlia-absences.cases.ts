import test from "ava";
import { identifierOf } from "../../src/core/identifiers.ts";
import { nearestFirst } from "../../src/core/kademlia/routing-table.ts";
import { Table } from "../support/cores.ts";

/** All holders of `k` are away, while the other nodes delete `deleted`, and drop its tombstone. */
function withoutHolders(deleted) {
  const table = new Table(7, {
    kind: "kademlia",
    keepDeletedMs: 10_000,
    bytesMax: 1_000,
    whenAwayTooLong: "stop",
  });
  table.put("n1", "k", "old");
  table.run(5_000);
  // The next node has a spare copy.
  const nodes = table.members.map((node) => ({ node, id: identifierOf(node), address: node }));
  const spare = nearestFirst(nodes, identifierOf("k"))[3].node;
  table.core(spare).replica.copy([table.core(table.holders("k")[0]).replica.get("k")]);
  table.run(5_000);
  const holders = table.holders("k");
  const other = table.members.find((id) => !holders.includes(id));
  for (const id of holders) table.stop(id);
  table.run(10_000);
  table.delete(other, deleted);
  table.run(15_000);
  table.put(other, "other", "x");
  table.run(20_000);
  const restart = (whenAwayTooLong) => {
    table.options.whenAwayTooLong = whenAwayTooLong;
    for (const id of holders) table.start(id);
    table.run(15_000);
  };
  return { table, holders, other, restart };
}

test("kademlia: holders that have all missed dropped tombstones stop, and can then discard their value", (t) => {
  const { table, holders, other, restart } = withoutHolders("k");
  restart("stop");
  t.not(table.get(other, "k"), "old");
  t.deepEqual(table.stopped.toSorted(), holders);
  restart("discard");
  t.deepEqual([table.get(other, "k"), table.holders("k"), table.stopped], [undefined, [], []]);
});

test("kademlia: holders that stop have lost nothing, and can then keep their value", (t) => {
  const { table, other, restart } = withoutHolders("another key");
  restart("stop");
  restart("keep");
  t.deepEqual([table.get(other, "k"), table.stopped], ["old", []]);
});

test("kademlia: a table that was off for long starts, also with a node that had stopped earlier", (t) => {
  for (const order of ["312", "123", "132"]) {
    const table = new Table(3, {
      kind: "kademlia",
      keepDeletedMs: 10_000,
      bytesMax: 1_000,
      whenAwayTooLong: "stop",
    });
    table.put("n1", "k", "kept");
    table.run(5_000);
    table.stop("n3");
    table.delete("n1", "deleted");
    table.run(15_000);
    table.put("n1", "other", "x");
    table.run(20_000);
    for (const id of table.members) table.stop(id);
    table.run(100_000);
    for (const number of order) table.start(`n${number}`);
    table.run(15_000);
    t.deepEqual([table.get("n3", "k"), table.holders("k").length, table.stopped], ["kept", 3, []]);
  }
});

test("kademlia: a spare copy does not return if its node restarts while the tombstone is dropped", (t) => {
  const table = new Table(3, { kind: "kademlia", keepDeletedMs: 30_000, bytesMax: 1_000 });
  table.put("n1", "k", "old");
  for (const id of ["n4", "n5", "n6"]) table.join(id);
  table.run(15_000);
  const owners = table.lookup("n1", "k");
  const spare = table.holders("k").find((id) => !owners.includes(id));
  table.delete("n1", "k");
  table.run(20_000);
  t.is(table.core("n6").replica.store.get("k"), undefined, "a node without a copy stores no tombstone");
  table.stop(spare);
  table.run(12_000);
  for (let i = 0; i < 6; i++) table.put("n6", `o${i}`, "x");
  table.run(10_000);
  t.is(table.core(owners[0]).replica.store.get("k"), undefined);
  table.start(spare);
  table.run(15_000);
  t.is(table.get("n6", "k"), undefined);
});

const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
const lostIn = (table) => keys.filter((key) => table.holders(key).length === 0);

test("kademlia: a table that stops right after many deletions starts again with all values", (t) => {
  for (const count of [3, 7]) {
    const options = { kind: "kademlia", keepDeletedMs: 60_000, bytesMax: 100_000, whenAwayTooLong: "auto" };
    const table = new Table(count, options);
    for (const key of keys) table.put("n1", key, "kept");
    table.run(11_200);
    for (let i = 0; i < 200; i++) table.delete("n1", `d${i}`);
    for (const id of table.members) table.stop(id);
    table.run(120_000);
    for (const id of table.members) {
      table.options.isFirst = id === "n1";
      table.start(id);
      table.run(2_000);
    }
    table.run(70_000);
    t.deepEqual([table.stopped, lostIn(table)], [[], []]);
    const { store } = table.core("n1").replica;
    const before = store.tombstones;
    for (const key of keys) table.put("n1", key, "again");
    table.run(10_000);
    t.true(store.tombstones < before, "the tombstones still end");
  }
});

test("kademlia: a node is not away between two rounds, however short keepDeletedMs is", (t) => {
  const options = { kind: "kademlia", keepDeletedMs: 1_000, bytesMax: 20_000, whenAwayTooLong: "auto" };
  const table = new Table(1, options);
  for (const id of ["n2", "n3", "n4", "n5"]) {
    table.run(800);
    table.join(id);
  }
  table.run(10_000);
  for (const key of keys) table.put("n1", key, "kept");
  for (let i = 0; i < 600; i++) {
    table.delete("n1", `d${i}`);
    table.run(50);
  }
  t.deepEqual([table.stopped, lostIn(table)], [[], []]);
  t.is(table.core("n1").replica.store.get("d0"), undefined);
});

function stopForLong(table) {
  for (const id of table.members) table.stop(id);
  table.run(120_000);
  for (const id of table.members) table.start(id);
  table.run(10_000);
}

test("kademlia: a table that only runs for a short time between long stops drops its tombstones", (t) => {
  const table = new Table(3, { kind: "kademlia", keepDeletedMs: 60_000, bytesMax: 10_000 });
  for (const key of keys.slice(0, 8)) {
    for (let i = 0; i < 30; i++) table.delete("n1", `${key}-${i}`);
    t.is(table.put("n1", key, "kept"), "done");
    stopForLong(table);
  }
  t.deepEqual(lostIn(table), keys.slice(8));
});

test("kademlia: a table that tombstones have filled gets room after a long stop", (t) => {
  const table = new Table(3, { kind: "kademlia", keepDeletedMs: 60_000, bytesMax: 10_000 });
  for (let i = 0; i < 160; i++) table.delete("n1", `d${i}`);
  t.is(table.put("n1", "k", "new"), "full");
  stopForLong(table);
  table.run(70_000);
  t.is(table.put("n1", "k", "new"), "done");
});

test("kademlia: a refused write frees the room of tombstones that have grown old", (t) => {
  const table = new Table(3, { kind: "kademlia", keepDeletedMs: 60_000, bytesMax: 10_000 });
  for (let i = 0; i < 160; i++) table.delete("n1", `d${i}`);
  table.run(300_000);
  table.put("n1", "k", "new");
  table.run(30_000);
  t.is(table.put("n1", "k", "new"), "done");
});
