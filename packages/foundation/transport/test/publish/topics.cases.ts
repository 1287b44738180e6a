import { setImmediate as turn } from "node:timers/promises";
import { createTopics, memoryNetwork, type TopicsOptions } from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { ManualClock } from "../support/manual-clock.ts";
import { text } from "../support/text.ts";

async function travel(): Promise<void> {
  for (let i = 0; i < 4; i++) await turn();
}

function pair(t: ExecutionContext, options: TopicsOptions = {}, outboxRecordsMax = 1_000) {
  const network = memoryNetwork();
  const clock = new ManualClock();
  const a = network.transport("a", { outboxRecordsMax });
  const b = network.transport("b");
  b.connect("a", a.address);
  t.teardown(() => Promise.all([a[Symbol.asyncDispose](), b[Symbol.asyncDispose]()]));
  const publisher = createTopics({ transport: a, clock }, text, options);
  const subscriber = createTopics({ transport: b, clock }, text, options);
  return { network, a, b, clock, publisher, subscriber };
}

test("a subscriber gets the topics that begin with its prefixes, and no others", async (t) => {
  const { publisher, subscriber } = pair(t);
  const heard: [string, string][] = [];
  subscriber.subscribe("a", "sport/", (message, { topic }) => heard.push([topic, message]));
  subscriber.subscribe("a", "news", (message, { topic }) => heard.push([topic, message]));
  await travel();
  t.is(publisher.publish("sport/chess", "1"), 1);
  t.is(publisher.publish("sports", "2"), 0);
  t.is(publisher.publish("newspaper", "3"), 1);
  await travel();
  t.deepEqual(heard, [
    ["sport/chess", "1"],
    ["newspaper", "3"],
  ]);
});

test("a late subscriber gets all later messages, and the last one of each retained topic", async (t) => {
  for (const retainedMax of [0, 2]) {
    const { publisher, subscriber } = pair(t, { retainedMax });
    for (const topic of ["a/1", "a/2", "a/3", "a/3"]) publisher.publish(topic, `old ${topic}`);
    const heard: string[] = [];
    subscriber.subscribe("a", "a/", (message) => heard.push(message));
    await travel();
    publisher.publish("a/1", "new");
    await travel();
    t.deepEqual(heard, retainedMax === 0 ? ["new"] : ["old a/2", "old a/3", "new"]);
  }
});

test("a slow subscriber misses the newest messages, is told how many, and delays no other", async (t) => {
  const { network, a, clock, publisher, subscriber } = pair(t, {}, 100);
  const c = network.transport("c");
  t.teardown(() => c[Symbol.asyncDispose]());
  c.connect("a", a.address);
  const fast = createTopics({ transport: c, clock }, text);
  const heard: [string, number][] = [];
  const heardByC: string[] = [];
  subscriber.subscribe("a", "", (message, { missed }) => heard.push([message, missed]));
  await travel();
  let handedOver = 0;
  for (let i = 0; i < 120; i++) handedOver += publisher.publish("t", `burst ${i}`);
  t.is(handedOver, 75);
  fast.subscribe("a", "", (message) => heardByC.push(message));
  await travel();
  publisher.publish("t", "after");
  await travel();
  t.is(heard.length, 76);
  t.deepEqual(heard.at(-1), ["after", 45]);
  t.deepEqual(heardByC, ["after"]);
});

test("a subscription ends when it is disposed of", async (t) => {
  const { b, clock, publisher, subscriber } = pair(t);
  const subscription = subscriber.subscribe("a", "", () => t.fail());
  await travel();
  subscription[Symbol.dispose]();
  subscription[Symbol.dispose]();
  await travel();
  t.is(publisher.publish("t", "x"), 0);
  t.is(publisher.metrics().subscribers, 0);
  const { recordsSent } = b.metrics();
  clock.pass(60_000);
  await travel();
  t.is(b.metrics().recordsSent, recordsSent, "it is not renewed");
});

test("subscriptions outlive the publisher's restart, and a silent subscriber's lease runs out", async (t) => {
  const { network, a, b, clock, publisher, subscriber } = pair(t, { leaseMs: 9_000 });
  const heard: [string, number][] = [];
  subscriber.subscribe("a", "", (message, { missed }) => heard.push([message, missed]));
  await travel();
  publisher.publish("t", "first incarnation");
  await travel();
  publisher[Symbol.dispose]();
  await a[Symbol.asyncDispose]();
  clock.pass(1);
  const again = network.transport("a");
  t.teardown(() => again[Symbol.asyncDispose]());
  const reborn = createTopics({ transport: again, clock }, text, { leaseMs: 9_000 });
  clock.pass(3_000);
  await travel();
  t.is(reborn.publish("t", "second incarnation"), 1);
  await travel();
  t.deepEqual(heard, [
    ["first incarnation", 0],
    ["second incarnation", 0],
  ]);
  subscriber[Symbol.dispose]();
  await b[Symbol.asyncDispose]();
  clock.pass(9_000);
  t.is(reborn.publish("t", "without subscribers"), 0);
  t.is(reborn.metrics().subscribers, 0);
});

