import { cp, rename, rm } from "node:fs/promises";
import { adoptFolder } from "@coterie/host";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { startNode } from "../../src/node/node.ts";
import { consensus } from "../support/consensus.ts";
import { quiet, urlOf } from "../support/nodes.ts";

async function clusterOf(t, nodes) {
  t.timeout(300_000);
  const running = new Map();
  const all = await layOut({ nodes, cluster: "test", directory: temporaryFolder(t), port: 0, consensus });
  const stop = async (...some) => {
    for (const at of some) await running.get(at)?.[Symbol.asyncDispose]();
  };
  t.teardown(() => stop(...all.keys()));
  const answerOf = async (at, path, method = "GET") =>
    (await fetch(`${urlOf(all[at])}${path}`, { method })).json();
  const unreadiness = async (at) => (await answerOf(at, "/readyz")).error?.message;
  return {
    stop,
    unreadiness,
    client: new StoreClient(all.map(urlOf), { timeoutMs: 60_000, repeatWrites: true }),
    groupsOf: (at) => running.get(at).groups,
    folderOf: (at) => all[at].directory,
    async start(some, changes = {}) {
      for (const at of some) running.set(at, await startNode({ ...all[at], ...changes }, quiet));
    },
    async ready(...some) {
      for (const at of some) await until(async () => (await unreadiness(at)) === undefined);
    },
    lock: async (at, name) => (await answerOf(at, `/locks/${name}?timeoutMs=60000`, "PUT")).token,
    async moveToCopy(at) {
      const { directory } = all[at];
      await rename(directory, `${directory}.old`);
      await cp(`${directory}.old`, directory, { recursive: true });
    },
  };
}

test.serial("a later group begins while a node is down [slow]", async (t) => {
  const { start, stop, ready, lock } = await clusterOf(t, 3);
  await start([0, 1, 2], { locks: false });
  await ready(0, 1, 2);
  await stop(0, 1, 2);
  await start([0, 1]);
  t.true((await lock(0, "first")) > 0);
  await start([2]);
  await ready(2);
  await stop(0);
  t.true((await lock(2, "second")) > 0);
});

test.serial("a later group can be added to one node at a time [slow]", async (t) => {
  const { start, stop, ready, lock } = await clusterOf(t, 3);
  await start([0, 1, 2], { locks: false });
  await ready(0, 1, 2);
  for (const at of [0, 1, 2]) {
    await stop(at);
    await start([at]);
    await ready(at);
  }
  t.true((await lock(0, "first")) > 0);
});

test.serial("an emptied node is ready only once it votes in every group [slow]", async (t) => {
  const { start, stop, ready, unreadiness, lock, groupsOf, folderOf } = await clusterOf(t, 3);
  await start([0, 1, 2]);
  const before = await lock(0, "first");
  await ready(0, 1, 2);
  await stop(1, 2);
  await rm(folderOf(2), { recursive: true });
  // Without its second member, the group of the locks cannot renew a vote.
  await start([1], { locks: false });
  await start([2]);
  await until(() => groupsOf(2).get("kv").status().commitIndex > 0);
  await until(() => !groupsOf(2).get("kv").inspect().isUnconfirmed);
  t.truthy(await unreadiness(2));
  await stop(1);
  await start([1]);
  await ready(2);
  await stop(0);
  t.true((await lock(2, "second")) > before);
});

test.serial("the copied folder of a single node runs, and can get more groups [slow]", async (t) => {
  const { start, stop, ready, lock, client, moveToCopy } = await clusterOf(t, 1);
  await start([0], { locks: false });
  await client.put("key", "value");
  await stop(0);
  await moveToCopy(0);
  await start([0]);
  await ready(0);
  t.truthy(await client.get("key"));
  t.true((await lock(0, "first")) > 0);
});

test.serial("copies of all folders say that they wait to be adopted [slow]", async (t) => {
  const { start, stop, ready, unreadiness, lock, client, moveToCopy, folderOf } = await clusterOf(t, 3);
  await start([0, 1, 2], { groups: 2 });
  await client.put("key", "value");
  const before = await lock(0, "first");
  await ready(0, 1, 2);
  await stop(0, 1, 2);
  for (const at of [0, 1, 2]) await moveToCopy(at);
  await start([0, 1, 2]);
  await until(async () => /adopt/.test(await unreadiness(0)));
  await stop(0, 1, 2);
  for (const at of [0, 1, 2]) await adoptFolder(folderOf(at));
  await start([0, 1, 2]);
  await ready(0, 1, 2);
  t.truthy(await client.get("key"));
  t.true((await lock(1, "second")) > before);
});
