import test from "ava";
import {
  CheckerOptionError,
  checkConvergence,
  checkCounter,
  checkLinearizable,
  checkLogSessions,
  checkSet,
  checkTransactions,
  checkUniqueIds,
  checkVersionSessions,
  counter,
  HistoryError,
  type Judged,
  kv,
  lock,
  nondeterministic,
  queue,
  register,
  set,
} from "../../src/index.ts";

/** A history of completed calls at the times 0, 10, 20 and so on, each by its own process. */
const calls = (...pairs: (readonly [input: unknown, output: unknown])[]): never[] =>
  pairs.map(
    ([input, output], at) =>
      ({ process: at, invokedAt: 10 * at, completedAt: 10 * at + 1, input, output, outcome: "ok" }) as never,
  );

const read = { op: "read" };
const lostMember = calls([{ op: "add", value: "milk" }, null], [read, []]);
const lostAmount = calls([{ op: "add", by: 5 }, null], [read, 0]);

/** Returns the codes of the warnings that a function emits. */
function warningsOf(run: () => unknown): string[] {
  const { emitWarning } = process;
  const codes: string[] = [];
  process.emitWarning = ((_: string, { code }: { code: string }) => void codes.push(code)) as never;
  try {
    run();
  } finally {
    process.emitWarning = emitWarning;
  }
  return codes;
}

test("a read after settledAt must see the writes that were acknowledged before the read", (t) => {
  for (const settledAt of [-1, 0, 1, 10]) {
    t.like(checkSet(lostMember, { settledAt }).findings, [{ kind: "lost", operations: [0, 1] }]);
    t.like(checkCounter(lostAmount, { settledAt }).findings, [{ operations: [1] }]);
  }
  const negative = calls([{ op: "add", by: -5 }, null], [read, 0]);
  t.false(checkCounter(negative, { settledAt: 0 }).ok);
});

test("a read after settledAt may miss a write that overlaps it", (t) => {
  for (const completedAt of [10, 11]) {
    const slow = ([write, ...rest]: object[]) => [{ ...write, completedAt }, ...rest] as never[];
    t.true(checkSet(slow(lostMember), { settledAt: 0 }).ok);
    t.true(checkCounter(slow(lostAmount), { settledAt: 0 }).ok);
  }
});

test("checkSet checks contains like a read of one value", (t) => {
  const contains = (value: string, output: unknown) =>
    checkSet(calls([{ op: "add", value: "a" }, null], [{ op: "contains", value }, output]), { settledAt: 5 });
  t.like(contains("a", true), { ok: true, judged: { answers: 1, gaps: undefined } });
  t.like(contains("a", false).findings, [{ kind: "lost" }]);
  t.like(contains("b", true).findings, [{ kind: "unexpected" }]);
  t.true(contains("b", false).ok);
  t.throws(() => contains("a", "false"), { instanceOf: HistoryError, message: /a boolean, not "false"/ });
});

const subject = (): string => "x";
const append = ["append", "x", 1];
const emptyRead = ["r", "x", null];
const gaps: Readonly<Record<string, readonly [check: () => { judged: Judged }, reason: RegExp]>> = {
  "a set without settledAt": [() => checkSet(lostMember), /lost updates: set settledAt/],
  "a counter without settledAt": [() => checkCounter(lostAmount), /lost updates: set settledAt/],
  "a set that settles after its last read": [() => checkSet(lostMember, { settledAt: 11 }), /no read/],
  "a counter that settles after its last read": [
    () => checkCounter(lostAmount, { settledAt: 11 }),
    /no read/,
  ],
  "a set without acknowledged writes": [() => checkSet(lostMember.slice(1), { settledAt: 0 }), /no read/],
  "one read of each subject": [() => checkConvergence(calls([read, 1]), { settledAt: 0, subject }), /twice/],
  "reads without outputs": [
    () => checkConvergence(calls([read, undefined], [read, undefined]), { settledAt: 0, subject }),
    /null or missing/,
  ],
  "one id": [() => checkUniqueIds(calls([read, 1])), /only one/],
  "version sessions of one call": [
    () => checkVersionSessions(lostAmount, () => ({ object: "x", type: "read", version: 1 })),
    /two operations/,
  ],
  "log sessions of one call": [
    () => checkLogSessions(lostAmount, () => ({ object: "x", type: "read", ids: [], ordered: true })),
    /two operations/,
  ],
  "a clock that stands still": [
    () =>
      checkLinearizable(
        lostAmount.map((one: object) => ({ ...one, invokedAt: 0, completedAt: 0 }) as never),
        counter,
      ),
    /same time/,
  ],
  "outputs that omit the writes": [
    () => checkTransactions(calls([[append], []], [[emptyRead], [emptyRead]]), { model: "list-append" }),
    /operation 0 must repeat the writes/,
  ],
};

for (const [name, [check, reason]] of Object.entries(gaps))
  test(`${name}: the report names the gap, and every call warns`, (t) => {
    t.deepEqual(
      warningsOf(() => [check(), check()]),
      ["CHECKER_INCOMPLETE", "CHECKER_INCOMPLETE"],
    );
    const { judged } = check();
    t.regex(judged.gaps!.join(), reason);
    t.regex(judged.story, /NOT CHECKED/);
  });

