// What each route of the HTTP API shows, changes and requires.
import test from "ava";
import { importDefinitions } from "../../src/management/definitions/import.ts";
import { matchRoute } from "../../src/management/router.ts";
import { bindingRoutes } from "../../src/management/routes/bindings.ts";
import { clientRoutes } from "../../src/management/routes/clients.ts";
import { clusterRoutes } from "../../src/management/routes/cluster.ts";
import { exchangeRoutes } from "../../src/management/routes/exchanges.ts";
import { healthRoutes } from "../../src/management/routes/health.ts";
import { messageRoutes } from "../../src/management/routes/messages.ts";
import { parameterRoutes } from "../../src/management/routes/parameters.ts";
import { policyRoutes } from "../../src/management/routes/policies.ts";
import { queueRoutes } from "../../src/management/routes/queues.ts";
import { userRoutes } from "../../src/management/routes/users.ts";
import { vhostRoutes } from "../../src/management/routes/vhosts.ts";
import { table } from "../support/channel.ts";
import { declare, subscribe } from "../support/harness.ts";
import { HeldNode, handshake } from "../support/held-node.ts";
import { startHeldApi } from "../support/management-api.ts";

const everything = { configure: ".*", write: ".*", read: ".*" };
const message = { properties: {}, routing_key: "q", payload: "hi", payload_encoding: "string" };
const publish = "POST exchanges/%2F/amq.default/publish";
const getting = (ackmode, count = 9, more = {}) => ({ count, ackmode, encoding: "auto", ...more });

/** `list` returns the values of some fields of each item. */
async function start(t, options) {
  const scene = await startHeldApi(t, { vhosts: ["/", "v"], ...options });
  const list = async (path, fields = "name", api = scene.api) =>
    (await api.get(path)).map((item) =>
      fields
        .split(" ")
        .map((name) => item[name])
        .join(" "),
    );
  return { ...scene, list };
}

test("each route needs the role that it needs in RabbitMQ, and no route hides another", (t) => {
  const roles = Object.entries({
    administrator: [
      / (users|(topic-)?permissions|user-limits|definitions)| vhosts\/:\w+(\/(topic-)?permissions)?$/,
      /^(PUT|DELETE) (cluster-name|global-parameters|vhost-limits|feature-flags|nodes)| operator-policies\/:vhost\/:name/,
    ],
    policymaker: [/ (global-)?parameters| policies\/:vhost\/:name/],
    monitoring: [/ nodes/],
    management: [/./],
  });
  const routes = [
    ...[bindingRoutes, clientRoutes, clusterRoutes, exchangeRoutes, healthRoutes, messageRoutes],
    ...[parameterRoutes, policyRoutes, queueRoutes, userRoutes, vhostRoutes],
  ].flat();
  const definitions = ["GET", "POST"].flatMap((method) => [
    [`${method} definitions`],
    [`${method} definitions/:vhost`],
  ]);
  for (const [pattern, , handle] of [...routes, ...definitions]) {
    const [expected] = roles.find(([, rules]) => rules.some((rule) => rule.test(pattern)));
    const match = matchRoute(...pattern.split(" "));
    t.true(match.role === expected && match.handle === (handle ?? match.handle), pattern);
  }
});

