import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createCoordination } from "../src/index.ts";

test("a group has its floor at the first call, while a member is down", async (t) => {
  const start = (host) =>
    createCoordination(host, { log: calmRaft, voters: ["n1", "n2", "n3"], needsAllFounders: false });
  const world = new World({ seed: "floor", nodes: 2, start });
  await world.until(() => world.node("n1") !== undefined, 10_000);
  await world.call("n1", ({ files }) => files.write("/a", "1"));
  t.is(world.node("n1").log.status().requiredVersion, 5);
});
