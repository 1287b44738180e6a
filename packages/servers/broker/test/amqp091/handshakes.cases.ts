// How connections of AMQP 0-9-1 begin and end, and what a node does with frames that come at the wrong time.
import test from "ava";
import { methodBytes } from "../../src/amqp/methods.ts";
import { writeProperties } from "../../src/amqp/properties.ts";
import { writeTable } from "../../src/amqp/table.ts";
import { Writer } from "../../src/amqp/writer.ts";
import { admit } from "../../src/amqp091/connection.ts";
import { olderProtocolHeader, protocolHeader } from "../../src/amqp091/protocol-headers.ts";
import { table } from "../support/channel.ts";
import { declare, operation, subscribe } from "../support/harness.ts";
import { frameOf, HeldNode, handshake, headerOf } from "../support/held-node.ts";

const reason = { code: 200, text: "", classId: 0, methodId: 0 };
const [open, close, closeOk] = ["open", "close", "close-ok"].map((name) => [1, `channel.${name}`, reason]);
const [leave, leaveOk] = ["close", "close-ok"].map((name) => [0, `connection.${name}`, reason]);
const target = { exchange: "", key: "q", mandatory: false, immediate: false };
const publish = (text, properties) => [1, "basic.publish", target, Buffer.from(text), properties];
const own = [1, "queue.declare", { ...declare, queue: "own", exclusive: true, nowait: true }];
const wrongAck = [1, "basic.ack", { tag: 9, multiple: false }];
const supporting = (name) => ({ clientProperties: table({ capabilities: table({ [name]: true }) }) });
const told = supporting("authentication_failure_close");
const opened = "connection.start,connection.tune,connection.open-ok";
const everything = { configure: ".*", write: ".*", read: ".*" };
const users = ({ server }) => server.admin.connections().map(({ user }) => user);

function amqplain(fields) {
  const writer = new Writer();
  writeTable(writer, table(fields));
  return { mechanism: "AMQPLAIN", response: writer.finish().subarray(4) };
}

test("a login needs the right password, a known vhost and a valid frame size, and guest needs loopback", async (t) => {
  const node = await HeldNode.start({ users: { guest: "guest", ada: "secret" } });
  const remoteAddress = "192.0.2.1";
  const [refused, notAllowed] = ["connection.close 403", "connection.close 530"];
  for (const [expected, options] of [
    ["connection.open-ok", { login: "ada:secret", remoteAddress }],
    ["connection.open-ok", { remoteAddress: "::1", header: olderProtocolHeader }],
    ["connection.open-ok", amqplain({ LOGIN: "ada", PASSWORD: "secret" })],
    ["connection.open-ok", { frameMax: 4_096 }],
    [refused, amqplain({ LOGIN: "ada", PASSWORD: "guest" })],
    [refused, amqplain({ LOGIN: "ada" })],
    [refused, { remoteAddress }],
    [refused, { remoteAddress, mechanism: "ANONYMOUS" }],
    [refused, { mechanism: "EXTERNAL" }],
    [refused, { mechanism: "OTHER" }],
    ...["ada:secre", "ada", "ada:", "constructor:x", ":"].map((login) => [refused, { login }]),
    [notAllowed, { vhost: "none" }],
    [notAllowed, { frameMax: 4_095 }],
    [notAllowed, { frameMax: 131_073 }],
  ]) {
    const client = node.greeted(options);
    const heard = await client.ask(...handshake({ ...told, ...options }));
    t.is(heard.split(",").at(-1), expected, JSON.stringify(options));
    t.is(users(node).length, expected === "connection.open-ok" ? 1 : 0);
    await node.run(client.socket.destroy());
  }
  const untold = node.greeted();
  await untold.ask(...handshake({ login: "ada:wrong" }));
  t.true(untold.socket.destroyed);
  t.like(node.server.metrics(), { connections: 0 });
});

