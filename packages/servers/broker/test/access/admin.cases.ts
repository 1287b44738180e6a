import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, credentials } from "amqplib";
import test from "ava";
import { Brokers, Client } from "../support/brokers.ts";
import * as rabbit from "../support/permission-table.ts";

const all = { configure: ".*", write: ".*", read: ".*" };

async function addUser(admin, name, vhost = "/", rights = all) {
  await admin.putUser({ name, password: "secret" });
  await admin.putPermission({ user: name, vhost, ...rights });
}

async function canLogIn({ address }, login, vhost = "") {
  const connection = await connect(`amqp://${login}@${address}/${vhost}`).catch(() => undefined);
  await connection?.close();
  return connection !== undefined;
}

const closing = async ({ connection }) =>
  (await new Promise((resolve) => connection.on("close", resolve))).message;

test.serial(
  "permissions allow and refuse the same requests as in RabbitMQ, in the same words [slow]",
  async (t) => {
    await using brokers = await Brokers.start(1);
    const [{ admin, address }] = brokers.nodes;
    await Promise.all([
      ...Object.entries(rabbit.users).map(([name, tags]) =>
        admin.putUser({ name, tags, passwordHash: rabbit.passwordHash }),
      ),
      ...rabbit.permissions.map((permission) => admin.putPermission(permission)),
      ...rabbit.topicPermissions.map((permission) => admin.putTopicPermission(permission)),
    ]);
    await rabbit.declareExisting(address);
    for (const row of rabbit.table) t.is(await rabbit.answerTo(address, row), row[1], String(row.slice(2)));
    // RabbitMQ accepts these hashes for the passwords `pä` and `p`.
    for (const [hashingAlgorithm, password, passwordHash] of [
      [
        "sha512",
        "pä",
        "c2FsdMxF/SsgvRtisEQJMNDorwWc+LJvOb9rGLoj8iKJ/CbC9rUR0p0mH31QxKkvKVFdfeM9e2B7rcheT7G/AZQSeCU=",
      ],
      ["md5", "p", "c2FsdBnxnpwxhT38j58ZNQngE7Y="],
    ]) {
      await admin.putUser({ name: "app", hashingAlgorithm, passwordHash });
      await (await connect(`amqp://${address}`, { credentials: credentials.plain("app", password) })).close();
    }
    t.false(await canLogIn({ address }, "stranger:test12"));
    t.false(await canLogIn({ address }, "app:test12"));
  },
);

test.serial("a change on one node applies to logins and open connections of the others [slow]", async (t) => {
  await using brokers = await Brokers.start(3);
  const [a, b, c] = brokers.nodes;
  await a.admin.putVhost({ name: "team" });
  await Promise.all(["ada", "bob"].map((name) => addUser(a.admin, name, "team")));
  const [ada, bob, guest] = await Promise.all(
    ["ada:secret@", "bob:secret@", ""].map((login) => Client.connect(`${b.address}/team`, login)),
  );
  await ada.channel.assertQueue("q");
  await ada.put("q", "x");

  await c.admin.putPermission({ user: "ada", vhost: "team", ...all, read: "" });
  await t.throwsAsync(ada.take("q"), { message: /read access to queue 'q'/ });
  await c.admin.putUser({ name: "ada", password: "new" });
  t.deepEqual([await canLogIn(a, "ada:secret", "team"), await canLogIn(a, "ada:new", "team")], [false, true]);

  const reasons = [ada, bob, guest].map(closing);
  await c.admin.deleteUser("ada");
  t.regex(await reasons[0], /320.*user 'ada' is deleted/);
  const listed = c.admin.connections().find(({ user }) => user === "bob");
  t.like(listed, { node: "b", vhost: "team", protocol: "AMQP 0-9-1", properties: { product: "amqplib" } });
  await c.admin.closeConnection(listed.id, { reason: "maintenance" });
  t.regex(await reasons[1], /320.*maintenance/);
  await c.admin.deleteVhost("team");
  t.regex(await reasons[2], /320.*vhost 'team'/);

  await c.admin.putVhost({ name: "team" });
  t.deepEqual([c.queues(), c.admin.permissions().filter(({ user }) => user !== "guest")], [[], []]);
});

test.serial("the options apply to a user or a vhost until it is changed, also after a restart", async (t) => {
  const users = { guest: "guest", kept: "1", limited: "1", renewed: "1" };
  await using brokers = await Brokers.start(1, { users, vhosts: ["/", "old"] });
  const [{ admin }] = brokers.nodes;
  t.like(admin.users()[1], { name: "kept", tags: ["administrator"], isConfigured: true });
  await admin.deleteUser("guest");
  await admin.deleteVhost("old");
  await admin.putVhost({ name: "new" });
  await admin.deletePermission({ user: "limited", vhost: "new" });
  await admin.putUser({ name: "renewed", password: "3" });
  await admin.putUser({ name: "copy", passwordHash: admin.users()[0].passwordHash });
  await admin.putPermission({ user: "copy", vhost: "/", ...all });
  Object.assign(users, { kept: "2", limited: "2", renewed: "2" });
  await brokers.restart();
  const [node] = brokers.nodes;
  for (const [login, vhost, isAllowed] of [
    ["guest:guest", "", false],
    ["kept:1", "", false],
    ["kept:2", "new", true],
    ["kept:2", "old", false],
    ["limited:2", "", true],
    ["limited:2", "new", false],
    ["renewed:2", "", false],
    ["renewed:3", "new", true],
    ["copy:1", "", true],
  ])
    t.is(await canLogIn(node, login, vhost), isAllowed, `${login} in ${vhost}`);
});

