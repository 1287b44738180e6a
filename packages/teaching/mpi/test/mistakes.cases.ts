import { OptionError } from "@coterie/host";
import test from "ava";
import { results } from "../simulation/program.ts";
import { sum } from "../src/index.ts";
import { pack } from "../src/node/format.ts";

test("correct calls are accepted", async (t) => {
  const [result] = await results({ size: 2 }, async (comm) => {
    const source = 1 - comm.rank;
    const message = await comm.sendrecv(1, source, { source, tag: 2, sendTag: 2, bytesMax: 99 });
    await comm.send(2, source, 2, { timeoutMs: 1_000 });
    await comm.probe(message);
    return (await comm.split(0)).allreduce((await comm.recv<number>(message)).data, sum);
  });
  t.is(result, 4);
});

const mistakes: [RegExp, Parameters<typeof results>[1]][] = [
  [/^recv .*recv\({ source, tag }\)/, (comm) => comm.recv(1, 0)],
  [/^irecv .*buffer/, async (comm) => comm.irecv(new Uint8Array(8), 1, 0).wait()],
  [/^probe .*positional/, (comm) => comm.probe(1, 0)],
  [/^iprobe .*positional/, async (comm) => comm.iprobe(1)],
  [/^sendrecv .*sendrecv\(data, to, {/, (comm) => comm.sendrecv("x", 1, 1, 0)],
  [/^recv has no option "from".*source/, (comm) => comm.recv({ from: 1 })],
  [/pass { timeoutMs }/, (comm) => comm.send("x", 1, 0, 5_000)],
  [/no option "timeout"/, (comm) => comm.probe({}, { timeout: 5_000 })],
  [/pass { timeoutMs }/, (comm) => comm.ssend("x", 1, 0, 5_000)],
  [/pass { timeoutMs }/, (comm) => comm.recv({}, 5_000)],
  [/pass { timeoutMs }/, (comm) => comm.ask("x", 1, 0, 5_000)],
  [/^combine must/, (comm) => comm.reduce(1, async (a, b) => a + b)],
  [/^combine must/, (comm) => comm.allreduce(1, async (a, b) => a + b)],
  [/^combine must/, (comm) => comm.scan(1, async (a, b) => a + b)],
  [/NaN/, (comm) => comm.split(Number.NaN)],
  [/instance of Point/, (comm) => comm.send({ at: [new (class Point {})()] }, 1)],
  [/instance of URL/, async (comm) => comm.bsend(new Map([[new URL("file:///"), 1]]), 1)],
  [/instance of Row/, (comm) => comm.ask(new Set([new (class Row extends Array {})()]), 1)],
  [/properties of this Date/, (comm) => comm.ssend(Object.assign(new Date(0), { code: 1 }), 1)],
  [/instance of URL/, (comm) => comm.send(Object.assign(new Error(), { url: new URL("file:///") }), 1)],
  [/instance of OptionError/, (comm) => comm.send(new Error("", { cause: new OptionError("") }), 1)],
  [/function retry/, (comm) => comm.send(Object.assign(new Error(), { retry() {} }), 1)],
  [/instance of URL/, (comm) => comm.send(new AggregateError([new URL("file:///")]), 1)],
  [/instance of URL/, (comm) => comm.send(Array(2_000).fill(0).with(1_999, new URL("file:///")), 1)],
  [
    /instance of URL/,
    (comm) => comm.send(Object.assign(Array(2_000).fill(0), { at: new URL("file:///") }), 1),
  ],
  [/symbol key/, (comm) => comm.send({ [Symbol.iterator]: 1 }, 1)],
  [/inherited/, (comm) => comm.send(Object.create({ __proto__: null, a: 1 }), 1)],
  [/split\(color, key\)/, (comm) => comm.split({ color: 0 })],
];
for (const [message, call] of mistakes)
  test(`a mistake is refused, and neither sends nor takes a message: ${call}`, async (t) => {
    const got = await results({ size: 2 }, async (comm, world) => {
      if (comm.rank === 0) await t.throwsAsync(call(comm, world), { instanceOf: OptionError, message });
      const { data } = await comm.sendrecv(comm.rank, 1 - comm.rank);
      return [data, await comm.allreduce(1, sum)];
    });
    t.deepEqual(got, [
      [1, 2],
      [0, 2],
    ]);
  });

test("a combine that returns a promise fails the operation", async (t) => {
  await results({ size: 2 }, async (comm) => {
    const reduced = comm.reduce(1, (a, b) => Promise.resolve(a + b));
    await (comm.rank === 0 ? t.throwsAsync(reduced, { message: /^combine must/ }) : reduced);
  });
});

test("an error arrives with its properties, also as a cause", async (t) => {
  const cause = Object.assign(new TypeError("inner"), { code: "ENOENT" });
  const error = Object.assign(new Error("outer", { cause }), { at: new Date(5) });
  const [got] = await results(
    { size: 2 },
    async (comm) => (await comm.sendrecv({ error }, 1 - comm.rank)).data.error,
  );
  t.deepEqual([got, got.cause, got.cause.code], [error, cause, "ENOENT"]);
});

test("the errors of signals, Promise.any and disposal arrive with their classes, also when they are sent on", async (t) => {
  const cause = new DOMException("too late", "TimeoutError");
  const sent = new SuppressedError(new AggregateError([new Error("job", { cause })], "all"), 5);
  const [got] = await results({ size: 2 }, async (comm) => {
    const { data } = await comm.sendrecv(sent, 1 - comm.rank);
    return (await comm.sendrecv(data, 1 - comm.rank)).data;
  });
  const inner = got.error.errors[0].cause;
  t.deepEqual(
    [got.constructor, got.suppressed, String(got.error), inner.constructor, String(inner), inner.code],
    [SuppressedError, 5, "AggregateError: all", DOMException, "TimeoutError: too late", 23],
  );
});

test.serial("the check of a long array does not copy its numbers", (t) => {
  const { values } = Object;
  let copied = 0;
  t.teardown(() => Object.assign(Object, { values }));
  Object.values = (value) => {
    copied += value.length ?? 0;
    return values(value);
  };
  pack(Array(2_000).fill(0.5));
  t.is(copied, 0);
});
