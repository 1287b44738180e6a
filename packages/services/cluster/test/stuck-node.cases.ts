import { Link } from "@coterie/client-protocol/internal";
import test from "ava";
import { openClient } from "../src/client/connect.ts";
import { began, founders, sleep } from "./nodes.ts";
import { dialerOf } from "./token-clients.ts";

test("a client leaves a node whose disk hangs, but not one that works despite a problem", async (t) => {
  const nodes = await began("stuck node");
  const { leader } = nodes.world.node("a").status().groups.store;
  const follower = founders.find((id) => id !== leader);
  await nodes.ask(leader, async (node) => {
    const { clock, random } = node.host;
    const { token } = await node.tokens.create({ scopes: ["all"] });
    let dials = 0;
    const dial = (signal) => dialerOf(nodes.world.node(dials++ % 2 ? leader : follower))(signal, token);
    using link = new Link({ clock, random: random.fork("link"), dial });
    const store = await (await openClient(link, {})).store();
    nodes.healths.get(follower).impair("Something is wrong.");
    await sleep(node, 4_000);
    await store.put("a", "1");
    t.is(link.node, follower);

    nodes.hanging.add(follower);
    await store.put("a", "2");
    t.is(link.node, leader);
    await t.throwsAsync(dialerOf(nodes.world.node(follower))(undefined, token), {
      message: /Something is wrong/,
    });
  });
});
