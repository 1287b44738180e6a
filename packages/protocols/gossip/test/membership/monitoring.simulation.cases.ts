import { prometheusMetrics } from "@coterie/host";
import { simulatedAddress, World } from "@coterie/simulation";
import test from "ava";
import { createMembership } from "../../src/index.ts";

test("members that join, leave and fail are logged and counted", async (t) => {
  const lines = [];
  const start = (host) => {
    if (host.id === "n1") host.info = (_, { event, peer }) => lines.push(`${peer} ${event}`);
    return createMembership(host, { seeds: [simulatedAddress("n1")], preset: "local" });
  };
  const world = new World({ seed: 1, nodes: 4, start });
  await world.runFor(2_000);
  t.deepEqual(lines.splice(0).sort(), ["n2 member-joined", "n3 member-joined", "n4 member-joined"]);
  await world.call("n2", (members) => members.leave());
  world.crash("n3");
  await world.runFor(15_000);
  t.deepEqual(lines, ["n2 member-left", "n3 member-failed"]);
  t.deepEqual(prometheusMetrics(world.host("n1")).match(/(?<=^coterie_members){.*/gm), [
    '{state="alive"} 2',
    '{state="suspect"} 0',
    '{state="failed"} 1',
    '{state="left"} 1',
  ]);
});
