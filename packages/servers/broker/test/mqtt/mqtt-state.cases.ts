import test from "ava";
import { retainedBytesMax } from "../../src/core/mqtt/retained.ts";
import { declare, empty, Harness, operation, subscribe } from "../support/harness.ts";

const queue = "mqtt-subscription-deviceqos1";
const session = { clientId: "device", isClean: false, expirySeconds: 5, willKey: "gone", willRetain: true };

/** Connection 1 of node a consumes all topics. */
function start() {
  const broker = new Harness();
  broker.enter(1);
  broker.apply([
    operation([1, 1], "queue.declare", { ...declare, queue: "all" }),
    operation([1, 1], "queue.bind", { queue: "all", exchange: "amq.topic", key: "#", arguments: empty }),
    operation([1, 1], "basic.consume", { ...subscribe, queue: "all", tag: "c", noAck: true }),
    operation([1, 1], "mqtt.connect", { ...session, clientId: "watcher", willKey: "", willDelaySeconds: 0 }),
  ]);
  const connect = (number, more = {}, node = "a") => {
    broker.enter(number, node);
    const args = { ...session, willDelaySeconds: 2, ...more };
    const lines = broker.apply(
      [operation([number, 1], "mqtt.connect", args, { body: `will${number}` })],
      node,
    );
    broker.apply([operation([number, 1], "queue.declare", { ...declare, queue })], node);
    return lines.join();
  };
  const leave = (number) => broker.apply([operation([number, 0], "client.leave", {})]);
  /** The bodies that are delivered at this time. */
  const at = (time, operations = []) => {
    broker.time = time;
    const lines = broker.apply(operations);
    return lines.filter((line) => line.includes("basic.deliver")).map((line) => line.split(" ").at(-1));
  };
  const restore = () => broker.machine.restore(ReadableStream.from([...broker.machine.snapshot()]));
  const hasQueue = () => broker.machine.state.vhost("/").queues.has(queue);
  return Object.assign(broker, { connect, leave, at, restore, hasQueue });
}

const getRetained = (key) => operation([1, 1], "mqtt.get-retained", { queue: "all", key });
const retain = (key, body, properties = {}) =>
  operation([1, 1], "mqtt.retain", { key }, { body, properties });

test("a will and the end of a session are due on time, also after a snapshot", async (t) => {
  const broker = start();
  broker.connect(2);
  await broker.restore();
  broker.leave(2);
  await broker.restore();
  t.is(broker.machine.state.nextDue, 2_000);
  t.deepEqual([broker.at(1_999), broker.at(2_000), broker.at(4_999)], [[], ["will2"], []]);
  t.true(broker.hasQueue());
  t.deepEqual(broker.at(5_000), []);
  t.false(broker.hasQueue());
  await broker.restore();
  t.deepEqual(broker.at(5_000, [getRetained("#")]), ["will2"]);
  t.regex(broker.connect(3), /"isResumed":false/);
});

test("resuming a session cancels its delayed will, and a clean start publishes it", (t) => {
  const broker = start();
  broker.connect(2);
  broker.leave(2);
  broker.at(1_000);
  t.regex(broker.connect(3), /"isResumed":true/);
  t.deepEqual(broker.at(9_000), []);
  t.true(broker.hasQueue());
  t.regex(broker.connect(4, { isClean: true }), /a3.0 mqtt.taken-over.*"isResumed":false.*will3/);
});

test("DISCONNECT changes how long a session is kept", (t) => {
  const broker = start();
  broker.connect(2);
  broker.at(0, [operation([2, 1], "mqtt.disconnect", { expirySeconds: 0, keepsWill: false })]);
  broker.leave(2);
  t.false(broker.hasQueue());
});

test("the wills of a lost node's clients are published", (t) => {
  const broker = start();
  broker.connect(2, { willDelaySeconds: 0 }, "b");
  t.deepEqual([broker.at(9_999), broker.at(10_000)], [[], ["will2"]]);
});

test("retained messages are limited, and expired ones make room", (t) => {
  const broker = start();
  // Other topics have taken the rest.
  const others = retainedBytesMax - 2_000;
  broker.machine.state.mqtt.retainedBytes = others;
  const half = "x".repeat(1_000);
  broker.at(0, [retain("a", half, { expiration: "1000" })]);
  t.deepEqual(broker.apply([retain("a", half, { expiration: "1000" })]), []);
  t.regex(broker.apply([retain("b", half)]).join(), /channel.close.*retained messages can take at most/);
  broker.time = 1_000;
  broker.apply([operation([1, 1], "channel.open", {})]);
  t.deepEqual(broker.apply([getRetained("a")]), []);
  t.is(broker.machine.state.vhost("/").queues.get("all").size, 0);
  t.deepEqual(broker.apply([retain("b", half)]), []);
  broker.apply([retain("b", "")]);
  t.is(broker.machine.state.mqtt.retainedBytes, others);
});

test("a snapshot has the retained messages as of its start, with their expiry and their size", async (t) => {
  const broker = start();
  broker.at(0, [retain("a", "short", { expiration: "1000" }), retain("b", "long")]);
  const { retainedBytes } = broker.machine.state.mqtt;
  const snapshot = broker.machine.snapshot();
  broker.machine.state.mqtt.setRetained(broker.machine.state.vhost("/"), "b", undefined);
  await broker.machine.restore(ReadableStream.from([...snapshot]));
  t.is(broker.machine.state.mqtt.retainedBytes, retainedBytes);
  t.deepEqual(
    [999, 1_000].map((time) => broker.at(time, [getRetained("#")])),
    [["short", "long"], ["long"]],
  );
});
