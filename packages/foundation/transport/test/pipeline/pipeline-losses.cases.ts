// What a pusher does with tasks that are lost, late or refused.
import { divertWarnings } from "@coterie/options";
import { outcomeOf } from "@coterie/test-support";
import { createPusher, createWorker } from "@coterie/transport";
import test from "ava";
import { HandNetwork } from "../support/hand-network.ts";
import { text } from "../support/text.ts";

/** The pusher p. Workers note each task in `begun`, and finish it when the test says. */
function open(options = {}) {
  const network = new HandNetwork(0);
  const [begun, running] = [[], new Map()];
  const start = (id = "p") => createPusher(network.host(id), text, { leaseMs: 300, ...options });
  const worker = (id, credit) => {
    const run = (task) => new Promise((done) => running.set(begun.at(begun.push(id + task) - 1), done));
    return createWorker(network.host(id), text, ["p"], run, { leaseMs: 300, credit });
  };
  const pass = async (ms) => {
    for (let passed = 0; passed < ms; passed += 100) {
      await network.calm();
      network.clock.pass(100);
    }
    await network.calm();
  };
  const finish = (name) => {
    running.get(name)();
    return network.calm().then(() => network.calm());
  };
  return { network, begun, start, pusher: start(), worker, pass, finish };
}

test("the tasks of a lost worker go to another in their order, before the waiting ones", async (t) => {
  const { network, begun, pusher, worker, pass } = open({ attemptsMax: 2 });
  const lost = worker("v", 2);
  for (const task of "123") outcomeOf(pusher.push(task));
  await network.calm();
  lost[Symbol.dispose]();
  await pass(400);
  worker("w", 3);
  await network.calm();
  t.deepEqual(begun, ["v1", "v2", "w1", "w2", "w3"]);
});

test("a lost worker's tasks go to an idle worker without waiting for its report", async (t) => {
  const { network, begun, pusher, worker, pass } = open({ attemptsMax: 2 });
  const lost = worker("v", 1);
  outcomeOf(pusher.push("1"));
  await network.calm();
  lost[Symbol.dispose]();
  worker("w", 1);
  await pass(200);
  network.clock.pass(100);
  network.flying = network.flying.filter(({ from }) => from === "p");
  await network.calm();
  t.deepEqual(begun, ["v1", "w1"]);
});

test("a task that the link refuses keeps its place and its attempts", async (t) => {
  const { network, begun, pusher, worker, pass } = open({ attemptsMax: 2 });
  worker("w", 3);
  await network.calm();
  network.clog();
  for (const task of "12") outcomeOf(pusher.push(task));
  t.like(pusher.metrics(), { tasksWaiting: 2, tasksHandedOut: 0 });
  network.clog();
  network.clock.pass(100);
  network.deliver({ count: 1 });
  t.is(network.flying.splice(0).length, 2);
  await pass(400);
  t.deepEqual(begun, ["w1", "w2"]);
});

test("a task that has waited long counts as lost only a lease after it was sent", async (t) => {
  const { network, pusher, worker, pass, finish } = open();
  const pushed = outcomeOf(pusher.push("1"));
  await pass(1_000);
  worker("w", 1);
  network.clock.pass(100);
  await network.calm();
  await finish("w1");
  t.is(pushed.is, "done");
});

test("the tasks of a restarted pusher are not confused with those of its earlier process", async (t) => {
  for (const isLost of [false, true]) {
    const { network, start, pusher, worker, pass, finish } = open();
    worker("w", 3);
    outcomeOf(pusher.push("old"));
    await network.calm();
    await pusher[Symbol.asyncDispose]();
    network.clock.pass(1);
    const again = start();
    await pass(100);
    const pushed = outcomeOf(again.push("new"));
    if (isLost) network.flying = [];
    await network.calm();
    await finish("wold");
    await pass(500);
    t.is(pushed.error?.remoteCode ?? pushed.is, isLost ? "ERR_TASK_LOST" : "pending");
  }
});

test("a late result of an attempt that was given up does not end the next attempt", async (t) => {
  const { network, begun, pusher, worker, pass, finish } = open({ attemptsMax: 2 });
  worker("v", 1);
  const pushed = outcomeOf(pusher.push("1"));
  await network.calm();
  network.clock.pass(300);
  network.flying = [];
  worker("w", 1);
  await pass(100);
  await finish("v1");
  t.deepEqual([begun, pushed.is], [["v1", "w1"], "pending"]);
  await finish("w1");
  t.deepEqual([pushed.is, pusher.metrics().tasksHandedOut], ["done", 0]);
});

test("a worker ignores pushers that it was not given, and a closed pusher takes no task", async (t) => {
  const { network, begun, pusher, worker } = open();
  worker("w", 1);
  await network.calm();
  outcomeOf(pusher.push("1"));
  network.flying[0].from = "stranger";
  await network.calm();
  t.deepEqual(begun, []);
  await pusher[Symbol.asyncDispose]();
  const late = outcomeOf(pusher.push("2"));
  await network.calm();
  t.is(late.error.code, "ERR_TRANSPORT_CLOSED");
});

test.serial(
  "a worker with tasks warns if it reports late, and its pusher's error names the remedy",
  async (t) => {
    const warnings = [];
    t.teardown(divertWarnings((text) => warnings.push(text)));
    const { network, pusher, worker } = open();
    worker("late", 7);
    const block = (ms) => {
      const { now } = network.clock;
      const until = network.clock.now() + ms;
      network.clock.now = () => until;
      network.clock.pass(ms);
      network.clock.now = now;
      return network.calm();
    };
    await block(290);
    const pushed = outcomeOf(pusher.push("1"));
    await network.calm();
    await block(250);
    t.deepEqual(warnings, []);
    await block(400);
    t.regex(warnings.join(), /"late" has reported late.*credit \(7\).*leaseMs \(300\)/);
    t.regex(pushed.error.message, /credit.*leaseMs.*ERR_WORKER_LOST/);
  },
);

test("the wait of drain ends with its signal, and with close", async (t) => {
  for (const isClosed of [false, true]) {
    const network = new HandNetwork(0);
    const worker = createWorker(network.host("w"), text, ["p"], () => {});
    const stop = new AbortController();
    const drained = outcomeOf(worker.drain({ signal: stop.signal }));
    if (isClosed) await worker.close();
    else stop.abort();
    await network.calm();
    t.deepEqual([drained.is, network.clock.waiting], ["done", 0]);
  }
});

test("after a refused task, a worker gets its whole credit as soon as the outbox has room", async (t) => {
  const { network, begun, pusher, worker } = open();
  worker("w", 3);
  await network.calm();
  network.clog();
  for (const task of "1234") outcomeOf(pusher.push(task));
  await network.calm();
  await network.calm();
  t.deepEqual(begun, ["w1", "w2", "w3"]);
});
