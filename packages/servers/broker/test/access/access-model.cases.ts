// Compares `admin` with a model of users, vhosts, permissions, policies and parameters, which restored members must match too.
import { deepEqual, equal } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { writeProperties } from "../../src/amqp/properties.ts";
import { limits } from "../../src/core/access/changing.ts";
import { checkTopic } from "../../src/core/access/checking.ts";
import { declare, empty, Harness, operation } from "../support/harness.ts";
import { HeldNode, handshake } from "../support/held-node.ts";

const everything = { configure: ".*", write: ".*", read: ".*" };
const [userNames, vhostNames] = [
  ["set", "also", "new"],
  ["/", "old", "v"],
];
const options = { users: { set: "first", also: "first" }, vhosts: ["/", "old"] };
const sorted = (items) => items.map((item) => JSON.stringify(Object.entries(item).sort())).sort();
const fits = (item, wanted) =>
  Object.entries(wanted).every(([name, value]) => value === undefined || item[name] === value);
const defined = (object) => JSON.parse(JSON.stringify(object));

/** Each list has plain records. A change returns false if something that it names is missing. */
class Model {
  users = ["set", "also"].map((name) => ({
    name,
    tags: ["administrator"],
    password: "first",
    isUnchanged: true,
  }));
  vhosts = options.vhosts.map((name) => ({ name, description: "", tags: [] }));
  permissions = this.users.flatMap(({ name: user }) =>
    options.vhosts.map((vhost) => ({ user, vhost, ...everything })),
  );
  topicPermissions = [];
  policies = [];
  parameters = [];
  connections = [];
  queues = [];

  find = (list, wanted) => this[list].find((item) => fits(item, wanted));
  hasVhost = (name) => this.find("vhosts", { name }) !== undefined;

  remove(list, wanted) {
    const { length } = this[list];
    this[list] = this[list].filter((item) => !fits(item, wanted));
    return this[list].length < length;
  }

  put(list, key, item) {
    const earlier = this.find(list, key);
    this.remove(list, key);
    return this[list].push({ ...earlier, ...defined(item) }) > 0;
  }

  /** A user from the options gets all rights in new vhosts, until it is changed. */
  touch = ({ user, vhost }, keeps = false) => {
    const found = this.hasVhost(vhost) && this.find("users", { name: user });
    if (found) found.isUnchanged &&= keeps;
    return found;
  };

  putUser(user) {
    const key = { name: user.name };
    return this.put("users", key, {
      tags: [],
      ...this.find("users", key),
      ...defined(user),
      isUnchanged: false,
    });
  }
  deleteUser(name) {
    for (const list of ["permissions", "topicPermissions", "connections"]) this.remove(list, { user: name });
    return this.remove("users", { name });
  }
  putVhost(vhost) {
    const { name } = vhost;
    if (!this.hasVhost(name)) {
      this.vhosts.push({ name, description: "", tags: [] });
      for (const { name: user, isUnchanged } of this.users)
        if (isUnchanged) this.permissions.push({ user, vhost: name, ...everything });
    }
    return this.put("vhosts", { name }, vhost);
  }
  deleteVhost(name) {
    for (const list of ["permissions", "topicPermissions", "policies", "parameters", "connections", "queues"])
      this.remove(list, { vhost: name });
    return this.remove("vhosts", { name });
  }
  putPermission = (one) =>
    this.touch(one, fits(one, everything)) &&
    this.put("permissions", { user: one.user, vhost: one.vhost }, one);
  deletePermission = (place) => this.touch(place) && this.remove("permissions", place);
  putTopicPermission = ({ write, read, ...key }) =>
    this.touch(key) && this.put("topicPermissions", key, { ...key, write, read });
  deleteTopicPermission = (place) => this.remove("topicPermissions", place);
  putPolicy = ({ vhost, name, isOperator, ...more }) =>
    this.hasVhost(vhost) &&
    this.put("policies", { vhost, name, isOperator }, { vhost, name, isOperator, ...more });
  deletePolicy = (place) => this.remove("policies", place);
  putParameter = ({ value, ...key }) =>
    (key.vhost === "" || this.hasVhost(key.vhost)) && this.put("parameters", key, { ...key, value });
  deleteParameter = (place) => this.remove("parameters", place);

  /** The best policy of each kind applies, and the lower limit of the two. */
  lengthMaxOf({ vhost, name }) {
    const best = (isOperator) =>
      this.policies
        .filter(
          (one) =>
            fits(one, { vhost, isOperator }) &&
            name.match(one.pattern) &&
            ["all", "queues", `${name}_queues`].includes(one.applyTo),
        )
        .sort((a, b) => b.priority - a.priority || a.name.localeCompare(b.name))[0];
    return Math.min(...[true, false].map((kind) => best(kind)?.definition["max-length"] ?? Infinity));
  }
}

