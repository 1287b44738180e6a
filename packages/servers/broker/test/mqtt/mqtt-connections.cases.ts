// How connections of MQTT begin and end, in each version, and while the log is slow.
import test from "ava";
import { generate } from "mqtt-packet";
import { retainedBytesMax } from "../../src/core/mqtt/retained.ts";
import { HeldNode, mqttConnect } from "../support/held-node.ts";

const lasting = (sessionExpiryInterval = 60) => ({ clean: false, properties: { sessionExpiryInterval } });
const will = { topic: "gone", payload: "will", qos: 1 };
const message = (payload, more) => ({ cmd: "publish", topic: "t", payload, qos: 1, messageId: 1, ...more });
const filter = (topic, qos = 1) => ({ cmd: "subscribe", messageId: 1, subscriptions: [{ topic, qos }] });
const versions = { 3: { protocolVersion: 3, protocolId: "MQIsdp" }, 4: { protocolVersion: 4 }, 5: {} };
const brief = (packets) =>
  packets
    .map(({ cmd, payload, granted, reasonCode, returnCode }) =>
      `${cmd} ${payload ?? granted ?? reasonCode ?? returnCode ?? ""}`.trim(),
    )
    .join();
const sessionOf = ({ state }, id) => state.mqtt.sessions.get(state.vhost("/"))?.get(id);

/** A node with a client that subscribes to all topics. `seen` returns the payloads that have arrived since the last call. */
async function watched(options) {
  const node = await HeldNode.start(options);
  const watcher = await node.mqtt("watcher");
  await watcher.ask(filter("#", 0));
  const seen = async () => (await watcher.ask()).map(({ payload }) => payload).join();
  return Object.assign(node, { watcher, seen });
}

test("CONNACK tells the limits, and a session lasts as its version asks, up to sessionSecondsMax", async (t) => {
  const node = await HeldNode.start({ messageBytesMax: 5_000 });
  for (const [i, [seconds, isPresent, more]] of [
    [0, false, {}],
    [0, false, { clean: false }],
    [60, true, lasting()],
    [60, false, { ...lasting(), clean: true }],
    [100, true, lasting(2 ** 32 - 1)],
    [0, false, versions[4]],
    [100, true, { ...versions[4], clean: false }],
    [100, false, { ...versions[3], clean: false }],
  ].entries()) {
    const first = await node.mqtt(`${i}`, more);
    t.is(sessionOf(node, `${i}`).expiryMs, seconds * 1_000, `${i}`);
    await first.ask(filter("t"), { cmd: "disconnect" });
    t.is(node.queue(`mqtt-subscription-${i}qos1`) !== undefined, seconds > 0, `${i}`);
    const { connack } = await node.mqtt(`${i}`, more);
    t.deepEqual([first.connack.sessionPresent, connack.sessionPresent], [false, isPresent], `${i}`);
    const limits = { maximumQoS: 1, maximumPacketSize: 5_000, topicAliasMaximum: 16 };
    const properties = { ...limits, sharedSubscriptionAvailable: false, sessionExpiryInterval: seconds };
    t.deepEqual(connack.properties, more.protocolVersion ? undefined : properties);
  }
  const unnamed = [await node.mqtt(""), await node.mqtt("")];
  for (const { connack, socket } of unnamed)
    t.true(socket.writable && sessionOf(node, connack.properties.assignedClientIdentifier) !== undefined);
});

test("an invalid CONNECT is refused as far as its version can say so, and leaves no session", async (t) => {
  const node = await HeldNode.start({ vhosts: ["/", "a:b", "v".repeat(255)] });
  const changed = (more, at, byte) => generate(mqttConnect("", more)).fill(byte, at, at + 1);
  const login = (username) => ({ username, password: Buffer.from("guest") });
  for (const [i, [expected, version, packet, remoteAddress = "127.0.0.1"]] of [
    ["connack 130", 5, mqttConnect("c", { properties: { receiveMaximum: 0 } })],
    ["connack 130", 5, mqttConnect("c", { properties: { maximumPacketSize: 0 } })],
    ["connack 149", 5, mqttConnect("c", { properties: { maximumPacketSize: 10 } })],
    ["connack 133", 5, mqttConnect("ü".repeat(117))],
    ["connack 134", 5, mqttConnect("c"), "192.0.2.1"],
    ["connack 134", 5, mqttConnect("c", login("guest")), "192.0.2.1"],
    ["connack 134", 5, mqttConnect("c", { username: "guest" })],
    ["connack 135", 5, mqttConnect("c", login(`${"v".repeat(256)}:guest`))],
    ["connack 2", 4, changed(versions[4], 9, 0)],
    ["connack 1", 4, changed(versions[4], 8, 6)],
    ["", 4, mqttConnect("c", { ...versions[4], will: { ...will, topic: "#" } })],
    ["", 4, { cmd: "pingreq" }],
    ["", 4, Buffer.of(0x10, 0xfd, 0xff, 0x0f)],
  ].entries()) {
    const client = node.mqttSocket(version);
    Object.assign(client.socket, { remoteAddress });
    t.deepEqual([brief(await client.ask(packet)), client.socket.writable], [expected, false], `${i}`);
    t.deepEqual([node.server.admin.connections(), sessionOf(node, "c")], [[], undefined], `${i}`);
  }
  const mute = node.mqttSocket();
  await node.mqtt("c", login("a:b:guest"));
  await node.wait(9_750);
  t.true(mute.socket.writable);
  await node.wait(10_250);
  t.like(node.server.metrics(), { connections: 1 }, "clients that do not close their side are closed");
  t.like(node.server.admin.connections(), [
    { vhost: "a:b", protocol: "MQTT 5.0", properties: { client_id: "c" } },
  ]);
});

