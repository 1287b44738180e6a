import assert from "node:assert/strict";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { Table } from "../support/cores.ts";

const kinds = ["members", "ring", "kademlia"];
const keysOf = (count, from = 0) => Array.from({ length: count }, (_, i) => `key ${from + i}`);
const entriesOf = (records) => {
  const entries = new Map();
  for (const { kind } of records)
    if (kind.$case === "entry") entries.set(kind.value.key, kind.value);
    else if (kind.$case === "dropped") entries.delete(kind.value);
  return entries;
};

const step = (name, fields = {}) => fc.record({ name: fc.constant(name), node: fc.nat(), ...fields });
const key = fc.constantFrom(...keysOf(6));
const steps = swarm(
  [
    step("put", { key, length: fc.constantFrom(1, 1, 200, 700) }),
    fc.oneof(step("delete", { key }), step("race", { key })),
    step("get", { key }),
    step("isolate"),
    step("run", { ms: fc.constantFrom(1, 60, 700) }),
    step("restart", { isCompacted: fc.boolean() }),
    step("change", { how: fc.constantFrom("join", "fail", "leave") }),
  ],
  40,
);
const settings = fc.record({ batchBytesMax: fc.constantFrom(300, 4_000), origin: origins });

test("reads return the last confirmed write while nodes join, leave, fail and restart [slow]", async (t) => {
  const situations = new Situations(
    ...["join", "fail", "leave", "an unconfirmed write", "two writes at once"],
    ...["a write during a handover", "a restart during a handover", "an entry that fills a message"],
  );
  const propertyOf = (kind) =>
    fc.property(steps, settings, (plan, options) => {
      const table = new Table(5, { kind, ...options });
      /** What a read may return: the last confirmed write, and the unconfirmed ones after it. */
      const allowed = new Map(keysOf(6).map((key) => [key, [undefined]]));
      let [serial, changedAt, isolated] = [0, -Infinity, undefined];
      const isHandingOver = () => table.now < changedAt + 3_000;
      const write = (id, key, value) => {
        situations.reach("a write during a handover", isHandingOver());
        const ending = value === undefined ? table.delete(id, key) : table.put(id, key, value);
        situations.reach("an unconfirmed write", ending !== "done");
        assert.ok(ending === "done" || isolated, `${ending} without a fault`);
        allowed.set(key, ending === "done" ? [value] : [...allowed.get(key), value]);
      };
      const calm = () => {
        if (isolated) changedAt = table.now;
        table.cut.clear();
        isolated = undefined;
        table.run(Math.max(0, changedAt + 3_000 - table.now));
      };
      const actions = {
        put(id, { key, length }) {
          situations.reach("an entry that fills a message", length > options.batchBytesMax);
          write(id, key, `${++serial}`.padEnd(length, "."));
        },
        delete: (id, { key }) => write(id, key, undefined),
        race(id, { key }) {
          if (isolated) return;
          const values = [`${++serial}`, `${++serial}`];
          const other = table.members.find((node) => node !== id);
          const { ending } = table.begin(other, key, { value: Buffer.from(values[0]), deleted: false });
          write(id, key, values[1]);
          table.run(5_000, () => ending() !== undefined);
          situations.reach("two writes at once", ending()?.type === "done");
          const winner = table.get(id, key);
          assert.ok(values.includes(winner));
          allowed.set(key, [winner]);
        },
        get(id, { key }) {
          const found = table.get(id, key, isolated ? 500 : 5_000);
          if (found !== "timeout" || !isolated)
            assert.ok(allowed.get(key).includes(found), `${key} is ${found}`);
        },
        isolate(id) {
          const wasIsolated = isolated;
          calm();
          if (wasIsolated) return;
          isolated = id;
          for (const other of table.members)
            if (other !== id) table.cut.add(`${id}>${other}`).add(`${other}>${id}`);
        },
        run: (_, { ms }) => table.run(ms),
        restart(id, { isCompacted }) {
          situations.reach("a restart during a handover", isHandingOver());
          const records = table.disk(id, isCompacted);
          table.stop(id);
          table.start(id, records);
        },
        change(id, { how }) {
          calm();
          if (how !== "join" && table.members.length === 5) {
            table.join(`new${++serial}`);
            table.run(3_000);
          }
          if (how === "leave") assert.ok(table.leave(id), `${id} cannot leave`);
          if (how === "join") table.join(`new${++serial}`);
          else table.fail(id);
          situations.reach(how);
          changedAt = table.now;
        },
      };
      for (const next of plan) actions[next.name](table.members[next.node % table.members.length], next);
      calm();
      for (const id of table.members) {
        for (const key of allowed.keys()) actions.get(id, { key });
        assert.equal(table.metrics(id).calls, 0);
      }
      for (const [key, values] of allowed)
        if (!values.includes(undefined)) assert.ok(table.holders(key).length >= 3, `${key} lacks copies`);
    });
  for (const [kind, numRuns] of Object.entries({ members: 6, ring: 14, kademlia: 25 }))
    await fc.assert(propertyOf(kind), { numRuns });
  t.deepEqual(situations.missed, []);
});

