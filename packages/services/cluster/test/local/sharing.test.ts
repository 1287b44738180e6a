// Several handles on one folder. They are in one process here, but use the same socket as the processes of sharing.trial.ts.
import { EventEmitter, once } from "node:events";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { lockFolder } from "@coterie/host";
import { leastLoaded } from "@coterie/tasks";
import test from "ava";
import { ClusterMemberError, checkBackup, defineTask, defineWorkflow, openCluster } from "../../src/index.ts";

/** Returns a function that opens a handle on a new folder. The test closes all handles. */
function folder(t, name = "data") {
  const directory = join(mkdtempSync(join(tmpdir(), "sharing-")), name);
  const open = async (options = {}) => {
    const cluster = await openCluster({ directory, log: () => {}, ...options });
    t.teardown(() => cluster.close());
    return cluster;
  };
  return Object.assign(open, { directory });
}

/** Resolves with the URL of a server that passes remote clients to the handle. */
async function serve(t, cluster) {
  const server = createServer()
    .on("upgrade", (...args) => cluster.upgrade(...args))
    .listen(0, "127.0.0.1");
  t.teardown(() => server.close());
  await once(server, "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

const isNode = (cluster) => cluster.host.id === cluster.status().id;

test.serial(
  "handles share the node of a folder with a long path, and one takes over with its lock [slow]",
  async (t) => {
    const open = folder(t, "long".repeat(50));
    const all = await Promise.all([open(), open(), open()]);
    const [[owner, ...moreOwners], [second, third]] = [all.filter(isNode), all.filter((one) => !isNode(one))];
    t.deepEqual(moreOwners, []);
    await (await second.store()).put("greeting", "hello");
    await (await second.coordination()).withLock("report", async ({ signal }) => {
      await owner.close();
      t.is((await (await third.store()).get("greeting")).value, "hello");
      await t.throwsAsync(
        (await third.coordination()).withLock("report", () => {}, { timeoutMs: 200 }),
        {
          name: "LockTimeoutError",
        },
      );
      t.false(signal.aborted);
    });
    await second.close();
    await third.ready();
    await third.close();
    t.false(third.host.failed.aborted);
    t.true(isNode(await open({ exclusive: true })));
  },
);

test.serial("a process of 1.x keeps its folder unchanged, and gets no client [slow]", async (t) => {
  const open = folder(t);
  const owner = await open();
  const host = join(open.directory, "host");
  for (const name of readdirSync(host)) if (name.startsWith("format-")) rmSync(join(host, name));
  const { protocolVersion: _, ...notice } = JSON.parse(readFileSync(join(host, "local"), "utf8"));
  writeFileSync(join(host, "local"), JSON.stringify(notice));
  const before = readdirSync(host);
  const secret = '"6f1c0d9e8b7a65432f1e0d9c8b7a6543"';
  const refusal = { code: "HOST_FOLDER_IN_USE", message: /From 1\.x/ };
  await Promise.all([
    t.throwsAsync(open(), refusal),
    t.throwsAsync(
      open({ exclusive: true, secret, previousSecret: secret, listen: "tcp://127.0.0.1:*" }),
      refusal,
    ),
  ]);
  t.deepEqual(readdirSync(host), before);
  const waiting = open();
  await owner.close();
  t.true(isNode(await waiting));
});

test.serial(
  "each handle serves its own calls and remote clients under three owners in a row [slow]",
  async (t) => {
    const open = folder(t);
    const handles = new Map();
    for (const zone of "abcd") {
      const cluster = await open({ zone });
      handles.set(zone, { cluster, url: await serve(t, cluster) });
    }
    const { token } = await handles.get("a").cluster.tokens.create({ scopes: ["all"] });
    // Any handle may take over. The owner's notice has its zone.
    const ownerZone = () =>
      JSON.parse(readFileSync(join(open.directory, "host/local"), "utf8")).settings.options.zone;
    while (handles.size > 1) {
      for (const [zone, { cluster, url }] of handles) {
        const value = `${zone} of ${handles.size}`;
        await (await cluster.store()).put("key", value);
        await using remote = await openCluster({ url, token, signal: AbortSignal.timeout(20_000) });
        t.is((await (await remote.store()).get("key")).value, value);
        t.deepEqual((await checkBackup(cluster.backup())).services, ["store"]);
      }
      const zone = ownerZone();
      await handles.get(zone).cluster.close();
      handles.delete(zone);
    }
  },
);

test.serial("an owner serves the others while its own job ends [slow]", async (t) => {
  const open = folder(t);
  const owner = await open();
  const [started, mayEnd] = [Promise.withResolvers(), Promise.withResolvers()];
  await (await owner.tasks()).work("long", () => started.resolve() ?? mayEnd.promise);
  await (await owner.tasks()).add("long", null);
  await started.promise;
  let isClosed = false;
  const closing = owner.close({ timeoutMs: 120_000 }).then(() => (isClosed = true));
  await t.throwsAsync(owner.ready(), { name: "StoppedError" });
  const other = await open();
  await other.ready();
  await (await other.store()).put("key", "value");
  t.false(isClosed);
  mayEnd.resolve();
  await closing;
  t.is((await (await other.store()).get("key")).value, "value");
});

test.serial(
  "the settings of another node are refused, and a takeover keeps those that it lacks",
  async (t) => {
    const open = folder(t);
    const listen = "tcp://127.0.0.2:*";
    const owner = await open({
      id: "a",
      ...(process.platform === "linux" && { listen }),
      store: { folder: join(open.directory, "store") },
    });
    const { address } = owner.host.transport;
    const others = {
      id: "b",
      cluster: "shop",
      listen: address,
      seeds: [address],
      secret: "correct horse battery staple",
    };
    for (const [name, value] of Object.entries(others))
      await t.throwsAsync(open({ [name]: value }), {
        code: "HOST_FOLDER_IN_USE",
        message: new RegExp(`node a .* ${name}`),
      });
    await t.throwsAsync(open({ exclusive: true }), { code: "HOST_FOLDER_IN_USE" });
    await (await owner.store()).put("key", "on disk");
    const script = await open();
    await owner.close();
    t.is((await (await script.store()).get("key")).value, "on disk");
    await script.ready();
    t.is(script.status().members[0].address.replace(/\d+$/, ""), address.replace(/\d+$/, ""));
  },
);

test.serial("only a reader of the folder is served, and a copy of the folder is another node", async (t) => {
  const open = folder(t);
  await open();
  const notice = join(open.directory, "host/local");
  if (process.platform !== "win32") t.is(statSync(notice).mode & 0o004, 0);
  const stranger = connect(JSON.parse(readFileSync(notice, "utf8")).endpoint.address);
  stranger.resume().write("0".repeat(32));
  await once(stranger, "close");
  t.is(stranger.bytesRead, 0);
  const copy = folder(t);
  cpSync(open.directory, copy.directory, { recursive: true });
  t.true(isNode(await copy()));
});

test.serial("a start waits for a process that has the folder without sharing it", async (t) => {
  const open = folder(t);
  mkdirSync(open.directory);
  const lock = await lockFolder(open.directory);
  await t.throwsAsync(open({ signal: AbortSignal.timeout(100) }), { name: "TimeoutError", any: true });
  const opening = open();
  await sleep(100);
  await lock[Symbol.asyncDispose]();
  t.true(isNode(await opening));
});

test.serial("a node that has failed gives way to its client", async (t) => {
  const open = folder(t);
  const [owner, other] = [await open(), await open()];
  owner.host.fail(new Error("a planned failure"));
  await t.notThrowsAsync(async () => (await other.store()).put("key", "value"));
});

test.serial("the members for operators work on a client", async (t) => {
  const open = folder(t);
  const [owner, client] = [await open({ id: "a", listen: "tcp://127.0.0.1:*" }), await open()];
  await (await client.store()).put("key", "value");
  t.like(client.status(), { id: "a", services: ["store"], groups: { store: { voters: ["a"] } } });
  t.deepEqual([...(await client.reports()).keys()], ["a"]);
  t.regex(client.prometheus(), /^coterie_raft_term\{group="store"\} \d.*^coterie_client_connected 1/ms);
  // Both clients number their backups from 1.
  const backups = [client, client, await open()].map((one) => checkBackup(one.backup()));
  for (const { services } of await Promise.all(backups)) t.deepEqual(services, ["store"]);
  for (let i = 0; i < 3; i++) for await (const _ of client.backup()) break;
  await t.throwsAsync(client.remove("unknown"), { instanceOf: ClusterMemberError });
  const decided = new Promise((resolve) => client.on("decision", resolve));
  await folder(t)({ id: "b", seeds: [owner.host.transport.address] });
  t.like(await decided, { change: { node: "b" } });
  const removed = new Promise((resolve) => client.on("removed", resolve));
  await client.leave();
  await removed;
  await t.throwsAsync(client.ready(), { name: "StoppedError" });
});

test.serial("a client runs tasks without assign, and says how to get what only a node has", async (t) => {
  const open = folder(t);
  const options = { tasks: { assign: leastLoaded } };
  const [owner, other] = [await open(options), await open(options)];
  const warned = once(process, "warning");
  await (await other.tasks()).work("echo", ({ input }) => input);
  t.regex((await warned)[0].message, /tasks.assign applies only to the workers of a node/);
  t.is(await (await owner.tasks()).run("echo", "hello"), "hello");
  t.throws(() => other.host.disk, { code: "CLUSTER_OPTION", message: /its own folder \(COTERIE_DATA\)/ });
});

test.serial("a later handle replaces workers and schedules, until it closes [slow]", async (t) => {
  const open = folder(t);
  const load = async (version) => {
    const cluster = await open();
    const tasks = await cluster.tasks();
    const worker = await tasks.work("version", () => version);
    tasks.every("report", `${version} 0 1 1 *`, null);
    return { cluster, tasks, worker };
  };
  const first = await load(1);
  await first.tasks.work("only first", () => "first");
  const answers = async () =>
    new Set(await Promise.all([1, 2, 3, 4].map(() => first.tasks.run("version", null))));
  const [second, third] = [await load(2), await load(3)];
  t.deepEqual(await answers(), new Set([3]));
  t.deepEqual(
    [first, second, third].map(({ tasks }) => tasks.schedules().length),
    [0, 0, 1],
  );
  t.is(await third.tasks.run("only first", null), "first");
  await second.cluster.close();
  await second.worker.closed;
  t.deepEqual(await answers(), new Set([3]));
  await third.cluster.close();
  t.deepEqual(await answers(), new Set([1]));
  t.is(first.tasks.schedules().length, 1);
  await first.worker.close();
  await first.worker.closed;
});

test.serial("a later handle replaces the workers, hooks and schedules of definitions", async (t) => {
  const open = folder(t);
  const hooks = new EventEmitter();
  const load = async (version) => {
    const cluster = await open();
    const tasks = await cluster.tasks();
    const onFailure = () => hooks.emit("failed", version);
    const [one, other] = [defineTask("one", { attemptsMax: 1, onFailure }), defineTask("other")];
    await tasks.work(one, ({ input }) => input.length * version, { onError() {} });
    if (version === 1) await tasks.work(other, () => "kept");
    tasks.every(version === 1 ? other : one, "0 0 1 1 *", "");
    tasks.every(defineTask("report"), `${version} 0 1 1 *`, "");
    return { cluster, tasks };
  };
  const [first, second] = [await load(1), await load(2)];
  const versions = async () => {
    const failed = once(hooks, "failed");
    await first.tasks.add("one", null);
    return [await first.tasks.run("one", "a"), ...(await failed)];
  };
  t.deepEqual(
    [await versions(), await versions()],
    [
      [2, 2],
      [2, 2],
    ],
  );
  t.is(await first.tasks.run("other", null), "kept");
  t.deepEqual(
    first.tasks.schedules().map(({ name }) => name),
    ["other"],
  );
  await second.cluster.close();
  t.deepEqual(await versions(), [1, 1]);
});

test.serial("a later handle replaces the consumers of queues, until it closes", async (t) => {
  const open = folder(t);
  const seen = new EventEmitter();
  const load = async (version) => {
    const cluster = await open();
    const queues = await cluster.queues();
    await queues.open("loop");
    const consumer = (await queues.open("notify")).notify(({ body }) => seen.emit(body, version));
    const loop = (async () => {
      for await (const { body } of queues.existing("loop")) seen.emit(body, version);
    })().catch(({ name }) => name);
    return { cluster, queues, consumer, loop };
  };
  const first = await load(1);
  const versions = async () => {
    const all = new Set();
    for (const name of ["notify", "loop", "notify", "loop", "notify", "loop"]) {
      const [[version]] = await Promise.all([once(seen, name), first.queues.existing(name).put(name)]);
      all.add(version);
    }
    return [...all];
  };
  const [second, third] = [await load(2), await load(3)];
  t.deepEqual(await versions(), [3]);
  await second.cluster.close();
  t.deepEqual([await second.consumer.closed, await second.loop], [undefined, "StoppedError"]);
  await third.cluster.close();
  t.deepEqual(await versions(), [1]);
  await first.consumer.close();
  await first.consumer.closed;
});

test.serial("a later handle replaces the work of a leader, until it closes", async (t) => {
  const open = folder(t);
  const events = new EventEmitter();
  const load = async (version) => {
    const [cluster, stop] = [await open(), new AbortController()];
    const work = async ({ signal }) => {
      events.emit("leads", version);
      await (version === 1 ? once(signal, "abort") : sleep(600_000, undefined, { signal }));
      return "done";
    };
    const leads = once(events, "leads");
    const ended = (await cluster.coordination())
      .lead("cleanup", work, { signal: stop.signal })
      .catch(({ name }) => name);
    t.deepEqual(await leads, [version]);
    return { cluster, stop, ended };
  };
  const [first, second, third] = [await load(1), await load(2), await load(3)];
  t.is(await Promise.race([first.ended, second.ended, "waiting"]), "waiting");
  second.stop.abort();
  t.is(await second.ended, "AbortError");
  const leads = once(events, "leads");
  await second.cluster.close();
  await third.cluster.close();
  t.deepEqual(await leads, [1]);
  first.stop.abort();
  t.is(await first.ended, "done");
});

test.serial("a thread runs the node, serves other handles, and passes on its log and errors", async (t) => {
  const open = folder(t);
  await t.throwsAsync(open({ thread: true, documents: { authorize() {} } }), {
    code: "CLUSTER_OPTION",
    message: /documents\.authorize is a function/,
  });
  await t.throwsAsync(open({ thread: join(open.directory, "missing.js") }), { message: /missing\.js/ });
  const lines = [];
  const threaded = await open({ id: "a", thread: true, log: (line) => lines.push(line) });
  t.regex(lines[0], /^a starts with a new data folder/);
  await (await threaded.store()).put("key", "value");
  const other = await open();
  t.false(isNode(threaded) || isNode(other));
  await t.throwsAsync(threaded.documents(), { message: /Remove the option thread/ });
  await threaded.close();
  t.is((await (await other.store()).get("key")).value, "value");
});

test.serial(
  "a client of a folder passes remote clients on to the node, which checks their tokens",
  async (t) => {
    const open = folder(t);
    const [owner, other] = [await open(), await open()];
    const url = await serve(t, other);
    await t.throwsAsync(openCluster({ url }), { code: "COTERIE_ACCESS_DENIED" });
    const admin = await other.tokens.create({ scopes: ["all"] });
    const warned = once(process, "warning");
    await using remote = await openCluster({ url, token: admin.token, voters: 5 });
    t.regex((await warned)[0].message, /does not use these settings of a node: voters/);
    await (await remote.store()).put("key", "value");
    t.regex(remote.prometheus(), /^coterie_client_connected 1$/m);
    t.throws(() => remote.membership, { message: /COTERIE_URL.*status\(\)\.members/ });
    await remote.leave();
    const { token } = await other.tokens.create({ scopes: ["store:read"] });
    await t.throwsAsync(openCluster({ url, token: `${token}x` }), { code: "COTERIE_ACCESS_DENIED" });
    await using reader = await openCluster({ url, token });
    await reader.ready();
    t.throws(() => reader.status(), { code: "COTERIE_ACCESS_DENIED" });
    for (const call of [
      reader.reports(),
      reader.remove("a"),
      reader.transferLeadership(),
      Array.fromAsync(reader.backup()),
    ].map((one) => one.catch(({ code }) => code)))
      t.is(await call, "COTERIE_ACCESS_DENIED");
    await owner.close();
    t.is((await (await reader.store()).get("key")).value, "value");
  },
);

test.serial("a later handle replaces the definitions of objects, until it closes", async (t) => {
  const open = folder(t);
  const typeOf = (version) => ({ initial: 0, methods: { add: (object) => `${version}: ${++object.state}` } });
  const first = await (await open()).objects({ counter: typeOf("old"), other: typeOf("only old") });
  t.is(await first.get("counter", "a").add(), "old: 1");
  const reloaded = await open();
  const second = await reloaded.objects({ counter: typeOf("new") });
  t.is(await second.get("counter", "a").add(), "new: 2");
  t.is(await first.get("counter", "a").add(), "new: 3");
  t.is(await first.get("other", "a").add(), "only old: 1");
  await reloaded.close();
  t.is(await first.get("counter", "a").add(), "old: 4");
});

for (const [mode, secondFile, isReplaced] of [
  ["production", "a.mjs?again", false],
  ["", "b.mjs", false],
  ["", "a.mjs", false],
  ["", "a.mjs?edited", true],
  ["development", "b.mjs", true],
])
  test.serial(
    `with NODE_ENV="${mode}", ${secondFile} ${isReplaced ? "replaces" : "keeps"} the schedule of a.mjs`,
    async (t) => {
      const [{ directory }, before] = [folder(t), process.env.NODE_ENV];
      t.teardown(() => Object.assign(process.env, { NODE_ENV: before }));
      process.env.NODE_ENV = mode;
      const scheduleIn = async (file, input) => {
        const url = new URL(file, pathToFileURL(directory));
        writeFileSync(url, `export default (open, options) => open(options);`);
        const cluster = await (await import(url)).default(openCluster, { directory, log() {} });
        t.teardown(() => cluster.close());
        const tasks = await cluster.tasks();
        await tasks.every("report", "0 8 1 1 *", input).stored;
        return tasks;
      };
      const first = await scheduleIn("a.mjs", "europe");
      await scheduleIn(secondFile, "asia");
      t.is(first.schedules().length, isReplaced ? 0 : 1);
    },
  );

test.serial("a handle demands a token over HTTP while a script runs the node", async (t) => {
  const open = folder(t);
  const script = await open();
  await (await script.store()).put("key", "value");
  const routesWith = async (tokens) => {
    const server = createServer((await open({ gateway: { tokens } })).handle).listen(0, "127.0.0.1");
    t.teardown(() => server.close());
    await once(server, "listening");
    return async (path, headers = {}) => {
      const response = await fetch(`http://127.0.0.1:${server.address().port}/coterie/v1${path}`, {
        headers,
      });
      await response.arrayBuffer();
      return response.status;
    };
  };
  const [guarded, unguarded] = [await routesWith(crypto.randomUUID()), await routesWith([""])];
  t.is(await unguarded("/kv/key"), 401);
  t.is(await guarded("/openapi.json"), 200);
  t.is(await guarded("/kv/key"), 401);
  const { token } = await script.tokens.create({ scopes: ["all"] });
  t.is(await guarded("/kv/key", { authorization: `Bearer ${token}` }), 200);
});

test.serial("a handle accepts no login without a token while a script runs the node", async (t) => {
  const open = folder(t);
  const script = await open();
  const [guarded, unguarded] = [await open({ gateway: { tokens: crypto.randomUUID() } }), await open()];
  for (const { tokens } of [script, guarded, unguarded])
    await t.throwsAsync(tokens.check(undefined), { name: "AccessDeniedError" });
  const { token, name } = await script.tokens.create({ scopes: ["all"] });
  t.is((await guarded.tokens.check(token)).name, name);
});

test.serial("a running job still gets the open services of a client that closes", async (t) => {
  const open = folder(t);
  const [node, client] = [await open(), await open()];
  const { tasks } = await client.services(["tasks", "store"]);
  const types = { order: defineWorkflow({ run: async () => {} }) };
  await client.objects(types);
  const [began, goOn] = [Promise.withResolvers(), Promise.withResolvers()];
  await tasks.work("charge", async () => {
    began.resolve();
    await goOn.promise;
    await (await client.store()).put("paid", "yes");
    await (await client.tasks()).add("mail", 1);
    await client.objects(types);
  });
  const id = await tasks.add("charge", 1);
  await began.promise;
  const closing = client.close({ timeoutMs: 60_000 });
  await t.throwsAsync(client.ready(), { name: "StoppedError" });
  await t.throwsAsync(client.coordination(), { name: "StoppedError" });
  goOn.resolve();
  await closing;
  t.is((await (await node.tasks()).get("charge", id)).status, "completed");
  await t.throwsAsync(client.store(), { name: "StoppedError" });
});
