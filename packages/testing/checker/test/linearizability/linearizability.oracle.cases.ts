import test from "ava";
import * as fc from "fast-check";
import type { History } from "../../src/history/operation.ts";
import { checkLinearizable } from "../../src/linearizability/check.ts";
import { illegal, type Model, unseen } from "../../src/linearizability/model.ts";
import { nondeterministic } from "../../src/linearizability/nondeterministic.ts";
import { counter } from "../../src/models/counter.ts";
import { type KvInput, type KvOutput, kv } from "../../src/models/kv.ts";
import { lock } from "../../src/models/lock.ts";
import { queue } from "../../src/models/queue.ts";
import { register } from "../../src/models/register.ts";
import { set } from "../../src/models/set.ts";
import { smallHistory } from "../support/arbitrary.ts";
import { isLinearizable, isLinearization } from "../support/oracle.ts";

// FC_RUNS=N tests N histories, FC_SEED=N uses others.
const numRuns = Number(process.env.FC_RUNS ?? 350);

const small = fc.nat(2);
const answer = fc.oneof(small, fc.constant(null));
const call = <I, O>(input: fc.Arbitrary<I>, output: fc.Arbitrary<O>) => fc.record({ input, output });

const read = { op: "read" as const };
/** A coin whose side is hidden after a flip. A look changes no side, but shows which one is possible. */
const coin = nondeterministic<number, { op: string }, unknown>({
  name: "coin",
  initial: () => [0, 1],
  step(side, { op }, output) {
    if (op === "read") return output === unseen || output === side ? [side] : [];
    return op === "flip" ? [0, 1] : [1 - side];
  },
  readOnly: ({ op }) => op === "read",
});

const text = fc.constantFrom("a", "aa", "");
const onKey = (op: string, more = {}) => fc.record({ op: fc.constant(op), key: fc.constant(0), ...more });
const found = fc.oneof(text, fc.constant(null));

const models = {
  coin: [coin, call(fc.record({ op: fc.constantFrom("read", "read", "read", "flip", "turn") }), fc.nat(1))],
  kv: [
    kv,
    fc.oneof(
      { arbitrary: call(onKey("get"), found), weight: 3 },
      { arbitrary: call(onKey("cas", { from: found, to: text }), fc.boolean()), weight: 3 },
      { arbitrary: call(onKey("put", { value: text }), found), weight: 2 },
      call(onKey("append", { value: text }), found),
      call(onKey("delete"), found),
    ),
  ],
  register: [
    register,
    fc.oneof(
      call(fc.constant(read), answer),
      call(fc.record({ op: fc.constant("write"), value: small }), fc.constant(null)),
      call(fc.record({ op: fc.constant("cas"), from: small, to: small }), fc.boolean()),
    ),
  ],
  counter: [
    counter,
    fc.oneof(
      call(fc.constant(read), fc.integer({ min: -1, max: 3 })),
      call(fc.record({ op: fc.constant("add"), by: fc.constantFrom(1, 2, -1) }), answer),
    ),
  ],
  queue: [
    queue,
    fc.oneof(
      call(fc.constant({ op: "dequeue" }), answer),
      call(fc.record({ op: fc.constant("enqueue"), value: small }), fc.constant(null)),
    ),
  ],
  set: [
    set,
    fc.oneof(
      call(fc.constant(read), fc.uniqueArray(small, { maxLength: 2 })),
      call(
        fc.record({ op: fc.constantFrom("add", "remove", "contains"), value: small }),
        fc.constantFrom(true, false),
      ),
    ),
  ],
  lock: [
    lock,
    call(
      fc.record({ op: fc.constantFrom("acquire", "release"), owner: fc.constantFrom("a", "b") }),
      fc.constantFrom(true, true, false, 1, 2),
    ),
  ],
} as unknown as Record<
  string,
  [Model<unknown, unknown, unknown>, fc.Arbitrary<{ input: unknown; output: unknown }>]
>;

