import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { defineObject, defineWorkflow, openCluster } from "@coterie/cluster";
import { testCluster } from "@coterie/cluster/testing";
import { jsonCodec } from "@coterie/host";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import type { Visitor } from "../support/visitor.ts";
import { reached, served, shop, userOf } from "../support/workflows.ts";

const shows = (user: Visitor, text: RegExp): Promise<void> =>
  until(async () => text.test((await user.open()).text));

test("the overview reports a blocked run, which continues with the newest version [slow]", async (t) => {
  await using node = await testCluster({ onWarning() {} });
  const user = userOf(node);
  const run = async (run) => await run.waitForEvent("go");
  const first = await node.objects({ flow: defineWorkflow({ run }) });
  await first.get("flow", "f").start();
  await node.advance(1_000);
  t.regex((await user.open()).text, /All is well/);
  await Promise.all([first[Symbol.asyncDispose](), node.advance(1_000)]);
  await (await node.objects({ flow: defineWorkflow({ run, version: 2 }) })).get("flow", "f").send("go", 1);
  const [entry] = /1 run of flow is blocked with “The run has started with version 1.*?undoes nothing\./.exec(
    (await user.open()).text,
  )!;
  // The console hears of the new worker a little later.
  await node.advance(1_000);
  t.regex((await (await user.open()).follow(entry)).text, /the newest version/);
  await (await user.press("Retry with the newest version")).press("Retry with the newest version");
  t.regex(user.text, /1 run was retried/);
  await reached(node, "f", "completed", "flow");
  t.notRegex((await user.open()).text, /blocked/);
});

test("the overview reports work that is due without a worker, and an old failure only as minor", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const user = userOf(cluster);
  const timer = defineObject({
    initial: {},
    methods: { set: (object) => object.setAlarm({ afterMs: 60_000 }) },
    onAlarm() {},
  });
  const objects = await cluster.objects({ timer, order: shop().order });
  await objects.get("order", "o1").start({ customer: "Ann" });
  await cluster.advance(1_000);
  t.regex((await user.open()).html, /<h2 class="bad">1 thing/);
  await cluster.advance(86_400_000);
  t.regex((await user.open()).html, /<h2 class="warn">1 thing/);
  await objects.get("timer", "t").set();
  const closing = objects[Symbol.asyncDispose]();
  await cluster.advance(65_000);
  await closing;
  t.notRegex((await user.open()).text, /is due/);
  await cluster.advance(10_000);
  t.regex(
    (await user.open()).text,
    /1 object of timer is due, but no running process defines timer\. Start a worker/,
  );
});

test("a parked run is resumed, and a parked alarm is reported [slow]", async (t) => {
  await using node = await testCluster({ workWaitMs: 10, onWarning() {} });
  const user = userOf(node);
  let hangs = true;
  const flow = defineWorkflow({
    run: async (run) => await run.step("hang", () => (hangs ? new Promise(() => {}) : 1)),
  });
  const timer = defineObject({
    initial: {},
    methods: { set: (object) => object.setAlarm({ afterMs: 1e9 }) },
    onAlarm() {},
  });
  const open = () => node.objects({ flow, timer }, { lostAttemptsMax: 1 });
  const first = await open();
  await first.get("flow", "f").start();
  await first.get("timer", "t").set();
  // Like a crash, this tells no run.
  (first as unknown as { stop(): void }).stop();
  await (await open()).get("flow", "f").inspect();
  await reached(node, "f", "blocked", "flow");
  hangs = false;
  t.regex((await user.open("Runs", { item: "flow/f" })).text, /is parked.*lost with their process 1/);
  await user.press("Resume");
  await reached(node, "f", "completed", "flow");

  await first.store.put("$objects/due/timer/8640000000000001/t", "1");
  t.regex((await user.open()).text, /1 object of timer has a parked alarm/);
});

test("all is well only if the runs could be checked", async (t) => {
  const { node, user } = await served(t);
  const objects = await node.objects({ order: shop().order });
  await objects.get("order", "o1").start({ customer: "Ann", waits: true });
  await shows(user, /All is well/);
  await objects[Symbol.asyncDispose]();
  const withoutInspector = { host: node.host, status: () => node.status(), store: () => node.store() };
  t.regex(
    (await userOf(withoutInspector as never).open()).text,
    /needs attention.*runs could not be checked/,
  );
  // The index counts only with the revision of this key.
  await objects.store.put("$objects/reserve", " ");
  t.regex((await user.open()).text, /needs? attention.*The runs of order are not indexed yet/);
  t.regex((await user.open("Runs")).text, /Runs of order may be missing/);
  node.host.fail(new Error("The disk is gone."));
  t.regex((await user.open()).text, /a has stopped\. The disk is gone\./);
});

