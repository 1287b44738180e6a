import { OptionError } from "@coterie/options";
import test from "ava";
import { json, stateMachine, values } from "../../src/index.ts";
import { differingParts, fingerprintOf, namesOf, serviceMachine } from "../../src/internal.ts";

const stock = stateMachine({
  initial: { left: 10, log: [] },
  check: (state, { take }, prepared) =>
    prepared.reduce((sum, other) => sum + other.take, take) > state.left ? "sold-out" : undefined,
  apply(state, { take }, _at, emit) {
    state.left -= take;
    state.log.push(take);
    emit(state.log);
    return state.log;
  },
  query: (state) => state.left,
});

function service(definition = stock, limits = [1_000, 100, 100]) {
  const machine = serviceMachine(definition);
  const at = { index: 0, time: 0, term: 1 };
  const run = (command) => {
    at.index++;
    return machine.apply(machine.commands.decode(machine.commands.encode({ limits, ...command })), { ...at });
  };
  const keyed = (key, subject) => key && { key: [key, fingerprintOf(subject)] };
  return {
    machine,
    at,
    run,
    take: (take, key?) => run({ op: "apply", command: { take }, ...keyed(key, take) }),
    prepare: (id, takes, key?) =>
      run({
        op: "prepare",
        id,
        commands: takes.map((take) => ({ take })),
        participants: [],
        ...keyed(key, takes),
      }),
    left: () => machine.query({ op: "read", query: null }).answer,
    events: (after) =>
      machine.query({ op: "events", after })?.events.map(([to, bytes]) => [to, values().decode(bytes)]),
  };
}

async function* chunksOf(machine) {
  yield* machine.snapshot();
}

test("service: a key keeps its result or refusal, although the state changes", (t) => {
  const { take, left } = service();
  t.deepEqual(take(3, "a"), { is: "applied", result: [3] });
  t.deepEqual(take(8, "b"), { is: "refused", reason: "sold-out" });
  take(-20);
  t.deepEqual(
    [take(3, "a"), take(8, "b"), take(4, "a")],
    [{ is: "applied", result: [3] }, { is: "refused", reason: "sold-out" }, { is: "reused" }],
  );
  t.is(left(), 27);
});

test("service: a full table refuses new keys, and drops none before its time", (t) => {
  const { take, prepare, at, left } = service(stock, [5_000, 2, 100]);
  take(1, "a");
  prepare("t", [1], "b");
  at.time = 4_999;
  t.deepEqual([take(1, "c").is, take(1, "a").is, take(1).is], ["full", "applied", "applied"]);
  t.is(left(), 8);
  at.time = 6_000;
  t.is(take(1, "c").is, "applied");
});

test("service: prepared commands hold their key and count in each check until they end", (t) => {
  const { take, prepare, run, left, machine } = service();
  t.is(prepare("t1", [6, 5]).is, "refused");
  t.is(prepare("t2", [6], "k").is, "prepared");
  t.deepEqual(
    [take(5).is, prepare("t3", [6], "k").is, prepare("t2", [1]).is],
    ["blocked", "held", "refused"],
  );
  t.true(machine.query({ op: "holds", id: "other", key: "k" }));
  run({ op: "abort", id: "t2" });
  t.is(prepare("t3", [6], "k").is, "prepared");
  t.is(left(), 10);
  for (const op of ["commit", "commit", "abort"]) run({ op, id: "t3" });
  t.deepEqual([left(), prepare("t4", [6], "k").is, machine.query({ op: "prepared" })], [4, "applied", []]);
});

test("service: the feed continues only after an event that it has, or has dropped last", (t) => {
  const { take, events } = service(stock, [1_000, 100, 2]);
  take(1);
  take(2);
  t.deepEqual(events([0, 0, 0]), [
    [[1, 1, 1], [1]],
    [
      [2, 1, 2],
      [1, 2],
    ],
  ]);
  take(3);
  t.is(events([1, 1, 1]).length, 2);
  t.deepEqual(events([3, 1, 3]), []);
  for (const lost of [
    [0, 0, 0],
    [2, 7, 2],
    [2, 1, 9],
    [4, 1, 4],
  ])
    t.is(events(lost), undefined);
});

test("service: a snapshot has the keys, prepared commands and events, and a new field gets its initial value", async (t) => {
  const old = service();
  old.take(3, "a");
  old.prepare("t", [2]);
  const { check, apply } = stock.definition;
  const next = service(
    stateMachine({ initial: { left: 0, log: [], sold: 7 }, check, apply, query: (state) => state }),
  );
  await next.machine.restore(chunksOf(old.machine));
  t.deepEqual(next.take(3, "a").result, [3]);
  next.run({ op: "commit", id: "t" });
  t.deepEqual(next.left(), { left: 5, log: [3, 2], sold: 7 });
  t.is(next.events([0, 0, 0]).length, 2);
});

