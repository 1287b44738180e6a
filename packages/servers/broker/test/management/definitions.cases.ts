import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { createHost, TimeoutError } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { loadDefinitions, readDefinitions } from "../../src/run/definitions.ts";
import { parseFlags } from "../../src/run/flags.ts";
import { configuredUsers, usersOfFile, warnOfGuest } from "../../src/run/users.ts";
import { Client } from "../support/brokers.ts";
import { HeldNode } from "../support/held-node.ts";
import { startApi, startHeldApi } from "../support/management-api.ts";

const vhost = "/";

test.serial("imported queues and exchanges are durable unless they say otherwise [slow]", async (t) => {
  const { api, brokers } = await startApi(t);
  const definitions = {
    vhosts: [{ name: "shop", default_queue_type: "quorum", metadata: { default_queue_type: "undefined" } }],
    queues: [
      { name: "plain", vhost },
      { name: "null", vhost, durable: null },
      { name: "quorum", vhost, arguments: { "x-queue-type": "quorum" } },
      { name: "transient", vhost, durable: "false" },
      { name: "typed", vhost: "shop" },
    ],
    exchanges: [{ name: "events", vhost, type: "topic" }],
  };
  await api.expect(
    t,
    [204, "POST definitions", definitions],
    [204, "POST definitions/%2F", { queues: [{ name: "single" }] }],
    [201, "PUT queues/%2F/put", {}],
  );
  t.like(await api.get("queues/shop/typed"), { type: "quorum" });
  t.like(await api.get("exchanges/%2F/events"), { durable: true });
  {
    await using client = await Client.connect(brokers.nodes[0]!.address);
    await client.put("plain", "order");
  }
  await brokers.restart();
  t.deepEqual(Object.fromEntries(brokers.nodes[0]!.queues().map(({ name, messages }) => [name, messages])), {
    plain: 1,
    null: 0,
    quorum: 0,
    single: 0,
    typed: 0,
  });
});

test.serial("an import warns of what does not become what the file says", async (t) => {
  const { api, warnings } = await startHeldApi(t);
  await api.expect(t, [201, "PUT queues/%2F/old", {}], [201, "PUT exchanges/%2F/old", {}]);
  const queues = [
    { name: "old", vhost },
    { name: "twice", vhost, node: "rabbit@a", messages: 3 },
    { name: "twice", vhost, durable: false },
    { name: "typed", vhost, type: "quorum" },
    { name: "typo", vhost, autoDelete: true, "x-message-ttl": 5 },
    { name: "single", vhost, arguments: { "x-single-active-consumer": "true" } },
  ];
  await api.expect(t, [200, "POST definitions", { queues, exchanges: [{ name: "old", vhost }] }]);
  const expected = [
    /queue 'old' .* is not durable/,
    /exchange 'old' .* is not durable/,
    /queue 'twice' .* more than once/,
    /queue 'typed' .* classic, not quorum/,
    /'autoDelete' was ignored. Did you mean 'auto_delete'/,
    /Did you mean 'arguments.x-message-ttl'/,
    /true without quotes/,
  ];
  for (const pattern of expected) t.regex(warnings.join("\n"), pattern);
  t.is(warnings.length, expected.length);
});

test.serial("users of an old export keep their passwords and their role", async (t) => {
  const { api } = await startHeldApi(t);
  const hash = Buffer.concat([Buffer.from("salt"), createHash("md5").update("saltsecret").digest()]);
  const users = [{ name: "ada", password_hash: hash.toString("base64"), administrator: "true" }];
  await api.expect(t, [204, "POST definitions", { rabbit_version: "3.5.7", users }]);
  await api.as("ada:secret").expect(t, [200, "GET users"]);
});

