import test from "ava";
import { z } from "zod";
import * as api from "../../src/clients/client/index.ts";
import { simulatedBank, take } from "../support/bank.ts";

const throwing = (error, flags) => ({ input: z.null(), ...flags, run: () => Promise.reject(error) });

test("the schema's output is proposed, and invalid input is not", async (t) => {
  const { as, failure } = await simulatedBank();
  const error = await failure("a", (bank) => bank.propose({ amount: "5" }));
  t.true(error instanceof api.InvalidInputError);
  t.like(error, { mayCommit: false, issues: [{ path: ["amount"] }] });
  t.true((await failure("a", (bank) => bank.read(5))) instanceof api.InvalidInputError);
  t.is(await as("a", (bank) => bank.propose({ amount: 5, op: "prepare", limits: [0, 0, 0] })), 5);
  const [first] = await as("a", (bank) => take(bank.changes(), 1));
  t.deepEqual(first.event, { amount: 5, note: "none" });
  t.deepEqual(await as("a", (bank) => bank.readAt("")), { answer: 5, position: first.position, shard: 0 });
  t.is(await as("a", (bank) => bank.shards()), 1);
});

test("a token can do only what its scopes allow", async (t) => {
  let runs = 0;
  const methods = { bank: { input: z.null(), run: () => ++runs } };
  const { as, failure } = await simulatedBank({ methods, clients: ["a", "reader", "nothing", "unknown"] });
  const denied = [
    ["reader", (bank) => bank.propose({ amount: 1 })],
    ["reader", (_, client) => client.call("bank", null)],
    ["nothing", (bank) => bank.read("")],
    ["nothing", (bank) => bank.shards()],
    ["nothing", (bank) => take(bank.changes(), 1)],
    ["unknown", (bank) => bank.propose({ amount: 1 })],
  ];
  for (const [name, use] of denied) {
    const error = await failure(name, use);
    t.true(error instanceof api.AccessDeniedError, `${name}: ${use}: ${error}`);
    t.false(error.mayCommit);
  }
  t.is(await as("reader", (bank) => bank.read("")), 0);
  t.is(await as("a", (_, client) => client.call("bank", null)), 1);
  t.true(
    (await failure("a", (_, client) => client.call("constructor", null))) instanceof api.UnsupportedError,
  );
});

test("a key belongs to its token's name, also in a method", async (t) => {
  const methods = (group) => ({
    add: {
      input: z.string(),
      run: (key, { keyOf }) => group.propose({ amount: 1, note: "none" }, { key: keyOf(key) }),
    },
  });
  const { as, failure } = await simulatedBank({ methods, clients: ["a", "ab"] });
  const add = (name, key) => as(name, (bank) => bank.propose({ amount: 1 }, { key }));
  t.deepEqual(
    [await add("a", "bc"), await add("ab", "c"), await add("ab", "bc"), await add("a", "bc")],
    [1, 2, 3, 1],
  );
  t.is(await as("ab", (_, client) => client.call("add", "c")), 2);
  const reused = await failure("a", (bank) => bank.propose({ amount: 2 }, { key: "bc" }));
  t.true(reused instanceof api.KeyReusedError && reused.mayCommit === false);
  for (const key of ["", 5, "k".repeat(513)])
    t.true(
      (await failure("a", (bank) => bank.propose({ amount: 1 }, { key }))) instanceof api.InvalidInputError,
    );
});

test("a group's errors keep their classes", async (t) => {
  const { as, failure } = await simulatedBank({ limits: { eventsMax: 1, keysMax: 1 } });
  const refused = await failure("a", (bank) => bank.propose({ amount: -1 }));
  t.true(refused instanceof api.RefusedError);
  t.like(refused, { reason: "no-funds", mayCommit: false });
  for (const key of ["k", undefined, undefined])
    await as("a", (bank) => bank.propose({ amount: 1 }, { key }));
  const busy = await failure("a", (bank) => bank.propose({ amount: 1 }, { key: "other" }));
  t.true(busy instanceof api.BusyError && busy.mayCommit === false);
  t.true((await failure("a", (bank) => take(bank.changes(), 1))) instanceof api.PositionLostError);
  t.regex(
    (await failure("a", (bank) => take(bank.changes({ after: "x" }), 1))).message,
    /must be a position/,
  );
  t.regex((await failure("a", (bank) => bank.read("", { shard: 1 }))).message, /from 0 to 0/);
});

test("a method's error promises no effect only if the method is atomic, and an unknown one has no details", async (t) => {
  const secret = Object.assign(new Error("private detail"), { mayCommit: false, password: "private" });
  const methods = {
    steps: throwing(new api.RefusedError("closed")),
    atomic: throwing(new api.RefusedError("closed"), { isAtomic: true }),
    late: throwing(new api.TimeoutError("late", { mayCommit: true }), { isAtomic: true }),
    unknown: throwing(secret, { isAtomic: true }),
    nothing: throwing(undefined),
    code: { input: z.null(), run: () => () => "private" },
    schema: { input: z.null().transform(() => JSON.parse("private")), run: () => 1 },
  };
  const { world, failure } = await simulatedBank({ methods });
  const expected = {
    steps: [api.RefusedError, true],
    atomic: [api.RefusedError, false],
    late: [api.TimeoutError, true],
    unknown: [api.CallFailedError, true],
    nothing: [api.CallFailedError, true],
    code: [api.CallFailedError, true],
    schema: [api.CallFailedError, false],
  };
  for (const [name, [Class, mayCommit]] of Object.entries(expected)) {
    const error = await failure("a", (_, client) => client.call(name, null));
    t.true(error instanceof Class, `${name}: ${error}`);
    t.is(error.mayCommit, mayCommit, name);
    t.notRegex(JSON.stringify(error) + error.stack, /private|calls\.cases/);
  }
  t.notRegex((await failure("a", (bank) => bank.read("throw"))).message, /private/);
  t.regex(JSON.stringify(world.warnings), /The method unknown has failed for a client: private detail/);
});

test("a signal, a time limit and close end a call, and abort its method", async (t) => {
  const signals = [];
  const run = (_, { wait }) => new Promise(() => signals.push(wait.signal));
  const { world, as, begin, failure } = await simulatedBank({ methods: { hang: { input: z.null(), run } } });
  const late = await failure("a", (_, client) => client.call("hang", null, { timeoutMs: 500 }));
  t.true(late instanceof api.TimeoutError && late.mayCommit);
  const stop = new AbortController();
  const aborted = await begin("a", (_, client) => client.call("hang", null, { signal: stop.signal }));
  const feed = await begin("a", (bank) => take(bank.changes({ signal: stop.signal }), 1));
  const closed = await begin("a", (_, client) => client.call("hang", null));
  await world.runFor(1_000);
  await as("a", () => stop.abort("enough"));
  await as("a", (_, client) => client.close());
  await world.runFor(1_000);
  t.deepEqual([aborted.error, feed.error], ["enough", "enough"]);
  t.true(closed.error instanceof api.StoppedError && closed.error.mayCommit);
  t.deepEqual(
    signals.map(({ aborted }) => aborted),
    [true, true, true],
  );
});
