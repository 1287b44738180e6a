// RabbitMQ 4.2 passes these tests too: set RABBITMQ_API to its address, such as http://127.0.0.1:15672.
import test, { type ExecutionContext } from "ava";
import { Api, startHeldApi } from "../support/management-api.ts";

const everything = { configure: ".*", write: ".*", read: ".*" };
const message = { properties: {}, routing_key: "k", payload: "hi", payload_encoding: "string" };
const getting = (ackmode: string, count = 9) => ({ count, ackmode, encoding: "auto" });

/** Returns an API that has the empty vhost `test`. */
async function start(t: ExecutionContext): Promise<Api> {
  const { RABBITMQ_API: url } = process.env;
  const api = url === undefined ? (await startHeldApi(t)).api : new Api(url);
  await api.expect(t, [201, "PUT vhosts/test"]);
  t.teardown(async () => {
    await api.call("DELETE vhosts/test");
    await api.call("POST users/bulk-delete", {
      users: ["none", "management", "policymaker", "monitoring", "ada"],
    });
  });
  return api;
}

test.serial("queues and exchanges are declared, compared and deleted", async (t) => {
  const api = await start(t);
  const queue = { durable: "true", arguments: { "x-max-length": 5 } };
  await api.expect(
    t,
    [201, "PUT queues/test/a%2Fb", queue],
    [204, "PUT queues/test/a%2Fb", queue],
    [400, "PUT queues/test/a%2Fb", { durable: true }],
    [400, "PUT queues/test/bad", "{"],
    [400, "PUT queues/test/bad", { durable: 3 }],
    [401, "PUT queues/test/amq.mine", {}],
    [404, "PUT queues/none/q", {}],
    [201, "PUT exchanges/test/x", { type: "topic" }],
    [400, "PUT exchanges/test/x", { type: "direct" }],
    [201, "POST bindings/test/e/x/q/a%2Fb", {}],
    [400, "DELETE exchanges/test/x?if-unused=true"],
    [401, "DELETE exchanges/test/amq.topic"],
    [405, "POST overview", {}],
  );
  t.like(await api.get("queues/test/a%2Fb"), { ...queue, name: "a/b", type: "classic", durable: true });
  t.like(await api.get("exchanges/test/amq.default"), { name: "", type: "direct" });
  await api.expect(t, [204, "DELETE queues/test/a%2Fb"], [204, "DELETE exchanges/test/x?if-unused=true"]);
  t.deepEqual(await api.get("queues/test/a%2Fb"), { error: "Object Not Found", reason: "Not Found" });
});

test.serial("the location of a new binding names that binding and no other", async (t) => {
  const api = await start(t);
  const path = "bindings/test/e/amq.topic/q";
  await api.expect(t, [201, "PUT queues/test/q", { durable: true }]);
  const bindings = [
    { routing_key: "a.# b~/*" },
    { routing_key: "" },
    { routing_key: "k", arguments: { n: 1 } },
  ];
  const locations = [];
  for (const binding of bindings) locations.push((await api.call(`POST ${path}/q`, binding)).location);
  t.deepEqual(locations.slice(0, 2), ["q/a.%2523%2Bb%257E%252F%252A", "q/~"]);
  await api.expect(
    t,
    [201, `POST ${path}/q`, { routing_key: "k", arguments: { n: 2 } }],
    [404, `DELETE ${path}/q/k`],
  );
  for (const [i, location] of locations.entries()) {
    t.like(await api.get(`${path}/${location}`), bindings[i]!);
    await api.expect(t, [204, `DELETE ${path}/${location}`], [404, `GET ${path}/${location}`]);
  }
  t.deepEqual(await api.get("queues/test/q/bindings?columns=source,arguments"), [
    { source: "", arguments: {} },
    { source: "amq.topic", arguments: { n: 2 } },
  ]);
});

test.serial("messages are published, looked at, rejected, taken and purged", async (t) => {
  const api = await start(t);
  const publish = "POST exchanges/test/amq.default/publish";
  const get = async (queue: string, body: object) =>
    (await api.call(`POST queues/test/${queue}/get`, body)).json;
  const deadLetters = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead" };
  const properties = {
    content_type: "text/plain",
    timestamp: 5,
    headers: { n: 1, f: 1.5, list: ["a", { b: true }] },
  };
  await api.expect(
    t,
    [201, "PUT queues/test/k", { durable: true, arguments: deadLetters }],
    [201, "PUT queues/test/dead", { durable: true }],
    [200, publish, { ...message, properties }],
    [200, publish, { ...message, payload: "/wA=", payload_encoding: "base64" }],
    [400, publish, { ...message, properties: { user_id: "another" } }],
    [400, publish, { ...message, properties: { priority: "high" } }],
    [400, "POST queues/test/k/get", { count: 1 }],
    [400, "DELETE queues/test/k?if-empty=true"],
  );
  t.deepEqual((await api.call(publish, { ...message, routing_key: "none" })).json, { routed: false });
  t.deepEqual((await api.call(publish, message)).json, { routed: true });
  t.like(await get("k", getting("ack_requeue_true", 2)), [
    { payload: "hi", payload_encoding: "string", redelivered: false, message_count: 2, properties },
    { payload: "/wA=", payload_encoding: "base64" },
  ]);
  const [rejected] = await get("k", { ...getting("reject_requeue_false", 1), truncate: 1 });
  t.like(rejected, { payload: "h", payload_bytes: 2, redelivered: true });
  t.like(await get("k", getting("ack_requeue_false", 1)), [{ payload: "/wA=", message_count: 1 }]);
  await api.expect(t, [204, "DELETE queues/test/k/contents"]);
  t.deepEqual(await get("k", getting("ack_requeue_true")), []);
  t.like(await get("dead", getting("ack_requeue_true")), [{ payload: "hi", message_count: 0 }]);
});

