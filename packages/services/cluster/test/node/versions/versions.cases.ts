// The next release exists only in this file. It has a cluster version, a format of folders, and a command of its own.
import { canRead } from "@coterie/host/internal";
import { formatOf } from "@coterie/node-kit/internal";
import test from "ava";
import { thisRelease } from "../../../src/core/release.ts";
import { nodeServices, versionOfService } from "../../../src/services/list.ts";
import { formerRelease } from "../../support/former-release.ts";
import { addressOf, began, founders, greeting, Nodes, together } from "../../support/nodes.ts";
import { add, clientOf, describeTally, listWith } from "../../support/tally.ts";

const dayMs = 86_400_000;
const { latest } = thisRelease;
const format = { format: thisRelease.versions[latest].format + 1, release: "9.0.0" };
const earlier = { release: thisRelease, serviceList: listWith(describeTally(2)) };
const next = {
  release: {
    ...thisRelease,
    name: "9.0.0",
    latest: latest + 1,
    versions: { ...thisRelease.versions, [latest + 1]: format },
  },
  serviceList: listWith(describeTally(3)),
};

const double = async (cluster) => (await cluster.services(["tally"])).tally.double();
const raise = (cluster) => cluster.raiseVersion();
const versionOn = (nodes, id) => nodes.world.node(id).status().clusterVersion;

/** Whether the node's log has risen to the floor. The simulated folder has no marker that could refuse the start instead. */
async function refusesFormerRelease(nodes, id) {
  nodes.world.crash(id);
  await nodes.start(id, { ...nodes.settings.get(id), release: formerRelease });
  await nodes.world.until(() => nodes.world.failures.length > 0, 10_000);
  return nodes.world.failures[0]?.error.code === "HOST_NEWER_DATA";
}

async function deploy(nodes, release, ...ids) {
  for (const id of ids) {
    nodes.world.crash(id);
    await nodes.start(id, { ...nodes.settings.get(id), ...release });
    await nodes.up(id);
    await nodes.ask(id, (node) => node.ready());
  }
  await nodes.world.runFor(3_000);
}

/** A cluster whose nodes were all upgraded. `pass` moves the calendars of some nodes. */
async function upgraded(seed) {
  const offsets = { a: 0, b: 0, c: 0 };
  const prepare = ({ id, clock }) => {
    const wall = clock.wall.bind(clock);
    clock.wall = () => wall() + offsets[id];
  };
  const nodes = await began(seed, founders, { ...earlier, prepare });
  await nodes.ask("a", add(1));
  await deploy(nodes, next, ...founders);
  const pass = async (days, ids = founders) => {
    for (const id of ids) offsets[id] += days * dayMs;
    await nodes.world.runFor(35_000);
    return versionOn(nodes, "a").current;
  };
  return { nodes, pass };
}

test("the latest cluster version stands for the latest format, and the latest commands of each service", async (t) => {
  t.deepEqual([canRead(thisRelease.versions[latest]), canRead(format)], [true, false]);
  const nodes = await began("latest");
  t.like(versionOn(nodes, "a"), { current: latest, canRollBack: false, risesAt: undefined });
  const { host } = nodes.world.node("a");
  for (const service of nodeServices.values())
    for (const counts of [undefined, { shards: 2, replicas: 1 }])
      t.is(
        service.replication?.versions(Boolean(counts))[latest] ?? 0,
        versionOfService(host, service, counts),
      );
});

test("a start raises the cluster to the floor before it serves, while a member is down whose log differs", async (t) => {
  const nodes = await began("floor", founders, { release: formerRelease });
  nodes.world.crash("c");
  await nodes.ask("a", (node) => node.tokens.create({ name: "late", scopes: ["all"] }));
  for (const id of ["a", "b"]) nodes.world.crash(id);
  for (const ids of [["a", "c"], ["b"]]) {
    for (const id of ids) await nodes.start(id, together);
    for (const id of ids) {
      t.true(await nodes.up(id));
      t.like(versionOn(nodes, id), { current: thisRelease.floor, canRollBack: false, risesAt: undefined });
    }
    t.is(await nodes.ask(ids[0], greeting), "hello");
  }
  t.deepEqual(nodes.world.failures, []);
  t.true(await refusesFormerRelease(nodes, "b"));
});

test("a restore raises the cluster to the floor", async (t) => {
  const nodes = await began("old backup", founders, { release: formerRelease });
  const chunks = await nodes.ask("b", (node) => Array.fromAsync(node.backup()));
  const other = new Nodes("raised", ["a"]);
  await other.start("a", { founders: ["a"], restore: () => ReadableStream.from(chunks) });
  t.true(await other.up("a"));
  t.like(versionOn(other, "a"), { current: thisRelease.floor, canRollBack: false });
  t.true(await refusesFormerRelease(other, "a"));
});

