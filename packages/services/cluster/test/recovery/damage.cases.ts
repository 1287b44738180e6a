import { seededRandom } from "@coterie/host";
import test from "ava";
import { began, founders, greeting, Nodes } from "../support/nodes.ts";

const journal = "raft-groups/journal/0000000000000000.journal";
const snapshots = (group: string) => `raft-groups/raft/${group}/snapshots`;

const flip = (nodes: Nodes, id: string, path: string, at: number) =>
  nodes.ask(id, async ({ host: { disk } }) => {
    await using file = await disk.open(path);
    await file.write(at, [Uint8Array.of((await file.read(at, 1))[0]! ^ 1)]);
    await file.sync();
  });
const flipJournal = (nodes: Nodes, id: string) => flip(nodes, id, journal, 4_200);
const ready = (nodes: Nodes, id: string) =>
  nodes.ask(id, (cluster) => cluster.ready({ allVoters: true, timeoutMs: 60_000 }));
const metricsOf = (nodes: Nodes, id: string) => nodes.healths.get(id)!.metrics();

async function collect(chunks: AsyncIterable<Uint8Array>) {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return Buffer.concat(all);
}

async function restart(nodes: Nodes, ...ids: string[]) {
  for (const id of ids) nodes.world.crash(id);
  for (const id of ids) await nodes.start(id);
}

/** Lets a node repair its journal, which gives it a snapshot of each group. Returns the path of one. */
async function withSnapshot(nodes: Nodes, id: string, group: string) {
  await flipJournal(nodes, id);
  await nodes.world.until(() => metricsOf(nodes, id).repairs === 1, 60_000);
  const [name] = await nodes.ask(id, ({ host }) => host.disk.list(snapshots(group)));
  return `${snapshots(group)}/${name}`;
}

/** Shows that the node has the data on its disk and a vote that counts: it and one other node serve after a restart. */
async function servesAfterRestart(nodes: Nodes, id: string) {
  await ready(nodes, id);
  const [other, third] = founders.filter((one) => one !== id) as [string, string];
  nodes.world.crash(third);
  await restart(nodes, id, other);
  return (await nodes.up(id, other)) && (await nodes.ask(id, greeting)) === "hello";
}

test("the background check finds a damaged journal, and the running node repairs it", async (t) => {
  const nodes = await began("scrub");
  await flipJournal(nodes, "a");
  t.true(await nodes.world.until(() => metricsOf(nodes, "a").repairs === 1, 60_000));
  const lines = nodes.world
    .node("b")!
    .status()
    .decisions.map(({ text }) => text);
  t.true(
    lines.some((line) => line.includes(journal)),
    lines.join("\n"),
  );
  t.true(await servesAfterRestart(nodes, "a"));
  t.is(metricsOf(nodes, "a").damageFound, 0);
});

test("the only node repairs its damaged journal and snapshot while it runs", async (t) => {
  const nodes = new Nodes("alone", ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("greeting", "hello"));
  await flip(nodes, "a", await withSnapshot(nodes, "a", "store"), 30);
  t.true(await nodes.world.until(() => metricsOf(nodes, "a").repairs === 2, 60_000));
  await restart(nodes, "a");
  t.true(await nodes.up("a"));
  t.is(await nodes.ask("a", greeting), "hello");
});

test("a node that starts with a damaged journal fetches a good copy, and gets its vote back [slow]", async (t) => {
  const nodes = await began("journal at the start");
  await flipJournal(nodes, "a");
  await restart(nodes, "a");
  t.true(await nodes.up("a"));
  t.true(await nodes.world.until(() => metricsOf(nodes, "a").repairs === 1, 60_000));
  t.like(metricsOf(nodes, "a"), { damageFound: 1, problems: 0 });
  t.true(await servesAfterRestart(nodes, "a"));
});

for (const group of ["cluster", "store"])
  for (const isMissing of [false, true])
    test(`a node whose snapshot of ${group} is ${isMissing ? "missing" : "damaged"} at its start fetches that group`, async (t) => {
      const nodes = await began("snapshot at the start");
      const path = await withSnapshot(nodes, "a", group);
      if (isMissing)
        await nodes.ask("a", ({ host: { disk } }) =>
          disk.remove(path).then(() => disk.syncFolder(snapshots(group))),
        );
      else await flip(nodes, "a", path, 80);
      await restart(nodes, "a");
      t.true(await nodes.up("a"));
      t.true(await nodes.world.until(() => metricsOf(nodes, "a").repairs === 1, 60_000));
      t.regex(nodes.warnings.at(-1)!, new RegExp(`a good copy of the group ${group}`));
      t.true(await servesAfterRestart(nodes, "a"));
    });

test("a damaged node keeps its files and names them while the others are no majority", async (t) => {
  const nodes = await began("no majority");
  nodes.world.crash("c");
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("greeting", "only on a and b"));
  await flipJournal(nodes, "a");
  await restart(nodes, "a");
  await nodes.world.runFor(30_000);
  t.is(nodes.world.node("a"), undefined);
  t.true(nodes.warnings.some((line) => line.includes(journal) && line.includes("keeps the files")));
  t.true([...nodes.world.backUp("a").files.keys()].includes(journal));
  await nodes.start("c");
  t.true(await nodes.up("a", "c"));
  t.is(await nodes.ask("a", greeting), "only on a and b");
});

