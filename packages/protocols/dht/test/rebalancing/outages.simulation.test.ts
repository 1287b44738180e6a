// A node that cannot vouch for a key answers with an error, although its members omit the nodes that have the key.
import { createMembership } from "@coterie/gossip";
import { simulate, simulatedAddress, World } from "@coterie/simulation";
import test from "ava";
import { suite } from "../../simulation/dht-outages.suite.ts";
import { geometries } from "../../simulation/geometries.ts";
import { createDht } from "../../src/index.ts";
import { Table } from "../support/cores.ts";

const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
const ids = (...numbers) => numbers.map((number) => `n${number}`);
const distinct = (answers) => [...new Set(answers.map((one) => one ?? "missing"))].sort().join();

async function withGossip(host, nodes) {
  const membership = createMembership(host, { seeds: nodes.slice(0, 3).map(simulatedAddress) });
  await membership.ready({ timeoutMs: 600_000 });
  return createDht(host, { members: () => membership.alive().map(({ id }) => id) });
}
const onRing = (host, nodes) => geometries.ring(host, nodes, {});

/** A table of the first `running` nodes, in which all keys are "old". */
async function filled(start, nodes, running = nodes) {
  const world = new World({ seed: 1, nodes, start });
  for (const id of world.ids.slice(running)) world.crash(id);
  const each = (id, act) => world.call(id, (table) => Promise.all(keys.map((key) => act(table, key))));
  const get = (table, key) =>
    table.get(key, { timeoutMs: 400 }).then(
      ({ value }) => value,
      ({ message }) => (message.includes("acceptLoss()") ? "error" : message),
    );
  const write = (id, value) => each(id, (table, key) => table.put(key, value));
  await world.runFor(15_000);
  await write("n1", "old");
  await world.runFor(start === onRing ? 2_000 : 35_000);
  const act = (what, some, forMs = start === onRing ? 10_000 : 45_000) => {
    for (const id of some) world[what](id);
    return world.runFor(forMs);
  };
  return { world, write, act, read: async (id) => distinct(await each(id, get)) };
}

for (const [kind, start, nodes, early] of [
  ["gossip", withGossip, 6, 2],
  ["ring", onRing, 14, 5],
]) {
  test.serial(
    `${kind}: after a staggered restart, keys are missing only once the loss is accepted [slow]`,
    async (t) => {
      const { world, act, read, write } = await filled(start, nodes);
      const late = world.ids.slice(early);
      const restart = async () => {
        await act("crash", world.ids);
        await act("start", world.ids.slice(0, early), 10_000);
        t.regex(await read("n1"), /^error(,old)?$/);
      };
      await restart();
      await act("start", late);
      const rounds = Math.max(...world.ids.map((id) => world.node(id).metrics().repair_rounds));
      t.true(rounds < 300, `${rounds} rounds`);
      t.is(await read("n1"), "old");
      // The early nodes drop their spare copies, so that some keys have no copy on them.
      await world.runFor(20_000);
      await restart();
      await world.call("n1", (table) => table.acceptLoss());
      await world.runFor(2_000);
      t.is(await read("n2"), "missing,old");
      await write("n2", "new");
    },
  );

  test.serial(`${kind}: the small side of a partition returns no old values [slow]`, async (t) => {
    const { world, read, write } = await filled(start, 7);
    const heal = world.partition(ids(1, 2), ids(3, 4, 5, 6, 7));
    await world.runFor(60_000);
    await write("n3", "new");
    t.is(await read("n1"), "error");
    heal();
    await world.runFor(60_000);
    t.is(await read("n1"), "new");
  });
}

test.serial("nodes that join during an outage do not make up for the absent ones [slow]", async (t) => {
  const { act, read } = await filled(withGossip, 9, 6);
  await act("crash", ids(2, 3, 4, 5, 6));
  await act("start", ids(7, 8, 9), 10_000);
  t.is(await read("n7"), "error");
  await act("crash", ids(1));
  t.is(await read("n7"), "error");
  await act("start", ids(1, 2, 3, 4, 5, 6), 60_000);
  t.is(await read("n7"), "old");
});

function cores(count, options) {
  const table = new Table(count, options);
  for (const key of keys) table.put("n1", key, "old");
  table.run(5_000);
  const act = (what, some, forMs = 5_000) => {
    for (const id of some) table[what](id);
    table.run(forMs);
  };
  return { table, act, read: (id) => distinct(keys.map((key) => table.get(id, key, 40))) };
}

test("a table shrinks by a minority at a time, and takes back a node that has missed this [slow]", (t) => {
  const { table, act, read } = cores(8);
  for (const failed of [ids(7, 8), ids(5, 6), ids(4), ids(3)]) {
    act("fail", failed, 2_000);
    // Two nodes may have had a write by themselves, so their keys need a new one.
    if (failed.length > 1) for (const key of keys) t.is(table.put("n1", key, "old"), "done");
    if (failed.length > 1) table.core("n1").acceptLoss(table.now);
    table.run(1_000);
    t.is(read("n1"), "old");
  }
  act("join", ids(8));
  act("fail", ids(2));
  t.deepEqual([read("n8"), table.core("n8").absent], ["old", []]);
});

