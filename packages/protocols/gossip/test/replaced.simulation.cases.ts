import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createFlooding, createMembership } from "../src/index.ts";

test("the messages and events of a node that was replaced with an empty disk are not dropped as duplicates", async (t) => {
  const heard: string[] = [];
  const world = new World({
    seed: 1,
    nodes: 2,
    start(host, ids) {
      const membership = createMembership(host, { seeds: ["sim://n1"] });
      const channel = createFlooding(host, {
        neighbours: ids.filter((id) => id !== host.id),
        codec: jsonCodec<string>(),
      });
      if (host.id === "n1") {
        channel.receive((text) => heard.push(`message ${text}`));
        membership.on("event", ({ name }) => heard.push(`event ${name}`));
      }
      return { membership, channel };
    },
  });
  const texts = ["first", "after a restart", "after a lost disk"];
  for (const text of texts) {
    await world.runFor(10_000);
    world.on("n2", ({ membership, channel }) => {
      channel.tell(text);
      membership.broadcast(text, new Uint8Array());
    });
    await world.runFor(2_000);
    world.crash("n2");
    if (text !== "first") world.wipe("n2");
    world.start("n2");
  }
  t.deepEqual(heard.toSorted(), texts.flatMap((text) => [`message ${text}`, `event ${text}`]).toSorted());
});