function drawChange({ pick, between, oneOf }) {
  const place = () => ({ user: pick(userNames), vhost: pick(vhostNames) });
  const pattern = () => pick([".*", ".*", "^a", ""]);
  const policy = () => ({ vhost: pick(vhostNames), name: pick(["p", "q"]), isOperator: pick([true, false]) });
  const parameter = () => ({ vhost: pick(["", "v"]), component: pick(["", "c"]), name: pick(["m", "n"]) });
  const tags = () => pick([undefined, [], ["monitoring"]]);
  const changes = {
    putUser: [
      2,
      () => ({ name: pick(userNames), tags: tags(), password: pick([undefined, "", "first", "second"]) }),
    ],
    deleteUser: [0.5, () => pick(userNames)],
    putVhost: [2, () => ({ name: pick(vhostNames), tags: tags(), description: pick([undefined, "", "d"]) })],
    deleteVhost: [0.5, () => pick(vhostNames)],
    putPermission: [3, () => ({ ...place(), configure: pattern(), write: pattern(), read: pattern() })],
    deletePermission: [1, place],
    putTopicPermission: [
      3,
      () => ({ ...place(), exchange: pick(["", "x"]), write: pattern(), read: pattern() }),
    ],
    deleteTopicPermission: [2, () => ({ ...place(), exchange: pick([undefined, "", "x"]) })],
    putPolicy: [
      4,
      () => ({
        ...policy(),
        pattern: pick(["", "^c", "^q"]),
        priority: between(-1, 0),
        applyTo: pick(["all", "queues", "classic_queues", "quorum_queues", "exchanges"]),
        definition: pick([
          { "max-length": between(0, 99) },
          { "max-length": between(0, 99) },
          { "message-ttl": 1 },
        ]),
      }),
    ],
    deletePolicy: [2, policy],
    putParameter: [1, () => ({ ...parameter(), value: pick([null, 0, { a: [1] }]) })],
    deleteParameter: [1, parameter],
  };
  return oneOf(
    Object.fromEntries(
      Object.entries(changes).map(([name, [weight, draw]]) => [name, [weight, () => [name, draw()]]]),
    ),
  );
}

function compare({ server: { admin, logins }, state }, model, isThorough) {
  for (const list of ["vhosts", "permissions", "topicPermissions", "policies", "parameters"])
    deepEqual(sorted(admin[list]()), sorted(model[list]), list);
  const only = (items, ...names) =>
    sorted(items.map((item) => Object.fromEntries(names.map((name) => [name, item[name]]))));
  deepEqual(only(admin.users(), "name", "tags"), only(model.users, "name", "tags"));
  deepEqual(only(admin.connections(), "user", "vhost"), only(model.connections, "user", "vhost"));
  const queues = [...state.vhosts.values()].flatMap(({ queues }) => [...queues.values()]);
  deepEqual(
    queues.map(({ vhost, name, settings }) => `${vhost.name} ${name} ${settings.lengthMax}`).sort(),
    model.queues.map((queue) => `${queue.vhost} ${queue.name} ${model.lengthMaxOf(queue)}`).sort(),
  );
  const allows = (pattern) => pattern === ".*";
  for (const user of userNames)
    for (const password of ["", "first", "second"]) {
      const login = logins.check({ user, password, isLocal: false });
      deepEqual(login?.tags, password ? model.find("users", { name: user, password })?.tags : undefined);
      for (const vhost of login && isThorough ? vhostNames : [])
        for (const right of ["configure", "write", "read"]) {
          const permission = model.find("permissions", { user, vhost });
          equal(logins.refusal(login, vhost) === undefined, permission !== undefined);
          equal(logins.may(login, vhost, right, "b"), allows(permission?.[right]));
          if (right === "configure") continue;
          const topic = model.find("topicPermissions", { user, vhost, exchange: "x" });
          let isAllowed = true;
          try {
            checkTopic(state, { user, vhost: { name: vhost } }, right, "x", "b");
          } catch {
            isAllowed = false;
          }
          equal(isAllowed, allows(topic?.[right] ?? ".*"));
        }
    }
}