for (const kind of kinds) {
  test(`${kind}: a node restarted from its disk has the same entries as before, also from a compacted journal`, (t) => {
    const table = new Table(5, { kind });
    for (const key of keysOf(30)) table.put("n1", key, key);
    // Another node takes over some of its values.
    table.join("n6");
    table.run(5_000);
    for (const key of keysOf(10)) table.delete("n2", key);
    table.run(3_000);
    const isDropped = ({ kind }) => kind.$case === "dropped";
    // On a small Kademlia table, all nodes keep all values.
    const id = table.members.find((node) => table.disk(node).some(isDropped)) ?? "n3";
    for (const isCompacted of [false, true]) {
      const before = table.core(id).replica;
      const records = table.disk(id, isCompacted);
      t.deepEqual(
        entriesOf(records),
        new Map([...before.store.values()].map(({ entry }) => [entry.key, entry])),
      );
      table.stop(id);
      table.start(id, records);
      const { replica } = table.core(id);
      t.deepEqual(replica.store.sum(0, 0), before.store.sum(0, 0));
      t.is(replica.store.bytes, before.store.bytes);
      t.like(replica.state, { members: before.state.members, complete: before.state.complete });
      table.run(3_000);
    }
  });

  test(`${kind}: a new node gets more entries than fit into a message, and one that is larger than a message`, (t) => {
    const table = new Table(7, { kind, batchBytesMax: 1_000 });
    for (const key of keysOf(150)) table.put("n1", key, key);
    table.put("n1", "large", "x".repeat(3_000));
    for (const id of ["n2", "n3"]) table.fail(id);
    table.join("n8");
    table.run(8_000);
    for (const key of [...keysOf(150), "large"]) t.true(table.holders(key).length >= 3, key);
    t.is(table.get("n8", "large"), "x".repeat(3_000));
  });

  test(`${kind}: a call that fails leaves nothing behind, and the next one succeeds`, (t) => {
    const table = new Table(5, { kind });
    const others = ["n2", "n3", "n4", "n5"];
    for (let i = 0; i < 3; i++) {
      for (const id of others) table.cut.add(`n1>${id}`).add(`${id}>n1`);
      t.is(table.put("n1", "a", `lost ${i}`), "timeout");
      t.is(table.get("n1", "a", 500), "timeout");
      table.cut.clear();
      table.run(1_000);
      t.is(table.metrics("n1").calls, 0);
      t.is(table.put("n1", "a", `${i}`), "done");
      t.is(table.get("n2", "a"), `${i}`);
    }
  });

  test(`${kind}: a call continues when its node is connected again`, (t) => {
    const table = new Table(5, { kind });
    const cutOff = () => {
      for (const id of table.members.slice(1)) table.cut.add(`n1>${id}`).add(`${id}>n1`);
    };
    table.put("n2", "a", "1");
    cutOff();
    const { ending, call } = table.begin("n1", "a", undefined);
    table.run(1_000);
    t.is(ending(), undefined);
    table.cut.clear();
    table.run(10_000, () => ending() !== undefined);
    t.is(ending()?.type, "done");
    t.is(new TextDecoder().decode(call.found.value), "1");
  });

  test(`${kind}: a node that missed writes gets them without any read`, (t) => {
    const table = new Table(5, { kind });
    const missed = table.lookup("n1", "a")[2];
    for (const id of table.members) table.cut.add(`${id}>${missed}`);
    const writer = table.members.find((id) => id !== missed);
    t.is(table.put(writer, "a", "1"), "done");
    table.run(5_000);
    t.false(table.holders("a").includes(missed));
    table.cut.clear();
    table.run(10_000);
    t.true(table.holders("a").includes(missed));
  });

  test(`${kind}: full nodes reject new values, but not deletions, which make room again`, (t) => {
    const table = new Table(5, { kind, copies: 5 - (kind === "ring"), bytesMax: 5_000 });
    const value = "x".repeat(400);
    let stored = 0;
    while (table.put("n1", `key ${stored}`, value) === "done") stored++;
    t.true(stored > 8 && stored < 16, `${stored}`);
    t.is(table.metrics("n1").calls, 0);
    t.is(table.put("n2", "key 0", "y".repeat(400)), "done", "a value of the same size fits");
    for (const key of keysOf(5)) t.is(table.delete("n2", key), "done");
    t.is(table.put("n1", "another", value), "done");
    t.is(table.get("n3", "another"), value);
    t.is(table.get("n3", "key 5"), value);
  });

  test(`${kind}: tombstones are dropped once all nodes have them, and a node that was away longer learns of them`, (t) => {
    const table = new Table(6, { kind, keepDeletedMs: 10_000, bytesMax: 5_000 });
    for (const key of keysOf(12)) table.put("n1", key, "old");
    table.run(3_000);
    const records = [...table.disk("n4")];
    table.fail("n4");
    for (const key of keysOf(8)) table.delete("n1", key);
    table.run(25_000);
    const stored = ["n1", "n2", "n3", "n5", "n6"].reduce((sum, id) => sum + table.metrics(id).entries, 0);
    if (kind !== "kademlia") t.is(stored, 3 * 4);
    table.join("n4", records);
    table.run(5_000);
    for (const [i, key] of keysOf(12).entries())
      for (const id of ["n4", "n2"]) t.is(table.get(id, key), i < 8 ? undefined : "old", `${id}: ${key}`);
  });
}

