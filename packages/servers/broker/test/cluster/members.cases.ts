import { recoverQuorum } from "@coterie/raft";
import { fileDisk } from "@coterie/storage";
import { until } from "@coterie/test-support";
import test from "ava";
import type { Server } from "../../src/node/server.ts";
import { Brokers, Client } from "../support/brokers.ts";
import { startApi } from "../support/management-api.ts";

const reasonOf = (brokers, index) => (brokers.nodes[index] as Server).whyNotReady();
const ready = (brokers, index) => until(async () => (await reasonOf(brokers, index)) === undefined);
const refused = (brokers, index) =>
  until(async () => /not a member/.test((await reasonOf(brokers, index)) ?? ""));
const namesAt = async (api) => (await api.get("nodes")).map(({ name }) => name.slice(7)).join();

test.serial(
  "a node with an empty folder is not ready until it votes again, and then serves clients [slow]",
  async (t) => {
    const { api, brokers } = await startApi(t, 3);
    const isCritical = async () =>
      (await api.call("GET health/checks/node-is-quorum-critical")).status === 503;
    // After a restart, the earlier folder has a higher epoch than the empty one.
    await ready(brokers, 2);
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
    t.true((brokers.nodes[2] as Server).membership!.votes.awaitsVote);
    await until(isCritical);
    await ready(brokers, 2);
    await until(async () => !(await isCritical()));

    await brokers.stop(1);
    await until(isCritical);
    t.false((brokers.nodes[0] as Server).machine.state.nodes.get("b")!.isOver, "the lease has not ended yet");
    await using client = await Client.connect(brokers.nodes[2]!.address);
    await client.put("q", "after");
    t.deepEqual([await client.take("q"), await client.take("q")], ["before", "after"]);
  },
);

test("after a recovery from one survivor, the other nodes join with empty folders and vote again [slow]", async (t) => {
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
    await ready(brokers, index);
  }
  await brokers.stop(0);
  await using client = await Client.connect(brokers.nodes[2]!.address);
  t.is(await client.take("q"), "before");
});

test.serial("a single node grows to three, keeps its clients, and can then be removed [slow]", async (t) => {
  const { api, brokers } = await startApi(t, 1);
  await using client = await Client.connect(brokers.nodes[0]!.address);
  await client.channel.assertQueue("q", { arguments: { "x-queue-type": "quorum" } });
  await client.put("q", "before");
  await api.expect(t, [400, "DELETE nodes/rabbit@a"], [404, "DELETE nodes/rabbit@b"]);
  // As after a long time without clients.
  (brokers.nodes[0] as Server).machine.state.nodes.get("a")!.expiresAt = 0;
  for (const id of ["b", "c"]) await brokers.add(id);
  for (const index of [1, 2]) await ready(brokers, index);
  await client.put("q", "after");
  t.deepEqual((await api.get("queues/%2F/q")).members, ["rabbit@a", "rabbit@b", "rabbit@c"]);

  await brokers.stop(2);
  await brokers.startAgain(2, { isEmptied: true });
  await ready(brokers, 2);
  await until(async () => (brokers.nodes[0] as Server).isVoting("c"));
  const closed = new Promise<Error>((resolve) => client.connection.once("close", resolve));
  await api.expect(t, [204, "DELETE nodes/rabbit@a"]);
  t.regex((await closed).message, /a is not a member/);
  await using other = await Client.connect(brokers.nodes[2]!.address);
  t.deepEqual([await other.take("q"), await other.take("q")], ["before", "after"]);
});

test.serial(
  "a removal needs an administrator and a majority, and old options do not undo it [slow]",
  async (t) => {
    const { api, brokers } = await startApi(t, 3);
    await api.expect(t, [201, "PUT users/watcher", { password: "secret", tags: "monitoring" }]);
    await api.as("watcher:secret").expect(t, [401, "DELETE nodes/rabbit@c"]);
    await brokers.stop(2);
    await until(
      async () => (brokers.nodes[1] as Server).leader !== "c" && !(brokers.nodes[1] as Server).isVoting("c"),
    );
    await api.expect(t, [400, "DELETE nodes/rabbit@b"], [204, "DELETE nodes/rabbit@c"]);
    for (const isEmptied of [false, true]) {
      await brokers.startAgain(2, { isEmptied });
      await refused(brokers, 2);
      await brokers.stop(2);
    }

    await brokers.add("d");
    await ready(brokers, 3);
    t.is(await namesAt(api), "a,b,d");
    await api.expect(t, [204, "DELETE nodes/rabbit@d"], [204, "DELETE nodes/rabbit@b"]);
    for (const index of [0, 1, 3]) await brokers.stop(index);
    for (const index of [0, 1, 3]) await brokers.startAgain(index, { isEmptied: index === 1 });
    for (const index of [1, 3]) await refused(brokers, index);
    t.deepEqual((brokers.nodes[0] as Server).members, { voters: ["a"], learners: [] });
  },
);

test.serial(
  "a removal is refused with its reason if the leader has never heard of a needed node [slow]",
  async (t) => {
    await using brokers = await Brokers.start(3);
    for (const index of [0, 1, 2]) await ready(brokers, index);
    for (const index of [2, 1, 0]) await brokers.stop(index);
    for (const index of [0, 1]) await brokers.startAgain(index);
    for (const index of [0, 1]) await ready(brokers, index);
    t.regex((await (brokers.nodes[0] as Server).membership!.remove("b", {}))!, /Start them first/);
  },
);
