import { equal } from "node:assert/strict";
import { simulatedAddress, World } from "@coterie/simulation";
import { failEveryCall } from "@coterie/test-support/failing-ports";
import test from "ava";
import { createMembership } from "../../src/index.ts";

test.serial("a node finds a late seed after any failed attempt to look it up", async (t) => {
  const problems = await failEveryCall(async (ports) => {
    using world = new World({
      seed: "ports",
      nodes: 2,
      start(host) {
        const { transport } = host;
        Object.assign(transport, ports.watch("seeds", { discover: transport.discover.bind(transport) }));
        return createMembership(host, { seeds: host.id === "n1" ? [simulatedAddress("n2")] : [] });
      },
    });
    world.crash("n2");
    await world.runFor(100);
    ports.started();
    await world.runFor(30_000);
    ports.recovered();
    await world.runFor(30_000);
    world.start("n2");
    await world.runFor(60_000);
    equal(world.node("n2").members().length, 2);
  });
  t.deepEqual(problems, []);
});
