// A restore loses no write, revives no token and starts no work against the operator's word.

import { defineObject } from "@coterie/objects";
import { defineWorkflow } from "@coterie/objects/workflows";
import { Access } from "@coterie/service-kit/internal/gateway";
import { acceptSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import test from "ava";
import { openBranches } from "../../../src/backup/format/branches.ts";
import { latestTokens } from "../../../src/backup/restore/restored-tokens.ts";
import { openClient } from "../../../src/client/connect.ts";
import { running, type Site } from "../../support/backup-site.ts";
import { archiveOf, key, restoreFrom } from "../../support/backups.ts";
import { codeOf, greeting } from "../../support/nodes.ts";

const withoutBackup = { continuousBackup: undefined };
const lastObject = (site: Site): string => site.bucket.names("log/").at(-1);
const namedTime = ({ message }: Error): number => Date.parse(/RESTORE_AT\) to (\S+Z)/.exec(message)[1]);
const create = (site: Site, name: string) =>
  site.nodes.ask("a", ({ tokens }) => tokens.create({ name, scopes: ["all"] }));
const revoke = (site: Site, name: string, id = "a") =>
  site.nodes.ask(id, ({ tokens }) => tokens.revoke(name));
const tokensOf = (site: Site, id: string) =>
  site.nodes.ask(id, async ({ tokens }) => (await tokens.list()).map(({ name }) => name));

for (const kind of ["parts/", "bases/"])
  test(`a restore that lacks the only object in ${kind} says what to do, and goes on once it is back`, async (t) => {
    const { site } = await running();
    await site.write("a", "second");
    site.world.crash("a");
    const [name] = site.bucket.names(kind);
    const bytes = site.bucket.objects.get(name);
    site.bucket.objects.delete(name);
    await t.throwsAsync(site.restore("b"), {
      code: "CLUSTER_BACKUP",
      message: /put .* back.*, or restore another backup/i,
    });
    site.bucket.objects.set(name, bytes);
    await site.restore("b");
    t.is(await site.nodes.ask("b", greeting), "second");
  });

test("auto stops at a missing object, and the named time restores into the same folder", async (t) => {
  const { site } = await running();
  await site.write("a", "second");
  site.bucket.objects.delete(lastObject(site));
  await site.write("a", "third");
  site.world.crash("a");
  const autoRestore = { settings: () => ({ bucket: site.bucket, key }) };
  const error = await t.throwsAsync(site.start("b", { autoRestore }), {
    code: "CLUSTER_BACKUP",
    message: /instead of auto/,
  });
  await site.restore("b", { at: namedTime(error) });
  t.is(await site.nodes.ask("b", greeting), "first");
  await site.write("b", "fourth");
  site.world.crash("b");
  t.is(await site.read(), "fourth");
});

test("a crash between the segments of a point needs no setting", async (t) => {
  const { site } = await running(({ bucket }) => ({
    continuousBackup: { bucket, key, retentionMs: 3_600_000, intervalMs: 5_000, backlogBytesMax: 2 ** 30 },
  }));
  await site.world.runFor(5_000);
  const before = lastObject(site);
  site.bucket.before = (step) =>
    step.startsWith("create") && lastObject(site) !== before && new Promise(() => {});
  await site.nodes.ask("a", async (node) => {
    const store = await node.store();
    await Promise.all(Array.from({ length: 20 }, () => store.put("large", "x".repeat(2 ** 19))));
  });
  await site.world.runFor(6_000);
  site.world.crash("a");
  site.bucket.before = () => {};
  const [{ head }] = await openBranches(archiveOf(site.bucket));
  t.falsy(head.header.isPoint);
  t.is(await site.read(), "first");
});

test("a restore stops if the newest branch cannot be read, until the operator names another", async (t) => {
  const { site } = await running();
  site.world.crash("a");
  await site.restore("b");
  await site.write("b", "second");
  site.world.crash("b");
  for (const name of site.bucket.names("branches/000002/log/"))
    site.bucket.objects.set(name, new Uint8Array(99));
  await t.throwsAsync(site.read(), {
    code: "CLUSTER_BACKUP",
    message: /Branch 2 .* cannot be read.*BRANCH\) to 1/,
  });
  t.is(await site.read({ branch: 1 }), "first");
});

test("a restore keeps only the tokens that were not revoked later, also by a successor", async (t) => {
  const { site, first } = await running();
  for (const name of ["admin", "leaked", "renewed", "old"]) await create(site, name);
  const at = await site.write("a", "second");
  for (const name of ["leaked", "renewed"]) await revoke(site, name);
  for (const name of ["renewed", "intruder"]) await create(site, name);
  await site.write("a", "third");
  site.world.crash("a");
  await site.restore("b", { at });
  t.deepEqual(await tokensOf(site, "b"), ["admin", "old"]);
  t.regex(site.said, /leaves out the tokens leaked, renewed/);
  await revoke(site, "old", "b");
  await site.write("b", "fourth");
  site.world.crash("b");
  await site.restore("c", { branch: 1 }, withoutBackup);
  t.deepEqual(await tokensOf(site, "c"), ["admin"]);
  // At that time, clients needed no token.
  await site.restore("d", { at: first }, withoutBackup);
  const code = await site.nodes.ask("d", (node) => codeOf(node.tokenKeeper.accessOf(undefined)));
  t.is(code, "COTERIE_ACCESS_DENIED");
});

