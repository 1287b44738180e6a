// One side of a pattern stops cleanly or starts again, while the other side goes on.
import { createPusher, createRpc, createTopics, createWorker } from "@coterie/transport";
import test from "ava";
import { HandNetwork } from "../support/hand-network.ts";
import { text } from "../support/text.ts";

function scene() {
  const network = new HandNetwork(1_000);
  const ends = [];
  const note = (promise) =>
    promise.then(
      (value) => ends.push(value ?? "done"),
      (error) => ends.push(`${error.remoteCode ?? error.code} ${error.mayCommit}`),
    );
  const pass = async (ms) => {
    await network.calm();
    for (let left = ms; left > 0; left -= 250) {
      network.clock.pass(250);
      await network.calm();
    }
    await network.calm();
  };
  return { network, ends, note, pass };
}

test("a closing server ends its running calls at once, except those that the caller repeats", async (t) => {
  const { network, ends, note, pass } = scene();
  const method = { name: "m", request: text, response: text };
  const [server, caller] = ["s", "c"].map((id) => createRpc(network.host(id)));
  server.serve(method, () => new Promise(() => {}));
  for (const options of [{}, { retryMs: 200 }]) note(caller.call("s", method, "x", options));
  await pass(0);
  server[Symbol.dispose]();
  await pass(0);
  t.deepEqual(ends, ["ERR_CALL_TIMEOUT true"]);
  createRpc(network.host("s")).serve(method, () => "again");
  await pass(250);
  t.deepEqual(ends, ["ERR_CALL_TIMEOUT true", "again"]);
});

/** Each task is its duration. */
async function pipeline() {
  const { network, ...rest } = scene();
  const { clock } = network;
  const pusher = createPusher(network.host("p"), text);
  const handler = (ms) => new Promise((done) => clock.wake(clock.now() + Number(ms), done));
  const worker = createWorker(network.host("w"), text, ["p"], handler);
  await rest.pass(0);
  return { ...rest, pusher, worker };
}

test("a closing worker finishes its tasks, also one that is on its way, and gets no new ones", async (t) => {
  const { ends, note, pass, pusher, worker } = await pipeline();
  note(pusher.push("7000"));
  note(worker.drain().then(() => "closed"));
  await pass(0);
  note(pusher.push("1"));
  await pass(8_000);
  t.deepEqual(ends.sort(), ["closed", "done"]);
  t.deepEqual(pusher.metrics(), { tasksWaiting: 1, tasksHandedOut: 0, workers: 0 });
});

test("a closing worker gives up its tasks after one lease", async (t) => {
  const { ends, note, pass, pusher, worker } = await pipeline();
  note(pusher.push("99000"));
  for (let i = 0; i < 2; i++) note(worker.drain().then(() => "closed"));
  await pass(14_750);
  t.deepEqual(ends, []);
  await pass(250);
  t.deepEqual(ends.sort(), ["ERR_WORKER_LOST true", "closed", "closed"]);
});

test("the pusher learns at once of the tasks that a worker gives up", async (t) => {
  const { ends, note, pass, pusher, worker } = await pipeline();
  note(pusher.push("100"));
  await pass(0);
  worker[Symbol.dispose]();
  await pass(0);
  t.deepEqual(ends, ["ERR_WORKER_LOST true"]);
});

test("each subscription gets a retained message once, also after a restart within the lease", async (t) => {
  const { network, pass } = scene();
  createTopics(network.host("p"), text, { retainedMax: 1 }).publish("a/b", "kept");
  for (const isAtOnce of [true, false, true]) {
    using topics = createTopics(network.host("s"), text);
    const heard = [];
    for (const [i, prefix] of ["a/", "a/", "a/b", "x", ""].entries()) {
      topics.subscribe("p", prefix, () => heard.push(i));
      if (!isAtOnce) await pass(0);
    }
    await pass(6_000);
    t.deepEqual(heard, [0, 1, 2, 4]);
  }
});

test("a new subscription also brings the earlier ones what a restarted publisher retains", async (t) => {
  const { network, pass } = scene();
  const topics = createTopics(network.host("s"), text);
  const heard = [];
  topics.subscribe("p", "a", () => heard.push("earlier"));
  await pass(0);
  createTopics(network.host("p"), text, { retainedMax: 1 }).publish("a", "kept");
  topics.subscribe("p", "a", () => heard.push("new"));
  await pass(6_000);
  t.deepEqual(heard, ["earlier", "new"]);
});
