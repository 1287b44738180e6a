// How a node treats its connections, in virtual time.
import test from "ava";
import { leaseMs } from "../../src/core/machine.ts";
import { bodiesIn, publish, startBrokers, VirtualClient } from "../support/clients.ts";
import { declare, subscribe } from "../support/harness.ts";

const [open, select, commit, rollback] = ["channel.open", "tx.select", "tx.commit", "tx.rollback"].map(
  (name) => [1, name, {}],
);
const closeOk = [1, "channel.close-ok", {}];
const close = [1, "channel.close", { code: 200, text: "", classId: 0, methodId: 0 }];

test("each transaction starts empty, after a commit, a rollback or a closed channel", async (t) => {
  const world = await startBrokers(1);
  const client = await VirtualClient.open(world);
  await client.send([2, "channel.open", {}], select, publish("1"), publish("at once", 2));
  t.deepEqual(bodiesIn(world), ["at once"]);
  await client.send(commit, publish("rolled back"), rollback, publish("2"), select, commit, commit);
  await client.send(publish("closed"), close);
  await client.send(open, publish("3"));
  t.deepEqual(bodiesIn(world), ["at once", "1", "2", "3"]);
});

test("a transaction that is too large for the log closes its channel, and other clients continue", async (t) => {
  const world = await startBrokers(1, { messageBytesMax: 100_000 });
  const [client, other] = [await VirtualClient.open(world), await VirtualClient.open(world)];
  const large = (count) => Array(count).fill(publish("x".repeat(100_000)));
  await client.send(select);
  for (const end of [rollback, commit, commit])
    t.deepEqual(await client.send(...large(12), end), [`${end[1]}-ok`]);
  const refused = await client.send(...large(13), commit);
  t.deepEqual(await other.send([1, "queue.declare", { ...declare, queue: "q" }]), ["queue.declare-ok"]);
  t.deepEqual(refused, ["channel.close 406"]);
  // These bodies fit, but not together with the rest of the entry.
  await client.send(closeOk, open, select, ...large(12), publish("x".repeat(13_900)));
  t.deepEqual(await client.send(commit), ["channel.close 406"]);
  t.deepEqual(await client.send(closeOk, open, select, ...large(13)), [
    "channel.open-ok",
    "tx.select-ok",
    "channel.close 406",
  ]);
  await client.send(closeOk, open, select, publish("small"), commit);
  t.is(world.node("n1").metrics().messages, 25);
});

test("the connection goes on if both sides close a channel at the same time", async (t) => {
  const client = await VirtualClient.open(await startBrokers(1));
  t.deepEqual(await client.send([1, "basic.ack", { tag: 9, multiple: false }]), ["channel.close 406"]);
  t.deepEqual(await client.send(close, closeOk, open), ["channel.close-ok", "channel.open-ok"]);
});

test("a channel that the broker has closed ignores requests, and can be opened again", async (t) => {
  const world = await startBrokers(1, { messageBytesMax: 1_024 });
  const client = await VirtualClient.open(world);
  for (const wrong of [publish("x".repeat(1_025)), [1, "basic.ack", { tag: 9, multiple: false }]]) {
    t.deepEqual(await client.send(wrong, publish("ignored")), ["channel.close 406"]);
    t.deepEqual(await client.send(publish("ignored"), closeOk, open, publish("ok")), ["channel.open-ok"]);
  }
  t.deepEqual(bodiesIn(world), ["ok", "ok"]);
});

test("a client over the limit is refused, and one that never greets, fails or is silent makes room", async (t) => {
  const world = await startBrokers(1, { connectionsMax: 4 });
  const [stays, fails, silent] = [
    await VirtualClient.open(world),
    await VirtualClient.open(world),
    await VirtualClient.open(world, 2),
  ];
  const mute = new VirtualClient(world);
  await world.runFor(1);
  const excess = new VirtualClient(world);
  const closed = async (ms) => {
    await world.runFor(ms);
    return [excess, fails, silent, mute, stays].filter(({ socket }) => socket.destroyed).length;
  };
  t.is(await closed(1), 1);
  await fails.send([1, "queue.declare", { ...declare, queue: "own", exclusive: true }]);
  world.on("n1", () => fails.socket.emit("error", new Error("reset")));
  t.deepEqual([await closed(4_500), await closed(3_000), await closed(3_000)], [2, 3, 4]);
  t.like(world.node("n1").metrics(), { connections: 1, queues: 1 });
  await (await VirtualClient.open(world)).send(publish("1"));
  t.deepEqual(bodiesIn(world), ["1"]);
});

