import { runInNewContext } from "node:vm";
import { createFixedLeaderLog } from "@coterie/log-engine/testing";
import { createQueues } from "@coterie/queue";
import { createTasks } from "@coterie/tasks";
import { anyCharacter } from "@coterie/test-support/situations";
import test, { type ExecutionContext } from "ava";
import * as fc from "fast-check";
import { decode, encode } from "../../src/core/values/json.ts";
import { defineObject } from "../../src/index.ts";
import { connectTasks, defineWorkflow } from "../../src/workflows/index.ts";
import { resultOf } from "../support/runs.ts";
import { testObjects } from "../support/test-objects.ts";

/** Each source is evaluated in this realm and in another one. */
const storable = [
  "undefined",
  "[null, -0, NaN, Infinity, -Infinity, -(2n ** 70n), '\\ud800\\n']",
  "[undefined, , 1, ,]",
  "({ to: { at: new Date(8.64e15) } })",
  "new Map([[{ id: 1n }, new Set([undefined, new Date(0)])], ['gone', undefined]])",
  "new Uint8Array([0, 1, 2, 255]).subarray(1)",
  "[{ '~Date': 'today' }, { '~object': { '~ref': 0 } }, '~', 1n]",
  `Object.assign(JSON.parse('{"__proto__":{"a":1}}'), { at: new Date(0) })`,
  "{ const root = { at: new Date(0), children: new Set() }; root.children.add({ root }); root }",
];
const unstorable = [
  "() => {}",
  "Symbol()",
  "/a/",
  "new Error('no')",
  "Promise.resolve()",
  "new WeakMap()",
  "new Float32Array(1)",
  "new ArrayBuffer(1)",
  "new (class Account {})()",
  "new (class Cache extends Map {})()",
];
// biome-ignore lint/security/noGlobalEval: the sources are above.
const here = (source: string): unknown => globalThis.eval(source);
const nested = (levels: number): unknown => (levels === 0 ? 1n : [nested(levels - 1)]);

const box = defineObject({
  initial: { value: new Date(0) as unknown },
  methods: {
    put(object, value: unknown) {
      object.state.value = value;
      object.items.add([value]);
      object.broadcast([value]);
      return value;
    },
    read: async ({ state, items }) => [state.value, ...((await items.get(1)) as unknown[])],
  },
});

/** Objects, workflows and tasks in memory. The step of a run returns what `work` returns. */
async function started(t: ExecutionContext, work: () => unknown) {
  const seen: unknown[] = [];
  const flow = defineWorkflow({
    async run(run, input: unknown) {
      const result = await run.step("work", work);
      seen.push(result);
      const output = await run.task("echo", result);
      return [input, result, output, await run.waitForEvent("go")];
    },
  });
  const objects = await testObjects({ box, flow });
  const queues = await createQueues(objects.host, { log: createFixedLeaderLog, voters: [objects.host.id] });
  const tasks = createTasks(objects.host, queues);
  await tasks.work("echo", ({ input }) => input);
  await connectTasks(objects, tasks);
  t.teardown(async () => {
    for (const part of [tasks, queues, objects]) await part[Symbol.asyncDispose]();
  });
  return { objects, tasks, seen };
}

test("jobs, workflows and objects return the same values unchanged, also those of another realm [slow]", async (t) => {
  const pairs = storable.flatMap((source) =>
    [here, runInNewContext].map((make) => [make(source), here(source)]),
  );
  pairs.push([Buffer.from("abc"), Buffer.from("abc")]);
  let current: unknown;
  const { objects, tasks, seen } = await started(t, () => current);
  for (const [at, [value, expected]] of pairs.entries()) {
    const name = String(at);
    current = value;
    seen.length = 0;
    t.deepEqual(await tasks.run("echo", value), expected);
    t.deepEqual(await objects.get("box", name).put(value), expected);
    const run = objects.get("flow", name);
    await run.start(value);
    while ((await run.inspect())!.waitingFor[0]?.kind !== "event") await new Promise(setImmediate);
    await objects.restart();
    await objects.get("flow", name).send("go", value);
    t.deepEqual(await resultOf(objects, "flow", name), [expected, expected, expected, expected]);
    t.deepEqual(seen, [expected, expected], "the first execution and the replay");
    t.deepEqual(await objects.get("box", name).read(), [expected, expected]);
    await using broadcasts = objects.subscribe("box", name, { after: 0 });
    t.deepEqual((await broadcasts.next()).value?.message, [expected]);
  }
});

