import { Access } from "@coterie/service-kit/internal/gateway";
import { acceptSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import test from "ava";
import { began, codeOf, founders, together } from "../../support/nodes.ts";

/** `d` runs the client, and its links stay fast. */
async function begin() {
  const nodes = await began("slow-followers2", [...founders, "d"]);
  await nodes.start("d", { seeds: together.seeds, founders: [] });
  await nodes.up("d");
  await nodes.world.runFor(5_000);
  return nodes;
}

const thin = { bytesPerMs: 12 };
const distant = { delay: { minMs: 500, meanMs: 0 } };

for (const [title, model, slowsAll, hasChoice, moves] of [
  ["leaves a follower that is far behind", thin, false, true, true],
  ["keeps its connection if it knows no other node", thin, false, false, false],
  ["stays with a distant follower", distant, false, true, false],
  ["stays if all links are overloaded", thin, true, true, false],
])
  test(`a client ${title} [slow]`, async (t) => {
    const nodes = await begin();
    const { world } = nodes;
    const { store, cluster } = world.node("a").status().groups;
    const slow = founders.find((id) => id !== store.leader && id !== cluster.leader);
    for (const { host, gateway } of [slow, store.leader].map((id) => world.node(id)))
      acceptSimulated(host, (carrier) => gateway.acceptRemote(carrier, new Access("admin", "all"), ""));
    const [third, known] = [founders.find((id) => id !== slow && id !== store.leader), [slow]];
    using link = simulatedLink(world.node("d").host, known).link;
    await nodes.ask("d", () => link.call("cluster.barrier", null));
    if (hasChoice) known.push(store.leader);
    const pairs = [
      [store.leader, slow],
      [third, slow],
      [store.leader, third],
    ];
    for (const pair of pairs.slice(0, slowsAll ? 3 : 2))
      world.network.remodel(pair, { ...world.network.conditionOf(pair).model, ...model });
    for (let second = 0; second < 40; second++) {
      world.on(
        store.leader,
        (node) => void codeOf(node.store().then((one) => one.put("k", "x".repeat(25_000)))),
      );
      // These calls wait for the store, so the client of a late node is never idle.
      world.on("d", () => void codeOf(link.call("cluster.open", "store")));
      await world.runFor(1_000);
    }
    t.is(world.node(slow).status().groups.store.leader, store.leader);
    t.deepEqual([link.node, link.metrics().connections_total], moves ? [store.leader, 2] : [slow, 1]);
  });
