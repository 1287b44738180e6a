// A lone node closes while its program still writes.
import test from "ava";
import { recoverOn } from "../../../src/recovery/recovery.ts";
import { Site } from "../../support/backup-site.ts";
import { put } from "../../support/backups.ts";
import { addressOf, codeOf, founders, sleep, together } from "../../support/nodes.ts";

async function withSlowBucket(settings = {}) {
  const site = new Site();
  await site.start("a", settings);
  await site.nodes.ask("a", (node) => node.services(["store", "tasks", "coordination", "documents"]));
  await site.write("a", "first");
  const node = site.world.node("a");
  site.bucket.before = (step) => step.startsWith("create") && sleep(node, 100);
  return site;
}

for (const [title, settings] of [
  ["", {}],
  [", with shards and versions [slow]", { store: { shards: 2, replicas: 1 }, documents: { history: true } }],
])
  test(`last upload: has the acknowledged writes of each service, and of a job that finishes${title}`, async (t) => {
    const site = await withSlowBucket(settings);
    const counts = [0, 0, 0, 0];
    await site.nodes.ask("a", async (node) => {
      const { store, tasks, coordination, documents } = await node.services([
        "store",
        "tasks",
        "coordination",
        "documents",
      ]);
      const queue = await (await node.queues()).open("q");
      await tasks.work("late", () => sleep(node, 200).then(() => store.put("job", "done")));
      await tasks.add("late", null);
      const writers = [
        (count) => store.put("count", count),
        (count) => queue.put(count),
        (count) => coordination.files.write("/count", count),
        () => documents.use("count", (text) => text.insert(0, "x")),
      ]
        .map(async (write, i) => {
          for (; ; await sleep(node, 30)) await write(String(counts[i] + 1)).then(() => counts[i]++);
        })
        .map(codeOf);
      await sleep(node, 50);
      await node.close();
      await Promise.all(writers);
    });
    t.true(
      counts.every((count) => count > 3),
      `${counts}`,
    );
    t.deepEqual(site.nodes.warnings, []);
    await site.restore("b", {}, { continuousBackup: undefined });
    const found = await site.nodes.ask("b", async (node) => [
      Number((await (await node.store()).get("count")).value),
      (await (await (await node.queues()).open("q")).counts()).ready,
      Number((await (await node.coordination()).files.read("/count")).content),
      (await (await node.documents()).use("count", String)).length,
      (await (await node.store()).get("job")).value,
    ]);
    t.deepEqual(found, [...counts, "done"]);
  });

test("last upload: close throws if the upload of a document, which began earlier, fails [slow]", async (t) => {
  const site = await withSlowBucket();
  await site.world.runFor(3_000);
  const code = await site.nodes.ask("a", async (node) => {
    await (await node.documents()).use("note", (text) => text.insert(0, "x"));
    await new Promise((resolve) => {
      site.bucket.before = (step) => step.startsWith("create") && new Promise(() => resolve());
    });
    return codeOf(node.close());
  });
  t.is(code, "CLUSTER_BACKUP");
});

test("last upload: close throws if the program goes on changing a document that it holds [slow]", async (t) => {
  const site = await withSlowBucket();
  const code = await site.nodes.ask("a", async (node) => {
    const text = await (await node.documents()).use("note", (content) => content);
    await sleep(node, 3_000);
    site.bucket.after = (step) => step.startsWith("create") && text.insert(0, "x");
    return codeOf(node.close());
  });
  t.is(code, "CLUSTER_BACKUP");
});

test("last upload: refuses changes of open documents, tokens and the settings of queues", async (t) => {
  const site = await withSlowBucket();
  const codes = await site.nodes.ask("a", async (node) => {
    const { documents, queues } = await node.services(["documents", "queues"]);
    const { tokens } = node;
    const note = await documents.open("note");
    await tokens.create({ name: "old", scopes: ["all"] });
    await note.change((text) => text.insert(0, "kept"));
    const closed = codeOf(node.close());
    await sleep(node, 50);
    const late = [
      note.change((text) => text.insert(0, "late")),
      tokens.create({ name: "new", scopes: ["all"] }),
      tokens.revoke("old"),
      queues.open("q", { rememberMs: 1_000 }),
    ];
    t.is(note.read(String), "kept");
    return Promise.all([closed, ...late.map(codeOf)]);
  });
  t.deepEqual(codes, ["done", ...Array(4).fill("COTERIE_STOPPED")]);
  await site.restore("b", {}, { continuousBackup: undefined });
  t.is(await site.nodes.ask("b", async (node) => (await node.documents()).use("note", String)), "kept");
});

