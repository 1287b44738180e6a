// What the calls and definitions of objects, workflows and pages refuse.
import { TimeoutError } from "@coterie/host";
import test from "ava";
import { connectObjects } from "../../src/client/index.ts";
import { isMessage } from "../../src/core/calls/messages.ts";
import { errorOf, failed, threw } from "../../src/core/calls/outcome.ts";
import { typesOf } from "../../src/core/types.ts";
import { createObjects, drainObjects, ObjectLimitError, OutcomeUnknownError } from "../../src/index.ts";
import { connectTasks, defineWorkflow } from "../../src/workflows/index.ts";
import { resultOf } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

const run = async () => {};

test("arguments: an invalid call is refused with a typed error, and changes nothing", async (t) => {
  const methods = {
    add: (object) => ++object.state,
    ring: (object) => object.setAlarm({ at: 1 }),
    work: (object) => object.background(1),
  };
  await using objects = await testObjects({ box: { initial: 0, methods }, flow: defineWorkflow({ run }) });
  const add = (options) => objects.call("box", "a", "add", [], options);
  const wrongOptions = [
    null,
    { timeoutMs: Number.NaN },
    { timeoutMs: "1" },
    { signal: {} },
    { ageMs: -1 },
    { onSequence: 1 },
  ];
  for (const call of [
    ...[...wrongOptions, ...["", 1, "x".repeat(129)].map((id) => ({ id }))].map(
      (options) => () => add(options),
    ),
    ...["ring", "work", "x".repeat(257)].map((method) => () => objects.call("box", "a", method)),
    () => objects.call("box", "a", "add", "x"),
    ...[-1, 0.5].map((after) => () => objects.subscribe("box", "a", { after })),
    ...[0, 1.5, 1_001].map((limit) => () => objects.list("box", { limit })),
    () => objects.call("flow", "a", "send", ["é".repeat(51)]),
    () => objects.call("flow", "a", "cancel", [1]),
    () => objects.advance(-1),
    () => resultOf(objects, "flow", "a", { timeoutMs: -1 }),
    () => connectTasks(objects, {}),
    () => drainObjects({}),
    () => createObjects(objects.host, Promise.resolve(), {}),
    ...[{}, { run, earlier: { 1: run } }, { run, version: 2, earlier: { 1: 1 } }].map(
      (given) => () => defineWorkflow(given),
    ),
    ...[
      { initial: undefined },
      { version: 0 },
      { onAlarm: 1 },
      { browser: { other: true } },
      { browser: { add: {} } },
    ].map((wrong) => () => typesOf({ box: { initial: 0, methods, ...wrong } })),
    () => typesOf({ "a/b": { initial: 0, methods } }),
  ])
    t.regex((await t.throwsAsync(async () => call())).name, /OptionError$/, `${call}`);
  t.deepEqual([await objects.list("box"), await add({ id: "x".repeat(128) })], [[], 1]);
  t.deepEqual(
    [JSON.stringify(objects.get("box", "a")), `${objects.get("box", "a")}`],
    ["{}", "[object Object]"],
  );
  for (const url of [[], "ftp://localhost", "no address"])
    t.throws(() => connectObjects(url), { code: "invalid" });
});

test("arguments: an error keeps whether its call may have had an effect, but not if a method only passes it on", (t) => {
  const timeout = new TimeoutError("slow", { mayCommit: true });
  t.like(errorOf(failed(timeout)), { name: "TimeoutError", mayCommit: true });
  for (const error of [timeout, new OutcomeUnknownError("unknown")]) {
    t.false(errorOf(threw(error)) instanceof error.constructor);
    t.false(errorOf(threw(error)).mayCommit);
  }
  t.true(errorOf(threw(new ObjectLimitError("large"))) instanceof ObjectLimitError);
  t.like(errorOf(threw(new AggregateError([new Error("a")]))), { errors: [{ message: "a" }] });
});

test("arguments: a message of another node needs each field that its receiver uses", (t) => {
  const call = {
    kind: "call",
    type: "t",
    name: "n",
    method: "m",
    id: "i",
    values: [""],
    chain: [],
    number: 1,
    floor: 1,
    since: 1,
    version: 1,
    timeoutMs: 1,
  };
  for (const fields of [
    call,
    { kind: "done", outcome: "", revision: 1 },
    { kind: "rejected", outcome: "" },
    { kind: "redirected", version: 1 },
  ]) {
    const message = { session: "s", attempt: 1, ...fields };
    t.deepEqual(
      [isMessage(message), Object.keys(message).filter((field) => isMessage({ ...message, [field]: [1] }))],
      [true, []],
    );
  }
});
