import { createRaft } from "@coterie/raft";
import { until } from "@coterie/test-support";
import { createZab } from "@coterie/zab";
import test from "ava";
import type { Server } from "../../src/node/server.ts";
import { Client } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";

async function start(options = {}) {
  const ensemble = await Ensemble.start(3, { admin: { port: 0 }, ...options });
  const server = (index: number) => ensemble.server(index) as Server;
  const isReady = async (index: number) => (await fetch(`http://${server(index).adminAddress}/readyz`)).ok;
  for (const index of [0, 1, 2]) await until(() => isReady(index));
  const leader = Number(server(0).status.leader) - 1;
  return { ensemble, server, isReady, leader, emptied: (leader + 1) % 3, other: (leader + 2) % 3 };
}

for (const [name, log] of Object.entries({ Raft: createRaft, Zab: createZab }))
  test.serial(`a server with an empty folder gets its vote back, with ${name} [slow]`, async (t) => {
    const { ensemble, server, isReady, leader, emptied } = await start({ log, epochs: name === "Zab" });
    await using _ = ensemble;
    await ensemble.loseDisk(emptied);
    await until(() => isReady(emptied));
    await until(() => server(leader).followers().synced_followers === 2);
    await ensemble.stop(leader);
    await until(() => isReady(emptied));
    await using client = await Client.connect(ensemble.addresses[emptied]!);
    await t.notThrowsAsync(client.create("/after", ""));
  });

test.serial("a leader and a server with an empty folder are no majority [slow]", async (t) => {
  const { ensemble, server, isReady, leader, emptied, other } = await start();
  await using _ = ensemble;
  await ensemble.loseDisk(emptied);
  await ensemble.stop(other);
  t.deepEqual(await Promise.all([isReady(leader), isReady(emptied)]), [false, false]);
  await until(() => !server(leader).followers().synced_followers);
  t.truthy(await server(emptied).whyNotReady());
});
