// With `keepDeletedMs: Infinity`, tombstones are dropped only for room.
import test from "ava";
import { Table } from "../support/cores.ts";

const forRoom = { keepDeletedMs: Number.POSITIVE_INFINITY, repairIntervalMs: 1_000 };
const keysOf = (count, prefix = "k") => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const entries = (table) => table.members.map((id) => table.metrics(id).entries);
const found = (table, keys) => keys.filter((key) => table.get("n1", key) !== undefined);

/** Puts and deletes the keys, and returns how many of these writes have failed. */
const churn = (table, keys) =>
  keys.flatMap((key) => [table.put("n1", key, "v"), table.delete("n1", key)]).filter((one) => one !== "done")
    .length;

/** Restarts a node with other options. */
function restart(table, id, options) {
  const before = table.options;
  table.options = { ...before, ...options };
  table.start(id);
  table.options = before;
}

/** The number of messages that carry entries or versions during three rounds. */
function idleTraffic(table) {
  let count = 0;
  for (const core of table.members.map((id) => table.core(id))) {
    const receive = core.receive.bind(core);
    core.receive = (from, message, now) => {
      const { entries, differences } = message.kind.value;
      if (entries || differences?.some(({ same }) => !same)) count++;
      receive(from, message, now);
    };
  }
  table.run(3_000);
  return count;
}

test("an old node that meets a lone pair restores no deleted key [slow]", (t) => {
  const returned = (keepDeletedMs) => {
    const table = new Table(6, { keepDeletedMs });
    const keys = keysOf(30);
    for (const key of keys) table.put("n1", key, "old");
    table.fail("n6");
    table.run(2_000);
    for (const key of keys) table.delete("n1", key);
    table.run(30_000);
    for (const id of ["n3", "n4", "n5"]) table.fail(id);
    table.run(30_000);
    table.join("n6");
    table.run(5_000);
    for (const id of ["n3", "n4", "n5"]) table.join(id);
    table.run(10_000);
    return found(table, keys).length;
  };
  t.deepEqual([20_000, Number.POSITIVE_INFINITY].map(returned), [0, 0]);
});

for (const kind of ["members", "kademlia"]) {
  test(`${kind}: deletions and expiries leave tombstones that survive a year and a restart`, (t) => {
    const table = new Table(3, { kind, ...forRoom });
    churn(table, ["deleted"]);
    table.put("n1", "expired", "v", { expiresAtMs: 1_000_000 + table.now + 500 });
    table.run(6_000);
    table.now += 365 * 86_400_000;
    for (const id of table.members) table.start(id, table.disk(id, true));
    table.run(3_000);
    t.deepEqual([entries(table), found(table, ["deleted", "expired"])], [[2, 2, 2], []]);
  });

  test(`${kind}: tombstones beyond the limit make no write fail in a nearly full table, and then shrink`, (t) => {
    const table = new Table(3, { kind, ...forRoom, bytesMax: 6_400 });
    t.is(table.put("n1", "large", "x".repeat(6_250)), "done");
    t.is(churn(table, keysOf(30)), 0);
    t.deepEqual(entries(table), [31, 31, 31]);
    t.is(table.put("n1", "more", "x".repeat(100)), "full");
    table.run(15_000);
    for (const count of entries(table)) t.true(count > 1 && count <= 4, `${count}`);
    t.is(idleTraffic(table), 0);
  });
}

for (const kind of ["members", "kademlia"])
  test(`${kind}: tombstones fill the room that values leave, and the oldest give way to new values`, (t) => {
    const bytesMax = kind === "members" ? 40_000 : 64_000;
    const table = new Table(3, { kind, ...forRoom, bytesMax });
    const keys = keysOf(80);
    const kept = () => keys.filter((key) => table.core("n2").replica.store.get(key));
    churn(table, keys);
    table.run(8_000);
    t.deepEqual([entries(table), idleTraffic(table)], [[80, 80, 80], 0]);
    t.is(table.put("n1", "large", "x".repeat(bytesMax / 2 - 2_000)), "done");
    table.run(8_000);
    t.deepEqual([kept(), idleTraffic(table)], [keys.slice(41), 0]);
  });

for (const kind of ["members", "ring", "kademlia"])
  test(`${kind}: a node whose tombstones were dropped for room restores no key [slow]`, (t) => {
    const table = new Table(6, { kind, ...forRoom, bytesMax: 6_400 });
    const [deleted, live] = [keysOf(10, "d"), keysOf(10, "l")];
    for (const key of [...deleted, ...live]) table.put("n1", key, "old");
    table.run(2_000);
    table.fail("n4");
    table.run(1_000);
    for (const key of deleted) table.delete("n1", key);
    churn(table, keysOf(40, "k".repeat(400)));
    table.run(15_000);
    t.false(table.members.some((id) => deleted.some((key) => table.core(id).replica.store.get(key))));
    table.join("n4");
    t.true(deleted.some((key) => table.holders(key).length > 0));
    table.run(5_000);
    t.deepEqual(found(table, [...deleted, ...live]), live);
  });

for (const [peer, own, other, kept] of [
  ["has less room", {}, { bytesMax: 600 }, [1, 1, 1]],
  ["drops tombstones by age", {}, { keepDeletedMs: 2_000 }, [0, 0, 0]],
  ["still keeps them by age", { bytesMax: 600 }, { bytesMax: 2 ** 20, keepDeletedMs: 1e6 }, [1, 1, 1]],
  ["has dropped them by age too", { bytesMax: 600 }, { keepDeletedMs: 8_000 }, [0, 0, 0]],
])
  test(`tombstones cause no lasting traffic if a peer ${peer} [slow]`, (t) => {
    const table = new Table(3, { ...forRoom, ...own });
    restart(table, "n3", other);
    t.is(churn(table, keysOf(20)), 0);
    table.run(15_000);
    table.start("n1");
    table.run(3_000);
    t.deepEqual([entries(table), idleTraffic(table)], [kept, 0]);
  });

test("tombstones go by age again once keepDeletedMs is finite", (t) => {
  const table = new Table(1, forRoom);
  churn(table, ["deleted"]);
  table.run(6_000);
  t.deepEqual(entries(table), [1]);
  restart(table, "n1", { keepDeletedMs: 2_000 });
  table.run(2_000);
  t.deepEqual(entries(table), [0]);
});

for (const keepDeletedMs of [100_000, Number.POSITIVE_INFINITY])
  test(`an idle round visits no entries while no tombstone can be dropped, with keepDeletedMs ${keepDeletedMs}`, (t) => {
    const table = new Table(3, { ...forRoom, keepDeletedMs });
    churn(table, keysOf(3));
    table.put("n1", "value", "v");
    table.run(6_000);
    const { store } = table.core("n1").replica;
    const rounds = table.metrics("n1").repair_rounds;
    store.in = store.values = () => t.fail();
    table.run(3_000);
    t.true(table.metrics("n1").repair_rounds > rounds);
  });
