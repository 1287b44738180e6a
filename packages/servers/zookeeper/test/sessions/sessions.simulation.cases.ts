import { simulate, World } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import { createZab } from "@coterie/zab";
import test from "ava";
import { suite } from "../../simulation/zookeeper.suite.ts";
import { Server } from "../../src/node/server.ts";
import { settingsOf } from "../../src/options.ts";

// For more worlds, run `npm run simulate -- zookeeper`.
// Serial, because another test counts the connections in memory.
test.serial(
  "sessions that move between servers never go back, and watches fire first, in 2 worlds",
  async (t) => {
    for (let seed = 1; seed <= depth(2); seed++) {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    }
  },
);

test.serial("the first sweep does not wait for a server that has never started", async (t) => {
  const log = (host, options) => createZab(host, { ...options, needsAllFounders: false });
  const start = async (host, voters) => {
    const server = new Server(host, settingsOf({ log, voters }));
    await server.join();
    return server;
  };
  const world = new World({ seed: 1, nodes: 3, start });
  world.crash("n3");
  await world.runFor(5_000);
  const sweeping = new Promise((resolve) =>
    world.on("n1", (server) => resolve(server.propose({ type: "sweep", now: 0 }, 500))),
  );
  await Promise.all([t.notThrowsAsync(sweeping), world.runFor(1_000)]);
});