test("an invalid packet ends the connection with its reason, publishes the will, and nothing after it counts", async (t) => {
  const node = await watched();
  const raw = (hex) => Buffer.from(hex.replaceAll(" ", ""), "hex");
  for (const [i, [code, packet]] of [
    [0x82, mqttConnect("c")],
    [0x82, { cmd: "pubrel", messageId: 1 }],
    [0x82, message("x", { messageId: 0 })],
    [0x82, message("x", { properties: { subscriptionIdentifier: 1 } })],
    [0x82, message("x", { topic: "", properties: { topicAlias: 1 } })],
    [0x94, message("x", { properties: { topicAlias: 0 } })],
    [0x90, message("x", { topic: "" })],
    [0x90, message("x", { topic: "ü".repeat(128) })],
    [0x82, message("x", { properties: { responseTopic: "a/#" } })],
    [0x95, message("x", { properties: { contentType: "x".repeat(256) } })],
    [0x95, message("x", { properties: { correlationData: Buffer.alloc(65_535) } })],
    [0x82, { ...filter("t"), messageId: 0 }],
    [0x82, { ...filter("t"), properties: { subscriptionIdentifier: 0 } }],
    [0x82, { cmd: "unsubscribe", messageId: 0, unsubscriptions: ["t"] }],
    [0x82, { cmd: "disconnect", reasonCode: 0, properties: { sessionExpiryInterval: 5 } }],
    // A repeated topic alias.
    [0x82, raw("30 0a 0001 74 06 230001 230002")],
  ].entries()) {
    const client = await node.mqtt("c", { will });
    const heard = await client.ask(message("before", { qos: 0 }), packet, message("after"));
    await client.ask(message("later"));
    t.deepEqual([brief(heard), await node.seen()], [`disconnect ${code}`, "before,will"], `${i}`);
  }
  const incompleteExpiry = raw("30 06 0001 74 02 0200");
  t.is(brief(await (await node.mqtt("c")).ask(incompleteExpiry)), "disconnect 129");
});

test("packets count in order, however they are cut, and whenever the client leaves after sending them", async (t) => {
  const node = await watched({ messageBytesMax: 1_024 });
  const properties = { payloadFormatIndicator: false };
  const packets = [mqttConnect("c", { will: { ...will, payload: "w".repeat(2_000) } }), filter("other")];
  packets.push(
    message("1", { properties }),
    message("2"),
    { cmd: "pingreq" },
    { cmd: "disconnect", reasonCode: 0 },
  );
  const bytes = Buffer.concat(packets.map((packet) => generate(packet, { protocolVersion: 5 })));
  for (const size of [1, 7, 2_040, 9_999]) {
    const client = node.mqttSocket();
    for (let at = 0; at < bytes.length; at += size) client.send(bytes.subarray(at, at + size));
    await node.pass(0);
    t.true(client.socket.isPaused(), "an unknown client cannot fill the memory");
    if (size === 9_999) client.socket.destroy();
    t.deepEqual([await node.seen(), client.socket.writable], ["1,2", false], `${size}`);
    await node.run(client.socket.destroy());
    t.deepEqual([node.server.metrics().connections, node.server.admin.connections().length], [1, 1]);
  }
  const hasty = node.mqttSocket();
  hasty.send(mqttConnect("c", { will }), message("3"));
  await node.pass(0);
  hasty.socket.destroy();
  t.deepEqual([await node.seen(), node.server.metrics().connections], ["3,will", 1]);
});

test("a client waits for the node to catch up, and may leave or time out meanwhile", async (t) => {
  for (const ending of ["stays", "leaves", "times out"]) {
    const node = await HeldNode.start();
    const catchUp = node.holdBarrier();
    const client = await node.mqtt("c", lasting());
    await node.wait(ending === "times out" ? 10_000 : 2_500);
    if (ending === "leaves") await node.run(client.socket.destroy());
    await catchUp();
    for (const ms of [250, 50]) await node.wait(ms);
    const expected = { stays: "connack 0", leaves: "", "times out": "connack 136" }[ending];
    t.deepEqual([client.connack, brief(client.heard)], [undefined, expected], ending);
    const count = ending === "stays" ? 1 : 0;
    t.deepEqual([node.server.admin.connections().length, sessionOf(node, "c") ? 1 : 0], [count, count]);
  }
});

