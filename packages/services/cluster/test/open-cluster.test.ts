import { mkdtempSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { InsecureAddressError, jsonCodec } from "@coterie/transport";
import test from "ava";
import { openCluster, recoverCluster } from "../src/index.ts";
import { settingsOf } from "../src/settings/settings.ts";
import "./backup/buckets/folder-bucket.cases.ts";
import "./recovery/copied-survivor.cases.ts";
import "./recovery/damaged-folder.cases.ts";
import "./recovery/empty-nodes.cases.ts";
import "./gateway/features.cases.ts";
import "./recovery/history-id.cases.ts";
import "./http/closing.cases.ts";
import "./http/http.cases.ts";
import "./services/long-reads.cases.ts";
import "./metrics/metrics.cases.ts";
import "./metrics/metrics-history.cases.ts";
import "./recovery/recovery.cases.ts";
import "./recovery/restored-work.cases.ts";
import "./client/roles.cases.ts";
import "./client/client-turns.cases.ts";
import "./gateway/starting-node.cases.ts";
import "./http/upgrade-offers.cases.ts";

const counter = { initial: 0, methods: { add: (object) => ++object.state } };

test("without settings it is one process, whose data and id survive a restart [slow]", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "cluster-"));
  {
    await using cluster = await openCluster({ id: "first", directory });
    const names = ["store", "queues", "tasks", "coordination"];
    const { store, queues, tasks, coordination } = await cluster.services(names);
    await t.throwsAsync(cluster.services(["close"]), { code: "CLUSTER_OPTION" });
    await store.put("greeting", "hello");
    await (await queues.open("mails")).put("x");
    await tasks.work("double", ({ input }) => input * 2);
    t.is(await tasks.run("double", 21), 42);
    t.is(await coordination.withLock("x", () => "held"), "held");
    const objects = await cluster.objects({ counter });
    t.is(await objects.get("counter", "a").add(), 1);
    t.is(await cluster.objects({ counter }), objects);
    await t.throwsAsync(cluster.objects({ other: counter }), { code: "CLUSTER_OPTION" });
    await objects[Symbol.asyncDispose]();
    t.is(await (await cluster.objects({ counter })).get("counter", "a").add(), 2);
    await cluster.ready();
  }
  await using cluster = await openCluster({ directory });
  t.is(cluster.host.id, "first");
  t.is(await (await cluster.objects({ counter })).get("counter", "a").add(), 3);
  t.is((await (await cluster.store()).get("greeting")).value, "hello");
  t.is((await (await (await cluster.queues()).open("mails")).get()).body, "x");
});

test("nodes with the same secret find each other and form one cluster, others are not admitted [slow]", async (t) => {
  const secret = "correct horse battery staple";
  const options = { inMemory: true, secret, listen: "tcp://127.0.0.1:*", log: () => {} };
  await using first = await openCluster({ ...options, id: "a" });
  const seeds = [first.host.transport.address];
  await using second = await openCluster({ ...options, id: "b", seeds });
  await (await second.store()).put("greeting", "hello");
  t.is((await (await first.store()).get("greeting")).value, "hello");
  const refuse = async (id, wrong) => {
    const stop = new AbortController();
    const lines = [];
    // The node continues to try for a while, and must not repeat the line.
    const log = (line) => lines.push(line) === 1 && setTimeout(() => stop.abort(), 1_000);
    const stranger = openCluster({ ...options, id, seeds, secret: wrong, log, signal: stop.signal });
    await t.throwsAsync(stranger, { name: "AbortError", any: true });
    t.is(lines.length, 1);
    t.true(lines[0].startsWith(`${seeds[0]} refuses ${id}: `));
    t.regex(lines[0], /same secret/);
  };
  await Promise.all([refuse("c", `${secret}!`), refuse("d", undefined)]);
  t.deepEqual(
    first
      .status()
      .members.map(({ id }) => id)
      .sort(),
    ["a", "b"],
  );
});

test("a node that finds another node at a peer's address logs that address [slow]", async (t) => {
  const { promise: logged, resolve: log } = Promise.withResolvers();
  await using first = await openCluster({ id: "a", listen: "tcp://127.0.0.1:*", inMemory: true, log });
  await using second = await openCluster({
    id: "b",
    listen: "tcp://127.0.0.1:*",
    inMemory: true,
    log: () => {},
  });
  const { address } = second.host.transport;
  first.host.transport.connect("c", address);
  first.host.transport.open("test", jsonCodec()).send("c", "hello");
  t.is(await logged, `c refuses a: this is "b", not "c" (address of c: ${address})`);
});

test("an invalid option is refused, and the folder can be used afterwards", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "cluster-"));
  const refused = { code: "CLUSTER_OPTION", message: /voters must be 1, 3, 5 or 7/ };
  for (const voters of [0, 2]) await t.throwsAsync(openCluster({ id: "a", directory, voters }), refused);
  await using cluster = await openCluster({ id: "a", directory });
  t.is(cluster.host.id, "a");
});

