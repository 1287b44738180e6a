import { open } from "node:fs/promises";
import { join } from "node:path";
import { until } from "@coterie/test-support";
import test from "ava";
import type { OpenLog } from "../../src/options.ts";
import { Brokers, Client, smallRaft } from "../support/brokers.ts";

const texts = Array.from({ length: 6 }, (_, i) => `${i}`.padEnd(70_000, "."));
const compacting: OpenLog = (host, options) =>
  smallRaft(host, { ...options, snapshotEntries: 5, trailingEntries: 0 });

for (const [count, log, source] of [
  [1, smallRaft, "its log"],
  [3, compacting, "another member's snapshot"],
] as const)
  test(`a node with a flipped bit in its messages rebuilds them from ${source} [slow]`, async (t) => {
    await using brokers = await Brokers.start(count, { log });
    const { address } = brokers.nodes[0]!;
    {
      await using client = await Client.connect(address);
      await client.channel.assertQueue("q");
      for (const text of texts) await client.put("q", text);
    }
    const { health } = brokers.hostOf(0);
    const reports: string[] = [];
    health!.watch((text) => reports.push(text));
    await using file = await open(join(brokers.folderOf(0), "broker/waiting"), "r+");
    await file.write("/", 5_000);
    await health!.verify();
    await until(() => reports.some((text) => text.includes(source)));
    t.regex(reports.join(), /broker\/waiting is damaged at byte 0/);
    await using client = await Client.connect(address);
    for (const text of texts) t.true((await client.take("q")) === text);
    t.is(await client.take("q"), undefined);
  });

test("a listing that meets a damaged message fails, and starts the repair", async (t) => {
  await using brokers = await Brokers.start(1);
  const [node] = brokers.nodes;
  await using client = await Client.connect(node!.address);
  await client.channel.assertQueue("q");
  for (const text of texts) await client.put("q", text);
  await node.machine.sync();
  const reports: string[] = [];
  brokers.hostOf(0).health!.watch((text) => reports.push(text));
  await using file = await open(join(brokers.folderOf(0), "broker/waiting"), "r+");
  await file.write("/", 5_000);
  t.throws(() => node!.messages("q"), { code: "BROKER_CORRUPT" });
  await until(() => reports.some((text) => text.includes("its log")));
  await using again = await Client.connect(node!.address);
  t.is((await again.channel.checkQueue("q")).messageCount, node!.messages("q").length);
});
