import test from "ava";
import { objectBytes } from "../../../src/backup/format/archive.ts";
import { ChangedDocuments } from "../../../src/backup/upload/changed-documents.ts";
import { backupTo, problemOf, put, restored, single, TestBucket } from "../../support/backups.ts";
import { began, founders, greeting, sleep, together } from "../../support/nodes.ts";
import "../restore/long-restore.cases.ts";
import "./documents.cases.ts";

test("each kind of data is uploaded again after a failure, without a further change or base [slow]", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("each kind", backupTo(bucket));
  await put(nodes, "first");
  await nodes.world.runFor(2_000);
  const tokenNames = async (cluster) => (await cluster.tokens.list()).map(({ name }) => name).join();
  const notes = async (cluster, use) => (await cluster.documents()).use("notes", use);
  const changes = [
    [(cluster) => cluster.tokens.create({ name: "web", scopes: ["all"] }), tokenNames, "web"],
    [(cluster) => cluster.tokens.revoke("web"), tokenNames, ""],
    [
      (cluster) => notes(cluster, (text) => text.insert(0, "tea")),
      (cluster) => notes(cluster, String),
      "tea",
    ],
    [async (cluster) => (await cluster.store()).put("greeting", "second"), greeting, "second"],
  ];
  for (const [change, read, wanted] of changes) {
    bucket.before = (step) => step.startsWith("create log") && Promise.reject(new Error("503 Slow Down"));
    await nodes.ask("a", change);
    await nodes.world.runFor(10_000);
    t.regex(problemOf(nodes), /503 Slow Down/);
    bucket.before = () => {};
    await nodes.world.runFor(10_000);
    t.is(await (await restored(bucket)).ask("a", read), wanted);
  }
  t.is(bucket.names("bases/").length, 1);
});

test("each changed document is exported once, also if one alone uses up a segment's size or time", async (t) => {
  for (const [length, exportMs] of [
    [objectBytes + 1, 0],
    [1, 1_000],
  ]) {
    const changed = ["a", "b", "c"];
    let now = 0;
    const server = {
      changes: (after: number) => ({ names: changed.slice(after), lastChange: changed.length }),
      async *export({ names: [name] }) {
        now += exportMs;
        yield { name, bytes: { length } };
      },
    };
    const documents = new ChangedDocuments({ now: () => now }, () => server);
    const take = async () =>
      (await documents.take(Number.POSITIVE_INFINITY, new AbortController().signal))
        .map(({ name }) => name)
        .join();
    t.is(await take(), "a");
    changed.push("d", "a");
    for (const names of ["d,b", "a,c", ""]) t.is(await take(), names);
  }
});

for (const [what, settingsOf, text] of [
  ["folder", () => backupTo(new TestBucket()), /is missing/],
  ["key", (bucket) => backupTo(bucket, { key: "another key" }), /another key/],
])
  test(`a node with another ${what} than the uploader reports that`, async (t) => {
    const bucket = new TestBucket();
    const nodes = await began("shared", founders, backupTo(bucket));
    const { leader } = nodes.world.node("a").status().groups.cluster;
    const [odd, other] = founders.filter((id) => id !== leader);
    nodes.world.crash(odd);
    await nodes.start(odd, { ...together, ...settingsOf(bucket) });
    await nodes.up(odd);
    await nodes.world.runFor(6_000);
    t.regex(problemOf(nodes, odd), /same bucket or shared folder/);
    t.regex(problemOf(nodes, odd), text);
    t.deepEqual([problemOf(nodes, leader), problemOf(nodes, other)], [undefined, undefined]);
  });

test("a bucket that answers each request after 25 seconds gets a backup", async (t) => {
  const bucket = new TestBucket();
  const prepare = (host) => (bucket.before = () => sleep({ host }, 25_000));
  const nodes = await single("slow bucket", { ...backupTo(bucket), prepare });
  await put(nodes, "first");
  t.true(await nodes.world.until(() => bucket.names("bases/").length > 0, 900_000));
  t.is(await (await restored(bucket)).ask("a", greeting), "first");
});
