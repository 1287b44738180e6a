import test from "ava";
import { readProperties } from "../../src/amqp/properties.ts";
import { FloatValue } from "../../src/amqp/table.ts";
import { rulesEntry } from "../../src/core/entries.ts";
import { delayedBytesMax } from "../../src/core/routing/delaying.ts";
import { earlyBytesMax } from "../../src/core/storage/lane.ts";
import { declare, empty, Harness, operation } from "../support/harness.ts";

const at = [1, 1];
const table = (object) => new Map(Object.entries(object));
const exchange = (name, type, args = {}) =>
  operation(at, "exchange.declare", {
    ...declare,
    exchange: name,
    type,
    internal: false,
    arguments: table(args),
  });
const delayed = (type = "topic") => exchange("later", "x-delayed-message", { "x-delayed-type": type });
const queue = (name, args = {}) =>
  operation(at, "queue.declare", { ...declare, queue: name, arguments: table(args) });
const bind = (key) =>
  operation(at, "queue.bind", { queue: "work", exchange: "later", key, nowait: true, arguments: empty });
const publish = (exchange, key, body, properties) =>
  operation(at, "basic.publish", { exchange, key, mandatory: true, immediate: false }, { body, properties });
const later = (body, ms, more = {}) =>
  publish("later", "a.b", body, { headers: table({ "x-delay": ms, ...more }) });
const retry = (ms, more = {}) => publish("", "wait", `${ms}`, { expiration: `${ms}`, ...more });
const toWork = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "work" };

function begin(operations, rules = undefined) {
  const harness = new Harness(undefined, rules);
  harness.enter(1);
  harness.apply([queue("work"), ...operations]);
  const messages = (name) => harness.machine.state.vhost("/").queues.get(name).peek(100);
  const bodiesAt = (time, name = "work") => {
    harness.time = time;
    harness.apply([]);
    return messages(name)
      .map(({ body }) => `${body}`)
      .join(" ");
  };
  const restart = () => harness.machine.restore(ReadableStream.from([...harness.machine.snapshot()]));
  return { harness, messages, bodiesAt, restart };
}

test("a delayed exchange confirms at once, and routes each message after its delay by the bindings of that time", async (t) => {
  const { harness, messages, bodiesAt, restart } = begin([delayed()]);
  const answers = harness.apply([later("c", 300n), later("a", "100"), later("b", new FloatValue(100.9))]);
  t.deepEqual(answers, ["a1.1 ack 1", "a1.1 ack 2", "a1.1 ack 3"]);
  harness.apply([bind("a.*"), later("0", 0), later("-", -5), later("?", "soon")]);
  await restart();
  t.is(harness.machine.state.nextDue, 100);
  t.is(bodiesAt(99), "0 - ?");
  t.is(bodiesAt(100), "0 - ? a b");
  t.is(bodiesAt(300), "0 - ? a b c");
  t.is(readProperties(messages("work").at(-1).properties).headers.get("x-delay"), -300);
  t.deepEqual(
    [harness.machine.state.nextDue, harness.machine.state.delayed.bytes],
    [Number.POSITIVE_INFINITY, 0],
  );
});

test("messages are delayed behind another exchange, as dead letters, and with blind copies", (t) => {
  const { bodiesAt } = begin([
    delayed(),
    bind("work"),
    operation(at, "exchange.bind", {
      source: "amq.fanout",
      destination: "later",
      key: "",
      nowait: true,
      arguments: empty,
    }),
    queue("wait", { ...toWork, "x-dead-letter-exchange": "later" }),
    publish("amq.fanout", "work", "bound", { headers: table({ "x-delay": 10 }) }),
    later("blind", 20, { BCC: ["work"] }),
    retry(0, { headers: table({ "x-delay": 30 }) }),
  ]);
  t.deepEqual(
    [9, 10, 29, 30].map((time) => bodiesAt(time)),
    ["", "bound", "bound blind", "bound blind 0"],
  );
});

test("time without a leader counts towards a delay, and a clock that goes back does not prolong it", (t) => {
  const { harness, messages, bodiesAt } = begin([
    delayed(),
    bind("#"),
    later("a", 60_000),
    later("b", 60_500),
  ]);
  const entry = { node: "b", life: 1, number: 1, wall: 1_060_000, operations: [] };
  harness.machine.apply(entry, { index: 9, time: 0 });
  t.is(messages("work").length, 1);
  t.deepEqual([bodiesAt(499), bodiesAt(500)], ["a", "a b"]);
});

