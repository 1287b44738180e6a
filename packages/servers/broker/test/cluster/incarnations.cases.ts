// What becomes of a node's requests when the node is declared lost, gets a snapshot, waits for the rules, or stops.
import test from "ava";
import { leaseMs } from "../../src/core/machine.ts";
import { declare, operation } from "../support/harness.ts";
import { HeldNode } from "../support/held-node.ts";

const outcomeOf = (promise) =>
  promise.then(
    () => "done",
    ({ name, reason, mayCommit }) => reason ?? (mayCommit ? `${name}, may commit` : name),
  );
const declaring = (queue, more) => [["queue.declare", { ...declare, queue, ...more }]];
const publishing = (bytes) => [
  "basic.publish",
  { exchange: "", key: "q" },
  { properties: Buffer.alloc(2), body: Buffer.alloc(bytes) },
];
const vhosts = ({ server }) => server.admin.vhosts().map(({ name }) => name);
const dropProposals = (node) => {
  for (const { reject } of node.proposals.splice(0)) reject(new Error("no majority"));
};

const interruptions = {
  "is declared lost"(node) {
    node.now += leaseMs;
    node.applyForeign();
  },
  "gets a snapshot": ({ server: { machine } }) =>
    machine.restore(ReadableStream.from([...machine.snapshot()])),
  "finds a later incarnation from its earlier folder"({ server: { machine }, state }) {
    const life = state.nodes.get("a").life + 2 ** 24;
    machine.apply({ node: "a", life, number: 1, wall: 0, operations: [] }, { index: 9, time: 0 });
  },
};

for (const [name, interrupt] of Object.entries(interruptions))
  test(`a node that ${name} ends its clients and calls, drops their requests, and serves new ones`, async (t) => {
    const node = await HeldNode.start();
    const { server } = node;
    const [amqp, mqtt, silent] = [
      await node.amqp(),
      await node.mqtt("m"),
      node.greeted({ header: Buffer.of(65) }),
    ];
    await amqp.ask([1, "queue.declare", { ...declare, queue: "own", exclusive: true }]);
    const wait = { timeoutMs: 60_000 };
    const calls = [];
    const body = publishing(12_000_000);
    for (const request of [declaring("first"), declaring("second"), [body], [body], [body]]) {
      calls.push(outcomeOf(server.request(request, wait)));
      await node.pass(0);
    }
    calls.push(outcomeOf(server.admin.putVhost({ name: "v" }, wait)));
    t.true(server.isBusy);
    const late = node.proposals.map(({ apply }) => apply);
    await interrupt(node);
    dropProposals(node);
    t.deepEqual(await Promise.all(calls), Array(6).fill("TimeoutError, may commit"));
    t.false(server.isBusy);
    await node.wait(50);
    for (const apply of late) apply();
    t.is(await amqp.ask(), "connection.close 320");
    t.like(await mqtt.ask(), [{ cmd: "disconnect", reasonCode: 0x8b }]);
    t.true(silent.socket.destroyed);
    await node.run(server.request(declaring("new")));
    t.deepEqual([server.queues().map(({ name }) => name), vhosts(node)], [["q", "new"], ["/"]]);
    t.deepEqual(server.admin.connections(), []);
  });

test("a client hears nothing that is meant for another node's client with the same number", async (t) => {
  const node = await HeldNode.start();
  const client = await node.amqp();
  const about = { vhost: "/", user: "guest", salt: "b", name: "", hearsCancel: true };
  const target = { exchange: "", key: "none", mandatory: true };
  node.applyForeign(
    operation([1, 0], "client.enter", about),
    operation([1, 1], "channel.open", {}),
    operation([1, 1], "confirm.select", {}),
    operation([1, 1], "basic.publish", target, { body: "x" }),
  );
  await node.wait(leaseMs);
  t.is(await client.ask([1, "tx.select"]), "tx.select-ok");
  t.true(node.state.nodes.get("b").isOver);
});

test("an idle node of a cluster renews its lease, and a single node writes nothing", async (t) => {
  for (const voters of [["a", "b"], ["a"]]) {
    const node = await HeldNode.start({ voters });
    const own = () => node.state.nodes.get("a");
    const { number } = own();
    for (let i = 0; i < 4; i++) await node.wait(leaseMs / 4);
    t.is(own().number - number, voters.length > 1 ? 4 : 0);
  }
});

