import test from "ava";
import { BatchPool } from "../src/core/batches/batch-pool.ts";
import { bytesOf, Requests } from "../src/core/batches/requests.ts";

const data = (length) => new Uint8Array(length);
const idsOf = (batch) => batch?.commands.map(({ id }) => id);
const open = (batchBytesMax = 10_000) => new Requests({ ids: 100, after: 1_000 }, batchBytesMax);

test("commands are combined up to the size of a batch, and a larger command gets its own batch", (t) => {
  const requests = open(500);
  // 192 bytes for the batch, and 24 for each command: the first two fit exactly.
  for (const length of [100, 160, 1, 1_000, 2]) requests.command(data(length));
  const batches = [1, 2, 3, 4].map(() => requests.take(0));
  t.deepEqual(batches.map(idsOf), [[100, 101], [102], [103], [104]]);
  t.is(bytesOf(batches[0]), 500);
  t.deepEqual(
    batches.map(({ sequence }) => sequence),
    [1_001, 1_002, 1_003, 1_004],
  );
  t.is(requests.take(0), undefined);
});

test("at most eight batches are in flight, and later requests share the next one", (t) => {
  const requests = open();
  for (let i = 0; i < 8; i++) {
    requests.command(data(1));
    t.truthy(requests.take(0));
  }
  const [command, read] = [requests.command(data(1)), requests.read()];
  t.is(requests.take(0), undefined);
  t.deepEqual([...requests.sequences], [1_001, 1_002, 1_003, 1_004, 1_005, 1_006, 1_007, 1_008]);
  t.deepEqual(requests.decided(1_001), []);
  t.deepEqual(idsOf(requests.take(0)), [command]);
  t.is(requests.take(0), undefined);
  for (let sequence = 1_002; sequence <= 1_009; sequence++)
    t.deepEqual(requests.decided(sequence), sequence === 1_009 ? [read] : []);
  t.deepEqual([...requests.sequences], []);
});

test("requests that were overtaken are sent again, in their order and before new ones", (t) => {
  const requests = open();
  const sent = [1, 2, 3].map(() => {
    const ids = [requests.command(data(1)), requests.read()];
    requests.take(0);
    return ids;
  });
  const [later, read] = [requests.command(data(1)), requests.read()];
  t.deepEqual(requests.decided(1_003), [sent[2][1]]);
  const again = requests.take(1_003);
  t.deepEqual(idsOf(again), [sent[0][0], sent[1][0], later]);
  t.is(again.sequence, 1_004);
  t.deepEqual(requests.decided(1_004), [sent[0][1], sent[1][1], read]);
  t.is(requests.take(0), undefined);
});

test("requests are cancelled until they are in a batch", (t) => {
  const requests = open();
  const [first, second, read, other] = [
    requests.command(data(1)),
    requests.command(data(1)),
    requests.read(),
    requests.read(),
  ];
  t.false(requests.cancel(first), "it cannot take effect");
  t.true(requests.cancel(read));
  t.deepEqual(idsOf(requests.take(0)), [second]);
  t.true(requests.cancel(second), "it may still take effect");
  t.deepEqual(requests.decided(1_001), [other]);
  const only = requests.command(data(1));
  requests.cancel(only);
  t.is(requests.take(0), undefined);
});

test("the next batch follows the last one in the chain, even if that is from before a restart", (t) => {
  const requests = open();
  const sequenceAfter = (last) => {
    requests.command(data(1));
    return requests.take(last).sequence;
  };
  t.deepEqual([5_000, 0, 5_001, 5_002].map(sequenceAfter), [5_001, 5_002, 5_003, 5_004]);
});

const batch = (origin, sequence, bytes = 100) => ({
  batch: { origin, sequence, commands: [] },
  digest: "",
  bytes,
});
const namesOf = (batches) => batches.map(({ origin, sequence }) => `${origin}${sequence}`).join(" ");

test("a block has the members' batches in turns, each member's in order, and none after one that does not fit", (t) => {
  const pool = new BatchPool();
  t.true(pool.isEmpty);
  for (const [origin, sequence, bytes] of [
    ["a", 3],
    ["a", 1],
    ["a", 2],
    ["b", 7, 500],
    ["b", 8, 1],
    ["c", 1],
  ])
    pool.add(batch(origin, sequence, bytes));
  t.is(namesOf(pool.take(10_000)), "a1 b7 c1 a2 b8 a3");
  t.is(namesOf(pool.take(400)), "a1 c1 a2 a3");
  t.is(namesOf(pool.take(399)), "a1 c1 a2");
  t.is(namesOf(pool.take(700)), "a1 b7 c1");
  pool.removeThrough("a", 2);
  pool.removeThrough("x", 2);
  t.is(pool.get("a", 2), undefined);
  t.is(pool.get("a", 3).batch.sequence, 3);
  t.is(namesOf(pool.take(10_000)), "a3 b7 c1 b8");
  pool.retain((origin) => origin === "b");
  t.is(namesOf(pool.take(10_000)), "b7 b8");
  pool.removeThrough("b", 8);
  t.true(pool.isEmpty);
});

test("a member can have 64 batches waiting, and more once some are in the chain", (t) => {
  const pool = new BatchPool();
  for (let sequence = 1; sequence <= 64; sequence++) {
    t.true(pool.hasRoom("a"));
    pool.add(batch("a", sequence));
  }
  t.false(pool.hasRoom("a"));
  t.true(pool.hasRoom("b"));
  pool.removeThrough("a", 1);
  t.true(pool.hasRoom("a"));
});