test("the overview reports a node that is outdated, and one that is refused [slow]", async (t) => {
  const { node, user } = await served(t, { version: "2" });
  const seeds = [node.host.transport.address];
  await served(t, { id: "b", version: "1", seeds });
  await shows(user, /different versions: 2, 1\. Update the outdated nodes/);
  const { node: stranger } = await served(t, { id: "x" });
  node.host.transport.connect("c", stranger.host.transport.address);
  node.host.transport.open("test", jsonCodec()).send("c", "hello");
  await shows(user, /c refuses a: /);
  t.regex(user.text, /c refuses a: this is "x", not "c".*Correct the settings/);
});

test("the overview reports damage, and then its repair", async (t) => {
  const directory = temporaryFolder(t);
  await using cluster = await openCluster({ id: "a", directory, exclusive: true, log() {} });
  const user = userOf(cluster);
  const name = (await readdir(directory, { recursive: true })).find((path) => /origin/.test(path))!;
  const bytes = await readFile(join(directory, name));
  bytes[bytes.length >> 1]! ^= 0xff;
  await writeFile(join(directory, name), bytes);
  await cluster.host.health!.verify();
  t.regex(
    (await user.open()).text,
    /1 thing needs attention.*The node a has repaired its data .*Check its disk/,
  );
  cluster.host.health!.damaged("A snapshot is damaged.");
  t.regex((await user.open()).text, /has found damaged data .*A snapshot is damaged\. Check its log/);
});

test("the overview reports a backup that cannot be written [slow]", async (t) => {
  const folder = temporaryFolder(t);
  const backup = { url: join(folder, "backup"), intervalMs: 100, key: "k".repeat(32) };
  await using cluster = await openCluster({
    id: "a",
    directory: join(folder, "data"),
    exclusive: true,
    backup,
    log() {},
  });
  const [user, store] = [userOf(cluster), await cluster.store()];
  await shows(user, /All is well/);
  await until(() =>
    rm(backup.url, { recursive: true, force: true })
      .then(() => writeFile(backup.url, ""))
      .then(
        () => true,
        () => false,
      ),
  );
  await store.put("k", "v");
  await shows(user, /The backup is failing.*A restore would lose the last \d+ s\. Check that/);
  t.notRegex(user.text, /All is well/);
  await rm(backup.url);
  // `close` rejects while the backup lacks writes.
  await shows(user, /All is well/);
});

test("the overview reports a growing backlog and a queue without workers, but no batch that is worked off", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const [user, queues] = [userOf(cluster), await cluster.queues()];
  const [slow, batch, idle] = await Promise.all(["slow", "batch", "idle"].map((name) => queues.open(name)));
  const jobs = (count: number): number[] => Array.from({ length: count }, (_, i) => i);
  await idle!.put(1);
  for (let minute = 0; minute < 12; minute++) {
    await slow!.putAll(jobs(5));
    if (minute === 3) await batch!.putAll(jobs(100));
    for (const queue of minute < 3 ? [slow] : [slow, batch]) await (await queue!.get()).acknowledge();
    await cluster.advance(60_000);
    // A test cluster takes samples only when they are read.
    await cluster.metricsHistory();
  }
  for (const queue of [slow, batch]) await queue!.get();
  const { text } = await user.open();
  t.regex(text, /The queue idle has no worker, and 1 job waits/);
  t.regex(text, /The backlog of slow has grown from \d+ to 47 jobs in 10 minutes\. Add workers/);
  t.notRegex(text, /backlog of batch/);
});

test("the overview shows the cluster's problems with jobs, each once", async (t) => {
  await using cluster = await testCluster({ onWarning() {} });
  const [user, queues] = [userOf(cluster), await cluster.queues()];
  const [hung, idle] = [await queues.open("hung"), await queues.open("idle")];
  for (const queue of [hung, idle]) await queue.putAll([1, 2]);
  await idle.put(3, { ttlMs: 1_000 });
  await hung.get();
  await cluster.advance(360_000);
  const { text } = await user.open();
  for (const entry of [/3 things need/, /1 job of hung has been waiting/, /1 job of idle has expired/])
    t.regex(text, entry);
});

test("the overview reports a voter and a spare that do not answer, and a backup that is old", async (t) => {
  const { node } = await served(t);
  const status = node.status();
  const away = (id: string, votes: boolean) => ({ ...status.members[0]!, id, votes, state: "failed" });
  const backup = { url: "s3://b", ageMs: 7_200_000, problem: "The backup lacks the latest writes." };
  const third = { ...away("d", true), state: "alive" };
  const reported = {
    ...status,
    backup,
    members: [...status.members, third, away("b", true), away("c", false)],
  };
  const { text } = await userOf({ host: node.host, status: () => reported } as never).open();
  t.regex(text, /A restore would lose the last 2 h\. Check that the nodes can reach and write s3:/);
  t.regex(
    text,
    /The voter b does not answer\. There is no spare node.*The spare node c does not answer\. Start it/,
  );
});