test("a subscriber whose lease has expired can return and gets messages again", async (t) => {
  const { a, b, clock, publisher, subscriber } = pair(t, { leaseMs: 9_000 });
  const heard: string[] = [];
  subscriber.subscribe("a", "", (message) => heard.push(message));
  await travel();
  for (const message of ["1", "2", "3"]) publisher.publish("t", message);
  await travel();
  b.disconnect("a");
  clock.pass(12_000);
  t.is(publisher.publish("t", "while it was away"), 0);
  b.connect("a", a.address);
  clock.pass(3_000);
  await travel();
  t.is(publisher.publish("t", "4"), 1);
  await travel();
  t.deepEqual(heard, ["1", "2", "3", "4"]);
});

test("a receiver that throws does not affect the others", async (t) => {
  const errors: unknown[] = [];
  const network = memoryNetwork();
  const clock = new ManualClock();
  const a = network.transport("a", { onError: (error) => errors.push(error) });
  t.teardown(() => a[Symbol.asyncDispose]());
  const topics = createTopics({ transport: a, clock }, text);
  const heard: string[] = [];
  topics.subscribe("a", "", () => {
    throw new Error("cannot bear it");
  });
  topics.subscribe("a", "", (message) => heard.push(message));
  await travel();
  topics.publish("t", "news");
  await travel();
  t.deepEqual(heard, ["news"]);
  t.regex(String(errors), /cannot bear it/);
});

test("the rejection of an async receiver is reported", async (t) => {
  const errors: unknown[] = [];
  const a = memoryNetwork().transport("a", { onError: (error) => errors.push(error) });
  t.teardown(() => a[Symbol.asyncDispose]());
  const topics = createTopics({ transport: a, clock: new ManualClock() }, text);
  const fault = new Error("cannot bear it");
  topics.subscribe("a", "", () => Promise.reject(fault));
  await travel();
  topics.publish("t", "news");
  await travel();
  t.deepEqual(errors, [fault]);
  t.is(a.metrics().receiverErrors, 1);
});

test("subscribing and unsubscribing do not visit the other subscriptions", async (t) => {
  const { publisher, subscriber } = pair(t, {}, 10_000);
  const iterate = Set.prototype[Symbol.iterator];
  let visited = 0;
  Set.prototype[Symbol.iterator] = function (this: Set<unknown>) {
    visited += this.size;
    return iterate.call(this);
  };
  const subscriptions: Disposable[] = [];
  try {
    for (let i = 0; i < 300; i++) subscriptions.push(subscriber.subscribe("a", `${i % 2}/`, () => {}));
    for (const subscription of subscriptions.slice(0, -1)) subscription[Symbol.dispose]();
  } finally {
    Set.prototype[Symbol.iterator] = iterate;
  }
  t.true(visited < 3_000, `${visited} entries were visited`);
  await travel();
  t.deepEqual([publisher.publish("0/", "ended"), publisher.publish("1/", "remains")], [0, 1]);
});

test("a restarted subscriber that subscribes before it connects gets the retained message once", async (t) => {
  const { network, a, b, clock, publisher, subscriber } = pair(t, { retainedMax: 1 });
  publisher.publish("a", "kept");
  subscriber.subscribe("a", "", () => {});
  await travel();
  await b[Symbol.asyncDispose]();
  const transport = network.transport("b");
  t.teardown(() => transport[Symbol.asyncDispose]());
  const heard: string[] = [];
  createTopics({ transport, clock }, text).subscribe("a", "", (message) => heard.push(message));
  transport.connect("a", a.address);
  for (let i = 0; i < 2; i++) {
    clock.pass(5_000);
    await travel();
  }
  t.deepEqual(heard, ["kept"]);
});

test("overlapping prefixes get a message once each, in the order of their subscriptions", async (t) => {
  const { publisher, subscriber } = pair(t);
  const heard: string[] = [];
  const subscriptions = ["a/b", "a/", "", "a/b", "a/c", "a/bc"].map((prefix, i) =>
    subscriber.subscribe("a", prefix, (message) => heard.push(`${message}${i}`)),
  );
  await travel();
  t.is(publisher.publish("a/b", "x"), 1);
  await travel();
  for (const i of [0, 1, 2, 4]) subscriptions[i]![Symbol.dispose]();
  await travel();
  t.deepEqual([publisher.publish("a/c", "y"), publisher.publish("a/bcd", "z")], [0, 1]);
  await travel();
  t.deepEqual(heard, ["x0", "x1", "x2", "x3", "z3", "z5"]);
});

test("each silent subscriber's lease ends at its own time, and a restart ends the earlier prefixes", async (t) => {
  const { network, a, b, clock, publisher, subscriber } = pair(t, { leaseMs: 9_000 });
  const c = network.transport("c");
  t.teardown(() => c[Symbol.asyncDispose]());
  c.connect("a", a.address);
  const subscribeOnce = async (transport: typeof b, prefix: string) => {
    using topics = createTopics({ transport, clock }, text);
    topics.subscribe("a", prefix, () => {});
    await travel();
  };
  subscriber[Symbol.dispose]();
  await subscribeOnce(b, "old");
  await subscribeOnce(b, "new");
  clock.pass(4_000);
  await subscribeOnce(c, "new");
  t.is(publisher.publish("old", ""), 0);
  const reached = [4_999, 1, 3_999, 1].map((ms) => {
    clock.pass(ms);
    return publisher.publish("new", "");
  });
  t.deepEqual(reached, [2, 1, 1, 0]);
});