test("no step of the handshake can be skipped, and another protocol is told which one to use", async (t) => {
  const node = await HeldNode.start();
  const [start, tune, enter] = handshake();
  const secret = [0, "connection.update-secret", { secret: Buffer.alloc(0), reason: "" }];
  for (const requests of [[tune], [enter], [secret], [start, enter], [start, start], [start, tune, open]])
    t.regex(await node.greeted().ask(...requests), /connection.close 503$/);
  t.deepEqual(users(node), []);
  const chunks = [];
  const socket = node.socket((chunk) => chunks.push(chunk));
  admit(node.server, socket);
  for (const part of ["AMQP", "\0\0\x08", "\0"]) await node.run(socket.push(part));
  t.deepEqual([chunks, socket.writable], [[protocolHeader], false]);
  await node.wait(10_000);
  t.like(node.server.metrics(), { connections: 0 });
});

test("a node catches up before it refuses a user or a vhost, and later frames wait for the decision", async (t) => {
  const change = (change) => {
    const request = Buffer.from(JSON.stringify({ change, configured: { users: ["guest"], vhosts: ["/"] } }));
    return operation([1, 0], "admin.change", { request });
  };
  for (const login of ["ada:guest", "guest:guest"])
    for (const ending of ["stays", "leaves", "is refused"]) {
      const node = await HeldNode.start();
      const { passwordHash, hashingAlgorithm } = node.server.admin.users()[0];
      const catchUp = node.holdBarrier();
      const client = node.greeted();
      await client.ask(...handshake({ login, vhost: "v" }));
      t.deepEqual([users(node), client.socket.isPaused()], [[], true]);
      node.applyForeign(
        change({ putUser: { name: "ada", password: { passwordHash, hashingAlgorithm } } }),
        change({ putVhost: { name: "v" } }),
        change({ putPermission: { user: "ada", vhost: "v", ...everything } }),
      );
      if (ending === "leaves") await node.run(client.socket.destroy());
      if (ending === "is refused") await node.restore();
      await catchUp();
      t.deepEqual(users(node), ending === "stays" ? [login.split(":")[0]] : [], `${login} ${ending}`);
      if (ending === "stays") t.regex(await client.ask(open), /connection.open-ok,channel.open-ok$/);
    }
});

test("without a majority, a node refuses a wrong password by its own copy of the state", async (t) => {
  const node = await HeldNode.start({}, { barrier: () => Promise.reject(new Error("no majority")) });
  t.regex(await node.greeted().ask(...handshake({ ...told, login: "guest:wrong" })), /close 403$/);
});

test("a frame that breaks the protocol ends its connection after the earlier requests, and frees what the client had", async (t) => {
  const method = frameOf(1, 1, methodBytes("basic.publish", target));
  const body = (text) => frameOf(3, 1, Buffer.from(text));
  const withProperties = (...bytes) => publish("x", Buffer.of(...bytes));
  const node = await HeldNode.start();
  for (const [i, [code, ...frames]] of [
    [505, method, open],
    [505, method, body("x")],
    [505, method, headerOf(1, 1), headerOf(1, 1)],
    [505, method, headerOf(1, 1), body("xx")],
    [505, method, headerOf(1, 2), body("x"), body("xx")],
    [505, headerOf(1, 0)],
    [505, body("x")],
    [505, headerOf(0, 0)],
    [504, open],
    [504, [2, "tx.select"]],
    [530, [2_048, "channel.open"]],
    [503, frameOf(1, 1, Buffer.of(0, 60, 0, 99))],
    [503, frameOf(1, 1, methodBytes("client.drain", { bytes: 1 }))],
    [503, handshake()[2]],
    [501, frameOf(9, 1, Buffer.alloc(0))],
    [501, frameOf(8, 0, Buffer.alloc(0)).fill(0, 7)],
    [501, frameOf(3, 1, Buffer.alloc(4_097))],
    [501, frameOf(1, 1, Buffer.of(0, 60, 0, 80))],
    [501, withProperties(0, 1)],
    [501, withProperties(0x80, 0, 5, 65)],
    [501, withProperties(0x20, 0, 0, 0, 0, 3, 1, 65, 63)],
    [501, withProperties(0x20, 0, 0, 0, 0, 3, 1, 65, 66, 1)],
  ].entries()) {
    const client = await node.amqp({ frameMax: 4_096 });
    t.is(await client.ask(own, publish("before"), ...frames), `connection.close ${code}`, `${i}`);
    t.is(await client.ask(publish("after")), "");
    t.like(node.server.metrics(), { queues: 1, messages: i + 1 });
    if (i % 2 === 0) await node.wait(10_000);
    else await client.ask(leaveOk);
    t.false(client.socket.writable, `${i}`);
  }
});