test("drawn changes: lists, logins, rights, connections and the limits of queues are those of the model [slow]", async (t) => {
  const situations = new Situations(
    ...[
      "a user with a connection is deleted",
      "a vhost with a connection is deleted",
      "a deleted user returns",
    ],
    ...["a deleted vhost returns", "a policy changes a queue", "a snapshot with a limited queue"],
  );
  await forEachSeed(12, async (run) => {
    const { pick, isLikely } = run;
    const [node, model] = [await HeldNode.start(options), new Model()];
    const lengths = () => model.queues.map((queue) => model.lengthMaxOf(queue));
    for (let step = 0; step < 60; step++) {
      const [name, argument] = drawChange(run);
      const [before, { length: connections }] = [lengths().join(), model.connections];
      situations.reach(
        "a deleted user returns",
        name === "putUser" && argument.name !== "new" && !model.find("users", { name: argument.name }),
      );
      situations.reach(
        "a deleted vhost returns",
        name === "putVhost" && argument.name !== "v" && !model.hasVhost(argument.name),
      );
      const refusal = await node.run(node.server.admin[name](argument)).catch(({ reason }) => reason);
      equal(refusal, model[name](argument) ? undefined : "not-found", `${name} ${JSON.stringify(argument)}`);
      situations.reach("a policy changes a queue", name.endsWith("Policy") && before !== lengths().join());
      if (model.connections.length < connections)
        situations.reach(`a ${name === "deleteUser" ? "user" : "vhost"} with a connection is deleted`);
      const { user, vhost } = pick(model.permissions) ?? {};
      const { password } = model.find("users", { name: user }) ?? {};
      if (user && password && isLikely(0.2)) {
        await node.greeted().ask(...handshake({ login: `${user}:${password}`, vhost }));
        model.connections.push({ user, vhost });
      }
      if (vhost && isLikely(0.2)) {
        const queue = pick(["classic", "quorum"]);
        const args = { ...declare, queue, arguments: new Map([["x-queue-type", queue]]) };
        await node.run(node.server.request([["queue.declare", args]], { vhost }));
        model.put("queues", { vhost, name: queue }, { vhost, name: queue });
      }
      if (isLikely(0.08)) {
        situations.reach("a snapshot with a limited queue", lengths().some(Number.isFinite));
        await node.restore();
        model.connections = [];
      }
      compare(node, model, step % 4 === 3);
    }
  });
  t.deepEqual(situations.missed, []);
});

test("a caller that changes a list, or its argument after the call, changes nothing in the node", async (t) => {
  const node = await HeldNode.start();
  const { admin } = node.server;
  await node.amqp({ clientProperties: new Map([["capabilities", new Map([["a", true]])]]) });
  const place = { user: "guest", vhost: "/" };
  const definition = { "max-length": 1 };
  const changes = Promise.all([
    admin.putUser({ name: "guest", tags: ["a"] }),
    admin.putVhost({ name: "/", tags: ["a"] }),
    admin.putTopicPermission({ ...place, exchange: "x", write: "", read: "" }),
    admin.putPolicy({ vhost: "/", name: "p", pattern: "", definition }),
    admin.putParameter({ vhost: "", component: "", name: "n", value: { list: [1] } }),
  ]);
  definition["max-length"] = 2;
  await node.run(changes);
  t.like(node.state.vhost("/").queues.get("q").settings, { lengthMax: 1 });
  const lists = () =>
    ["users", "vhosts", "permissions", "topicPermissions", "policies", "parameters", "connections"].map(
      (name) => admin[name](),
    );
  const before = JSON.stringify(lists());
  const spoil = (value) => {
    for (const [name, item] of Object.entries(value))
      if (typeof item === "object" && item !== null) spoil(item);
      else value[name] = "spoiled";
  };
  spoil(lists());
  t.is(JSON.stringify(lists()), before);
});

test("each key of a policy has a range, and names, tags and changes have limits", async (t) => {
  const node = await HeldNode.start({}, { isQuick: true });
  const { admin } = node.server;
  const policy = (definition, more) =>
    admin.putPolicy({ vhost: "/", name: "p", pattern: "", definition, ...more });
  const key = (name) => (value) => policy({ [name]: value });
  const names = ["x".repeat(255), "x".repeat(256), "ü".repeat(128), 1];
  for (const [change, valid, ...invalid] of [
    ...["max-length", "max-length-bytes", "message-ttl"].map((name) => [key(name), 0, -1, 0.5, 2 ** 53]),
    ...["alternate-exchange", "dead-letter-exchange", "dead-letter-routing-key"].map((name) => [
      key(name),
      ...names,
    ]),
    [key("expires"), 1, 0],
    [key("delivery-limit"), -1, 1.5],
    [key("overflow"), "reject-publish-dlx", "drop"],
    [key("max-age"), "7D", "0s", "7d", 7],
    [(definition) => policy(definition), { "ha-mode": "all" }, {}, null, { constructor: 1 }],
    [(priority) => policy({ expires: 1 }, { priority }), -1, Number.NaN, "1"],
    [(applyTo) => policy({ expires: 1 }, { applyTo }), "streams", "queue"],
    [(isOperator) => policy({ expires: 1 }, { isOperator }), true, "true"],
    [(name) => admin.putVhost({ name }), ...names, "", "\ud800"],
    [(count) => admin.putUser({ name: "u", tags: Array(count).fill("t") }), 64, 65],
    [
      (more) => admin.putUser({ name: "u", password: "p", ...more }),
      { hashingAlgorithm: "md5" },
      { hashingAlgorithm: "sha1" },
      { passwordHash: "" },
    ],
    [
      (write) => admin.putTopicPermission({ user: "guest", vhost: "/", exchange: "", write, read: "" }),
      "a",
      "(",
    ],
    [(length) => admin.putVhost({ name: "v", description: "x".repeat(length) }), 32_700, 32_768],
  ]) {
    await t.notThrowsAsync(change(valid), `${change} ${valid}`);
    for (const value of invalid)
      t.like(await t.throwsAsync(change(value), undefined, `${change} ${value}`), { reason: "invalid" });
  }
});