test("transactions: a store that loses every write fails", (t) => {
  for (const [model, write] of [
    ["list-append", append],
    ["register", ["w", "x", 1]],
  ] as const) {
    const history = calls([[write], [write]], [[emptyRead], [emptyRead]]);
    t.not(checkTransactions(history, { model }).strongest, "strict-serializable", model);
  }
});

test("every check of nothing warns, and a complete check does not", (t) => {
  const blind = (): unknown => checkLinearizable(lostAmount.slice(0, 1), counter);
  t.deepEqual(
    warningsOf(() => [blind(), blind()]),
    ["CHECKER_JUDGED_NOTHING", "CHECKER_JUDGED_NOTHING"],
  );
  const acquires = calls([{ op: "acquire", owner: 1 }, true], [{ op: "acquire", owner: 2 }, false]);
  const complete = (): unknown => [
    checkSet(lostMember, { settledAt: 5 }),
    checkCounter(lostAmount, { settledAt: 5 }),
    checkLinearizable(acquires, lock),
  ];
  t.deepEqual(warningsOf(complete), []);
});

test("a missing field or a field of the wrong type is rejected, with the valid forms", (t) => {
  const invalid = [
    [counter, { op: "add", value: 5 }, { op: "add", by: "5" }, { op: "add", by: Number.NaN }],
    [set, { op: "add", element: 1 }, { op: "remove" }, { op: "contains" }],
    [
      kv,
      { op: "get", id: "x" },
      { op: "get", key: ["x"] },
      { op: "put", key: "x" },
      { op: "append", key: "x", value: {} },
    ],
    [register, { op: "write", val: 1 }, { op: "cas", expected: 1, to: 2 }, { op: "cas", from: 1 }],
    [queue, { op: "enqueue", item: 1 }],
    [lock, { op: "acquire", client: 1 }, { op: "release", owner: null }],
  ] as const;
  const error = { instanceOf: HistoryError, message: /^operation 0: .*: use \{ op: "/ };
  for (const [model, ...inputs] of invalid)
    for (const input of inputs)
      t.throws(() => checkLinearizable(calls([input, null]), model as typeof kv), error);
  t.throws(() => checkCounter(calls([{ op: "add", value: 5 }, null])), error);
  t.throws(() => checkSet(calls([{ op: "add", by: 5 }, null])), error);
  const wrapped = nondeterministic({ ...counter, initial: () => [0], step: (state) => [state] });
  t.throws(() => checkLinearizable(calls([{ op: "add" }, null]), wrapped), error);
});

test("outputs of the wrong shape do not pass", (t) => {
  t.throws(() => checkLinearizable(calls([{ op: "acquire", owner: 1 }, "7"]), lock), {
    instanceOf: HistoryError,
  });
  t.is(checkLinearizable(calls([{ op: "add", value: 1 }, null], [read, [1, 1]]), set).verdict, "illegal");
  for (const output of [[], false, "", undefined]) t.false(checkCounter(calls([read, output])).ok);
  for (const output of [0n, "0", null]) t.true(checkCounter(calls([read, output])).ok);
});

test("an invalid action of a session is rejected", (t) => {
  const object = "x";
  const error = { instanceOf: HistoryError, message: /^operation 0: its action must be/ };
  for (const action of [
    null,
    { type: "read", version: 1 },
    { object, type: "get", version: 1 },
    { object, type: "read", version: "9" },
  ])
    t.throws(() => checkVersionSessions(lostAmount, () => action as never), error);
  for (const action of [
    { object, type: "write" },
    { object, type: "read", ids: "ab", ordered: true },
    { object, type: "read", ids: [] },
  ])
    t.throws(() => checkLogSessions(lostAmount, () => action as never), error);
});

test("an unknown or invalid option causes an error", (t) => {
  for (const check of [
    () => checkSet(lostMember, { settleAt: 5 } as never),
    () => checkCounter(lostAmount, { settled: 5 } as never),
    () => checkConvergence([], { settleAt: 5, subject } as never),
    () => checkLinearizable([], kv, { steps: 5 } as never),
    () => checkLinearizable([], kv, { budget: { step: 5 } } as never),
    () => checkTransactions([], { model: "register", linearizable: true } as never),
  ])
    t.throws(check, { instanceOf: CheckerOptionError, message: /has no option/ }, String(check));
  const error = { instanceOf: CheckerOptionError };
  for (const options of [5, { settledAt: "5" }, { settledAt: Number.NaN }, { settledAt: new Date(5) }]) {
    t.throws(() => checkSet(lostMember, options as never), error);
    t.throws(() => checkCounter(lostAmount, options as never), error);
  }
  t.throws(() => checkConvergence(lostAmount, { settledAt: 0, subject: (input) => input as never }), error);
  t.throws(() => checkTransactions([], { model: "register", linearizableKeys: "no" as never }), error);
});

test("a call that never ended may have null as its end, but not a string", (t) => {
  const pending = (completedAt: unknown) =>
    [
      { process: 1, invokedAt: 5, completedAt, input: { op: "write", value: 1 }, outcome: "unknown" },
    ] as never[];
  t.is(checkLinearizable(pending(null), register).verdict, "linearizable");
  t.throws(() => checkLinearizable(pending("9"), register), { message: /must be a number, not "9"/ });
});
