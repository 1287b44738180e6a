// A client's publishes and acknowledgements, repeated with a fault at each write of the log, the checkpoints and the queues.
import { deepEqual, equal } from "node:assert/strict";
import { createRaft } from "@coterie/raft";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { settles, sleep } from "@coterie/simulation/test/waiting";
import { depth } from "@coterie/test-support";
import test from "ava";
import { Client, nothingKnown, queue } from "../../simulation/client.ts";
import { latestRules } from "../../src/core/rules.ts";
import { Server } from "../../src/node/server.ts";
import { DiskOverflow } from "../../src/node/storage/disk-overflow.ts";
import { settingsOf } from "../../src/options.ts";

async function start(host, voters) {
  const small = {
    snapshotEntries: 3,
    trailingEntries: 1,
    journalSegmentBytes: 65_536,
    commandBytesMax: 16_384,
  };
  const log = (on, options) => createRaft(on, { ...options, ...small });
  // Each message behind the first one goes to the disk.
  const server = new Server(host, settingsOf({ log, voters }), await DiskOverflow.open(host.disk, 1));
  await server.join();
  while (server.machine.state.rules < latestRules) await sleep(host, 5);
  return { host, server };
}

test.serial("a confirmed message arrives, and an acknowledged message never arrives again", async (t) => {
  const counts = await faultAtEveryStep({
    async prepare() {
      const world = new World({ seed: "operations", nodes: 1, start });
      const known = nothingKnown();
      await world.call("n1", async ({ server }) => (await Client.enter(server, known)).leave());
      return { world, at: "n1", known };
    },
    async call({ host, server }, { known }) {
      const consumer = await Client.enter(server, known);
      for (let i = 0; i < 3; i++) await consumer.publish("early");
      consumer.consume();
      await sleep(host, 20);
      await consumer.settle();
      consumer.leave();
      const publisher = await Client.enter(server, known);
      for (let i = 0; i < 4; i++) await publisher.publish("late");
    },
    atOnce: (_, __, trial) => trial.cutPower(),
    async check(_, { world, known }) {
      await world.call("n1", async ({ server }) => (await Client.enter(server, known)).consume());
      await settles(world, "n1", ({ server }) => {
        deepEqual(known.confirmed.difference(known.arrived), new Set());
        const { size, unacked } = server.machine.state.vhost("/").queues.get(queue);
        deepEqual([size, unacked], [0, 0]);
      });
      equal(known.fault, undefined);
    },
    faults: ["kill", "power", "error", "slow"],
    only: ({ type, text }) => type === "sync" || text.includes("broker/waiting"),
    trialsMax: depth(16),
    slowMs: 200,
    downMs: 10,
  });
  t.true(counts.unknown > 0);
});
