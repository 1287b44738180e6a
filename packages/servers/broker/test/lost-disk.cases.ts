import { setTimeout as sleep } from "node:timers/promises";
import { recoverQuorum } from "@coterie/raft";
import { fileDisk } from "@coterie/storage";
import test from "ava";
import { readiness } from "../src/management/health.ts";
import type { Server } from "../src/node/server.ts";
import { Brokers, Client } from "./brokers.ts";
import { startApi } from "./management-api.ts";

async function until(holds: () => Promise<boolean>) {
  for (let tries = 0; !(await holds()); tries++, await sleep(50))
    if (tries > 400) throw new Error(`never true: ${holds}`);
}

test.serial(
  "a node with an empty folder is not ready until it votes again, and then serves clients",
  async (t) => {
    const { api, brokers } = await startApi(t, 3);
    const isCritical = async () =>
      (await api.call("GET health/checks/node-is-quorum-critical")).status === 503;
    const isReady = async () => (await readiness(brokers.nodes[2] as Server)).status === 200;
    // After a restart, the earlier folder has a higher epoch than the empty one.
    await until(isReady);
    await brokers.stop(2);
    await brokers.startAgain(2);
    {
      await using client = await Client.connect(brokers.nodes[2]!.address);
      await client.channel.assertQueue("q");
      await client.put("q", "before");
    }
    await until(async () => !(await isCritical()));

    await brokers.stop(2);
    await brokers.startAgain(2, { isEmptied: true });
    t.true((brokers.nodes[2] as Server).awaitsVote);
    await until(isCritical);
    await until(isReady);
    await until(async () => !(await isCritical()));

    await brokers.stop(1);
    await until(isCritical);
    t.false((brokers.nodes[0] as Server).machine.state.nodes.get("b")!.isOver, "the lease has not ended yet");
    await using client = await Client.connect(brokers.nodes[2]!.address);
    await client.put("q", "after");
    t.deepEqual([await client.take("q"), await client.take("q")], ["before", "after"]);
  },
);

test("after a recovery from one survivor, the other nodes join with empty folders and vote again", async (t) => {
  await using brokers = await Brokers.start(3);
  {
    await using client = await Client.connect(brokers.nodes[0]!.address);
    await client.channel.assertQueue("q");
    await client.put("q", "before");
  }
  for (const index of [0, 1, 2]) await brokers.stop(index);
  await recoverQuorum(fileDisk(brokers.folderOf(0)), { group: "broker", id: "a", acceptLoss: true });
  for (const index of [0, 1, 2]) {
    await brokers.startAgain(index, { isEmptied: index > 0 });
    await until(async () => (await readiness(brokers.nodes[index] as Server)).status === 200);
  }
  await brokers.stop(0);
  await using client = await Client.connect(brokers.nodes[2]!.address);
  t.is(await client.take("q"), "before");
});
