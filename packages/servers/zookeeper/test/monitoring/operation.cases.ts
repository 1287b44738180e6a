import { until } from "@coterie/test-support";
import test from "ava";
import { op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { ask, Client, reading } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";

test.serial(
  "a server without a majority serves read-only clients, and reports its mode [slow]",
  async (t) => {
    const configuration = "server.1=localhost:1:2:participant\nversion=0";
    const options = { configuration, readOnly: true, words: ["*"], tickMs: 1_000 };
    await using ensemble = await Ensemble.start(3, options);
    const [address] = ensemble.addresses;
    for (const one of ensemble.addresses) await until(async () => (await ask(one, "isro")) === "rw");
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
    await until(async () => (await ask(address!, "isro")) === "ro");
    t.regex(await ask(address!, "srvr"), /Mode: read-only/);

    await using reader = await Client.connect(address!, 20_000, undefined, true);
    const { error, record } = await reader.call(op.getData, reading("/a"));
    t.deepEqual([error, Buffer.from(record.buffer()!).toString()], [0, "x"]);
    t.is((await reader.create("/b")).error, -119);
    t.is((await reader.call(op.sync, new JuteWriter().text("/"))).error, -119);
    await reader.close();
    await t.throwsAsync(Client.connect(address!, 20_000));
  },
);