for (const isRevoked of [false, true])
  test(`a missing object ${isRevoked ? "hides no revocation" : "without a change of tokens costs none"}`, async (t) => {
    const { site } = await running();
    await create(site, "web");
    const at = await site.write("a", "second");
    const before = new Set(site.bucket.names("log/"));
    if (isRevoked) await revoke(site, "web");
    await site.write("a", "third");
    const lost = site.bucket.names("log/").filter((name) => !before.has(name));
    await site.write("a", "fourth");
    site.world.crash("a");
    for (const name of lost) site.bucket.objects.delete(name);
    await site.restore("b", { at: namedTime(await t.throwsAsync(site.read({ at }))) });
    t.deepEqual(await tokensOf(site, "b"), isRevoked ? [] : ["web"]);
    await site.nodes.ask("b", ({ tokens }) => tokens.create({ name: "new", scopes: ["all"] }));
    t.true((await tokensOf(site, "b")).includes("new"));
  });

test("the latest tokens are found in a backup whose segments have no digest", async (t) => {
  const { site } = await running();
  await create(site, "web");
  await site.write("a", "second");
  await site.write("a", "third");
  const [branch] = await openBranches(archiveOf(site.bucket));
  branch.head = { ...branch.head, header: { ...branch.head.header, tokensDigest: undefined } };
  const point = { ...(await branch.pointUpTo(1)), branch };
  t.like(await latestTokens(branch, point, undefined), {
    table: { created: [{ name: "web" }] },
    isCertain: true,
  });
});

/** A cluster with a job, an alarm and two runs that are all about to do something. */
async function withWork() {
  const { site } = await running();
  const done: string[] = [];
  const definitions = {
    timer: defineObject({
      initial: {},
      methods: { set: (object) => object.setAlarm({ afterMs: 5_000 }) },
      onAlarm: () => void done.push("alarm"),
    }),
    payout: defineWorkflow({
      async run(run, input) {
        await (input === "sleep" ? run.sleep("wait", 5_000) : run.waitForEvent("go"));
        await run.step("pay", () => void done.push(input));
      },
    }),
  };
  await create(site, "web");
  const file = await site.nodes.ask("a", async (node) => {
    const objects = await node.objects(definitions);
    await objects.get("timer", "1").set();
    for (const input of ["sleep", "event"]) await objects.get("payout", input).start(input);
    await (await node.tasks()).add("mail", null);
    return Array.fromAsync(node.backup());
  });
  await site.write("a", "second");
  site.world.crash("a");
  const work = async (cluster) => {
    await (await cluster.tasks()).work("mail", () => void done.push("job"));
    await (await cluster.objects(definitions)).get("payout", "event").send("go");
  };
  const restore = async function* () {
    yield* file;
  };
  return { site, done, work, restore };
}

const all = ["alarm", "event", "job", "sleep"];

for (const how of ["paused", "paused, with a client", "another name", "a file with another name"])
  test(`${how}: no job, alarm or step runs until the operator resumes`, async (t) => {
    const { site, done, work, restore } = await withWork();
    const isCopy = how.includes("name");
    const source = how.includes("file")
      ? { restore }
      : restoreFrom(site.bucket, isCopy ? {} : { paused: true });
    await site.start("b", { ...source, ...withoutBackup, ...(isCopy && { cluster: "staging" }) });
    // The pause outlasts a restart.
    await site.start("b", withoutBackup);
    // Only its host is needed.
    if (how.includes("client")) await site.start("c", withoutBackup);
    await site.nodes.ask("b", async (node) => {
      if (!how.includes("client")) return work(node);
      const grants = ["objects", "queues"].map((service) => ({ service, right: "write", prefix: "" }));
      acceptSimulated(node.host, (carrier) =>
        node.gateway.acceptRemote(carrier, new Access("web", grants), ""),
      );
      return work(await openClient(simulatedLink(site.world.host("c"), ["b"]).link, {}));
    });
    await site.world.runFor(15_000);
    t.deepEqual([done, await tokensOf(site, "b")], [[], isCopy ? [] : ["web"]]);
    t.regex(site.nodes.warnings.join(), /delete the store's key \$objects\/paused/);
    await site.nodes.ask("b", async (node) => {
      const listed = async () => (await node.inspector.problems()).map(({ text }) => text).join();
      await (await node.tasks()).resume("mail");
      t.regex(await listed(), /delete the store's key \$objects\/paused/);
      await (await node.store()).delete("$objects/paused");
      t.notRegex(await listed(), /paused/);
    });
    await site.world.runFor(4_000);
    t.deepEqual(done.sort(), all);
  });

for (const how of ["the same name", "another name and paused: false"])
  test(`with ${how}, restored work goes on`, async (t) => {
    const { site, done, work } = await withWork();
    const isCopy = how !== "the same name";
    await site.restore("b", isCopy ? { paused: false } : {}, {
      ...withoutBackup,
      ...(isCopy && { cluster: "staging" }),
    });
    await site.nodes.ask("b", work);
    await site.world.runFor(15_000);
    t.deepEqual([done.sort(), await tokensOf(site, "b")], [all, isCopy ? [] : ["web"]]);
  });

test("a paused restore keeps the messages for another cluster, whose queue cannot be paused", async (t) => {
  const { site } = await running(() => ({
    queues: { cluster: "paris", clusters: { berlin: { nodes: ["d"] } } },
  }));
  const names = ["mails@berlin", "orders"];
  await site.nodes.ask("a", async (node) => {
    for (const name of names) await (await (await node.queues()).open(name)).put("hello");
  });
  await site.write("a", "second");
  site.world.crash("a");
  await site.restore("b", {}, { ...withoutBackup, cluster: "staging" });
  const counts = await site.nodes.ask("b", async (node) => {
    const queues = await node.queues();
    return Promise.all(names.map((name) => queues.existing(name).counts()));
  });
  t.like(counts, [{ ready: 1 }, { ready: 1, isPaused: true }]);
  t.regex(site.nodes.warnings.join(), /cannot pause mails@berlin/);
});