for (const copies of [1, 3])
  test(`all ${copies} holders of a key can leave together [slow]`, (t) => {
    const { table, act, read } = cores(6, { copies });
    for (const id of ids(3, 4, 5, 6)) table.core(id).leave(table.now);
    table.run(9_000);
    act("fail", ids(3, 4, 5, 6));
    t.is(read("n1"), "old");
  });

test("a node that leaves during an outage does not hide it [slow]", (t) => {
  const { act, read } = cores(7);
  act("fail", ids(5, 6, 7));
  act("leave", ids(4));
  act("fail", ids(4));
  t.is(read("n1"), "old,timeout");
  act("join", ids(5, 6, 7));
  t.is(read("n1"), "old");
});

test("restarted nodes do not answer before they have caught up [slow]", (t) => {
  const { table, act } = cores(6, { canBeReplaced: true });
  act("fail", ids(1, 2));
  for (const key of keys) table.put("n3", key, "new");
  act("join", ids(1, 2), 0);
  const calls = keys.map((key) => table.begin("n1", key));
  table.run(1_000);
  t.is(distinct(calls.map(({ ending }) => new TextDecoder().decode(ending().call.found.value))), "new");
});

test("the nodes that stopped first do not answer if they restart first [slow]", (t) => {
  const { table, act, read } = cores(6, { canBeReplaced: true });
  for (const some of [ids(1, 2), ids(3)]) act("fail", some);
  for (const key of keys) table.put("n4", key, "new");
  act("fail", table.members);
  act("join", ids(1, 2, 3));
  t.is(read("n1"), "timeout");
  act("join", ids(4, 5, 6));
  t.is(read("n1"), "new");
});

test("keys whose holders have all lost their disks are not missing [slow]", (t) => {
  const { table, read } = cores(5);
  for (const id of ids(3, 4, 5)) table.start(id, []);
  table.run(5_000);
  t.is(read("n3"), "old,timeout");
});

test("a staggered restart from records without a roster calls no key missing [slow]", (t) => {
  const { table, act, read } = cores(6);
  for (const { kind } of table.members.flatMap((id) => table.disk(id)))
    for (const field of ["roster", "founding", "inherited"])
      if (kind.$case === "state") delete kind.value[field];
  act("fail", table.members);
  act("join", ids(1, 2));
  t.is(read("n1"), "old,timeout");
  act("join", ids(3, 4, 5, 6));
  t.is(read("n1"), "old");
});

test.serial("worlds whose members fall into two sides return no old values [slow]", async (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  }
});

test.serial("a loss can be accepted before gossip has noticed it [slow]", async (t) => {
  const { world, act, read } = await filled(withGossip, 6);
  await act("crash", ids(4, 5, 6), 0);
  await world.call("n1", (table) => table.acceptLoss({ timeoutMs: 40_000 }));
  await world.runFor(5_000);
  for (const id of ids(1, 2, 3)) t.is(await read(id), "missing,old");
});

test("a single node keeps its ranges until the nodes of a younger table have joined its own", (t) => {
  const { table, act, read } = cores(1);
  const first = table.core("n1");
  t.false(first.replica.state.founding);
  act("fail", ids(1), 0);
  act("join", ids(2, 3, 4, 5), 5_100);
  act("join", ids(1), 2_000);
  t.is(read("n1"), "old");
});

for (const count of [2, 5])
  test(`the last of ${count} nodes serves all keys once the others have left, until one returns`, (t) => {
    const { table, act, read } = cores(count, { canBeReplaced: true });
    const others = table.members.slice(1);
    for (const id of others) table.core(id).leave(table.now);
    t.is(table.put("n1", "k0", "old"), "done");
    table.run(500);
    t.deepEqual([read("n1"), read("n2")], ["old", "old"]);
    act("fail", others, 500);
    act("start", ids(1), 500);
    t.is(read("n1"), "old");
    act("join", ids(2), 1_000);
    act("fail", ids(2), 1_000);
    t.is(read("n1"), "timeout");
    table.core("n1").acceptLoss(table.now);
    t.is(read("n1"), "old");
  });

test("a node that has left counts again if it restarts while it is listed, and serves nothing alone", (t) => {
  const { table, act, read } = cores(2, { repairIntervalMs: 30_000 });
  act("leave", ids(2), 1_000);
  act("start", ids(2), 1_000);
  t.is(table.begin("n1", "k0").call.needed, 2);
  act("leave", ids(2), 0);
  act("fail", ids(1), 0);
  act("start", ids(2), 1_000);
  t.is(read("n2"), "timeout");
});