test("a client may use the highest channel and a payload of the agreed size, and gets its properties back unchanged", async (t) => {
  const node = await HeldNode.start();
  const client = await node.amqp({ frameMax: 4_096 });
  t.is(await client.ask([2_047, "channel.open"]), "channel.open-ok");
  const method = frameOf(1, 1, methodBytes("basic.publish", target));
  const short = Buffer.of(0x20, 0, 0, 0, 0, 4, 1, 65, 66, 1);
  const heartbeat = frameOf(8, 0, Buffer.alloc(0));
  // Frames of other channels may come between those of a message.
  const between = [[2_047, "tx.select"], heartbeat];
  await client.ask(method, headerOf(1, 4_096, short), ...between, frameOf(3, 1, Buffer.alloc(4_096)));
  await node.run(client.send(1, "basic.get", { queue: "q", noAck: true }));
  t.like(client.heard, [{ properties: short, parts: [{ length: 4_088 }, { length: 8 }] }]);
});

test("each opening and closing of a channel gets one answer, in order, also if both sides close at once", async (t) => {
  const node = await HeldNode.start({ messageBytesMax: 1_024 });
  const client = await node.amqp();
  const round = "channel.close-ok,channel.open-ok";
  t.is(await client.ask(close, open, close, open, close, open), [round, round, round].join());
  t.is(await client.ask(wrongAck, close), "channel.close-ok");
  t.is(await client.ask(open), "channel.open-ok");
  t.is(await client.ask(wrongAck), "channel.close 406");
  t.is(await client.ask(close, open), round);
  t.is(await client.ask(close, open), round);
  await client.ask(close);
  client.send(...open);
  await node.pass(0);
  t.like(client.heard, [{ name: "channel.open-ok" }], "the client does not wait for the log");
  await client.ask();
  await node.run(client.send(...publish("x".repeat(1_025))));
  t.like(client.heard.pop(), { name: "channel.close", args: { code: 406, classId: 60, methodId: 40 } });
  t.is(await client.ask(closeOk, open, publish("x".repeat(1_024))), "channel.open-ok");
  t.like(node.queue(), { messages: 1 });
});

test("a rollback undoes acknowledgements and rejections, and other requests do not wait for the commit", async (t) => {
  const node = await HeldNode.start();
  const client = await node.amqp();
  const get = [1, "basic.get", { queue: "q", noAck: false }];
  await client.ask(publish("1"), publish("2"), publish("3"), [1, "tx.select"], get, get, get);
  const settling = ["ack", "nack", "reject"].map((name, i) => [
    1,
    `basic.${name}`,
    { tag: i + 1, multiple: false, requeue: false },
  ]);
  await client.ask(...settling, [1, "tx.rollback"], [1, "tx.commit"], ...settling);
  t.like(node.queue(), { held: 3 });
  await client.ask([1, "tx.commit"]);
  t.like(node.queue(), { held: 0, messages: 0 });
});