test("kademlia: earlier owners do not bring back a value when its tombstone is dropped", (t) => {
  const table = new Table(3, { kind: "kademlia", keepDeletedMs: 6_000, bytesMax: 1_000 });
  const keys = keysOf(4);
  for (const key of keys) table.put("n1", key, "old");
  table.run(4_000);
  for (const id of ["n4", "n5", "n6"]) table.join(id);
  table.run(8_000);
  t.true(keys.some((key) => table.holders(key).length > 3));
  for (const key of keys) table.delete("n1", key);
  // Later tombstones take the room of these.
  for (let round = 0; round < 3; round++) {
    for (const key of keysOf(4, 10 + 4 * round)) table.delete("n1", key);
    table.run(8_000);
  }
  for (const key of keys) t.deepEqual([table.holders(key), table.get("n2", key)], [[], undefined], key);
});

test("a write that begins after another one was confirmed wins, although its node's clock is behind", (t) => {
  for (const kind of kinds) {
    const table = new Table(5, { kind });
    const ahead = { after: { wallMs: 9_000_000, logical: 0, writer: "" } };
    t.is(table.put("n1", "a", "first", ahead), "done");
    t.is(table.put("n2", "a", "second"), "done");
    t.is(table.get("n3", "a"), "second", kind);
  }
});

test("a read repairs a replica that missed a write", (t) => {
  for (const kind of kinds) {
    const table = new Table(5, { kind, repairIntervalMs: 1_000_000 });
    table.put("n1", "a", "old");
    table.run(2_000);
    const [writer, , missed] = table.lookup("n1", "a");
    const valueThere = () => new TextDecoder().decode(table.core(missed).replica.store.get("a").value);
    for (const id of table.members) table.cut.add(`${id}>${missed}`);
    t.is(table.put(writer, "a", "new"), "done");
    table.run(5_000);
    table.cut.clear();
    t.is(valueThere(), "old");
    const reader = kind === "kademlia" ? writer : missed;
    t.is(table.get(reader, "a"), "new", kind);
    table.run(100);
    t.is(valueThere(), "new", kind);
  }
});

