import test from "ava";
import { describeError, messagesOf, rebuildError } from "../../src/values/error-info.ts";
import { findJsonLoss } from "../../src/values/json-loss.ts";

const errorsIn = (info) => [info, ...[info.cause ?? [], info.errors ?? []].flat().flatMap(errorsIn)];

test("an error keeps its name, code, stack and causes when it is described and rebuilt, and nothing else", (t) => {
  const inner = [Object.assign(new RangeError("inner"), { code: 0 }), { status: 402, headers: {} }, "text"];
  const cause = new AggregateError(inner, "several");
  const error = Object.assign(new TypeError("outer: several", { cause }), { code: "E", token: "secret" });
  error.stack = "TypeError: outer: several\n at here";
  const info = describeError(error, 100_000);
  t.deepEqual(
    errorsIn(info).map(({ name, message, code }) => `${name}|${message}|${code}`),
    [
      "TypeError|outer: several|E",
      "AggregateError|several|undefined",
      "RangeError|inner|0",
      'Error|{"status":402}|undefined',
      "Error|text|undefined",
    ],
  );
  t.false(JSON.stringify(info).includes("secret"));
  const rebuilt = rebuildError(info);
  t.like(rebuilt, { name: "TypeError", message: error.message, code: "E", stack: error.stack });
  t.like(rebuilt.cause.errors[0], { name: "RangeError", code: 0 });
  t.is(messagesOf(info), "outer: several: inner");
});

test("the description of any thrown value is bounded and well-formed", (t) => {
  const cycle = new Error("again");
  cycle.cause = cycle;
  const many = new AggregateError(Array(50).fill(cycle), "many");
  const long = ["😀", "a😀", "\u0000"].map((text) => new Error(text.repeat(5_000)));
  const throwing = Object.defineProperty(new Error("getter"), "cause", { get: () => null.x });
  for (const lengthMax of [1_000, 4_000])
    for (const thrown of [cycle, many, ...long, throwing, null]) {
      const info = describeError(thrown, lengthMax);
      t.true(JSON.stringify(info).length <= lengthMax);
      t.true(info.message.length <= lengthMax / 4 && info.message.isWellFormed());
      if (long.includes(thrown)) t.regex(info.stack, /…\n +at /);
    }
  for (const thrown of [cycle, many]) t.is(errorsIn(describeError(thrown)).length, 8);
});

test("findJsonLoss names the first value that JSON would change, and accepts what its options allow", (t) => {
  class Point {
    x = 1;
  }
  const nested = (levels) => (levels === 0 ? 1 : [nested(levels - 1)]);
  const [toJson, instances, keys] = [{ allowsToJson: true }, { allowsInstances: true }, { checksKeys: true }];
  for (const [value, options, loss] of [
    [{ a: [null, "", false, 0], b: undefined, c: Object.create(null) }, keys, undefined],
    [{ ok: 1, items: [1, { price: Number.NaN }] }, {}, "NaN at items.1.price"],
    [[1, -1 / 0], {}, "-Infinity at 1"],
    [Array(1), {}, "undefined at 0"],
    [{ n: 1n }, {}, "a bigint at n"],
    [nested(1_000), {}, undefined],
    [nested(1_001), {}, "a cycle or more than 1000 levels at 0.0.0.0.0.0.0.0"],
    [new Date(0), instances, "an instance of Date"],
    [[new Date(0)], toJson, undefined],
    [new Date(Number.NaN), toJson, "an invalid Date, or another toJSON that returns null"],
    [{ toJSON: () => ({ a: new Set() }) }, toJson, "an instance of Set at a"],
    [new Point(), toJson, "an instance of Point"],
    [[new Point()], instances, undefined],
    [Object.assign(new Point(), { x: 1n }), instances, "a bigint at x"],
    [Object.assign(new Map(), { x: 1 }), instances, "an instance of Map"],
    [new (class Empty {})(), instances, "an instance of Empty"],
    [[Object.assign([1], { total: 1 })], keys, "an array with named properties at 0"],
    [{ [Symbol.iterator]: 1 }, keys, "a symbol key"],
    [{ [Symbol.iterator]: 1 }, {}, undefined],
  ])
    t.is(findJsonLoss(value, options), loss);
});

test("findJsonLoss checks the result of a hidden toJSON", (t) => {
  const hiding = (result) => Object.defineProperty({ own: new Map() }, "toJSON", { value: () => result });
  t.is(findJsonLoss(hiding({ n: 1 })), undefined);
  t.is(findJsonLoss(hiding({ n: Number.NaN })), "NaN at n");
});