test("jobs, workflows and objects refuse the same values before any work, with the path", async (t) => {
  const { objects, tasks, seen } = await started(t, () => 1);
  for (const source of unstorable)
    for (const make of [here, runInNewContext]) {
      const value = { list: [make(source) as unknown] };
      await t.throwsAsync(tasks.add("echo", value), { message: /\.list\[0\] is .*cannot be stored/ });
      const refusal = { code: "OBJECTS_VALUE", message: / at list\.0, which cannot be stored/ };
      await t.throwsAsync(objects.get("box", "a").put(value), refusal);
      await t.throwsAsync(objects.get("flow", "a").start(value), refusal);
    }
  t.deepEqual([seen, await objects.list("flow")], [[], []]);
});

test("a step whose result cannot be stored says that its work was done, and is not repeated", async (t) => {
  let works = 0;
  const { objects } = await started(t, () => (++works === 1 ? { link: new URL("a:b") } : nested(1_002)));
  for (const [id, reason] of [/was done.* URL at link/, /was done.* 1000 levels/].entries()) {
    await objects.get("flow", `${id}`).start(null);
    await t.throwsAsync(resultOf(objects, "flow", `${id}`), { message: reason });
  }
  t.is(works, 2);
});

test("the deepest value that a step may return also fits into its history", async (t) => {
  const flow = defineWorkflow({ run: (run) => run.step("deep", () => nested(1_001)) });
  await using objects = await testObjects({ flow });
  await objects.get("flow", "a").start();
  t.is(encode(await resultOf(objects, "flow", "a"), "It"), encode(nested(1_001), "It"));
});

const tagLike = fc.constantFrom("~", "~Date", "~ref", "~object", "~hole", "__proto__", "a", "1");
const key = fc.oneof(tagLike, fc.string({ unit: anyCharacter }));

test("JSON keeps its text, also if it looks like a tag", async (t) => {
  const isSame = (text: string): boolean => encode(decode(text), "It") === text;
  const json = fc.anything({ key, values: [fc.jsonValue()] }).map((value) => JSON.stringify(value));
  await fc.assert(fc.property(json, isSame));
  const shared = { a: undefined, b: Object.create(null) };
  t.is(encode([shared, shared], "It"), '[{"b":{}},{"b":{}}]');
  t.deepEqual(JSON.parse(encode([-0], "It")), [-0]);
});

test("other values have one line of text that is no JSON, and that reading does not change", async (t) => {
  const values = [
    fc.double(),
    fc.string({ unit: anyCharacter }),
    fc.uint8Array(),
    fc.date({ noInvalidDate: true }),
  ];
  const anything = fc.anything({ key, values, withBigInt: true, withMap: true, withSet: true, maxDepth: 3 });
  await fc.assert(
    fc.property(anything, (value) => {
      const text = encode([value, 1n], "It");
      t.deepEqual(decode(text), [value, 1n]);
      t.is(encode(decode(text), "It"), text);
      t.false(text.includes("\n"));
      t.throws(() => JSON.parse(text));
    }),
  );
  t.is((decode(encode(new Date(Number.NaN), "It")) as Date).getTime(), Number.NaN);
});

test("the stored text of each kind of value stays readable", (t) => {
  const text =
    '~[{"~Date":"1970-01-01T00:00:00.000Z"},{"~Map":[{"~bigint":"7"},{"~Set":[{"~number":"NaN"}]}]},{"~Uint8Array":"AQ=="},{"~Buffer":"YQ=="},{"~undefined":0},{"~object":{"~a":1}},{"~ref":0},{"~hole":0}]';
  const value: unknown[] = [
    new Date(0),
    new Map([[7n, new Set([Number.NaN])]]),
    Uint8Array.of(1),
    Buffer.from("a"),
  ];
  value.push(undefined, { "~a": 1 }, value);
  value.length++;
  t.is(encode(value, "It"), text);
  t.deepEqual(decode(text), value);
  t.throws(() => decode('~{"~RegExp":"a"}'), { code: "OBJECTS_VALUE", message: /Update/ });
});

test("bytes take a third more room, and an array with too many values is refused [slow]", (t) => {
  const bytes = Uint8Array.from({ length: 90_000 }, (_, at) => at);
  t.true(Buffer.from(bytes).equals(decode(encode(bytes, "It", 120_100)) as Uint8Array));
  t.throws(() => encode(new Array(4_194_304).fill(0).fill(1n, 0, 1), "It"), { code: "OBJECTS_LIMIT" });
});