test("at a limit of records, a new record is refused, and an existing one can still be changed", (t) => {
  const configured = { users: ["guest"], vhosts: ["/"] };
  const policy = { vhost: "/", pattern: "", applyTo: "all", priority: 0, definition: {}, isOperator: false };
  for (const [limit, changeOf] of Object.entries({
    users: (name) => ({ putUser: { name } }),
    vhosts: (name) => ({ putVhost: { name } }),
    parameters: (name) => ({ putParameter: { vhost: "", component: "", name, value: 1 } }),
    topicPermissionsOfUser: (exchange) => ({ putTopicPermission: { user: "guest", vhost: "/", exchange } }),
    policiesOfVhost: (name) => ({ putPolicy: { ...policy, name } }),
  })) {
    const usual = limits[limit];
    limits[limit] = 2;
    const requests = [..."abca"].map((name) =>
      Buffer.from(JSON.stringify({ change: changeOf(name), configured })),
    );
    const lines = new Harness().apply(
      requests.map((request) => operation([1, 0], "admin.change", { request })),
    );
    limits[limit] = usual;
    t.deepEqual(
      lines.map((line) => line.includes("change-ok")),
      [true, true, false, true],
      limit,
    );
  }
});

test("rights cover implied names, blind copies and moves, and apply to an open channel", async (t) => {
  const node = await HeldNode.start();
  const { admin } = node.server;
  const client = await node.amqp();
  const on = (name, args, ...content) => [1, name, { nowait: true, arguments: empty, ...args }, ...content];
  const queue = (name) => on("queue.declare", { ...declare, queue: name, nowait: true });
  await client.ask(queue("r"), queue("w"), queue("rw"));
  await node.run(
    admin.putPermission({
      user: "guest",
      vhost: "/",
      configure: ".*",
      write: "^r?w|topic",
      read: "^r|topic",
    }),
  );
  const topic = { user: "guest", vhost: "/", exchange: "amq.topic", write: "^a", read: "^w$" };
  for (const exchange of ["amq.topic", "amq.direct"])
    await node.run(admin.putTopicPermission({ ...topic, exchange }));
  const bind = on("queue.bind", { queue: "", exchange: "amq.topic", key: "" });
  const copies = (BCC) =>
    on(
      "basic.publish",
      { exchange: "amq.topic", key: "a" },
      Buffer.alloc(0),
      writeProperties({ headers: new Map([["BCC", BCC]]) }),
    );
  for (const [i, [code, ...requests]] of [
    [0, queue("r"), on("queue.purge", { queue: "" })],
    [403, queue("w"), on("queue.purge", { queue: "" })],
    [0, queue("w"), bind],
    [403, queue("rw"), bind],
    [0, copies(["a".repeat(255), ...Array(254).fill("a")])],
    [403, copies(["a", "b"])],
    [403, copies(["a".repeat(256)])],
    [406, copies(Array(256).fill("a"))],
  ].entries()) {
    t.is(await client.ask(...requests), code === 0 ? "" : `channel.close ${code}`, `${i}`);
    if (code !== 0) await client.ask([1, "channel.close-ok"], [1, "channel.open"]);
  }
  const login = node.server.logins.check({ user: "guest", password: "guest", isLocal: true });
  const move = (...names) => node.run(node.server.move(...names, { login })).catch(({ reason }) => reason);
  t.deepEqual(
    [await move("r", "w"), await move("w", "rw"), await move("rw", "r")],
    [0, "access-refused", "access-refused"],
  );
});