test("users see their own clients, monitors see all, and only administrators close those of others", async (t) => {
  const { api, node, list } = await start(t);
  for (const [user, tags] of Object.entries({ ada: "management", eve: "monitoring" }))
    await api.expect(
      t,
      [201, `PUT users/${user}`, { password: "x", tags }],
      [201, `PUT permissions/v/${user}`, everything],
    );
  let port = 0;
  const connect = async (options) => {
    const client = node.greeted({ remotePort: ++port });
    await client.ask(...handshake(options));
    const consuming = { ...subscribe, queue: "q", tag: `c${port}`, arguments: table({ "x-priority": port }) };
    const single = { ...declare, queue: "q", arguments: table({ "x-single-active-consumer": true }) };
    await client.ask([1, "channel.open"], [1, "queue.declare", single], [1, "basic.consume", consuming]);
    return client;
  };
  const named = { login: "ada:x", vhost: "v", clientProperties: table({ connection_name: "worker" }) };
  const clients = [await connect(), await connect(named), await connect(named)];
  const [ada, eve] = ["ada:x", "eve:x"].map((login) => api.as(login));
  const name = (port, more = "") => encodeURIComponent(`127.0.0.1:${port} -> rabbit@a${more}`);
  for (const [path, caller, users] of [
    ["connections", ada, "ada,ada"],
    ["connections", eve, "ada,ada,guest"],
    ["channels", ada, "ada,ada"],
    ["vhosts/%2F/connections", api, "guest"],
    ["vhosts/v/channels", api, "ada,ada"],
    ["connections/username/guest", eve, "guest"],
    [`connections/${name(2)}/channels`, eve, "ada"],
  ])
    t.is((await list(path, "user", caller)).sort().join(), users, path);
  t.deepEqual(await list("consumers/v", "consumer_tag active activity_status"), [
    "c2 true single_active",
    "c3 false waiting",
  ]);
  t.like(await ada.get(`connections/${name(2)}`), {
    user_provided_name: "worker",
    peer_port: 2,
    port: 5_672,
    channels: 1,
  });
  t.like(await ada.get(`channels/${name(2, " (1)")}`), {
    consumer_details: [{ arguments: { "x-priority": 2 } }],
  });
  t.like(await ada.get("overview"), {
    object_totals: { connections: 2, queues: 1, consumers: 2 },
    listeners: undefined,
  });
  t.like(await eve.get("overview"), { object_totals: { connections: 3, queues: 2 }, node: "rabbit@a" });
  const ofGuest = [
    `connections/${name(1)}`,
    `connections/${name(1)}/channels`,
    `channels/${name(1, " (1)")}`,
    "connections/username/guest",
  ];
  await ada.expect(t, ...ofGuest.map((path) => [401, `GET ${path}`]), [404, `GET connections/${name(9)}`]);
  await eve.expect(t, [401, `DELETE connections/${name(1)}`], [401, "DELETE connections/username/ada"]);
  await ada.expect(t, [204, "DELETE connections/username/ada"]);
  t.deepEqual(await Promise.all(clients.map(({ ask }) => ask())), [
    "",
    "connection.close 320",
    "connection.close 320",
  ]);
});

test("users, vhosts, permissions, policies and parameters are listed and deleted by the names in the path", async (t) => {
  const { api, list } = await start(t);
  const topic = (exchange) => ({ exchange, write: "w", read: "r" });
  const policy = { pattern: "^q", definition: { "max-length": 1 }, priority: "-2", "apply-to": "queues" };
  await api.expect(
    t,
    [201, "PUT users/ada", { password: "x", tags: "administrator, other" }],
    ...["bob", "eve"].map((user) => [201, `PUT users/${user}`, { password_hash: "", tags: [] }]),
    [400, "PUT users/bob", { password: "x", password_hash: "x", tags: "" }],
    [400, "PUT users/bob", { hashing_algorithm: "sha256", tags: "" }],
    [201, "PUT permissions/v/bob", { configure: "c", write: "w", read: "r" }],
    [204, "PUT permissions/v/bob", { configure: "c", write: "w", read: "r" }],
    [201, "PUT topic-permissions/v/bob", topic("a")],
    [204, "PUT topic-permissions/v/bob", topic("b")],
    [201, "PUT topic-permissions/%2F/bob", topic("a")],
    ...["a", "none"].map((exchange) => [204, `DELETE topic-permissions/v/bob/${exchange}`]),
    ...["DELETE topic-permissions/v/eve", "DELETE permissions/v/eve", "GET users/none/permissions"].map(
      (line) => [404, line],
    ),
    ...["policies", "operator-policies"].map((kind) => [201, `PUT ${kind}/v/p`, policy]),
    [204, "PUT policies/v/p", policy],
    [201, "PUT operator-policies/%2F/p", policy],
    [204, "DELETE operator-policies/v/p"],
    [404, "GET operator-policies/v/p"],
    [201, "PUT global-parameters/g", { value: 0 }],
    [204, "PUT global-parameters/g", { value: false }],
    [204, "PUT cluster-name", { name: "east" }],
  );
  t.deepEqual(await api.get("permissions/v/bob"), {
    user: "bob",
    vhost: "v",
    configure: "c",
    write: "w",
    read: "r",
  });
  t.deepEqual(await list("vhosts/v/permissions", "user"), ["guest", "bob"]);
  t.deepEqual(await list("topic-permissions", "vhost exchange write read"), ["/ a w r", "v b w r"]);
  t.deepEqual(await list("users/without-permissions"), ["ada", "eve"]);
  t.deepEqual(await api.get("policies"), [{ ...policy, priority: -2, vhost: "v", name: "p" }]);
  t.deepEqual([await list("operator-policies", "vhost"), await list("policies/%2F")], [["/"], []]);
  t.deepEqual(await list("global-parameters", "name value"), ["cluster_name east", "g false"]);
  const ada = api.as("ada:x");
  await ada.expect(
    t,
    [201, "PUT vhosts/new", { tags: "a,b", default_queue_type: "quorum" }],
    [204, "PUT vhosts/v", { description: "d" }],
  );
  t.deepEqual(
    await list("users/ada/permissions", "vhost"),
    ["new"],
    "only a new vhost gives its creator rights",
  );
  t.like(await api.get("vhosts/new"), { tags: ["a", "b"], default_queue_type: "quorum" });
  await api.expect(
    t,
    [204, "POST users/bulk-delete", { users: ["bob", "none"] }],
    [204, "DELETE users/eve"],
    [204, "DELETE global-parameters/g"],
    [404, "DELETE global-parameters/g"],
  );
  t.deepEqual(await list("users", "name tags"), ["ada administrator,other", "guest administrator"]);
});