test("requests that wait for the first rules are dropped with their incarnation", async (t) => {
  const node = await HeldNode.start({}, { acceptsRules: false });
  const call = outcomeOf(node.server.request(declaring("q")));
  await node.restore();
  node.acceptsRules = true;
  await node.wait(2_000);
  t.deepEqual([await call, node.server.queues()], ["TimeoutError, may commit", []]);
});

test("calls of the node's own process get their own answers and reasons, in the vhost that they name", async (t) => {
  const node = await HeldNode.start({ vhosts: ["/", "v"], messageBytesMax: 600_000 });
  const { server } = node;
  const client = await node.amqp();
  const long = "q".repeat(255);
  await client.ask([1, "queue.declare", { ...declare, queue: "own", exclusive: true }]);
  for (const [vhost, count] of [
    ["/", 1],
    ["v", 2],
  ])
    await node.run(
      server.request([...declaring("q"), ...declaring(long), ...Array(count).fill(publishing(1))], { vhost }),
    );
  t.deepEqual(
    [server.messages("q").length, server.messages("q", { vhost: "v" }).length, server.messages("none")],
    [1, 2, []],
  );
  const counts = [server.move("q", long, { vhost: "v" }), server.purge("q"), server.purge("q")];
  t.deepEqual(await node.run(Promise.all(counts)), [2, 1, 0]);
  for (const [expected, call] of [
    ["not-found", () => server.purge("none")],
    ["not-found", () => server.purge("q", { vhost: "none" })],
    ["not-found", () => server.move("q", "none")],
    ["conflict", () => server.purge("own")],
    ["conflict", () => server.move("q", "q")],
    ["access-refused", () => server.request(declaring("amq.q"))],
    ["access-refused", () => server.request([], { login: { user: "guest", tags: [], proof: "old" } })],
    ["invalid", () => server.request([["basic.recover", { requeue: false }]])],
    ["invalid", () => server.purge(`${long}q`, { vhost: "v" })],
    ["invalid", () => server.request([publishing(600_001)])],
    ["invalid", () => server.request(Array(3).fill(publishing(600_000)))],
    ["done", () => server.request(Array(2).fill(publishing(600_000)))],
  ])
    t.is(await node.run(outcomeOf(call())), expected, `${call}`);
  t.like(server.metrics(), { queues: 5, messages: 4, bytes: 1_200_002, published: 7 });
  t.is(server.admin.connections().length, 1);
});

test("a stopping node fails its calls, reads the answers of paused clients, and proposes nothing more", async (t) => {
  const node = await HeldNode.start({ bytesMax: 1_024 });
  const client = await node.amqp();
  for (let i = 0; i < 2; i++) {
    await client.ask([1, "basic.publish", publishing(0)[1], Buffer.alloc(2_000)]);
    await node.wait(250);
  }
  t.true(client.socket.isPaused());
  const calls = [node.server.purge("q"), node.server.admin.putVhost({ name: "v" })].map(outcomeOf);
  const stopping = node.server[Symbol.asyncDispose]();
  client.send(0, "connection.close-ok");
  await node.pass(0);
  t.false(client.socket.writable);
  client.socket.destroy();
  await stopping;
  t.deepEqual(await Promise.all(calls), Array(2).fill("StoppedError, may commit"));
  dropProposals(node);
  await node.pass(0);
  await node.pass(500);
  t.deepEqual([node.proposals, node.timers.size], [[], 0]);
});

test("a node stops if a listener cannot start, and closes a listener that starts too late", async (t) => {
  const [failing, slow] = [await HeldNode.start(), await HeldNode.start()];
  await t.throwsAsync(failing.server.addListener("mqtt", () => Promise.reject(new Error("port in use"))));
  t.is(await outcomeOf(failing.server.purge("q")), "StoppedError");
  let closed = 0;
  await slow.server.addListener("mqtt", async () => {
    await slow.server[Symbol.asyncDispose]();
    return { [Symbol.asyncDispose]: async () => closed++ };
  });
  t.is(closed, 1);
});

test("a node that is opened again on the same host begins above its earlier incarnations", async (t) => {
  const first = await HeldNode.start();
  // Two more incarnations.
  for (let i = 0; i < 2; i++) await first.restore();
  const { life } = first.state.nodes.get("a");
  await first.run(first.server[Symbol.asyncDispose]());
  const second = await HeldNode.start({}, { random: first.random });
  t.true(second.state.nodes.get("a").life > life);
});
