import { join } from "node:path";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { createQueues, QueueFullError } from "../../src/index.ts";

// Real transport, files and clock.

test("a message is published to all matching queues or none, and consumers see its subject", async (t) => {
  const directory = temporaryFolder(t);
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  await using queues = await createQueues(host, { log: createRaft, voters: ["a"] });
  const large = await queues.open("large", { subjects: ["#"] });
  const small = await queues.open("small", { subjects: ["#"], bytesMax: 500 });
  t.deepEqual(await queues.publish("a.b", 1), [1, 2]);
  const refused = queues.publish("a.b", 2, { whenFull: "refuse" });
  await t.throwsAsync(refused, { instanceOf: QueueFullError, message: /small/ });
  const waiting = queues.publish("c", 3);
  const message = await small.get();
  t.like(message, { subject: "a.b", body: 1 });
  await message.acknowledge();
  t.is((await waiting).length, 2);
  const waits = (await large.peek()).map(({ subject, body }) => [subject, body]);
  t.deepEqual(waits, [
    ["a.b", 1],
    ["c", 3],
  ]);
  await t.throwsAsync(queues.publish("a.*", 1), { message: /is a pattern/ });
});

test("a queue of another cluster can be opened by its name", async (t) => {
  const folder = temporaryFolder(t);
  const start = (id: string) =>
    createHost({
      id,
      cluster: id,
      sameClusterOnly: false,
      listen: "tcp://127.0.0.1:*",
      directory: join(folder, id),
    });
  await using paris = await start("p");
  await using berlin = await start("b");
  paris.transport.connect("b", berlin.transport.address);
  const about = { log: createRaft, cluster: "berlin" };
  await using there = await createQueues(berlin, { ...about, voters: ["b"] });
  const clusters = { berlin: { nodes: ["b"] } };
  await using here = await createQueues(paris, { ...about, voters: ["p"], cluster: "paris", clusters });
  const mails = await here.open("mails@berlin");
  await mails.putAll([{ to: "ada" }, { to: "bob" }], { priority: 3 });
  const taken = await there.open("mails@berlin");
  const first = await taken.get();
  t.deepEqual([first.queue, first.body, first.priority], ["mails", { to: "ada" }, 3]);
  t.deepEqual((await taken.get()).body, { to: "bob" });
});
