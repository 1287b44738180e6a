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