test("a client may be silent for one and a half times its Keep Alive, counted from CONNACK", async (t) => {
  const node = await watched();
  const client = node.mqttSocket();
  client.send(mqttConnect("c", { will, keepalive: 2 }));
  await node.wait(4_000);
  for (let i = 0; i < 5; i++) {
    await node.wait(2_999);
    t.regex(brief(await client.ask({ cmd: "pingreq" })), /pingresp$/);
  }
  await node.wait(3_000);
  t.deepEqual([brief(client.heard), await node.seen()], ["disconnect 141", "will"]);
});

test("a will has its delay, its properties and its retain flag, and DISCONNECT sets the session's expiry", async (t) => {
  const node = await watched();
  const properties = { contentType: "text/plain", messageExpiryInterval: 5 };
  const delayed = {
    ...will,
    topic: "a/b.c",
    retain: true,
    properties: { ...properties, willDelayInterval: 3 },
  };
  await node.wait(1_000);
  for (const [asked, expected] of [
    [7, 7_000],
    [500, 100_000],
    [undefined, 60_000],
  ]) {
    const client = await node.mqtt("c", { ...lasting(), will: delayed });
    const expiry = asked && { properties: { sessionExpiryInterval: asked } };
    await client.ask({ cmd: "disconnect", reasonCode: 4, ...expiry });
    t.is(sessionOf(node, "c").expiryMs, expected);
  }
  await node.wait(2_999);
  t.is(await node.seen(), "");
  await node.wait(1);
  t.like(await node.watcher.ask(), [{ topic: "a/b.c", properties }]);
  await node.wait(2_000);
  const [, kept] = await node.watcher.ask(filter("a/#"));
  t.like(kept, { topic: "a/b.c", qos: 1, retain: true, properties: { messageExpiryInterval: 3 } });
});

test("a refusal by the log reaches clients of each version, and never looks like success", async (t) => {
  for (const [version, expected] of [
    [
      5,
      [
        "puback 131,puback 16",
        "disconnect 151",
        "suback 143,1",
        "disconnect 152",
        "suback 135,disconnect 135",
      ],
    ],
    [4, ["", "", "suback 128,1", "", "suback 128"]],
  ]) {
    const node = await HeldNode.start();
    const { admin } = node.server;
    const amqp = await node.amqp();
    const definition = { "max-length": 0, overflow: "reject-publish" };
    await node.run(admin.putPolicy({ vhost: "/", name: "full", pattern: "^q$", definition }));
    await amqp.ask([1, "queue.bind", { queue: "q", exchange: "amq.topic", key: "t", arguments: new Map() }]);
    const heard = [];
    let client = await node.mqtt("c", versions[version]);
    const ask = async (...packets) => {
      heard.push(brief(await client.ask(...packets)));
      if (!client.socket.writable) client = await node.mqtt("c", versions[version]);
    };
    await ask(message("dropped", { qos: 0 }), message("x"), message("x", { topic: "other", messageId: 2 }));
    node.state.mqtt.retainedBytes = retainedBytesMax;
    await ask(message("x", { topic: "other", retain: true }));
    await ask({ ...filter(""), subscriptions: ["a+", "a"].map((topic) => ({ topic, qos: 2 })) });
    await node.run(admin.closeConnection(admin.connections().at(-1).id));
    await ask();
    await node.run(
      admin.putPermission({ user: "guest", vhost: "/", configure: "", write: ".*", read: ".*" }),
    );
    await ask(filter("t"));
    t.deepEqual(heard, expected);
  }
});

test("a client is told if its session's queue is deleted, and is not read while it leaves its answers unread", async (t) => {
  const node = await HeldNode.start();
  const client = await node.mqtt("c", lasting());
  await client.ask(filter("t"));
  for (const value of [16_777_216, 16_777_217]) {
    Object.defineProperty(client.socket, "writableLength", { value, configurable: true });
    await client.ask({ cmd: "pingreq" });
    t.is(client.socket.isPaused(), value > 16_777_216);
  }
  delete client.socket.writableLength;
  client.socket.emit("drain");
  t.false(client.socket.isPaused());
  await node.run(node.server.request([["queue.delete", { queue: "mqtt-subscription-cqos1" }]]));
  t.is(brief(await client.ask()), "disconnect 152");
});

test("a user who may not use a session's queues can neither resume nor discard the session", async (t) => {
  const node = await watched({ users: { guest: "guest", ada: "secret" } });
  const owner = await node.mqtt("c", lasting());
  await owner.ask(filter("t"));
  const ada = { username: "ada", password: Buffer.from("secret") };
  const allow = (rights) =>
    node.run(
      node.server.admin.putPermission({
        user: "ada",
        vhost: "/",
        configure: ".*",
        write: ".*",
        read: ".*",
        ...rights,
      }),
    );
  for (const [rights, more] of [
    [{ read: "" }, lasting()],
    [{ configure: "" }, {}],
    [{ write: "" }, { will }],
  ]) {
    await allow(rights);
    t.is(brief([(await node.mqtt("c", { ...ada, ...more })).connack]), "connack 135");
  }
  t.true(owner.socket.writable);
  await (await node.mqtt("other", ada)).ask(message("x", { retain: true }));
  t.deepEqual([node.state.mqtt.retainedBytes, await node.seen()], [0, ""]);
});
