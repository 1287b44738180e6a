import { join } from "node:path";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { allKeys } from "../../src/core/key-range.ts";
import { RangeCounts } from "../../src/core/keyspace/range-counts.ts";
import { leaseFields, leaseOf } from "../../src/core/lease-id.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";

const wide = 2n ** 63n - 1n;
const transaction = (...steps) => ({ type: "transaction", if: [], do: steps, else: [] });
const put = (key, lease = 0) => ({ type: "put", key, value: "x", ...leaseFields(lease) });
const run = (machine, command) =>
  machine.apply(machine.commands.decode(machine.commands.encode(command)), { index: 1, time: 0, term: 1 });
const page = (machine, revision, limit) =>
  machine.query({ revision, if: [], do: [{ type: "get", keys: allKeys, limit, counts: true }], else: [] })
    .answers[0];

async function* streamOf(chunks) {
  yield* chunks;
}

/** Each function opens a machine, and returns it with a function that restarts it. */
const kinds = {
  "in memory": async () => {
    const restart = async (before) => {
      const machine = new Machine();
      await machine.restore(streamOf(before.snapshot()));
      return machine;
    };
    return [new Machine(), restart];
  },
  "on disk": async (t) => {
    const folder = temporaryFolder(t);
    const machine = new DiskMachine(join(folder, "store.sqlite"), stateLimits, 0);
    await machine.open();
    t.teardown(() => machine.close());
    const restart = async () => {
      await machine.store(new Map());
      await machine.close();
      await machine.open();
      await machine.restore(streamOf([...machine.snapshot()]), new Map());
      return machine;
    };
    return [machine, restart];
  },
};

for (const [kind, open] of Object.entries(kinds)) {
  test(`${kind}: 64-bit lease ids, the quota and the changes of the compacted revision survive a restart`, async (t) => {
    let [machine, restart] = await open(t);
    for (const id of [wide, wide - 1n, -wide])
      run(machine, { type: "grant", ttlMs: 1_000, ...leaseFields(id) });
    run(machine, transaction(put("a", wide), put("b", wide - 1n), put("c", -wide), put("d")));
    run(machine, transaction({ type: "delete", keys: { from: "d", to: null } }, put("e", wide)));
    run(machine, { type: "compact", revision: 3 });
    run(machine, { type: "limit", bytesMax: 700 });
    machine = await restart(machine);
    const changes = machine.state.keyspace.atCompacted.map((one) => [one.key, one.version, leaseOf(one)]);
    t.deepEqual(changes, [
      ["d", 0, 0],
      ["e", 1, wide],
    ]);
    t.deepEqual(run(machine, transaction(put("f"))), { refused: "full", limit: 700 });
    run(machine, { type: "revoke", ...leaseFields(wide) });
    machine = await restart(machine);
    t.deepEqual(page(machine, 0, 9).entries.map(leaseOf), [wide - 1n, -wide]);
    t.deepEqual([...machine.state.leases].map(({ keys }) => [...keys]).sort(), [["b"], ["c"]]);
    t.deepEqual([page(machine, 3, 1).count, page(machine, 4, 1).count], [4, 2]);
  });

  test(`${kind}: loaded entries keep their revisions and leases, also if a piece is repeated`, async (t) => {
    let [machine, restart] = await open(t);
    run(machine, { type: "grant", ttlMs: 1_000, lease: 7 });
    const entry = { key: "a", value: "x", created: 40, revision: 50, version: 3, lease: 7 };
    const entries = [entry, { ...entry, key: "of an ended lease", lease: 8 }];
    for (let i = 0; i < 2; i++) run(machine, { type: "load", revision: 100, entries });
    machine = await restart(machine);
    t.deepEqual(page(machine, 0, 9).entries, [entry]);
    t.like(machine.state.keyspace, { size: 1, revision: 100, compacted: 100 });
    t.is(run(machine, { type: "revoke", lease: 7 }).revision, 101);
  });
}

test("the counts of abandoned listings are forgotten, the oldest first", (t) => {
  const counts = new RangeCounts();
  for (let revision = 1; revision <= 257; revision++) counts.remember(allKeys, revision, revision);
  t.deepEqual(
    [1, 2, 2, 257].map((revision) => counts.take(allKeys, revision)),
    [undefined, 2, undefined, 257],
  );
});

test("only commands that version 0 would apply differently need version 2", (t) => {
  const grant = { type: "grant", ttlMs: 1_000 };
  const earlier = [transaction(put("a", 7)), { ...grant, lease: 7 }, { type: "compact", revision: 1 }];
  const later = [
    { ...transaction(put("a")), version: 2 },
    { ...grant, ...leaseFields(wide) },
    { type: "limit", bytesMax: 1 },
    { type: "load", revision: 1, entries: [] },
  ];
  const { commands, versionOf } = new Machine();
  const versions = [...earlier, ...later].map((one) => versionOf(commands.decode(commands.encode(one))));
  t.deepEqual(versions, [0, 0, 0, 2, 2, 2, 2]);
});
