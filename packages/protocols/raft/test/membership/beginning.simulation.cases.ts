import { all, list, scene, testBeginning, thrice } from "@coterie/consensus-suites/test/beginning";
import { testSecondGroup } from "@coterie/consensus-suites/test/second-group";
import { FirstEntry, firstEntryHeadBytes } from "@coterie/log-engine/internal";
import { json } from "@coterie/state-machine";
import test from "ava";
import { beginFrom, createRaft, createRaftGroups } from "../../src/index.ts";

testBeginning("Raft", createRaft, beginFrom);
testSecondGroup("Raft", createRaft, createRaftGroups, beginFrom);

/** A database that has `rows` before its group begins. */
function database(rows) {
  const codec = json();
  return {
    ...{ isOnDisk: true, commands: codec, results: codec, store() {}, async sync() {}, async close() {} },
    open: async () => new Map(),
    apply: (row) => rows.push(row),
    query: () => rows.join(),
    snapshot: () => [codec.encode(rows)],
    async restore(chunks) {
      rows.splice(0, rows.length, ...codec.decode(Buffer.concat(await Array.fromAsync(chunks))));
    },
  };
}

for (const [size, row] of Object.entries({ small: "old", large: "x".repeat(300_000) }))
  test(`a ${size} existing database reaches the members that join`, async (t) => {
    const g = scene(createRaft, { machine: ({ id }) => database(id === "n1" ? [row] : []) });
    await g.grow();
    t.true((await g.readAll()).every((rows) => rows === row));
    t.deepEqual(g.warnings, []);
  });

for (const way of ["the first entry", "a snapshot"])
  test(`before ${way} replaces the database of a joining node, it is saved unless it is empty`, async (t) => {
    const saysEmpty = { isEmpty: () => true };
    for (const [first, n2, n3] of [
      [[], database(["only copy"]), database([])],
      [["longer than the other"], database(["only copy"]), { ...database(["header"]), ...saysEmpty }],
    ]) {
      const machines = { n1: database([...first]), n2, n3 };
      const g = scene(createRaft, { machine: ({ id }) => machines[id], options: { trailingEntries: 0 } });
      for (const row of "abcdefgh") await g.write("n1", row);
      if (way === "a snapshot") await g.world.call("n1", (member) => member.takeSnapshot());
      await g.grow();
      t.deepEqual(await g.readAll(), thrice([...first, ..."abcdefgh"].join()));
      t.is(g.warnings.length, 1);
      const [path] = /raft\/g\/own-state-\w+.snapshot/.exec(g.warnings[0]);
      const saved = await g.world.call("n2", async () =>
        (await g.world.host("n2").disk.open(path)).read(0, 999),
      );
      const before = (host) => host.id === "n1" && beginFrom(host, "g", [saved]);
      t.is(await scene(createRaft, { before, machine: () => database([]) }).read("n1"), "only copy");
    }
  });

test("a founder with an existing database stops and keeps it, if an empty founder is the first leader", async (t) => {
  const rows = ["old"];
  const machine = ({ id }) => database(id === "n1" ? rows : []);
  const g = scene(createRaft, { voters: () => all, machine, options: { priorities: { n2: 1 } } });
  await g.world.runFor(5_000);
  t.like(g.world.failures, [{ node: "n1", error: { name: "GroupStateError" } }]);
  t.deepEqual(rows, ["old"]);
});

test("the size of a first entry shows whether it has the state", (t) => {
  for (const n of [0, 2 ** 31]) {
    const head = {
      groupId: n,
      bytes: n,
      crc32: n,
      version: n,
      isOnDisk: n > 0,
      enforcesDigests: true,
      state: new Uint8Array(),
    };
    t.is(FirstEntry.encode(head).finish().length, firstEntryHeadBytes);
  }
});

async function exported() {
  const g = scene(createRaft);
  await g.write("n1", "one");
  return Buffer.concat(await g.world.call("n1", (member) => Array.fromAsync(member.exportSnapshot())));
}

test("beginFrom refuses an export with a changed or missing byte, and stores nothing of it", async (t) => {
  const bytes = await exported();
  const names = new Set();
  async function before(host) {
    if (host.id !== "n1") return;
    for (const [at, byte] of bytes.entries())
      for (const source of [[bytes.subarray(0, at)], [bytes.with(at, byte ^ 16)], "a/path"])
        names.add(await beginFrom(host, "g", source).catch(({ name }) => name));
  }
  const g = scene(createRaft, { before });
  t.is(await g.read("n1"), "");
  t.deepEqual([...names], ["SnapshotFormatError"]);
});

test("a group on a shared journal begins from an export", async (t) => {
  const bytes = await exported();
  const g = scene(async (host, { voters }) => {
    const groups = await createRaftGroups(host);
    if (voters.length > 0) await groups.beginFrom("g", [bytes]);
    return groups.open("g", { voters, stateMachine: list() });
  });
  await g.grow();
  t.deepEqual(await g.readAll(), thrice("one"));
});

test("founders with different large states in memory all get their first leader's", async (t) => {
  const g = scene(createRaft, { voters: () => all, machine: ({ id }) => list([id.repeat(150_000)]) });
  t.is(new Set(await g.readAll()).size, 1);
  t.regex(g.warnings.join(), /began with another state/);
});
