import { withHost, withTransport } from "@coterie/host";
import { simulatedAddress, World } from "@coterie/simulation";
import test from "ava";
import { createMembership } from "../../src/index.ts";

const name = "dns://nodes:1";

/** Like `withSeedLookup`, yields the other nodes in turns. The first node comes last. */
function withName(host, ids) {
  const others = ids.filter((id) => id !== host.id).reverse();
  let turn = 0;
  const transport = withTransport(host.transport, {
    discover: (_, wait) => host.transport.discover(simulatedAddress(others[turn++ % others.length]), wait),
    connect: (id) => host.transport.connect(id, simulatedAddress(id)),
  });
  return withHost(host, { transport });
}

for (const [kind, join] of Object.entries({
  addresses: (host, ids) => createMembership(host, { seeds: ids.map(simulatedAddress) }),
  "a name": (host, ids) => createMembership(withName(host, ids), { seeds: [name] }),
}))
  test(`members that start together know the running one when they are ready, with ${kind} as seeds`, async (t) => {
    const knows: boolean[] = [];
    const world = new World({
      seed: 1,
      nodes: 12,
      async start(host, ids) {
        if (host.id === "n1") return createMembership(host);
        const membership = join(host, ids);
        await membership.ready(host.id === "n2" ? { members: 2 } : {});
        knows.push(membership.member("n1") !== undefined);
        return membership;
      },
    });
    await world.runFor(900);
    t.deepEqual(knows, Array(11).fill(true));
  });

test("a seed that is down does not keep a member from being ready, whatever its timeout", async (t) => {
  const world = new World({
    seed: 1,
    nodes: 3,
    start: (host, ids) => createMembership(host, { seeds: ids.map(simulatedAddress), seedsAtOnce: 2 }),
  });
  world.crash("n3");
  await world.runFor(1);
  await t.notThrowsAsync(world.call("n2", (membership) => membership.ready({ timeoutMs: 300 })));
  let isReady = false;
  world.on(
    "n2",
    (membership) =>
      void membership.ready().then(() => {
        isReady = true;
      }),
  );
  await world.runFor(2_000);
  t.true(isReady);
});