for (const [name, [model, calls]] of Object.entries(models)) {
  test(`${name}: verdicts of small histories equal those of trying every order`, async (t) => {
    const seen = { linearizable: 0, illegal: 0 };
    await fc.assert(
      fc.property(smallHistory(calls), (history) => {
        const whole = { ...model } as Model<unknown, unknown, unknown>;
        delete whole.partition;
        const report = checkLinearizable(history, whole);
        const expected = isLinearizable(history, whole) ? "linearizable" : "illegal";
        seen[expected]++;
        t.is(report.verdict, expected);
        t.is(checkLinearizable(history, model).verdict, expected);
        if (expected === "illegal") assertBreaksWhereItSays(t, history, whole);
        else t.true(isLinearization(history, report.parts[0]!.operations, report.parts[0]!.order, whole));
      }),
      { numRuns },
    );
    t.true(seen.linearizable > 20 && seen.illegal > 20, JSON.stringify(seen));
  });
}

/** Checks that the history is linearizable before the blocked operation's completion, and not with it. */
function assertBreaksWhereItSays(
  t: { true(value: boolean): unknown },
  history: History,
  model: Model<unknown, unknown, unknown>,
): void {
  const { blocked, order } = checkLinearizable(history, model).violation!;
  const breaking = history[blocked!]!;
  // With and without lookahead, the result must be the same completion.
  const { access: _, ...plain } = model;
  const plainly = checkLinearizable(history, plain as typeof model).violation!;
  t.true(history[plainly.blocked!]!.completedAt === breaking.completedAt);
  const cut = (keep: boolean): History =>
    history
      .filter((operation) => operation.invokedAt <= breaking.completedAt!)
      .map((operation) => {
        const over = operation.outcome === "ok" && operation.completedAt < breaking.completedAt!;
        if (operation.outcome !== "ok" || over || (keep && operation === breaking)) return operation;
        return { ...operation, outcome: "unknown", completedAt: undefined };
      });
  t.true(isLinearizable(cut(false), model));
  t.true(isLinearization(history, [...order], order, model));
}

const kvCall = fc.oneof(
  call(fc.record({ op: fc.constant("get"), key: fc.constantFrom("x", "y") }), answer),
  call(
    fc.record({ op: fc.constant("put"), key: fc.constantFrom("x", "y"), value: small }),
    fc.constant(null),
  ),
  call(fc.record({ op: fc.constant("delete"), key: fc.constantFrom("x", "y") }), fc.constant(null)),
) as fc.Arbitrary<{ input: KvInput; output: KvOutput }>;

/** The same store without partitioning by key. */
const wholeStore: Model<Readonly<Record<string, unknown>>, KvInput, KvOutput> = {
  name: "kv as one object",
  initial: () => ({}),
  step(state, input, output) {
    const next = kv.step(state[input.key] ?? null, input, output);
    return next === illegal ? illegal : { ...state, [input.key]: next };
  },
};

test("kv: checking key by key gives the same verdicts as checking the whole store", async (t) => {
  // waitMin is 1, as the order of touching calls of one process only counts within a key.
  await fc.assert(
    fc.property(smallHistory(kvCall, 6, 1), (history) => {
      const expected = isLinearizable(history, wholeStore) ? "linearizable" : "illegal";
      t.is(checkLinearizable(history, kv).verdict, expected);
      t.is(checkLinearizable(history, wholeStore).verdict, expected);
    }),
    { numRuns },
  );
});

test("the verdict is the same after many other operations, and in any order of recording", async (t) => {
  const [, calls] = models.register!;
  const { access: _, ...searched } = register as Model<unknown, unknown, unknown>;
  const counts = fc.constantFrom(0, 27, 29, 31, 61);
  await fc.assert(
    fc.property(smallHistory(calls, 7, 1), counts, counts, (history, completed, pending) => {
      const at = (i: number) => ({ process: `other ${i}`, invokedAt: 2 * i - 500, completedAt: 2 * i - 499 });
      const write = { op: "write", value: null };
      const never = { op: "cas", from: "never", to: "never" };
      const others = Array.from({ length: completed + pending }, (_, i) =>
        i < completed
          ? { ...at(i), input: write, output: null, outcome: "ok" as const }
          : { ...at(i), input: never, outcome: "unknown" as const },
      );
      const expected = isLinearizable(history, searched) ? "linearizable" : "illegal";
      for (const model of [searched, register as typeof searched])
        t.is(checkLinearizable([...others, ...history].reverse(), model).verdict, expected);
    }),
    { numRuns: numRuns / 2 },
  );
});
