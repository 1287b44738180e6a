import { isDeepStrictEqual } from "node:util";
import test from "ava";
import { decodeWithin, encodeCommand, NotKeptError, Replica, stateMachine, values } from "../../src/index.ts";
import { digestsAgree } from "../../src/internal.ts";

/** Its commands are the numbers of `changes`, and its queries are functions. */
const machineOf = (initial, ...changes) =>
  stateMachine({
    initial,
    apply: (state, number) => void changes[number](state),
    query: (state, ask) => ask(state),
  });
const at = { index: 1, term: 1, time: 0 };
const entry = (number) => encodeCommand({ kind: "plain", command: values().encode(number) });
const rows = () => ({ rows: Array.from({ length: 1_000 }, (_, id) => ({ id, text: "x".repeat(1_000) })) });
const ids = ({ rows }) => rows.map(({ id }) => id).join();

function chain(length, last = null, wrap = (next) => ({ next })) {
  let head = last;
  for (let i = 0; i < length; i++) head = wrap(head);
  return head;
}

function digestOf(machine) {
  const steps = machine.defaultDigest({});
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

async function restored(chunks) {
  const replica = new Replica(machineOf({}));
  await replica.restore(chunks, at);
  return replica;
}

test("a long chain of references works in the initial state, commands, results, snapshots and digests", async (t) => {
  const lengthOf = (head) => {
    let length = 0;
    for (let node = head; node; node = node.next) length++;
    return length;
  };
  const create = () =>
    stateMachine({ initial: { head: chain(12_000) }, apply: (state, list) => (state.list = list) });
  const [one, other, third] = [create(), create(), create()];
  t.is(lengthOf(one.apply(one.commands.decode(one.commands.encode(chain(12_000))), at)), 12_000);
  await other.restore(one.snapshot());
  third.apply(chain(12_000, 0), at);
  const [first, ...later] = [one, other, third].map(digestOf);
  t.deepEqual(
    later.map((digest) => digestsAgree(first, digest)),
    [true, false],
  );
});

test("the digest of a deep state does not depend on which objects are shared, and ends in a ring", (t) => {
  const shared = chain(300, 1);
  const digests = [() => shared, () => chain(300, 1)].map((part) => {
    const ring = {};
    ring.next = chain(300, ring);
    return digestOf(machineOf([part(), chain(150, part()), ring]));
  });
  t.true(digestsAgree(...digests));
});

test("a command may have a million levels, a stranger's value a thousand, and a state any number [slow]", async (t) => {
  const nested = (depth) => chain(depth, null, (inner) => [inner]);
  const codec = values();
  t.notThrows(() => codec.decode(codec.encode(nested(1_000_000))));
  const error = t.throws(() => void codec.encode(nested(1_000_001)), { instanceOf: NotKeptError });
  t.true(error.message.length < 500);
  t.truthy(decodeWithin(codec.encode(nested(1_001)), 1e9));
  t.throws(() => void decodeWithin(codec.encode(nested(1_002)), 1e9), { name: "ValueFormatError" });
  // This also has more objects than the writer numbers in one map.
  const [first, other] = [[], machineOf({})];
  await other.restore(machineOf([first, nested(2_100_000), first]).snapshot());
  t.true(other.query((state) => state[0] === state[2]));
});

test("a snapshot is restored from pieces that end anywhere, and refused if it is too short or too long", async (t) => {
  const shared = { n: 2 ** 40 };
  const initial = {
    all: [shared, -300, 1.5, 7n, "é".repeat(100), "\ud800", new Date(5), new Array(2), undefined, null, true],
    "a key that is too long for the cache": new Map([[shared, new Set([Buffer.of(1), Uint8Array.of(2, 3)])]]),
  };
  const bytes = Buffer.concat(machineOf(initial).snapshot());
  for (let size = 1; size <= bytes.length; size++) {
    const other = machineOf({ ...initial, added: 1 });
    await other.restore(
      (function* () {
        const reused = new Uint8Array(size);
        for (let from = 0; from < bytes.length; from += size)
          yield reused.subarray(0, bytes.copy(reused, 0, from));
      })(),
    );
    t.true(other.query((state) => isDeepStrictEqual(state, { ...initial, added: 1 })));
    const wrong = size < bytes.length ? [bytes.subarray(0, size)] : [bytes, Uint8Array.of(1)];
    await t.throwsAsync(other.restore(wrong), { name: "ValueFormatError" });
    t.throws(() => other.query(() => 1), { message: /no state until its restore/ });
  }
});

test("a restore decodes each chunk before it asks for the next", async (t) => {
  const chunks = (async function* () {
    for await (const chunk of new Replica(machineOf(rows)).snapshot()) {
      const isLarge = chunk.length > 100_000;
      yield isLarge ? chunk.fill(0x1f, 0, 1) : chunk;
      if (isLarge) t.fail("The damage was not noticed.");
    }
  })();
  await t.throwsAsync(restored(chunks), { name: "ValueFormatError" });
});

test("a command waits in steps for a large snapshot, which has the state of its beginning", async (t) => {
  for (const isInSteps of [true, false]) {
    const replica = new Replica(machineOf(rows, (state) => state.rows.at(-1).id++));
    const snapshots = [replica.snapshot(), replica.snapshot()];
    let steps = 0;
    if (isInSteps) while (!replica.step(entry(0), at)) steps++;
    else replica.apply(entry(0), at);
    t.is(steps > 3, isInSteps);
    t.is(
      replica.query((state) => state.rows.at(-1).id),
      1_000,
    );
    for (const chunks of snapshots) t.is((await restored(chunks)).query(ids), ids(rows()));
  }
});

test("no command waits for a snapshot whose reader has left", async (t) => {
  const replica = new Replica(machineOf(rows, () => {}));
  for await (const _ of replica.snapshot()) break;
  t.truthy(replica.step(entry(0), at));
});

test("a query that sorts, and a restore, do not damage a snapshot that has begun", async (t) => {
  const replica = new Replica(machineOf(rows));
  const chunks = replica.snapshot();
  replica.query((state) => void state.rows.reverse());
  await replica.restore(new Replica(machineOf({})).snapshot(), at);
  t.is((await restored(chunks)).query(ids), ids(rows()));
});

test("a value that a large snapshot cannot store fails the snapshot, and not the waiting command", async (t) => {
  const replica = new Replica(
    machineOf(
      rows,
      (state) => (state.check = () => 1),
      () => {},
    ),
  );
  replica.apply(entry(0), at);
  const chunks = replica.snapshot();
  t.is(replica.apply(entry(1), at).type, "result");
  await t.throwsAsync(Array.fromAsync(chunks), { instanceOf: NotKeptError, message: /\.check/ });
});