test.serial("invalid changes are refused with a reason, and change nothing", async (t) => {
  await using brokers = await Brokers.start(1);
  const [{ admin }] = brokers.nodes;
  const policy = { vhost: "/", name: "p", pattern: "", definition: { "max-length": 1 } };
  const lists = () => [
    admin.users(),
    admin.vhosts(),
    admin.permissions(),
    admin.policies(),
    admin.parameters(),
  ];
  const before = lists();
  for (const [reason, call, argument] of [
    ["invalid", "putUser", { name: "" }],
    ["invalid", "putUser", { name: "é".repeat(128) }],
    ["invalid", "putUser", { name: "a", passwordHash: "c2hvcnQ=" }],
    ["invalid", "putUser", { name: "a", tags: "administrator" }],
    ["invalid", "putVhost", { name: "v", defaultQueueType: "fast" }],
    ["invalid", "putPermission", { user: "guest", vhost: "/", ...all, read: "*" }],
    ["invalid", "putPolicy", { ...policy, definition: { "max-lenght": 1 } }],
    ["invalid", "putPolicy", { ...policy, definition: { "message-ttl": "1" } }],
    ["invalid", "putPolicy", { ...policy, isOperator: true, definition: { "dead-letter-exchange": "x" } }],
    ["invalid", "putPolicy", { ...policy, pattern: "a{512}" }],
    ["invalid", "putParameter", { vhost: "", component: "", name: "n", value: 1n }],
    ["not-found", "putPolicy", { ...policy, vhost: "missing" }],
    ["not-found", "putPermission", { user: "missing", vhost: "/", ...all }],
    ["not-found", "deleteUser", "constructor"],
    ["not-found", "deleteVhost", "missing"],
    ["not-found", "deletePolicy", policy],
    ["not-found", "closeConnection", "a:1:1"],
  ])
    t.like(await t.throwsAsync(admin[call](argument)), { code: "BROKER_REFUSED", reason }, call);
  await t.throwsAsync(admin.putVhost({ name: "v" }, { signal: AbortSignal.abort(new Error("no")) }), {
    message: "no",
  });
  await admin.catchUp();
  t.deepEqual(lists(), before);
  await brokers.stop(0);
  await t.throwsAsync(admin.putVhost({ name: "v" }), { name: "StoppedError" });
});

test.serial("a client learns the cluster's name, may be anonymous, and may update its secret", async (t) => {
  await using brokers = await Brokers.start(1);
  const [{ admin, address }] = brokers.nodes;
  await admin.putParameter({ vhost: "", component: "", name: "cluster_name", value: "east" });
  const anonymous = { credentials: { mechanism: "ANONYMOUS", response: () => Buffer.alloc(0) } };
  const connection = await connect(`amqp://${address}`, anonymous);
  connection.on("error", () => {});
  t.like(connection.connection.serverProperties, {
    product: "RabbitMQ",
    version: "4.2.0",
    cluster_name: "east",
  });
  await connection.updateSecret(Buffer.from("token"), "renewed");
  await Promise.all([once(connection, "close"), admin.deleteUser("guest")]);
  await t.throwsAsync(connect(`amqp://${address}`, anonymous), { message: /403/ });
});

test.serial("a certificate's distinguished name is preferred to its common name", async (t) => {
  const read = (name) => readFileSync(new URL(`../certificates/${name}.pem`, import.meta.url));
  const [ca, cert, key] = ["ca", "localhost", "localhost-key"].map(read);
  await using brokers = await Brokers.start(1, {
    users: { ada: "secret" },
    tls: { cert, key, clientCa: ca },
  });
  const [{ admin, address }] = brokers.nodes;
  await admin.putUser({ name: "CN=ada" });
  await admin.putPermission({ user: "CN=ada", vhost: "/", ...all });
  const own = { ca, cert: read("ada"), key: read("ada-key") };
  const connection = await connect(`amqps://${address}`, { ...own, credentials: credentials.external() });
  t.like(admin.connections(), [{ user: "CN=ada" }]);
  await connection.close();
  const withoutPassword = { ...own, credentials: credentials.plain("CN=ada", "") };
  await t.throwsAsync(connect(`amqps://${address}`, withoutPassword), { message: /403/ });
});