test("an upgraded cluster refuses the new command, so all its nodes can go back", async (t) => {
  const { nodes } = await upgraded("back");
  const refusal = { name: "MembersBehindError", message: /needs cluster version.*raiseVersion\(\)/ };
  await t.throwsAsync(nodes.ask("b", double), refusal);
  await t.throwsAsync(
    nodes.ask("c", async (node) => double(await clientOf(node, next.serviceList))),
    refusal,
  );
  t.is(await nodes.ask("b", add(2)), 3);
  t.like(versionOn(nodes, "a"), { current: latest, latest: latest + 1, canRollBack: true });
  t.true(canRead({ format: await nodes.ask("a", ({ host }) => formatOf(host.disk)) }));

  await deploy(nodes, earlier, "c");
  const { members, decisions } = nodes.world.node("a").status();
  t.deepEqual(members.map(({ id, release }) => `${id} ${release}`).sort(), [
    "a 9.0.0",
    "b 9.0.0",
    `c ${thisRelease.name}`,
  ]);
  t.regex(
    decisions.map(({ text }) => text).join("\n"),
    /a runs Coterie 9.0.0.*still roll back.*upgrade of c\./,
  );
  await t.throwsAsync(nodes.ask("a", raise), {
    name: "MembersBehindError",
    message: /c runs a release before 9.0.0/,
  });
  await deploy(nodes, earlier, "a", "b");
  t.is(await nodes.ask("a", add(4)), 7);
  t.deepEqual(nodes.world.failures, []);
});

test("a call raises the version once all members answer, and the earlier release then stops", async (t) => {
  const { nodes } = await upgraded("raise");
  nodes.world.crash("c");
  t.like(await t.throwsAsync(nodes.ask("a", raise), { message: /c does not answer/ }), { members: ["c"] });
  await deploy(nodes, next, "c");
  await nodes.ask("b", async (node) => raise(await clientOf(node, next.serviceList)));
  for (const id of founders) {
    t.like(versionOn(nodes, id), { current: latest + 1, canRollBack: false });
    t.is(await nodes.ask(id, ({ host }) => formatOf(host.disk)), format.format);
  }
  await nodes.world.runFor(1_000);
  t.is(nodes.world.node("a").metrics().tally_version, 3, "the group has followed by itself");
  nodes.world.crash("c");
  t.is(await nodes.ask("a", double), 2);
  await t.notThrowsAsync(nodes.ask("a", raise));
  await nodes.start("c", { ...together, ...earlier });
  await nodes.world.until(() => nodes.world.failures.length > 0, 10_000);
  t.is(nodes.world.failures[0]?.error.code, "HOST_NEWER_DATA");
});

test("the version rises after a week on every voter's clock, and restarts do not delay it", async (t) => {
  const { nodes, pass } = await upgraded("week");
  t.is(await pass(6.9), latest);
  await deploy(nodes, next, ...founders);
  const { leader } = nodes.world.node("a").status().groups.cluster;
  t.is(await pass(100, [leader]), latest);
  t.is(await pass(0.2), latest + 1);
});

test("a rollback begins the week again, even if no upgraded node has seen it [slow]", async (t) => {
  const { nodes, pass } = await upgraded("again");
  await pass(6);
  for (const release of [earlier, next]) {
    for (const id of founders) nodes.world.crash(id);
    for (const id of founders) await nodes.start(id, { ...nodes.settings.get(id), ...release });
    await nodes.up(...founders);
  }
  t.is(await pass(6), latest);
  t.is(await pass(1.1), latest + 1);
});

test("a script that runs only for a moment raises the version at its first start after the week", async (t) => {
  const nodes = new Nodes("script", ["a"]);
  const versions = [];
  for (const release of [earlier, next, next, next]) {
    await nodes.start("a", { founders: ["a"], ...release });
    await nodes.up("a");
    versions.push(versionOn(nodes, "a").current);
    nodes.world.crash("a");
    await nodes.world.runFor(4 * dayMs);
  }
  t.deepEqual(versions, [latest, latest, latest, latest + 1]);
});

test("a cluster begins at the version of its oldest founder", async (t) => {
  const nodes = new Nodes("mixed founders", [...founders, "d"]);
  for (const id of founders) await nodes.start(id, { ...together, ...(id === "c" ? earlier : next) });
  await nodes.start("d", { ...next, founders: [], seeds: [addressOf("a")] });
  t.true(await nodes.up(...founders, "d"));
  await nodes.world.runFor(3_000);
  for (const id of ["a", "d"]) t.like(versionOn(nodes, id), { current: latest, risesAt: undefined });
});

test("a backup keeps the cluster version, whichever release takes or restores it", async (t) => {
  const { nodes } = await upgraded("backups");
  const restored = async (release) => {
    const chunks = await nodes.ask("b", (node) => Array.fromAsync(node.backup()));
    const other = new Nodes("restored", ["a"]);
    await other.start("a", { ...release, founders: ["a"], restore: () => ReadableStream.from(chunks) });
    await other.world.until(() => other.world.node("a") || other.world.failures.length > 0, 10_000);
    return (
      other.world.failures[0]?.error.message ?? [await other.ask("a", add(0)), versionOn(other, "a").current]
    );
  };
  t.deepEqual(await restored(earlier), [1_001, latest]);
  t.deepEqual(await restored(next), [1_001, latest]);
  await nodes.ask("a", raise);
  t.regex(await restored(earlier), /Update @coterie\/cluster to 9.0.0/);
});