test("an export has everything that was declared, and an import restores it without replacing what exists", async (t) => {
  const [{ api }, { api: other, node }] = [await start(t), await start(t)];
  const vhost = "v";
  const args = { n: 2 ** 40, f: 1.5, list: [true, null, "a"], inner: { n: -1 } };
  const policy = { pattern: "^q", definition: { "max-length": 1 }, priority: 3, "apply-to": "queues" };
  const exchange = {
    vhost,
    type: "headers",
    durable: false,
    auto_delete: true,
    internal: true,
    arguments: args,
  };
  const lists = {
    topic_permissions: [{ user: "guest", vhost, exchange: "x", write: "w", read: "r" }],
    global_parameters: [{ name: "g", value: args }],
    parameters: [{ vhost, component: "operator_policy", name: "p", value: policy }],
    policies: [{ vhost, name: "p", ...policy }],
    queues: [
      {
        vhost,
        name: "x",
        durable: false,
        auto_delete: true,
        arguments: { ...args, "x-queue-type": "classic" },
      },
    ],
    exchanges: [{ name: "x", ...exchange }],
    bindings: ["queue", "exchange"].map((type) => ({
      source: "amq.topic",
      vhost,
      destination: "x",
      destination_type: type,
      routing_key: "k",
      arguments: args,
    })),
  };
  const id = { name: "internal_cluster_id", value: "theirs" };
  await api.expect(t, [
    204,
    "POST definitions",
    { ...lists, global_parameters: [...lists.global_parameters, id] },
  ]);
  const exported = await api.get("definitions");
  for (const [kind, items] of Object.entries(lists)) t.deepEqual(exported[kind], items, kind);
  t.like(await api.get("definitions/%2F"), { policies: [], parameters: [], queues: [], bindings: [] });
  await other.expect(
    t,
    [400, "POST definitions", { ...lists, bindings: {} }],
    [404, "GET global-parameters/g"],
    [201, "PUT queues/%2F/x", { arguments: { "x-max-length": 7 } }],
    [201, "PUT exchanges/%2F/x", { type: "fanout" }],
    [200, "POST definitions/%2F", exported],
  );
  t.like(node.state.vhost("/").queues.get("x"), { declared: { lengthMax: 7 }, incoming: { size: 1 } });
  t.deepEqual([node.server.queues().length, node.server.admin.topicPermissions()], [1, []]);
  const reserved = { vhost, name: "amq.mine" };
  const bindings = [{ vhost, source: "amq.topic", destination: "amq.mine", destination_type: "queue" }];
  const { json } = await api.call("POST definitions", {
    queues: [reserved],
    exchanges: [reserved],
    bindings,
  });
  t.is(json.warnings.length, 3);
});

