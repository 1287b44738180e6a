import test from "ava";
import { limits } from "../../src/core/access/changing.ts";
import { checkTopic } from "../../src/core/access/checking.ts";
import { Policies } from "../../src/core/access/policies.ts";
import { startBrokers, VirtualClient } from "../support/clients.ts";
import { declare, Harness, operation } from "../support/harness.ts";

const configured = { users: ["guest"], vhosts: ["/"] };
const json = (value) => Buffer.from(JSON.stringify(value));
const change = (change) => operation([99, 0], "admin.change", { request: json({ change, configured }) });
const password = (passwordHash) => ({ passwordHash, hashingAlgorithm: "sha256" });
const rights = { user: "ada", vhost: "v", configure: "^ada", write: ".*", read: ".*" };
const policy = (name, more) => ({
  putPolicy: { vhost: "/", name, pattern: "", applyTo: "all", priority: 0, isOperator: false, ...more },
});

function login(connection, more = {}) {
  const client = { salt: `s${connection}`, name: "", hearsCancel: false, about: json({ protocol: "test" }) };
  const claim = { user: "ada", vhost: "v", proof: "sha256:1", isConfiguredVhost: false };
  return operation([connection, 0], "client.login", { ...client, ...claim, ...more });
}

/** Resolves with the error, if there is one. */
function putVhost(world, name, wait) {
  return new Promise((resolve) =>
    world.on("n1", ({ admin }) => admin.putVhost({ name }, wait).then(resolve, resolve)),
  );
}

function withAda() {
  const harness = new Harness();
  const changes = [
    { putVhost: { name: "v" } },
    { putUser: { name: "ada", password: password("1") } },
    { putPermission: rights },
  ];
  harness.apply(changes.map(change));
  return harness;
}

test("the log refuses a login that a node has accepted with an old copy of the state", (t) => {
  t.regex(withAda().apply([login(1)])[0], /open-ok/);
  for (const [earlier, refusal] of [
    [{ deleteUser: "ada" }, /403.*was deleted/],
    [{ putUser: { name: "ada", password: password("2") } }, /403.*new password/],
    [{ deleteVhost: "v" }, /530.*vhost v not found/],
    [{ deletePermission: rights }, /530.*access to vhost 'v' refused for user 'ada'/],
  ]) {
    const harness = withAda();
    const lines = harness.apply([change(earlier), login(1), operation([1, 1], "channel.open", {})]);
    t.regex(lines.at(-1), refusal);
    t.false(harness.machine.state.vhosts.has("v"));
  }
  const harness = withAda();
  harness.apply([change({ deleteUser: "guest" })]);
  harness.enter(1);
  t.is(harness.machine.state.nodes.get("a").connections.size, 0);
});

test("a member that is restored from a snapshot has the same users, vhosts, policies and connections", async (t) => {
  const first = withAda();
  first.apply([
    change({ putTopicPermission: { user: "ada", vhost: "v", exchange: "amq.topic", write: "^a", read: "" } }),
    change(policy("p", { definition: { "max-length": 1 } })),
    change({ putParameter: { vhost: "v", component: "c", name: "n", value: [1] } }),
    change({ deleteUser: "guest" }),
    change({ deleteVhost: "/" }),
    change(policy("p", { vhost: "v", definition: { "max-length": 2 } })),
    login(1),
  ]);
  const second = new Harness();
  await second.machine.restore(first.machine.snapshot());
  const [a, b] = [first, second].map(({ machine: { state } }) => state);
  t.deepEqual(b.access, a.access);
  t.like(b.access.policies.all(), [{ vhost: "v", definition: { "max-length": 2 } }]);
  t.deepEqual(b.nodes.get("a").connections.get(1).about, { protocol: "test" });
  const requests = [
    login(1),
    operation([1, 1], "channel.open", {}),
    operation([1, 1], "queue.declare", { ...declare, queue: "q" }),
  ];
  t.regex(second.apply(requests, "b").at(-1), /configure access to queue 'q'/);
});

test("before version 3 of the rules, the later internal methods are refused", (t) => {
  const harness = new Harness(undefined, 2);
  t.deepEqual(
    harness.apply([change({ putVhost: { name: "v" } }), login(1, { user: "guest", proof: "" })]),
    [],
  );
  harness.enter(1);
  t.regex(harness.apply([login(1)])[0], /connection.close.*503.*class 0 has no method 7/);
});