test("service: it refuses a plain group's data, and a plain group refuses its data", async (t) => {
  const plain = stateMachine({ initial: { left: 10 }, apply: () => {} });
  const served = serviceMachine(plain);
  await t.throwsAsync(served.fresh().restore(chunksOf(plain)), { message: /without serveGroup/ });
  await t.throwsAsync(plain.fresh().restore(chunksOf(served)), { message: /belongs to a service/ });
  t.throws(() => served.commands.decode(plain.commands.encode({ op: "tick" })), {
    message: /without serveGroup/,
  });
  t.throws(() => plain.commands.decode(served.commands.encode({ op: "tick" })));
  t.throws(() => stock.fresh(), { message: /Only a service calls check/ });
});

test("service: it refuses what it cannot run, and survives a result that it cannot store", (t) => {
  const base = { initial: {}, apply: () => () => {} };
  for (const wrong of [{ apply: async () => {} }, { check: async () => {} }, { commands: json() }])
    t.throws(() => serviceMachine(stateMachine({ ...base, ...wrong })), { instanceOf: OptionError });
  t.throws(() => serviceMachine({ apply() {} }), { instanceOf: OptionError });
  const { take } = service(stateMachine(base));
  t.deepEqual([take(1, "a").is, take(1, "a").is], ["not-kept", "not-kept"]);
});

test("service: a fingerprint ignores the order of fields, and stays the same in all releases", (t) => {
  t.is(fingerprintOf({ a: 1, b: [2n, "x"] }), fingerprintOf({ b: [2n, "x"], a: 1, c: undefined }));
  t.is(fingerprintOf(new Set([1, 2])), fingerprintOf(new Set([2, 1])));
  const different = [
    1,
    1n,
    [],
    {},
    new Set(),
    new Map(),
    "1",
    [1],
    { a: 1 },
    { b: 1 },
    new Date(1),
    Uint8Array.of(1),
    new Map([[1, 2]]),
    null,
  ];
  t.is(new Set(different.map(fingerprintOf)).size, different.length);
  t.is(fingerprintOf({ account: "ada", amount: 5 }), 1189019765);
});

test("service: stored commands and outcomes keep their bytes", (t) => {
  const { commands, results } = serviceMachine(stock);
  const limits = [1, 2, 3];
  const stored = [
    [commands, { op: "apply", limits, command: 4 }, "1ffe10040401040204030404"],
    [commands, { op: "apply", limits, command: 4, key: ["k", 5] }, "1ffe10050401040204030404100207016b0405"],
    [
      commands,
      { op: "commit", id: "t", limits },
      "1ffe110307026f700706636f6d6d69740702696407017407066c696d6974731003040104020403",
    ],
    [results, { is: "applied", result: undefined }, ""],
    [results, { is: "applied", result: [7] }, "100110010407"],
    [results, { is: "refused", reason: "no" }, "1102070269730707726566757365640706726561736f6e07026e6f"],
  ];
  for (const [codec, value, hex] of stored) {
    t.is(codec.encode(value).toHex(), hex);
    t.deepEqual(codec.decode(Uint8Array.fromHex(hex)), value);
  }
});

test("service: a lower timeout frees the room of older keys too", (t) => {
  const limits = [3_600_000, 1, 100];
  const { take, at } = service(stock, limits);
  take(1, "a");
  at.time = 6_000;
  t.is(take(1, "b").is, "full");
  [limits[0], at.time] = [5_000, 7_000];
  t.is(take(1, "b").is, "applied");
});

test("service: a refusal that only another transaction causes is not stored", (t) => {
  const { take, prepare, run } = service();
  prepare("t", [6]);
  t.deepEqual(
    [take(5, "a").is, prepare("u", [5], "b").is, take(11, "c").is, prepare("v", [6, 5]).is],
    ["blocked", "blocked", "refused", "refused"],
  );
  run({ op: "abort", id: "t" });
  t.deepEqual([take(5, "a").is, prepare("u", [5], "b").is], ["applied", "prepared"]);
});

test("a service's digest ignores wording, results and the content of events, but not their number", (t) => {
  const digestOf = ({ reason = "sold-out", more = {}, events = 1, fee = 0 }) => {
    const { machine, run } = service(
      stateMachine({
        initial: { left: 10 },
        check: (state, take) => (take > state.left ? reason : undefined),
        apply(state, take, _at, emit) {
          state.left -= take + fee;
          for (let i = 0; i < events; i++) emit({ take, ...more });
          return { take, ...more };
        },
      }),
    );
    for (const take of [3, 20]) run({ op: "apply", command: take, key: [`k${take}`, take] });
    return machine.defaultDigest({}).next().value;
  };
  const changes = [{ reason: "none left" }, { more: { note: 1 } }, { events: 2 }, { fee: 1 }];
  t.deepEqual(
    changes.map((change) => namesOf(differingParts(digestOf(change), digestOf({})))),
    ["", "", "the number of events", "state.left"],
  );
});