test("bindings are listed by either end, and only the named binding or unused queue is deleted", async (t) => {
  const { api, node, list } = await start(t);
  await (await node.amqp({ vhost: "v" })).ask([
    1,
    "basic.consume",
    { ...subscribe, queue: "q", tag: "c", exclusive: true },
  ]);
  const { location } = await api
    .expect(t, [201, "PUT exchanges/v/q", {}])
    .then(() => api.call("POST bindings/v/e/amq.topic/e/q", { arguments: { a: 1, b: 2 } }));
  await api.expect(
    t,
    ...["amq.topic", "amq.direct"].map((source) => [
      201,
      `POST bindings/v/e/${source}/q/q`,
      { routing_key: "a&b#" },
    ]),
    [404, "POST bindings/v/e/amq.topic/x/q", {}],
    [400, "POST bindings/v/e/amq.topic/q/q", { routing_key: "k".repeat(256) }],
    [400, "DELETE queues/v/q?if-unused=true"],
  );
  t.is((await api.call("POST bindings/v/e/amq.topic/e/q", { arguments: { b: 2, a: 1 } })).location, location);
  const ends = (path) => list(path, "source destination_type");
  t.deepEqual(await ends("exchanges/v/amq.topic/bindings/source"), ["amq.topic exchange", "amq.topic queue"]);
  t.deepEqual(await ends("exchanges/v/amq.default/bindings/source"), [" queue"]);
  t.deepEqual(await ends("exchanges/v/q/bindings/destination"), ["amq.topic exchange"]);
  t.deepEqual(await ends("bindings/v/e/amq.direct/q/q"), ["amq.direct queue"]);
  await api.expect(
    t,
    [204, `DELETE bindings/v/e/amq.topic/e/${location}`],
    [204, "DELETE bindings/v/e/amq.direct/q/q/a%26b%23"],
  );
  t.deepEqual([await ends("bindings"), await ends("bindings/%2F")], [[" queue", "amq.topic queue"], []]);
  t.like(await api.get("queues/v/q"), { consumers: 1, exclusive_consumer_tag: "c", arguments: {} });
  t.false(node.state.vhosts.has("/"), "reading changes nothing in the replicated state");
});

test("a list is sorted by any field, and its pages together are the whole list", async (t) => {
  const { api, list } = await start(t);
  const lengths = { a: 10, b: 9, c: 100, d: 9, e: 2 };
  for (const [name, length] of Object.entries(lengths))
    await api.expect(t, [201, `PUT queues/${name === "a" ? "v" : "%2F"}/${name}`, { arguments: { length } }]);
  for (const [query, names] of [
    ["", "bcdea"],
    ["sort=arguments.length", "ebdac"],
    ["sort=arguments.length&sort_reverse=true", "cadbe"],
  ]) {
    t.is((await list(`queues?${query}`)).join(""), names);
    const pages = [];
    for (const page of [1, 2, 3])
      pages.push(...(await api.get(`queues?${query}&page=${page}&page_size=2`)).items);
    t.is(pages.map(({ name }) => name).join(""), names);
  }
  t.deepEqual(await api.get("queues/v/a?columns=name,arguments.length,none.x"), {
    name: "a",
    arguments: { length: 10 },
  });
  await api.expect(
    t,
    [200, "GET queues?page=1&page_size=500"],
    [400, "GET queues?page=0"],
    [400, "GET queues?page=1.5"],
    [200, "HEAD queues/"],
  );
});