test("a connection's end is confirmed after its confirms and after its queues are gone", async (t) => {
  const node = await HeldNode.start();
  const client = await node.amqp();
  await client.ask(own, [1, "confirm.select", { nowait: true }]);
  for (const request of [publish("x"), leave]) client.send(...request);
  await node.pass(0);
  t.deepEqual([client.heard, client.socket.writable], [[], true]);
  t.is(await client.ask(), "basic.ack,connection.close-ok");
  t.deepEqual([node.queue("own"), client.socket.writable], [undefined, false]);
  t.is(await node.greeted().ask(leave), "connection.start,connection.close-ok");
  const refused = await node.amqp();
  t.is(await refused.ask(open), "connection.close 504");
  t.is(await refused.ask(leave), "connection.close-ok");
});

test("a connection that ends while its login or its end is in the log is closed, although the client is silent", async (t) => {
  const ends = {
    "the socket closes": (node, client) => node.pass(0).then(() => client.socket.destroy()),
    "the client closes only the connection": (_, client) => client.send(...leave),
    "a channel is used too early": (_, client) => client.send(...open),
    async "the node starts again before it has confirmed the end"(node, client) {
      t.is(await client.ask(), opened);
      client.send(...leave);
      await node.pass(0);
      for (const { reject } of node.proposals.splice(0)) reject(new Error("no majority"));
      await node.restore();
    },
  };
  for (const [name, end] of Object.entries(ends)) {
    const node = await HeldNode.start();
    const client = node.greeted();
    for (const request of handshake()) client.send(...request);
    await end(node, client);
    await node.settle();
    await node.wait(10_000);
    t.deepEqual([users(node), node.server.metrics().connections, node.timers.size], [[], 0, 1], name);
  }
});

test("a node sends two heartbeats in each interval, and does not blame a client for its own suspension", async (t) => {
  const node = await HeldNode.start();
  const { socket } = await node.amqp({ heartbeat: 2 });
  for (let i = 0; i < 3; i++) {
    socket.push(frameOf(8, 0, Buffer.alloc(0)));
    await node.pass(6_000);
  }
  t.deepEqual([socket.heartbeats, socket.destroyed], [18, false]);
  node.now += 60_000;
  await node.pass(0);
  await node.pass(6_000);
  t.false(socket.destroyed);
  await node.pass(1_000);
  t.true(socket.destroyed);
});

test("only clients that know them get notices of a cancelled consumer and of blocked publishers", async (t) => {
  for (const [capability, expected] of [
    ["connection.blocked", "connection.blocked,connection.unblocked"],
    ["consumer_cancel_notify", "basic.cancel"],
  ]) {
    const node = await HeldNode.start({ bytesMax: 1_024 });
    const client = await node.amqp(supporting(capability));
    const delayed = {
      ...declare,
      type: "x-delayed-message",
      arguments: table({ "x-delayed-type": "fanout" }),
    };
    const later = writeProperties({ headers: table({ "x-delay": 1_000 }) });
    await client.ask(
      [1, "basic.consume", { ...subscribe, queue: "q", tag: "c" }],
      [1, "exchange.declare", { ...delayed, exchange: "later" }],
      [1, "basic.publish", { ...target, exchange: "later" }, Buffer.alloc(2_000), later],
    );
    await node.wait(250);
    await node.run(client.send(1, "basic.publish", { ...target, key: "none" }, Buffer.alloc(0)));
    t.true(client.socket.isPaused(), "delayed messages count towards the limit");
    for (const ms of [1_000, 250]) await node.wait(ms);
    t.is(await client.ask([1, "queue.delete", { queue: "q", nowait: true }]), expected);
  }
});

test("the answer to an opening does not overtake the answer to the second of two closings", async (t) => {
  const node = await HeldNode.start();
  const client = await node.amqp();
  for (const requests of [[close], [open, close]]) {
    for (const request of requests) client.send(...request);
    await node.pass(0);
  }
  const { apply, resolve } = node.proposals.shift();
  resolve(apply());
  client.send(...open);
  await node.pass(0);
  t.like(client.heard, { length: 1 });
  t.is(await client.ask(), "channel.close-ok,channel.open-ok,channel.close-ok,channel.open-ok");
});