test("the policy with the highest priority applies, within the limits of an operator policy", (t) => {
  const harness = new Harness();
  const changes = [
    policy("low", { definition: { "message-ttl": 1 } }),
    policy("high", { pattern: "^(?!amq\\.)", priority: 1, definition: { "max-length": 9, expires: 5 } }),
    policy("exchanges", { applyTo: "exchanges", priority: 4, definition: { "alternate-exchange": "x" } }),
    policy("quorum", { pattern: "^q", priority: 3, definition: { "delivery-limit": -1 } }),
    policy("high", { pattern: "^q", isOperator: true, definition: { "max-length": 3, expires: 7 } }),
    policy("limit", {
      applyTo: "quorum_queues",
      priority: 1,
      isOperator: true,
      definition: { "delivery-limit": 4 },
    }),
  ];
  harness.apply(changes.map(change));
  const of = (name, subject) => Object.values(harness.machine.state.access.policies.of("/", name, subject));
  t.deepEqual(of("amq.gen-1", "classic"), ["low", undefined, { "message-ttl": 1 }]);
  t.deepEqual(of("q", "classic"), ["high", "high", { "max-length": 3, expires: 5 }]);
  t.deepEqual(of("q", "quorum"), ["quorum", "limit", { "delivery-limit": 4 }]);
  t.deepEqual(of("q", "exchange"), ["exchanges", undefined, { "alternate-exchange": "x" }]);
  harness.apply([change({ deletePolicy: { vhost: "/", name: "high", isOperator: false } })]);
  t.like(of("q", "classic"), ["low", "high"]);
});

test("after any changes, a name has the same policies as on a member that has just started", (t) => {
  let seed = 1;
  const pick = (items) => {
    seed = (seed * 48_271) % 2_147_483_647;
    return items[seed % items.length];
  };
  const policies = new Policies();
  for (let i = 0; i < 300; i++) {
    const { putPolicy } = policy(pick([..."pqr"]), {
      pattern: pick(["", "a", "b"]),
      priority: pick([0, 1]),
      applyTo: pick(["all", "exchanges"]),
      isOperator: pick([true, false]),
      definition: { expires: i + 1 },
    });
    policies[pick(["put", "put", "delete"])](putPolicy);
    const fresh = new Policies();
    for (const one of policies.all()) fresh.put(one);
    const query = ["/", pick(["a", "b"]), pick(["classic", "exchange"])];
    t.deepEqual(policies.of(...query), fresh.of(...query));
  }
});

test("the patterns of a vhost's policies have a total size", (t) => {
  const harness = new Harness();
  const long = (name) => change(policy(`${name}`, { pattern: "a".repeat(511), definition: { expires: 1 } }));
  const fitting = Array.from({ length: limits.policyStatesOfVhost / 512 }, (_, i) => long(i));
  t.true(harness.apply([...fitting, long(0)]).every((line) => line.includes("change-ok")));
  t.regex(harness.apply([long("more")])[0], /406.*too many policies/);
});

test("a client's id is plain text in a topic permission", (t) => {
  const harness = withAda();
  const permission = { user: "ada", vhost: "v", exchange: "x", write: "^{vhost}\\.{client_id}$", read: "" };
  harness.apply([change({ putTopicPermission: permission })]);
  const actor = { user: "ada", vhost: { name: "v" }, about: { clientId: ".*" } };
  t.notThrows(() => checkTopic(harness.machine.state, actor, "write", "x", "v..*"));
  t.throws(() => checkTopic(harness.machine.state, actor, "write", "x", "v.other"), { code: 403 });
});

test("a deleted vhost leaves no delayed messages that would bring it back", (t) => {
  const harness = withAda();
  const delayed = {
    type: "x-delayed-message",
    internal: false,
    arguments: new Map([["x-delayed-type", "fanout"]]),
  };
  const message = { body: "x", properties: { headers: new Map([["x-delay", 10]]) } };
  harness.apply([
    login(1),
    operation([1, 1], "channel.open", {}),
    operation([1, 1], "exchange.declare", { ...declare, ...delayed, exchange: "ada" }),
    operation(
      [1, 1],
      "basic.publish",
      { exchange: "ada", key: "", mandatory: false, immediate: false },
      message,
    ),
  ]);
  const { state } = harness.machine;
  t.is(state.delayed.size, 1);
  harness.apply([change({ deleteVhost: "v" })]);
  t.deepEqual([state.delayed.size, state.vhosts.size], [0, 0]);
});

test("a client cannot send the internal methods, with which it could pose as another user", async (t) => {
  const world = await startBrokers(1);
  const client = await VirtualClient.open(world);
  const own = { vhost: "/", user: "", salt: "", name: "", hearsCancel: false };
  t.deepEqual(await client.send([1, "client.leave", {}], [1, "client.enter", own]), ["connection.close 503"]);
  t.deepEqual(world.node("n1").admin.connections(), []);
});

test("without a majority a channel opens, and a change times out", async (t) => {
  const world = await startBrokers(3);
  const client = await VirtualClient.open(world);
  const close = [1, "channel.close", { code: 200, text: "", classId: 0, methodId: 0 }];
  t.deepEqual(await client.send(close, [1, "channel.open", {}]), ["channel.close-ok", "channel.open-ok"]);
  t.deepEqual(await client.send([2, "channel.open", {}]), ["channel.open-ok"]);
  t.deepEqual(await client.send(close), ["channel.close-ok"]);
  for (const id of ["n2", "n3"]) world.crash(id);
  t.deepEqual(await client.send([1, "channel.open", {}]), ["channel.open-ok"]);
  const failure = putVhost(world, "v", { timeoutMs: 100 });
  await world.runFor(200);
  t.like(await failure, { name: "TimeoutError", mayCommit: true });
});
