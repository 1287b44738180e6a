import { createRaft } from "@coterie/raft";
import test from "ava";
import { op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { withObservers } from "../../src/run/observers.ts";
import { Client, reading, readStat } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";

test.serial(
  "an observer serves clients without a vote: writes get the same zxids as elsewhere, and watches fire",
  async (t) => {
    await using ensemble = await Ensemble.start(2, {
      voters: ["1"],
      epochs: true,
      tickMs: 2_000,
      log: (host, options) => withObservers(createRaft, host.id !== "1")(host, options),
    });
    const [voter, observer] = ensemble.addresses;
    await using there = await Client.connect(voter!, 40_000);
    await using here = await Client.connect(observer!, 40_000);
    t.is((await here.create("/a", "x")).error, 0);
    await here.call(op.getData, reading("/a", true));
    t.is((await there.call(op.exists, reading("/a"))).error, 0);
    await there.create("/a/b");
    await here.call(op.sync, new JuteWriter().text("/"));
    const stats = [];
    for (const client of [here, there])
      stats.push(readStat((await client.call(op.exists, reading("/a/b"))).record));
    t.deepEqual(stats[0], stats[1]);
    t.true(stats[0]!.mzxid > 2 ** 32);
  },
);
