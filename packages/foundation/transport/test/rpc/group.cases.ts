import { callGroup, createRpc, GroupCallError, memoryNetwork, UnreachableError } from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { ManualClock } from "../support/manual-clock.ts";
import { textMethod } from "../support/text.ts";

const ask = textMethod("test/Ask");

/** A caller, and a group whose members answer, fail or do not respond. */
function group(t: ExecutionContext, members: Record<string, "answers" | "fails" | "silent">) {
  const network = memoryNetwork();
  const clock = new ManualClock();
  const caller = network.transport("caller");
  const aborted: string[] = [];
  const late = new Map<string, () => void>();
  for (const [id, habit] of Object.entries(members)) {
    const transport = network.transport(id);
    caller.connect(id, transport.address);
    createRpc({ transport, clock }).serve(ask, (request, call) => {
      if (habit === "answers") return `${id} ${request}`;
      if (habit === "fails") throw new Error(`${id} will not`);
      call.signal.addEventListener("abort", () => aborted.push(id));
      return new Promise((resolve) => late.set(id, () => resolve(`${id} at last`)));
    });
    t.teardown(() => transport[Symbol.asyncDispose]());
  }
  t.teardown(() => caller[Symbol.asyncDispose]());
  return {
    rpc: createRpc({ transport: caller, clock }),
    ids: Object.keys(members),
    aborted,
    late,
    clock,
    caller,
  };
}

test("all, a majority, the first, or a number of answers end the call", async (t) => {
  const { rpc, ids } = group(t, { a: "answers", b: "answers", c: "answers" });
  t.is((await callGroup(rpc, ids, ask, "?")).answers.length, 3);
  for (const [need, least] of [
    ["all", 3],
    ["majority", 2],
    ["first", 1],
    [2, 2],
  ] as const) {
    const { answers } = await callGroup(rpc, ids, ask, "?", { need });
    t.true(answers.length >= least);
    for (const { from, response } of answers) t.is(response, `${from} ?`);
  }
});

test("a majority does not wait for silent nodes, which are cancelled, and tolerates failures", async (t) => {
  const { rpc, ids, aborted } = group(t, {
    a: "answers",
    b: "fails",
    c: "silent",
    d: "answers",
    e: "answers",
  });
  const { answers, failures } = await callGroup(rpc, ids, ask, "?", { need: "majority" });
  t.deepEqual(answers.map(({ from }) => from).sort(), ["a", "d", "e"]);
  t.deepEqual(
    failures.map(({ from }) => from),
    ["b"],
  );
  while (aborted.length === 0) await new Promise((resolve) => setImmediate(resolve));
  t.deepEqual(aborted, ["c"]);
});

test("a call fails as soon as enough answers have become impossible", async (t) => {
  const { rpc, ids } = group(t, { a: "silent", b: "fails", c: "fails" });
  const error = await t.throwsAsync(callGroup(rpc, ids, ask, "?", { need: "majority" }), {
    instanceOf: GroupCallError,
  });
  t.deepEqual(
    error?.failures.map(({ from }) => from),
    ["b", "c"],
  );
  await t.throwsAsync(callGroup(rpc, ["a"], ask, "?", { need: 2 }), { instanceOf: GroupCallError });
  const away = await t.throwsAsync(callGroup(rpc, ["unknown"], ask, "?"), { instanceOf: GroupCallError });
  t.true(away?.failures[0]?.error instanceof UnreachableError);
  t.deepEqual((await callGroup(rpc, [], ask, "?")).answers, []);
});

test("the caller's own signal ends it with its own reason", async (t) => {
  const { rpc, ids } = group(t, { a: "silent" });
  const controller = new AbortController();
  const call = callGroup(rpc, ids, ask, "?", { signal: controller.signal });
  controller.abort(new Error("enough of this"));
  await t.throwsAsync(call, { message: "enough of this" });
});

test("remaining calls can finish, even if the signal is aborted after the result, and end at their timeout", async (t) => {
  const { rpc, ids, late, clock } = group(t, { a: "answers", b: "silent", c: "silent" });
  const controller = new AbortController();
  const options = { need: 1, remaining: "finish", signal: controller.signal, timeoutMs: 100 } as const;
  const { answers, finished } = await callGroup(rpc, ids, ask, "?", options);
  controller.abort();
  while (!late.has("b")) await new Promise((resolve) => setImmediate(resolve));
  late.get("b")!();
  while (rpc.metrics().calls !== 1) await new Promise((resolve) => setImmediate(resolve));
  clock.pass(101);
  const all = await finished;
  t.deepEqual(answers, [{ from: "a", response: "a ?" }]);
  t.deepEqual(all.answers, [...answers, { from: "b", response: "b at last" }]);
  t.like(all.failures, [{ from: "c", error: { code: "ERR_CALL_TIMEOUT" } }]);
});

test("a signal that is aborted before the result also cancels calls that would finish", async (t) => {
  const { rpc, ids, aborted, late } = group(t, { a: "silent" });
  const controller = new AbortController();
  const call = callGroup(rpc, ids, ask, "?", { remaining: "finish", signal: controller.signal });
  while (!late.has("a")) await new Promise((resolve) => setImmediate(resolve));
  controller.abort(new Error("enough of this"));
  await t.throwsAsync(call, { message: "enough of this" });
  while (aborted.length === 0) await new Promise((resolve) => setImmediate(resolve));
  await t.throwsAsync(callGroup(rpc, ids, ask, "?", { remaining: "wait" as never }), {
    code: "ERR_INVALID_OPTION",
  });
});

test("a second createRpc on a transport is told to use the option channel", (t) => {
  const { caller: transport, clock } = group(t, {});
  t.throws(() => createRpc({ transport, clock }), {
    code: "ERR_CHANNEL_IN_USE",
    message: /option `channel`.*the second of createRpc/,
  });
  t.notThrows(() => createRpc({ transport, clock }, { channel: "second" }));
});

test("a later change to the array of nodes does not affect the call", async (t) => {
  const { rpc, ids } = group(t, { a: "fails", b: "answers", c: "answers" });
  const majority = callGroup(rpc, ids, ask, "?", { need: "majority" });
  ids.pop();
  t.is((await majority).answers.length, 2);
  const all = callGroup(rpc, ids, ask, "?");
  ids.push("c");
  await t.throwsAsync(all, { instanceOf: GroupCallError });
});

test("an unknown need is refused before any call, and a number may be text", async (t) => {
  const { rpc, ids } = group(t, { a: "answers", b: "answers" });
  for (const need of ["quorum", "", null, Number.NaN, {}]) {
    const call = callGroup(rpc, ids, ask, "?", { need });
    t.is(rpc.metrics().calls, 0);
    await t.throwsAsync(call, { code: "ERR_INVALID_OPTION" });
  }
  for (const need of ["2", 1.5]) t.is((await callGroup(rpc, ids, ask, "?", { need })).answers.length, 2);
});