test("values that were written on two sides of a partition are merged", (t) => {
  const merge = (later, earlier) => {
    const [one, other] = [later, earlier].map(({ value }) => new TextDecoder().decode(value));
    const letters = [...new Set(one + other)].sort().join("");
    return { value: new TextEncoder().encode(letters), deleted: false };
  };
  for (const kind of kinds) {
    const table = new Table(5, { kind, merge });
    table.put("n1", "a", "a");
    for (const letter of ["b", "c"]) table.put("n2", "a", letter);
    t.is(table.get("n3", "a"), "abc", kind);
    table.fail("n4");
    table.run(3_000);
    table.join("n4");
    table.run(3_000);
    t.is(table.get("n4", "a"), "abc", kind);
  }
});

test("kademlia: calls that were given up before a node found others are not repeated for ever", (t) => {
  const table = new Table(1, { kind: "kademlia", isFirst: false });
  const core = table.core("n1");
  const isCalm = () => core.deadline > table.now + 200;
  t.true(isCalm());
  const numbers = [core.lookup("a", table.now), core.call("a", undefined, table.now).number];
  table.run(1_000);
  t.false(isCalm());
  for (const number of numbers) core.abandon(number);
  table.run(100);
  t.true(isCalm());
});

test("members: new owners copy from distant earlier owners while a listed member is dead", (t) => {
  const table = new Table(3);
  const keys = keysOf(12);
  table.stop("n2");
  for (const key of keys) table.put("n1", key, key);
  table.stop("n3");
  // Of the two nodes that are left, only n1 has the values.
  table.start("n2");
  const joined = ["n4", "n5", "n6", "n7", "n8"];
  for (const id of joined) table.join(id);
  table.run(4_000);
  for (const id of joined) t.is(table.metrics(id).complete, 1, id);
  for (const key of keys) t.is(table.get("n6", key, 300), key);
});

/** A Kademlia table with one value, its owners, and a node without a copy. */
function withOneValue() {
  const table = new Table(6, { kind: "kademlia" });
  const owners = table.lookup("n1", "a");
  table.put(owners[0], "a", "1");
  table.run(100);
  return { table, owners, reader: table.members.find((id) => !owners.includes(id)) };
}

test("kademlia: a read waits for owners that have all just fallen silent, and does not report the key as missing", (t) => {
  const { table, owners, reader } = withOneValue();
  for (const owner of owners)
    for (const id of table.members) table.cut.add(`${id}>${owner}`).add(`${owner}>${id}`);
  const { call, ending } = table.begin(reader, "a", undefined);
  table.run(1_000);
  t.is(ending(), undefined);
  table.cut.clear();
  table.run(10_000, () => ending() !== undefined);
  t.is(new TextDecoder().decode(call.found.value), "1");
});

test("kademlia: a key is missing once its owners have been silent for long, or at once if they have left", (t) => {
  const failed = withOneValue();
  for (const owner of failed.owners) failed.table.fail(owner);
  t.is(failed.table.get(failed.reader, "a", 500), "timeout");
  failed.table.run(30_000);
  t.is(failed.table.get(failed.reader, "a", 500), undefined);
  const table = new Table(6, { kind: "kademlia" });
  for (const owner of failed.owners) {
    table.leave(owner);
    table.fail(owner);
  }
  t.is(table.get(failed.reader, "a", 500), undefined);
});

test("kademlia: the first node is no majority alone once it has met others, even before its next round", (t) => {
  const table = new Table(1, { kind: "kademlia" });
  for (const id of ["n2", "n3"]) table.join(id);
  table.run(100);
  for (const id of ["n2", "n3"]) table.stop(id);
  // This read finds that the others are silent.
  table.get("n1", "a", 500);
  t.is(table.put("n1", "a", "1"), "timeout");
});
