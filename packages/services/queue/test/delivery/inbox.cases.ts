import { StoppedError, TimeoutError, Waiting } from "@coterie/host";
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { DeliveryLostError } from "../../src/index.ts";
import { Inbox } from "../../src/node/delivery/inbox.ts";
import { LocalView } from "../../src/node/local-view.ts";
import { NamedQueue } from "../../src/node/named-queue.ts";
import { Scene } from "../support/scene.ts";

const leaseMs = 3_000;

/** The queue of a node whose log applies commands at once, unless the test holds them back. */
class Node {
  scene = new Scene();
  clock = new ManualClock();
  /** The types of all commands. */
  sent = [];
  /** Called before each command. */
  onPropose = async () => {};
  inbox;
  queue;

  constructor() {
    const { machine } = this.scene;
    const log = {
      propose: async (command) => {
        this.sent.push(command.type);
        await this.onPropose(command);
        this.scene.time = this.clock.now();
        return this.scene.do(command);
      },
    };
    const host = { id: "n1", epoch: 1, clock: this.clock };
    this.inbox = new Inbox(host, new LocalView(log, machine, this.clock, 1_000), log, {
      leaseMs,
      timeoutMs: 1_000,
    });
    machine.onDelivered = (message) => this.inbox.onDelivered(message);
    const gets = new Waiting(this.clock);
    this.queue = new NamedQueue("q", { log, gets, inbox: this.inbox, timeoutMs: 1_000 });
  }

  async close() {
    const closing = this.inbox.close(() => new StoppedError());
    await this.clock.pass(5_000);
    await closing;
  }
}

test("thousands of calls that ended in any way leave nothing behind on the node or in the group", async (t) => {
  const node = new Node();
  const { scene, clock, queue, inbox, sent } = node;
  const ids = [];
  for (let i = 0; i < 300; i++) {
    const stop = new AbortController();
    const gets = [
      queue.get({ timeoutMs: 5 }),
      queue.get({ signal: stop.signal }),
      queue.poll(),
      queue.get({ timeoutMs: 50 }),
    ];
    const ends = Promise.allSettled(gets);
    if (i % 3 === 0) await clock.pass(1);
    if (i % 2) scene.put("x");
    stop.abort();
    await clock.pass(50);
    for (const { value } of await ends)
      if (value) {
        ids.push(value.id);
        await Promise.all([i % 4 === 1 ? value.requeue() : value.acknowledge(), clock.pass(0)]);
      }
  }
  t.true(ids.length >= 150, `${ids.length}`);
  scene.do({ type: "purge", queue: "q", version: 1 });
  const { counts } = scene.machine.query({ type: "queue", queue: "q" });
  t.like(counts, { held: 0, ready: 0, consumers: 0 });
  t.is(inbox.holds, 0);
  // In the next session, the node asks only for what a caller is waiting for.
  const waiting = queue.get();
  await idle();
  scene.time += 10 * leaseMs;
  scene.do({ type: "tick" });
  sent.length = 0;
  await clock.pass(leaseMs);
  t.is(sent.filter((type) => type === "consume").length, 1);
  scene.put("last");
  const message = await waiting;
  await node.close();
  t.is(clock.alarms.size, 0);
  await t.throwsAsync(message.acknowledge(), { name: "StoppedError" });
});

test("an acknowledgement whose outcome is unknown can be repeated, and only the first ending counts", async (t) => {
  const node = new Node();
  const { scene, clock, queue } = node;
  const getting = queue.get();
  await idle();
  scene.put("x");
  const message = await getting;
  const gate = Promise.withResolvers();
  node.onPropose = async ({ type }) => {
    if (type === "settle") await gate.promise;
  };
  const first = t.throwsAsync(message.acknowledge({ timeoutMs: 10 }), { name: "TimeoutError" });
  await clock.pass(10);
  t.true((await first).mayCommit);
  const again = message.reject({ retryAfterMs: 0 });
  gate.resolve();
  await clock.pass(0);
  await again;
  t.is(scene.machine.state.messages.size, 0);
  t.false(message.signal.aborted);
  await node.close();
});

test("a message is lost when its lease ends, and a lost acknowledgement is repeated until then", async (t) => {
  const node = new Node();
  const { scene, clock, queue, sent } = node;
  const getting = [queue.get(), queue.get()];
  await idle();
  scene.put("a");
  scene.put("b");
  const [first, second] = await Promise.all(getting);
  const { signal } = second;
  let lost = 3;
  node.onPropose = async ({ type }) => {
    if (type === "settle" && lost-- > 0) throw new TimeoutError("lost", { mayCommit: true });
  };
  const acknowledged = first.acknowledge({ timeoutMs: 5_000 });
  await clock.pass(500);
  await acknowledged;
  t.is(sent.filter((type) => type === "settle").length, 4);
  node.onPropose = async () => {
    throw new TimeoutError("no majority", { mayCommit: true });
  };
  await clock.pass(0.9 * leaseMs - 501);
  t.false(signal.aborted);
  await clock.pass(1_001);
  t.true(signal.reason instanceof DeliveryLostError);
  // Another session begins.
  scene.time += 10 * leaseMs;
  scene.do({ type: "tick" });
  node.onPropose = async () => {};
  const late = t.throwsAsync(second.acknowledge(), { instanceOf: DeliveryLostError });
  await clock.pass(2_000);
  await late;
  t.is(scene.waiting().length, 1);
  await node.close();
});

test("late work: a holder that has seen its lease lapse completes nothing, even if the session survives", async (t) => {
  const node = new Node();
  const { scene, clock, queue } = node;
  const getting = [queue.get(), queue.get()];
  await idle();
  for (const text of ["stopped", "finished"]) scene.put(text);
  const [stopped, finished] = await Promise.all(getting);
  // Without a majority, log time stands still.
  Object.defineProperty(scene, "time", { get: () => 0, set() {} });
  node.onPropose = () => Promise.reject(new TimeoutError("no majority", { mayCommit: true }));
  await clock.pass(2 * leaseMs);
  t.true(stopped.signal.aborted);
  node.onPropose = async () => {};
  const refused = t.throwsAsync(stopped.acknowledge(), { instanceOf: DeliveryLostError });
  await Promise.all([refused, finished.acknowledge(), clock.pass(500)]);
  t.deepEqual(scene.waiting(), ["stopped"]);
  await node.close();
});

test("a replaced state ends a delivery with a time limit only if it includes that delivery", async (t) => {
  const node = new Node();
  const { scene, queue, inbox } = node;
  scene.open("q", { holdMsMax: 100 });
  const getting = queue.get();
  await idle();
  const committed = [...scene.machine.snapshot()];
  scene.put("x");
  const { signal } = await getting;
  await scene.machine.restore(ReadableStream.from(committed));
  inbox.onRestored();
  t.false(signal.aborted);
  scene.put("x");
  scene.pass(100);
  inbox.onRestored();
  t.true(signal.aborted);
  await node.close();
});
