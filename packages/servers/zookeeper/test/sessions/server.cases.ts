import test from "ava";
import { op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { Client, reading } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";

test.serial(
  "a session can move to another server with its ephemeral nodes, and the old connection can no longer write [slow]",
  async (t) => {
    await using ensemble = await Ensemble.start(3);
    await using first = await Client.connect(ensemble.addresses[0]!);
    await first.create("/mine", "", 1);
    await using second = await Client.connect(ensemble.addresses[1]!, 4_000, first);
    t.is(second.session, first.session);
    t.is((await second.call(op.exists, reading("/mine"))).error, 0);
    t.is((await second.create("/more")).error, 0);
    await t.throwsAsync(first.create("/old"), { message: /closed/ });
    await second.close();
    await using other = await Client.connect(ensemble.addresses[2]!);
    await other.call(op.sync, new JuteWriter().text("/"));
    t.is((await other.call(op.exists, reading("/mine"))).error, -101);
  },
);

test.serial("nodes, sequential numbers and sessions survive a restart", async (t) => {
  await using ensemble = await Ensemble.start(1, { tickMs: 2_000 });
  const client = await Client.connect(ensemble.addresses[0]!, 40_000);
  await client.create("/a");
  for (const name of ["n-", "n-"]) await client.create(`/a/${name}`, "", 3);
  client.cut();
  await ensemble.restart();
  await using again = await Client.connect(ensemble.addresses[0]!, 40_000, client);
  t.is(again.session, client.session);
  const { record } = await again.create("/a/n-", "", 2);
  t.is(record.text(), "/a/n-0000000002");
  t.is((await again.call(op.getChildren, reading("/a"))).record.vector(() => 0).length, 3);
});