test.serial("lists are sorted, filtered by name and split into pages", async (t) => {
  const api = await start(t);
  for (const name of ["job-2", "mail", "job-1", "Job-3"])
    await api.expect(t, [201, `PUT queues/test/${name}`, { durable: true }]);
  // KEDA sends this query.
  const query = "queues/test?use_regex=true&pagination=false&name=%5Ejob-%5B12%5D&columns=name&page_size=1";
  const counts = { filtered_count: 2, item_count: 1, page_count: 2, page_size: 1, total_count: 4 };
  t.deepEqual(await api.get(`${query}&page=2`), { items: [{ name: "job-2" }], page: 2, ...counts });
  t.like(await api.get("queues/test?page=1&name=JOB"), { item_count: 3 });
  t.like(await api.get("queues/test?page=1&name=none"), { items: [], page_count: 0 });
  t.like(await api.get("queues/test?sort=name&sort_reverse=true"), [{ name: "mail" }, { name: "job-2" }]);
  await api.expect(t, [400, `GET ${query}&page=4`], [400, "GET queues?page=1&page_size=501"]);
});

test.serial("tags and permissions decide what a user may see and do", async (t) => {
  const api = await start(t);
  const policy = { pattern: "^q", definition: { "max-length": 1 } };
  await api.expect(t, [201, "PUT queues/test/theirs", { durable: true }]);
  for (const tag of ["none", "management", "policymaker", "monitoring"]) {
    await api.expect(
      t,
      [201, `PUT users/${tag}`, { password: "secret", tags: tag }],
      [201, `PUT permissions/test/${tag}`, { configure: "^my", write: "^my", read: "^my" }],
    );
    const status = (allowed: boolean, success = 200) => (allowed ? success : 401);
    await api
      .as(`${tag}:secret`)
      .expect(
        t,
        [status(tag !== "none"), "GET queues/test"],
        [status(tag !== "none", 201), `PUT queues/test/my-${tag}`, { durable: true }],
        [status(tag === "monitoring"), "GET nodes"],
        [status(tag === "policymaker", 201), "PUT policies/test/p", policy],
        [401, "PUT operator-policies/test/p", policy],
        [401, "GET queues/%2F"],
        [401, "GET users"],
        [401, "GET definitions"],
        [401, "GET definitions/test"],
        [401, "POST definitions", {}],
        [401, `PUT permissions/test/${tag}`, everything],
        [401, "DELETE vhosts/test"],
        [401, "DELETE queues/test/theirs"],
        [401, "DELETE queues/test/theirs/contents"],
        [401, "POST queues/test/theirs/get", getting("ack_requeue_true")],
        [401, "POST bindings/test/e/amq.topic/q/theirs", {}],
        [tag === "none" ? 401 : 400, "POST exchanges/test/amq.topic/publish", message],
      );
  }
  const vhostsIn = async (login: string, path: string, field = "vhost") => [
    ...new Set((await api.as(login).get(path)).map((item: Record<string, string>) => item[field])),
  ];
  t.deepEqual(await vhostsIn("management:secret", "exchanges"), ["test"]);
  t.deepEqual(await vhostsIn("management:secret", "vhosts", "name"), ["test"]);
  t.true((await vhostsIn("monitoring:secret", "vhosts", "name")).includes("/"));
});

test.serial("a change of a user applies to its next request", async (t) => {
  const api = await start(t);
  const topic = { exchange: "amq.topic", write: "^a", read: ".*" };
  await api.expect(
    t,
    [400, "PUT users/ada", { password: "one" }],
    [201, "PUT users/ada", { password: "o:ne", tags: ["management"] }],
    [400, "PUT permissions/none/ada", everything],
    [400, "PUT permissions/test/ada", { ...everything, read: "(" }],
    [201, "PUT permissions/test/ada", everything],
    [201, "PUT topic-permissions/test/ada", topic],
  );
  t.deepEqual(await api.get("users/ada/topic-permissions"), [{ user: "ada", vhost: "test", ...topic }]);
  const ada = api.as("ada:o:ne");
  t.like(await ada.get("whoami"), { name: "ada", tags: ["management"] });
  await ada.expect(t, [400, "POST exchanges/test/amq.topic/publish", message]);
  await api.expect(t, [204, "DELETE topic-permissions/test/ada"]);
  await ada.expect(t, [200, "POST exchanges/test/amq.topic/publish", message]);
  await api.expect(t, [204, "DELETE permissions/test/ada"], [404, "GET permissions/test/ada"]);
  await ada.expect(t, [401, "GET queues/test"]);
  await api.expect(t, [204, "PUT users/ada", { tags: "management" }]);
  await ada.expect(t, [401, "GET whoami"]);
  await api.as("ada:").expect(t, [401, "GET whoami"]);
});

test.serial("NServiceBus finds the version and the feature flag that it requires", async (t) => {
  const api = await start(t);
  const { rabbitmq_version: version, disable_stats: isDisabled } = await api.get("overview");
  t.regex(version, /^4\.\d+\.\d+$/);
  t.false(isDisabled);
  const flags = await api.get("feature-flags");
  t.like(
    flags.find(({ name }: { name: string }) => name === "stream_queue"),
    { state: "enabled" },
  );
  await api.expect(
    t,
    [200, "GET aliveness-test/test"],
    [200, "GET health/checks/protocol-listener/amqp091"],
    [503, "GET health/checks/protocol-listener/stomp"],
    [503, "GET health/checks/port-listener/1"],
  );
});