test("a crash at any moment of a repair loses nothing [slow]", async (t) => {
  const random = seededRandom("crashes");
  const nodes = await began("crash in a repair");
  const reached = new Set<string>();
  for (let round = 0; round < 6; round++) {
    const id = founders[round % 3]!;
    const [name] = await nodes.ask(id, ({ host }) => host.disk.list("raft-groups/journal"));
    await nodes.ask(id, async (cluster) => (await cluster.store()).put("greeting", `round ${round}`));
    await flip(nodes, id, `raft-groups/journal/${name}`, 4_110);
    if (round % 2 === 0) await restart(nodes, id);
    else nodes.world.on(id, ({ host }) => void host.health!.verify());
    await nodes.world.until(() => metricsOf(nodes, id).damageFound === 1, 10_000);
    await nodes.world.runFor(random.between(0, round % 2 === 0 ? 1_000 : 150));
    if (metricsOf(nodes, id).repairs === 0) reached.add(round % 2 === 0 ? "at the start" : "while it runs");
    await restart(nodes, id);
    t.true(await nodes.up(id));
    await ready(nodes, id);
    t.is(await nodes.ask(id, greeting), `round ${round}`);
  }
  t.is(reached.size, 2);
});

test("a node with a problem is not ready, and the other nodes show the problem until it ends", async (t) => {
  const nodes = await began("problem");
  await nodes.ask("a", (cluster) => cluster.transferLeadership({ to: "a" }));
  const end = nodes.healths.get("a")!.impair("The disk hangs.");
  const error = await t.throwsAsync(nodes.ask("a", (cluster) => cluster.ready({ timeoutMs: 8_000 })));
  t.regex(error.message, /not ready. The disk hangs/);
  const other = nodes.world.node("b")!;
  t.deepEqual(other.status().members.find(({ id }) => id === "a")!.problems, ["The disk hangs."]);
  t.is(other.metrics().cluster_nodes_with_problems, 1);
  t.false(Object.values(other.status().groups).some(({ leader }) => leader === "a"));
  await nodes.ask("b", (cluster) => cluster.ready());
  const mayStopNext = nodes.ask("b", (cluster) => cluster.ready({ allVoters: true, timeoutMs: 2_000 }));
  await t.throwsAsync(mayStopNext, { message: /the vote of a does not count/ });
  end();
  await ready(nodes, "a");
  t.true(await nodes.world.until(() => other.metrics().cluster_nodes_with_problems === 0, 20_000));
});

test("a leader whose disk hangs keeps no other node from a backup, or from becoming ready", async (t) => {
  const nodes = await began("hanging disk");
  await nodes.ask("a", (cluster) => cluster.documents().then(() => cluster.transferLeadership({ to: "a" })));
  await ready(nodes, "a");
  nodes.hanging.add("a");
  await nodes.ask("b", async (cluster) => {
    const documents = await cluster.documents();
    await documents.use("notes", (text) => "insert" in text && text.insert(0, "written"));
    await t.throwsAsync(documents.synchronize({ timeoutMs: 3_000 }), { message: /with a \(/ });
  });
  nodes.healths.get("a")!.impair("The disk hangs.");
  const backup = await nodes.ask("b", (cluster) => collect(cluster.backup({ timeoutMs: 15_000 })));
  t.true(backup.includes("written"));
  await restart(nodes, "c");
  t.true(await nodes.up("c"));
  await nodes.ask("c", (cluster) => cluster.ready({ timeoutMs: 15_000 }));
});

test("a node that hears no leader says so", async (t) => {
  const nodes = await began("no leader");
  for (const id of ["b", "c"]) nodes.world.crash(id);
  await nodes.world.runFor(20_000);
  t.regex(nodes.healths.get("a")!.problems.join(), /hears no leader of cluster, store/);
  await nodes.start("b");
  t.true(await nodes.world.until(() => metricsOf(nodes, "a").problems === 0, 30_000));
});

const removeFiles = (nodes: Nodes, id: string, folder: string) =>
  nodes.ask(id, async ({ host: { disk } }) => {
    for (const name of await disk.list(folder)) await disk.remove(`${folder}/${name}`);
    await disk.syncFolder(folder);
  });

test("a node that has its snapshots but no journal elects no leader that lacks a write [slow]", async (t) => {
  const nodes = await began("journal folder");
  await withSnapshot(nodes, "b", "store");
  nodes.world.crash("c");
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("greeting", "only on a and b"));
  await removeFiles(nodes, "b", "raft-groups/journal");
  nodes.world.crash("a");
  await restart(nodes, "b");
  await nodes.start("c");
  await nodes.world.runFor(30_000);
  t.regex(nodes.warnings.join(), /raft-groups.journal at byte 0: the folder is missing/);
  await nodes.start("a");
  t.true(await nodes.up("a", "b", "c"));
  for (const id of founders) t.is(await nodes.ask(id, greeting), "only on a and b");
});
