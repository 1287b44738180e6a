import { World } from "@coterie/simulation";
import test from "ava";
import { createCommunicator } from "../src/index.ts";

test("a long message crosses a link of 2 Mbit/s once", async (t) => {
  const start = (host, nodes) => createCommunicator(host, { nodes });
  const world = new World({ seed: 1, nodes: 2, network: { bytesPerMs: 250 }, start });
  await world.runFor(100);
  world.on("n1", (comm) => comm.send(new Uint8Array(3_000_000), 1));
  t.is((await world.call("n2", (comm) => comm.recv())).data.length, 3_000_000);
  await world.runFor(10_000);
  t.true(world.host("n1").transport.link("n2").deliveredBytes < 3_300_000);
});
