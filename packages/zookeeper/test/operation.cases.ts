import { setTimeout as sleep } from "node:timers/promises";
import test from "ava";
import { op } from "../src/core/codes.ts";
import { JuteWriter } from "../src/jute/writer.ts";
import { ask, Client, creating, deleting, reading, readStat, setting } from "./client.ts";
import { Ensemble } from "./ensemble.ts";

test.serial("clients can read the usage of a quota, and hard limits are enforced if enabled", async (t) => {
  for (const quotas of [true, false]) {
    await using ensemble = await Ensemble.start(1, { quotas });
    await using client = await Client.connect(ensemble.addresses[0]!);
    const used = async (): Promise<string> => {
      const { record } = await client.call(op.getData, reading("/zookeeper/quota/q/zookeeper_stats"));
      const data = Buffer.from(record.buffer()!).toString();
      t.is(readStat(record).dataLength, data.length);
      return data;
    };
    await client.create("/q", "x");
    await client.create("/q/a", "123");
    await client.create("/zookeeper/quota/q");
    await client.create(
      "/zookeeper/quota/q/zookeeper_limits",
      "count=2,bytes=-1=;byteHardLimit=10;countHardLimit=3",
    );
    await client.create("/zookeeper/quota/q/zookeeper_stats", "count=0,bytes=0");
    t.is(await used(), "count=2,bytes=4");
    t.is((await client.create("/q/a/b", "1")).error, 0, "soft limits are not enforced");
    const refused = quotas ? -125 : 0;
    t.is((await client.create("/q/c")).error, refused);
    t.is((await client.call(op.setData, setting("/q/a", "1234567890"))).error, refused);
    t.is((await client.call(op.setData, setting("/q/a", "12"))).error, 0);
    await client.call(op.delete, deleting("/q/a/b"));
    t.is(await used(), quotas ? "count=2,bytes=3" : "count=3,bytes=3");
    await client.call(op.delete, deleting("/zookeeper/quota/q/zookeeper_limits"));
    t.is((await client.create("/q/d", "x".repeat(20))).error, 0);
  }
});

test.serial(
  "a container is deleted with its last child, but not before it has had one; TTLs are limited",
  async (t) => {
    await using ensemble = await Ensemble.start(1, { sweepMs: 1, ttls: true });
    await using client = await Client.connect(ensemble.addresses[0]!);
    const container = 4;
    for (const path of ["/a", "/new"]) await client.create(path, "", container);
    await client.create("/a/b");
    await client.call(op.delete, deleting("/a/b"));
    while ((await client.call(op.exists, reading("/a"))).error === 0) await sleep(20);
    t.is((await client.call(op.exists, reading("/new"))).error, 0);
    const lasting = (ttl: number): JuteWriter => creating("/passing", "", 5).long(ttl);
    for (const ttl of [0, 2 ** 40]) t.is((await client.call(op.createTtl, lasting(ttl))).error, -8);
    t.is((await client.call(op.createTtl, lasting(2 ** 40 - 1))).error, 0);
    t.is((await client.call(op.createTtl, creating("/short", "", 5).long(1))).error, 0);
    while ((await client.call(op.exists, reading("/short"))).error === 0) await sleep(20);
    t.is((await client.call(op.exists, reading("/passing"))).error, 0);
  },
);

test.serial("a server without a majority serves read-only clients, and reports its mode", async (t) => {
  const configuration = "server.1=localhost:1:2:participant\nversion=0";
  const options = { configuration, readOnly: true, words: ["*"], tickMs: 1_000 };
  await using ensemble = await Ensemble.start(3, options);
  const [address] = ensemble.addresses;
  for (const one of ensemble.addresses) while ((await ask(one, "isro")) !== "rw") await sleep(50);
  await using before = await Client.connect(address!, 20_000);
  await before.create("/a", "x");
  const servers = await before.call(op.getData, reading("/zookeeper/config"));
  t.is(Buffer.from(servers.record.buffer()!).toString(), configuration);
  const states = await Promise.all(ensemble.addresses.map((one) => ask(one, "mntr")));
  const leader = states.find((state) => /server_state\tleader/.test(state))!;
  t.regex(leader, /zk_learners\t2\n[\s\S]*zk_quorum_size\t3\n/);
  t.regex(states.join(), /zk_max_latency\t[1-9]/);
  await using hasty = await Client.connect(address!, 4_000);
  for (const index of [1, 2]) await ensemble.stop(index);
  // The client is disconnected in time to find another server.
  t.is(await hasty.next(), undefined);
  while ((await ask(address!, "isro")) !== "ro") await sleep(50);
  t.regex(await ask(address!, "srvr"), /Mode: read-only/);

  await using reader = await Client.connect(address!, 20_000, undefined, true);
  const { error, record } = await reader.call(op.getData, reading("/a"));
  t.deepEqual([error, Buffer.from(record.buffer()!).toString()], [0, "x"]);
  t.is((await reader.create("/b")).error, -119);
  t.is((await reader.call(op.sync, new JuteWriter().text("/"))).error, -119);
  await reader.close();
  await t.throwsAsync(Client.connect(address!, 20_000));
});