test("a message keeps all its properties, a request gets a bounded number, and a refusal is no success [slow]", async (t) => {
  const { api, node } = await start(t, { bytesMax: 2_000 });
  const texts = [
    "content_type",
    "content_encoding",
    "correlation_id",
    "reply_to",
    "message_id",
    "type",
    "app_id",
    "cluster_id",
  ];
  const properties = {
    ...Object.fromEntries(texts.map((name) => [name, name])),
    expiration: "9000",
    user_id: "guest",
    delivery_mode: 2,
    priority: 0,
    timestamp: 2 ** 40,
  };
  const client = await node.amqp();
  await api.expect(
    t,
    [200, publish, { ...message, properties, payload: "ü" }],
    [400, publish, { ...message, properties: { priority: 256 } }],
    [201, "PUT queues/%2F/full", { arguments: { "x-max-length": 0, "x-overflow": "reject-publish" } }],
    [400, publish, { ...message, routing_key: "full" }],
  );
  const get = async (...body) => (await api.call("POST queues/%2F/q/get", getting(...body))).json;
  const [first] = await get("reject_requeue_true", 1, { encoding: "base64" });
  t.deepEqual([first.properties, first.payload, await get("ack_requeue_false", 0)], [properties, "w7w=", []]);
  await client.ask(...Array(1_001).fill([1, "basic.publish", { exchange: "", key: "q" }, Buffer.from("xx")]));
  await node.wait(250);
  await api.expect(t, [503, publish, message], [503, "GET health/checks/alarms"]);
  t.is((await get("ack_requeue_false", 5_000)).length, 1_000);
  await node.wait(250);
  await api.expect(
    t,
    [200, publish, message],
    [200, "GET health/checks/alarms"],
    [204, "DELETE queues/%2F/q/contents"],
  );
  const large = [
    "basic.publish",
    { exchange: "", key: "q" },
    { properties: Buffer.alloc(2), body: Buffer.alloc(2 ** 24 - 2) },
  ];
  for (let i = 0; i < 3; i++) await node.server.request([large]);
  t.is((await get("ack_requeue_false", 9, { truncate: 1 })).length, 2);
  t.like(node.queue(), { messages: 1, held: 0 });
});

test("health checks fail for their own reasons, and a request waits for the node to catch up", async (t) => {
  const { api, node, list } = await start(t, { voters: ["a", "b", "c"], connectionsMax: 1 });
  const check = (status, name) => api.expect(t, [status, `GET health/checks/${name}`]);
  await check(200, "ready-to-serve-clients");
  await check(200, "port-listener/5672");
  await check(200, "certificate-expiration/1/years");
  await check(400, "certificate-expiration/1/ages");
  node.applyForeign();
  await check(503, "node-is-quorum-critical");
  t.deepEqual(await list("nodes", "name running"), ["rabbit@a true", "rabbit@b true", "rabbit@c false"]);
  node.state.nodes.set("c", { ...node.state.nodes.get("b"), id: "c" });
  await check(200, "node-is-quorum-critical");
  node.leader = null;
  for (const name of ["node-is-quorum-critical", "is-in-service"]) await check(503, name);
  node.leader = "b";
  node.barrier = () => Promise.reject(new Error("no majority"));
  await check(503, "is-in-service");
  node.barrier = async () => {};
  await node.amqp();
  for (const name of ["ready-to-serve-clients", "below-node-connection-limit"]) await check(503, name);
  await check(200, "is-in-service");
  node.host.health = { problems: ["The disk hangs."] };
  await check(503, "is-in-service");
  node.barrier = () => node.server.admin.deleteUser("guest");
  await api.expect(t, [401, "GET whoami"]);
});

test("a change with an unknown outcome gets the status 503, also in an import, and a closed API leaves no timer", async (t) => {
  const { api, node, served } = await start(t);
  for (const [line, body] of [
    ["PUT queues/v/q", {}],
    ["POST definitions", { vhosts: [{ name: "w" }] }],
    ["POST users/bulk-delete", { users: ["guest"] }],
  ]) {
    node.isQuick = false;
    const reply = api.call(line, body);
    while (node.proposals.length === 0) await node.pass(0);
    await node.pass(10_000);
    t.is((await reply).status, 503, line);
    await node.settle();
  }
  await served[Symbol.asyncDispose]();
  t.is(node.timers.size, 1);
});

test("without a majority, an import is to be tried again, and is not called invalid", async (t) => {
  const node = await HeldNode.start({}, { acceptsRules: false });
  const importing = t.throwsAsync(
    importDefinitions({ server: node.server, wait: {} }, { vhosts: [{ name: "v" }] }),
  );
  await node.pass(10_000);
  t.like(await importing, { name: "TimeoutError" });
});