test("last upload: has each write that a spare node has forwarded and acknowledged", async (t) => {
  const site = await withSlowBucket();
  await site.start("b", { founders: [], seeds: [addressOf("a")] });
  await site.nodes.ask("b", (node) => node.store());
  let count = 0;
  site.world.on("b", async (node) => {
    const store = await node.store();
    for (; (await codeOf(store.put("greeting", String(count + 1)))) === "done"; await sleep(node, 10))
      count++;
  });
  await site.world.runFor(300);
  t.deepEqual(site.nodes.votersOf("a"), ["a"]);
  await site.nodes.ask("a", (node) => node.close());
  await site.world.runFor(1_000);
  site.world.crash("b");
  t.true(count > 3);
  t.is(await site.read(), String(count));
});

for (const leaves of [false, true])
  test(`last upload: close ${leaves ? "succeeds once a spare node with a shard has left" : "throws while a spare node has a shard"}`, async (t) => {
    const settings = { store: { shards: 4, replicas: 1 }, steadyMs: 0 };
    const site = await withSlowBucket(settings);
    await site.start("b", { ...settings, founders: [], seeds: [addressOf("a")] });
    const groups = () => Object.values(site.world.node("a").status().groups);
    t.true(await site.world.until(() => groups().some(({ voters }) => String(voters) === "b"), 60_000));
    await site.world.runFor(3_000);
    await put(site.nodes, "last", "b");
    if (leaves) await site.nodes.ask("b", (node) => node.leave());
    const closing = site.nodes.ask("a", (node) => node.close());
    if (leaves) await closing;
    else await t.throwsAsync(closing, { code: "CLUSTER_BACKUP", message: /shards on b.*leave/ });
    t.is(await site.read(), "last");
  });

test("last upload: close succeeds in a cluster of two with the default replicas", async (t) => {
  const settings = { store: { shards: 4 }, steadyMs: 0 };
  const site = await withSlowBucket(settings);
  await site.start("b", { ...settings, founders: [], seeds: [addressOf("a")] });
  await site.world.runFor(20_000);
  await put(site.nodes, "last", "b");
  await site.nodes.ask("a", (node) => node.close());
  t.is(await site.read(), "last");
});

test("last upload: a recovered node closes alone, but throws once a second node can lead its shards", async (t) => {
  const [site, store] = [new Site(), { shards: 4 }];
  for (const id of founders) await site.launch(id, { ...together, store });
  await site.nodes.up(...founders);
  await site.write("a", "first");
  for (const id of ["b", "c"]) site.world.crash(id);
  await site.nodes.ask("a", ({ host }) => recoverOn(host.disk, "a", true));
  // Ids jump only from 2026 on.
  site.clockErrorMs = 7 * 8_760 * 3_600_000;
  await site.start("a", { ...together, store });
  await site.write("a", "second");
  await put(site.nodes, "last");
  await site.nodes.ask("a", (node) => node.close());
  t.is(await site.read(), "last");

  await site.start("a", { ...together, store });
  site.world.wipe("b");
  await site.start("b", { store, founders: [], seeds: [addressOf("a")] });
  t.true(await site.world.until(() => String(site.nodes.votersOf("a", "store")) === "a,b", 90_000));
  const close = () => site.nodes.ask("a", (node) => node.close());
  await t.throwsAsync(close, { code: "CLUSTER_BACKUP", message: /shards on b commit.*three voters/ });

  await site.start("a", { ...together, store });
  site.world.wipe("c");
  await site.start("c", { store, founders: [], seeds: [addressOf("a")] });
  t.true(await site.world.until(() => site.nodes.votersOf("a").length === 3, 90_000));
  await t.notThrowsAsync(close);
});