test("a refused client loses its queues at once, and its connection if it does not confirm", async (t) => {
  const world = await startBrokers(1);
  const wrongs = [
    [1, "channel.flow", { active: false }],
    [5, "tx.select", {}],
  ];
  for (const wrong of wrongs) {
    const client = await VirtualClient.open(world);
    const heard = await client.send(
      [1, "queue.declare", { ...declare, queue: "own", exclusive: true }],
      wrong,
    );
    t.regex(heard.join(), /connection.close 5/);
    t.like(world.node("n1").metrics(), { connections: 1, queues: 1 });
    t.true(await world.until(() => client.socket.destroyed, 10_000));
  }
});

test("a full broker blocks only publishers, each time, until a consumer makes room", async (t) => {
  const world = await startBrokers(1, { bytesMax: 1_024 });
  const [publisher, consumer] = [await VirtualClient.open(world), await VirtualClient.open(world)];
  for (let round = 0; round < 2; round++) {
    t.deepEqual(await publisher.send(publish("x".repeat(1_024))), []);
    t.deepEqual(await publisher.send(publish("x")), []);
    t.deepEqual(await publisher.send(publish("x"), publish("x")), ["connection.blocked"]);
    t.deepEqual([publisher.isPaused, consumer.isPaused], [true, false]);
    await consumer.send(...Array(4).fill([1, "basic.get", { queue: "q", noAck: true }]));
    t.deepEqual(
      [await publisher.send(), await publisher.send(), publisher.isPaused],
      [["connection.unblocked"], [], false],
    );
  }
});

test("what a client has read is reported once, so that its limit of unsent bytes stays the same", async (t) => {
  const world = await startBrokers(1);
  const client = await VirtualClient.open(world);
  await client.send([1, "basic.consume", { ...subscribe, queue: "q", tag: "c", noAck: true }]);
  const [connection] = world.node("n1").machine.state.nodes.get("n1").connections.values();
  const unsent = [];
  for (const count of [6, 6, 1, 1]) {
    await client.send(...Array(count).fill(publish("x".repeat(100_000))));
    unsent.push(Math.round(connection.unsent / 100_000));
  }
  t.deepEqual(unsent, [6, 0, 1, 2]);
});

test("a node that was declared lost disconnects its clients, drops their waiting requests, and serves new ones", async (t) => {
  const world = await startBrokers(3);
  const client = await VirtualClient.open(world);
  const heal = world.partition(["n1"], ["n2", "n3"]);
  for (let i = 0; i < 4; i++) await client.send(publish("late"));
  await world.runFor(leaseMs + 4_000);
  heal();
  await world.until(() => client.heard.length > 0, 5_000);
  t.deepEqual(await client.send(), ["connection.close 320"]);
  await (await VirtualClient.open(world)).send(publish("new"));
  t.deepEqual(bodiesIn(world), ["new"]);
});

test("a stopping node tells its clients, closes those that do not answer, and leaves no timer", async (t) => {
  const world = await startBrokers(1);
  const clients = [await VirtualClient.open(world, 60), await VirtualClient.open(world, 60)];
  const host = world.host("n1");
  t.regex(Object.keys(host.metrics()).join(), /broker/);
  world.on("n1", (server) => server[Symbol.asyncDispose]());
  t.deepEqual(await clients[0].send(), ["connection.close 320"]);
  await clients[0].send([0, "connection.close-ok", {}]);
  t.deepEqual(
    clients.map(({ socket }) => socket.destroyed),
    [true, false],
  );
  await world.runFor(1_000);
  t.true(clients[1].socket.destroyed);
  const { events } = world;
  await world.runFor(60_000);
  t.deepEqual([world.events - events, world.failures], [0, []]);
  t.notRegex(Object.keys(host.metrics()).join(), /broker/);
});

test("a full disk blocks publishers, until the node finds by itself that there is room again", async (t) => {
  const world = await startBrokers(1);
  const client = await VirtualClient.open(world);
  const platter = world.platter("n1");
  const { overflow } = world.node("n1").machine.state;
  platter.full = true;
  world.on("n1", () => overflow.write(Buffer.alloc(100_000)));
  await world.runFor(300);
  platter.full = false;
  t.true(world.node("n1").isFull);
  await world.runFor(1_500);
  t.deepEqual(
    [world.node("n1").isFull, await client.send(publish("x")), bodiesIn(world)],
    [false, [], ["x"]],
  );
});