test.serial("deeply nested values are refused, and stored ones can be listed and deleted", async (t) => {
  const { api, node } = await startHeldApi(t);
  const nested = (depth: number): string => `${"[".repeat(depth)}${"]".repeat(depth)}`;
  const policy = (depth: number): string => `{"pattern":"","definition":{"ha-params":${nested(depth)}}}`;
  await api.expect(
    t,
    [201, "PUT policies/%2F/p", policy(29)],
    [400, "PUT policies/%2F/p", policy(30)],
    [400, "PUT policies/%2F/p", policy(4_250)],
    [400, "PUT global-parameters/p", `{"value":${nested(4_250)}}`],
  );
  const { policies } = node.state.access;
  policies.put({ ...policies.all()[0]!, definition: JSON.parse(policy(4_250)).definition });
  await api.expect(t, [200, "GET policies"], [200, "GET definitions"], [204, "DELETE policies/%2F/p"]);
});

/** Returns a function that starts a host on one folder, and returns the names of the configured users. */
async function starter(t: ExecutionContext) {
  const parent = temporaryFolder(t);
  const directory = join(parent, "new/data");
  return async (definitions?: object, ...args: string[]): Promise<string[]> => {
    const users = await configuredUsers(parseFlags(["--data", directory, ...args]), definitions);
    await using _ = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
    return Object.keys(users);
  };
}

test.serial(
  "a new broker with users in its definitions never has guest, and an old one keeps it",
  async (t) => {
    const definitions = { users: [{ name: "admin" }] };
    const [fresh, old, bare] = [await starter(t), await starter(t), await starter(t)];
    t.deepEqual([await fresh(definitions), await fresh(definitions), await fresh()], [[], [], []]);
    t.deepEqual(await fresh(definitions, "--user", "guest:guest"), ["guest"]);
    t.deepEqual([await old(), await old(definitions)], [["guest"], ["guest"]]);
    t.deepEqual(await bare({ queues: [] }), ["guest"]);

    const { admin } = (await startHeldApi(t)).node.server;
    const warnings: string[] = [];
    warnOfGuest(admin, (text) => warnings.push(text));
    await admin.deleteUser("guest");
    warnOfGuest(admin, (text) => warnings.push(text));
    t.is(warnings.length, 1);
  },
);

test("a file of users is refused for a line that is hardly meant as it would be read", (t) => {
  t.deepEqual(usersOfFile("f", "# users\r\n\r\nada:a:b\rbob:x y\n"), { ada: "a:b", bob: "x y" });
  for (const line of [
    "ada",
    "ada:secret ",
    "ada: secret",
    " ada:secret",
    'ada:"secret"',
    "#ada:secret",
    "bob:secret",
  ]) {
    const { message } = t.throws(() => usersOfFile("f", `bob:x\n${line}\n`));
    t.regex(message, /^Line 2 of --user-file f /);
    t.notRegex(message, /secret/);
  }
  t.throws(() => usersOfFile("f", "# users\n"), { message: /has no users/ });
});

test.serial("definitions change nothing in a folder that another process holds", async (t) => {
  const directory = temporaryFolder(t);
  await using _ = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  const flags = parseFlags(["--data", directory, "--user", "ada:secret"]);
  await t.throwsAsync(configuredUsers(flags, { users: [{ name: "admin" }] }), { name: "FolderInUseError" });
  t.false(existsSync(join(directory, "broker")));
});

test.serial(
  "the import at the start waits for a majority and for the rules, but not for a valid file",
  async (t) => {
    const { error } = console;
    const notices: string[] = [];
    console.error = (text) => notices.push(text);
    t.teardown(() => Object.assign(console, { error }));
    const barrier = async () => notices.length > 0 || Promise.reject(new TimeoutError("no majority"));
    const node = await HeldNode.start({}, { acceptsRules: false, barrier });
    const loading = loadDefinitions(node.server, {
      vhosts: [{ name: "v" }],
      queues: [{ vhost: "v", name: "q" }],
    });
    await node.settle();
    await node.wait(10_000);
    t.is(node.queue(), undefined);
    node.acceptsRules = true;
    await node.wait(250);
    t.deepEqual([await loading, notices.length, node.queue().vhost], [[], 1, "v"]);
    await t.throwsAsync(node.run(loadDefinitions(node.server, { queues: [{ vhost: "none", name: "q" }] })));
    const { message } = await t.throwsAsync(readDefinitions(import.meta.filename));
    t.regex(message, /is not JSON/);
    t.notRegex(message, /import /, "the text may hold passwords");
  },
);