test("errors recommend only options that openCluster has", async (t) => {
  await t.throwsAsync(
    openCluster({ inMemory: true, listen: "tcp://0.0.0.0:*", advertise: "tcp://127.0.0.1:7201" }),
    {
      instanceOf: InsecureAddressError,
      code: "ERR_INSECURE_ADDRESS",
      message: /machines: set the option secret or COTERIE_SECRET/,
    },
  );
  await using cluster = await openCluster({ inMemory: true });
  await t.throwsAsync((await cluster.store()).put("large", "x".repeat(2 ** 20)), {
    code: "RAFT_COMMAND_TOO_LARGE",
    message: /store the data elsewhere/,
  });
});

test("containers are configured by environment variables", (t) => {
  const env = {
    COTERIE_ID: "app-0",
    COTERIE_SECRET: "0123456789abcdef",
    COTERIE_SEEDS: "dns://app:7201, tcp://10.0.0.1:7201",
    COTERIE_FOUNDERS: "app-0,app-1,app-2",
  };
  t.like(settingsOf({}, env), {
    id: "app-0",
    listen: "tcp://0.0.0.0:7201",
    seeds: ["dns://app:7201", "tcp://10.0.0.1:7201"],
    founders: ["app-0", "app-1", "app-2"],
  });
  t.like(settingsOf({ id: "b" }, env), { id: "b" });
  t.like(settingsOf({}, {}), { listen: "tcp://127.0.0.1:*", directory: "data/coterie", seeds: [] });
  for (const wrong of [
    { COTERIE_SEEDS: "app:7201" },
    { COTERIE_LISTEN: "127.0.0.1" },
    { COTERIE_FOUNDERS: "a,a" },
    { COTERIE_FOUNDERS: "a/b" },
  ])
    t.throws(() => settingsOf({}, wrong), { code: "CLUSTER_OPTION" });
});

test("a backup in a file begins a new cluster, also with the store on disk [slow]", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "cluster-"));
  const at = (name) => ({
    directory: join(folder, name),
    store: { folder: join(folder, name, "store") },
    log: () => {},
  });
  const restore = join(folder, "backup");
  await t.throwsAsync(openCluster({ ...at("new"), restore }), {
    code: "CLUSTER_BACKUP",
    message: /cannot be read/,
  });
  {
    await using cluster = await openCluster(at("old"));
    await (await cluster.store()).put("greeting", "hello");
    for await (const _ of cluster.backup()) break;
    await writeFile(restore, cluster.backup());
  }
  await using cluster = await openCluster({ ...at("new"), restore });
  t.is((await (await cluster.store()).get("greeting")).value, "hello");
});

test("a node without seeds, an address or a secret admits no other node, until it gets an address [slow]", async (t) => {
  const options = { id: "a", directory: mkdtempSync(join(tmpdir(), "cluster-")), log: () => {} };
  const joining = ({ host }, more = {}) =>
    openCluster({ id: "b", inMemory: true, seeds: [host.transport.address], ...more });
  {
    await using closed = await openCluster(options);
    await (await closed.store()).put("salary", "private");
    const stop = new AbortController();
    const log = (line) => /refuses b.*COTERIE_LISTEN/.test(line) && stop.abort(new Error("refused"));
    await t.throwsAsync(joining(closed, { log, signal: stop.signal }), { message: "refused" });
  }
  await using open = await openCluster({ ...options, listen: "tcp://127.0.0.1:*" });
  await using second = await joining(open);
  t.is((await (await second.store()).get("salary")).value, "private");
});

test("a node that admits no other nodes needs neither CURVE nor the native addon", async (t) => {
  await using cluster = await openCluster({ inMemory: true, curve: false });
  t.is(cluster.host.transport.sockets, "net");
});

test("a node whose voters are lost for good goes on alone after a recovery [slow]", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "cluster-"));
  await t.throwsAsync(recoverCluster({ directory }), { code: "CLUSTER_OPTION" });
  {
    const lostFolder = mkdtempSync(join(tmpdir(), "cluster-"));
    await using first = await openCluster({
      id: "a",
      listen: "tcp://127.0.0.1:*",
      directory: lostFolder,
      log: () => {},
    });
    await (await first.store()).put("greeting", "hello");
    await using second = await openCluster({ id: "b", directory, seeds: [first.host.transport.address] });
    await second.ready();
    await t.throwsAsync(recoverCluster({ directory, acceptLoss: true }), { name: "FolderInUseError" });
  }
  const plan = await recoverCluster({ directory });
  t.deepEqual(
    [...plan.lost.values()].map(({ done }) => done),
    [false, false],
  );
  const { lost } = await recoverCluster({ directory, acceptLoss: true });
  t.deepEqual([...lost.keys()].sort(), ["cluster", "store"]);
  await using cluster = await openCluster({ directory, log: () => {} });
  t.is((await (await cluster.store()).get("greeting")).value, "hello");
});

test("two clusters that find each other keep their data, and report the refusal [slow]", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "cluster-"));
  await (await openCluster({ id: "b", directory })).close();
  await using first = await openCluster({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    inMemory: true,
    log: () => {},
  });
  await (await first.store()).put("greeting", "hello");
  const { promise: logged, resolve: log } = Promise.withResolvers();
  await using second = await openCluster({ directory, seeds: [first.host.transport.address], log });
  t.regex(await logged, /refuses/);
  t.like(second.status(), { decisions: [{ isProblem: true }], members: [{ id: "b" }] });
  t.is(await (await second.store()).get("greeting"), null);
});