test("a delayed exchange needs a type to route by, room, and version 2 of the rules", (t) => {
  const refusal = (operations, rules) => begin([], rules).harness.apply(operations).at(-1);
  t.regex(refusal([exchange("later", "x-delayed-message")]), /406.*invalid arg 'x-delayed-type'/);
  t.regex(refusal([delayed("x-delayed-message")]), /406.*invalid arg 'x-delayed-type'/);
  t.regex(refusal([delayed(), delayed("direct")]), /406.*inequivalent arg 'x-delayed-type'/);
  t.regex(refusal([delayed()], 1), /406.*invalid exchange type 'x-delayed-message'/);
  const { harness } = begin([delayed()]);
  harness.machine.state.delayed.bytes = delayedBytesMax - 1;
  t.regex(harness.apply([later("a", 5), later("b", 5)]).join(), /ack 1.*406.*delayed messages take/);
});

test("each message becomes a dead letter on time, and the others keep their order", async (t) => {
  const waiting = [retry(600), retry(100), retry(700), retry(300), retry(900, { priority: 1 })];
  const { harness, bodiesAt, restart } = begin([
    queue("wait", { ...toWork, "x-max-priority": 1 }),
    ...waiting,
  ]);
  await restart();
  harness.apply([retry(200)]);
  t.is(bodiesAt(99, "wait"), "900 600 100 700 300 200");
  t.is(bodiesAt(200), "100 200");
  const get = operation(at, "basic.get", { queue: "wait", noAck: true });
  const got = harness.apply([get, get, get, get]).map((line) => line.split(" ").at(-1));
  t.deepEqual(got, ["900", "600", "700", "300"]);
});

test("messages expire only at the head under earlier rules, and when there is no room to overtake", (t) => {
  const old = begin([queue("wait", toWork), retry(600), retry(100)], 1);
  t.deepEqual([old.bodiesAt(599), old.bodiesAt(600)], ["", "600 100"]);
  const { harness, bodiesAt } = begin([queue("wait", toWork), retry(600)]);
  harness.machine.state.vhost("/").queues.get("wait").lanes[0].early.bytes = earlyBytesMax - 1;
  harness.apply([retry(200), retry(100)]);
  t.deepEqual([bodiesAt(599), bodiesAt(600)], ["200", "200 600 100"]);
});

test("new rules set the timers as a restored member would", async (t) => {
  const waiting = [retry(100), retry(600, { priority: 1 })];
  const { harness, restart } = begin([queue("wait", { ...toWork, "x-max-priority": 1 }), ...waiting], 1);
  t.is(harness.machine.state.nextDue, 600);
  harness.machine.apply(rulesEntry(2), { index: 9, time: 0 });
  t.is(harness.machine.state.nextDue, 100);
  await restart();
  t.is(harness.machine.state.nextDue, 100);
});

test("a delayed message keeps its priority and expiry, is routed by its headers, and ends with its exchange", (t) => {
  const byHeader = { queue: "work", exchange: "later", key: "", nowait: true, arguments: table({ a: 1 }) };
  const sending = (body, ms, a, more) =>
    publish("later", "", body, { headers: table({ "x-delay": ms, a }), ...more });
  const { harness, bodiesAt } = begin([
    operation(at, "queue.delete", { queue: "work" }),
    queue("work", { "x-max-priority": 1 }),
    delayed("headers"),
    operation(at, "queue.bind", byHeader),
    sending("low", 10, 1),
    sending("high", 10, 1, { priority: 1, expiration: "5" }),
    sending("other", 10, 2),
    sending("lost", 20, 1),
  ]);
  t.deepEqual([bodiesAt(10), bodiesAt(14), bodiesAt(15)], ["high low", "high low", "low"]);
  harness.apply([operation(at, "exchange.delete", { exchange: "later" })]);
  t.deepEqual([bodiesAt(20), harness.machine.state.delayed.size], ["low", 0]);
});

test("a dead letter is routed at once if there is no room to delay it", (t) => {
  const { harness, bodiesAt } = begin([
    delayed(),
    bind("work"),
    queue("wait", { ...toWork, "x-dead-letter-exchange": "later" }),
  ]);
  harness.machine.state.delayed.bytes = delayedBytesMax;
  harness.apply([retry(0, { headers: table({ "x-delay": 30 }) })]);
  t.is(bodiesAt(0), "0");
});
