// After a message was refused, the same sender must work as if it had never been asked to send it.
import { setImmediate as turn } from "node:timers/promises";
import { createPusher, createRpc, createTopics, createWorker, memoryNetwork } from "@coterie/transport";
import test from "ava";
import { ManualClock } from "../support/manual-clock.ts";
import { text, textMethod } from "../support/text.ts";

async function travel() {
  for (let i = 0; i < 8; i++) await turn();
}

function pair(t, options = {}) {
  const network = memoryNetwork();
  const clock = new ManualClock();
  const [a, b] = ["a", "b"].map((id) => network.transport(id, options));
  a.connect("b", b.address);
  b.connect("a", a.address);
  t.teardown(() => Promise.all([a, b].map((transport) => transport[Symbol.asyncDispose]())));
  return { clock, a, b };
}

/** Cannot encode "bad", which it notices when half of the message is written. */
const strict = {
  ...text,
  encode(message, writer) {
    if (message !== "bad") return text.encode(message, writer);
    writer.uint32(10).fork().string("half of it");
    throw new RangeError("not this one");
  },
};

const senders = {
  channel({ a, b }, heard) {
    b.open("c", text).receive((_, message) => heard.push(message));
    const channel = a.open("c", strict);
    return async (message) => channel.send("b", message);
  },
  call({ a, b, clock }, heard) {
    const method = { ...textMethod("test/Say"), request: strict };
    createRpc({ transport: b, clock }).serve(method, (request) => `${heard.push(request)}`);
    const rpc = createRpc({ transport: a, clock });
    return (message) => rpc.call("b", method, message);
  },
  async topic({ a, b, clock }, heard) {
    const topics = createTopics({ transport: a, clock }, strict, { retainedMax: 1 });
    createTopics({ transport: b, clock }, text).subscribe("a", "", (message) => heard.push(message));
    await travel();
    return async (message) => topics.publish("t", message);
  },
  pipeline({ a, b, clock }, heard) {
    const pusher = createPusher({ transport: a, clock }, strict);
    createWorker({ transport: b, clock }, text, ["a"], (task) => void heard.push(task));
    return (message) => pusher.push(message);
  },
};
for (const [name, open] of Object.entries(senders))
  test(`${name}: a message that cannot be encoded does not change the next ones`, async (t) => {
    const heard = [];
    const send = await open(pair(t), heard);
    for (const message of ["1", "bad", "2", "bad", "bad", "3"])
      if (message === "bad") await t.throwsAsync(send(message), { message: "not this one" });
      else await send(message);
    await travel();
    t.deepEqual(heard, ["1", "2", "3"]);
  });

test("tasks for which a link has no room wait, and each is done once", async (t) => {
  const { a, b, clock } = pair(t, { outboxBytesMax: 50_000 });
  const pusher = createPusher({ transport: a, clock }, text);
  const done = [];
  createWorker({ transport: b, clock }, text, ["a"], async (task) => {
    await turn();
    done.push(task[0]);
  });
  await travel();
  const tasks = [..."abcdefghij"];
  await Promise.all(tasks.map((task) => pusher.push(task.padEnd(20_000, "."))));
  t.deepEqual(done.sort(), tasks);
  t.deepEqual(pusher.metrics(), { tasksWaiting: 0, tasksHandedOut: 0, workers: 1 });
});