for (const [kind, options] of Object.entries({
  plain: {},
  merged: { merge: (one, other) => [one, other].sort()[0] },
  siblings: { siblings: true },
}))
  test.serial(
    `${kind}: with one copy, only plain writes go on after a loss, and no lost key is called missing`,
    async (t) => {
      let members = ids(1, 2, 3);
      const start = (host) => createDht(host, { members: () => members, copies: 1, ...options });
      const { world, act, read, write } = await filled(start, 3);
      members = ids(1, 2);
      await act("crash", ids(3), 1_000);
      t.is(await read("n1"), "error,old");
      if (kind !== "plain") {
        await t.throwsAsync(write("n1", "new"), { code: "DHT_TOO_FEW_HOLDERS", message: /acceptLoss/ });
        await world.call("n1", (table) => table.acceptLoss());
      }
      await write("n1", "new");
      t.is(await read("n2"), "new");
      members = ids(1, 2, 3);
      await act("start", ids(3), 2_000);
      if (!options.siblings) t.is(await read("n3"), "new");
    },
  );

test.serial("with one copy and siblings, no deletion succeeds that the lost node would undo", async (t) => {
  let members = ids(1, 2, 3);
  const start = (host) => createDht(host, { members: () => members, copies: 1, siblings: true });
  const { world, act } = await filled(start, 3);
  const each = (call) => world.call("n2", (table) => Promise.all(keys.map((key) => call(table, key))));
  members = ids(1, 2);
  await act("crash", ids(3), 1_000);
  const deleted = await each((table, key) => table.delete(key, { timeoutMs: 400 }).catch(() => undefined));
  members = ids(1, 2, 3);
  await act("start", ids(3), 2_000);
  const found = await each((table, key) => table.get(key));
  t.is(distinct(found.filter((_, i) => deleted[i]).map(({ value }) => value)), "missing");
});

test("a node keeps its spare values if their owner leaves during the round that would drop them", (t) => {
  const { table, act, read } = cores(3, { copies: 1 });
  const entries = keys.map((key) => table.core(table.holders(key)[0]).replica.get(key));
  table.core("n1").replica.copy(entries);
  table.cut.add("n1>n3");
  const rounds = table.metrics("n1").repair_rounds;
  table.run(5_000, () => table.metrics("n1").repair_rounds > rounds);
  table.run(5);
  act("leave", ids(2), 0);
  table.cut.clear();
  act("stop", ids(2), 2_000);
  act("fail", ids(2), 2_000);
  t.is(read("n1"), "old");
});

test("a node that returns after it has left does not wait for those that left later", (t) => {
  const { act, read } = cores(5, { canBeReplaced: true });
  for (const id of ids(2, 3, 4, 5)) for (const what of ["leave", "fail"]) act(what, [id], 500);
  act("join", ids(2), 2_000);
  t.is(read("n1"), "old");
});

test("a node outside the table follows it down to one node, but not through a failure or into a new table", (t) => {
  const { table, act, read } = cores(2);
  act("start", ids(9), 500);
  act("fail", ids(2), 500);
  t.is(read("n9"), "timeout");
  for (const what of ["join", "leave", "fail"]) act(what, ids(2), 500);
  t.deepEqual([read("n9"), table.put("n9", "k0", "old")], ["old", "done"]);
  table.start("n1", []);
  table.run(1_000);
  t.is(read("n9"), "timeout");
});

test("the last node serves its keys once all others have left, also if members omitted them first", (t) => {
  const { table, act, read } = cores(3);
  table.cut.add("n2>n1").add("n3>n1");
  table.members = ids(1);
  table.run(500);
  table.cut.delete("n2>n1");
  act("leave", ids(2), 500);
  t.is(read("n1"), "timeout");
  table.cut.clear();
  act("leave", ids(3), 500);
  t.is(read("n1"), "old");
});

test("neither half of four nodes goes on, until one of them accepts the loss", (t) => {
  const { table, read } = cores(4);
  for (const side of [ids(1, 2), ids(3, 4)]) for (const id of side) table.views.set(id, side);
  table.run(2_000);
  t.deepEqual([read("n1"), read("n3")], ["timeout", "timeout"]);
  table.core("n1").acceptLoss(table.now);
  table.run(2_000);
  t.deepEqual([read("n1"), read("n3")], ["old", "timeout"]);
});

test("a partition that outlasts keepDeletedMs restores no key, and the tombstones end after it", (t) => {
  const { table } = cores(7, { keepDeletedMs: 10_000 });
  for (const side of [ids(1, 2, 3, 4), ids(5, 6, 7)]) for (const id of side) table.views.set(id, side);
  table.run(2_000);
  const calls = keys.filter((key) => table.get("n1", key, 40) === "old");
  t.is(distinct(calls.map((key) => table.delete("n1", key))), "done");
  table.run(15_000);
  table.views.clear();
  table.run(8_000);
  t.is(distinct(calls.map((key) => table.get("n1", key))), "missing");
  t.deepEqual(
    calls.flatMap((key) => table.holders(key)),
    [],
  );
});
